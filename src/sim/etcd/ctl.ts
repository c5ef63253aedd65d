/**
 * Simulates `etcdctl`, with the quirks that were measured on real hosts. etcd's strict reconfiguration check looks only at
 * connections, so a partitioned member counts as healthy for a while.
 *
 * @module
 */
import type { RecordedMember } from "../../model/facts/node.ts";
import { quorumOf } from "../../model/quorum/quorum.ts";
import type { RunHistory } from "../checks/invariants.ts";
import { type SimulatedPeer, votersOf } from "../peer.ts";
import type { ShellResult } from "../shell.ts";
import type { Etcd } from "./cluster.ts";
import { addsBesideDead, followersPromote, minorOf, silentMs } from "./versions.ts";

const failed = (err: string): ShellResult => ({ code: 1, err: `Error: ${err}` });
const HEALTHY_FOR_MS = 5_000;

/** Runs one etcdctl command on a host. `by` is undefined for an operator. */
export async function etcdctl(
  etcd: Etcd,
  from: string,
  endpoints: readonly string[],
  words: readonly string[],
  by: RunHistory | undefined,
): Promise<ShellResult> {
  const { world, consensus: raft } = etcd;
  await world.time.sleep(world.random.int(10, 30));
  // During the move to TLS, one port serves both schemes.
  const isAsked = (url: string): boolean =>
    endpoints.some((one) => one.split("//")[1] === url.split("//")[1]);
  const peers = [...raft.peers].filter((peer) =>
    isAsked(world.model.clientUrl(world.host(peer.host).node)) && peer.listensAt <= world.time.now &&
    world.connects(from, peer.host) && !peer.disk.pristine
  );
  const peer = peers[0];
  if (peer === undefined) {
    await world.time.sleep(5_000);
    return failed("context deadline exceeded");
  }
  const [verb = "", noun = ""] = words;
  if (verb === "snapshot") {
    world.host(from).files.set(words[2] ?? "", peer.disk.commit);
    return { code: 0 };
  }
  const leader = raft.leaderOf(peer);
  if (leader === undefined) {
    // A leader without a majority still accepts the request, and may commit it much later.
    if (peer.leads && verb === "member") change(etcd, peer, peer, words, by);
    await world.time.sleep(world.random.int(2_000, 7_000));
    return failed("etcdserver: request timed out");
  }
  if (noun === "promote" && etcd.passwords && peer !== leader && !followersPromote(etcd.programs.of(peer))) {
    await world.time.sleep(7_000);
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
  config.filter((member) => member.role === "voter" && member.name !== "").length;

/** `member add`, `remove`, `promote`, `update`. */
function change(
  etcd: Etcd,
  peer: SimulatedPeer,
  leader: SimulatedPeer,
  words: readonly string[],
  by: RunHistory | undefined,
): ShellResult {
  const { world } = etcd;
  const config = leader.members;
  const [, verb = "", subject = ""] = words;
  const flag = (name: string) => words.find((x) => x.startsWith(`--${name}=`))?.slice(name.length + 3);
  const urls = (flag("peer-urls") ?? "").split(",");
  const own = config.find((member) => member.id === subject);
  if (verb !== "add" && own === undefined) return failed("etcdserver: member not found");
  let refusal: string | undefined;
  if (verb === "add") refusal = mayAdd(etcd, peer, config, urls, words.includes("--learner"));
  if (verb === "remove" && own?.role === "voter") refusal = mayRemove(etcd, peer, config, own);
  if (verb === "promote") refusal = mayPromote(etcd, leader, own);
  if (refusal !== undefined) return failed(`etcdserver: ${refusal}`);
  const role = words.includes("--learner") ? "learner" as const : "voter" as const;
  const added = {
    id: world.random.hex(16).replace(/^0/, "b"),
    name: "",
    role,
    peerUrls: urls,
    clientUrls: [],
  };
  if (verb === "add" && by !== undefined) world.registered.add(added.id);
  const changedList = (): typeof config => {
    if (verb === "add") return [...config, added];
    if (verb === "remove") return config.filter(({ id }) => id !== subject);
    const update = verb === "promote" ? { role: "voter" as const } : { peerUrls: urls };
    return config.map((member) => member.id === subject ? { ...member, ...update } : member);
  };
  const next = changedList();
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
function answer({ disk, id }: SimulatedPeer, members: readonly RecordedMember[]): string {
  const whole = (hex: string) => BigInt(`0x${hex}`);
  const texts = members.map((member) => {
    const rest = {
      name: member.name,
      peerURLs: member.peerUrls,
      ...(member.clientUrls.length === 0 ? {} : { clientURLs: member.clientUrls }),
      ...(member.role === "learner" ? { isLearner: true } : {}),
    };
    return `{"ID":${whole(member.id)},${JSON.stringify(rest).slice(1)}`;
  });
  const header = `{"cluster_id":${whole(disk.clusterId)},"member_id":${whole(id)},"raft_term":${disk.term}}`;
  return `{"header":${header},"members":[${texts.join()}]}`;
}

// ---- server/etcdserver/server.go: mayAddMember, mayRemoveMember, mayPromoteMember --------------------------------

const connectedSince = (etcd: Etcd, peer: SimulatedPeer, id: string): number | undefined =>
  etcd.consensus.connectedSince(peer, id, silentMs(etcd.programs.of(peer)));

function connected(etcd: Etcd, peer: SimulatedPeer, id: string): boolean {
  const since = connectedSince(etcd, peer, id);
  return since !== undefined && etcd.world.time.now - since >= HEALTHY_FOR_MS;
}

function mayAdd(
  etcd: Etcd,
  peer: SimulatedPeer,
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
  const active = voters.filter((member) => connected(etcd, peer, member.id)).length;
  const needed = addsBesideDead(etcd.programs.of(peer))
    ? quorumOf(voters.length + 1, 0).needed
    : voters.length;
  if (voters.length > 1 && active < needed) return "unhealthy cluster";
  if (config.some((member) => member.peerUrls.some((u) => urls.includes(u)))) {
    return "Peer URLs already exists";
  }
  if (learner && config.some((member) => member.role === "learner")) {
    return "too many learner members in cluster";
  }
  return undefined;
}

function mayRemove(
  etcd: Etcd,
  peer: SimulatedPeer,
  config: readonly RecordedMember[],
  own: RecordedMember,
): string | undefined {
  const others = votersOf(config).filter((member) => member.id !== own.id);
  const { needed } = quorumOf(others.length, 0);
  if (others.length === 0 || named(others) < needed) {
    return "re-configuration failed due to not enough started members";
  }
  if (connectedSince(etcd, peer, own.id) === undefined) return undefined;
  const active = votersOf(config).filter((member) => connected(etcd, peer, member.id)).length;
  return active - 1 < needed ? "unhealthy cluster" : undefined;
}

function mayPromote(etcd: Etcd, leader: SimulatedPeer, own: RecordedMember | undefined): string | undefined {
  if (own?.role !== "learner") return "can only promote a learner member";
  return etcd.inSync(leader, own.id)
    ? undefined
    : "can only promote a learner member which is in sync with leader";
}

async function moveLeader(
  etcd: Etcd,
  peers: readonly SimulatedPeer[],
  leader: SimulatedPeer,
  to: string,
): Promise<ShellResult> {
  if (!peers.includes(leader)) return failed("no leader endpoint given at");
  await etcd.world.time.sleep(etcd.world.random.int(20, 120));
  const heir = leader.leads ? etcd.inSync(leader, to) : undefined;
  if (heir === undefined) return failed("etcdserver: request timed out, leader transfer took too long");
  etcd.consensus.handOver(leader, heir);
  return { code: 0 };
}
