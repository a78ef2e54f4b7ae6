# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Random values for every option: all forms of a value mean the same, and invalid values cause no crash."""

import json
import random

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import allowed_values
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.options import OPTIONS
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.spec import resolve_spec
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import InputError

from tests.support.cluster.factories import REQUIRED, statefulset
from tests.support.typed import NONSENSE

# A valid value of each kind. Options that need other values are listed by name.
GOOD = {
    "dns_label": "kw", "dns_name": "corp.example", "issuer": "Issuer/own", "pem": "-----BEGIN CERTIFICATE-----", "bool": True, "int": 365,
    "port": 26257, "replicas": 5, "quantity": "64Gi", "image": "kwdb/kwdb:3.2.1", "time": "2026-12-21T06:30:00Z", "path": "/data/kaiwudb",
    "schedule": "0 3 * * *", "str": "x", "arguments": ["--a=1,2", "--b"], "names": ["w1", "w2"], "operations": ["create", "upgrade"],
    "gates": ["nodes_live", "space"], "forgettable": ["cache", "env"], "dict": {"a": "b"}, "texts": {"a": "b"}, "list": [], "named": [{"name": "a"}],
    "memory_share": "25%", "seconds": 300, "together": 2, "networks": ["203.0.113.0/24", "198.51.100.7"], "hosts": ["db.example.com", "203.0.113.7"],
    "settings": {"audit.enabled": "true"},
}  # fmt: skip


def equivalent_forms(option, value):
    """Yield all forms of a value that mean the same."""
    yield value
    if isinstance(value, bool):
        yield from ("true", " True\n", "yes", "on", "1", 1)
    elif isinstance(value, int):
        yield from (str(value), f" {value}\r\n", f"+{value}")
        yield from ("5m", "5 min", "00:05:00", "300s") if option.kind == "seconds" else ()
    elif isinstance(value, (list, dict)):
        yield from (json.dumps(value), f" {json.dumps(value, indent=1)}\n")
        if option.kind == "named":
            yield from (["a"], '["a"]')
        elif value and isinstance(value, list):
            yield from (",".join(value), ", ".join(value) + " ,", f"[{', '.join(value)}]", tuple(value))
    elif option.choices or option.kind not in ("str", "pem", "memory_share"):
        yield from (f"{value}\n", f" {value} ")


@pytest.mark.parametrize("option", OPTIONS, ids=lambda option: option.name)
def test_all_forms_of_an_option_value_have_the_same_meaning(option):
    good = option.choices[0] if option.choices else GOOD.get(option.name, GOOD[option.kind])
    forms = equivalent_forms(option, good)
    found = [allowed_values.parse_requested_options({**REQUIRED, option.name: form})[option.name] for form in forms]
    assert found == [found[0]] * len(found)


@pytest.mark.parametrize("seeds", [range(2_000), pytest.param(range(2_000, 60_000), marks=pytest.mark.thorough)])
@pytest.mark.subjects("inputs")
def test_random_option_value_is_either_refused_or_survives_saving_and_loading(seeds):
    for seed in seeds:
        generator = random.Random(seed)
        given = {option.name: generator.choice(NONSENSE) for option in generator.sample(OPTIONS, 2)}
        try:
            requested = allowed_values.parse_requested_options({**REQUIRED, **given})
            spec = resolve_spec(requested, None)
        except InputError as error:
            option = str(error.facts["option"]).partition("[")[0].partition(".")[0]
            assert option in given or option in ("replicas", "image", "locality"), (seed, given, error.msg)
            assert len(error.msg) < 80_000
            continue
        statefulset(spec)  # must not raise an error
        # Every later run reads the remembered values, and must get the same options.
        known = json.loads(json.dumps(spec.options_to_record()))
        assert resolve_spec(requested, known).options_to_record() == spec.options_to_record(), (seed, given)


@pytest.mark.parametrize("size", [".25", "0.5", "25%", "99.5%", "128MiB", "1.5 gb", "2Gi", "1,024", "0", "$(CACHE)MiB"])
def test_memory_size_that_the_database_accepts_stays_as_it_is(size):
    assert allowed_values.parse_requested_options({"cache": size})["cache"] == size


@pytest.mark.parametrize(
    ("option", "value"),
    [
        *(("cache", size) for size in ("$(expr $MIB / 4)MiB", "$MIB", "half", "2GiBs", "100%", ".001", " 2GiB", "２G")),
        ("max_sql_memory", "half"),
        ("replicas", 1_000_000),
    ],
)
def test_value_with_which_no_cluster_could_start_is_refused(option, value):
    with pytest.raises(InputError, match=f"^{option}: "):
        allowed_values.parse_requested_options({option: value})
