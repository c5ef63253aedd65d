/**
 * Finds the ordinary events that will need an operator under a generated config. Each event is imagined on the adopted
 * cluster, and judged by the finders and rules of `apply`. Pure.
 *
 * @module
 */
import { choose } from "../../classify/choose.ts";
import { findRepairs } from "../../classify/repairs/crashed_or_wiped.ts";
import { due, type Finding, hostNode, type Input } from "../../classify/input.ts";
import { removal, replacement } from "../../classify/membership/removal.ts";
import { judgeAdvice } from "../../classify/advice/manual_advice.ts";
import type { HostNode, NodeFacts } from "../../model/facts/node.ts";
import { type Member, type Observation, voters } from "../../model/facts/observation.ts";
import { needsOperator, preconditionsOf, type Refusal } from "../../model/problems/refusal.ts";
import { project } from "../../playbook/projection.ts";
import { afterFailure, lostHost, stopped, wiped } from "../readiness/failures.ts";
import { imagine } from "../../classify/imagine.ts";

/** Events that wait for an operator for the same reason. */
export interface ManualEvents {
  readonly events: readonly string[];
  /** What the wait costs. */
  readonly cost: string;
  /** The obstacle. Omitted if `fix` is a line of the config. */
  readonly why?: string;
  /** What lets Quorate handle these events. Omitted if nothing does. */
  readonly fix?: string;
}

/** The member that an event happens to. */
interface Subject {
  readonly member: Member;
  readonly node: HostNode;
  readonly facts: NodeFacts;
}

interface OrdinaryEvent {
  readonly name: string;
  /** The facts of the member's node after the event. Omitted if nothing fails. */
  readonly failure?: (subject: Subject) => NodeFacts;
  /** The node also loses its certificates. */
  readonly losesFiles?: true;
  /** What `apply` would try. `member` is in its state after the event. */
  readonly findings: (input: Input, member: Member, newHost: HostNode) => readonly Finding[];
}

/** The address of the imagined new host is reserved for documentation (RFC 5737). Nothing connects to it. */
const NEW_HOST = { name: "NEW", address: "192.0.2.1" } as const;
const SMALLEST_SAFE_SIZE = 3;

const reinstalled = ({ facts }: Subject): NodeFacts => ({
  ...wiped(facts),
  latch: "none",
  started: "none",
  intent: "none",
});

const replace: OrdinaryEvent["findings"] = (input, member, newHost) => [replacement(input, member, newHost)];

const EVENTS: readonly OrdinaryEvent[] = [
  { name: "a process crashes", failure: ({ facts }) => stopped(facts), findings: findRepairs },
  { name: "a member loses its data", failure: ({ facts }) => wiped(facts), findings: findRepairs },
  { name: "a host is reinstalled", failure: reinstalled, losesFiles: true, findings: findRepairs },
  { name: "you replace a lost host", failure: ({ node }) => lostHost(node), findings: replace },
  { name: "you replace a healthy host", findings: replace },
  { name: "you add a member", findings: (_input, _member, node) => [due({ case: "add", node })] },
  {
    name: "you remove a member",
    findings: (input, member) =>
      voters(input.seen).length > SMALLEST_SAFE_SIZE ? [removal(input, member)] : [],
  },
];

/** Returns nothing while a member is unhealthy, because the present fault would then be the obstacle to every event. */
export function manualEvents(present: Input): readonly ManualEvents[] {
  const { seen, target } = present;
  const isHealthy = seen.state === "held" && seen.conflicts.length === 0 &&
    seen.members.every(({ role, health }) =>
      role === "observer" || (role === "voter" && health === "healthy")
    );
  if (!isHealthy || target.policy.readOnly !== undefined) return [];
  const input = imagine({ ...present, seen: afterFirstApply(seen), memory: { attempts: {} } });
  const member = voters(seen).find(({ leader }) => !leader) ?? voters(seen)[0];
  const node = hostNode(input, member?.node);
  const facts = node && input.seen.nodes[node.name];
  if (member === undefined || node === undefined || facts === undefined) return [];

  const found = EVENTS.flatMap((event) => judge(input, event, { member, node, facts }) ?? []);
  const groups = Map.groupBy(found, ({ cost, why, fix }) => JSON.stringify([cost, fix ?? why]));
  return [...groups.values()].flatMap((same) =>
    same.slice(0, 1).map((first) => ({ ...first, events: same.flatMap(({ events }) => events) }))
  );
}

