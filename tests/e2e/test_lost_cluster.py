# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster is lost, replaced by an empty one, and rebuilt. Each test continues where the last one ended."""

import re
import shlex

import pytest
import yaml

from tests.support.kind.kindlab import REPO
from tests.support.kind.plant import NAME, Plant

pytestmark = [pytest.mark.thorough, pytest.mark.subjects("rebuilds", "backups"), pytest.mark.part("long-names")]
DAILY_TEMPLATE = "KaiwuDB renew certificates"
LOST = "(1 row in 1 table"


@pytest.fixture(scope="module")
def plant(place):
    plant = Plant(place, single_node=True, backup_max_age="26h")
    assert "EMPTY" not in plant.play("deploy")
    plant.create_table()
    plant.hand_out_logins()
    assert plant.try_to_write("now(), 7, 'pump'")
    plant.play("backup")
    return plant


def play(plant, *words, **options):
    """Return the output of a playbook in one line, because Ansible wraps warnings."""
    return " ".join(plant.play(*words, **options).split())


def test_backup_deletes_what_check_mode_has_named(plant, place):
    assert "1min or 1mon" in play(plant, "backup", backup_keep_for="1m")
    named = re.findall(r"would delete backup (\S+):", play(plant, "backup", "--check", backup_keep=1))
    assert [(place.home / "backups" / folder / "manifest.json").exists() for folder in named] == [True, True]
    assert re.findall(r"deleted backup (\S+):", play(plant, "backup", backup_keep=1)) == named


def test_drill_spares_kept_volumes_with_the_name_of_its_cluster(plant, place):
    other = {"name": f"{NAME}-verify"} | dict.fromkeys(("outside", "outside_port", "outside_hosts", "users", "grants"))
    plant.play("deploy", **other)
    plant.play("remove", confirm=other["name"], volumes="retain", **other)
    assert "the volumes of a cluster" in play(plant, "verify_backup", fails=True, verify_namespace=place.namespace)


def test_rebuild_does_not_advise_to_lift_the_protection_of_a_cluster_with_rows(plant):
    said = play(plant, "rebuild", fails=True)
    assert "kaiwudb_volumes=archive" in said
    assert "deletion_protection" not in said


def test_daily_jobs_fail_for_a_lost_cluster(plant, place):
    manual = re.search(r"deploy -e (kaiwudb_operations=\S+)", (REPO / "docs/en/certificates.md").read_text())[1]
    templates = yaml.safe_load((REPO / "examples/awx/job-templates.yml").read_text())["kaiwudb_awx_job_templates"]
    awx = next(each["extra_vars"] for each in templates if each["name"] == DAILY_TEMPLATE)
    assert "changed=0" in play(plant, "deploy", "-e", manual)
    plant.lose_everything()
    for variables in (manual, str(awx), str({"awx_job_template_name": DAILY_TEMPLATE})):
        assert "playbook rebuild" in play(plant, "deploy", "-e", variables, fails=True)
    assert place.get("statefulset", NAME) is None


def test_deploy_warns_before_it_creates_an_empty_cluster(plant):
    for words in (["--check"], []):
        before_first_volume = re.split(r"volume\b", play(plant, "deploy", *words))[0]
        assert LOST in before_first_volume
        assert "kaiwudb.kubernetes.rebuild" in before_first_volume


def test_no_check_passes_while_the_empty_cluster_hides_the_backups(plant):
    assert LOST in play(plant, "backup", backup_keep=1)
    assert LOST in play(plant, "status", alert=True, fails=True)
    assert LOST in play(plant, "backups", fails=True)
    assert LOST in play(plant, "backups", backup_max_age=None)


def test_commands_that_rebuild_prints_bring_back_rows_and_logins(plant):
    said = play(plant, "rebuild", fails=True)
    remove, rebuild = re.findall(r"`ansible-playbook [^`]* kaiwudb\.kubernetes\.([^`]+)`", said)[:2]
    plant.play(*shlex.split(remove))
    choice = play(plant, "rebuild", fails=True)
    assert choice.index(LOST) < choice.index("(0 rows")
    plant.play(*shlex.split(rebuild))
    assert plant.query("SELECT temperature FROM measurements") == [(7,)]
    assert LOST not in play(plant, "status", alert=True)


def test_finished_rebuild_does_not_pass_for_that_of_another_backup(plant):
    assert "remove the cluster to begin again" in play(plant, "rebuild", restore_backup="19990101", fails=True)
