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
} from "../model/node.ts";
import { known, type Tri } from "../model/tri.ts";
import type { Surveyed } from "../playbook/contract/plugin.ts";
import { whyNotGone } from "../node/mount_proof.ts";
import { type Host, type Mark, placeOf } from "./host.ts";
import { DAMAGE_ERROR, type World } from "./world.ts";
import { readMaintenance } from "../node/maintenance_mark.ts";
import { noAnswer } from "./model.ts";
import { readRoster } from "../node/roster_line.ts";

/** Looks at a host from itself. */
export function factsOf(w: World, h: Host): NodeFacts {
  w.cluster.catchUp();
  const { peer, unit } = h;
  const place = placeOf(h.volume);
  const latch = latchOf(h.marks.get("latch"), h.marks.has("joining"));
  const started = markedPlace(h.marks.get("started"));
  const own = h.process ? answerOf(w, h) : undefined;
  const view = own && peer?.cannotLog && !peer.leads ? { ...own, durable: "no" as const } : own;
  const lastError = lastErrorOn(h);
  const facts: NodeFacts = {
    node: h.name,
    reached: true,
    trouble: undefined,
    unit: {
      load: unit.loaded ? "loaded" : "not-found",
      active: peer?.ready || (h.process && !w.cluster.notifies) ? "active" : unit.active,
      enabled: !unit.loaded ? "" : unit.enabled ? "enabled" : "disabled",
      restarts: h.restarts,
      result: unit.result,
      mainPid: h.process ? 1 : undefined,
    },
    process: known(h.process),
    aside: h.volume.aside.map((a) => ({
      path: a.path,
      at: a.at,
      clusterId: a.disk.clusterId,
      memberId: a.disk.memberId,
      ...(w.cluster.namesMembers ? { named: true as const } : {}),
    })),
    data: dataOf(w, h, view, latch, started, place),
    ...(lastError === undefined ? {} : { lastError }),
    ...(h.process &&
      { activity: { run: String(h.turn), workBytes: workOf(w, h), ...h.suspended && { stopped: true } } }),
    latch,
    ...h.machineId !== undefined && {
      machine: { id: h.machineId, disks: [{ ...place, mount: h.volume.mount }], attached: [] },
      addresses: { all: [h.node.address], named: [] },
    },
    intent: intentOf(h.marks.get("intent")),
    started,
    ...(h.marks.has("joining") ? { joining: true as const } : {}),
    lock: lockOf(h, w.time.now),
    decider: h.marks.get("fenced")?.get("decider"),
    fenced: known(h.fence && h.marks.has("fenced") && !h.process),
    view,
    settings: w.cluster.settings(h),
    details: w.cluster.details(h),
    installed: w.cluster.installed(h),
    missing: [],
    boot: String(h.boots),
    ...maintenanceOn(w, h),
    ...h.marks.has("accepted") && { acceptance: Number(h.marks.get("accepted")?.get("serial")) },
    clockOffsetMs: h.clockMs,
    disk: { freeBytes: h.full ? 0 : 1e11, totalBytes: 2e11, readOnly: false },
    notices: [],
  };
  return w.cluster.amend?.(h, facts) ?? facts;
}

const answerOf = (w: World, h: Host): ServiceView =>
  h.suspended ? { ...noAnswer, local: "unknown", trouble: "it did not answer in time" } : w.cluster.view(h);

/** A process moves a megabyte a second while it loads or fetches data. One whose start hangs moves nothing. */
const workOf = ({ time }: World, { peer, loadedAt }: Host): number =>
  loadedAt === Infinity ? 0 : 1000 * Math.min(time.now, Math.max(loadedAt, peer?.fetchedAt ?? 0, 0));

