# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Checks and converts the options that the user has given, before any request is sent."""

from __future__ import annotations

import re
import typing as t
from ipaddress import ip_address, ip_interface

from ..._common import quantities, values
from ..._common.errors import InputError
from ..._common.log import suppress
from ..._common.times import UTC_FORMAT, parse_time
from ..._common.unquoted_texts import refuse_unquoted_number
from ..._common.wording import user_option_name
from ..._engine.profiles import PROFILES
from ..._sql.objects import declared
from . import caches, cron
from .gate_catalog import WAIVABLE
from .options import FORGETTABLE, MAX_NETWORKS, MAX_REPLICAS, OPERATIONS, OPTIONS, Option, Options
from .ports import PORTS

_LABEL = re.compile(r"[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?")
# The grammar of github.com/distribution/reference. Only the registry's host can have upper-case letters. The first part
# is a host if it has a dot or a port.
_PART = r"[a-z0-9]+(?:(?:\.|__?|-+)[a-z0-9]+)*"
_IMAGE = re.compile(
    r"(?:(?:localhost|[A-Za-z0-9-]+(?:\.[A-Za-z0-9-]+)+|[A-Za-z0-9-]+(?=:)|\[[0-9A-Fa-f:]+\])(?::[0-9]+)?/)?"
    rf"(?P<name>{_PART}(?:/{_PART})*)(?P<tag>:[A-Za-z0-9_][-A-Za-z0-9._]{{0,127}})?(?P<digest>@[a-z0-9]+:[0-9a-f]{{32,}})?"
)
_SHARE = re.compile(r"0?\.[0-9]+|(?P<percent>[0-9]*\.?[0-9]+)%")
_SIZE = re.compile(r"[0-9][0-9,]*(\.[0-9]*)? *([kmgtpe]i?)?b? *|\.[0-9]+ *[kmgtpe]i?b? *", re.IGNORECASE)
_POD_VARIABLE = re.compile(r"\$\([A-Za-z_]\w*\)")  # Kubernetes replaces it by the value of an environment variable


# These functions check and convert a value. They raise ValueError with what is wrong and what is allowed.


def _parse_dns_label(option: Option, value: t.Any) -> str:
    name = str(value).strip()
    limit = 40 if option.name == "name" else 63
    if not _LABEL.fullmatch(name) or len(name) > limit:
        remedy = f"Use at most {limit} of the characters a-z, 0-9 and -, with a letter or digit at both ends"
        raise ValueError(f"{name!r} is not a DNS label. {remedy}")
    if option.name == "name" and not name[0].isalpha():
        raise ValueError(f"{name!r} must begin with a letter, as Service names do")
    if option.name == "name" and name == "kwbase":
        problem = "a Service of that name sets KWBASE_PORT in other pods, which changes the database's port"
        raise ValueError(f"'kwbase' is not allowed: {problem}. Choose another name")
    return name


def _parse_dns_name(_option: Option, value: t.Any) -> str:
    name = str(value).strip()
    if len(name) > 253 or not all(_LABEL.fullmatch(part) for part in name.split(".")):
        raise ValueError(f"{name!r} is not a DNS name. Use only a-z, 0-9 and -, with dots between the parts")
    return name


def _parse_host(option: Option, value: str) -> str:
    """Parse a host name or IP address.

    A name must contain a dot. Otherwise the database could take this name in a certificate for the name of a user.
    """
    if values.is_ip_address(value):
        return str(ip_address(value))
    name = value.lower().rstrip(".")
    if "." not in name or re.search(r"[:/]", name):
        remedy = "Write it without a port, such as db.example.com or 203.0.113.7"
        raise ValueError(f"{value!r} is not a full host name or IP address. {remedy}")
    _parse_dns_name(option, name.removeprefix("*.") if name.count(".") > 1 else name)
    return name


def _parse_network(text: str) -> str:
    """Return an IP address or a range of them in CIDR notation."""
    try:
        address = ip_interface(text)
    except ValueError:
        raise ValueError(f"{text[:80]!r} is not an IP address or range. Write it like 203.0.113.0/24") from None
    if address.ip != address.network.network_address:
        raise ValueError(f"{text!r} is ambiguous. Write {address.network} for the range, or {address.ip} alone")
    return str(address.network)


def _parse_networks(option: Option, value: t.Any) -> tuple[str, ...]:
    texts = _parse_text_list(option, value)
    if len(texts) > MAX_NETWORKS:
        raise ValueError(f"{len(texts)} ranges are too many. Join them into {MAX_NETWORKS} or fewer")
    return tuple(dict.fromkeys(map(_parse_network, texts)))


