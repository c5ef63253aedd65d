/**
 * Tests the probe that detects other cluster managers. It runs on copies of their file layouts, not on the
 * managers themselves.
 */
import assert from "node:assert/strict";
import { adopt, type Adopting } from "../../../../src/features/adopt/adopt.ts";
import { loadPlugins, plugins } from "../../../../src/manager/registry.ts";
import type { Fleet } from "../../../../src/model/io/fleet.ts";
import { discoveryOf } from "../../../../src/playbook/checks/remarks.ts";
import { Host } from "../../../unit/node/host.ts";

type Files = Readonly<Record<string, string>>;

/** The reasons why a host with these files and processes is not adopted. */
async function refusal(files: Files, service?: string): Promise<string> {
  await using host = new Host();
  host.program("id", "echo 0");
  for (const [path, text] of Object.entries(files)) host.write(path, text);
  const run: Fleet["run"] = async (_node, script) => {
    const { code, bytes, err } = await host.sh(
      script.replaceAll(
        /(?<=[ ="])\/(var\/(lib\/(rancher|ceph)|log\/pods)|proc\/(\[|\$id|\$1 ))/g,
        `${host.root}$&`,
      )
        .replaceAll("#/proc/}", "##*/}"),
    );
    return { kind: "exited", code, stdout: bytes, stderr: new TextEncoder().encode(err) };
  };
  await loadPlugins();
  const outside: Adopting = {
    plugins: plugins.flatMap(({ name, adopt }) =>
      adopt && name === (service ?? name) ? [{ name, adopt: discoveryOf(adopt) }] : []
    ),
    fleet: () => ({ run, close: () => Promise.resolve() }) as Fleet,
    plan: () => assert.fail(),
    survey: () => assert.fail(),
    readiness: () => assert.fail(),
  };
  const { kind, remarks } = await adopt(outside, [{
    text: "n1",
    host: "n1",
    user: undefined,
    port: undefined,
  }], {});
  assert.equal(kind, "unkeepable");
  return remarks.map(({ evidence, unblock }) => `${evidence}. ${unblock}`).join("\n").replaceAll(
    host.root,
    "",
  );
}

/** The files of a fake process in a pod. Its pid is higher than any real pid. */
const pod = (uid: string, ...words: readonly string[]): Files => ({
  "proc/5000000/comm": `${words[0]}\n`,
  "proc/5000000/stat": `5000000 (${words[0]}) S\n`,
  "proc/5000000/cmdline": `${words.join("\0")}\0`,
  "proc/5000000/cgroup": `0::/kubepods.slice/kubepods-pod${
    uid.replaceAll("-", "_")
  }.slice/cri-containerd-1.scope\n`,
  [`var/log/pods/shop_store-0_${uid}/main/0.log`]: "",
});
const UUID = "0b1c2d3e-1111-4222-8333-444455556666";
const STATIC = UUID.replaceAll("-", "");
const K3S: Files = { "var/lib/rancher/k3s/server/db/etcd/member/snap/db": "" };

Deno.test("k3s, RKE2 and cephadm are named with their own commands", async () => {
  assert.match(await refusal(K3S), /^n1: k3s manages .*use k3s's own procedures/);
  assert.match(await refusal(K3S, "etcd"), /^n1: k3s manages/);
  assert.match(
    await refusal(pod(STATIC, "etcd", "--config-file=/var/lib/rancher/rke2/server/db/etcd/config")),
    /^n1: RKE2 manages .*use RKE2's own procedures/,
  );
  assert.match(
    await refusal({ "var/lib/ceph/f/mon.a/unit.run": "" }),
    /^n1: cephadm manages .*`ceph orch apply mon`/,
  );
});

Deno.test("a pod is named with the command that shows its owner", async () => {
  for (
    const words of [["etcd"], ["java", "kafka.Kafka"], [
      "java",
      "org.apache.zookeeper.server.quorum.QuorumPeerMain",
    ]]
  ) {
    assert.match(
      await refusal(pod(UUID, ...words)),
      /^n1: Kubernetes .*`kubectl describe pod -n shop store-0`/,
    );
  }
});

Deno.test("another manager hides neither the obstacle of a static pod, nor a search for another service", async () => {
  assert.match(await refusal({ ...K3S, ...pod(STATIC, "etcd") }), /^n1: etcd runs in a container/);
  assert.match(await refusal(K3S, "zookeeper"), /^n1: no ZooKeeper/);
});
