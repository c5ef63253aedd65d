/**
 * Probes answered from one observation. Pure: what only a command on a node can tell comes in as an answer.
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
} from "../../model/observation.ts";
import { allTri, anyTri, known, notTri, type Tri } from "../../model/tri.ts";
import { failedWriteProbes } from "../../model/write_probe.ts";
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
      if (seen.state !== "held") return seen.state === "unknown" ? "unknown" : "no";
      if (probe.writes && failedWriteProbes(seen).length > 0) return "unknown";
      return known(!probe.writes || seen.quorum.healthy >= seen.quorum.needed);
    case "settled":
      return allTri([
        ...probe.well.flatMap((of) => [factOf("voter", of, seen), factOf("healthy", of, seen)]),
        seen.state === "held" ? known(seen.members.some((m) => m.leader)) : "no",
        // Who was well and is gone was removed; who is still recorded has to be well again.
        ...probe.before.map((id) => memberById(seen, id)).map((m) => m === undefined ? "yes" : health(m)),
      ]);
    case "command":
      return answers.get(probe) ?? "unknown";
    case "not":
      return notTri(evaluate(probe.probe, seen, answers));
    case "all":
      return allTri(probe.probes.map((p) => evaluate(p, seen, answers)));
    case "any":
      return anyTri(probe.probes.map((p) => evaluate(p, seen, answers)));
  }
}

const health = (member: Member): Tri =>
  member.health === "healthy" ? "yes" : member.health === "unhealthy" ? "no" : "unknown";

/** The facts that come from the service's record. The others come from the node. */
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
  const m = "node" in of ? memberOn(seen, of.node) : memberById(seen, of.member);
  const node = "node" in of ? of.node : m?.node;
  if (!isOfMember(fact)) return node === undefined ? "unknown" : nodeFact(fact, node, m, seen);
  // Without a quorum the record is evidence only (S2): nothing about members is proven, either way.
  if (seen.state !== "held") return "unknown";
  return m === undefined ? "no" : OF_MEMBER[fact](m);
}

function nodeFact(
  fact: Exclude<FactName, keyof typeof OF_MEMBER>,
  node: string,
  m: Member | undefined,
  seen: Observation,
): Tri {
  const f = seen.nodes[node];
  if (f === undefined || !f.reached) return "unknown";
  switch (fact) {
    case "running":
      return f.process;
    case "up":
      return f.process === "yes" && f.unit.active === "activating" ? "no" : f.process;
    case "dataEmpty":
      return f.data.state === "unknown" ? "unknown" : known(f.data.state === "empty");
    case "dataBlank":
      return f.data.state === "unknown" ? "unknown" : known(f.data.state === "blank");
    case "dataPristine":
      return f.data.state === "unknown" ? "unknown" : known(f.data.state === "pristine");
    case "latched":
      if (f.latch === "unknown" || seen.clusterId === undefined) return "unknown";
      return known(f.latch !== "none" && m !== undefined && latchHolds(f.latch, m, seen));
    case "intended":
      return f.intent === "unknown" ? "unknown" : known(f.intent !== "none");
    case "markedStarted":
      return f.started === "unknown" ? "unknown" : known(f.started !== "none");
    case "enabled":
      return f.unit.enabled === "" ? "unknown" : known(f.unit.enabled.startsWith("enabled"));
    case "fenced":
      return allTri([f.fenced, notTri(f.process)]);
  }
}
