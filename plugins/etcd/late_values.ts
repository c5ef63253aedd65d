/**
 * Values that are computed from the latest observation, right before a step runs.
 *
 * @module
 */
import { type HostNode, type Member, memberById, nextLeader, type Observation } from "quorate";
import { type EtcdOptions, memberName } from "./options.ts";

/** The key `urls:ID` gives that member's peer URLs. */
export const URLS = "urls:";

/** The key `initialCluster:NODE=NAME` gives the initial cluster for a member that rejoins under its former name. */
export const NAMED = "initialCluster:";

export function namesFor(key: string, options: EtcdOptions | undefined): (node: string) => string {
  const [returning, name = ""] = key.slice(NAMED.length).split("=");
  return (node) => {
    if (node === returning) return name;
    return options === undefined ? node : memberName(node, options);
  };
}

/**
 * Returns a derived value, or undefined while it does not exist yet. Only a member list from a linearizable
 * read counts (S2).
 */
export function derive(
  key: string,
  seen: Observation,
  desired: readonly HostNode[],
  options?: EtcdOptions,
): string | undefined {
  if (seen.state !== "held") return undefined;
  if (key.startsWith(URLS)) return memberById(seen, key.slice(URLS.length))?.peerUrls.join(",");
  switch (key.split(":", 1)[0]) {
    case "initialCluster":
      return initialCluster(seen, namesFor(key, options));
    case "heir":
      return nextLeader(seen, desired)?.id;
    default:
      return undefined;
  }
}

/**
 * Builds the initial cluster from all recorded members (S12). A member that has never started has no name,
 * and gets its node's name. etcd merges entries with the same name, but compares only addresses. So a member
 * that has another node's name is listed by its id.
 */
function initialCluster(seen: Observation, nameOn: (node: string) => string): string | undefined {
  const hasNameOfOtherNode = (member: Member): boolean =>
    Object.keys(seen.nodes).some((node) => node !== member.node && nameOn(node) === member.name);
  const listedName = (member: Member): string | undefined => {
    if (member.name === "") return member.node && nameOn(member.node);
    return hasNameOfOtherNode(member) ? member.id : member.name;
  };
  const named = seen.members.map((member) => ({ name: listedName(member), urls: member.peerUrls }));
  if (named.some((m) => m.name === undefined)) return undefined;
  return named.flatMap((m) => m.urls.map((url) => `${m.name}=${url}`)).sort().join(",");
}
