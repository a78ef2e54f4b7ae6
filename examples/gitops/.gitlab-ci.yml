# SPDX-License-Identifier: GPL-3.0-or-later
# Adds the plan to each merge request as a comment, and rolls out merged changes. Secrets: README.md.
---
variables: {ANSIBLE_DISPLAY_SKIPPED_HOSTS: "false"}
default:
  image: python:3.15
  before_script:
    - apt-get update -q && apt-get install -qy jq
    - pip install -q -r requirements.txt
    - ansible-galaxy collection install -r collections/requirements.yml

.differ: &differ # clusters that differ from clusters.yml; `kept` marks values that are not in the file
  - ansible-playbook -i clusters.yml kaiwudb.kubernetes.drift -e kaiwudb_report_file=drift.json | tee plan.txt
  - jq -r 'to_entries[] | select(.value.kinds - ["kept"] != []) | .key' drift.json > changed

plan:
  rules: [{if: $CI_PIPELINE_SOURCE == "merge_request_event"}]
  script:
    - *differ
    - if [ -s changed ]; then ansible-playbook -i clusters.yml --limit @changed kaiwudb.kubernetes.rollout --check --diff | tee plan.txt; fi
  after_script: # also when the plan failed
    - >-
      jq -Rs '{body: ("```diff\n" + .[:60000] + "\n```")}' plan.txt |
      curl -fsS -H "PRIVATE-TOKEN: $GITLAB_TOKEN" --json @-
      "$CI_API_V4_URL/projects/$CI_PROJECT_ID/merge_requests/$CI_MERGE_REQUEST_IID/notes"

rollout:
  rules: [{if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH}]
  resource_group: kaiwudb # one at a time
  timeout: 12h
  script:
    - *differ
    # The daily run fails for a lost cluster, instead of creating an empty one.
    - if [ "$CI_PIPELINE_SOURCE" = schedule ]; then daily="-e kaiwudb_operations=reconfigure,scale_out,scale_in,upgrade"; fi
    - if [ -s changed ]; then ansible-playbook -i clusters.yml --limit @changed kaiwudb.kubernetes.rollout $daily; fi