const afterFirstApply = (seen: Observation): Observation =>
  voters(seen).reduce((all, { node = "" }) => project(all, { does: "latches", node }), seen);

function judge(adopted: Input, event: OrdinaryEvent, subject: Subject): ManualEvents | undefined {
  const events = [event.name];
  const seen = event.failure ? afterFailure(adopted.seen, [event.failure(subject)]) : adopted.seen;
  if (seen.state !== "held") {
    return { events, cost: "the service is down until the member is back", fix: "run at least 3 members" };
  }
  const newHost = { ...subject.node, ...NEW_HOST };
  const input = withNewHost({ ...adopted, seen }, newHost, subject);
  const member = seen.members.find(({ id }) => id === subject.member.id) ?? subject.member;
  const verdict = choose(input, event.findings(input, member, newHost));
  const obstacles = verdict.kind === "refused" ? verdict.refusals.filter(isLasting) : [];
  // The first refusal may only describe the event, so prefer one that the config can lift.
  const obstacle = obstacles.find(setsConfig) ?? obstacles.at(-1);
  const cost = event.failure === undefined ? "the change is refused" : degraded(seen);
  if (obstacle !== undefined) return { events, cost, ...adviceOn(judgeAdvice(input, obstacle)) };
  const lost = event.losesFiles && lostCertificates(input);
  return lost && { events, cost, ...lost };
}

/** Without a signer, Quorate cannot replace the certificates that a host has lost. */
function lostCertificates({ judge: { certificates } }: Input): Pick<ManualEvents, "why" | "fix"> | undefined {
  const [leaf] = certificates?.leaves ?? [];
  if (leaf === undefined || certificates?.issue !== undefined) return undefined;
  return {
    why: `the host then lacks its certificates, such as ${leaf.cert}, and Quorate has no CA to issue them`,
    fix: "let the tool that installs the host copy them, or let Quorate issue them (docs/certificates.md)",
  };
}

/** Adds a host that has the same software as the member's, and neither data nor settings. */
function withNewHost(input: Input, host: HostNode, subject: Subject): Input {
  const { seen, target } = input;
  const facts = { ...reinstalled(subject), node: host.name, settings: {}, details: undefined };
  return {
    ...input,
    target: { ...target, nodes: [...target.nodes, host] },
    seen: { ...seen, nodes: { ...seen.nodes, [host.name]: facts } },
  };
}

/** Objections to the new host itself do not count, because the operator chooses and prepares that host. */
function isLasting(refusal: Refusal): boolean {
  const { reason } = refusal;
  const isAboutNewHost = reason !== undefined && "node" in reason && reason.node === NEW_HOST.name;
  return needsOperator(refusal) && !isAboutNewHost;
}

const setsConfig = ({ remedies = [] }: Refusal): boolean => remedies.some((remedy) => remedy.do === "set");

function degraded({ quorum: { margin } }: Observation): string {
  const tolerance = margin < 1 ? "no further failure" : `only ${margin} more`;
  return `the member stays down until you act, and the service tolerates ${tolerance}`;
}

function adviceOn(refusal: Refusal): Pick<ManualEvents, "why" | "fix"> {
  const fix = refusal.firstStep ?? refusal.unblock;
  if (setsConfig(refusal)) return { fix };
  // Other advice is meant for the day of the event. Today it could discard the data of a healthy member.
  const isAboutSettings = preconditionsOf(refusal).some(({ kind }) =>
    kind === "configured" || kind === "hostSetting"
  );
  return { why: refusal.evidence, ...isAboutSettings && { fix } };
}
