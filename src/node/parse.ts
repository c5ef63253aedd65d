/**
 * Parses the output of a node check into the facts of one service. A missing or incomplete answer is unknown, and never a
 * default that a rule could take for proof (S24).
 *
 * @module
 */
import type { AdviceText } from "../model/advice/advice_text.ts";
import { advise } from "../model/advice/advise.ts";
import type { Reply } from "../model/io/fleet.ts";
import type {
  DataFacts,
  HostNode,
  Latch,
  NodeFacts,
  Notice,
  ServiceView,
  UnitFacts,
} from "../model/facts/node.ts";
import { withoutSecrets } from "../model/settings/settings.ts";
import { notTri, type Tri } from "../model/facts/tri.ts";
import type { Asked, Asks, NodeReading, Service } from "../playbook/contract/plugin.ts";
import { placedOn } from "../playbook/contract/placement.ts";
import type { UnitReading } from "../playbook/contract/supervisor.ts";
import { systemd } from "../supervisors/systemd/mod.ts";
import { readAcceptance } from "./acceptance_mark.ts";
import { readApproval } from "./approval_mark.ts";
import { readActivity } from "./activity.ts";
import { checkTimeoutMs, tools } from "./check.ts";
import { clockNotices, diskNotices, memoryNotices, offsetOf, readDisk, type Sent } from "./disk_and_clock.ts";
import { placeOf } from "./data_place.ts";
import { dataOf } from "./data_state.ts";
import { readAsides } from "./set_aside_data.ts";
import { type Document, readDocument } from "./document.ts";
import { readForeignUnits } from "./foreign_unit.ts";
import { nextStartNotices, pathsToJudge, readMisplaced } from "./misplaced_data.ts";
import { guardNotices, lacksGuard } from "./guard.ts";
import { hiddenUnitNotices } from "./hidden_unit.ts";
import { readHostAddresses } from "./host_addresses.ts";
import { readJoinRecord } from "./join_mark.ts";
import { fatalLineOf, shortened, withExit, withoutExitLogs } from "./last_error.ts";
import { type Fence, readFence, readIntent, readLatch, readStarted } from "./marks.ts";
import { readTaskChecks } from "./task_checks.ts";
import { readMaintenance } from "./maintenance_mark.ts";
import { otherEndpointNotices } from "./other_endpoint.ts";
import { readConnections } from "./connections.ts";
import { readMachine } from "./machine.ts";
import { withoutRoot } from "./without_root.ts";

