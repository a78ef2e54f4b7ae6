# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The options of a cluster: accepted and refused values, defaults, conflicts, fixed options, which values are
remembered, and which gates can be waived.
"""

import re

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.allowed_values import (
    OPTION_PARSERS,
    parse_requested_options,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.gate_catalog import WAIVABLE
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.options import (
    BY_NAME,
    OPERATIONS,
    OPTIONS,
    VOLUME_OPTIONS,
    argument_spec,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.spec import resolve_spec
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import InputError

from tests.support.cluster.factories import DEFAULT, OLD, REQUIRED, spec
from tests.support.cluster.runs import KW
from tests.support.failures import refuses_option
from tests.support.typed import BAD, DIGEST, of_kind

GOOD = [
    ("name", " kw\n", "kw"), ("name", "k" * 40, "k" * 40), ("name", "k-1", "k-1"), ("namespace", "kwbase", "kwbase"), ("namespace", "7" * 63, "7" * 63),
    ("security", "insecure ", "insecure"), ("confirm", "kw ", "kw"), ("restart_id", "a ", "a "), ("restart_id", 20261124, "20261124"),
    ("binary", "/bin/kw", "/bin/kw"), ("cache", 0.25, "0.25"),
    *[("create_namespace", text, True) for text in (True, "true", "True", "yes", "ON", "1", "y", "t", 1, " true ")],
    *[("create_namespace", text, False) for text in (False, "false", "No", "off", "0", "n", "f", 0)],
    ("replicas", "4", 4), ("replicas", 3, 3), ("replicas", " 5 ", 5),
    *[("image", text, text) for text in ("kwdb/kwdb:3.2.1", "r.example:5000/a/b:1", "R.Example/a_b/c__d:V1", "localhost/a:1", "HOST:5000/a-b:1",
                                         "[::1]:5000/a:1", "a.b/c--d:1", f"a@{DIGEST}", "a:" + "t" * 128)],
    ("image", f" a:1@{DIGEST} ", f"a:1@{DIGEST}"),
    ("image_pull_secrets", ["a", "b.c"], ("a", "b.c")), ("image_pull_secrets", "a, b.c ,", ("a", "b.c")), ("image_pull_secrets", [], ()),
    ("storage_size", " 1e9 ", "1e9"), ("storage_size", "640Mi", "640Mi"), ("cpu", "0.5", "0.5"), ("cpu", 2, "2"),
    ("storage_class", "fast.ssd", "fast.ssd"), ("local_path", "/data/", "/data"), ("local_path", "/var/lib/k_w.b-1", "/var/lib/k_w.b-1"),
    ("extra_args", "--vmodule=raft=1,store=2", ("--vmodule=raft=1,store=2",)), ("extra_args", "--vmodule=a=2,--x", ("--vmodule=a=2", "--x")),
    ("extra_args", ["--a= --b=c"], ("--a= --b=c",)), ("extra_args", ["--a=1,2"], ("--a=1,2",)),
    ("env", "TZ: UTC\nLANG: C\n", {"TZ": "UTC", "LANG": "C"}), ("sql_clients", "- podSelector: {}", [{"podSelector": {}}]),
    ("sql_port", "26257", 26257), ("sql_port", 1, 1), ("http_port", 65535, 65535),
    ("node_selector", {"a": "b"}, {"a": "b"}), ("node_selector", '{"a": "b"}', {"a": "b"}),
    ("tolerations", '[{"operator": "Exists"}]', [{"operator": "Exists"}]), ("tolerations", [], []),
    ("soak", "5m", 300), ("wait_timeout", "180", 180), ("wait_timeout", 10, 10), ("pre_stop_seconds", "0", 0), ("pause_after", 0, 0),
    ("restart_together", "4", 4), ("restart_together", "Zone", "zone"),
    ("outside_sources", "203.0.113.7, 2001:DB8::/32", ("203.0.113.7/32", "2001:db8::/32")),
    ("outside_hosts", "DB.example.com., 2001:DB8:0::7,db.example.com", ("db.example.com", "2001:db8::7")),
    ("storage_class", "a." * 126 + "b", "a." * 126 + "b"), ("ca_key", "\ufeff-----BEGIN KEY", "-----BEGIN KEY"),
    ("pod_labels", {"shard": 3, "tier": "db", "old": None}, {"shard": "3", "tier": "db", "old": None}),
    ("operations", "create,upgrade", ("create", "upgrade")), ("operations", ["remove"], ("remove",)), ("waive", list(WAIVABLE), WAIVABLE),
]  # fmt: skip


@pytest.mark.parametrize(("option", "given", "value"), GOOD)
def test_valid_option_value_is_accepted_and_converted(option, given, value):
    found = parse_requested_options({**KW, option: given})[option]
    assert found == value and type(found) is type(value)


def remembered(made):
    """Return the options that a cluster with this spec remembers."""
    return {**made.options_to_record(), "image": OLD, "replicas": made.replicas}


@pytest.mark.parametrize(("option", "given", "words"), BAD)
def test_invalid_option_value_is_refused_with_an_explanation(option, given, words):
    with pytest.raises(InputError) as error:
        parse_requested_options({**KW, option: given})
    assert re.match(f"{option}: .*" + ".*".join(map(re.escape, words.split(" … "))), error.value.msg)
    assert (error.value.reason, error.value.facts) == ("invalid_option", {"option": option, "resumable": False})


def test_table_of_invalid_values_covers_every_option_that_can_be_invalid():
    anything = {"binary", "cache", "max_sql_memory", "confirm", "restart_id"}
    assert {option for option, _given, _says in BAD} == {option.name for option in OPTIONS} - anything


LEAST = [("storage_size", 10, "640Mi"), ("storage_size", "639Mi", "640Mi"), ("memory", "8", "256Mi")]


@pytest.mark.parametrize(("option", "given", "least"), LEAST)
def test_too_small_quantity_is_refused_unless_the_cluster_already_has_it(option, given, least):
    requested = parse_requested_options({**REQUIRED, option: given})
    for known in (None, {"security": "insecure", option: "700Mi"}):
        with pytest.raises(InputError, match=f"{option}: '{given}' .* {least} "):
            resolve_spec(requested, known)
    assert resolve_spec(requested, {"security": "insecure", option: str(given)}).values[option] == str(given)


@pytest.mark.parametrize("option", [option.name for option in OPTIONS if option.name not in ("name", "namespace")])
@pytest.mark.parametrize("empty", [None, "", [""]])
def test_empty_value_of_a_cluster_option_as_from_an_awx_survey_counts_as_not_given(option, empty):
    ended = {option: None} if BY_NAME[option].empty_means_off and empty == "" else {}
    assert parse_requested_options({**KW, option: empty}) == {**KW, **ended}


@pytest.mark.parametrize("option", ["name", "namespace"])
def test_empty_option_name_or_namespace_is_refused(option):
    with refuses_option(option):
        parse_requested_options({**KW, option: ""})


@pytest.mark.parametrize(("option", "entry"), [("tolerations", "x"), ("users", {"name": "ann", "nonsense": 1})])
def test_invalid_entry_of_a_cluster_option_that_is_a_list_is_refused_with_its_index(option, entry):
    with pytest.raises(InputError, match=rf"^{option}\[0\]"):
        parse_requested_options({**KW, option: [entry]})


@pytest.mark.parametrize(
    ("requested", "option"),
    [
        ({"replicas": 3, "single_node": True}, "replicas"),
        ({"replicas": 1, "single_node": False}, "replicas"),
        ({"single_replica": True, "single_node": True}, "single_replica"),
        ({"single_replica": True, "engine": "bini"}, "single_replica"),
        ({"brpc_port": 27257, "engine": "kwdb2"}, "brpc_port"),
        ({"brpc_port": 27257, "engine": "bini"}, "brpc_port"),
        ({"storage_size": "11Gi", "storage_limit": "10Gi"}, "storage_size"),
    ],
)
def test_conflicting_options_are_refused(requested, option):
    with refuses_option(option):
        spec(**requested)


@pytest.mark.parametrize(
    "requested",
    [
        {"replicas": 1, "single_node": True},
        {"brpc_port": 27258, "engine": "kwdb"},
        {"single_replica": True, "engine": "kwdb"},
        {"storage_size": "10Gi", "storage_limit": "10Gi"},
        {"storage_size": "640Mi", "memory": "256Mi"},
    ],
)
def test_compatible_options_and_values_at_their_limits_are_accepted(requested):
    assert spec(**requested).values.items() >= requested.items()


def test_spec_has_the_default_of_every_option_that_is_not_given():
    made = spec()
    assert made.requested == frozenset(REQUIRED)
    assert dict(made.values) == {**DEFAULT, **REQUIRED, "storage": "local", "storage_class": "kaiwudb-local"}
    assert made.replicas == 3 and spec(storage="dynamic").storage_class is None
    assert spec(storage_class="mine").storage_class == "mine" and spec(single_node=True).replicas == 1


def test_option_profile_trial_changes_only_defaults_and_is_not_remembered():
    small, usual = spec(profile="trial"), spec()
    other = {name: value for name, value in small.values.items() if value != usual.values[name]}
    assert other == {
        "profile": "trial", "anti_affinity": "preferred", "storage_size": "1Gi", "cache": "128MiB", "max_sql_memory": "128MiB", "resources": {},
    }  # fmt: skip
    assert spec(profile="trial", cache="1GiB").cache == "1GiB"
    assert "profile" not in remembered(small) and resolve_spec({}, remembered(small)).anti_affinity == "preferred"
    # The profile counts only when a cluster is created.
    assert resolve_spec({"profile": "trial"}, remembered(usual)).options_to_record() == usual.options_to_record()


def test_spec_drops_remembered_resources_if_option_memory_is_given():
    kept = remembered(spec(resources={"requests": {"cpu": "4"}}))
    assert resolve_spec({"memory": "16Gi"}, kept).resources is None
    assert resolve_spec({}, kept).resources == {"requests": {"cpu": "4"}}


@pytest.mark.parametrize("option", ["image", "security"])
def test_options_image_and_security_have_no_default_and_are_refused_if_missing(option):
    with refuses_option(option, ", ".join(BY_NAME[option].choices)):
        resolve_spec({name: value for name, value in REQUIRED.items() if name != option}, None)


def test_caller_can_override_which_options_a_spec_requires():
    assert resolve_spec(KW, None, required=()).image is None
    with refuses_option("image"):
        resolve_spec(KW, None, required=("image",))


def test_spec_resolved_from_remembered_options_has_the_same_values():
    made = spec(tolerations=[{"operator": "Exists"}], env={"A": "1"}, extra_args=["--a=1,2"], image_pull_secrets=["s"], pre_stop_seconds=0,
                deletion_protection=False, replicas=5)  # fmt: skip
    again = resolve_spec(KW, remembered(made))
    shown = {option.name for option in OPTIONS if option.scope != "run"}
    assert {name: again.values[name] for name in shown} == {name: made.values[name] for name in shown}
    assert again.requested == set(KW)


def test_spec_omits_the_options_of_a_single_run_from_the_values_to_record():
    kept = spec(soak=5, confirm="kw", waive=["space"], volumes="wipe", extra_args=["--a"], env={}, pause_after=1, on_failure="rollback", paused=False,
                pre_pull=False, stall_timeout=20).options_to_record()  # fmt: skip
    assert not {"soak", "confirm", "waive", "volumes", "name", "namespace", "image", "replicas", "env"} & set(kept)
    assert spec(restart_id="1").options_to_record()["restart_id"] == "1", "or the next run would not know another text"
    assert kept["extra_args"] == ["--a"] and kept["storage_size"] == "10Gi" and kept["single_node"] is False


def test_spec_tolerates_a_remembered_option_that_is_unknown_or_an_invalid_image():
    assert resolve_spec(KW, {"of_the_future": 1, "image": OLD}).image == OLD
    assert resolve_spec({"image": OLD}, {"image": "KWDB/kwdb", "security": "insecure"}).image == OLD


FIXED = {"engine": "kwdb2", "single_node": True, "single_replica": True, "storage": "dynamic", "storage_class": "other", "sql_port": 26258, "http_port": 8081,
         "brpc_port": 27258, "cluster_domain": "corp.example"}  # fmt: skip


@pytest.mark.parametrize(("option", "other"), FIXED.items())
def test_other_value_for_a_fixed_option_is_refused_with_the_old_and_the_new_value(option, other):
    made = spec(storage_class="mine")
    now = made.values[option]
    assert resolve_spec({**KW, option: now}, remembered(made)).values[option] == now
    with refuses_option(option, f"{now!r}, not {other!r}") as error:
        resolve_spec({**KW, option: other}, remembered(made))
    assert "restore a backup" in error.value.msg


def test_value_of_a_fixed_option_is_accepted_if_no_earlier_value_is_known():
    """The value is unknown if the annotation was lost, or if a removal is repeated."""
    for known in ({}, {"image": OLD, "replicas": 3}):
        assert resolve_spec({**REQUIRED, "engine": "bini", "sql_port": 5}, known).engine == "bini"


def test_table_of_changed_values_covers_every_fixed_option():
    fixed = {option.name for option in OPTIONS if option.fixed}
    assert set(FIXED) | {"name", "namespace"} == fixed | {"storage_class"}  # that of local volumes


def test_spec_raises_attribute_error_for_an_unknown_option():
    with pytest.raises(AttributeError, match="nonsense"):
        assert spec().nonsense


def test_argument_spec_takes_scalars_as_strings_and_hides_secrets():
    made = argument_spec()
    assert list(made) == [option.name for option in OPTIONS]
    assert {name for name, entry in made.items() if entry.get("required")} == {"name", "namespace"}
    secrets = ("ca_key", "users", "settings", "backup_options", "env")
    names = ("image_pull_secrets", "certificates_secret")  # only names of secrets; without no_log=False, Ansible warns
    hidden = {name: entry["no_log"] for name, entry in made.items() if "no_log" in entry}
    assert hidden == {**dict.fromkeys(secrets, True), **dict.fromkeys(names, False)}
    lists = {name for name, entry in made.items() if entry.get("elements") == "str"}
    assert lists == {*of_kind("names", "hosts", "networks", "arguments", "operations", "forgettable", "gates")}
    assert {made[name]["type"] for name in made.keys() - lists} == {"str", "raw"}


def test_argument_spec_can_be_limited_to_some_options():
    assert list(argument_spec("name", "waive")) == ["name", "waive"]
    assert set(VOLUME_OPTIONS) <= set(BY_NAME) and len(set(VOLUME_OPTIONS)) == len(VOLUME_OPTIONS)


def test_option_table_has_valid_kinds_scopes_texts_and_defaults():
    assert len(BY_NAME) == len(OPTIONS)
    for option in OPTIONS:
        assert option.kind in OPTION_PARSERS and option.scope in ("identity", "template", "object", "volume", "run")
        assert option.text and all(re.search(r"[.:;,]$", line) for line in option.text), option.name
        for value in (option.default, option.trial):  # the check must not convert a default
            assert value is None or OPTION_PARSERS[option.kind](option, value) == value, option.name
        assert option.trial is None or option.scope not in ("run", "identity"), option.name
    # Operations that cannot be undone must be requested by name.
    assert set(BY_NAME["operations"].default) == set(OPERATIONS) - {"remove", "finalize"}


def test_only_gates_that_guard_no_data_are_accepted_values_for_waiving():
    assert set(WAIVABLE) == {
        "nodes_caught_up", "nodes_settled", "ranges_underreplicated", "ranges_steady", "jobs_running", "rollback_backup",
        "nodes_live", "place_kept", "ranges_can_move", "rolling_proven", "series_readable", "space", "template_expected",
        "replicas_equal",  # a suspect replica may be sound
    }  # fmt: skip


@pytest.mark.parametrize(
    ("typed", "arrives"),
    [("a$$b", "a$$b"), ("$(POD_NAME)", "$(POD_NAME)"), ("a$b $ $$$", "a$b $ $$$"), (None, ""), (" x\n", " x\n")],
)
def test_value_of_option_env_is_escaped_so_that_kubernetes_does_not_expand_it(typed, arrives):
    """Kubernetes turns `$$` into one dollar, and replaces `$(NAME)` by the value of that variable."""
    requested = {**REQUIRED, "env": {"X": typed}}
    new = resolve_spec(requested, None)
    written = new.env["X"]
    assert re.sub(r"\$\$|\$\((\w+)\)", lambda found: "?" if found[1] else "$", written) == arrives
    again = resolve_spec(requested, {**new.options_to_record(), "security": "insecure"})
    assert again.env == new.env


@pytest.mark.parametrize("value", [True, 23, 1.1])
def test_option_env_refuses_an_unquoted_value_unless_the_cluster_already_has_it(value):
    requested = {**REQUIRED, "env": {"UMASK": value}}
    with refuses_option("env.UMASK", "quotes"):
        resolve_spec(requested, None)
    for before in (value, str(value)):  # the text comes from an adopted StatefulSet
        known = {"security": "insecure", "env": {"UMASK": before, "OLD": "$(POD_NAME)", "NONE": None}}
        requested["env"].update(OLD="$(POD_NAME)", NONE=None)
        assert resolve_spec(requested, known).env == known["env"]
