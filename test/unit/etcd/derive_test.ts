/** Values that steps take from the newest observation, and the same for a person who types the steps. */
import assert from "node:assert/strict";
import { derive, lateShell } from "../../../plugins/etcd/late_values.ts";
import { derived } from "../../../src/playbook/dsl/command.ts";
import { cluster, target } from "../core_samples.ts";
import { options } from "./options.ts";

Deno.test("a node joins although a member on another node has its name", async () => {
  const t = target("n1 n2 n3", "n1 n2 n3 n4");
  const urlOf = (n: string) => `http://10.0.0.${n.slice(1)}:2380`;
  const at = (n: string, name = n) => ({ id: `a${n}`, name, node: n, peerUrls: [urlOf(n)] });
  const seen = cluster(t, "n1 n2 n3 n4", {
    members: { n1: at("n1"), n2: at("n2", "etcd-2"), n3: at("n3", "n4"), n4: at("n4", "") },
  });
  const list = `an3=${urlOf("n3")},etcd-2=${urlOf("n2")},n1=${urlOf("n1")},n4=${urlOf("n4")}`;
  assert.equal(derive("initialCluster", seen, t.nodes), list);

  const { ctlEnv: _, tls: _tls, ...plain } = options;
  const shell = lateShell(derived("initialCluster"), seen, t.nodes, t.nodes, plain) ?? "";
  const lines = seen.members.map((m) => `${m.id}, started, ${m.name}, ${m.peerUrls.join()}, , false`);
  const etcdctl = `etcdctl() { printf '%s\\n' ${lines.map((line) => `'${line}'`).join(" ")}; }`;
  const { stdout } = await new Deno.Command("sh", { args: ["-c", `${etcdctl}\n${shell}`] }).output();
  assert.deepEqual(new TextDecoder().decode(stdout).split(",").sort().join(), list);
});
