/** What an operator reads first: the size of `status`, the last line of a run, the runbook, and the status page. */
import assert from "node:assert/strict";
import type { Happening } from "../../../src/model/runs/event.ts";
import { any, leader, member, not, probeText, recorded, voter } from "../../../src/playbook/dsl/probe.ts";
import { refusalBlock } from "../../../src/report/refusal_text.ts";
import { fleetText } from "../../../src/features/status/many_services.ts";
import { ink, plainText } from "../../../src/report/lines.ts";
import { liveList } from "../../../src/report/run_checklist.ts";
import { checkCode, statusDocument } from "../../../src/features/status/json_and_exit_code.ts";
import { statusPage } from "../../../src/features/status/page.ts";
import { statusText } from "../../../src/features/status/text.ts";
import { changesTimer } from "../../../src/cli/installed_timer.ts";
import { parseConfig } from "../../../src/config/read.ts";
import { configFormat } from "../../../src/manager/registry.ts";
import { hostDown, recovered } from "../../unit/alerts/receiver.ts";
import { emptyFolder, unreachable, withConfig } from "../../files/cli/run.ts";
import { fiveMembers, HOSTILE, hostilePage } from "../../unit/report/fleet_samples.ts";
import { events, host, refusal } from "../../unit/report/samples.ts";
import { assessed } from "../../unit/report/assessed.ts";

function lastLine(run: readonly Happening[]): string {
  const list = liveList({ verbose: false, unicode: true });
  return events("metadata", run).flatMap((e) => list.onEvent(e, 0)).map(plainText).at(-1) ?? "";
}
const refusedBy = (one: typeof refusal): string =>
  lastLine([{ event: "refused", refusals: [one] }, {
    event: "runEnded",
    outcome: "refused",
    changed: 0,
    ms: 1,
  }]);

Deno.test("the last line gives the situation, the margin, the command and the rule", () => {
  assert.equal(
    lastLine(hostDown),
    "✗ metadata: n3 is down. The cluster has 2 of 3 voters and cannot lose another. " +
      "Bring n3 back, or replace it under `members:` with `quorate edit`. Nothing was changed. (S4)",
  );
});

Deno.test("a recovery that has worked ends as a success, even if a dead host remains in the config", () => {
  assert.match(
    lastLine(recovered),
    /^✓ metadata: the cluster serves again\. .* Next: n3 is down\. Keep n3 powered off, and replace it /,
  );
});

Deno.test("a pause that the config asks for is neither a refusal nor a failure", () => {
  const pause = { rule: "S23", evidence: "", unblock: "", reason: { kind: "paused" } } as const;
  const line = refusedBy(pause);
  assert.equal(line, "– metadata: changes are paused. Nothing was changed. (S23)");
});

Deno.test("a negated guard reads as a sentence, and names the node", () => {
  assert.equal(probeText(not(leader(member("df"))), [{ id: "df", node: "n4" }]), "n4 is not the leader");
  assert.equal(
    probeText(not(any(recorded(host("n4")), not(voter(host("n4")))))),
    "n4 is not in the member list and n4 is a voter",
  );
});

Deno.test("the status of five members fits a terminal of 80 by 24, in the order of their names", () => {
  const lines = ink(statusText(fiveMembers), false).trimEnd().split("\n");
  // `status` adds two more lines: a blank line, and a line about the timer.
  assert.ok(lines.length + 2 <= 24, lines.join("\n"));
  assert.deepEqual(lines.filter((line) => line.length > 80), []);
  const rows = lines.filter((line) => line.includes("healthy  "));
  assert.deepEqual(rows.map((row) => row.trim().split(" ")[0]), ["n1", "n2", "n3", "n4", "n10"]);
  assert.match(rows[0] ?? "", /192\.168\.100\.101 +voter +healthy +3\.5\.30 +1\.2Gi\/2Gi +4 +120d$/);
  assert.match(lines.slice(-2).join("\n"), /paused .*\n {2}alerts +not sent since /);
});

Deno.test("status --check exits as apply would, and routine work is no problem", () => {
  const node = host("n1");
  const codes = ([
    { kind: "steady" },
    { kind: "change", change: { case: "prune", node, paths: [] } },
    { kind: "change", change: { case: "add", node } },
    { kind: "refused", refusals: [refusal] },
    { kind: "quorumLost", lost: [], refusal },
  ] as const).map((verdict) => checkCode(assessed({ ...fiveMembers, verdict })));
  assert.deepEqual(codes, [0, 0, 5, 3, 4]);
});

