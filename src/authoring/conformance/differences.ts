/**
 * Where an observation differs from the one that `project()` predicts of a step's declared effect.
 *
 * Compared, for every node that can be reached:
 * - the unit: loaded or not, enabled or not, on (active, or on the way there) or off; whether a process is alive;
 * - the data: present, empty or pristine, where it lies, and whose it is where the prediction names that;
 * - the marks: latch with its voters, intent, started, fenced;
 * - the version of the installed program, where another one was installed;
 *
 * and, while a quorum is held, for every member (by its node): that it is recorded, its role, its peer URLs, that it is
 * healthy where that is predicted, and after a hand-over that the one who led does not.
 *
 * By nature not predictable, and not compared: ids that the service draws, terms, indexes, times, versions, pids and
 * counters; who leads, which every election may change; the process of a member that was removed, which ends itself when it hears of it;
 * the URLs of a member that is only now registered; what a service says of itself while it
 * starts; that a member which is predicted to be down is not (the rules count a
 * new voter as down until it is seen to serve, S6); settings, which an effect does not name; and members while no
 * quorum is held, whose list is evidence only.
 *
 * @module
 */
import type { NodeFacts } from "../../model/node.ts";
import type { Member, Observation } from "../../model/observation.ts";
import type { Effect } from "../../playbook/dsl/effect.ts";

export interface Difference {
  /** E.g. `n1.latch`. */
  readonly field: string;
  /** The parts of `field`. A member has the name of its node, if it has one. */
  readonly about: "node" | "member" | "cluster";
  readonly name: string;
  readonly fact: string;
  readonly predicted: unknown;
  readonly observed: unknown;
}

/** All differences; `effect`: what was done, where it says that something of the above cannot be told. */
export function differences(
  predicted: Observation,
  observed: Observation,
  effect?: Effect,
): readonly Difference[] {
  const leaving = effect?.does === "removes"
    ? Object.values(observed.nodes).find((f) => idOf(f) === effect.member)?.node
    : undefined;
  const nodes = Object.values(predicted.nodes).flatMap((p): readonly Difference[] => {
    const o = observed.nodes[p.node];
    if (o === undefined || !o.reached || !p.reached) return [];
    const installs = effect?.does === "configures" && effect.node === p.node && effect.program !== undefined;
    return [
      ...compare("node", p.node, nodeFields(p, p.node === leaving), nodeFields(o, p.node === leaving)),
      ...(installs ? compare("node", p.node, { installed: p.installed }, { installed: o.installed }) : []),
    ];
  });
  // Who the members of a stopped cluster are is not known before it runs.
  if (predicted.state !== "held" || predicted.members.length === 0) return nodes;
  if (observed.state !== "held") {
    return [...nodes, {
      field: "state",
      about: "cluster",
      name: "",
      fact: "state",
      predicted: predicted.state,
      observed: observed.state,
    }];
  }
  const nameOf = (member: Member) => member.node ?? member.id;
  const names = new Set([...predicted.members, ...observed.members].map(nameOf));
  const members = [...names].flatMap((name): readonly Difference[] => {
    const [p, o] = [predicted, observed].map((seen) => seen.members.find((m) => nameOf(m) === name));
    const led = effect?.does === "movesLeaderFrom" && p?.id === effect.member;
    return compare("member", name, memberFields(p, p, led), memberFields(o, p, led));
  });
  return [...nodes, ...members];
}

const idOf = (facts: NodeFacts): string | undefined =>
  typeof facts.data.identity === "string" ? undefined : facts.data.identity.memberId;

type Fields = Readonly<Record<string, unknown>>;
/** A value that a prediction leaves open: a plan's `<id of n4>`, or whose data it will be. */
const isOpen = (value: unknown): boolean =>
  value === "unknown" || (typeof value === "string" && value.startsWith("<"));

function compare(
  about: "node" | "member",
  name: string,
  predicted: Fields,
  observed: Fields,
): readonly Difference[] {
  const of = about === "node" ? name : `member ${name}`;
  return Object.keys({ ...predicted, ...observed }).flatMap((key) => {
    const [p, o] = [predicted[key], observed[key]];
    return isOpen(p) || p === o
      ? []
      : [{ field: `${of}.${key}`, about, name, fact: key, predicted: p, observed: o }];
  });
}

function nodeFields(facts: NodeFacts, leaving: boolean): Fields {
  const { data, latch, intent, started } = facts;
  const on = facts.unit.active === "active" || facts.unit.active === "activating" ? "on" : "off";
  return {
    "unit.load": facts.unit.load,
    "unit.enabled": facts.unit.enabled,
    ...(leaving ? {} : { "unit.active": on, process: facts.process, fenced: facts.fenced }),
    "data.state": data.state,
    "data.identity": typeof data.identity === "string" ? data.identity : data.identity.memberId,
    "data.place": data.place === undefined ? undefined : `${data.place.dataPath} ${data.place.fsId}`,
    ...(typeof latch === "string" ? { latch } : {
      "latch.clusterId": latch.clusterId,
      "latch.memberId": latch.memberId,
      "latch.place": `${latch.dataPath} ${latch.fsId}`,
      "latch.voters": latch.voters.toSorted().join(),
    }),
    intent: typeof intent === "string" ? intent : `${intent.token} ${intent.members.join()}`,
    started: typeof started === "string" ? started : `${started.dataPath} ${started.fsId}`,
  };
}

/** `predicted`: how much of a member can be told; `led`: it has just handed over. */
function memberFields(m: Member | undefined, predicted: Member | undefined, led: boolean): Fields {
  if (m === undefined) return { recorded: "no" };
  return {
    recorded: "yes",
    role: m.role,
    ...(predicted?.peerUrls.length ? { peerUrls: m.peerUrls.toSorted().join() } : {}),
    ...(predicted?.health === "healthy" ? { health: m.health } : {}),
    ...(led ? { leader: m.leader } : {}),
  };
}
