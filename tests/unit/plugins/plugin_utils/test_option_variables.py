# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which variables set the options of a task, and how their values are read."""

import pytest
from ansible import errors
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.storage.bucket import S3_ARGS
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.options import BY_NAME
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.connection_options import AUTH_ARGS
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules import (
    kaiwudb_backup,
    kaiwudb_cluster,
    kaiwudb_cluster_info,
)
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils.known_variables import KNOWN
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils.option_variables import (
    VariableReader,
    find_variables_to_read,
    find_written_arguments,
    map_options_to_variables,
    read_options_from_variables,
)

try:
    from ansible.template import trust_as_template

    OMIT = {}
except ImportError:  # ansible-core before 2.19 trusts all texts, and omits what equals this variable
    trust_as_template, OMIT = str, {"omit": "__omit__"}

CLUSTER = kaiwudb_cluster.MODULE.arguments
TASK = {
    "name": "Bring it",
    "kaiwudb.kubernetes.kaiwudb_cluster": {
        "storage_size": "{{ kaiwudb_storage_size | default(omit) }}",
        "paused": "{{ 'true' if kaiwudb_pause | default('') == '' else kaiwudb_pause }}",
        "operations": "{{ __kaiwudb_operations | default(kaiwudb_operations) }}",
        "image": "{{ my_image }}",
        "namespace": "orders",
    },
    "register": "kaiwudb_result",
}
VARIABLES = {"storage_size": "kaiwudb_storage_size", "paused": "kaiwudb_pause", "operations": "kaiwudb_operations"}


def trusted(value):
    """Mark all texts as templates, as those of an inventory are."""
    if isinstance(value, dict):
        return {key: trusted(item) for key, item in value.items()}
    return trust_as_template(value) if isinstance(value, str) else value


def read(variables, reads=("*",), written=()):
    """Return the options of kaiwudb_cluster that a task reads from these variables."""
    known = trusted(variables) | OMIT
    templar = Templar(loader=DataLoader(), variables=known)
    return read_options_from_variables(find_variables_to_read(CLUSTER, reads, written), VariableReader(known, templar))


def test_variable_in_the_template_of_an_argument_is_found():
    written = find_written_arguments(TASK, "kaiwudb.kubernetes.kaiwudb_cluster")
    found = map_options_to_variables(written, {})
    assert VARIABLES.items() <= found.items() and not {"image", "namespace"} & found.keys()
    assert found["forget"] == "kaiwudb_forget"  # which this task does not have
    assert find_written_arguments(TASK, "kaiwudb.kubernetes.kaiwudb_sql") == find_written_arguments(None, "x") == {}


def test_task_without_kaiwudb_reads_takes_no_option_from_variables():
    assert find_variables_to_read(CLUSTER, (), {}) == map_options_to_variables({"image": "i"}, {}) == {}


def test_task_reads_only_the_options_that_it_names():
    found = find_variables_to_read(CLUSTER, ["connection", "volumes", "backup_r*"], {"context": "c"})
    assert found.keys() == {*AUTH_ARGS, "volumes", "backup_resources"} - {"context"}
    assert found["volumes"] == "kaiwudb_volumes"
    assert find_variables_to_read(kaiwudb_backup.MODULE.arguments, ["s3_*"], {}).keys() == S3_ARGS.keys()


def test_task_that_reads_all_options_reads_every_documented_variable_and_no_other():
    assert find_variables_to_read(CLUSTER, ["*"], {}).keys() == {*BY_NAME, *AUTH_ARGS, "state"}
    assert "healthy_for" not in find_variables_to_read(kaiwudb_cluster_info.MODULE.arguments, ["*"], {})


def test_former_name_of_an_option_is_read(monkeypatch):
    """Ansible then warns that it is deprecated."""
    monkeypatch.setattr(f"{find_variables_to_read.__module__}.KNOWN", KNOWN | {"kaiwudb_rest"})
    found = find_variables_to_read({"soak": {"aliases": ["rest"]}}, ["*"], {})
    assert found == {"soak": "kaiwudb_soak", "rest": "kaiwudb_rest"}


def test_values_keep_their_type_and_templates_are_evaluated():
    known = {"kaiwudb_replicas": 3, "kaiwudb_image": "kwdb/{{ mine }}", "mine": "x", "kaiwudb_env": {"A": "{{ mine }}"}}
    assert read(known) == {"replicas": 3, "image": "kwdb/x", "env": {"A": "x"}}
    assert read(known, written=("image", "env")) == {"replicas": 3}


def test_omitted_variables_set_no_option():
    variables = {"kaiwudb_image": "{{ omit }}", "kaiwudb_cpu": "{{ nowhere | default(omit) }}", "kaiwudb_memory": "1Gi"}
    assert read(variables) == {"memory": "1Gi"}
    assert read({"kaiwudb_env": {"A": "{{ omit }}", "B": "b"}}) == {"env": {"B": "b"}}


@pytest.mark.parametrize(
    ("value", "problem"), [("{{ 1 / 0 }}", "division by zero"), ({"A": "{{ nowhere }}"}, "nowhere")]
)
def test_failure_of_a_template_names_its_variable(value, problem):
    with pytest.raises(errors.AnsibleError, match=rf"^kaiwudb_env: .*{problem}"):
        read({"kaiwudb_env": value})


@pytest.mark.parametrize("empty", ["", None])
def test_empty_answer_of_a_survey_gives_no_connection_option(empty):
    """An empty text for an option of the cluster can switch it off."""
    assert read({f"kaiwudb_{name}": empty for name in AUTH_ARGS}) == {}
    assert read({"kaiwudb_backup_schedule": empty, "kaiwudb_proxy": False})["backup_schedule"] == empty


def test_false_is_passed_on_only_for_boolean_connection_options():
    variables = {f"kaiwudb_{name}": False for name in ("validate_certs", "in_cluster", "proxy", "expect_server")}
    assert read(variables) == {"validate_certs": False, "in_cluster": False}


def test_backup_variables_beyond_the_location_become_options_only_with_a_schedule():
    backup = {"kaiwudb_backup_location": "s3://b", "kaiwudb_s3_region": "r", "kaiwudb_backup_passwords": False}
    assert read(backup) == {"backup_options": {"location": "s3://b", "s3_region": "r"}}
    found = read({**backup, "kaiwudb_backup_schedule": "daily", "kaiwudb_databases": [{"name": "shop"}]})
    assert found["backup_options"] == {"location": "s3://b", "s3_region": "r", "passwords": False}
    assert found["databases"] == [{"name": "shop"}]
