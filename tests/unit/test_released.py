# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The interface of each earlier release still exists, so that inventories and playbooks keep working.

Data that earlier releases have stored is tested beside the code that reads it.
"""

import json
import re
from dataclasses import replace
from importlib import import_module

import pytest
import yaml
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils import _modules
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import options

from tests import REPO
from tests.lab.runner.workspace import CORES
from tests.tools import interface

RELEASES = sorted(interface.RELEASED.glob("*.json"))


@pytest.fixture(scope="module")
def now():
    return json.loads(json.dumps(interface.read_interface(REPO), default=str))


@pytest.mark.parametrize("release", RELEASES, ids=lambda path: path.stem)
def test_every_breaking_change_since_an_earlier_release_is_declared(release, now):
    """Each message names its line in the snapshot.

    If the change is intended, add it to breaking_changes in a changelog fragment. See "A release" in CONTRIBUTING.md.
    """
    assert interface.find_unannounced_changes(release, now) == []


def test_option_has_the_version_of_the_first_release_with_it():
    coming = yaml.safe_load((REPO / "galaxy.yml").read_text())["version"]
    versions = interface.find_versions_added(["replicas", "durability", "unreleased"])
    assert "replicas" not in versions
    assert versions["durability"] == "1.4.0"
    assert versions["unreleased"] == coming


def test_workflow_and_ignore_files_cover_each_supported_ansible_core():
    cores = yaml.safe_load((REPO / ".github/workflows/test.yml").read_text())["jobs"]["cores"]["strategy"]["matrix"][
        "core"
    ]
    assert cores == list(CORES)
    assert cores == sorted(path.stem.removeprefix("ignore-") for path in (REPO / "tests/sanity").glob("ignore-*.txt"))
    assert yaml.safe_load((REPO / "meta/runtime.yml").read_text())["requires_ansible"] == f">={cores[0]}.0"


# Options whose values Ansible must never print. Those of HARMLESS only have a name that Ansible would warn about.
SECRET = {
    "api_key", "backup_options", "ca_key", "connection", "env", "kubeconfig", "login_password", "named_args", "password",
    "placeholders", "positional_args", "s3_secret_key", "s3_session_token", "settings", "users",
}  # fmt: skip
HARMLESS = {
    "certificates_secret",
    "client_key",
    "image_pull_secrets",
    "login_secrets",
    "s3_access_key",
    "s3_kms_key",
    "ssl_key",
}


def flatten(arguments, prefix=""):
    for name, facts in arguments.items():
        yield prefix + name, facts
        yield from flatten(facts.get("options", {}), f"{prefix}{name}.")


@pytest.mark.parametrize("name", sorted(path.stem for path in REPO.glob("plugins/module_utils/_modules/kaiwudb_*.py")))
def test_documented_interface_that_a_release_records_matches_defaults_and_secrets_of_each_module(name, now):
    """The interface of a release is read from the documentation, so the code has to agree with it."""
    module = import_module(f"{_modules.__name__}.{name}").MODULE
    assert (f"module {name} option remote_call" in now) is module.long
    for option, facts in flatten(module.arguments):
        documented, last_name = now[f"module {name} option {option}"], option.rpartition(".")[2]
        for fact in ("default", "required"):
            assert (facts.get(fact) or None) == (documented.get(fact) or None), (option, fact)
        is_secret = last_name in SECRET or option == "key"  # tls.key is only a path
        assert facts.get("no_log") is (is_secret if is_secret or last_name in HARMLESS else None), option


def test_next_release_has_a_higher_version_than_all_earlier_ones():
    """Otherwise, ansible-galaxy would consider it already installed."""
    version = yaml.safe_load((REPO / "galaxy.yml").read_text(encoding="utf-8"))["version"]
    released = [json.loads(path.read_text(encoding="utf-8"))["version"] for path in RELEASES]
    assert all(interface.parse_version(version) > interface.parse_version(old) for old in released)
    named = [*(REPO / "docs").rglob("*.md"), *(REPO / "examples").rglob("*.yml")]
    texts = "\n".join(path.read_text(encoding="utf-8") for path in named)
    assert set(re.findall(r"kaiwudb-(?:kubernetes-|ee:)([\d.]+\d)", texts)) == {version}


OLD = {
    "module m": {},
    "module m option size": {"type": "str", "choices": ["a", "b"]},
    "variable kaiwudb_size": {"default": 3, "scope": "object"},
    "role r main kaiwudb_size": {"type": "str"},
    "step grow": {"rights": ["apps/statefulsets patch"]},
    "right role /pods": {"verbs": ["get"]},
}


@pytest.mark.parametrize(
    ("entry", "facts", "says"),
    [
        ("module m option size", None, ["module m option size is gone"]),
        ("module m option size", {"type": "int", "choices": ["a", "b"]}, ["module m option size type was 'str', is 'int'"]),
        ("module m option size", {"type": "str", "choices": ["a", "c"]}, ["module m option size choices was ['a', 'b'], is ['a', 'c']"]),
        ("module m option size", {"type": "str", "choices": ["a", "b", "c"], "aliases": ["s"]}, []),
        ("module m option size", {"type": "str", "required": True}, ["module m option size required was None, is True"]),
        ("module m option more", {"type": "str", "required": True}, ["module m option more is new and required"]),
        ("module n option more", {"type": "str", "required": True}, []),
        ("variable kaiwudb_size", {"default": 4, "scope": "object"}, ["variable kaiwudb_size default was 3, is 4"]),
        ("variable kaiwudb_size", {"default": 3, "scope": "template"}, ["variable kaiwudb_size scope was 'object', is 'template'"]),
        ("action_group g m", {}, ["action_group g m is new: the module fails where a play gives the group an option that it lacks"]),
        ("action_group g n", {}, []),
        ("step grow", {"rights": ["/secrets get"]}, ["step grow newly needs the right /secrets get"]),
        ("step grow", {"rights": ["/pods get"]}, []),
    ],
)  # fmt: skip
def test_removed_or_stricter_interface_entry_is_a_breaking_change(entry, facts, says):
    new = {name: known for name, known in {**OLD, entry: facts}.items() if known is not None}
    assert [" ".join(found) for found in interface.find_breaking_changes(OLD, new)] == says


def test_renamed_option_is_no_breaking_change_if_its_former_name_is_an_alias():
    new = {name.replace("size", "volume"): facts for name, facts in OLD.items()}
    assert len(list(interface.find_breaking_changes(OLD, new))) == 3
    new["module m option volume"] = {**OLD["module m option size"], "aliases": ["size"]}
    new["variable kaiwudb_volume"] = {**OLD["variable kaiwudb_size"], "aliases": ["kaiwudb_size"]}
    assert list(interface.find_breaking_changes(OLD, new)) == []


def test_snapshot_of_a_release_keeps_only_entries_that_a_newer_one_changes():
    new = {**OLD, "variable kaiwudb_size": {"default": 4, "scope": "object"}}
    assert list(interface.outdated_entries(OLD, new)) == ["variable kaiwudb_size", "step grow", "right role /pods"]


def test_option_name_of_an_earlier_release_still_works_and_is_reported_as_deprecated(monkeypatch):
    monkeypatch.setitem(options.BY_NAME, "soak", replace(options.BY_NAME["soak"], former="rest"))
    spec = options.argument_spec("soak")["soak"]
    assert spec["aliases"] == ["rest"]
    validated = ArgumentSpecValidator({"soak": spec}).validate({"rest": "5"})
    assert validated.validated_parameters["soak"] == "5"
    (said,) = validated._deprecations
    assert "Alias 'rest' is deprecated" in said["msg"] and said["version"] == "2.0.0"
