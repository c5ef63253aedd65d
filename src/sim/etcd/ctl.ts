/**
 * What `etcdctl` does in the simulated fleet, with the quirks that were measured: strict
 * reconfiguration looks at connections, so a member that is silently cut off counts as well for a while.
 *
 * @module
 */
import type { RecordedMember } from "../../model/node.ts";
import { quorumOf } from "../../model/quorum.ts";
import type { RunHistory } from "../checks/invariants.ts";
import { type Peer, votersOf } from "../peer.ts";
import type { Said } from "../shell.ts";
import type { Etcd } from "./cluster.ts";
import { addsBesideDead, followersPromote, minorOf, silentMs } from "./versions.ts";

const failed = (err: string): Said => ({ code: 1, err: `Error: ${err}` });
const HEALTHY_FOR_MS = 5_000;

/** Runs one etcdctl command on a host; nobody's `by` is another hand's. */
export async function etcdctl(
  etcd: Etcd,
  from: string,
  endpoints: readonly string[],
  words: readonly string[],
  by: RunHistory | undefined,
): Promise<Said> {
  const { world: w, consensus: raft } = etcd;
  await w.time.sleep(w.random.int(10, 30));
  // During the move to TLS, one port serves both schemes.
  const isAsked = (url: string): boolean =>
    endpoints.some((one) => one.split("//")[1] === url.split("//")[1]);
  const peers = [...raft.peers].filter((p) =>
    isAsked(w.model.clientUrl(w.host(p.host).node)) && p.listensAt <= w.time.now &&
    w.connects(from, p.host) && !p.disk.pristine
  );
  const peer = peers[0];
  if (peer === undefined) {
    await w.time.sleep(5_000);
    return failed("context deadline exceeded");
  }
  const [verb = "", noun = ""] = words;
  if (verb === "snapshot") {
    w.host(from).files.set(words[2] ?? "", peer.disk.commit);
    return { code: 0 };
  }
  const leader = raft.leaderOf(peer);
  if (leader === undefined) {
    // A leader that has lost its majority still takes what it is told, and may make it true much later.
    if (peer.leads && verb === "member") change(etcd, peer, peer, words, by);
    await w.time.sleep(w.random.int(2_000, 7_000));
    return failed("etcdserver: request timed out");
  }
  if (noun === "promote" && etcd.passwords && peer !== leader && !followersPromote(etcd.programs.of(peer))) {
    await w.time.sleep(7_000);
    return failed("etcdserver: request timed out");
  }
  if (verb === "member" && noun !== "list") return change(etcd, peer, leader, words, by);
  if (verb === "downgrade") {
    if (minorOf(etcd.programs.on(from)) < 6) return failed('unknown command "downgrade" for "etcdctl"');
    etcd.agree(leader);
    const agreed = etcd.programs.agreed(leader.disk.realm) ?? 0;
    const { realm } = leader.disk;
    if (noun === "cancel") {
      return etcd.programs.cancelGoingBack(realm)
        ? { code: 0 }
        : failed("etcdserver: no inflight downgrade job");
    }
    if (words[2] !== `3.${agreed - 1}`) return failed("etcdserver: invalid downgrade target version");
    if (etcd.programs.goesBackTo(realm) !== undefined) {
      return failed("etcdserver: cluster has a downgrade job in progress");
    }
    if (noun === "enable") etcd.programs.goBack(realm, agreed - 1);
    return { code: 0 };
  }
  if (verb === "move-leader") return moveLeader(etcd, peers, leader, noun);
  return { code: 0 };
}

const named = (config: readonly RecordedMember[]): number =>
  config.filter((m) => m.role === "voter" && m.name !== "").length;

/** `member add`, `remove`, `promote`, `update`. */
function change(
  etcd: Etcd,
  peer: Peer,
  leader: Peer,
  words: readonly string[],
  by: RunHistory | undefined,
): Said {
  const { world: w } = etcd;
  const config = leader.members;
  const [, verb = "", subject = ""] = words;
  const flag = (name: string) => words.find((x) => x.startsWith(`--${name}=`))?.slice(name.length + 3);
  const urls = (flag("peer-urls") ?? "").split(",");
  const own = config.find((m) => m.id === subject);
  if (verb !== "add" && own === undefined) return failed("etcdserver: member not found");
  const refusal = verb === "add"
    ? mayAdd(etcd, peer, config, urls, words.includes("--learner"))
    : verb === "remove" && own?.role === "voter"
    ? mayRemove(etcd, peer, config, own)
    : verb === "promote"
    ? mayPromote(etcd, leader, own)
    : undefined;
  if (refusal !== undefined) return failed(`etcdserver: ${refusal}`);
  const role = words.includes("--learner") ? "learner" as const : "voter" as const;
  const added = { id: w.random.hex(16).replace(/^0/, "b"), name: "", role, peerUrls: urls, clientUrls: [] };
  if (verb === "add" && by !== undefined) w.registered.add(added.id);
  const next = verb === "add"
    ? [...config, added]
    : verb === "remove"
    ? config.filter((m) => m.id !== subject)
    : config.map((m) =>
      m.id !== subject ? m : verb === "promote" ? { ...m, role: "voter" as const } : { ...m, peerUrls: urls }
    );
  const what = `member ${verb} ${verb === "add" ? urls.join() : subject}`;
  // An update to the same URLs is no change.
  const isChange = verb !== "update" || own?.peerUrls.join() !== urls.join();
  if (!etcd.reconfigure(leader, next, what, isChange ? by : undefined)) {
    return failed("etcdserver: request timed out");
  }
  return {
    code: 0,
    out: verb === "promote"
      ? `Member ${subject.padStart(16)} promoted in cluster ${peer.disk.clusterId.padStart(16)}\n`
      : answer(peer, next),
  };
}

