# SPDX-License-Identifier: GPL-3.0-or-later
# The image in which AWX runs the jobs. ansible-builder finds the collection's Python packages by itself. No system packages are needed.
#   ansible-builder build --tag REGISTRY/kaiwudb-ee:1.6.0 && podman push REGISTRY/kaiwudb-ee:1.6.0
---
version: 3
images:
  base_image:
    name: almalinux:9
dependencies:
  python_interpreter:
    package_system: python3.12
    python_path: /usr/bin/python3.12
  ansible_core:
    package_pip: ansible-core~=2.19.0
  ansible_runner:
    package_pip: ansible-runner~=2.4
  galaxy: requirements.yml # the source of the collection
additional_build_files:
  - src: "*" # for a collection that is a file here
    dest: collections
additional_build_steps:
  prepend_galaxy:
    - RUN $PKGMGR install -y git-core # for a collection from git; it is not in the final image