def _parse_pem(_option: Option, value: t.Any) -> str:
    """Return PEM text without a byte order mark. Raise ValueError for anything else, such as the path of a file."""
    if "-----BEGIN " not in str(value):
        raise ValueError("is not PEM text. Give the file's content, which begins with -----BEGIN, and not its path")
    return str(value).removeprefix("\ufeff")


def _parse_issuer(option: Option, value: t.Any) -> str:
    kind, _slash, name = str(value).strip().partition("/")
    if kind not in ("Issuer", "ClusterIssuer") or not name:
        raise ValueError(f"{value!r} is not an issuer. Write Issuer/NAME or ClusterIssuer/NAME")
    return f"{kind}/{_parse_dns_name(option, name)}"


def _parse_int(option: Option, value: t.Any) -> int:
    number = values.parse_integer(value)
    if number is None:
        raise ValueError(f"{value!r} is not a whole number")
    return _require_minimum(option, number)


def _parse_seconds(option: Option, value: t.Any) -> int:
    seconds = values.parse_number_or_duration(value)
    if seconds is None:
        raise ValueError(f"{value!r} is not a whole number of seconds or a duration. Write it like 90, 90s, 5m or 3h")
    return _require_minimum(option, seconds)


def _require_minimum(option: Option, number: int) -> int:
    """Return the number. Raise ValueError if it is below the option's minimum."""
    if option.minimum is not None and number < option.minimum:
        raise ValueError(f"{number} is too small. Use {option.minimum} or more")
    return number


def _parse_port(option: Option, value: t.Any) -> int:
    number = _parse_int(option, value)
    if not 1 <= number <= 65535:
        raise ValueError(f"{number} is not a port. Use a number from 1 to 65535")
    return number


def _parse_replicas(_option: Option, value: t.Any) -> int:
    number = values.parse_integer(value)
    remedy = f"Use 3 or more, or 1 together with {user_option_name('single_node')}=true"
    if number is None:
        raise ValueError(f"{value!r} is not a whole number. {remedy}")
    if number < 1 or number == 2:
        raise ValueError(f"{number} is not allowed: only clusters of 3 and more survive a failed node. {remedy}")
    if number > MAX_REPLICAS:
        raise ValueError(f"{number} is too large. Use {MAX_REPLICAS} or fewer")
    return number


def _parse_restart_together(option: Option, value: t.Any) -> int | str:
    """Parse a number of pods, or `zone` for all pods of a zone."""
    if str(value).strip().lower() == "zone":
        return "zone"
    number = values.parse_integer(value)
    if number is None:
        raise ValueError(f"{value!r} is not allowed. Use a number of pods, or the word zone")
    return _require_minimum(option, number)


def _parse_quantity(_option: Option, value: t.Any) -> str:
    quantity = str(value).strip()
    with suppress(ValueError):
        if quantities.parse_quantity(quantity) > 0:
            return quantity
    remedy = "Write a positive number, alone or with one of the units m k M G T P E Ki Mi Gi Ti Pi Ei, such as 500Gi"
    raise ValueError(f"{quantity!r} is not a quantity. {remedy}")


def _parse_memory_share(option: Option, value: t.Any) -> str:
    """Check a size or a share of the memory as the database does at its start, and return it as it was typed."""
    text = _parse_text_or_choice(option, value)
    if share := _SHARE.fullmatch(text):
        percent = float(share["percent"]) if share["percent"] else float(text) * 100
        if not 1 <= percent < 100:
            raise ValueError(f"{text!r} is not allowed. Use a share from 1% to 99%")
    elif not (text == caches.AUTO or _SIZE.fullmatch(text) or _POD_VARIABLE.search(text)):
        raise ValueError(
            f"{text!r} is neither a size nor a share of the memory. Write it like 2GiB, .25 or 25%, or use auto"
        )
    return text


def _parse_image(_option: Option, value: t.Any) -> str:
    image = str(value).strip()
    match = _IMAGE.fullmatch(image)
    if not match:
        problem = "is not an image reference: a name may only have a-z and 0-9, with . _ - or / between them"
    elif match["name"] == "sha256":
        problem = "is the id of an image on one machine, which others cannot pull"
    elif not (match["tag"] or match["digest"]):
        problem = "has neither tag nor digest, so a restart could start another version"
    else:
        return image
    raise ValueError(f"{image!r} {problem}. Write NAME:TAG or NAME@sha256:…, such as docker.io/kwdb/kwdb:3.2.2")


