# SPDX-License-Identifier: GPL-3.0-or-later
# The site is the repository's own Markdown, so that a link is the same here and there. `make docs` builds it into .lab/site; it needs no server and no net.
---
site_name: kaiwudb.kubernetes
docs_dir: ..
exclude_docs: |
  /*
  !/README.md
  !/README.zh.md
  !/docs/
  /docs/mkdocs.yml
  /docs/messages.md
  /docs/variables.yml
  /docs/site/hooks.py
  !/examples/
  !/roles/*/README.md
  !/assets/
not_in_nav: |
  /roles/
  /examples/
use_directory_urls: false
strict: true
validation:
  nav: {omitted_files: warn}
  links: {not_found: warn, anchors: warn, absolute_links: warn, unrecognized_links: warn}
hooks: [site/hooks.py]
theme:
  name: material
  font: false # nothing comes from the net
  palette: {primary: indigo}
  features: [navigation.tabs, navigation.sections, navigation.top, navigation.footer, content.code.copy, search.highlight]
extra:
  generator: false
  polyfills: [docs/site/iframe-worker.js]
extra_css: [docs/site/extra.css]
plugins:
  search: {lang: [en], separator: '[\s\-`()/=，。、：；？！（）「」]+|(?=[\u4e00-\u9fff])'}
  offline: {}
markdown_extensions:
  - admonition
  - attr_list
  - tables
  - toc: {permalink: true} # its slugs: site/hooks.py
  - pymdownx.highlight
  - pymdownx.superfences
nav:
  - English:
      - Overview: README.md
      - Getting started:
          - docs/en/prerequisites.md
          - docs/en/first-cluster.md
          - docs/en/production.md
          - docs/en/devices.md
          - docs/en/connect.md
          - docs/en/certificates.md
          - docs/en/users-and-databases.md
      - Operations:
          - docs/en/day-to-day.md
          - docs/en/sql.md
          - docs/en/migrations.md
          - docs/en/scale.md
          - docs/en/upgrade.md
          - docs/en/disks.md
          - docs/en/maintenance.md
          - docs/en/monitoring.md
          - docs/en/live-page.md
      - Availability and recovery:
          - docs/en/high-availability.md
          - docs/en/durability.md
          - docs/en/backup.md
          - docs/en/restore.md
          - docs/en/rebuild.md
          - docs/en/lost-node.md
          - docs/en/damaged-replicas.md
          - docs/en/troubleshooting.md
          - docs/en/known-issues.md
      - Automation:
          - docs/en/many-clusters.md
          - docs/en/awx.md
          - docs/en/update.md
          - docs/en/uninstall.md
      - Planning:
          - docs/en/sizing.md
          - docs/en/cloud.md
          - docs/en/how-it-works.md
          - docs/en/move-in.md
          - docs/en/from-kubectl.md
          - docs/en/alternatives.md
      - Reference:
          - docs/en/variables.md
          - docs/en/playbooks.md
          - docs/en/steps.md
          - docs/en/gates.md
          - docs/en/limits.md
          - docs/en/benchmarks.md
          - docs/en/glossary.md
  - 中文:
      - 概述: README.zh.md
      - 入门:
          - docs/zh/prerequisites.md
          - docs/zh/first-cluster.md
          - docs/zh/production.md
          - docs/zh/devices.md
          - docs/zh/connect.md
          - docs/zh/certificates.md
          - docs/zh/users-and-databases.md
      - 运维:
          - docs/zh/day-to-day.md
          - docs/zh/sql.md
          - docs/zh/migrations.md
          - docs/zh/scale.md
          - docs/zh/upgrade.md
          - docs/zh/disks.md
          - docs/zh/maintenance.md
          - docs/zh/monitoring.md
          - docs/zh/live-page.md
      - 高可用与容灾:
          - docs/zh/high-availability.md
          - docs/zh/durability.md
          - docs/zh/backup.md
          - docs/zh/restore.md
          - docs/zh/rebuild.md
          - docs/zh/lost-node.md
          - docs/zh/damaged-replicas.md
          - docs/zh/troubleshooting.md
          - docs/zh/known-issues.md
      - 自动化:
          - docs/zh/many-clusters.md
          - docs/zh/awx.md
          - docs/zh/update.md
          - docs/zh/uninstall.md
      - 规划:
          - docs/zh/sizing.md
          - docs/zh/cloud.md
          - docs/zh/how-it-works.md
          - docs/zh/move-in.md
          - docs/zh/from-kubectl.md
          - docs/zh/alternatives.md
      - 参考:
          - docs/zh/variables.md
          - docs/zh/playbooks.md
          - docs/zh/steps.md
          - docs/zh/gates.md
          - docs/zh/limits.md
          - docs/zh/benchmarks.md
          - docs/zh/glossary.md
