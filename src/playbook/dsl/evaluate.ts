/**
 * Answers probes from one observation. It does no I/O, so the caller supplies the results of commands.
 *
 * @module
 */
import {
  latchHolds,
  type Member,
  memberById,
  memberOn,
  neverStarted,
  type Observation,
} from "../../model/facts/observation.ts";
import { holdsQuorumWithout } from "../../model/quorum/quorum_without.ts";
import { allTri, anyTri, known, notTri, type Tri } from "../../model/facts/tri.ts";
import { failedWriteProbes } from "../../model/facts/write_probe.ts";
import type { Subject } from "./command.ts";
import type { FactName, Probe } from "./probe.ts";

export type CommandProbe = Extract<Probe, { readonly ask: "command" }>;

/** The questions in a probe that only a command can answer. */
export function commandsOf(probe: Probe): readonly CommandProbe[] {
  switch (probe.ask) {
    case "command":
      return [probe];
    case "not":
      return commandsOf(probe.probe);
    case "all":
    case "any":
      return probe.probes.flatMap(commandsOf);
    default:
      return [];
  }
}

/** Answers a probe; a command whose answer is not given is unknown. */
export function evaluate(
  probe: Probe,
  seen: Observation,
  answers: ReadonlyMap<CommandProbe, Tri> = new Map(),
): Tri {
  switch (probe.ask) {
    case "fact":
      return factOf(probe.fact, probe.of, seen);
    case "setting": {
      const { settings, details = {} } = seen.nodes[probe.node] ?? {};
      if (settings === undefined) return "unknown";
      return known((settings[probe.key] ?? Reflect.get(details, probe.key)) === probe.is);
    }
    case "quorum":
      if (probe.without !== undefined) return holdsQuorumWithout(seen, probe.without);
      if (seen.state !== "held") return seen.state === "unknown" ? "unknown" : "no";
      if (probe.writes && failedWriteProbes(seen).length > 0) return "unknown";
      return known(!probe.writes || seen.quorum.healthy >= seen.quorum.needed);
    case "settled":
      return allTri([
        ...probe.well.flatMap((of) => [factOf("voter", of, seen), factOf("healthy", of, seen)]),
        seen.state === "held" ? known(seen.members.some((member) => member.leader)) : "no",
        // A member that was healthy must be healthy again, unless it was removed.
        ...probe.before.flatMap((id) => memberById(seen, id) ?? []).map(health),
      ]);
    case "command":
      return answers.get(probe) ?? "unknown";
    case "not":
      return notTri(evaluate(probe.probe, seen, answers));
    case "all":
      return allTri(probe.probes.map((part) => evaluate(part, seen, answers)));
    case "any":
      return anyTri(probe.probes.map((part) => evaluate(part, seen, answers)));
  }
}

function health(member: Member): Tri {
  if (member.health === "healthy") return "yes";
  return member.health === "unhealthy" ? "no" : "unknown";
}

/** The facts that come from the member list. All other facts come from the node. */
const OF_MEMBER = {
  recorded: (): Tri => "yes",
  started: (member: Member) => known(!neverStarted(member)),
  voter: (member: Member) => known(member.role === "voter"),
  learner: (member: Member) => known(member.role === "learner"),
  leader: (member: Member) => known(member.leader),
  healthy: health,
  caughtUp: (member: Member): Tri => member.role === "learner" ? member.caughtUp : "no",
} as const;
const isOfMember = (fact: FactName): fact is keyof typeof OF_MEMBER => Object.hasOwn(OF_MEMBER, fact);

function factOf(fact: FactName, of: Subject, seen: Observation): Tri {
  const member = "node" in of ? memberOn(seen, of.node) : memberById(seen, of.member);
  const node = "node" in of ? of.node : member?.node;
  if (!isOfMember(fact)) return node === undefined ? "unknown" : nodeFact(fact, node, member, seen);
  // S2: without a quorum, the member list proves nothing.
  if (seen.state !== "held") return "unknown";
  return member === undefined ? "no" : OF_MEMBER[fact](member);
}

function nodeFact(
  fact: Exclude<FactName, keyof typeof OF_MEMBER>,
  node: string,
  member: Member | undefined,
  seen: Observation,
): Tri {
  const facts = seen.nodes[node];
  if (facts === undefined || !facts.reached) return "unknown";
  switch (fact) {
    case "running":
      return facts.process;
    case "up":
      return facts.process === "yes" && facts.unit.active === "activating" ? "no" : facts.process;
    case "dataEmpty":
      return facts.data.state === "unknown" ? "unknown" : known(facts.data.state === "empty");
    case "dataBlank":
      return facts.data.state === "unknown" ? "unknown" : known(facts.data.state === "blank");
    case "dataPristine":
      return facts.data.state === "unknown" ? "unknown" : known(facts.data.state === "pristine");
    case "latched":
      if (facts.latch === "unknown" || seen.clusterId === undefined) return "unknown";
      return known(facts.latch !== "none" && member !== undefined && latchHolds(facts.latch, member, seen));
    case "intended":
      return facts.intent === "unknown" ? "unknown" : known(facts.intent !== "none");
    case "markedStarted":
      return facts.started === "unknown" ? "unknown" : known(facts.started !== "none");
    case "enabled":
      return facts.unit.enabled === "" ? "unknown" : known(facts.unit.enabled.startsWith("enabled"));
    case "fenced":
      return allTri([facts.fenced, notTri(facts.process)]);
  }
}