def _parse_text_or_choice(option: Option, value: t.Any) -> str:
    if isinstance(value, (t.Mapping, list, tuple)):
        raise ValueError("is a list or a dictionary. Give a single text")
    # Keep spaces at the ends of options that shape pods, as earlier releases did. Another value would restart the pods.
    given = str(value).strip() if option.choices or option.scope == "run" else str(value)
    if option.choices and given not in option.choices:
        meanings = "; ".join(line.rstrip(".") for line in option.text if line.startswith("V("))
        # Remove the markup of the documentation.
        meanings = re.sub(r"[COV]\(([^)]*)\)", r"\1", f" ({meanings})" if meanings else "")
        raise ValueError(f"{given!r} is not allowed. Use one of {', '.join(option.choices)}{meanings}")
    return given


def _parse_text_list(option: Option, value: t.Any) -> tuple[str, ...]:
    return values.parse_text_list(option.name, value)


def _parse_start_arguments(option: Option, value: t.Any) -> tuple[str, ...]:
    arguments = _parse_text_list(option, value)
    if arguments and not (argument := arguments[0]).startswith("-"):
        raise ValueError(f"{argument[:80]!r} is not an argument of the database. Write it like --vmodule=raft=1")
    for argument in arguments:
        # Do not split the text: clusters that run with it as one argument would restart.
        if isinstance(value, str) and re.search(r"\s--?[a-z]", argument):
            raise ValueError(f"{argument[:80]!r} are several arguments. Separate them by commas, or give a list")
    return arguments


def _parse_choices(allowed: tuple[str, ...], words: t.Iterable[str]) -> tuple[str, ...]:
    """Return the words as a tuple. Raise ValueError if one of them is not allowed."""
    items = tuple(words)
    if unknown := [item for item in items if item not in allowed]:
        raise ValueError(f"{', '.join(unknown)} is not allowed. Choose from {', '.join(allowed)}")
    return items


def _parse_list_of_dictionaries(option: Option, value: t.Any) -> t.Any:
    """Parse a list of dictionaries. For options of kind `named`, the text `x` is short for `{name: x}`."""
    entries = values.parse_list_or_dict(option.name, value, list)
    if option.kind == "named":
        entries = [{"name": entry} if isinstance(entry, str) else entry for entry in entries]
    for index, entry in enumerate(entries):
        if not isinstance(entry, t.Mapping):
            raise InputError(f"{option.name}[{index}]", "must be a dictionary")
    return entries


def _parse_dictionary(option: Option, value: t.Any) -> t.Any:
    return values.parse_list_or_dict(option.name, value, dict)


def _parse_labels_or_annotations(option: Option, value: t.Any) -> t.Any:
    """Parse labels or annotations into a dictionary of texts. A value of None stays None.

    Raise InputError for a number without quotes, because YAML may have changed it. Only 0 to 7 are safe.
    """
    return {
        name: None if given is None else refuse_unquoted_number(f"{option.name}.{name}", given)
        for name, given in _parse_dictionary(option, value).items()
    }


def _validate_backup_schedule(_option: Option, value: t.Any) -> str | None:
    """Check a schedule and return it as it was typed; None if it switches the schedule off."""
    text = str(value).strip()
    if text.lower() in cron.NEVER:
        return None
    cron.parse_schedule(text, "")
    return text


OPTION_PARSERS: dict[str, t.Callable[[Option, t.Any], t.Any]] = {
    "dns_label": _parse_dns_label,
    "dns_name": _parse_dns_name,
    "issuer": _parse_issuer,
    "pem": _parse_pem,
    "bool": lambda option, value: values.parse_boolean(option.name, value),
    "int": _parse_int,
    "seconds": _parse_seconds,
    "port": _parse_port,
    "replicas": _parse_replicas,
    "together": _parse_restart_together,
    "quantity": _parse_quantity,
    "memory_share": _parse_memory_share,
    "image": _parse_image,
    "time": lambda _option, value: parse_time(value).strftime(UTC_FORMAT),  # the format of times in the journal
    "path": lambda option, value: values.parse_host_directory(option.name, value),
    "schedule": _validate_backup_schedule,
    "str": _parse_text_or_choice,
    "strings": _parse_text_list,
    "arguments": _parse_start_arguments,
    "names": lambda option, value: tuple(_parse_dns_name(option, item) for item in _parse_text_list(option, value)),
    "hosts": lambda option, value: tuple(
        dict.fromkeys(_parse_host(option, item) for item in _parse_text_list(option, value))
    ),
    "networks": _parse_networks,
    "operations": lambda option, value: _parse_choices(OPERATIONS, _parse_text_list(option, value)),
    "gates": lambda option, value: _parse_choices(WAIVABLE, _parse_text_list(option, value)),
    # The names may also have the prefix of the playbooks' variables.
    "forgettable": lambda option, value: _parse_choices(
        FORGETTABLE, (item.removeprefix("kaiwudb_") for item in _parse_text_list(option, value))
    ),
    "dict": _parse_dictionary,
    "texts": _parse_labels_or_annotations,
    "list": _parse_list_of_dictionaries,
    "named": _parse_list_of_dictionaries,
}


