# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Formats sentences, numbers, durations and times in one language. Pure."""

from __future__ import annotations

import typing as t

from .._cluster.plan.step_kinds import Kind, parse_step_id
from .._common.times import format_utc, to_unix_time
from .._common.wording import pluralize
from .model import Sentence
from .step_words import STEP_WORDS
from .words import LANGUAGES, WORDS

_UNITS = {"en": (" s", " min", " h", "day"), "zh": (" 秒", " 分钟", " 小时", " 天")}


class Translator:
    """A language of the page.

    `code` is en or zh; any other code means English. `now` is the time of the page in the journal's format.
    """

    def __init__(self, code: str, now: str = "") -> None:
        self.code = code if code in LANGUAGES else "en"
        self._column = list(LANGUAGES).index(self.code)
        self._now = to_unix_time(now) or 0.0

    def __call__(self, code: str, **figures: object) -> str:
        """Return the text with this code in words.py, with the values `figures` filled in."""
        text = WORDS[code][self._column]
        return text.format_map({name: _SentenceValue(value, self) for name, value in figures.items()})

    def translate_sentence(self, sentence: Sentence) -> str:
        return self(sentence["code"], **sentence["figures"])

    def translate_and_join(self, sentences: t.Iterable[Sentence]) -> str:
        return ("; " if self.code == "en" else "；").join(map(self.translate_sentence, sentences))

    def translate_operation(self, name: str, change: str = "") -> str:
        """Return the translated name of an operation, followed by its change: `upgrade 3.2.1 → 3.2.2`."""
        code = f"work_{name}"
        return f"{self(code) if code in WORDS else name.replace('_', ' ')} {change}".strip()

    def describe_step(self, step_id: str, node_id: int | None = None) -> str:
        """Return in words what a step does: `upgrade orders-2 (node 3)` for the id `upgrade/orders-2`."""
        kind, subject = parse_step_id(step_id)
        if kind in (Kind.DECOMMISSION, Kind.RECOMMISSION) and subject.isdigit():
            subject = self("node", id=subject)
        target = (subject if kind else step_id).replace("/", " ")
        if node_id:
            target += f" ({self('node', id=node_id)})"
        words = STEP_WORDS[kind][self._column] if kind else "{on}"
        return words.format(on=target).strip()

    def format_rounded_duration(self, seconds: float) -> str:
        """Return a rounded duration: `40 s`, `4 min`, `2 h`, `9 days`."""
        second, minute, hour, day = _UNITS[self.code]
        if seconds < 90:
            return f"{max(0, round(seconds))}{second}"
        if seconds < 5400:
            return f"{round(seconds / 60)}{minute}"
        if seconds < 2 * 86400:
            return f"{round(seconds / 3600)}{hour}"
        days = round(seconds / 86400)
        return pluralize(days, day) if self.code == "en" else f"{days}{day}"

    def format_exact_duration(self, seconds: float) -> str:
        """Return a duration to the second, or to the minute from one hour on: `3 min 12 s`."""
        if seconds < 1:
            return "< 1 s" if self.code == "en" else "< 1 秒"
        second, minute, hour, _day = _UNITS[self.code]
        minutes, seconds_left = divmod(round(seconds), 60)
        hours, minutes = divmod(minutes, 60)
        parts = ((hours, hour), (minutes, minute), (seconds_left if not hours else 0, second))
        return " ".join(f"{number}{unit}" for number, unit in parts if number)

    def format_age(self, moment: object) -> str:
        """Return how long ago a time was: `5 h ago`. Text that is not a time is returned unchanged."""
        at = to_unix_time(moment)
        return str(moment) if at is None else self.format_time_ago(self._now - at)

    def format_time_ago(self, seconds: float) -> str:
        """Return a duration as a time in the past: `5 h ago`."""
        span = self.format_rounded_duration(seconds)
        return f"{span} ago" if self.code == "en" else f"{span}前"


class _SentenceValue:
    """A value in a sentence, formatted as its placeholder in the text says."""

    def __init__(self, value: object, translator: Translator) -> None:
        self.value, self.translator = value, translator

    def __format__(self, format_spec: str) -> str:
        value = self.value
        if format_spec == "ago":
            return self.translator.format_age(value)
        if format_spec == "work":
            return self.translator.translate_operation(str(value))
        if not format_spec or not isinstance(value, (int, float)):
            return "?" if value is None else str(value)
        if format_spec == "span":
            return self.translator.format_rounded_duration(value)
        if format_spec == "number":
            return format_number(value)
        return pluralize(int(value), format_spec)


def format_number(value: float) -> str:
    """Format a number with thousands separators, and with one decimal below 20: `12,480`, `3.2`, `0`."""
    return f"{value:,.0f}" if value >= 20 or value == int(value) else f"{value:.1f}"


def format_exact_time(text: object) -> str:
    """Format a time for a reader, in UTC. Text that is not a time is returned unchanged."""
    at = to_unix_time(text)
    return str(text) if at is None else format_utc(at, "%Y-%m-%d %H:%M:%S")
