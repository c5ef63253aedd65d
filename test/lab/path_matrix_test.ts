/** The matrix of the paths between members, with the faults that only a real kernel shows. */
import assert from "node:assert/strict";
import { sh } from "../hosts/process.ts";
import { provide } from "../hosts/setup.ts";
import { faultOf, type PathMatrix } from "../../src/model/network/path_matrix.ts";
import { pathFindings } from "../../src/report/path_matrix.ts";
import { Site } from "./kit.ts";
import { editConfig } from "./managed.ts";
import { furtherTest } from "./scope.ts";

furtherTest("status shows the faults of the paths between members", async (test) => {
  await provide({
    iptables: "a firewall that drops packets",
    "iputils-ping": "the probe where UDP is dropped",
  });
  await using site = await Site.up("matrix", { hosts: 3 });
  const { lab } = site;
  const members = ["n1", "n2", "n3"];
  const [n1, n2, n3] = members.map((name) => site.address(name));
  const config = editConfig(site.config(members), (_, all) => {
    for (const name of members) all.nodes[name].address = name;
  });
  await site.apply(config);

  /** The network is changed from outside, because the hosts may not change their own. */
  const inNetworkOf = (host: string, command: string) =>
    sh(`ip netns exec ql.${lab.name}.${host} ${command}`, []);
  const measure = async (): Promise<PathMatrix> =>
    JSON.parse((await site.quorate(config, "status", "-o", "json")).out).services[0].paths;
  const faultsIn = ({ cells }: PathMatrix) =>
    cells.flatMap((cell) => faultOf(cell) ? [`${cell.from}>${cell.to} ${faultOf(cell)}`] : []);
  const firstFinding = (matrix: PathMatrix) => pathFindings(matrix, "n3")[0]?.text ?? "";

  await test.step("a healthy network has no fault", async () => {
    const { out } = await site.quorate(config, "status", "-v");
    assert.match(out, new RegExp(`from n1 +${n1} +${n2} ok \\(1500 B\\) +${n3} ok \\(1500 B\\)`));
    assert.doesNotMatch(out, /^ +network /m);
  });

  await test.step("an MTU black hole is named, and lowers the margin", async () => {
    await inNetworkOf("n3", `iptables -A INPUT -s ${n1},${n2} -m length --length 1493:1500 -j DROP`);
    const { out } = await site.quorate(config, "status");
    assert.doesNotMatch(out, /tolerates 1 failure/);
    assert.match(out, /network +packets of 1500 bytes from n1, n2 to n3 \S+ are lost/);
    assert.doesNotMatch(out, /bytes from n3/);
  });

  await test.step("a lower MTU that the host knows is no fault", async () => {
    await inNetworkOf("n3", "ip link set eth0 mtu 1400");
    const matrix = await measure();
    assert.deepEqual(faultsIn(matrix), []);
    assert.deepEqual(matrix.cells[2]?.fullSize, { state: "ok", bytes: 1400 });
    await inNetworkOf("n3", "iptables -F INPUT");
    await inNetworkOf("n3", "ip link set eth0 mtu 1500");
  });

  await test.step("a firewall that drops UDP and large pings is no fault", async () => {
    await inNetworkOf("n3", "iptables -A INPUT -p udp -j DROP");
    await inNetworkOf("n3", "iptables -A INPUT -p icmp -m length --length 1025:65535 -j DROP");
    const matrix = await measure();
    assert.deepEqual([faultsIn(matrix), matrix.cells[2]?.fullSize], [[], { state: "ok", bytes: 1500 }]);
    assert.match(await site.prints(config, 0, "status"), /tolerates 1 failure/);
    await inNetworkOf("n3", `iptables -A INPUT -s ${n1} -m length --length 1200:65535 -j DROP`);
    assert.deepEqual(faultsIn(await measure()), ["n1>n3 size"]);
    await inNetworkOf("n3", "iptables -F INPUT");
  });

  await test.step("a firewall that drops the probes gives unknown, not a fault", async () => {
    await inNetworkOf("n3", "iptables -A INPUT ! -p tcp -j DROP");
    const matrix = await measure();
    assert.deepEqual(faultsIn(matrix), []);
    assert.deepEqual(matrix.cells[2]?.fullSize, { state: "unknown" });
    await inNetworkOf("n3", "iptables -F INPUT");
  });

  await test.step(
    "a planned stop needs paths that carry large TCP segments, even if only TCP passes",
    async () => {
      await inNetworkOf("n3", "iptables -A INPUT ! -p tcp -j DROP");
      await inNetworkOf("n3", `iptables -A INPUT -s ${n2} -m length --length 1200:65535 -j DROP`);
      const { code, out, err } = await site.quorate(config, "maintain", "n1");
      assert.equal(code, 3, out + err);
      assert.match(out + err, /large packets from n2 to n3/);
      await lab.must("n1", "systemctl is-active etcd");
      await inNetworkOf("n3", "iptables -D INPUT 2");
      await site.prints(config, 0, "maintain n1 -- true");
      await inNetworkOf("n3", "iptables -F INPUT");
    },
  );

  await test.step("a stopped member is no fault of the network", async () => {
    await lab.must("n3", "systemctl stop etcd");
    const matrix = await measure();
    assert.deepEqual(faultsIn(matrix), []);
    assert.deepEqual(matrix.cells[2]?.ports.map(({ state }) => state), ["closed", "closed"]);
  });

  await test.step("a one-way filter is found while the member is down", async () => {
    await inNetworkOf("n3", `iptables -A INPUT -s ${n2} -p tcp --syn --dport 2380 -j DROP`);
    const matrix = await measure();
    assert.deepEqual(faultsIn(matrix), ["n2>n3 blocked"]);
    assert.match(
      firstFinding(matrix),
      /^n2 cannot connect to n3 .*2380 timed out; the other direction works/,
    );
    await inNetworkOf("n3", "iptables -F INPUT");
  });

  await test.step("a missing route and a blackhole route are named", async () => {
    await inNetworkOf("n3", `ip route add blackhole ${n1}`);
    await inNetworkOf("n3", `ip route add throw ${n2}`);
    assert.deepEqual(pathFindings(await measure(), "n3").map(({ text }) => text), [
      `n3 has no route to n1 (${n1}), n2 (${n2}): blackhole ${n1}, Network is unreachable`,
    ]);
    await inNetworkOf("n3", `ip route del ${n1}`);
    await inNetworkOf("n3", `ip route del ${n2}`);
  });

  await test.step("a name that resolves to another member on one host is named", async () => {
    await lab.must(
      "n3",
      `sed 's/^.* n1$/${n2} n1/' /etc/hosts >/root/hosts; mount --bind /root/hosts /etc/hosts`,
    );
    const matrix = await measure();
    assert.deepEqual(faultsIn(matrix), ["n3>n1 name"]);
    assert.match(
      firstFinding(matrix),
      new RegExp(`n1 resolves to ${n2} on n3, but to ${n1} on other members`),
    );
  });

  await test.step("the paths from a dead host are unknown", async () => {
    await lab.kill("n3");
    const fromDead = (await measure()).cells.filter(({ from }) => from === "n3");
    assert.deepEqual(fromDead.map(faultOf), [undefined, undefined, undefined]);
    assert.ok(fromDead.every(({ ports }) => ports.every(({ state }) => state === "unknown")));
  });
});
