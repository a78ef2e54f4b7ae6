# SPDX-License-Identifier: GPL-3.0-or-later
---
name: Test
"on":
  pull_request:
  push: {branches: [main], tags: ["[0-9]+.[0-9]+.[0-9]+"]}
  schedule: [{cron: "0 3 * * 0"}]
permissions: {contents: read}
defaults: {run: {shell: bash, working-directory: ansible_collections/kaiwudb/kubernetes}} # where ansible-test needs it

jobs:
  checks:
    runs-on: ubuntu-24.04
    strategy:
      fail-fast: false
      matrix:
        command: [pytest -n auto --part=local, ruff check, ruff format --check, mypy, ansible-lint, nox]
    steps:
      - uses: actions/checkout@v4
        with: {path: ansible_collections/kaiwudb/kubernetes, fetch-depth: 0}
      - uses: actions/setup-python@v5
        with: {python-version: "3.15"}
      - run: pip install -r tests/requirements.txt
      - run: ${{ matrix.command }}

  cores:
    runs-on: ubuntu-24.04
    strategy:
      fail-fast: false
      matrix:
        core: ["2.16", "2.17", "2.18", "2.19", "2.20", "2.21", "2.22"]
        tests: [sanity, units]
    steps:
      - uses: actions/checkout@v4
        with: {path: ansible_collections/kaiwudb/kubernetes, fetch-depth: 0}
      - uses: actions/setup-python@v5
        with:
          python-version: |
            3.12
            3.15
      - run: make core-${{ matrix.tests }} CORE=${{ matrix.core }}

  archive: # what a publisher uploads to Ansible Galaxy
    if: github.ref_type == 'tag'
    needs: [checks, cores]
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v4
        with: {path: ansible_collections/kaiwudb/kubernetes}
      - uses: actions/setup-python@v5
        with: {python-version: "3.15"}
      - run: pip install galaxy-importer==0.4.45
      - name: Check that the tag is the version, and that the changelog has it
        run: |
          grep -Fx "version: $GITHUB_REF_NAME" galaxy.yml
          grep -Fx "v$GITHUB_REF_NAME" CHANGELOG.rst
      - run: ansible-galaxy collection build
      - name: Run galaxy-importer, which exits with 0 after some errors
        env: {GALAXY_IMPORTER_CONFIG: tests/galaxy-importer.cfg}
        run: |
          python -m galaxy_importer.main "kaiwudb-kubernetes-$GITHUB_REF_NAME.tar.gz" 2>&1 | tee importer.log
          if grep ^ERROR importer.log; then exit 1; fi
      - uses: actions/upload-artifact@v4
        with: {name: archive, path: ansible_collections/kaiwudb/kubernetes/*.tar.gz, if-no-files-found: error}

  plan: # a commit runs the long tests that concern it, Sunday all that need no AWX
    runs-on: ubuntu-24.04
    outputs: {targets: "${{ steps.list.outputs.targets }}"}
    steps:
      - uses: actions/checkout@v4
        with: {path: ansible_collections/kaiwudb/kubernetes}
      - id: list
        run: |
          if [ "$GITHUB_EVENT_NAME" = schedule ]; then parts=$(make -s parts | awk '!/AWX/ {print $2}'); else parts=changed; fi
          echo "targets=$(jq -Rnc '["test checks", "e2e", "demo", "molecule", "thorough PART=" + inputs]' <<<"$parts")" >>"$GITHUB_OUTPUT"

  cluster: # demo, molecule and the parts that need it pull the product's image, kwdb/kwdb; the others inject faults into the stand-in
    needs: plan
    runs-on: ubuntu-24.04
    timeout-minutes: 240 # the runner ends each part earlier
    strategy:
      fail-fast: false
      matrix: {target: "${{ fromJSON(needs.plan.outputs.targets) }}"}
    env: {KWBASE_SKIP_ENABLING_DIAGNOSTIC_REPORTING: "true", BASE: "${{ github.event.pull_request.base.sha || github.event.before }}"}
    steps:
      - uses: actions/checkout@v4
        with: {path: ansible_collections/kaiwudb/kubernetes, fetch-depth: 0} # tests run earlier releases
      - uses: actions/setup-python@v5
        with: {python-version: "3.15"}
      - uses: actions/setup-go@v5
        with: {go-version: stable, cache: false}
      - uses: mamba-org/setup-micromamba@v2
      - run: sudo --preserve-env env "PATH=$PATH" make ${{ matrix.target }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs-${{ strategy.job-index }}
          path: ansible_collections/kaiwudb/kubernetes/.lab/log
          include-hidden-files: true
