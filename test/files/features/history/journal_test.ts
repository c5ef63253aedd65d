/** What `quorate journal` prints of the history, and the journals of earlier releases. */
import assert from "node:assert/strict";
import { gunzipSync } from "node:zlib";
import { incidentMarkdown, incidentText } from "../../../../src/features/history/report.ts";
import { plainText } from "../../../../src/report/lines.ts";
import { RELEASES } from "../../../unit/released/releases.ts";
import { emptyFolder } from "../../cli/run.ts";
import { cluster, CRASHED, Night, OUTAGE } from "./kit.ts";

const HOSTILE = `a | b <img src=x> [link](http://x) \`code\` \x1b[2J ${"y".repeat(90)}`;

function twoIncidents(dir: string): Night {
  const night = new Night(`${dir}/state`);
  night.check(0);
  night.change(night.check(60, cluster({ n2: CRASHED })), "repairCrashed", "n2", cluster());
  night.check(60, cluster({ n2: { ...CRASHED, lastError: HOSTILE }, n3: CRASHED }), OUTAGE);
  night.check(90);
  return night;
}

emptyFolder.test("journal lists incidents, and prints one as text, JSON or Markdown", async ({ dir, run }) => {
  twoIncidents(dir);
  const ids = async (...args: readonly string[]) =>
    (await run("journal", ...args)).out.match(/(?<=Incident )\S+/g);
  const [first, second] = ["20260131-030100", "20260131-030206"];
  assert.deepEqual(await ids(), [first, second]);
  assert.deepEqual(await ids("kv", "-n", "1"), [second]);
  assert.deepEqual(await ids("--since", "2026-01-31 03:02"), [second]);
  assert.deepEqual(await ids(first), [first]);
  assert.deepEqual(await ids("other"), null);
  assert.match(
    (await run("journal")).out,
    /^Since 2026-01-31 03:00:00: 2 incidents, about 1m 30s without a quorum, .* unchecked\.[^]*\n2026-01-31 03:03:36 {2}last check of kv: 3 of 3 voters healthy/,
  );
  assert.equal(JSON.parse((await run("journal", second, "-o", "json")).out).lostMs, 90_000);
  assert.equal(
    (await run("journal", "-o", "json")).out,
    "",
    "without an id, JSON has only the events of runs",
  );

  const { out } = await run("journal", "-o", "markdown");
  assert.match(
    out,
    /^# Incident 20260131-030206 of service kv: quorum lost\n[^]*\*\*Impact:\*\* quorum lost for 1m 30s\n/,
  );
  assert.ok(out.includes("a \\| b \\<img src=x\\> `[link](http://x)` \\`code\\`") && !out.includes("\x1b"));

  const missing = await run("journal", "20200101-000000");
  assert.deepEqual([missing.code, /has no incident 20200101-000000/.test(missing.err)], [1, true]);
});

emptyFolder.test("a URL or a mail address from a host is no link in Markdown", async ({ dir }) => {
  const incident = (await twoIncidents(dir).history()).incidents[0] ?? assert.fail();
  const text = incidentMarkdown({ ...incident, cause: "see https://a.example/x`www.b.example|me@c.example" });
  assert.ok(text.includes("see `https://a.example/x`\\``www.b.example`\\|`me@c.example`\n"), text);
});

emptyFolder.test("an incident fits the width, and loses no text", async ({ dir }) => {
  const incident = (await twoIncidents(dir).history()).incidents[0] ?? assert.fail();
  const long = { ...incident, cause: "y".repeat(90) };
  const lines = (width: number): readonly string[] => incidentText(long, width).map(plainText);
  assert.ok(lines(40).every((line) => line.length <= 40));
  assert.equal(lines(40).join("").replaceAll(" ", ""), lines(Infinity).join("").replaceAll(" ", ""));
});

emptyFolder.test("a history that cannot be read is named, and does not fail the list", async ({ dir, run }) => {
  Deno.mkdirSync(`${dir}/state/history/kv.jsonl`, { recursive: true });
  const { code, err } = await run("journal");
  assert.deepEqual([code, /Cannot read the history .*: it is a folder/.test(err)], [0, true]);
});

// Each release wrote its file on real hosts: the restart of a stopped member, then a lost quorum.
for (const release of RELEASES) {
  emptyFolder.test(`the journal of ${release} opens`, async ({ dir, run, write }) => {
    const packed = Deno.readFileSync(
      new URL(`../../../unit/released/journal-${release}.jsonl.gz`, import.meta.url),
    );
    const text = gunzipSync(packed).toString();
    const parsed = (lines: string) => lines.trim().split("\n").map((one) => JSON.parse(one));
    Deno.mkdirSync(`${dir}/state`);
    await write("state/journal.jsonl", text);
    const list = await run("journal");
    assert.deepEqual([list.code, list.err], [0, ""]);
    const [, id = ""] =
      /(\w{8}) +metadata +converged .* restart unhealthy member n2.*\n.* quorumLost /.exec(list.out) ??
        assert.fail(list.out);
    assert.match((await run("journal", id)).out, /n2 … done in .* \[\d\d:\d\d:\d\d\]\n/);
    const { out: verbose } = await run("journal", "-v");
    assert.doesNotMatch(verbose, /undefined|NaN/);
    assert.equal(
      verbose.includes("started by"),
      "user" in parsed(text)[0],
      "the user is recorded since 0.4.0",
    );
    assert.deepEqual(parsed((await run("journal", "-o", "json")).out), parsed(text));
    twoIncidents(dir);
    assert.ok((await run("journal")).out.endsWith(list.out), "also beside a history");
  });
}
