/**
 * What a node check finds on a simulated host: the same facts that the real one reads.
 *
 * @module
 */
import type {
  DataFacts,
  DataPlace,
  HostNode,
  Identity,
  Intent,
  Latch,
  NodeFacts,
  RecordedMember,
  ServiceView,
} from "../model/facts/node.ts";
import { type GivenSettings, type Settings, withoutSecrets } from "../model/settings/settings.ts";
import { known, type Tri } from "../model/facts/tri.ts";
import type { Surveyed } from "../playbook/contract/plugin.ts";
import { canonicalIp } from "../playbook/formats/ip_address.ts";
import { whyNotGone } from "../node/mount_proof.ts";
import { type Host, type Mark, placeOf } from "./host.ts";
import { DAMAGE_ERROR, type World } from "./world.ts";
import { readMaintenance } from "../node/maintenance_mark.ts";
import { noAnswer } from "./model.ts";
import { readAcceptance } from "../node/acceptance_mark.ts";
import { readApproval } from "../node/approval_mark.ts";
import { readHistory } from "../node/history_line.ts";
import { readJoinRecord } from "../node/join_mark.ts";
import { withOwnCluster } from "./faults/own_cluster.ts";
import { readRoster } from "../node/roster_line.ts";

/** The facts of one host, as its own node check would report them. */
export function factsOf(world: World, host: Host): NodeFacts {
  world.cluster.catchUp();
  const { peer, unit } = host;
  const place = placeOf(host.volume);
  const latch = latchOf(host.marks.get("latch"), host.marks.has("joining"));
  if (latch !== "none") world.latched.add(latch.memberId);
  const started = markedPlace(host.marks.get("started"));
  const own = host.process ? answerOf(world, host) : undefined;
  const view = own && peer?.cannotLog && !peer.leads ? { ...own, durable: "no" as const } : own;
  const lastError = lastErrorOn(host);
  const staleAddress = world.staleAddressOn(host);
  const enabled = unit.enabled ? "enabled" : "disabled";
  const facts: NodeFacts = {
    node: host.name,
    reached: true,
    trouble: undefined,
    unit: {
      load: unit.loaded ? "loaded" : "not-found",
      active: peer?.ready || (host.process && !world.cluster.notifies) ? "active" : unit.active,
      enabled: unit.loaded ? enabled : "",
      restarts: host.restarts,
      result: unit.result,
      mainPid: host.process ? 1 : undefined,
    },
    process: known(host.process),
    aside: host.volume.aside.map((aside) => ({
      path: aside.path,
      at: aside.at,
      clusterId: aside.disk.clusterId,
      memberId: aside.disk.memberId,
      ...(world.cluster.namesMembers ? { named: true as const } : {}),
    })),
    data: dataOf(world, host, view, latch, started, place),
    ...(lastError === undefined ? {} : { lastError }),
    ...(host.process &&
      {
        activity: {
          run: String(host.turn),
          workBytes: workOf(world, host),
          ...host.suspended && { stopped: true },
        },
      }),
    latch,
    ...host.machineId !== undefined && {
      machine: { id: host.machineId, disks: [{ ...place, mount: host.volume.mount }], attached: [] },
      addresses: { all: [host.node.address], named: [] },
    },
    ...addressOfName(world, host),
    ...staleAddress !== undefined && { staleAddress },
    intent: intentOf(host.marks.get("intent")),
    started,
    ...(host.marks.has("joining") ? { joining: true as const } : {}),
    lock: lockOf(host, world.time.now),
    ...host.marks.has("name") &&
      { newName: host.volume.disk?.memberId ?? host.marks.get("name")?.get("name") ?? "" },
    decider: host.marks.get("fenced")?.get("decider"),
    fenced: known(host.fence && host.marks.has("fenced") && !host.process),
    view,
    settings: world.cluster.settings(host),
    ...runningOn(world, host),
    details: world.cluster.details(host),
    installed: world.cluster.installed(host),
    missing: [],
    boot: String(host.boots),
    ...maintenanceOn(world, host),
    ...readAcceptance(textOf(host.marks.get("accepted"))),
    ...readApproval(textOf(host.marks.get("approval"))),
    ...host.marks.has("pause") && { pauseMark: textOf(host.marks.get("pause")) },
    ...readJoinRecord(textOf(host.marks.get("witnesses"))),
    ...storedPositionsOn(host),
    clockOffsetMs: host.clockMs,
    disk: { freeBytes: host.full ? 0 : 1e11, totalBytes: 2e11, readOnly: false },
    notices: [],
  };
  return withOwnCluster(world, host, world.cluster.amend?.(host, facts) ?? facts);
}

