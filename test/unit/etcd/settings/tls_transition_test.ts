/** The phases in which TLS is turned on. */
import assert from "node:assert/strict";
import type { Member } from "../../../../mod.ts";
import { endpoints } from "../../../../plugins/etcd/etcdctl.ts";
import { type EtcdOptions, peerUrl } from "../../../../plugins/etcd/options.ts";
import { etcdDrift } from "../../../../plugins/etcd/settings/drift.ts";
import { ownSettings } from "../../../../plugins/etcd/settings/desired_settings.ts";
import {
  beforeDecision,
  besideSelfSigned,
  inTransition,
  preflightTls,
  undecidedPlainClients,
} from "../../../../plugins/etcd/settings/tls_transition.ts";
import { renderCommand } from "../../../../src/playbook/dsl/render.ts";
import { cluster, target } from "../../core_samples.ts";
import { options as plain, tls } from "../options.ts";

const t = target("n1 n2 n3", "n1 n2 n3 n4");
const wanted: EtcdOptions = { ...plain, tls };

/** A cluster whose members apply every settings change that `drift` reports. */
function running(options: EtcdOptions) {
  let seen = cluster(t, "n1 n2 n3");
  const set = (name: string, more: Record<string, string>, member: Partial<Member> = {}) => {
    const settings = { ...seen.nodes[name]!.settings, ...more };
    const urls = {
      peerUrls: [settings.ETCD_LISTEN_PEER_URLS!],
      clientUrls: [settings.ETCD_ADVERTISE_CLIENT_URLS!],
    };
    seen = {
      ...seen,
      nodes: { ...seen.nodes, [name]: { ...seen.nodes[name]!, settings } },
      members: seen.members.map((m) => m.node === name ? { ...m, ...urls, ...member } : m),
    };
  };
  for (const n of t.desired) set(n.name, ownSettings(options, n));
  const drift = (to: EtcdOptions, at: number) =>
    etcdDrift(inTransition(to, seen), seen.nodes[`n${at + 1}`]!, t.desired[at]!, seen.members[at]!);
  return {
    set,
    drift,
    seen: () => seen,
    restart: (to: EtcdOptions, ...ats: number[]) =>
      ats.forEach((at) => set(`n${at + 1}`, drift(to, at).settings)),
  };
}

Deno.test("no member gets an https peer URL before all are healthy and can call it", () => {
  const c = running(plain);
  c.restart(wanted, 0, 1);
  assert.deepEqual(c.drift(wanted, 0), { settings: {} });
  assert.match(peerUrl(t.nodes[3]!, inTransition(wanted, c.seen())), /^http:/, "a node that joins meanwhile");
  c.restart(wanted, 2);
  c.set("n3", {}, { health: "unhealthy" });
  assert.equal(c.drift(wanted, 0).peerUrl, undefined);
  c.set("n3", {}, { health: "healthy" });
  assert.match(c.drift(wanted, 0).peerUrl ?? "", /^https:/);
});

Deno.test("a member proves that it can call each member that has switched before it", () => {
  const c = running(plain);
  c.restart(wanted, 0, 1, 2, 0);
  const seen = c.seen();
  const about = { node: t.desired[1]!, member: seen.members[1]!, latchOnly: false };
  const [check] = preflightTls({ ...about, ...c.drift(wanted, 1) }, inTransition(wanted, seen), seen);
  assert.ok(check?.action.do === "run");
  assert.ok(renderCommand(check.action.command, () => "").endsWith(` ${seen.members[0]!.peerUrls[0]}`));
});

Deno.test("http stays for clients until the config drops it, and until all members serve https", () => {
  const dropped = { ...plain, tls: { ...tls, plainClients: false } };
  const c = running(plain);
  const listens = () => c.seen().nodes.n1!.settings!.ETCD_LISTEN_CLIENT_URLS!;
  c.set("n1", { ETCD_LISTEN_CLIENT_URLS: "http://0.0.0.0:2379" });
  c.restart(dropped, 0, 0);
  assert.equal(listens(), "https://0.0.0.0:2379,http://0.0.0.0:2379");
  c.restart(wanted, 1, 2, 0, 1, 2);
  assert.deepEqual([0, 1, 2].map((at) => c.drift(wanted, at)), [0, 1, 2].map(() => ({ settings: {} })));
  c.restart(dropped, 0);
  assert.equal(listens(), "https://0.0.0.0:2379");
  const urls = endpoints({ seen: c.seen(), nodes: t.nodes, options: dropped });
  assert.deepEqual(urls.map((url) => url.split(":")[0]), ["https", "https", "https"]);
});

Deno.test("a peer CA is refused beside members that sign their own certificates", () => {
  const seen = running({ ...plain, autoTls: "peers" }).seen();
  const add = { case: "add", node: t.nodes[3]! } as const;
  assert.match(besideSelfSigned(wanted, add, seen)?.unblock ?? "", /move the peers to http first/);
  assert.equal(besideSelfSigned({ ...plain, tls: { ...tls, only: "clients" } }, add, seen), undefined);
});

Deno.test("without a quorum, a former member keeps the scheme that it listens on", () => {
  const c = running(plain);
  c.restart(wanted, 0, 1, 2, 0);
  const lost = inTransition(wanted, { ...c.seen(), state: "lost", members: [] });
  assert.deepEqual(t.nodes.map((n) => peerUrl(n, lost).split(":")[0]), ["https", "http", "http", "https"]);
});

Deno.test("TLS is turned on only once plainClients is stated, and other settings do not wait for that", () => {
  const c = running(plain);
  const seen = c.seen();
  const about = {
    case: "repairConfig",
    node: t.desired[0]!,
    member: seen.members[0]!,
    latchOnly: false,
  } as const;
  const refusalOf = (options: EtcdOptions) => {
    const drift = beforeDecision(options, about.member, seen, (to) => c.drift(to, 0));
    return undecidedPlainClients(options, { ...about, ...drift }, seen);
  };
  assert.match(refusalOf(wanted)?.unblock ?? "", /plainClients: false.*plainClients: true/);
  assert.equal(refusalOf({ ...wanted, env: { ETCD_SNAPSHOT_COUNT: "5" } }), undefined);
  for (const decided of [{ plainClients: true }, { plainClients: false }, { only: "peers" as const }]) {
    assert.equal(refusalOf({ ...plain, tls: { ...tls, ...decided } }), undefined);
  }
  assert.equal(undecidedPlainClients(wanted, { case: "add", node: t.nodes[3]! }, seen), undefined);
});
