/**
 * The CSS of the status page, beyond that of all reports.
 *
 * @module
 */

const PAGE = `
:root {
  --paper: light-dark(#fff, #16181c); --ink: light-dark(#1c1f24, #e4e6ea); --dim: light-dark(#666, #aaa);
  --calm: light-dark(#9ccfaa, #38704a); --good: light-dark(#27753f, #6cc788); --warn: light-dark(#c98200, #e0a838);
  --bad: light-dark(#c62828, #ff7b72); --info: light-dark(#1769a0, #6cb8ea);
  --warn-tint: color-mix(in srgb, var(--warn) 22%, var(--paper)); --bad-tint: color-mix(in srgb, var(--bad) 22%, var(--paper));
}
* { box-sizing: border-box; }
body { background: light-dark(#f5f6f8, #0d0e11); color: var(--ink); max-width: 74rem; }
section { background: var(--paper); padding: 1.1rem 1.4rem; }
.quiet:not(:target, :has(:target)) { display: none; }
a { color: var(--info); }
h1 span, h3 span { white-space: normal; display: inline-block; }
h2, h4, li, td, th { overflow-wrap: anywhere; }
h3 { margin: 1.7rem 0 .5rem; }
h4 { font-size: 1rem; margin: 0; }
h4 span { font-weight: normal; display: inline-block; }
small { color: var(--dim); font-size: .8rem; font-weight: normal; }
h2 small, h3 small { display: inline-block; margin-left: .3rem; }
ol { list-style: none; margin: .4rem 0; padding: 0; }
time, table, .tick { font-variant-numeric: tabular-nums; }
.quorum { font-size: 1.1rem; }
.note { font-size: .8rem; }
.note code { display: inline-block; }
.diagnosis { border: 1px solid var(--line); border-left: 4px solid var(--bad); margin: .6rem 0; padding: .5rem .7rem .2rem; }
.diagnosis li { display: grid; grid-template-columns: 6rem 1fr; gap: .6rem; }
.diagnosis time { font-size: .8rem; white-space: nowrap; }
.incident { border: 1px solid var(--line); border-left: 4px solid var(--warn); margin: .8rem 0; padding: .7rem 1rem .4rem; }
.incident.outage { border-left-color: var(--bad); }
.incident:target { outline: 2px solid var(--info); }
.impact > * { display: inline-block; }
.lines { font-size: .9rem; }
.lines li { display: grid; grid-template-columns: 4.6rem 1.2rem 1fr; padding: .05rem 0; }
.lines time { color: var(--dim); }
.lines .day { display: block; color: var(--dim); font-weight: 600; }
.of-quorum > :last-child { font-weight: 600; }
.of-unchecked > :last-child { font-style: italic; }
section > .lines { padding-left: calc(1rem + 4px); }
`;

const TABLES = `
table { border-collapse: collapse; font-size: .9rem; margin: .6rem 0; }
th { color: var(--dim); font-size: .72rem; text-align: left; }
th, td { border-bottom: 1px solid var(--line); padding: .3rem 1.2rem .3rem 0; vertical-align: top; }
.rows th { white-space: nowrap; }
.rows tr > :last-child { padding-right: 0; }
.incidents, .runs, .overview { width: 100%; }
.incidents td:nth-child(-n+3), .runs td:is(:nth-child(-n+2), :nth-child(4), :nth-child(5)) { white-space: nowrap; }
.incidents td:nth-child(4) { width: 16rem; }
.runs td:last-child { width: 45%; }
.overview td { vertical-align: middle; }
.overview td:first-child { font-weight: 600; width: 17%; }
.overview td:nth-child(2) { overflow-wrap: normal; width: 12%; }
.overview td:nth-child(4) { width: 20%; }
.overview td:last-child { white-space: nowrap; width: 8%; }
.pair { align-items: start; column-gap: 2.5rem; display: flex; flex-wrap: wrap; }
.matrix { table-layout: fixed; width: min(100%, calc((var(--nodes) + 1) * 14rem)); }
.matrix :is(th, td) { border: 1px solid var(--line); padding: .3rem .5rem; }
.matrix th { color: inherit; font-size: inherit; }
.matrix small { display: block; }
.fault { background: color-mix(in srgb, var(--bad) 12%, transparent); font-weight: 600; }
`;