/** The facts from a finished check. Incomplete output counts as no answer. */
export function readCheck(stdout: Uint8Array, of: Service, node: HostNode, clock: Sent): NodeFacts {
  const service = placedOn(of, node);
  const document = readDocument(stdout);
  const answers = document?.services.get(service.name);
  if (document === undefined || answers === undefined) {
    const unblock = advise({ check: "what the login shell on the node prints" }, "and", { again: true });
    return { ...unknownFacts(node, "the check came back incomplete", unblock), heard: true };
  }
  const changedSinceExit = answers["changed-since-exit"]?.out.trim();
  const asks = withTime(changedSinceExit ? withoutExitLogs(answers) : answers, document.timeMs);
  const byPlugin = service.read(asks, node);
  const started = readStarted(asks.started);
  const fence = readFence(asks.fenced);
  const reading = (service.supervisor ?? systemd).read(asks);
  const unit = reading.facts;
  const hasInterruptedFence =
    (isFenceOfUnit(fence, reading, service) || asks["stopped-dependents"] !== undefined) &&
    unit.active === "active";
  const latch = outdatedBy(readLatch(asks.latch), service, asks, byPlugin, hasInterruptedFence);
  const process = processOf(asks.pids, unit);
  const disk = readDisk(asks, service);
  const connections = readConnections(asks, unit.name);
  const unwritable = disk?.readOnly ? undefined : asks.unwritable?.out;
  const clockOffsetMs = offsetOf(document, clock);
  const exit = changedSinceExit
    ? `${reading.exit ?? "it exited"}, before ${changedSinceExit} was changed`
    : reading.exit;
  const failure = process === "no" ? readExitCause(asks, service, byPlugin, exit) : NO_EXIT_CAUSE;
  const { damage, lastError, isSuspected } = failure;
  const data = dataOf(
    asks,
    {
      ...byPlugin,
      ...pathsToJudge(asks, byPlugin, service),
      damage: damage === undefined ? undefined : shortened(damage),
    },
    service,
    { latch, started, fence, process },
    bootedMs(document),
  );
  const machine = readMachine(asks, data.place, latch);
  const facts: NodeFacts = {
    node: node.name,
    reached: true,
    trouble: undefined,
    unit,
    process,
    aside: readAsides(asks.aside, service, asks["aside-times"]),
    data: data.state === "damaged" && isSuspected ? { ...data, suspected: true } : data,
    ...byPlugin.statedIds?.[0] && { statedIds: byPlugin.statedIds },
    ...(lastError === undefined ? {} : { lastError: shortened(lastError) }),
    ...changedSinceExit && { changedSinceExit },
    ...(process === "yes" && readActivity(asks, service, document)),
    ...(byPlugin.staleAddress === undefined ? {} : { staleAddress: byPlugin.staleAddress }),
    ...byPlugin.startsAtNewAddress && { startsAtNewAddress: true },
    ...readHostAddresses(asks),
    ...readForeignUnits(asks),
    ...readMisplaced(asks, byPlugin, service, { latch, data }),
    ...connections && { connections },
    ...byPlugin.impostor && { impostor: byPlugin.impostor },
    ...byPlugin.volatile && { volatile: byPlugin.volatile },
    ...byPlugin.otherTool && { otherTool: byPlugin.otherTool },
    ...byPlugin.toolsPending && { toolsPending: true },
    latch,
    ...machine && { machine },
    ...byPlugin.newName !== undefined && { newName: byPlugin.newName },
    intent: readIntent(asks.intent),
    started,
    fenced: fencedOf(asks, fence, reading, service, process),
    ...(typeof fence === "string" || fence.decider === undefined ? {} : { decider: fence.decider }),
    ...typeof fence !== "string" && fence.provisioning && { provisioning: true },
    ...(byPlugin.joining === true ? { joining: true as const } : {}),
    ...(byPlugin.sharesProcess === true ? { sharesProcess: true as const } : {}),
    ...byPlugin.tookOver && { tookOver: byPlugin.tookOver },
    lock: lockOf(asks.lock, document.begunMs),
    view: asks.exited === undefined ? byPlugin.view : byPlugin.view && ofExited(byPlugin.view),
    ...byPlugin.storedFingerprints && { storedFingerprints: byPlugin.storedFingerprints },
    ...byPlugin.newestLog && { newestLog: byPlugin.newestLog },
    ...byPlugin.storedPositions && { storedPositions: byPlugin.storedPositions },
    ...byPlugin.unshared && { unshared: byPlugin.unshared },
    ...byPlugin.logEnd && { logEnd: byPlugin.logEnd },
    ...byPlugin.storedMembers && { storedMembers: byPlugin.storedMembers },
    settings: byPlugin.settings,
    ...process === "yes" && runningSettings(service, byPlugin),
    ...(byPlugin.details && { details: byPlugin.details }),
    installed: byPlugin.installed,
    ...readTaskChecks(asks),
    ...readAcceptance(asks.acceptance?.out),
    ...readApproval(asks.approval?.out),
    ...(asks.pause && { pauseMark: asks.pause.code === 0 ? asks.pause.out : "" }),
    ...readJoinRecord(asks.witnesses?.out),
    ...(asks.maintenance && { maintenanceMark: readMaintenance(asks.maintenance, document.timeMs) }),
    ...(asks["no-room"] && { noRoomIn: asks["no-room"].out }),
    ...(unwritable && { unwritable }),
    ...(asks.shutdown && { shutdownScheduled: true }),
    ...(asks.rebooting && { rebootPending: true }),
    missing: missingOf(document, service, data),
    clockOffsetMs,
    disk,
    notices: [
      ...byPlugin.notices,
      ...otherEndpointNotices(asks),
      ...guardNotices(asks),
      ...nextStartNotices(asks, byPlugin, service, { latch, data }),
      ...hiddenUnitNotices(asks),
      ...memoryNotices(asks, service),
      ...diskNotices(disk),
      ...unwritable ? [unwritableNotice(unwritable)] : [],
      ...clockNotices(clockOffsetMs, clock, document.tookMs),
    ],
  };
  return asks.rights === undefined ? facts : withoutRoot(facts);
}

