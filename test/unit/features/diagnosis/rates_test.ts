/** Tests how the counters of three hosts lead to the cause on the first screen. */
import assert from "node:assert/strict";
import type { ServiceRun } from "../../../../src/engine/outside.ts";
import { readingOf } from "../../../../src/features/diagnosis/rates/reading.ts";
import { ratesOnSymptom, withRates, withSlowMembers } from "../../../../src/features/diagnosis/slow.ts";
import type { Diagnosis } from "../../../../src/model/problems/diagnosis.ts";
import type { Observation } from "../../../../src/model/facts/observation.ts";
import { guessesOf } from "../../../../src/report/diagnosis_text.ts";
import { memberStates } from "../../../../src/report/member_states.ts";
import { ink } from "../../../../src/report/lines.ts";
import { ratesText } from "../../../../src/report/rates_text.ts";
import { documentOf, nodes, runOf } from "./answers.ts";

/** The lines of each section. `1>2` stands for a counter that is 1 before the interval, and 2 after it. */
type Sections = Readonly<Record<string, string>>;
type Hosts = Readonly<Record<string, Sections | "silent">>;

const pressure = (name: string, total: string): string =>
  `${name} some avg10=0 avg60=0 avg300=0 total=${total}`;
const socket = (to: number, counters = "", acked = "1>900"): string =>
  `[::]:1 [::ffff:10.0.0.${to}]:2380 bytes_acked:${acked} data_segs_out:5000>5050 ${counters}\n`;
const STALL = { samples: "0 S 7:1\n100 S 7:1\n200 S 7:1\n300 S\n400 S" };
const QUIET: Sections = {
  clock: "1000>1500",
  cpu: "cpu 0>100 0 0 0>400 0 0 0 0 0 0",
  threads: "/proc/7/task/7/schedstat:0>9 0>100000000 0>100",
  pressure: ["own-memory", "host-io"].map((name) => pressure(name, "9000000")).join("\n"),
  quotas: "30 0 0",
  disk: "log 10>110 90000>90200",
  jvm: "safepoints 9000000000",
  samples: "0 S\n5 S",
};

/** `unhealthy` is the diagnosis of a running member that fails the health check. */
async function screenOf(hosts: Hosts, unhealthy?: Diagnosis) {
  let requests = 0;
  const base = runOf((node) => {
    requests++;
    const own = hosts[node];
    if (own === "silent") return Promise.resolve({ kind: "lost" });
    const { samples = "", ...sections }: Sections = { ...QUIET, sockets: socket(1), ...own };
    const text = Object.entries(sections).map(([name, lines]) => `@@ ${name}\n${lines}\n`).join("");
    const side = (group: string): string => text.replaceAll(/(\d+)>(\d+)/g, group);
    const stdout = documentOf({ before: side("$1"), samples, after: side("$2") });
    return Promise.resolve({ kind: "exited", stdout });
  });
  const run: ServiceRun = { ...base, outside: { ...base.outside, ask: () => assert.fail() } };
  const facts = { reached: true, process: "yes", activity: { run: "7@1" } };
  const seen = {
    state: "held",
    nodes: Object.fromEntries(nodes.map(({ name }) => [name, facts])),
    members: nodes.map(({ name }) => ({
      node: name,
      health: name === unhealthy?.node ? "unhealthy" : "healthy",
    })),
  } as unknown as Observation;
  const rates = await ratesOnSymptom(run, seen);
  const diagnoses = withRates(unhealthy ? [unhealthy] : [], rates, seen);
  const cause = diagnoses.flatMap(guessesOf).join(" ");
  assert.doesNotMatch(memberStates(diagnoses, []).join(), /Probably/);
  const measured = rates.get(unhealthy?.node ?? "");
  const table = measured && ink(ratesText(unhealthy?.node ?? "", measured), false);
  return { cause, slow: withSlowMembers(seen, rates).slow ?? [], requests, ...table && { table } };
}

const N3: Diagnosis = { node: "n3", findings: [], peers: [], gaps: [] };

Deno.test("each rate names the member and the resource, although all members are healthy", async () => {
  const cases: readonly (readonly [Sections, RegExp])[] = [
    [STALL, /disk of n2: .* 50% of the time \(n1, n3: 0%\), once for at least 2.0s/],
    [{ disk: "log 10>20 0>3000" }, /disk of n2: .* 300 ms on average \(n1, n3: 2.0 ms\)/],
    [{ quotas: "30 0 0\n20 0>50 0>40" }, /CPU of n2: .* quota .* 80%/],
    [{ cpu: "cpu 0>100 0 0 0>200 0 0 0 0>200 0>50 0" }, /CPU of n2: .* 40% .* steal/],
    [{ threads: "7/schedstat:0 0>900000000 0>10" }, /CPU of n2: .* 90 ms/],
    [{ ...STALL, pressure: pressure("own-memory", "0>3000000") }, /memory of n2: .* 60%/],
    [{ jvm: "safepoints 0>2000000000" }, /JVM of n2: .* 40%/],
    [{ samples: "0 T\n5 S" }, /process of n2: .* signal/],
    [{ sockets: socket(1, "retrans:0/2>12") }, /network between n2 and n1: .* 10 of 50/],
    [{ sockets: socket(1, "retrans:0/0>9") + socket(3, "retrans:1/0>5") }, /network of n2: .* 14 of 100/],
  ];
  for (const [n2, expected] of cases) {
    const { cause, slow } = await screenOf({ n2 });
    assert.match(cause, expected);
    assert.deepEqual(slow, ["n2"]);
  }
});