Deno.test("the status page escapes all text from configs, nodes and the journal", () => {
  const html = statusPage({
    ...hostilePage,
    services: [...hostilePage.services, { service: HOSTILE, failed: HOSTILE }],
  });
  assert.doesNotMatch(html, /<script|<img/);
  assert.ok((html.match(/&#60;script&#62;/g)?.length ?? 0) >= 7);
});

withConfig.test("status prints a page, exits with 0 unless it checks, and a quiet plan prints problems", async ({ run }) => {
  await run("apply");
  const page = await run("status", "-o", "html");
  assert.deepEqual([page.code, (await run("status", "--check")).code], [0, 4]);
  assert.match(page.out, /^<!doctype html>[^]*no host can be reached[^]*Timeline[^]*refused/);
  assert.match((await run("plan", "-q")).out, /no host can be reached[^]*\nPlan: no changes/);
});

withConfig.test("a runbook defines each shell function once", async ({ run }) => {
  const { out } = await run("explain", "replace", "-o", "sh");
  const names = out.match(/^\w+(?=\(\) [{(]$)/gm) ?? [];
  assert.ok(names.length > 10);
  assert.deepEqual(names, [...new Set(names)]);
});

emptyFolder.test("explain defines Quorate's own terms", async ({ run }) => {
  for (const term of ["latch", "fence", "intent", "set-aside", "margin"]) {
    const { code, out } = await run("explain", term);
    assert.deepEqual([code, out.split("\n")[0]], [0, term.replace("-", " ")]);
  }
  assert.match((await run("explain", "glossary")).out, /^case\n[^]*\nvoter\n/);
});

Deno.test("status gives the age of the backups and of their copies", () => {
  const hour = 3_600_000;
  const copies = [{ url: "s3://b/p", takenMs: undefined }];
  const backups = { newestMs: 7 * hour, verifiedMs: 5 * hour, copies, problems: [] };
  const looked = assessed({ ...fiveMembers, wallMs: 10 * hour, seen: { ...fiveMembers.seen, backups } });
  assert.match(
    ink(statusText(looked), false),
    /backup +3h old, the newest verified backup is 5h old\n {2}copy +none yet, s3:\/\/b\/p\n/,
  );
  assert.equal(statusDocument([looked]).services[0]?.backups?.newest, "1970-01-01T07:00:00.000Z");
});

Deno.test("an edit needs a new timer if it adds a folder to write to, and not for other members", () => {
  const needsTimer = (edited: string): boolean => {
    const [before, after] = [unreachable, edited].map((text) =>
      parseConfig(text, "q.yaml", configFormat).config
    );
    assert.ok(after);
    return changesTimer(before, after);
  };
  assert.ok(needsTimer(`${unreachable}metrics: { textfile: /var/lib/q/q.prom }\n`));
  assert.ok(!needsTimer(unreachable.replace("n2, n3]", "n2, n4]")));
});

Deno.test("status --check counts a wait as pending, unless the quorum is lost", () => {
  const verdict = { kind: "wait", why: "", refusals: [refusal] } as const;
  const members = fiveMembers.seen.members.map((m) =>
    m.node === "n3" ? { ...m, health: "unhealthy" as const } : m
  );
  const unhealthy = assessed({ ...fiveMembers, verdict, seen: { ...fiveMembers.seen, members } });
  const reason = { kind: "quorumLost", missing: [], needed: 3, voters: 5 } as const;
  assert.deepEqual([
    checkCode(assessed({ ...fiveMembers, verdict })),
    checkCode(assessed({ ...unhealthy, verdict: { ...verdict, refusals: [{ ...refusal, reason }] } })),
  ], [5, 4]);
});

Deno.test("a node in maintenance is not called masked", () => {
  const reason = { kind: "inMaintenance", node: "n2" } as const;
  const held = { rule: "masked", evidence: "e", unblock: "u", reason } as const;
  const line = refusedBy(held);
  assert.match(line, /metadata: n2 is in maintenance\. Nothing was changed\. \(maintenance\)$/);
  assert.equal(refusalBlock([held]).map(plainText)[0], "  maintenance e");
});

Deno.test("a quorum that survives the loss of any zone is no warning", () => {
  const one = assessed({
    ...fiveMembers,
    unsent: [],
    target: { ...fiveMembers.target, policy: { ...fiveMembers.target.policy, paused: false } },
    seen: { ...fiveMembers.seen, notices: [{ code: "zonesSurvived", text: "it survives" }] },
  });
  assert.match(ink(statusText(one), false), /^ {2}it survives$/m);
  assert.match(statusPage({ ...hostilePage, services: [one] }), /^<p>it survives<\/p>$/m);
  assert.doesNotMatch(ink(fleetText([one, one]), false), /notice|survives/);
});
