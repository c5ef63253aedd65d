import assert from "node:assert/strict";
import { parse } from "yaml";
import { jsonText, ndjson, yamlText } from "../../../src/report/json.ts";
import { ink } from "../../../src/report/lines.ts";
import { planDocument } from "../../../src/report/plan_json.ts";
import { planSummary, planText } from "../../../src/report/plan_text.ts";
import { runbook } from "../../../src/report/plan_shell_script.ts";
import { type CheckedService, statusDocument } from "../../../src/features/status/json_and_exit_code.ts";
import { statusText } from "../../../src/features/status/text.ts";
import { golden } from "../../files/report/golden.ts";
import { events, facts, host, observation, plans, refusal, runs, target } from "../../unit/report/samples.ts";
import { assessed } from "../../unit/report/assessed.ts";

const seen = observation();
const looked: readonly CheckedService[] = [
  assessed({
    plugin: "etcd",
    target,
    seen,
    verdict: { kind: "change", change: { case: "add", node: host("n4") } },
  }),
  assessed({
    plugin: "etcd",
    target,
    seen: {
      ...seen,
      service: "locks",
      state: "lost",
      members: seen.members.map((m, index) =>
        index === 2
          ? { ...m, node: undefined, name: "", role: "learner", health: "unknown", version: undefined }
          : { ...m, leader: false, health: "unhealthy", version: `3.5.1${index}` }
      ),
      nodes: {
        ...seen.nodes,
        n2: facts("n2", {
          unit: { ...facts("n2", {}).unit, load: "masked" },
          disk: { freeBytes: 5 * 2 ** 20, totalBytes: 2 ** 30, readOnly: false },
          missing: ["flock"],
          notices: [
            {
              code: "certificate",
              certainty: "proven",
              text: "/etc/etcd/peer.pem is valid until Dec  5 19:26:30 2026 GMT",
            },
            {
              code: "disk",
              certainty: "proven",
              text: "only 0.0 GiB (0 %) are free on the disk of the data directory",
            },
          ],
          aside: Array.from({ length: 12 }, (_, i) => `01${i + 10}`).map((day) => ({
            path: `/var/lib/data.quorate-2026${day}T120000Z-c1-a1`,
            at: `2026${day}T120000Z`,
            clusterId: "c1",
            memberId: "a1",
          })),
        }),
        n3: facts("n3", {
          reached: false,
          trouble: {
            code: "hostKeyChanged",
            detail: "the host key is another",
            unblock: "compare it with the console",
          },
        }),
      },
    },
    verdict: { kind: "refused", refusals: [refusal] },
  }),
];

Deno.test("the JSON of a plan matches its golden file", () =>
  golden("plan/plan.json", jsonText(planDocument(plans))));
Deno.test("the text of a plan matches its golden file", () => {
  const lines = (
    verbose: boolean,
  ) => [...plans.flatMap((one) => planText(one, verbose)), planSummary(plans, verbose)];
  return golden("plan/plan.txt", ink([...lines(false), ...lines(true)], false));
});
Deno.test("the runbook of a plan matches its golden file", () =>
  golden("plan/plan.sh", runbook(plans, () => target.nodes)));
Deno.test("the JSON of a status matches its golden file", () =>
  golden("status/status.json", jsonText(statusDocument(looked))));
Deno.test("the text of a status matches its golden file", () =>
  golden("status/status.txt", ink(looked.flatMap((one) => statusText(one)), false)));

Deno.test("YAML output has the same data as JSON output", async () => {
  assert.deepEqual(parse(await yamlText(planDocument(plans))), JSON.parse(jsonText(planDocument(plans))));
});

Deno.test("a plan's JSON has no key that the contract does not name", () => {
  const keys = (value: unknown): readonly string[] =>
    Array.isArray(value)
      ? value.flatMap(keys)
      : typeof value === "object" && value !== null
      ? Object.entries(value).flatMap(([key, one]) => [key, ...keys(one)])
      : [];
  const named = [
    ...["schemaVersion", "services", "name", "case", "quorum", "voters", "healthy", "needed", "margin"],
    ...["changes", "node", "member", "exact", "steps", "id", "title", "on", "effect", "command", "skip"],
    ...["quorumAfter", "refusals", "rule", "evidence", "unblock", "actionable"],
    // The fields of `reason` depend on its `kind`.
    ...["reason", "kind", "of", "removed"],
  ];
  assert.deepEqual([...new Set(keys(planDocument(plans)))].filter((key) => !named.includes(key)), []);
});

Deno.test("64-bit numbers are written in full", () => {
  const event = { ...events("metadata", runs.steady)[0], term: 18446744073709551615n };
  assert.match(ndjson(event as Parameters<typeof ndjson>[0]), /"18446744073709551615"/);
  assert.match(jsonText({ id: 18446744073709551615n }), /"18446744073709551615"/);
});

Deno.test("a runbook is shell text that stops before its first step when it is run as a whole", async () => {
  const script = runbook(plans, () => target.nodes);
  const run = async (args: readonly string[]) => {
    const piped = { stdin: "piped", stdout: "piped", stderr: "piped" } as const;
    const child = new Deno.Command("sh", { args: [...args], ...piped }).spawn();
    const stdin = child.stdin.getWriter();
    await stdin.write(new TextEncoder().encode(script)).then(() => stdin.close()).catch(() => {});
    return await child.output();
  };
  assert.equal((await run(["-n"])).code, 0);
  assert.equal((await run([])).code, 64);
});

Deno.test("a line break in what a host said cannot end a comment of a runbook", () => {
  const [plan] = plans;
  assert.ok(plan);
  const evil = { ...plan, changes: [], refusals: [{ ...refusal, evidence: "said:\nrm -rf /" }] };
  assert.ok(runbook([evil], () => []).split("\n").every((line) => !line.startsWith("rm")));
});
