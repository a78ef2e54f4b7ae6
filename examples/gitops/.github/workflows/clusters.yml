# SPDX-License-Identifier: GPL-3.0-or-later
# Adds the plan to each pull request as a comment, and rolls out merged changes. Secrets: README.md.
---
name: KaiwuDB clusters
"on":
  pull_request:
  push: {branches: [main]}
  schedule: [{cron: "17 4 * * *"}] # only a run renews certificates and enlarges volumes
permissions: {contents: read, pull-requests: write}
concurrency: {group: "${{ github.ref }}"} # one rollout at a time
defaults: {run: {shell: bash}}
env: {ANSIBLE_DISPLAY_SKIPPED_HOSTS: "false"}

jobs:
  clusters:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-python@v5
        with: {python-version: "3.15"}
      - name: Install
        run: |
          pip install -q -r requirements.txt
          ansible-galaxy collection install -r collections/requirements.yml
      - name: Take the kubeconfig
        env: {CONTENT: "${{ secrets.KUBECONFIG }}"}
        run: |
          (umask 077; printenv CONTENT > "$RUNNER_TEMP/kubeconfig")
          echo "K8S_AUTH_KUBECONFIG=$RUNNER_TEMP/kubeconfig" >> "$GITHUB_ENV"
      - name: Find clusters that differ from clusters.yml # `kept` marks values that are not in the file
        run: |
          ansible-playbook -i clusters.yml kaiwudb.kubernetes.drift -e kaiwudb_report_file=drift.json | tee plan.txt
          jq -r 'to_entries[] | select(.value.kinds - ["kept"] != []) | .key' drift.json > changed
      - name: Plan
        if: github.event_name == 'pull_request'
        run: |
          if [ -s changed ]; then ansible-playbook -i clusters.yml --limit @changed kaiwudb.kubernetes.rollout --check --diff | tee plan.txt; fi
      - name: Comment # also when the plan failed
        if: github.event_name == 'pull_request' && !cancelled()
        env: {GH_TOKEN: "${{ github.token }}", NUMBER: "${{ github.event.number }}"}
        run: |
          jq -Rs '{body: ("```diff\n" + .[:60000] + "\n```")}' plan.txt |
          curl -fsS -H "Authorization: Bearer $GH_TOKEN" --json @- "$GITHUB_API_URL/repos/$GITHUB_REPOSITORY/issues/$NUMBER/comments"
      - name: Roll out
        if: github.event_name == 'push' || github.event_name == 'schedule'
        run: |
          # The daily run fails for a lost cluster, instead of creating an empty one.
          if [ "$GITHUB_EVENT_NAME" = schedule ]; then set -- -e kaiwudb_operations=reconfigure,scale_out,scale_in,upgrade; fi
          if [ -s changed ]; then ansible-playbook -i clusters.yml --limit @changed kaiwudb.kubernetes.rollout "$@"; fi
