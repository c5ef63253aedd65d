/**
 * Faults that break only Quorate's view of a node. The service and its clients notice nothing. Each fault
 * gives the facts that the real check reports for such an answer. So a garbled answer is unparsable, and
 * never a well-formed false answer.
 *
 * @module
 */
import type { Reply } from "../../../src/model/io/fleet.ts";
import type { HostNode, NodeFacts, ServiceView } from "../../../src/model/facts/node.ts";
import { readCheck, unreached } from "../../../src/node/parse.ts";
import type { Service, Surveyed } from "../../../src/playbook/contract/plugin.ts";
import { noAnswer } from "../../../src/sim/model.ts";
import type { Random } from "../../../src/sim/random.ts";
import { unreachable } from "../../../src/sim/session.ts";
import { systemd } from "../../../src/supervisors/systemd/mod.ts";

export const failures = ["missing", "refused", "late", "garbled"] as const;
export type Failure = typeof failures[number];

/**
 * The sources of facts that can fail. `queries` stands for `status`, `read` and `members` together. `peers`
 * are this node's queries about other members.
 */
export const sources = [
  "login",
  "queries",
  "status",
  "read",
  "members",
  "processes",
  "data",
  "marks",
  "disk",
  "log",
  "peers",
] as const;
export type Source = typeof sources[number];

/** How each source of facts fails on one node. */
export type Blindness = Readonly<Partial<Record<Source, Failure>>>;

export const blindnessText = (blindness: Blindness): string =>
  Object.entries(blindness).map(([source, failure]) => `${source} ${failure}`).join(", ") || "fully seen";

/** Any subset of the sources can be drawn. Failed queries are the most likely, because they hide the quorum. */
export function drawBlindness(random: Random): Blindness {
  const chance = random.pick([0, 10, 40]) ?? 0;
  const first = random.pick(random.percent(60) ? ["login", "queries", "queries", "read"] : sources);
  const failing = sources.filter((source) => source === first || random.percent(chance));
  return Object.fromEntries(failing.map((source) => [source, random.pick(failures)]));
}

/** The reply of a host that Quorate cannot log in to. Undefined if commands still run there. */
export function failedLogin(
  node: string,
  { login }: Blindness,
): Extract<Reply, { kind: "unreachable" }> | undefined {
  if (login === "missing") return unreachable(node, "no route to host");
  if (login !== "refused") return undefined;
  const trouble = {
    code: "authRefused",
    detail: "the key was refused",
    unblock: "authorize the key",
  } as const;
  return { kind: "unreachable", trouble };
}

const NO_OUTPUT = new Uint8Array();

/** The facts that Quorate gets from a node, after the view faults are applied to its true facts. */
export function blindedFacts(
  service: Service,
  node: HostNode,
  facts: NodeFacts,
  blindness: Blindness,
): NodeFacts {
  if (!facts.reached) return facts;
  if (blindness.login === "garbled") {
    return readCheck(new TextEncoder().encode('{"serv'), service, node, { sentMs: 0, receivedMs: 0 });
  }
  if (blindness.login !== undefined) {
    const late = { kind: "timedOut", stdout: NO_OUTPUT, stderr: NO_OUTPUT } as const;
    return unreached(node, failedLogin(node.name, blindness) ?? late);
  }
  let left: NodeFacts = { ...facts, view: facts.view && blindedView(facts.view, blindness) };
  if (blindness.processes) left = withoutProcesses(left);
  if (blindness.marks) left = withoutMarks(left);
  if (blindness.data) left = withoutData(left, blindness.data);
  if (blindness.data || blindness.log) left = withoutLog(left);
  return blindness.disk ? { ...left, disk: undefined } : left;
}

function blindedView(view: ServiceView, { queries, status, read, members }: Blindness): ServiceView {
  const failure = queries ?? status ?? read ?? members;
  if (failure === undefined) return view;
  // A connection to a wrong address or port is refused, just like a connection to a member that does not
  // listen yet.
  const unanswered: ServiceView = { ...noAnswer, local: failure === "refused" ? "no" : "unknown" };
  const { inQuorum: _, ...own } = view;
  const answered = read ? own : view;
  return {
    ...queries || status ? unanswered : answered,
    linearizable: queries || read ? "unknown" : view.linearizable,
    members: queries || members ? undefined : view.members,
    ...read && { durable: "unknown" },
    pristine: "unknown",
    trouble: `the answer is ${failure}`,
  };
}

const withoutProcesses = ({ activity: _activity, lastError: _error, ...facts }: NodeFacts): NodeFacts => ({
  ...facts,
  unit: systemd.read({}).facts,
  process: "unknown",
  fenced: facts.fenced === "no" ? "no" : "unknown",
});

/** Only the marks prove that an empty directory is the member's own, and not a mount point. */
const withoutMarks = (facts: NodeFacts): NodeFacts => ({
  ...facts,
  latch: "unknown",
  intent: "unknown",
  started: "unknown",
  fenced: "unknown",
  decider: undefined,
  data: ["empty", "blank"].includes(facts.data.state) ? { ...facts.data, state: "unknown" } : facts.data,
});

const withoutData = (facts: NodeFacts, failure: Failure): NodeFacts => ({
  ...facts,
  data: {
    state: "unknown",
    identity: "unknown",
    place: facts.data.place,
    why: `the answer is ${failure}`,
    ...failure !== "late" && facts.latch !== "unknown" && { unreadable: true },
  },
});

const withoutLog = (
  { logEnd: _end, newestLog: _newest, storedMembers: _members, storedFingerprints: _prints, ...facts }:
    NodeFacts,
): NodeFacts => facts;

/**
 * What a node reports before a recovery, if simulated faults keep it from reading its data or its log, or from
 * reaching its peers.
 */
export function blindedSurvey(surveyed: Surveyed, { data, log, peers }: Blindness): Surveyed {
  const answering = peers ? [] : surveyed.answering;
  const failure = data ?? log;
  if (failure === undefined) return { ...surveyed, answering };
  return { log: "unknown", why: `the answer is ${failure}`, answering, ready: surveyed.ready ?? "none" };
}
