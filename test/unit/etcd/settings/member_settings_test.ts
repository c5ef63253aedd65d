import assert from "node:assert/strict";
import type { EtcdOptions } from "../../../../plugins/etcd/options.ts";
import { sameSetting } from "../../../../plugins/etcd/settings/drift.ts";
import {
  lostSettings,
  nameToJoin,
  peerUrlsToJoin,
  settingsToJoin,
} from "../../../../plugins/etcd/settings/member_settings.ts";
import type { EtcdSettings } from "../../../../plugins/etcd/settings/sources.ts";
import type { HostNode } from "../../../../src/model/facts/node.ts";
import type { Member } from "../../../../src/model/facts/observation.ts";
import { unreached } from "../../../../src/node/parse.ts";
import { options } from "../options.ts";
import { member, seeing } from "../sample_member.ts";

const host = (index: number): HostNode => ({
  name: `n${index}`,
  host: `n${index}`,
  address: `n${index}`,
  labels: {},
});
const n3 = host(3);
const nodes = [1, 2, 3].map(host);

/** The peers use names in one network, and the clients use addresses in another network. */
const urls = (index: number): EtcdSettings => ({
  ETCD_LISTEN_PEER_URLS: `http://10.0.0.${index}:2380`,
  ETCD_LISTEN_CLIENT_URLS: `http://10.8.0.${index}:2379`,
  ETCD_ADVERTISE_CLIENT_URLS: `http://10.8.0.${index}:2379`,
});
const file = (index: number): EtcdSettings => ({
  ...urls(index),
  ETCD_INITIAL_ADVERTISE_PEER_URLS: `http://n${index}:2380`,
  ETCD_MAX_WALS: "7",
});
const entry = (index: number): Member => ({
  ...member,
  id: `a${index}`,
  name: `infra${index}`,
  node: `n${index}`,
  health: index === 3 ? "unhealthy" : "healthy",
  peerUrls: [`http://n${index}:2380`],
  clientUrls: [`http://10.8.0.${index}:2379`],
});

/** n3 has these settings, and this entry in the member list. */
function cluster(own: EtcdSettings, third: Member | undefined, more: Partial<EtcdOptions> = {}) {
  const facts = nodes.map((node, at) => [node.name, {
    ...unreached(node, { kind: "lost", detail: "" }),
    settings: node === nodes[2] ? own : file(at + 1),
    addresses: { all: ["203.0.113.3", "10.0.0.3", "10.8.0.3"], named: ["10.0.0.3"] },
  }]);
  const members = [entry(1), entry(2), ...third ? [third] : []];
  const seen = { ...seeing({}), members, nodes: Object.fromEntries(facts) };
  return { seen, nodes, options: { ...options, configureMembers: false, ...more } };
}
const joining = (...of: Parameters<typeof cluster>) => settingsToJoin(n3, cluster(...of), "3.5.30");

Deno.test("a member with its own settings keeps them, and gets none of the config", () => {
  const own = { ...file(3), ETCD_LISTEN_CLIENT_URLS: "http://0.0.0.0:2379" };
  assert.deepEqual(joining(own, entry(3), { env: { ETCD_MAX_WALS: "9" } }), {
    ...urls(3),
    ETCD_LISTEN_CLIENT_URLS: "http://0.0.0.0:2379",
  });
});

Deno.test("a member without its own settings gets what the member list and its peers state", () => {
  const packaged = { ETCD_LISTEN_PEER_URLS: "http://localhost:2380" };
  for (const own of [{}, packaged]) {
    assert.deepEqual(joining(own, entry(3)), { ...urls(3), ETCD_MAX_WALS: "7" });
  }
  assert.deepEqual(joining(file(1), entry(3)), urls(3), "a copy of another host's file");
  const listed = { ...entry(3), clientUrls: ["http://clients.example:2379"] };
  assert.equal(joining({}, listed).ETCD_ADVERTISE_CLIENT_URLS, "http://clients.example:2379");
});

Deno.test("a new member listens in the networks of its peers, also if its own file has a wildcard", () => {
  assert.deepEqual(joining({}, undefined), urls(3));
  assert.deepEqual(joining({ ...file(3), ETCD_LISTEN_PEER_URLS: "http://0.0.0.0:2380" }, undefined), urls(3));
});

Deno.test("a member keeps its name and all its peer URLs", () => {
  const peerUrls = ["http://backup-n3:2380", "http://n3:2380"];
  const c = cluster({}, { ...entry(3), peerUrls });
  assert.equal(nameToJoin(n3, c), "infra3");
  assert.deepEqual(peerUrlsToJoin(n3, c), peerUrls.toReversed());
  assert.equal(nameToJoin(n3, cluster({}, { ...entry(3), name: "infra1" })), "n3");
});

Deno.test("lost settings are restored without configureMembers, but only into a file that the unit reads", () => {
  const lost = lostSettings(n3, cluster({ unheard: "yes" }, entry(3)));
  assert.deepEqual([lost.ETCD_NAME, lost.ETCD_LISTEN_PEER_URLS], ["infra3", "http://10.0.0.3:2380"]);
  assert.deepEqual(lostSettings(n3, cluster({ unheard: "yes", unread: "/etc/default/etcd" }, entry(3))), {});
  assert.deepEqual(lostSettings(n3, cluster(file(3), entry(3))), {});
});

Deno.test("for a host name, a listener on one address is no drift, but one on localhost or another port is", () => {
  const fits = (value: string) => sameSetting("ETCD_LISTEN_PEER_URLS", value, "http://0.0.0.0:2380");
  assert.deepEqual(
    ["http://10.0.0.3:2380", "http://127.0.0.1:2380", "http://10.0.0.3:2390", "https://10.0.0.3:2380"].map(
      fits,
    ),
    [true, false, false, false],
  );
});
