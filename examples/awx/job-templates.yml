# SPDX-License-Identifier: GPL-3.0-or-later
# The job templates, their schedules and their workflows, as data for configure.yml.
#
# Answers override the inventory, and so do default answers. So questions about values of the inventory have no default. A blank answer may arrive as "".
# It then means the inventory's value, but for dangerous ones such as kaiwudb_volumes and kaiwudb_confirm: there the job warns that it uses none.
# Every job that changes something asks for its clusters, because a blank limit would mean all of them.
# A required text needs min: 1, because for AWX's API an empty one is an answer. for_approvers: only that team may launch the template.
---
# One cluster after the other. The job ends at the first failure.
kaiwudb_awx_careful: &careful {kaiwudb_serial: 1, kaiwudb_max_fail_percentage: 0}

kaiwudb_awx_job_templates:
  - name: KaiwuDB deploy
    playbook: deploy.yml
    description: Brings clusters to what the inventory says; it neither shrinks nor upgrades them
    extra_vars: *careful
    survey:
      - &clusters
        question_name: Clusters
        question_description: Names of clusters or groups in the inventory, with commas between them; kaiwudb is every one
        variable: kaiwudb_hosts
        type: text
        required: true
        min: 1
      - &shorter
        question_name: Database that may lose values
        question_description: Only if the inventory now keeps its values for a shorter time; blank deletes none
        variable: kaiwudb_confirm
        type: text
        required: false
  - name: KaiwuDB renew certificates
    playbook: deploy.yml
    description: Applies the whole inventory as deploy does, but fails for a cluster that is gone; it goes on after a cluster has failed
    extra_vars: {kaiwudb_serial: 1, kaiwudb_max_fail_percentage: 100, kaiwudb_operations: [reconfigure, scale_out]}
    survey: [*clusters]
  - name: KaiwuDB rollout
    playbook: rollout.yml
    for_approvers: true
    description: Whatever the inventory says now, first on one cluster, then on more and more of them
    survey:
      - *clusters
      - {question_name: Image, question_description: Blank is what the inventory says, variable: kaiwudb_image, type: text, required: false}
      - question_name: Waves
        question_description: Clusters of each wave, as numbers or parts of all; blank is what the inventory says, or 1, 10%, 50%, 100%
        variable: kaiwudb_waves
        type: text
        required: false
      - question_name: Seconds between two waves
        question_description: So long every cluster of a wave must stay healthy before the next one begins; blank is what the inventory says
        variable: kaiwudb_wave_soak
        type: integer
        required: false
        min: 0
      - *shorter
  - name: KaiwuDB status
    playbook: status.yml
    description: Nodes, volumes, ranges and what goes on; changes nothing
    survey:
      - &looked_at
        question_name: Clusters
        question_description: As for other jobs; blank is every one
        variable: kaiwudb_hosts
        type: text
        required: false
  - name: KaiwuDB health
    playbook: health.yml
    description: The same as status, but it fails if a cluster has a problem or does not exist
    survey: [*looked_at]
  - name: KaiwuDB drift
    playbook: drift.yml
    description: What differs between the inventory and its clusters, and who changed it; fails where something does, and changes nothing
    extra_vars: {kaiwudb_fail_on_drift: true}
    survey: [*looked_at]
  - name: KaiwuDB report
    playbook: report.yml
    description: A page on each cluster, to where the inventory says (kaiwudb_report_dest)
    survey: [*looked_at]
  - name: KaiwuDB support bundle
    playbook: support_bundle.yml
    description: Everything about a cluster but secrets, in one file for somebody who cannot look at it (kaiwudb_support_bundle_dest)
    survey: [*clusters]
  - name: KaiwuDB migrate
    playbook: migrate.yml
    description: The schema migrations of the project (kaiwudb_migrations) that a cluster has not got yet
    extra_vars: *careful
    survey: [*clusters]
  - name: KaiwuDB scale
    playbook: scale.yml
    description: More or fewer nodes
    extra_vars: *careful
    survey:
      - *clusters
      - {question_name: Nodes, variable: kaiwudb_replicas, type: integer, required: true, min: 3}
      - question_name: Nodes that leave
        question_description: How many nodes each cluster loses; with 0 no cluster shrinks, whatever number stands above
        variable: kaiwudb_confirm
        type: text # the number 0 would count as not given
        required: true
        min: 1
        default: "0"
      - question_name: Volumes of nodes that leave
        question_description: What becomes of the data; blank is what the inventory says, or retain
        variable: kaiwudb_volumes
        type: multiplechoice
        required: false
        choices: [retain, archive, delete, wipe]
        default: ""
  - name: KaiwuDB upgrade
    playbook: upgrade.yml
    for_approvers: true
    description: Another image, or with the old one a rollback; launched again it continues
    extra_vars: *careful
    survey:
      - *clusters
      - &image {question_name: Image, variable: kaiwudb_image, type: text, required: true, min: 1}
      - question_name: Offline, with a snapshot
        question_description: Time series need it; the whole cluster stops, and a rollback is possible. Blank is what the inventory says
        variable: kaiwudb_upgrade_snapshot
        type: multiplechoice
        required: false
        choices: ["true", "false"]
        default: ""
      - question_name: Cluster to roll back
        question_description: Its name, after you have read what a rollback to the snapshot loses
        variable: kaiwudb_confirm
        type: text
        required: false
      - question_name: Canary
        question_description: So many pods of each cluster get the image, then the job holds; blank for all pods
        variable: kaiwudb_pause_after
        type: integer
        required: false
        min: 1
      - question_name: When a pod does not come up
        question_description: Blank is what the inventory says, or stop
        variable: kaiwudb_on_failure
        type: multiplechoice
        required: false
        choices: [stop, rollback]
        default: ""
      - {question_name: Clusters at a time, question_description: Blank is 1, variable: kaiwudb_serial, type: integer, required: false, min: 1}
  - name: KaiwuDB finalize
    playbook: finalize.yml
    for_approvers: true
    description: The end of an upgrade; there is no way back afterwards
    extra_vars: *careful
    survey: [*clusters]
  - name: KaiwuDB restart
    playbook: restart.yml
    description: Every node, one by one behind gates
    extra_vars: *careful
    survey:
      - *clusters
      - question_name: Name of this restart
        question_description: A name that a cluster has finished restarts nothing; blank restarts, or continues a restart that was interrupted
        variable: kaiwudb_restart
        type: text
        required: false
  - name: KaiwuDB pause
    playbook: pause.yml
    description: Clusters that are paused are only read, until the pause ends
    survey:
      - *clusters
      - question_name: Pause
        question_description: false ends the pause
        variable: kaiwudb_pause
        type: multiplechoice
        required: true
        choices: ["true", "false"]
        default: "true"
  - name: KaiwuDB stop
    playbook: stop.yml
    description: All pods of these clusters end; their data stays
    survey: [*clusters]
  - name: KaiwuDB start
    playbook: start.yml
    description: Clusters that were stopped come back with the same data
    survey: [*clusters]
  - name: KaiwuDB replace a lost node
    playbook: replace_node.yml
    description: A database node whose Kubernetes node or disk is lost comes back elsewhere
    extra_vars: *careful
    survey:
      - *clusters
      - {question_name: Node (pod or ordinal), variable: kaiwudb_node, type: text, required: true, min: 1}
      - question_name: Kubernetes node that takes it
        question_description: Blank is computed
        variable: kaiwudb_kubernetes_node
        type: text
        required: false
      - question_name: It will never run again where it was
        question_description: Needed where the old Kubernetes node does not answer
        variable: kaiwudb_lost
        type: multiplechoice
        required: true
        choices: ["false", "true"]
        default: "false"
      - question_name: Its old volume
        question_description: archive puts a damaged store aside; blank is what the inventory says, or retain
        variable: kaiwudb_volumes
        type: multiplechoice
        required: false
        choices: [retain, archive, delete, wipe]
        default: ""
  - name: KaiwuDB maintain a Kubernetes node
    playbook: maintain_node.yml
    description: Empties a Kubernetes node for its maintenance, or takes it back
    extra_vars: *careful
    survey:
      - *clusters
      - {question_name: Kubernetes node, variable: kaiwudb_kubernetes_node, type: text, required: true, min: 1}
      - question_name: State
        variable: kaiwudb_maintenance_state
        type: multiplechoice
        required: true
        choices: [drained, ready]
        default: ""
      - question_name: How long it may be away
        question_description: Such as 90m; blank is 3h
        variable: kaiwudb_window
        type: text
        required: false
  - name: KaiwuDB backup
    playbook: backup.yml
    description: All rows of one moment, to where the inventory says (kaiwudb_backup_location)
    survey: [*clusters]
  - name: KaiwuDB backups
    playbook: backups.yml
    description: A table of them; fails where the newest, or the newest verified one, is older than the inventory allows
    survey: [*looked_at]
  - name: KaiwuDB verify the backup
    playbook: verify_backup.yml
    description: Restores the newest backup into a cluster that is made for it and removed again
    survey: [*clusters]
  - name: KaiwuDB rebuild
    playbook: rebuild.yml
    description: Makes a lost cluster again from its backups; clients write before the history is back
    survey:
      - *clusters
      - &backup
        question_name: Backup
        question_description: Its name, or the beginning of it, as the job "KaiwuDB backups" lists them; blank is the newest
        variable: kaiwudb_restore_backup
        type: text
        required: false
      - &backed_up
        question_name: Of which cluster
        question_description: Blank is the cluster itself
        variable: kaiwudb_restore_cluster
        type: text
        required: false
  - name: KaiwuDB restore
    playbook: restore.yml
    description: A backup comes back beside what there is; nothing that exists is written over
    extra_vars: *careful
    survey:
      - *clusters
      - *backup
      - *backed_up
      - question_name: Databases
        question_description: Such as shop=shop_of_yesterday; blank is all of them, into an empty cluster
        variable: kaiwudb_restore_databases
        type: text
        required: false
      - question_name: Tables
        question_description: Such as shop.orders=shop.orders_before, instead of databases
        variable: kaiwudb_restore_tables
        type: text
        required: false
      - question_name: What else
        question_description: Any of users, grants, zones, settings, with commas between them
        variable: kaiwudb_restore_include
        type: text
        required: false
  - name: KaiwuDB recover a table
    playbook: recover_table.yml
    description: A table as it was up to a day ago comes back beside what there is
    extra_vars: *careful
    survey:
      - *clusters
      - {question_name: Table (such as shop.orders), variable: kaiwudb_table, type: text, required: true, min: 1}
      - {question_name: As it was (such as -2h), variable: kaiwudb_as_of, type: text, required: true, min: 1}
      - {question_name: New name, question_description: Blank is the old one with _recovered, variable: kaiwudb_new_name, type: text, required: false}
  - name: KaiwuDB remove
    playbook: remove.yml
    for_approvers: true
    description: The end of a cluster
    extra_vars: *careful
    survey:
      - *clusters
      - {question_name: The cluster's name again, variable: kaiwudb_confirm, type: text, required: true, min: 1}
      - question_name: Its volumes
        question_description: What becomes of the data; blank is what the inventory says, or retain
        variable: kaiwudb_volumes
        type: multiplechoice
        required: false
        choices: [retain, archive, delete, wipe]
        default: ""

# Only with a credential that may change the credential of the kubeconfig.
kaiwudb_awx_renewal:
  name: KaiwuDB renew the account
  playbook: renew_account.yml
  description: New tokens for the account of these jobs, where they are older than 30 days
  schedule: {name: KaiwuDB renew the account every Saturday, template: KaiwuDB renew the account, at: "0530", every: WEEKLY;BYDAY=SA}

# Jobs that run by themselves. at: time of the day. every: FREQ and more, as in iCalendar. enabled and extra_data only count for a new schedule.
kaiwudb_awx_schedules:
  - {name: KaiwuDB backup every night, template: KaiwuDB backup, at: "0230", every: DAILY, extra_data: &all {kaiwudb_hosts: kaiwudb}}
  - {name: KaiwuDB backups every morning, template: KaiwuDB backups, at: "0700", every: DAILY}
  - {name: KaiwuDB verify the backup every Sunday, template: KaiwuDB verify the backup, at: "0430", every: WEEKLY;BYDAY=SU, extra_data: *all}
  - {name: KaiwuDB drift every morning, template: KaiwuDB drift, at: "0630", every: DAILY}
  - {name: KaiwuDB health every hour, template: KaiwuDB health, at: "0015", every: HOURLY}
  - {name: KaiwuDB renew certificates every day, template: KaiwuDB renew certificates, at: "1000", every: DAILY, extra_data: *all}
  # For test systems: turn them on in AWX, and enter their group there.
  - name: KaiwuDB stop every evening
    template: KaiwuDB stop
    at: "2000"
    every: WEEKLY;BYDAY=MO,TU,WE,TH,FR
    enabled: false
    extra_data: &asleep {kaiwudb_hosts: test}
  - {name: KaiwuDB start every morning, template: KaiwuDB start, at: "0600", every: "WEEKLY;BYDAY=MO,TU,WE,TH,FR", enabled: false, extra_data: *asleep}

# Each node runs after the one before it has succeeded. All get the answers of the workflow's survey.
kaiwudb_awx_workflows:
  - name: KaiwuDB upgrade with snapshot
    description: The plan, a backup, and after a person's yes an offline upgrade that can be rolled back; for all kinds of data
    survey: [*clusters, *image]
    nodes:
      - {identifier: plan, template: KaiwuDB upgrade, job_type: check, diff_mode: true, extra_data: &snapshot {kaiwudb_upgrade_snapshot: "true"}}
      - {identifier: backup, template: KaiwuDB backup}
      - identifier: approve the plan
        approval: {name: "Stop the clusters and upgrade them?", description: The plan is in the output of the first job}
      - {identifier: upgrade, template: KaiwuDB upgrade, extra_data: *snapshot}
      - &health {identifier: health, template: KaiwuDB health}
  - name: KaiwuDB upgrade with approval
    description: The plan, one pod of each cluster, and the other pods; a person says yes in between. Without downtime, but not for time series
    survey: [*clusters, *image]
    nodes:
      - {identifier: plan, template: KaiwuDB upgrade, job_type: check, diff_mode: true}
      - identifier: approve the plan
        approval: {name: "Upgrade as planned?", description: The plan is in the output of the job before}
      - {identifier: canary, template: KaiwuDB upgrade, extra_data: {kaiwudb_pause_after: 1}}
      - identifier: approve the canary
        approval: {name: "Upgrade the other pods?", description: One pod of each cluster runs the new image; upgrade with the old image undoes it}
      - {identifier: the rest, template: KaiwuDB upgrade}
      - *health
