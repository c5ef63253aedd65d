/** A wildcard address in a server's own line: how it is read, kept, and replaced. */
import assert from "node:assert/strict";
import { derive } from "../../../plugins/zookeeper/late_values.ts";
import { zookeeperForbids } from "../../../plugins/zookeeper/forbids.ts";
import { addressing, ownLineDetails } from "../../../plugins/zookeeper/settings/wildcard_address.ts";
import { readZooKeeper } from "../../../plugins/zookeeper/check/read.ts";
import { readServers } from "../../../plugins/zookeeper/check/member_list.ts";
import type { Asks } from "../../../src/playbook/contract/plugin.ts";
import { answered, Host } from "../../unit/node/host.ts";
import { run } from "./host.ts";
import {
  add,
  detail,
  list,
  node,
  options as fixed,
  seenOf,
  setting,
  stepsOf,
} from "../../unit/zookeeper/lists.ts";
import { nodes, options, recorded } from "../../unit/zookeeper/options.ts";
import { detailsOf } from "../../../plugins/zookeeper/details.ts";

const lines = (...hosts: readonly string[]): string =>
  hosts.map((host, i) => `server.${i + 1}=${host}:2888:3888\n`).join("");
const files = (...hosts: readonly string[]): Asks => ({
  myid: answered("1\n"),
  list: answered(lines(...hosts)),
});
const HOST = "|-- 10.90.132.11\n   /32 host LOCAL\n";

Deno.test("a wildcard in any spelling is read as the address of the node", () => {
  for (
    const [wildcard, spelled] of [["0.0.0.0", "0.0.0.0"], ["[::]", "[::]"], [
      "[0:0:0:0:0:0:0:0]",
      "[::]",
    ]] as const
  ) {
    const hosts = [wildcard, "10.90.132.12", "10.90.132.13"];
    const asks = { ...files(...hosts), config: answered(`dataDir=/d\n${lines(...hosts)}`) };
    const { details } = readZooKeeper(asks, fixed, nodes, node("n1"));
    assert.deepEqual([detailsOf({ details }).written, detailsOf({ details }).wildcard], [
      list(1, 2, 3),
      spelled,
    ]);
  }
});

Deno.test("a wildcard is resolved from the record or other servers' lists, and stays if all lists have it", async () => {
  const servers = (...hosts: readonly string[]) =>
    readServers(lines(...hosts).split("\n"), 2181, () => false);
  const own = servers("0.0.0.0", "b");
  const urls = (members: ReturnType<typeof servers>) =>
    members?.flatMap((m) => [...m.peerUrls, ...m.clientUrls]).join(" ");
  const n1 = { ...node("n1"), address: "alias" };
  assert.equal(
    urls(addressing(files("0.0.0.0", "b"), n1, servers("a", "b"))(own)),
    "a:2888:3888 a:2181 b:2888:3888 b:2181",
  );
  const other = (await recorded("leader")).read ?? assert.fail();
  assert.match(
    urls(addressing({ ...files("0.0.0.0", "b"), "other.2": other }, n1)(own)) ?? "",
    /^10\.90\.132\.11:/,
  );
  assert.equal(urls(addressing(files("a", "b"), n1)(servers("a", "0.0.0.0"))), urls(servers("a", "b")));
  assert.equal(
    urls(addressing(files("a", "0.0.0.0"), n1)(servers("a", "0.0.0.0"))),
    urls(servers("a", "0.0.0.0")),
  );
});

/**
 * Returns the zoo.cfg of server 1 after `servers` was written to it. The name `self` resolves to 127.0.1.1.
 */
async function written(before: string, servers: string, prefix = ""): Promise<string> {
  await using host = new Host();
  host.program("getent", 'case $* in *" self") echo "127.0.1.1 STREAM self" ;; *) exit 2 ;; esac');
  host.write("data/myid", "1\n");
  const file = host.write("etc/zoo.cfg", `dataDir ${host.path("data")}\n${before}`);
  const { code, err } = await run(host, `${prefix} zk_servers ${file} '${servers}'`);
  assert.deepEqual([code, err], [0, ""]);
  return host.read("etc/zoo.cfg").replace(/^.*\n/, "");
}

Deno.test("a static list keeps the wildcard, gets one instead of a loopback name, and has none for another server", async () => {
  assert.equal(await written(lines("0.0.0.0", "b"), lines("a", "b", "c")), lines("0.0.0.0", "b", "c"));
  assert.equal(await written(lines("[::]", "b"), lines("[fd00::1]", "b")), lines("[::]", "b"));
  assert.equal(await written("", lines("self", "b")), lines("0.0.0.0", "b"));
  assert.equal(await written("", lines("a", "self")), lines("a", "self"));
  assert.equal(await written("", lines("a", "b"), "zk_wildcard=0.0.0.0"), lines("0.0.0.0", "b"));
  assert.equal(
    await written(lines("a", "0.0.0.0"), lines("a", "b")),
    lines("0.0.0.0", "b"),
    "a copy of server 2's file",
  );
});

