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
  - attr_list
  - tables
  - toc: {permalink: true} # its slugs: site/hooks.py
  - pymdownx.highlight
  - pymdownx.superfences
nav:
  - English:
      - Overview: README.md
      - Start:
          - docs/en/first-cluster.md
          - docs/en/devices.md
          - docs/en/connect.md
          - docs/en/certificates.md
          - docs/en/users-and-databases.md
          - docs/en/day-to-day.md
      - Operate:
          - docs/en/scale.md
          - docs/en/upgrade.md
          - docs/en/disks.md
          - docs/en/cloud.md
          - docs/en/maintenance.md
          - docs/en/backup.md
          - docs/en/rebuild.md
          - docs/en/lost-node.md
          - docs/en/many-clusters.md
          - docs/en/awx.md
          - docs/en/live-page.md
          - docs/en/monitoring.md
          - docs/en/sizing.md
          - docs/en/update.md
          - docs/en/uninstall.md
      - Look up:
          - docs/en/in-trouble.md
          - docs/en/troubleshooting.md
          - docs/en/playbooks.md
          - All variables: roles/cluster/README.md
          - docs/en/steps.md
          - docs/en/gates.md
          - docs/en/volumes.md
      - Understand:
          - docs/en/how-it-works.md
          - docs/en/from-kubectl.md
          - docs/en/alternatives.md
  - 中文:
      - 概述: README.zh.md
      - 入门:
          - docs/zh/first-cluster.md
          - docs/zh/devices.md
          - docs/zh/connect.md
          - docs/zh/certificates.md
          - docs/zh/users-and-databases.md
          - docs/zh/day-to-day.md
      - 运维:
          - docs/zh/scale.md
          - docs/zh/upgrade.md
          - docs/zh/disks.md
          - docs/zh/cloud.md
          - docs/zh/maintenance.md
          - docs/zh/backup.md
          - docs/zh/rebuild.md
          - docs/zh/lost-node.md
          - docs/zh/many-clusters.md
          - docs/zh/awx.md
          - docs/zh/live-page.md
          - docs/zh/monitoring.md
          - docs/zh/sizing.md
          - docs/zh/update.md
          - docs/zh/uninstall.md
      - 查询:
          - docs/zh/in-trouble.md
          - docs/zh/troubleshooting.md
          - docs/zh/playbooks.md
          - docs/zh/steps.md
          - docs/zh/gates.md
          - docs/zh/volumes.md
      - 原理:
          - docs/zh/how-it-works.md
          - docs/zh/from-kubectl.md
          - docs/zh/alternatives.md
