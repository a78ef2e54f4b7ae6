# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The page's CSS, for phones, desktops, large wall screens, dark mode and paper. PRIVATE to the collection."""

from __future__ import annotations

STYLE = """
:root {
  --fleet: minmax(9em, 15em) minmax(0, 1fr) 6.8em 4.6em 6em 9em 4.6em 6.2em;
  --paper: #fcfcfb; --ink: #1b2126; --dim: #5c656e; --line: #e2e4e6; --soft: #f1f3f4; --accent: #0b6a83; --track: #dfe3e6; --rule: #b9c0c6;
  --warning: #865300; --bad: #b3241c; --bad-back: #fdeeec;
}
@media (prefers-color-scheme: dark) {
  :root {
    --paper: #14181b; --ink: #e3e7ea; --dim: #98a2ab; --line: #2a3036; --soft: #1c2226; --accent: #63bdd6; --track: #323a41; --rule: #56616b;
    --warning: #e8b65f; --bad: #ff9a8f; --bad-back: #331d1b;
  }
}
* { box-sizing: border-box; margin: 0; padding: 0; }
html { font-size: clamp(14px, 12.5px + .16vw, 17px); }
body {
  background: var(--paper); color: var(--ink); overflow-wrap: anywhere; font-variant-numeric: tabular-nums;
  font-family: system-ui, "Noto Sans CJK SC", "PingFang SC", "Microsoft YaHei", sans-serif; line-height: 1.45; padding: 0 clamp(14px, 2.2vw, 48px) 48px;
}
ul, ol { list-style: none; }
a { color: var(--accent); text-decoration: none; }
a:hover { text-decoration: underline; }
:focus-visible { outline: 2px solid var(--accent); outline-offset: 2px; border-radius: 3px; }
h1 { font-size: 1.7rem; font-weight: 650; letter-spacing: -.015em; line-height: 1.2; }
h1 small { font-size: .93rem; font-weight: 400; letter-spacing: 0; color: var(--dim); margin-left: .8em; }
h2 { font-size: .93rem; font-weight: 650; margin-bottom: .6rem; }
h3, h4 { font-size: .93rem; font-weight: 600; }
small, .small { font-size: .86rem; }
code { font: .86rem/1.5 ui-monospace, "SF Mono", "Cascadia Mono", Menlo, Consolas, monospace; }
.dim, small, footer { color: var(--dim); }
.unseen, .skip:not(:focus) { position: absolute; width: 1px; height: 1px; overflow: hidden; clip-path: inset(50%); white-space: nowrap; }
.sign, .unseen { user-select: none; }
.sign { display: inline-block; text-indent: 0; width: 1.35em; font-weight: 700; color: var(--dim); }
.warning > .sign, .sign.warning { color: var(--warning); }
.sign.bad { color: var(--bad); }
.sign.work { color: var(--accent); }
.said.work { color: var(--accent); }
.said.warning { color: var(--warning); }
.said.bad { color: var(--bad); }

/* around it */
.top { display: flex; align-items: center; gap: 1.4em; padding: .9rem 0; border-bottom: 1px solid var(--line); font-size: .93rem; }
.top > :first-child { flex: 1; font-weight: 600; }
.live { color: var(--dim); }
.live::before { content: ""; display: inline-block; width: .5em; height: .5em; margin-right: .5em; border-radius: 50%; background: var(--accent); }
.stale .live::before { background: var(--dim); }
.stale main { opacity: .6; }
.languages { display: flex; gap: 1em; border: 0; }
.languages [aria-current], .languages label:has(:checked) { color: var(--ink); font-weight: 600; }
.languages label { color: var(--accent); cursor: pointer; }
.languages input { position: absolute; opacity: 0; }
.languages label:has(:focus-visible) { outline: 2px solid var(--accent); outline-offset: 2px; }
#gone { padding: .7rem 1rem; margin-top: 1rem; background: var(--bad-back); color: var(--bad); border-radius: 6px; position: sticky; top: .5rem; z-index: 1; }
#gone[hidden] { display: none; }
footer { margin-top: 2.5rem; font-size: .86rem; }

/* a file holds every view; the address and the language choose */
:root:has(input[value=en]:checked) .words:lang(zh), :root:has(input[value=zh]:checked) .words:lang(en) { display: none; }
.view:not(.first), :root:has(.view:target) .view.first:not(:target) { display: none; }
.view:target { display: block; }

@supports not selector(:has(a)) { .words + .words, .languages { display: none; } .view { display: block !important; } }

/* heads */
.head { margin: 1.6rem 0 1.8rem; }
.verdict { margin-top: .5rem; font-size: 1.15rem; padding-left: 1.35em; text-indent: -1.35em; }
.verdict.warning { color: var(--warning); }
.verdict.bad { color: var(--bad); }
.facts { display: flex; flex-wrap: wrap; gap: .9rem 2.6rem; margin-top: 1.1rem; }
dt { color: var(--dim); font-size: .86rem; }
.facts dd { font-size: 1.05rem; font-weight: 600; }
.told > div { display: grid; grid-template-columns: 9.5em 1fr; padding: .3rem 0; }
.told small { display: block; }
.summary { display: flex; flex-wrap: wrap; gap: .3rem 1.6rem; margin-top: .5rem; font-size: 1.15rem; color: var(--dim); }
.summary .attention { color: var(--warning); font-weight: 600; }
.summary .work { color: var(--accent); }

/* tables */
table { width: 100%; border-collapse: collapse; font-size: .93rem; }
th, td {
  padding: .42rem .9rem .42rem 0; border-top: 1px solid var(--line); text-align: left; vertical-align: baseline; font-weight: 400; overflow-wrap: break-word;
}
thead th { color: var(--dim); font-size: .86rem; border-top: 0; padding-top: 0; }
tbody th { font-weight: 600; overflow-wrap: anywhere; }
.figure { text-align: right; padding-right: 1.8em; }
th:last-child, td:last-child { padding-right: 0; }
.figure, thead th, time { white-space: nowrap; }

/* all clusters */
.fleet, .fleet thead, .fleet tbody { display: block; }
.fleet tr { display: grid; grid-template-columns: var(--fleet); column-gap: 1.1em; border-top: 1px solid var(--line); break-inside: avoid; }
.fleet thead tr { border: 0; }
.fleet th, .fleet td { border: 0; padding: .42rem 0; min-width: 0; }
.fleet thead th:nth-child(n+4) { text-align: right; }
.fleet td:nth-child(n+4) { text-align: right; white-space: nowrap; }
.fleet .unknown td:nth-child(n+3), .fleet .good .state, .fleet .stopped .state { color: var(--dim); }
.fleet .bad .state > span:first-child { color: var(--bad); }
.fleet .warning .state > span:first-child { color: var(--warning); }
.moving { display: flex; flex-wrap: wrap; align-items: baseline; gap: .1rem .9em; }
.moving b { font-weight: 600; }
.spark { width: 4em; height: 1em; margin-right: .6em; vertical-align: -.3em; }

.titles { display: none; }
.panels { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(100%, 34rem), 1fr)); gap: 2.4rem 3.2rem; margin-top: 3rem; }
.panels section { border-top: 1px solid var(--line); padding-top: .8rem; }
.panels .charts { margin-bottom: 1.2rem; }
.panels .zones { gap: 1rem 1.4rem; }
.panels .zone { flex-basis: calc(var(--machines) * 6.8rem); min-width: min(100%, 6.8rem); }
.panels .machines { grid-template-columns: repeat(auto-fit, minmax(min(100%, 6.2rem), 1fr)); }
.panels .pod :is(.dim, .of) { display: none; }

/* one cluster */
.groups { display: grid; gap: 2.4rem 3.2rem; }
.group { display: grid; gap: 2.4rem 3.2rem; align-content: start; min-width: 0; container-type: inline-size; }
@container (max-width: 52rem) { .more { display: none; } }
@container (min-width: 36rem) and (max-width: 48rem) { .again { display: none; } }
section { min-width: 0; break-inside: avoid; }
.concerns li { display: grid; grid-template-columns: 1.35em 1fr; padding: .5rem 0; border-top: 1px solid var(--line); }
.concerns li > .unseen + p, .concerns li > p { grid-column: 2; }
.concerns .sign { grid-row: 1; }
.command { grid-column: 2; display: flex; align-items: center; gap: .6rem; margin-top: .3rem; }
.command code { flex: 0 1 auto; background: var(--soft); padding: .25rem .6rem; border-radius: 5px; user-select: all; }
.command span { display: inline-block; max-width: 100%; }
button {
  font: inherit; font-size: .86rem; color: var(--accent); background: none; border: 1px solid var(--line); border-radius: 5px;
  padding: .2rem .7rem; white-space: nowrap; cursor: pointer;
}
button:hover { border-color: var(--accent); }

.what { display: flex; flex-wrap: wrap; gap: .1rem 1em; align-items: baseline; margin-bottom: .5rem; }
.what strong { display: inline-block; font-size: 1.15rem; }
:is(.what, .operation, .moving) :is(strong, b)::first-letter { text-transform: uppercase; }
.progress { display: inline-flex; align-items: center; gap: .8em; color: var(--dim); }
.pieces { display: inline-flex; gap: 2px; }
.pieces i { width: 1.1em; height: .5em; border-radius: 1px; background: var(--track); }
.pieces .done { background: var(--accent); }
.pieces .now { background: var(--accent); opacity: .5; animation: breathe 2s ease-in-out infinite alternate; }
@keyframes breathe { from { opacity: .35; } to { opacity: 1; } }
.steps { margin-top: .7rem; }
.steps > li { display: grid; grid-template-columns: 1.35em 1fr auto; padding: .28rem 0; }
.steps > li.done, .steps > li.next { color: var(--dim); }
.steps > li > p, .gates { grid-column: 2 / -1; }
.steps .now > .sign, .steps .now > .step { color: var(--accent); font-weight: 600; }
.took { text-align: right; color: var(--dim); white-space: nowrap; }
.gates { display: flex; flex-wrap: wrap; gap: 0 1.2em; font-size: .86rem; color: var(--dim); }
.gates b { font-weight: 500; color: var(--ink); }
.gates .waits { flex: 1 0 100%; color: var(--warning); }
summary { cursor: pointer; }
summary:hover { color: var(--accent); }

.charts { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(100%, 11.5rem), 1fr)); gap: 1.4rem 1.6rem; }
figcaption { display: flex; flex-wrap: wrap; justify-content: space-between; align-items: baseline; column-gap: .6em; }
figcaption span { flex: 1 0 100%; color: var(--dim); font-size: .86rem; }
figcaption strong { font-size: 1.3rem; font-weight: 600; }
.chart { display: block; width: 100%; height: 3.4rem; margin-top: .3rem; border-bottom: 1px solid var(--line); }
svg path { fill: none; stroke: var(--accent); stroke-width: 1.5; vector-effect: non-scaling-stroke; stroke-linejoin: round; stroke-linecap: round; }
svg rect { fill: transparent; }
svg rect:hover { fill: var(--track); fill-opacity: .7; }

.zones { display: flex; flex-wrap: wrap; gap: 1.4rem 1.6rem; }
.zone { flex: var(--machines) 1 calc(var(--machines) * 8.6rem); min-width: min(100%, 8.6rem); }
.zone > h3 { color: var(--dim); font-weight: 400; padding-bottom: .35rem; border-bottom: 1px solid var(--rule); }
.machines { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(100%, 8rem), 1fr)); gap: 0 1.4rem; }
.machines > li { padding: .6rem 0; }
.machines h4 { color: var(--dim); font-weight: 400; }
.machines em { font-style: normal; color: var(--bad); }
.pod { padding-top: .15rem; }
.pod strong, .machines em { display: inline-block; margin-right: .25em; }
.pod .dim { font-size: .86rem; white-space: nowrap; }
.pod p { font-size: .86rem; }
.pod small { display: block; }
.bar { position: relative; display: block; height: 4px; margin: .4rem 0 .3rem; border-radius: 2px; background: var(--track); overflow: hidden; }
.bar i { position: absolute; height: 100%; border-radius: 2px; background: var(--accent); }
.bar.full i { background: var(--bad); }

.nodes tbody th { min-width: 8.5em; }
.slow code { display: -webkit-box; -webkit-line-clamp: 2; -webkit-box-orient: vertical; overflow: hidden; font-weight: 400; }
.operation { border-top: 1px solid var(--line); padding: .45rem 0; }
.operation > summary, div.operation { display: flex; flex-wrap: wrap; gap: 0 1em; align-items: baseline; }
.operation strong { font-weight: 600; }
.operation small { margin-left: auto; }
.times { font-size: .86rem; padding: .3rem 0 .5rem; }
.times li { display: grid; grid-template-columns: minmax(8em, 16em) 1fr 6em; gap: 0 1em; align-items: center; }
.times small { grid-column: 1 / -1; }
:is(.events, .missing) li { padding: .45rem 0; border-top: 1px solid var(--line); }
.events .dim { margin-left: .8em; font-size: .86rem; }

@media (min-width: 1100px) {
  .groups { grid-template-columns: repeat(2, minmax(0, 1fr)); }
  .groups:has(> .data) { grid-template-rows: repeat(4, auto) 1fr; }
  .groups > .now, .groups > .where { grid-column: 1 / -1; }
  .groups > .data { grid-row: span 3; }
}
@media (min-width: 1100px) and (max-width: 2399px) {
  .now:has(> .work + .lines) { grid-template-columns: repeat(2, minmax(0, 1fr)); }
  .now > .attention { grid-column: 1 / -1; }
}
@media (min-width: 2400px) {
  .groups {
    grid-template-columns: repeat(3, minmax(0, 1fr)); grid-template-rows: auto auto 1fr;
    grid-template-areas: "now now now" "where where care" "where where past";
  }
  .groups:has(> .data) { grid-template-areas: "now where data" "now care data" "now care past"; }
  .groups > .now { grid-area: now; }
  .groups > .where { grid-area: where; }
  .groups > .data { grid-area: data; }
  .groups > .care { grid-area: care; }
  .groups > .past { grid-area: past; }
}
@media (min-width: 1400px) {
  .fleet.well, .titles { --columns: 2; }
  .fleet.well thead { position: absolute; clip-path: inset(50%); }
  .fleet.well tbody { columns: var(--columns); column-gap: 2.8rem; }
  .fleet.well tr, .titles p { display: grid; grid-template-columns: minmax(0, 1fr) 3.5em 3em 3.2em 6.6em 4.2em 4.6em; column-gap: .8em; }
  .fleet.well .state { display: none; }
  .fleet.well .spark { width: 2.2em; margin-right: .3em; }
  .titles { display: grid; grid-template-columns: repeat(var(--columns), minmax(0, 1fr)); column-gap: 2.8rem; margin-top: 2rem; }
  .titles p { align-items: end; font-size: .93rem; padding-bottom: .42rem; }
  .titles span { color: var(--dim); font-size: .86rem; white-space: nowrap; }
  .titles span:nth-child(n+3) { text-align: right; }
}
@media (min-width: 1400px) and (max-width: 1899px) { .titles p:nth-child(n+3) { display: none; } }
@media (min-width: 1900px) { .fleet.well, .titles { --columns: 3; } }
@media (min-width: 1900px) and (max-width: 2399px) { .titles p:nth-child(n+4) { display: none; } }
@media (min-width: 2400px) { .fleet.well, .titles { --columns: 4; } }
@media (max-width: 900px) {
  .fleet thead { position: absolute; clip-path: inset(50%); }
  .fleet tr { display: flex; flex-wrap: wrap; column-gap: 1.1em; padding: .5rem 0; }
  .fleet th, .fleet td.state { flex: 1 1 100%; padding: 0; }
  .fleet .good > th { flex: 1 1 calc(100% - 5em); }
  .fleet .good > td.state { flex: 0 1 auto; }
  .fleet td.none { display: none; }
  .fleet td:nth-child(n+3) { padding: 0; text-align: left; font-size: .86rem; color: var(--dim); }
  .fleet .spark { display: none; }
  .fleet .statements_short::after { content: "/s"; }
  .fleet .backup::before { content: attr(data-label) " "; }
}
@media (max-width: 700px) {
  table:not(.fleet) thead { display: none; }
  table:not(.fleet) tbody, table:not(.fleet) tr, table:not(.fleet) tbody :is(td, th) { display: block; }
  table:not(.fleet) tr { display: grid; grid-template-columns: 1fr 1fr; gap: .2rem 1.2rem; padding: .6rem 0; border-top: 1px solid var(--line); }
  table:not(.fleet) :is(td, th) { padding: 0; border: 0; text-align: left; }
  table:not(.fleet) :is(th, .again) { grid-column: 1 / -1; }
  table:not(.fleet) td::before { content: attr(data-label) " "; color: var(--dim); font-size: .86rem; }
  table:not(.fleet) tbody td:empty { display: none; }
  .command { flex-wrap: wrap; }
  .facts { display: grid; grid-template-columns: repeat(auto-fill, minmax(7.4rem, 1fr)); gap: .9rem 1rem; }
  .times li { grid-template-columns: 1fr auto; }
  .times .bar { grid-column: 1 / -1; grid-row: 2; }
}
@media (prefers-reduced-motion: reduce) { * { animation: none !important; } }
@media print {
  :root {
    --paper: #fff; --ink: #000; --dim: #444; --line: #ccc; --soft: #f3f3f3; --accent: #0b6a83; --track: #ddd; --rule: #999;
    --warning: #865300; --bad: #b3241c;
  }
  .top, button { display: none; }
  body { print-color-adjust: exact; -webkit-print-color-adjust: exact; padding: 0; }
  html { font-size: 11px; }
}
"""