/** Why a member has no process. */
interface ExitCause {
  readonly damage?: string | undefined;
  readonly lastError?: string | undefined;
  /** True if any damage to the data is only suspected, and still needs proof. */
  readonly isSuspected: boolean;
}

const NO_EXIT_CAUSE: ExitCause = { isSuspected: true };

/** Finds out why the member has exited. The plugin's findings take precedence over the fatal line of the last log. */
function readExitCause(
  asks: Asks,
  service: Service,
  byPlugin: NodeReading,
  exit: string | undefined,
): ExitCause {
  const fatal = fatalLineOf(service, asks["last-log"]?.out ?? "");
  const damage = byPlugin.damage ?? (fatal?.damaged ? fatal.line : undefined);
  const isOnlyLogged = damage === fatal?.line || damage === byPlugin.lastError;
  return {
    damage,
    lastError: withExit(damage ?? byPlugin.lastError ?? fatal?.line, exit),
    isSuspected: !fatal?.lostWrites && isOnlyLogged,
  };
}

/** Resets the health signals of a process that has exited since it answered, because they no longer prove anything. */
const ofExited = (view: ServiceView): ServiceView => ({
  ...view,
  linearizable: "unknown",
  local: "unknown",
  durable: "unknown",
  trouble: "its process exited during the check",
});

const unwritableNotice = (dir: string): Notice => ({
  code: "disk",
  certainty: "proven",
  text:
    `the member cannot write to ${dir}, so it fails at its next election or restart: correct the owner and the permissions of that directory and its files, or the mount or attribute that makes it read-only`,
});

/**
 * The programs that this service needs and the node lacks. One script checks all services of the node, so programs that
 * only another service needs are ignored.
 */
function missingOf(
  { missing }: Document,
  { programs, brings = [], supervisor = systemd }: Service,
  data: DataFacts,
): readonly string[] {
  const joins = data.state === "empty" || data.state === "pristine" || data.state === "blank";
  // `brings` lists the programs that a join installs. A node that will join may lack all of them, but not just some.
  const installedByJoin = joins && brings.every((program) => missing.includes(program)) ? brings : [];
  const needed = [
    ...tools,
    ...supervisor.programs,
    ...programs.filter((program) => !installedByJoin.includes(program)),
  ];
  return missing.filter((program) => needed.includes(program));
}

/** When the node was booted, by its own clock. */
const bootedMs = ({ timeMs, begunMs }: Document): number | undefined =>
  timeMs === undefined || begunMs === undefined ? undefined : timeMs - begunMs;

/** Adds the node's time to the answers, because a plugin has no clock of its own. */
const withTime = (asks: Asks, ms: number | undefined): Asks =>
  ms === undefined ? asks : { time: { code: 0, out: String(ms), err: "" }, ...asks };

/** The answers of a script from `askScript`. Undefined if its output is incomplete. */
export const readAsks = (stdout: Uint8Array, service: Service): Asks | undefined =>
  readDocument(stdout)?.services.get(service.name);

export const timeoutText = (timeoutMs: number): string =>
  `the check timed out at its limit of ${Math.round(timeoutMs / 1000)} s`;

/** The facts of a node whose check returned no document. Everything about it is unknown (S4, S24). */
export function unreached(node: HostNode, reply: Reply, timeoutMs = checkTimeoutMs): NodeFacts {
  const again = advise({ check: "the node's load and disks" }, { note: "the next run tries again" });
  switch (reply.kind) {
    case "unreachable":
      return { ...unknownFacts(node, "", again), trouble: reply.trouble };
    case "timedOut":
      return { ...unknownFacts(node, timeoutText(timeoutMs), again), heard: true };
    case "lost":
      return {
        ...unknownFacts(node, `the connection went away during the check: ${reply.detail}`, again),
        heard: true,
      };
    case "exited": {
      const lastError = new TextDecoder().decode(reply.stderr).trim().split("\n").at(-1) ?? "";
      return {
        ...unknownFacts(
          node,
          `the check ended with ${reply.code}${lastError === "" ? "" : `: ${lastError}`}`,
          again,
        ),
        heard: true,
      };
    }
  }
}