function maintenanceOn(w: World, h: Host): Pick<NodeFacts, "maintenanceMark"> {
  const mark = h.marks.get("maintenance");
  if (mark === undefined) return {};
  const out = [...mark].map(([key, value]) => `${key}=${value}\n`).join("");
  const nowMs = 1_700_000_000_000 + w.time.now + h.clockMs;
  return { maintenanceMark: readMaintenance({ code: 0, out, err: "" }, nowMs) };
}

/** The journal is only read while the unit has failed. */
const lastErrorOn = (h: Host): string | undefined => h.unit.active === "failed" ? h.lastError : undefined;

function lockOf({ lockLine: line }: Host, now: number): NodeFacts["lock"] {
  if (line === "") return { line, freeMs: Infinity };
  const since = /^free (\S+)/.exec(line)?.[1];
  return since === undefined ? "held" : { line, freeMs: now - Number(since) };
}

function dataOf(
  w: World,
  h: Host,
  view: ServiceView | undefined,
  latch: Latch | "none",
  started: DataPlace | "none",
  place: DataPlace,
): DataFacts {
  const { disk } = h.volume;
  const bare = (state: "empty" | "blank", identity: Identity | "none"): DataFacts => {
    const was = latch === "none" ? started : latch;
    // A mark that names another disk at the same place is older than this one.
    const attached = [h.own.fsUuid, h.volume.fsUuid];
    const found = { ...place, attached, isNewer: true, sameBoot: false, holdsMark: false };
    const why = was === "none" ? undefined : whyNotGone(was, found);
    return why === undefined ? { state, identity, place } : { state: "unknown", identity, place, why };
  };
  if (disk === undefined) return bare("empty", "none");
  const identity = disk.damage?.nameless ? undefined : w.cluster.identity(h, view);
  const isLatchedHere = latch !== "none" && latch.mount === place.mount;
  const isFound = disk.damage?.proof === "check";
  if (!h.process && (isFound || lastErrorOn(h) === DAMAGE_ERROR)) {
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
  if ((!h.process || w.cluster.isImpostor?.(h)) && w.cluster.blank(disk)) {
    return bare("blank", { clusterId, memberId });
  }
  const fencedSo = h.fence && !h.process && h.marks.get("fenced")?.get("pristine") === memberId;
  // Nobody has written to a package's default here; what does not run tells that by its log, unless it was latched.
  const unwritten = !h.process && latch === "none";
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
  return {
    ...place,
    ...roster && { roster },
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

/** How far the log on a host goes, and which of these silent hosts answer it (S19). */
export function surveyOf(w: World, h: Host, silent: readonly HostNode[]): Surveyed {
  w.cluster.catchUp();
  const { disk } = h.volume;
  const { log, damage } = disk ?? {};
  const members = disk === undefined || damage !== undefined ? undefined : w.cluster.stored(h, disk);
  const answers = (n: HostNode) =>
    [...w.cluster.peers].some((p) =>
      p.host === n.name && p.listensAt <= w.time.now && w.connects(h.name, n.name)
    );
  return {
    // The damage may be in the log, or only in the data beside it.
    log: log === undefined
      ? "none"
      : damage?.nameless || damage?.proof === "check"
      ? "unknown"
      : { term: BigInt(log.term), index: BigInt(log.index) },
    ...(members === undefined || members.length === 0 ? {} : { members }),
    answering: silent.filter(answers).map((n) => n.name),
    ready: h.next?.clusterId ?? "none",
  };
}

/** What the members on these hosts say of others that could not be asked themselves. */
export function peersOf(
  w: World,
  members: readonly RecordedMember[],
  from: readonly HostNode[],
): Readonly<Record<string, Tri>> {
  return Object.fromEntries(members.map((m) => {
    const peer = [...w.cluster.peers].find((p) => p.id === m.id && !p.disk.pristine);
    const answers = peer !== undefined && peer.ready &&
      (peer.leads || w.cluster.leaderOf(peer) !== undefined);
    if (from.length === 0) return [m.id, "unknown"];
    return [m.id, known(answers && from.some((n) => w.connects(n.name, peer.host)))];
  }));
}
