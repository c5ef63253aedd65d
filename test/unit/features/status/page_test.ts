import assert from "node:assert/strict";
import type { History, TimelineEntry } from "../../../../src/features/history/types.ts";
import { chartHtml } from "../../../../src/features/status/html/chart.ts";
import { pathFaultsHtml, pathsHtml } from "../../../../src/features/status/html/evidence.ts";
import { historyHtml, timelineHtml } from "../../../../src/features/status/html/timeline.ts";
import { statusPage } from "../../../../src/features/status/page.ts";
import { HOSTILE } from "../../report/fleet_samples.ts";
import { at, fleetPage, night, troubledPage } from "./page_samples.ts";

const textOf = (html: string): string => html.replaceAll(/<[^>]*>/g, " ").replaceAll(/\s+/g, " ");
const history = night("locks");

Deno.test("a chart draws the lost quorum, each member and each change at its time", () => {
  const html = chartHtml(history, { fromMs: at("01:40:00"), toMs: at("01:41:40") });
  assert.match(html, /class="band" style="left:10%;width:47%"/);
  assert.match(html, /<span>n2<.*class="bar unhealthy" style="left:10%;width:52%"/);
  assert.match(html, /<span>n3<.*class="bar leader" style="left:57%;width:43%"/);
  assert.match(html, /<span>Changes<.*style="left:45%"/);
  assert.doesNotMatch(html, /<span>n4</, "it was no member yet");
});

Deno.test("a time without checks is unknown in every lane", () => {
  const html = chartHtml(history, { fromMs: at("04:00:00"), toMs: at("06:00:00") });
  assert.equal(html.match(/class="bar unknown" style="left:0%;width:50%"/g)?.length, 4);
  assert.doesNotMatch(html, /class="bar (healthy|full|leader)" style="left:0%/);
  assert.match(historyHtml({ ...history, quorum: [] }), /Nothing is recorded yet/);
});

Deno.test("the timeline has each entry once and in order, and joins routine backups", () => {
  const text = textOf(timelineHtml(history));
  const entries = history.entries.filter(({ kind }) => kind !== "backup");
  const times = entries.map(({ atMs }) => new Date(atMs).toISOString().slice(11, 19));
  const lines = [...timelineHtml(history).matchAll(/<time>(.*?)</g)].map(([, time]) => time);
  assert.deepEqual(lines, ["21:00:00", ...times]);
  assert.match(text, /3 backups, the last at 2026-01-01 23:00:00/);
  assert.match(text, /2 2026-01-02 01:40:10 to 01:41:02 52\.0s quorum lost for 47\.0s/);
});

Deno.test("a failed backup keeps its own line, and a planned stop is no incident", () => {
  const entries = history.entries.map((entry): TimelineEntry =>
    entry.atMs === at("22:00:00") ? { ...entry, failed: true, text: "the disk is full" } : entry
  );
  const incidents = history.incidents.map((one, i) => ({ ...one, planned: i === 0 }));
  const html = timelineHtml({ ...history, entries, incidents });
  assert.match(textOf(html), /22:00:00 ✕ the disk is full .* 23:12:06 ◆ restart n2/);
  assert.equal(html.match(/<article/g)?.length, 2);
});

Deno.test("a member that fails every minute does not grow the page, which says what it leaves out", () => {
  const [first = assert.fail()] = history.incidents;
  const starts = Array.from({ length: 600 }, (_, i) => history.fromMs + i * 60_000);
  const flapping: History = {
    ...history,
    incidents: starts.map((fromMs) => ({ ...first, fromMs, toMs: fromMs + 8000, entries: [] })),
    entries: starts.map((atMs) => ({ atMs, kind: "member", text: "n2 is unhealthy" })),
    lanes: [{
      member: "n2",
      spans: starts.flatMap((fromMs) => [
        { fromMs, toMs: fromMs + 8000, health: "unhealthy" as const },
        { fromMs: fromMs + 8000, toMs: fromMs + 60_000, health: "healthy" as const },
      ]),
    }],
  };
  const html = historyHtml(flapping) + timelineHtml(flapping);
  assert.ok(html.length < 60_000, `${html.length} characters`);
  assert.match(html, /Not shown: 588 earlier incidents[^]*Not shown: 548 lines/);
});

Deno.test("the matrix shows an address in a cell only where the nodes disagree", () => {
  const [service] = troubledPage().services;
  const { nodes, cells } = service && "paths" in service && service.paths || assert.fail();
  const stale = cells.map((cell) =>
    cell.from === "n1" && cell.to === "n2"
      ? { ...cell, resolved: "10.9.9.9", expected: "192.168.100.102" }
      : cell
  );
  const text = textOf(pathsHtml({ nodes, cells: stale }));
  assert.match(text, /to n1 192\.168\.100\.101 to n2 to n3 /);
  assert.match(text, /from n1 – ✕ 10\.9\.9\.9 wrong address ✕ loses 1500 B ✓ ok/);
  assert.match(text, /from n3 ✓ ok \(1500 B\) ✓ 192\.168\.100\.102 ok/);
});

Deno.test("the worst service comes first, and one with an incident in the last day is open", () => {
  const open = [...statusPage(fleetPage(10)).matchAll(/<section id="service-([^"]*)">/g)].map(([, name]) =>
    name
  );
  assert.deepEqual(open, ["locks", "service-7"]);
});

Deno.test("text in a history or a diagnosis cannot leave its element or its attribute", () => {
  const html = statusPage(troubledPage(`" onclick="x">${HOSTILE}`));
  assert.doesNotMatch(html, /<script|<img|" onclick/);
  assert.match(html, /title="unhealthy[^"]*&#34; onclick/);
});

Deno.test("a host that is down is not reported as a fault of the network", () => {
  const [one] = troubledPage().services;
  assert.ok(one && "paths" in one && one.paths);
  const ports = [{ port: 2380, use: "peer", state: "blocked", why: "timed out" }] as const;
  const paths = {
    ...one.paths,
    cells: one.paths.cells.map((cell) => cell.to === "n3" ? { ...cell, ports } : cell),
  };
  assert.match(pathFaultsHtml({ ...one, paths }), /cannot connect to n3/);
  const n3 = { ...one.seen.nodes["n3"] ?? assert.fail(), reached: false };
  assert.equal(
    pathFaultsHtml({ ...one, paths, seen: { ...one.seen, nodes: { ...one.seen.nodes, n3 } } }),
    "",
  );
});