const CHART = `
.chart { --names: 6.5rem; font-size: .85rem; margin: .6rem .6rem .3rem 0; }
.chart, .strip, .key { print-color-adjust: exact; }
.chart i, .strip i, .key i { font-style: normal; position: absolute; }
.plot, .track, .key { position: relative; }
.behind { position: absolute; inset: 0 0 0 var(--names); }
.lane { display: grid; grid-template-columns: var(--names) 1fr; align-items: center; padding: 2px 0; }
.lane > span { color: var(--dim); line-height: 1.1; overflow-wrap: anywhere; padding-right: .5rem; }
.member > span, .whole > span { color: inherit; font-weight: 600; }
.whole { border-bottom: 1px solid var(--line); margin-bottom: 3px; padding-bottom: 5px; }
.track { height: 22px; }
.marks .track, .axis .track, .strip { height: 16px; }
.rule { border-left: 1px solid #8883; inset-block: 0; }
.band { background: color-mix(in srgb, var(--bad) 16%, transparent); border-inline: 1px solid var(--bad); inset-block: 0; min-width: 4px; }
.tick, .mark { line-height: 16px; transform: translateX(-50%); white-space: nowrap; }
.tick, .axis > span { color: var(--dim); font-size: .75rem; }
.bar { container-type: inline-size; display: flex; align-items: center; justify-content: center; inset-block: 0; min-width: 4px; }
.bar b { background: var(--paper); border-radius: 2px; display: none; font-size: 11px; font-weight: normal; line-height: 14px; padding: 0 4px; white-space: nowrap; }
@container (min-width: 68px) { .chart .bar .short { display: block; } }
@container (min-width: 108px) { .chart .bar .long { display: block; } }
.bar.healthy, .bar.full { background: var(--calm); inset-block: calc(50% - 3px); min-width: 0; }
.bar.leader { background: var(--good); inset-block: calc(50% - 7px); min-width: 1px; }
.bar.learner { border: 2px solid var(--calm); background: var(--paper); inset-block: calc(50% - 7px); }
.bar.unknown { border: 1px dashed var(--dim); background: var(--paper); inset-block: 2px; }
.bar.maintenance { background: repeating-linear-gradient(90deg, var(--info) 0 2px, var(--paper) 2px 6px); }
.bar.reduced { background: repeating-linear-gradient(45deg, var(--warn) 0 1px, var(--warn-tint) 1px 7px); border: 1px solid var(--warn); inset-block: 3px; }
.bar.noQuorum { background: radial-gradient(var(--warn) 1px, var(--warn-tint) 1.5px) 0 0 / 7px 7px; border: 1px solid var(--warn); inset-block: 3px; }
.bar.unhealthy { background: repeating-linear-gradient(135deg, var(--bad) 0 1.5px, var(--bad-tint) 1.5px 8px); border: 1px solid var(--bad); border-left-width: 3px; inset-block: 1px; }
.bar.unreachable { background: repeating-linear-gradient(45deg, var(--bad) 0 1px, transparent 1px 8px), repeating-linear-gradient(135deg, var(--bad) 0 1px, var(--paper) 1px 8px); border: 1px solid var(--bad); border-left-width: 3px; inset-block: 1px; }
.bar.lost { background: var(--bad); }
.bar.leader b, .bar.lost b { background: none; color: var(--paper); }
.bar.learner b { background: none; }
.bar.lost b { font-weight: 600; }
.sign { color: var(--info); }
.sign.backup, .sign.boot { color: var(--dim); }
.sign.refusal, .sign.election, .sign.exit { color: var(--warn); }
.sign.failed { color: var(--bad); font-weight: 700; }
.flags { height: calc(var(--rows) * 20px + 2px); }
.flag, .number { background: var(--ink); border-radius: 9px; color: var(--paper); display: inline-block; font-size: 11px; font-weight: 600; line-height: 18px; min-width: 18px; padding: 0 4px; text-align: center; text-decoration: none; vertical-align: 1px; white-space: nowrap; }
.flag { bottom: calc(var(--row) * 20px + 3px); position: absolute; transform: translateX(-50%); }
.flag::after { border-left: 1px solid var(--dim); content: ""; height: calc(var(--row) * 20px + 7px); left: 50%; position: absolute; top: 100%; }
.legend { color: var(--dim); display: flex; flex-wrap: wrap; font-size: .78rem; gap: .2rem 1rem; margin: .6rem 0; }
.legend > span { align-items: center; display: flex; gap: .35rem; }
.key { height: 18px; width: 22px; }
.key .bar { width: 100%; }
`;

const NARROW = `
@media (max-width: 58rem) {
  section { padding: .8rem; }
  .chart { --names: 4.6rem; font-size: .78rem; }
  .tick.minor { display: none; }
  .incident { padding: .6rem .6rem .3rem; }
  section > .lines { padding-left: calc(.6rem + 4px); }
  .diagnosis li { grid-template-columns: 1fr; gap: 0; margin-bottom: .3rem; }
  .rows, .rows tbody { display: block; }
  .rows thead, .rows td:empty { display: none; }
  .rows tr { border-bottom: 1px solid var(--line); display: flex; flex-wrap: wrap; gap: 0 .8rem; padding: .4rem 0; }
  .rows td { border: 0; padding: 0; width: auto !important; }
  .members td:first-child { flex-basis: 100%; font-weight: 600; }
  .members td:not(:first-child)::before { color: var(--dim); content: attr(data-label) " "; font-size: .68rem; }
  .incidents td:nth-child(n+4), .runs td:last-child, .overview td:nth-child(3) { flex-basis: 100%; }
  .overview td:nth-child(4) { flex-basis: 68%; margin: .15rem 0; }
  .others td:is(:nth-child(2), :nth-child(3)) { display: none; }
  .others td:is(:nth-child(1), :nth-child(4)) { flex: 1 1 40%; }
  .pair { display: block; }
  .matrix { font-size: .72rem; }
  .matrix :is(th, td) { padding: .25rem; }
  .matrix small { font-size: .62rem; }
}
@media print { section.quiet:not(:target, :has(:target)) { display: block; } }
`;

export const STYLE: string = PAGE + TABLES + CHART + NARROW;
