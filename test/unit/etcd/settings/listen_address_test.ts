import assert from "node:assert/strict";
import type { EtcdOptions } from "../../../../plugins/etcd/options.ts";
import { etcdDrift } from "../../../../plugins/etcd/settings/drift.ts";
import { type SettingsContext, settingsToJoin } from "../../../../plugins/etcd/settings/member_settings.ts";
import type { EtcdSettings } from "../../../../plugins/etcd/settings/sources.ts";
import { unknownListenAddress } from "../../../../plugins/etcd/settings/unknown_listen_address.ts";
import type { HostNode, NodeFacts } from "../../../../src/model/facts/node.ts";
import { unreached } from "../../../../src/node/parse.ts";
import { options } from "../options.ts";
import { member, seeing } from "../sample_member.ts";

type Addresses = NodeFacts["addresses"];

const host = (name: string): HostNode => ({ name, host: name, address: name, labels: {} });
const [n1, n2] = [host("n1"), host("n2")];
const TWO_NETWORKS = ["203.0.113.2", "10.0.0.2"];
const NAMED: Addresses = { all: TWO_NETWORKS, named: ["10.0.0.2"] };
const BEHIND_NAT: Addresses = { all: ["192.168.0.2"], named: [] };
const ON_LOOPBACK = { named: [], isNameLoopback: true, loopback: ["127.0.1.1"] } as const;

const listening = (peers: string, ...clients: readonly string[]): EtcdSettings => ({
  ETCD_LISTEN_PEER_URLS: `http://${peers}:2380`,
  ETCD_LISTEN_CLIENT_URLS: clients.map((address) => `http://${address}:2379`).join(),
});
const WIDE = listening("0.0.0.0", "0.0.0.0");
const NARROW = listening("10.0.0.1", "10.0.0.1", "127.0.0.1");

/** n2 has these addresses and no settings. If `ofPeer` is given, n1 is a member with these settings. */
function cluster(
  addresses: Addresses,
  ofPeer?: EtcdSettings,
  more: Partial<EtcdOptions> = {},
): SettingsContext {
  const facts = (node: HostNode) => unreached(node, { kind: "lost", detail: "" });
  const peer = { ...member, node: "n1", peerUrls: ["http://n1:2380"], clientUrls: ["http://n1:2379"] };
  const nodes = {
    n1: { ...facts(n1), settings: ofPeer ?? {} },
    n2: { ...facts(n2), settings: {}, ...addresses && { addresses } },
  };
  const seen = { ...seeing({}), members: ofPeer === undefined ? [] : [peer], nodes };
  return { seen, nodes: [n1, n2], options: { ...options, ...more } };
}

function firstStart(...of: Parameters<typeof cluster>): EtcdSettings | "refused" {
  const context = cluster(...of);
  if (unknownListenAddress({ case: "add", node: n2 }, context) !== undefined) return "refused";
  const { ETCD_LISTEN_PEER_URLS = "", ETCD_LISTEN_CLIENT_URLS = "" } = settingsToJoin(n2, context, "3.5.30");
  return { ETCD_LISTEN_PEER_URLS, ETCD_LISTEN_CLIENT_URLS };
}

Deno.test("a founder with a host name listens on the address of that name, and so does a later member", () => {
  for (const ofPeer of [undefined, NARROW]) {
    assert.deepEqual(firstStart(NAMED, ofPeer), listening("10.0.0.2", "10.0.0.2", "127.0.0.1"));
    assert.deepEqual(
      firstStart({ ...ON_LOOPBACK, all: ["10.0.0.2", "fd00::2"] }, ofPeer),
      listening("10.0.0.2", "10.0.0.2", "127.0.0.1", "127.0.1.1"),
    );
  }
});

Deno.test("a member without a known address is refused, until the config says where it listens", () => {
  assert.equal(firstStart({ ...ON_LOOPBACK, all: TWO_NETWORKS }), "refused");
  assert.equal(firstStart(undefined), "refused");
  for (const ofPeer of [undefined, NARROW]) {
    assert.equal(firstStart(BEHIND_NAT, ofPeer), "refused");
    assert.equal(firstStart(BEHIND_NAT, ofPeer, { listenAddress: "192.168.0.9" }), "refused");
    assert.deepEqual(
      firstStart(BEHIND_NAT, ofPeer, { listenAddress: "192.168.0.2" }),
      listening("192.168.0.2", "192.168.0.2", "127.0.0.1"),
    );
    assert.deepEqual(firstStart(BEHIND_NAT, ofPeer, { listenAddress: "0.0.0.0" }), WIDE);
  }
});

Deno.test("a wiped member without a known address is repaired without an operator", () => {
  const change = { case: "repairWiped", node: n2, member } as const;
  assert.equal(unknownListenAddress(change, cluster(BEHIND_NAT, NARROW)), undefined);
});

Deno.test("a cluster that listens on all addresses keeps doing so on new members, also behind NAT", () => {
  for (const addresses of [NAMED, BEHIND_NAT]) assert.deepEqual(firstStart(addresses, WIDE), WIDE);
});

function drift(listeners: EtcdSettings, more: Partial<EtcdOptions> = {}): EtcdSettings {
  const settings = { ETCD_ADVERTISE_CLIENT_URLS: `http://n1:${more.clientPort ?? 2379}`, ...listeners };
  return etcdDrift({ ...options, ...more }, { settings }, n1, { peerUrls: ["http://n1:2380"] }).settings;
}

Deno.test("no listener of a member with a host name is a drift, and a correction keeps its addresses", () => {
  for (const listeners of [WIDE, NARROW]) {
    assert.deepEqual(drift(listeners), {});
    assert.deepEqual(drift(listeners, { listenAddress: "10.0.0.1" }), {});
    const { ETCD_LISTEN_CLIENT_URLS: clients = "", ...withoutClients } = listeners;
    assert.deepEqual(drift(withoutClients), { ETCD_LISTEN_CLIENT_URLS: clients });
    assert.deepEqual(drift(listeners, { clientPort: 2479 }), {
      ETCD_LISTEN_CLIENT_URLS: clients.replaceAll("2379", "2479"),
    });
  }
});