const answerOf = (world: World, host: Host): ServiceView =>
  host.suspended
    ? { ...noAnswer, local: "unknown", trouble: "it did not answer in time" }
    : world.cluster.view(host);

function runningOn({ cluster }: World, host: Host): Pick<NodeFacts, "running"> {
  const settings = host.process ? cluster.running(host) : undefined;
  return settings === undefined ? {} : { running: givenByFile(settings) };
}

/** These settings as a check reports them. */
export const givenByFile = (settings: Settings): GivenSettings =>
  withoutSecrets(
    Object.fromEntries(
      Object.entries(settings).map(([name, value]) => [name, { value, source: "its settings file" }]),
    ),
  );

/** A process moves a megabyte a second while it loads or fetches data. One whose start hangs moves nothing. */
const workOf = ({ time }: World, { peer, loadedAt }: Host): number =>
  loadedAt === Infinity ? 0 : 1000 * Math.min(time.now, Math.max(loadedAt, peer?.fetchedAt ?? 0, 0));

const textOf = (mark: Mark | undefined): string =>
  [...mark ?? []].map(([key, value]) => `${key}=${value}\n`).join("");

export const pauseMarkOn = ({ marks }: Host): string | undefined =>
  marks.has("pause") ? textOf(marks.get("pause")) : undefined;

/** A stopped member's disk shows what it has committed. Each model's view has only its own counter, so the others are ignored. */
function storedPositionsOn({ process, volume: { disk } }: Host): Pick<NodeFacts, "storedPositions"> {
  if (process || disk === undefined) return {};
  const index = String(disk.commit.index);
  return { storedPositions: [{ index }, { "Paxos version": index }] };
}

function maintenanceOn(world: World, host: Host): Pick<NodeFacts, "maintenanceMark"> {
  const mark = host.marks.get("maintenance");
  if (mark === undefined) return {};
  const nowMs = 1_700_000_000_000 + world.time.now + host.clockMs;
  return { maintenanceMark: readMaintenance({ code: 0, out: textOf(mark), err: "" }, nowMs) };
}

/** The journal is only read while the unit has failed. */
const lastErrorOn = (host: Host): string | undefined =>
  host.unit.active === "failed" ? host.lastError : undefined;

function lockOf({ lockLine: line }: Host, now: number): NodeFacts["lock"] {
  if (line === "") return { line, freeMs: Infinity };
  const since = /^free (\S+)/.exec(line)?.[1];
  return since === undefined ? "held" : { line, freeMs: now - Number(since) };
}

function dataOf(
  world: World,
  host: Host,
  view: ServiceView | undefined,
  latch: Latch | "none",
  started: DataPlace | "none",
  place: DataPlace,
): DataFacts {
  const { disk } = host.volume;
  const bare = (state: "empty" | "blank", identity: Identity | "none"): DataFacts => {
    const was = latch === "none" ? started : latch;
    // In the simulator, a mark that names another disk at the same place is always older than the present disk.
    const attached = [host.own.fsUuid, host.volume.fsUuid];
    const found = { ...place, attached, isNewer: true, sameBoot: false, holdsMark: false };
    const why = was === "none" ? undefined : whyNotGone(was, found);
    return why === undefined ? { state, identity, place } : { state: "unknown", identity, place, why };
  };
  if (disk === undefined) return bare("empty", "none");
  const identity = disk.damage?.nameless ? undefined : world.cluster.identity(host, view);
  const isLatchedHere = latch !== "none" && latch.mount === place.mount;
  const isFound = disk.damage?.proof === "check";
  if (!host.process && (isFound || lastErrorOn(host) === DAMAGE_ERROR)) {
    const whose = identity ?? (isLatchedHere ? latch : undefined);
    const ids = whose && { clusterId: whose.clusterId, memberId: whose.memberId };
    return {
      state: "damaged",
      identity: ids ?? "unknown",
      place,
      why: DAMAGE_ERROR,
      ...!isFound && { suspected: true },
    };
  }
  if (identity === undefined) {
    return {
      state: "unknown",
      identity: "unknown",
      place,
      why: disk.damage?.nameless
        ? "its ids cannot be read"
        : "of which cluster it is, is not written beside it",
      ...(isLatchedHere || (latch === "none" && started === "none") ? { unreadable: true } : {}),
    };
  }
  const { clusterId, memberId } = identity;
  if ((!host.process || world.cluster.isImpostor?.(host)) && world.cluster.blank(disk)) {
    return bare("blank", { clusterId, memberId });
  }
  const fencedSo = host.fence && !host.process && host.marks.get("fenced")?.get("pristine") === memberId;
  // No simulated client writes to a package's default data. If its process is stopped, its log proves that, unless the host
  // was latched.
  const unwritten = !host.process && latch === "none";
  const pristine = disk.pristine && (view?.pristine === "yes" || fencedSo || unwritten);
  return { state: pristine ? "pristine" : "present", identity: { clusterId, memberId }, place };
}