def parse_option(option: Option, value: t.Any) -> t.Any:
    """Check and convert the value of an option. Raise InputError with the name of the option and what is allowed."""
    try:
        return OPTION_PARSERS[option.kind](option, value)
    except ValueError as error:
        raise InputError(option.name, str(error)) from None


def _is_given(value: t.Any) -> bool:
    """Return whether the user has given a value.

    An empty text does not count: AWX sends it for survey questions without an answer.
    """
    return value is not None and value != [""] and not (isinstance(value, str) and not value.strip())


def parse_optional_boolean(name: str, value: t.Any) -> bool:
    """Parse a boolean option that only one module has; False if it is not given."""
    return _is_given(value) and values.parse_boolean(name, value)


def parse_kubernetes_name(name: str, value: t.Any) -> str:
    """Parse the name of a Kubernetes object. `name` is the option that an error names."""
    return str(parse_option(Option(name, "dns_name", ()), value))


def refuse_empty_name_or_namespace(params: Options) -> None:
    """Raise InputError if the cluster's name or namespace is empty, as it is if a playbook's variable is not set."""
    for name in ("name", "namespace"):
        if name in params and not _is_given(params[name]):
            raise InputError(name, "must be given, but is empty. Set it to a name such as orders")


def escape_environment_variables(requested: Options, existing: Options) -> dict[str, t.Any]:
    """Return the user's environment variables, escaped so that Kubernetes does not expand `$(NAME)` and `$$`.

    A variable that has the same text in `existing` stays exactly as it is there, so that pods do not restart.
    """
    texts: dict[str, t.Any] = {}
    for name, value in requested.items():
        name = str(name)
        if name in existing and str(existing[name]) == str(value):
            texts[name] = existing[name]
        else:
            # Kubernetes replaces $(NAME) by the variable's value, and $$ by a single $.
            texts[name] = re.sub(r"\$(?=[$(])", "$$", refuse_unquoted_number(f"env.{name}", value))
    return texts


def parse_requested_options(params: Options) -> dict[str, t.Any]:
    """Check and convert all options that the user has given. Raise InputError for an invalid value."""
    requested = {
        option.name: parse_option(option, params[option.name])
        for option in OPTIONS
        if _is_given(params.get(option.name)) or (option.empty_means_off and isinstance(params.get(option.name), str))
    }
    refuse_empty_name_or_namespace(params)
    declared.parse_declared_objects(requested)
    _refuse_conflicting_options(requested)
    return requested


def _refuse_conflicting_options(requested: Options) -> None:
    replicas = requested.get("replicas")
    engine = requested.get("engine")
    is_single_node = requested.get("single_node")
    single_node = f"{user_option_name('single_node')}=true"
    if is_single_node and replicas not in (None, 1):
        raise InputError("replicas", f"{replicas} is not allowed with {single_node}. Use 1, or leave it out")
    if requested.get("single_replica") and is_single_node:
        raise InputError("single_replica", f"true is not allowed with {single_node}. Set only one of the two")
    if requested.get("single_replica") and engine == "bini":
        raise InputError("single_replica", "true is not allowed with engine bini. Leave it out")
    if replicas == 1 and not is_single_node:
        problem = f"1 is not allowed without {single_node}, because a single node can never become a cluster"
        raise InputError("replicas", f"{problem}. Set that option, or use 3 or more")
    for port in PORTS:
        if engine and port.option in requested and not port.exists_in(PROFILES[engine]):
            raise InputError(port.option, f"engine {engine} has no such port. Leave it out")
