/**
 * Tests which hosts a diagnosis compares. A host that does not answer in time is left out, and the output
 * says so.
 */
import assert from "node:assert/strict";
import { unlistedText } from "../../../../src/cli/explain_node.ts";
import { diagnosesOf } from "../../../../src/features/diagnosis/unhealthy.ts";
import type { Observation } from "../../../../src/model/facts/observation.ts";
import { diagnosisSummary, diagnosisText } from "../../../../src/report/diagnosis_text.ts";
import { documentOf, nodes, runOf } from "./answers.ts";

/** The diagnosis of n3, whose unit has another user, while the host `silent` never answers. */
async function diagnosed(silent: string) {
  const answer = (node: string) =>
    node === silent ? new Promise(() => {}) : Promise.resolve({
      kind: "exited",
      stdout: documentOf({
        now: "1800000000",
        definition: `# /lib/kv.service\nUser=${node === "n3" ? "root" : "kv"}`,
      }),
    });
  const seen = {
    nodes: Object.fromEntries(nodes.map(({ name }) => [name, { reached: true, process: "no", unit: {} }])),
    members: nodes.map(({ name }) => ({ node: name, health: name === "n3" ? "unhealthy" : "healthy" })),
  } as unknown as Observation;
  const [diagnosis] = await diagnosesOf(runOf(answer), seen, undefined, nodes.slice(2), 500);
  assert.ok(diagnosis);
  return diagnosis;
}

Deno.test("a silent peer is left out, and named", async () => {
  const { findings, peers, gaps } = await diagnosed("n1");
  assert.equal(findings[0]?.text, "unit setting User is root in /lib/kv.service (n2: kv)");
  assert.deepEqual(peers, ["n2"]);
  assert.ok(gaps.includes("the peer n1 gave no answer within 0.5 s"), gaps.join());
});

Deno.test("status and explain say that the member's own host was silent, and claim nothing else", async () => {
  const diagnosis = await diagnosed("n3");
  assert.match(JSON.stringify(diagnosisSummary(diagnosis)), /could not be read: no answer within 0.5 s/);
  assert.doesNotMatch(JSON.stringify(diagnosisText(diagnosis)), /no healthy peer/);
});

/** All members are diagnosed without a quorum. Each has its own id and logs the same error, and the data of n3 belongs to root. */
async function outage(...running: readonly string[]) {
  const asked: string[] = [];
  const run = runOf((node) => {
    asked.push(node);
    return Promise.resolve({
      kind: "exited",
      stdout: documentOf({
        now: "1800000000",
        definition: "# /lib/kv.service\nUser=kv",
        settings: `@@ /etc/kv.conf\nid=${node.slice(1)}`,
        files: `@@ named\n/srv/kv|${node === "n3" ? "root:root" : "kv:kv"}|700|directory|1|1|1`,
        logs: "@@ journal\n1800000000.0 host kv[7]: ERROR cannot list /srv/kv",
      }),
    });
  });
  const seen = {
    state: "lost",
    nodes: Object.fromEntries(
      nodes.map((
        { name },
      ) => [name, { reached: true, process: running.includes(name) ? "yes" : "no", unit: {} }]),
    ),
    members: [],
  } as unknown as Observation;
  const texts = (await diagnosesOf(run, seen, undefined, nodes)).map((one) =>
    one.findings.map((f) => f.text)
  );
  return { seen, asked, texts };
}

const LOGGED = "it logs: ERROR cannot list /srv/kv";
const ownerBeside = (peers: string, verb: string): string =>
  `/srv/kv is owned by root:root, mode 700 (${peers}: owned by kv:kv, mode 700; ${peers} ${verb} also unhealthy; the service runs as kv)`;

Deno.test("in an outage, a stopped member is compared with the one that runs, and not the reverse", async () => {
  const { seen, asked, texts: [n1, n2, n3] } = await outage("n1");
  assert.deepEqual(n3?.slice(0, 2), [ownerBeside("n1", "is"), LOGGED]);
  assert.equal(n2?.[0], LOGGED, "an id that differs from a single peer does not come first");
  assert.doesNotMatch(n1?.join() ?? "", /also unhealthy/);
  assert.deepEqual(asked.toSorted(), ["n1", "n2", "n3"]);
  assert.equal(unlistedText(seen, "n3"), "is not running, and no quorum was found");
});

Deno.test("if no member runs, each is compared with the others", async () => {
  const { texts: [n1, , n3] } = await outage();
  assert.deepEqual(n3?.slice(0, 2), [ownerBeside("n1, n2", "are"), LOGGED]);
  assert.doesNotMatch(n1?.join() ?? "", /also unhealthy/);
});
