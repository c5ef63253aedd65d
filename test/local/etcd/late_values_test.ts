/**
 * Tests the values that steps take from the latest observation, and the shell commands that compute them in a
 * runbook.
 */
import assert from "node:assert/strict";
import { derive } from "../../../plugins/etcd/late_values.ts";
import { lateShell } from "../../../plugins/etcd/runbook.ts";
import { derived } from "../../../src/playbook/dsl/command.ts";
import { cluster, target, view } from "../../unit/core_samples.ts";
import { options } from "../../unit/etcd/options.ts";

Deno.test("a node joins although a member on another node has its name", async () => {
  const t = target("n1 n2 n3", "n1 n2 n3 n4");
  const urlOf = (node: string) => `http://10.0.0.${node.slice(1)}:2380`;
  const at = (node: string, name = node) => ({ id: `a${node}`, name, node, peerUrls: [urlOf(node)] });
  const seen = cluster(t, "n1 n2 n3 n4", {
    members: { n1: at("n1"), n2: at("n2", "etcd-2"), n3: at("n3", "n4"), n4: at("n4", "") },
  });
  const list = `an3=${urlOf("n3")},etcd-2=${urlOf("n2")},n1=${urlOf("n1")},n4=${urlOf("n4")}`;
  assert.equal(derive("initialCluster", seen, t.nodes), list);

  const { ctlEnv: _, tls: _tls, ...plain } = options;
  const shell = lateShell(derived("initialCluster"), seen, t.nodes, t.nodes, plain) ?? "";
  const lines = seen.members.map((member) =>
    `${member.id}, started, ${member.name}, ${member.peerUrls.join()}, , false`
  );
  const etcdctl = `etcdctl() { printf '%s\\n' ${lines.map((line) => `'${line}'`).join(" ")}; }`;
  const { stdout } = await new Deno.Command("sh", { args: ["-c", `${etcdctl}\n${shell}`] }).output();
  assert.deepEqual(new TextDecoder().decode(stdout).split(",").sort().join(), list);
});

Deno.test("leadership does not go to a member that is slow or has just started", () => {
  const t = target("n1 n2 n3");
  const next = (n2: object, n3: object, desired = t.nodes) => {
    const facts = (more: object, index: bigint) => ({
      activity: { run: "1@1", workBytes: 0, ageMs: 90_000, checkMs: 50, ...more },
      view: view("a", { index }),
    });
    // Each check writes an entry, so the member that answers last reports the highest index.
    const seen = cluster(t, "n1 n2 n3", {
      members: { n1: { leader: true }, n2: { leader: false }, n3: { leader: false } },
      nodes: { n2: facts(n2, 101n), n3: facts(n3, 100n) },
    });
    return seen.members.find((member) => member.id === derive("heir", seen, desired))?.node;
  };
  assert.equal(next({ checkMs: 200 }, {}), "n2");
  assert.equal(next({ checkMs: 700 }, {}), "n3");
  assert.equal(next({ ageMs: 2_000 }, {}), "n3");
  assert.equal(next({ ageMs: 2_000 }, { ageMs: 9_000 }), "n2", "a rolling restart has started both");
  assert.equal(next({ ageMs: 2_000 }, { checkMs: 700 }), "n2");
  assert.equal(next({}, {}, t.nodes.slice(2)), "n3", "n2 leaves");
  assert.equal(next({ checkMs: 700 }, {}, t.nodes.slice(0, 2)), "n3", "although n3 leaves");
});
