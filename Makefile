# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
#
#   make test                       ruff, mypy, unit tests and simulations; needs only Python; ends with their counts
#   make checks                     the rest that needs only Python: ansible-lint, sanity, packaging, the site, exhaustive tests, an older Python
#   make e2e                        the tests that need a cluster or other programs, with the five Molecule scenarios
#   make demo                       a cluster's whole life on the kind cluster
#   make thorough PART=changed      the tests that concern your change, the nearest first; MINUTES=30 limits them, BASE=COMMIT chooses the diff
#   make thorough PART=3            one part of the long tests; without PART all of them; `make parts` lists them
#   make faults                     the parts with kills, misoperations and faults under a workload; ends with their figures
#   make crowd                      the part that walks make demo beside a webhook that changes pods, a quota, limits and a policy, through a proxy
#   make devices                    the part in which 3,000 simulated devices write through Telegraf during an upgrade and the loss of a node
#   make pair FROM=IMAGE TO=IMAGE   upgrades and ways back between two releases while devices write; prints the rows for docs/en/upgrade.md (35 to 60 minutes)
#   make random-faults              60 random faults in the source, one at a time: how many do the unit tests notice? SEED=1 repeats a run (20 minutes)
#   make molecule SCENARIO=scale    one scenario; without SCENARIO all of them
#   make bench                      times and costs as ratios of one run beside their targets; ROWS="settled fleet" chooses (tests/bench/README.md)
#   make lab-up / lab-images        the kind cluster / the database's images in it
#   make style | lint | exhaustive | workflows | typing | units | older-units | histories | sanity | engine | conformance | faults-quick | modules | behaviour | behaviour-nodes | harness | backup
#   make core-sanity CORE=2.16      all of ansible-test sanity on one ansible-core, from 2.16 to 2.22; core-units runs ansible-test units
#   make docs                       the documentation as a site: open .lab/site/index.html
#   make snapshot                   what users of the coming release may rely on, for the tests of all later ones (CONTRIBUTING.md, A release)
#   make install                    the collection from its tarball into .lab/collections
#   make clean                      removes cluster, images, containers, an engine the lab started, and .lab
#
# demo and molecule run on the product (kwdb/kwdb) where the local Docker has it or a registry serves it, else on a stand-in;
# KAIWUDB_IMAGE says otherwise, and to the other tests too. See tests/lab/kind/lib.sh for the
# lab's own variables (KAIWUDB_LAB_ADOPT, KAIWUDB_LAB_NO_DOCKER, KAIWUDB_LAB_CLUSTER, KAIWUDB_LAB_KUBERNETES, KAIWUDB_LAB_NODE_IMAGE).

PART ?= all
run = python3 -m tests.lab.runner.run
stages = style lint exhaustive workflows typing units older-units histories sanity core-sanity core-units engine conformance modules behaviour behaviour-nodes harness backup

.PHONY: test checks e2e bench demo crowd devices pair docs snapshot thorough parts faults faults-quick random-faults molecule lab-up lab-images install clean $(stages)
.DEFAULT_GOAL := test
.NOTPARALLEL:

test checks e2e $(stages):
	@$(run) $@

molecule: lab-up install
	@$(run) molecule $(SCENARIO)

demo:
	@python3 -m tests.lab.demo.run

thorough:
	@$(run) thorough $(PART)

parts:
	@$(run) parts

bench:
	@"$$($(run) venv)/bin/python" -m tests.bench.run $(ROWS)

crowd devices:
	@$(run) thorough $@

pair:
	@test -n "$(FROM)" -a -n "$(TO)" || { echo "usage: make pair FROM=kwdb/kwdb:3.2.1 TO=kwdb/kwdb:3.2.2" >&2; exit 2; }
	@tests/lab/kind/up
	@KAIWUDB_IMAGE="$(FROM)" KAIWUDB_UPGRADE_IMAGE="$(TO)" $(run) pair

faults:
	@$(run) thorough faults
	@$(run) faults-report

faults-quick:
	@$(run) faults

random-faults:
	@"$$($(run) venv)/bin/python" -m tests.tools.random_faults $(if $(SEED),--seed $(SEED))

lab-up:
	@tests/lab/kind/up

lab-images:
	@$(run) lab-images

docs:
	@$(run) docs

snapshot:
	@$(run) snapshot

install:
	@$(run) install

clean:
	@tests/lab/kind/down