Deno.test("a dynamic ensemble gets addresses before its members change, if its servers can listen on them", () => {
  const seen = ["n1", "n2", "n3"].reduce(
    (all, name) => detail(setting(all, name, { reconfigEnabled: "true" }), name, { wildcard: "0.0.0.0" }),
    seenOf([1, 2, 3]),
  );
  const ids = stepsOf(add("n4"), seen, options).map((s) => s.id);
  assert.ok(
    ids.includes("replace-wildcards") &&
      ids.indexOf("replace-wildcards") < ids.indexOf("register-learner:n4"),
  );
  assert.ok(!stepsOf(add("n4"), seen, fixed).some((s) => s.id === "replace-wildcards"));
  const moved = nodes.map((n) => n.name === "n2" ? { ...n, address: "10.0.0.2" } : n);
  assert.match(
    derive("addressed", seen, options, moved) ?? "",
    / server\.2=10\.0\.0\.2:2888:3888:participant;/,
  );

  const refusal = (address: string, more: Readonly<Record<string, string>> = {}) => {
    const found = ownLineDetails({
      resolved: answered(`${address} STREAM n2\n`),
      addresses: answered(HOST),
    });
    return zookeeperForbids(
      options,
      nodes,
      add("n4"),
      setting(detail(seen, "n2", { unusable: found.unusable }), "n2", more),
    );
  };
  assert.equal(refusal("10.90.132.11"), undefined);
  assert.match(refusal("127.0.1.1", { quorumListenOnAllIPs: "true" })?.unblock ?? "", /nodes\.n2\.address/);
  assert.deepEqual(refusal("192.0.2.1")?.remedies, [
    { do: "set", key: "options.settings.quorumListenOnAllIPs", value: "true" },
  ]);
  assert.equal(refusal("192.0.2.1", { quorumListenOnAllIPs: "true" }), undefined);
  const joiner = detail(seen, "n4", { unusable: "loopback" });
  assert.match(zookeeperForbids(options, nodes, add("n4"), joiner)?.unblock ?? "", /nodes\.n4\.address/);
});

Deno.test("an address in the own line is stale if the host does not have it, and nothing forwards it", () => {
  const stale = (
    own: string,
    config = "",
    addresses = `${HOST}fd000000000000000000000000000001 02 40 00 80 eth0\n`,
  ) =>
    readZooKeeper(
      { ...files(own, "b"), config: answered(config), addresses: answered(addresses) },
      options,
      nodes,
      node("n2"),
    ).staleAddress;
  assert.deepEqual(["10.90.132.12", "[fd00::2]"].map((own) => stale(own)), ["10.90.132.12", "fd00::2"]);
  for (const own of ["10.90.132.11", "[fd00:0:0:0:0:0:0:1]", "0.0.0.0", "n1"]) {
    assert.equal(stale(own), undefined, own);
  }
  assert.equal(stale("10.90.132.12", "quorumListenOnAllIPs=true"), undefined);
  assert.equal(stale("10.90.132.13", "quorumListenOnAllIPs=true"), "10.90.132.13");
});

Deno.test("a server is not stopped if it would come back on a loopback address", async () => {
  await using host = new Host();
  const mayStop = async (config: string, changes = "") => {
    const { code } = await run(
      host,
      `getent() { case $4 in zk1) echo 127.0.1.1 ;; *) echo 10.0.0.1 ;; esac; }
      dir=$(mktemp -d) node=n1 pid='' zk_list='' zk_changes='${changes}'
      trap 'rm -r "$dir"' EXIT
      zk_config=$dir/zoo.cfg
      echo 1 >"$dir/myid"
      echo '${config}' >"$zk_config"
      zk_can_be_reached`,
    );
    return code === 0;
  };
  assert.equal(await mayStop(lines("zk1", "zk2")), false);
  assert.equal(await mayStop(lines("zk1", "zk2"), "tickTime=2000"), true);
  const listens = `${lines("zk1", "zk2")}quorumListenOnAllIPs=true`;
  for (const config of [listens, lines("zk2", "zk1"), lines("0.0.0.0", "zk2"), lines("zk1")]) {
    assert.equal(await mayStop(config), true, config);
  }
});
