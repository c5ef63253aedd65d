import assert from "node:assert/strict";
import { metricsText, updated } from "../../../../src/alerts/metrics.ts";
import { problemsOf, standingOf } from "../../../../src/alerts/problems.ts";
import type { RunSummary } from "../../../../src/alerts/run_summary.ts";
import { headlineOf } from "../../../../src/report/headline.ts";
import { pemOf } from "../../../../src/features/certs/certificate.ts";
import type { Notice } from "../../../../src/model/facts/node.ts";
import { sampleCluster } from "../../../../src/plan/sample.ts";
import type { Certificates } from "../../../../src/playbook/contract/capabilities/certificates.ts";
import { withExpiry } from "../../../../src/playbook/checks/certificate_expiry.ts";
import { sh } from "../../../../src/playbook/dsl/command.ts";
import type { NodeReading } from "../../../../src/playbook/contract/plugin.ts";
import { lastingProblems } from "../../../../src/rules/reports/refused_writes_and_alarms.ts";
import { expiryTimes } from "../../../../src/model/facts/certificate_expiry.ts";
import { target } from "../../../unit/core_samples.ts";
import { hostOf } from "../../../unit/members.ts";
import { DAY, NOW, testCa } from "../../../files/features/certs/signers.ts";

const reading: NodeReading = {
  view: undefined,
  disk: "none",
  dataPath: undefined,
  settings: undefined,
  installed: undefined,
  notices: [],
};
const KEY = "-----BEGIN PRIVATE KEY-----\nc2VjcmV0\n-----END PRIVATE KEY-----\n";

/** Runs the check on these two files, `days` from now. */
function notices(own: string, cas: string, days: number, issue?: Certificates["issue"]): readonly Notice[] {
  const dir = Deno.makeTempDirSync();
  const [cert, ca] = [`${dir}/own.pem`, `${dir}/ca.pem`];
  try {
    Deno.writeTextFileSync(cert, `${KEY}${own}\n`);
    Deno.writeTextFileSync(ca, `${cas}\n`);
    const leaves = [{ use: "peer", cert, key: cert, ca }] as const;
    const c = { issue: undefined, leaves, ports: [], reloads: false, user: "kv", restart: () => sh`:` };
    const plugin = { check: () => "", read: () => reading };
    const script = `ask() { shift 2; "$@"; }\n${withExpiry(plugin, c).check(hostOf("n1"))}`;
    const out = new TextDecoder().decode(
      new Deno.Command("sh", { args: ["-c", script] }).outputSync().stdout,
    );
    assert.doesNotMatch(out, /PRIVATE|c2VjcmV0/);
    const asks = {
      [issue ? "task.certificates" : "expiry"]: { code: 0, out, err: "" },
      time: { code: 0, out: String(NOW + days * DAY), err: "" },
    };
    return withExpiry(plugin, { ...c, issue }).read(asks, hostOf("n1")).notices;
  } finally {
    Deno.removeSync(dir, { recursive: true });
  }
}
const states = (...args: Parameters<typeof notices>): string =>
  notices(...args).map(({ expiry, minor }) => `${expiry?.use} ${expiry?.state}${minor ? "" : "!"}`).join(
    ", ",
  );

Deno.test("a certificate is reported 30 days before its expiry, unless Quorate renews it", async () => {
  using ca = await testCa("ca");
  const own = pemOf(await ca.leaf());
  assert.equal(states(own, ca.pem, 59), "peer valid, ca valid");
  assert.equal(states(own, ca.pem, 61), "peer expiring!, ca valid");
  assert.equal(states(own, ca.pem, 91), "peer expired!, ca valid");
  assert.equal(states(own, ca.pem, 61, { lifetime: 90 * DAY }), "peer valid, ca valid");
  assert.equal(states(own, ca.pem, 91, { lifetime: 90 * DAY }), "peer expired!, ca valid");
  assert.equal(states("a Java key store", "another", 0), "");
});

Deno.test("in a file with several CAs, only the expiry of the signing CA counts", async () => {
  using old = await testCa("same name", 20);
  using next = await testCa("same name");
  using other = await testCa("other");
  const both = `${old.pem}\n${next.pem}`;
  assert.equal(states(pemOf(await old.leaf()), both, 0, { lifetime: DAY }), "peer valid, ca expiring!");
  assert.equal(states(pemOf(await next.leaf()), both, 25), "peer valid, ca valid");
  assert.equal(states(pemOf(await other.leaf()), old.pem, 0), "peer valid, ca expiring!");
});

Deno.test("the expiry of members' certificates is alerted once before and once after, and is a metric", async () => {
  using ca = await testCa("ca");
  const leaf = await ca.leaf();
  const t = target("n1 n2", "n1 n2 n3");
  const cluster = sampleCluster(t, t.desired);
  const summaryAt = (days: number): RunSummary => {
    const own = notices(pemOf(leaf), ca.pem, days);
    const nodes = Object.fromEntries(
      Object.entries(cluster.nodes).map(([name, f]) => [name, { ...f, notices: own }]),
    );
    const seen = { ...cluster, nodes };
    return {
      service: "kv",
      run: "r",
      time: new Date(NOW).toISOString(),
      changes: [],
      done: [],
      refusals: [],
      seen: {
        ...seen,
        maintenance: 0,
        manageable: {},
        troubles: lastingProblems(seen),
        expiries: expiryTimes(seen) ?? {},
      },
      end: { outcome: "steady", changed: 0, ms: 1 },
    };
  };
  const [early, soon, sooner, late] = [59, 61, 80, 91].map((days) => problemsOf(summaryAt(days)));
  assert.deepEqual(early, []);
  assert.match(soon?.[0]?.evidence ?? "", /own.pem on n1 expires on .*; n2 is affected too$/);
  assert.equal(
    headlineOf(standingOf(soon ?? [], summaryAt(61))),
    "a certificate expires within 30 days",
  );
  assert.deepEqual(sooner?.map((one) => one.key), soon?.map((one) => one.key));
  assert.notEqual(late?.[0]?.key, soon?.[0]?.key);
  const text = metricsText(updated(new Map(), [summaryAt(0)], undefined), "1", "file");
  const line = `quorate_certificate_expiry_timestamp_seconds{service="kv",node="n2",use="peer"} ${
    leaf[0]!.until / 1000
  }`;
  assert.ok(text.includes(`${line}\n`), text);
  assert.doesNotMatch(text, /node="n3",use/);
});
