# SPDX-License-Identifier: GPL-3.0-or-later
---
name: Test
"on":
  pull_request:
  push: {branches: [main]}
  schedule: [{cron: "0 3 * * 0"}]
permissions: {contents: read}
defaults: {run: {shell: bash, working-directory: ansible_collections/kaiwudb/kubernetes}} # where ansible-test needs it

jobs:
  checks:
    runs-on: ubuntu-24.04
    strategy:
      fail-fast: false
      matrix:
        python: ["3.11", "3.13"] # tests/requirements.txt gives them ansible-core 2.19 and the newest
        command: [pytest -n auto --part=local, ruff check, mypy, ansible-lint, ansible-test sanity --local, nox]
    steps:
      - uses: actions/checkout@v4
        with: {path: ansible_collections/kaiwudb/kubernetes, fetch-depth: 0}
      - uses: actions/setup-python@v5
        with: {python-version: "${{ matrix.python }}"}
      - run: pip install -r tests/requirements.txt
      - run: ${{ matrix.command }}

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
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix: {target: "${{ fromJSON(needs.plan.outputs.targets) }}"}
    env: {KWBASE_SKIP_ENABLING_DIAGNOSTIC_REPORTING: "true", BASE: "${{ github.event.pull_request.base.sha || github.event.before }}"}
    steps:
      - uses: actions/checkout@v4
        with: {path: ansible_collections/kaiwudb/kubernetes, fetch-depth: 0} # tests run earlier releases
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