const markedPlace = (mark: Mark | undefined): DataPlace | "none" =>
  mark === undefined ? "none" : {
    dataPath: mark.get("dataPath") ?? "",
    fsId: mark.get("fsId") ?? "",
    mount: mark.get("mount") ?? "",
    fsUuid: mark.get("fsUuid") ?? "",
  };
function latchOf(mark: Mark | undefined, isJoining: boolean): Latch | "none" {
  const place = markedPlace(mark);
  if (mark === undefined || place === "none") return "none";
  const roster = readRoster(mark.get("roster"));
  const history = readHistory(mark.get("history"), mark.get("clusterId") ?? "");
  return {
    ...place,
    ...roster && { roster },
    ...history && { history },
    clusterId: mark.get("clusterId") ?? "",
    memberId: mark.get("memberId") ?? "",
    voters: (mark.get("voters") ?? "").split(",").filter((v) => v !== ""),
    ...(isJoining ? { outdated: true as const } : {}),
    ...(mark.has("former") ? { former: (mark.get("former") ?? "").split(",") } : {}),
  };
}
const intentOf = (mark: Mark | undefined): Intent | "none" =>
  mark === undefined
    ? "none"
    : { token: mark.get("token") ?? "", members: (mark.get("members") ?? "").split(",") };

function logEndOn({ volume: { disk } }: Host): Surveyed["log"] {
  if (disk === undefined) return "none";
  // The damage may be in the log, or only in the data beside it.
  if (disk.damage?.nameless || disk.damage?.proof === "check") return "unknown";
  return { term: BigInt(disk.log.term), index: BigInt(disk.log.index) };
}

/** The result of a survey (S19): the end of the log on a host, and which of the unreachable hosts answer that host. */
export function surveyOf(world: World, host: Host, silent: readonly HostNode[]): Surveyed {
  world.cluster.catchUp();
  const { disk } = host.volume;
  const damage = disk?.damage;
  const members = disk === undefined || damage !== undefined ? undefined : world.cluster.stored(host, disk);
  const answers = (node: HostNode) =>
    [...world.cluster.peers].some((peer) =>
      peer.host === node.name && peer.listensAt <= world.time.now && world.connects(host.name, node.name)
    );
  return {
    log: logEndOn(host),
    ...(members === undefined || members.length === 0 ? {} : { members }),
    answering: silent.filter(answers).map((node) => node.name),
    ready: host.next?.clusterId ?? "none",
  };
}

/** What the members on these hosts report about members whose own nodes cannot be reached. */
export function peersOf(
  world: World,
  members: readonly RecordedMember[],
  from: readonly HostNode[],
): Readonly<Record<string, Tri>> {
  return Object.fromEntries(members.map((member) => {
    const peer = [...world.cluster.peers].find((peer) => peer.id === member.id && !peer.disk.pristine);
    const answers = peer !== undefined && peer.ready &&
      (peer.leads || world.cluster.leaderOf(peer) !== undefined);
    if (from.length === 0) return [member.id, "unknown"];
    return [member.id, known(answers && from.some((node) => world.connects(node.name, peer.host)))];
  }));
}

/** A host name resolves to the only address of its host. */
function addressOfName(world: World, host: Host): Pick<NodeFacts, "addresses"> {
  if (canonicalIp(host.node.address) !== undefined) return {};
  const own = [`10.9.0.${[...world.hosts.values()].indexOf(host) + 1}`];
  return { addresses: { all: own, named: own } };
}
