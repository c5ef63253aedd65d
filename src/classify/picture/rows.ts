/**
 * The rows of the table in `contradictions.ts`. Each states two facts, and what the operator has to find out. A fact
 * that is unknown contradicts nothing.
 *
 * @module
 */
import type { AdviceText } from "../../model/advice/advice_text.ts";
import { advise } from "../../model/advice/advise.ts";
import { conditionOf } from "../../model/facts/member_process.ts";
import type { Identity, NodeFacts } from "../../model/facts/node.ts";
import {
  type Member,
  memberOn,
  memberText,
  neverStarted,
  type Observation,
  voters,
} from "../../model/facts/observation.ts";
import { below, parseVersion } from "../../playbook/formats/version.ts";
import type { Input } from "../input.ts";

export type Picture = Pick<Input, "seen" | "target"> & { readonly judge: Pick<Input["judge"], "oldestPeer"> };

/** `nodes` are those about which nothing can be concluded. */
interface Disagreement {
  readonly nodes: readonly string[];
  readonly evidence: string;
  readonly unblock: AdviceText;
}

/** `nodes`: the facts of the nodes to test. */
export type FactCheck = (picture: Picture, nodes: readonly NodeFacts[]) => readonly Disagreement[];

/**
 * The process on a member's host has that member's ids. If the unit runs another cluster, S3 reports that, or a repair
 * replaces the package's default instance. So this is about a process that the unit has not started.
 */
export const processIsMember: FactCheck = ({ seen }, nodes) =>
  nodes.flatMap((facts) => {
    const { node, process, unit, view, data } = facts;
    const own = view?.identity ?? data.identity;
    const isOutsideUnit = process === "yes" && (unit.active === "inactive" || unit.active === "failed");
    if (!isOutsideUnit || typeof own === "string") return [];
    const isAlone = view?.members?.length === 1 || data.state === "pristine";
    const member = memberOn(seen, node);
    // Without a list, only a lone process is known to be the odd one.
    const expected = member ? otherMember(seen, member, own) : isAlone && otherCluster(seen, node, own);
    if (!expected) return [];
    return {
      nodes: [node],
      evidence: `${expected}. But the process on ${node}, which no unit of the service runs, is ` +
        `${isAlone ? "a cluster of its own: " : ""}member ${own.memberId} of cluster ${own.clusterId}`,
      unblock: advise(
        { findOut: `whether any client needs the process on ${node}` },
        { if: "none does", stop: "it" },
        "and",
        { keep: ["it", "from ever starting again"] },
      ),
    };
  });

function otherMember({ clusterId }: Observation, member: Member, own: Identity): string | undefined {
  if (own.clusterId === clusterId && own.memberId === member.id) return undefined;
  const state = neverStarted(member) ? ", which has never started" : "";
  return `the member list of cluster ${clusterId} has member ${member.id} on ${member.node}${state}`;
}

function otherCluster({ nodes }: Observation, node: string, own: Identity): string | undefined {
  const others = Object.values(nodes).flatMap(({ node: name, data: { state, identity } }) =>
    name !== node && state === "present" && typeof identity === "object" ? { name, ...identity } : []
  );
  const [clusterId, ...further] = new Set(others.map(({ clusterId }) => clusterId));
  if (clusterId === undefined || clusterId === own.clusterId || further.length > 0) return undefined;
  return `the data on ${others.map(({ name }) => name).join(", ")} belongs to cluster ${clusterId}`;
}

