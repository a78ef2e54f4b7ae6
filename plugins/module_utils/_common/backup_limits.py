# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Reads how many backups to keep, and for how long. A value with two meanings deletes nothing. Pure."""

from __future__ import annotations

import re
import typing as t

from .errors import InputError
from .times import parse_duration, spell_out_doubtful_m
from .wording import user_option_name


class BackupLimits(t.NamedTuple):
    """The limits beyond which backups are deleted. None is no limit."""

    number: int | None = None
    seconds: float | None = None
    warnings: tuple[str, ...] = ()


def parse_backup_limits(*, keep: int | None = None, keep_for: str | None = None, prefix: str = "") -> BackupLimits:
    """Parse `keep` and `keep_for`, which messages name with the prefix. Raise InputError if one is invalid."""
    number, number_doubt = _parse_number(f"{prefix}keep", keep)
    seconds, age_doubt = _parse_age(f"{prefix}keep_for", keep_for)
    return BackupLimits(number, seconds, tuple(filter(None, (number_doubt, age_doubt))))


def _parse_number(option: str, value: int | None) -> tuple[int | None, str]:
    if value is True:  # YAML's yes, which Ansible accepts as the number 1
        return None, f"{user_option_name(option)}: true is not a number, so it deletes no backup. Write one, such as 7."
    if value is not None and value < 1:
        raise InputError(option, f"{value} is not allowed. Keep at least 1 backup.")
    return value, ""


def _parse_age(option: str, value: object) -> tuple[float | None, str]:
    if value in (None, ""):
        return None, ""
    text = re.sub(r"M(?![A-Za-z])", "mon", str(value))
    seconds = parse_duration(text)
    if seconds is None:
        raise InputError(
            option, f"{value!r} is not a duration. Write a number with min, h, d, w, mon or y, such as 30d."
        )
    subject = f"{user_option_name(option)}: {value!r}"
    if seconds < 1:  # for the retentions of a database, 0 is for ever
        remedy = "Write an age such as 30d, or leave it out."
        return None, f"{subject} could mean for ever or not at all, so it deletes no backup. {remedy}"
    if spellings := spell_out_doubtful_m(text):
        return None, f"{subject} could mean minutes or months, so it deletes no backup. Write {' or '.join(spellings)}."
    return seconds, ""


def parse_duration_option(option: str, value: t.Any) -> float | None:
    """Convert a duration such as `7d` to seconds; None if it is not set. Raise InputError if it is invalid."""
    if value in (None, ""):
        return None
    duration = parse_duration(value)
    if duration is None:
        raise InputError(option, f"{value!r} is not a duration. Write a number with m, h, d or w, such as 26h or 30d.")
    return duration