/** The response as `-w json` prints it: ids are bare 64-bit numbers. */
function answer({ disk, id }: Peer, members: readonly RecordedMember[]): string {
  const whole = (hex: string) => BigInt(`0x${hex}`);
  const texts = members.map((m) => {
    const rest = {
      name: m.name,
      peerURLs: m.peerUrls,
      ...(m.clientUrls.length === 0 ? {} : { clientURLs: m.clientUrls }),
      ...(m.role === "learner" ? { isLearner: true } : {}),
    };
    return `{"ID":${whole(m.id)},${JSON.stringify(rest).slice(1)}`;
  });
  const header = `{"cluster_id":${whole(disk.clusterId)},"member_id":${whole(id)},"raft_term":${disk.term}}`;
  return `{"header":${header},"members":[${texts.join()}]}`;
}

// ---- server/etcdserver/server.go: mayAddMember, mayRemoveMember, mayPromoteMember --------------------------------

const connectedSince = (etcd: Etcd, peer: Peer, id: string): number | undefined =>
  etcd.consensus.connectedSince(peer, id, silentMs(etcd.programs.of(peer)));

function connected(etcd: Etcd, peer: Peer, id: string): boolean {
  const since = connectedSince(etcd, peer, id);
  return since !== undefined && etcd.world.time.now - since >= HEALTHY_FOR_MS;
}

function mayAdd(
  etcd: Etcd,
  peer: Peer,
  config: readonly RecordedMember[],
  urls: readonly string[],
  learner: boolean,
): string | undefined {
  const voters = votersOf(config);
  if (
    !learner && !(named(config) === 1 && voters.length === 1) &&
    named(config) < quorumOf(voters.length + 1, 0).needed
  ) {
    return "re-configuration failed due to not enough started members";
  }
  const active = voters.filter((m) => connected(etcd, peer, m.id)).length;
  const needed = addsBesideDead(etcd.programs.of(peer))
    ? quorumOf(voters.length + 1, 0).needed
    : voters.length;
  if (voters.length > 1 && active < needed) return "unhealthy cluster";
  if (config.some((m) => m.peerUrls.some((u) => urls.includes(u)))) return "Peer URLs already exists";
  if (learner && config.some((m) => m.role === "learner")) return "too many learner members in cluster";
  return undefined;
}

function mayRemove(
  etcd: Etcd,
  peer: Peer,
  config: readonly RecordedMember[],
  own: RecordedMember,
): string | undefined {
  const others = votersOf(config).filter((m) => m.id !== own.id);
  const { needed } = quorumOf(others.length, 0);
  if (others.length === 0 || named(others) < needed) {
    return "re-configuration failed due to not enough started members";
  }
  if (connectedSince(etcd, peer, own.id) === undefined) return undefined;
  const active = votersOf(config).filter((m) => connected(etcd, peer, m.id)).length;
  return active - 1 < needed ? "unhealthy cluster" : undefined;
}

function mayPromote(etcd: Etcd, leader: Peer, own: RecordedMember | undefined): string | undefined {
  if (own?.role !== "learner") return "can only promote a learner member";
  return etcd.inSync(leader, own.id)
    ? undefined
    : "can only promote a learner member which is in sync with leader";
}

async function moveLeader(etcd: Etcd, peers: readonly Peer[], leader: Peer, to: string): Promise<Said> {
  if (!peers.includes(leader)) return failed("no leader endpoint given at");
  await etcd.world.time.sleep(etcd.world.random.int(20, 120));
  const heir = leader.leads ? etcd.inSync(leader, to) : undefined;
  if (heir === undefined) return failed("etcdserver: request timed out, leader transfer took too long");
  etcd.consensus.handOver(leader, heir);
  return { code: 0 };
}