/** The ports of a member belong to its unit. Otherwise the member may run in another unit, on other data. */
export const portsAreOwn: FactCheck = ({ seen, target }, nodes) => {
  const found = nodes.flatMap((facts) => {
    const { node, process, connections, addresses } = facts;
    const host = target.desired.find(({ name }) => name === node);
    if (process !== "no" || host === undefined) return [];
    // A proxy may have the port at another address, such as loopback.
    const isInTheWay = (address: string): boolean =>
      ["0.0.0.0", "::", host.address, ...addresses?.named ?? []].includes(address);
    const isMember = seen.state !== "held" || memberOn(seen, node) !== undefined;
    const holder = isMember ? connections?.listeners?.find(({ address }) => isInTheWay(address)) : undefined;
    return holder === undefined ? [] : [{ node, unit: facts.unit.name ?? "its unit", ...holder }];
  });
  return [...Map.groupBy(found, ({ port, program }) => `${port} ${program}`).values()].flatMap(
    ([first, ...others]) => {
      if (first === undefined) return [];
      const { port, program, pid } = first;
      const unit = others.every((other) => other.unit === first.unit) ? first.unit : "the configured unit";
      const names = [first, ...others].map(({ node }) => node);
      return {
        nodes: names,
        evidence: `on ${names.join(", ")}, ${unit} runs no member, but ${program}` +
          `${others.length === 0 ? ` (process ${pid})` : ""} listens on the member's port ${port}`,
        unblock: advise(
          { findOut: `whether ${program} on ${names.join(", ")} is the member` },
          { if: "it is", set: "the option `unit` to the unit that runs it" },
          "otherwise",
          { free: `port ${port}` },
        ),
      };
    },
  );
};

/** The versions of the members can work together. A healthy cluster has shown that they do. */
export const versionsMix: FactCheck = ({ seen, target, judge }, nodes) => {
  const isHeld = seen.state === "held";
  if (isHeld && seen.members.every(({ health }) => health === "healthy")) return [];
  // While the cluster serves, the rules test the version of a stopped member before its start.
  const takesPart = (facts: NodeFacts): boolean =>
    isHeld
      ? memberOn(seen, facts.node) !== undefined && conditionOf(facts) !== "stopped"
      : target.desired.some(({ name }) => name === facts.node);
  const members = nodes.filter((facts) =>
    takesPart(facts) && (facts.data.state === "present" || facts.data.state === "damaged")
  ).map(({ node, view, installed }) => ({ node, version: view?.version ?? installed ?? "" }));
  const on = (found: typeof members): string =>
    [...Map.groupBy(found, ({ version }) => version)].map(([version, same]) =>
      `${version} on ${same.map(({ node }) => node).join(", ")}`
    ).join(", and ");
  for (const { version } of members) {
    const oldest = judge.oldestPeer?.(version);
    const tooOld = members.filter((other) => isBelow(other.version, oldest));
    if (tooOld.length === 0) continue;
    const newer = members.filter((other) => other.version === version);
    return [{
      nodes: [...newer, ...tooOld].map(({ node }) => node),
      evidence: `the version ${
        on(newer)
      } works only with members of ${oldest} or later, but the cluster has ${on(tooOld)}`,
      unblock: advise(
        { decide: "which versions the members should run, and install them" },
        ".",
        {
          note: `a member that has run ${version} may have written data that an earlier version cannot read`,
        },
      ),
    }];
  }
  return [];
};

function isBelow(first: string, second: string | undefined): boolean {
  const [one, other] = [parseVersion(first), parseVersion(second)];
  return one !== undefined && other !== undefined && below(one, other);
}

/** A cluster that commits has a majority of its listed voters running. */
export const majorityRuns: FactCheck = ({ seen }) => {
  // A read proves too little: a leader may answer it under a lease, seconds after its majority has gone.
  const commits = seen.members.some(({ health, node = "" }) =>
    health === "healthy" && seen.nodes[node]?.view?.durable === "yes"
  );
  if (seen.state !== "held" || !commits) return [];
  const isMissing = ({ health, node = "" }: Member): boolean => {
    const facts = seen.nodes[node];
    return health === "unhealthy" && (!facts?.reached || facts.process === "no");
  };
  const missing = voters(seen).filter(isMissing);
  const running = voters(seen).filter((voter) => !isMissing(voter));
  if (running.length >= seen.quorum.needed) return [];
  const names = missing.map(memberText).join(", ");
  return [{
    nodes: missing.flatMap(({ node }) => node ?? []),
    evidence:
      `the cluster commits, which takes ${seen.quorum.needed} of its ${seen.quorum.voters} listed voters. ` +
      `But Quorate finds only ${running.map(memberText).join(", ")} running, and not ${names}`,
    unblock: advise(
      { findOut: `whether ${names} run where Quorate cannot see them` },
      { if: "they do not", note: "the member list is not the one by which the cluster votes" },
      ".",
      { doNot: ["restart", "a running member, or change the members, until you know"] },
    ),
  }];
};
