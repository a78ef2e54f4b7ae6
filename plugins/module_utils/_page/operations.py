# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The page's sections about the operation under way, step by step, and about past operations. Pure. PRIVATE to the collection."""

from __future__ import annotations

import typing as t

from .._common.times import to_unix_time
from .html import Html, render_labelled_icon, render_section, tag
from .operation_data import duration_of_step
from .words import WORDS

if t.TYPE_CHECKING:
    from .language import Translator
    from .model import CurrentOperation, GateResult, StepProgress

Data = t.Mapping[str, t.Any]
_UNFOLDED_NEIGHBOURS = 3  # steps before and after the current one that are not folded
_MAX_BAR_PIECES = 40
_SIGNS = {"done": "✓", "now": "›", "next": "·"}


def render_current_operation(operation: CurrentOperation, translator: Translator) -> Html:
    """Return the section about the operation under way. Steps far from the current one are folded."""
    steps, is_stopped = operation["steps"], operation["stopped"]
    current = next((index for index, step in enumerate(steps) if step["state"] != "done"), len(steps))
    first, last = max(0, current - _UNFOLDED_NEIGHBOURS), current + _UNFOLDED_NEIGHBOURS + 1
    begun = tag("span", f"{translator('since', since=operation['since'])} · {operation['who']}", class_="dim")
    name = tag("strong", translator.translate_operation(operation["name"], operation["change"]))
    return render_section(
        translator,
        "work stopped" if is_stopped else "work",
        tag("p", name, begun, class_="what"),
        render_progress_bar(operation, translator),
        _render_folded_steps("steps_before", steps[:first], translator),
        _render_steps(steps[first:last], translator, start=first + 1),
        _render_folded_steps("steps_after", steps[last:], translator),
        title=translator("stopped" if is_stopped else "under_way"),
    )


def _render_steps(steps: t.Sequence[StepProgress], translator: Translator, start: int | None = None) -> Html:
    return tag("ol", *(_render_step(step, translator) for step in steps), class_="steps", start=start)


def render_progress_bar(operation: CurrentOperation, translator: Translator) -> Html:
    """Return a progress bar with one piece for each step, and the number of finished steps."""
    steps = operation["steps"]
    done = sum(step["state"] == "done" for step in steps)
    pieces = (tag("i", class_=step["state"]) for step in steps) if len(steps) <= _MAX_BAR_PIECES else ()
    bar_html = tag("span", *pieces, class_="pieces", aria_hidden="true") if steps else None
    return tag("span", bar_html, translator("progress", done=done, steps=len(steps)), class_="progress")


def _render_folded_steps(code: str, steps: t.Sequence[StepProgress], translator: Translator) -> Html | None:
    if not steps:
        return None
    title = tag("summary", translator(code, count=len(steps)))
    return tag("details", title, _render_steps(steps, translator), data_key=code)


def _render_step(step: StepProgress, translator: Translator) -> Html:
    state, waits = step["state"], step["waits"]
    if any(not gate["holds"] and gate["text"] in waits for gate in step["gates"]):
        waits = ""  # the gate's line below has the same text
    gates = [_render_gate(gate, translator) for gate in sorted(step["gates"], key=lambda gate: gate["holds"])]
    return tag(
        "li",
        render_labelled_icon(_SIGNS[state], translator(f"step_{state}")),
        tag("span", translator.describe_step(step["id"], step["node"]), class_="step"),
        _render_duration(step["seconds"], translator),
        tag("p", waits) if waits else None,
        tag("ul", *gates, class_="gates") if gates else None,
        class_=state,
        aria_current="step" if state == "now" else None,
    )


def _render_gate(gate: GateResult, translator: Translator) -> Html:
    holds = gate["holds"]
    sign = render_labelled_icon("✓" if holds else "…", translator("gate_holds" if holds else "gate_waits"))
    return tag("li", sign, tag("b", gate["name"]), " ", gate["text"], class_=None if holds else "waits")


# ---- what was done


def render_past_operations(operations: t.Sequence[Data], translator: Translator, *, unfold_newest: bool) -> Html:
    """Return the section about past operations. Their steps are folded, with C(unfold_newest) except the newest's."""
    unfolded = next((item for item in operations if item["steps"]), None) if unfold_newest else None
    entries = (_render_past_operation(item, translator, is_unfolded=item is unfolded) for item in operations)
    return render_section(translator, "history", *entries)


def _render_past_operation(operation: Data, translator: Translator, *, is_unfolded: bool) -> Html:
    outcome_class = "said" if operation["outcome"] == "done" else "said warning"
    title = (
        tag("strong", translator.translate_operation(operation["kind"], operation["change"])),
        tag("span", _format_outcome(operation, translator), class_=outcome_class),
        _render_duration(operation["took"], translator),
        tag("small", translator.render_age(operation["since"]), " · ", operation["who"]),
    )
    if not operation["steps"]:
        return tag("div", *title, class_="operation")
    attributes = {"class_": "operation", "open": "open" if is_unfolded else None, "data_key": operation["since"]}
    return tag("details", tag("summary", *title), _render_step_timeline(operation, translator), **attributes)


def _render_duration(seconds: float | None, translator: Translator) -> Html | None:
    return None if seconds is None else tag("span", translator.format_exact_duration(seconds), class_="took")


def _format_outcome(operation: Data, translator: Translator) -> str:
    if not operation["until"]:
        return f"{translator('outcome_now')} {translator.describe_step(operation['step'])}"
    code = f"outcome_{operation['outcome']}"
    return translator(code) if code in WORDS else str(operation["outcome"])


def _render_step_timeline(operation: Data, translator: Translator) -> Html:
    """Return the steps of an operation as bars on a common time axis."""
    steps = operation["steps"]
    begins = [to_unix_time(moment) for moment in (operation["since"], *(step.get("at") for step in steps))]
    first = min((begin for begin in begins if begin is not None), default=0.0)
    # Each step with the seconds from the beginning of the operation to its own, and its duration.
    times = [(step, (to_unix_time(step.get("at")) or first) - first, duration_of_step(step)) for step in steps]
    total = max(1.0, *(begin + length for _step, begin, length in times))
    lines = []
    for step, begin, length in times:
        name = tag("span", translator.describe_step(str(step.get("step", ""))), class_="step")
        bar_html = tag("span", tag("i", style=_format_bar_position_css(begin, length, total)), class_="bar")
        gates = " · ".join(f"{gate} {value}" for gate, value in (step.get("gates") or {}).items())
        lines.append(
            tag("li", name, bar_html, _render_duration(length, translator), tag("small", gates) if gates else None)
        )
    return tag("ol", *lines, class_="times")


def _format_bar_position_css(begin: float, length: float, total: float) -> str:
    left = min(99.0, 100 * begin / total)
    return f"left:{left:.1f}%;width:{min(100 - left, max(1.0, 100 * length / total)):.1f}%"
