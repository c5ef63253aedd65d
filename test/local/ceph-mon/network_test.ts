/** No monitor gets a new address outside `public_network`, wherever that option is set. */
import assert from "node:assert/strict";
import type { Asks } from "../../../mod.ts";
import { badAddress, lacksAddress } from "../../../plugins/ceph-mon/settings/public_network.ts";
import { settingsIn } from "../../../plugins/ceph-mon/settings/effective.ts";
import { cluster, host, target } from "../../unit/core_samples.ts";
import { answered, Host } from "../../unit/node/host.ts";
import { run } from "./host.ts";

const t = target("n1 n2 n3 n4");
const options = { ids: {}, createCluster: false, port: 3300, legacyPort: 6789 };

interface Site {
  /** The address of n4 in the config. */
  readonly address?: string;
  readonly has?: string;
  /** What `ceph-conf` prints on n4. */
  readonly own?: string;
  /** `public_network` of the running monitor on n1, and in the config database by section. */
  readonly running?: string;
  readonly stored?: Readonly<Record<string, string>>;
  /** The address of n1 in the monitor map. */
  readonly member?: string;
}

function seenAt(
  { has = "10.0.0.14 172.29.7.14", own = "", running = "", stored = {}, member = "172.29.7.11" }: Site,
) {
  const entries = Object.entries(stored).map(([who, value]) => {
    const [section, mask = ""] = who.split("/");
    return JSON.stringify({ section, name: "public_network", value, mask });
  });
  const leader: Asks = { record: answered(['{"epoch":1}', ...entries].join("\n")) };
  return cluster(t, "n1", {
    members: { n1: { peerUrls: [`v2:${member}:3300`] } },
    nodes: {
      n1: settingsIn(leader, undefined, [{ public_network: running }, null]),
      n4: settingsIn({ settings: answered(own), addresses: answered(has) }, undefined, []),
    },
  });
}
const nodeAt = ({ address = "10.0.0.14" }: Site) => ({ ...host("n4"), address });
const refusal = (site: Site) => badAddress(nodeAt(site), seenAt(site), options);
const advised = (site: Site) =>
  refusal(site)?.remedies?.map((r) => r.do === "set" ? `${r.key} ${r.value}` : r.do);

const STORAGE = "172.29.7.0/24";
const SSH = "10.0.0.0/24";

Deno.test("an address outside the network is refused wherever that is set, and the advised one is accepted", () => {
  const sites: readonly Site[] = [
    { own: `public_network = ${STORAGE}\npublic_addr = -\n` },
    { running: STORAGE },
    { running: `192.168.0.0/16, fd00::/64 ${STORAGE}` },
    { running: "172.29.7.11/23" },
    { stored: { global: STORAGE } },
    { stored: { global: SSH, mon: STORAGE, "mon/host:n9": SSH, "mon.n3": SSH } },
    { stored: { mon: SSH, "mon.n4": STORAGE } },
    { stored: { mon: SSH, "mon/host:n4": STORAGE } },
  ];
  for (const site of sites) {
    assert.deepEqual(advised(site), ["nodes.n4.address 172.29.7.14"], JSON.stringify(site));
    assert.equal(refusal({ ...site, address: "172.29.7.14" }), undefined);
  }
});

Deno.test("IPv6 networks are compared by their bits", () => {
  const site = {
    running: "fd00:7::/33",
    has: "::1 fd00:7:8000::14 fd00:7:7fff:0::14",
    member: "[fd00:7::11]",
  };
  assert.deepEqual(advised({ ...site, address: "fd00:7:8000::14" }), ["nodes.n4.address fd00:7:7fff::14"]);
  assert.equal(refusal({ ...site, address: "FD00:7:7fff::14" }), undefined);
  assert.notEqual(refusal({ ...site, address: "253.0.0.7" }), undefined, "the same first bits in IPv4");
});

Deno.test("a node without an address in the network is refused, unless no monitor is in that network", () => {
  assert.deepEqual(advised({ running: STORAGE, has: "10.0.0.14" }), ["removeMember"]);
  assert.equal(refusal({ running: STORAGE, has: "10.0.0.14", member: "10.0.0.11" }), undefined);
});

Deno.test("a node's own network settings take precedence, and an address in the monitor map is not new", () => {
  assert.equal(refusal({}), undefined, "no network is set");
  assert.equal(refusal({ running: STORAGE, own: `public_network = ${SSH}\n` }), undefined);
  assert.equal(refusal({ running: STORAGE, own: "public_addr = v2:10.0.0.14:0/0\n" }), undefined);
  assert.notEqual(refusal({ running: STORAGE, own: "public_addr = v2:10.0.0.140:0/0\n" }), undefined);
  assert.equal(refusal({ running: STORAGE, member: "10.0.0.14" }), undefined);
});

Deno.test("a recovery does not begin at an address that the host lacks", () => {
  const lacks = (site: Site) => lacksAddress(nodeAt(site), seenAt(site));
  assert.deepEqual(lacks({ has: "127.0.0.1 10.9.0.14 fe80::1" })?.remedies, [
    { do: "set", key: "nodes.n4.address", value: "10.9.0.14" },
  ]);
  assert.deepEqual([lacks({}), lacks({ has: "" })], [undefined, undefined]);
});

Deno.test("the flags of a unit come from its command, the variables that this names, and Ceph's own variables", async () => {
  await using node = new Host();
  const file = node.write(
    "default",
    `# CEPH_ARGS=--public-addr 1.1.1.1\nOPTS="--auth_cluster_required=none --debug-mon 5"\nUNUSED=--public-addr=2.2.2.2\n`,
  );
  node.unit({
    ExecStart:
      "{ path=/bin/sh ; argv[]=/bin/sh -c ceph-mon -f --id n4 $OPTS -c /srv/a.conf ; ignore_errors=no }",
    Environment: `OPTS=overruled "CEPH_ARGS=--public-network ${STORAGE}" CEPH_CONF=/srv/b.conf`,
    EnvironmentFiles: `${file} (ignore_errors=yes)`,
  });
  assert.equal(
    (await run(node, "ceph_flags ceph-mon@n4.service")).out,
    `--conf /srv/b.conf\n--public-network ${STORAGE}\n--mon-initial-members ,\n--auth_cluster_required none\n-c /srv/a.conf\n`,
  );
});

Deno.test("of the config database only public_network and the settings that must be equal leave the node", async () => {
  await using node = new Host();
  const entry = (name: string) => JSON.stringify({ section: "mon", name, value: "v", mask: "" });
  node.write(
    "said",
    `\n{"epoch":1}\n[${entry("mgr/secret")},${entry("public_network")},${entry("mon_lease")},${
      entry("mon_lease_other")
    }]`,
  );
  const { out } = await run(node, "ceph_ask() { cat said; }\nceph_record n1 10.0.0.11");
  assert.equal(out, `{"epoch":1}\n${entry("public_network")}\n${entry("mon_lease")}\n`);
});

// https://github.com/ceph/ceph-ansible/issues/4634
Deno.test("a host name is refused as the address of a new monitor, and the host's addresses are offered", () => {
  const site = { address: "n4.example.com", has: "127.0.0.1 10.0.0.14 172.29.7.14" };
  assert.deepEqual(advised({ ...site, running: STORAGE }), ["nodes.n4.address 172.29.7.14"]);
  assert.deepEqual(advised(site), ["nodes.n4.address 10.0.0.14", "nodes.n4.address 172.29.7.14"]);
});