Deno.test("the member that loses packets is named, and not the peers that retransmit them", async () => {
  const sockets = socket(2, "retrans:0/0>9") + socket(1);
  assert.deepEqual((await screenOf({ n1: { sockets }, n2: "silent", n3: { sockets } })).slow, ["n2"]);
});

Deno.test("a quota is named even if the peers have no CPU controller", async () => {
  const { cause } = await screenOf({
    n1: { quotas: "" },
    n2: { quotas: "20 0>50 0>50" },
    n3: { quotas: "" },
  });
  assert.match(cause, /CPU of n2: .* throttled it in 100% of the periods\.$/);
});

Deno.test("the diagnosis measures no rates without a symptom", async () => {
  assert.deepEqual(await screenOf({}), { cause: "", slow: [], requests: 3 });
});

Deno.test("short flushes, old or reset counters, late segments and a cut link do not stand out", async () => {
  const harmless: readonly Sections[] = [
    { samples: "0 S 7:1\n5 S 7:9\n10 S 7:20" },
    { disk: "log 10>110 4294967000>50", quotas: "30 90>9 80>8" },
    { disk: "log 10>110 0>1500", quotas: "30 0>2 0>1" },
    { sockets: socket(1, "retrans:0/900") },
    { sockets: socket(1, "retrans:0/0>9 dsack_dups:0>9") },
    { sockets: socket(1) + socket(3, "retrans:1/0>9", "5") },
  ];
  for (const n2 of harmless) assert.equal((await screenOf({ n2 }, N3)).cause, "");
});

Deno.test("the diagnosis does not report an unread rate as normal", async () => {
  const { table = "" } = await screenOf({ n1: { pressure: "" }, n3: "silent" }, N3);
  assert.match(table, /memory pressure +unknown +0% +unknown/);
  assert.match(table, /The rates of n3 could not be compared/);
});

Deno.test("two slow members are both named, but a rate that is high on all is no cause", async () => {
  assert.deepEqual((await screenOf({ n1: STALL, n2: STALL })).slow, ["n1", "n2"]);
  assert.equal((await screenOf({ n1: STALL, n2: STALL, n3: STALL }, N3)).cause, "");
});

Deno.test("pressure on a host is no problem and no cause", async () => {
  const { cause, slow } = await screenOf({ n2: { pressure: pressure("host-io", "0>4000000") } }, N3);
  assert.deepEqual([cause, slow], ["", []]);
});

Deno.test("a slow member follows another cause, and is no cause beside a fatal error", async () => {
  const explained = { ...N3, lead: { suspect: "a route is missing" } };
  assert.match((await screenOf({ n2: STALL }, explained)).cause, /missing. Probably the disk of n2/);
  const errors = [{ writer: "member", kind: "fatal", text: "OutOfMemoryError", count: 1 }] as const;
  assert.match((await screenOf({ n3: STALL }, N3)).cause, /^Probably the disk of n3/);
  assert.equal((await screenOf({ n3: STALL }, { ...N3, errors })).cause, "");
});

Deno.test("the counters of a connection that the first reading missed are not counted from zero", () => {
  const asked = (clock: number, sockets: string) => ({
    code: 0,
    out: `@@ clock\n${clock}\n@@ sockets\n${sockets}`,
    err: "",
  });
  const old = "[::]:1 10.0.0.1:2380 bytes_acked:900 data_segs_out:5000 retrans:0/900";
  const trafficAfter = (before: string) =>
    readingOf("n2", { before: asked(0, before), samples: asked(0, ""), after: asked(500, old) })?.traffic
      .length;
  assert.equal(trafficAfter(""), 0, "ss has timed out");
  assert.equal(trafficAfter("[::]:2 10.0.0.3:2380\n".repeat(200)), 0, "the list was cut");
  assert.equal(trafficAfter("[::]:2 10.0.0.3:2380"), 1, "the connection is new");
});

Deno.test("one late wake-up does not make a member slow", async () => {
  assert.equal((await screenOf({ n2: { threads: "7/schedstat:0 0>90000000 0>1" } }, N3)).cause, "");
});

Deno.test("a member is not blamed for packet loss unless its links point to it", async () => {
  const lossy = socket(1, "retrans:0/0>9");
  const everywhere = await screenOf({ n2: { sockets: lossy }, n3: { sockets: lossy } });
  assert.match(everywhere.cause, /network between n1 and n2, n3:/);
  const stray = socket(3, "retrans:0/0>1").replace("5050", "5150");
  const oneLink = await screenOf({
    n2: { sockets: lossy + stray },
    n3: { sockets: socket(1).replace("5050", "9000") },
  });
  assert.match(oneLink.cause, /network between n2 and n1:/);
});

Deno.test("without I/O accounting, the stalls are unknown", async () => {
  const { table = "" } = await screenOf({ n2: { samples: "0 S ?\n5 S ?", disk: "", pressure: "" } }, N3);
  assert.match(table, /time in stalled I\/O +0% +unknown +0%/);
});

Deno.test("explain does not clear a member that was not compared", () => {
  const textOf = (byNode: Readonly<Record<string, number>>): string => {
    const value = {
      name: "writeMs",
      resource: "disk",
      label: "latency",
      unit: "ms",
      byNode,
      high: [],
    } as const;
    return ink(ratesText("n2", { seconds: 5, nodes: ["n1", "n2"], values: [value], bottlenecks: [] }), false);
  };
  assert.match(textOf({ n1: 2, n2: 2 }), /No known rate of n2 stands out/);
  assert.match(textOf({ n1: 2 }), /The rates of n2 could not be compared/);
  assert.match(textOf({ n2: 900 }), /The rates of n2 could not be compared/);
});