const unknownFacts = (node: HostNode, detail: string, unblock: AdviceText): NodeFacts => ({
  node: node.name,
  reached: false,
  trouble: { code: "unreachable", detail, unblock },
  unit: systemd.read({}).facts,
  process: "unknown",
  data: { state: "unknown", identity: "unknown", place: undefined, why: "the node was not seen" },
  aside: [],
  latch: "unknown",
  intent: "unknown",
  started: "unknown",
  fenced: "unknown",
  lock: "unknown",
  view: undefined,
  settings: undefined,
  installed: undefined,
  missing: [],
  clockOffsetMs: undefined,
  disk: undefined,
  notices: [],
});

// ---- unit and process --------------------------------------------------------------------------------------------

/**
 * Whether a process of the service runs. The unit's main process counts whatever its name is, because it may be a
 * wrapper.
 */
function processOf(pids: Asked | undefined, unit: UnitFacts): Tri {
  if (unit.mainPid !== undefined) return "yes";
  if (pids === undefined || !/^(\d+\n)*$/.test(pids.out)) return "unknown";
  if (pids.out !== "") return "yes";
  return pids.code === 0 && unit.active !== "unknown" ? "no" : "unknown";
}

/**
 * Marks a latch that has to be written again, for example because the log has moved. Writing it also removes an
 * interrupted fence, installs the start guard, and starts the dependent units that a fence has stopped.
 */
function outdatedBy(
  latch: Latch | "none" | "unknown",
  { logDir }: Service,
  asks: Asks,
  { latchOutdated }: NodeReading,
  hasInterruptedFence: boolean,
): typeof latch {
  if (typeof latch === "string") return latch;
  const isMoved = latch.log?.dataPath !== (logDir && placeOf(asks, "log-")?.dataPath);
  return isMoved || latchOutdated || hasInterruptedFence || lacksGuard(asks)
    ? { ...latch, outdated: true }
    : latch;
}

type Fenced = Fence | "none" | "unknown";

/**
 * Whether the node is fenced. The mark alone is not enough: somebody may have removed the drop-in, or systemd may not
 * have read it yet.
 */
function fencedOf(asks: Asks, fence: Fenced, reading: UnitReading, service: Service, process: Tri): Tri {
  if (fence === "none") return "no";
  const dropIn = asks.fence?.code;
  if (fence === "unknown" || (dropIn !== 0 && dropIn !== 1)) return "unknown";
  if (dropIn === 1 || !isFenceOfUnit(fence, reading, service) || reading.ignoresFence) return "no";
  return notTri(process);
}

/**
 * Whether the mark `fenced` is about this unit. Quorate writes the unit's real name, but a stored mark may have the
 * alias from the config.
 */
const isFenceOfUnit = (fence: Fenced, { id }: UnitReading, service: Service): boolean =>
  typeof fence !== "string" && [service.unit, id].includes(fence.unit);

/**
 * Parses the node's lock file. A released lock contains `free UPTIME HOLDER`, with the uptime in hundredths of a
 * second.
 */
function lockOf(asked: Asked | undefined, begunMs: number | undefined): NodeFacts["lock"] {
  if (asked?.code !== 0 || begunMs === undefined || asked.out === "") return "unknown";
  if (asked.out === "none") return { line: "", freeMs: Infinity };
  const since = /^free (\d+) /.exec(asked.out)?.[1];
  return since === undefined ? "held" : { line: asked.out, freeMs: begunMs - 10 * Number(since) };
}

function runningSettings(
  { settingsTable }: Partial<Pick<Service, "settingsTable">>,
  { running }: NodeReading,
): Pick<NodeFacts, "running" | "hasUnreadSettings"> {
  if (running !== undefined) return { running: withoutSecrets(running) };
  return settingsTable === undefined ? {} : { hasUnreadSettings: true };
}
