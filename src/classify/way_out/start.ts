/**
 * The rung `start` for a lost quorum: enough members return with their own data. Members with intact disks
 * return when their hosts do, so this comes before any new cluster.
 *
 * @module
 */
import { causesIn } from "../../model/causes.ts";
import { findCause } from "../../model/diagnosis.ts";
import type { NodeFacts } from "../../model/node.ts";
import { formerClusters } from "../../model/observation.ts";
import type { Precondition } from "../../model/precondition.ts";
import type { Reason } from "../../model/reason.ts";
import { distinct, preconditionsOf } from "../../model/refusal.ts";
import { quorate, type Remedy } from "../../model/remedy.ts";
import { systemctl } from "../../model/unit_command.ts";
import type { Way } from "../../model/way.ts";
import { full, heldByPerson, unfit } from "../../rules/node_fit.ts";
import { expiredOn } from "../../rules/reports/certificate_expiry.ts";
import { hasFailed, isMute } from "../../rules/recovery/s19_member_can_start.ts";
import { notAVoter } from "../../rules/recovery/s19_not_a_voter.ts";
import { votersOf } from "../../rules/recovery/s19_split_brain.ts";
import { isFrozen } from "../../rules/s24_unknown_quorum.ts";
import type { Input } from "../input.ts";
import { fixOwnErrors } from "./own_errors.ts";
import { lossInSameCluster } from "./loss.ts";

/** One thing that keeps a member from its vote. */
interface Obstacle {
  /** What helps. Left out: the host has to come back, or a notice has the cure. */
  readonly text?: string | undefined;
  readonly preconditions?: readonly Precondition[];
  readonly remedies?: readonly Remedy[] | undefined;
}

/** Undefined if too few members have their data. */
export function startAgain(i: Input, { missing, needed, voters }: Reason<"quorumLost">): Way | undefined {
  // Before the first latch, only the config may name the members.
  const known = votersOf(i.seen);
  const names = [...missing, ...known.length > 0 ? known : i.target.desired.map(({ name }) => name)];
  const facts = i.target.nodes.flatMap(({ name }) => names.includes(name) && i.seen.nodes[name] || []);
  // Data that differs from the node's latch has advice of its own.
  const hasNoVote = (f: NodeFacts): boolean =>
    missing.includes(f.node) && displacedOn(f) === undefined &&
    notAVoter(i.seen, f.node, voters) !== undefined;
  const hindered = facts.filter((f) => !isBeyondStart(i, f) && !hasNoVote(f))
    .map((f) => ({ node: f.node, obstacles: obstaclesOf(i, f, missing.includes(f.node)) }))
    .filter(({ obstacles }) => obstacles.length > 0);
  const sound = voters - missing.length - hindered.filter(({ node }) => !missing.includes(node)).length;
  const short = needed - sound, causes = causesIn(i.seen)?.cure;
  if (hindered.length < short) return undefined;
  const all = hindered.flatMap(({ obstacles }) => obstacles);
  const advice = hindered.flatMap(({ node, obstacles }) =>
    obstacles.flatMap(({ text }) => text === undefined ? [] : [{ node, text }])
  );
  // Without a node in the config, only a member list names it.
  const strangers = missing.flatMap((id) =>
    facts.flatMap((f) => f.view?.members ?? f.storedMembers ?? []).find((m) =>
      m.id === id && i.seen.nodes[id] === undefined
    )?.peerUrls[0] ?? []
  ).map((url) => `. Also add the host of ${url} under \`nodes:\`, so that Quorate can check it`);
  const texts = [...causes ? [causes] : [], ...merged(advice)];
  const preconditions = all.flatMap((one) => one.preconditions ?? []);
  const remedies = all.flatMap((one) => one.remedies ?? []);
  if (short > 0) {
    const how = texts.length === 0 ? "" : ` (${texts.join("; ")})`;
    const nodes = some(short, hindered.map(({ node }) => node));
    const text = `bring ${nodes} back${how}: \`quorate apply\` does the rest${strangers.join("")}`;
    return { rung: "start", loses: lossInSameCluster(i), preconditions, remedies, text };
  }
  const nodes = facts.map((f) => f.node).filter((node) => !missing.includes(node));
  const isExplained = causes !== undefined || hindered.some(({ node }) => nodes.includes(node));
  return {
    rung: "start",
    loses: lossInSameCluster(i),
    preconditions: [...preconditions, { kind: "membersConnected", nodes }],
    remedies,
    text: isExplained ? texts.join("; ") : [
      fixOwnErrors(i.seen, nodes)?.text ??
        "the members run but have no leader. They may still be loading data. If they are not, " +
          `${findCause(nodes[0] ?? "NODE")}, which also tests the network between them`,
      ...texts,
    ].join("; "),
  };
}

/** Advice that differs only in its node is given once: "enable the unit on n1, n2". */
function merged(advice: readonly { readonly node: string; readonly text: string }[]): readonly string[] {
  const PLACE = " on \0 ";
  const keyOf = ({ node, text }: (typeof advice)[number]): string => text.replace(` on ${node} `, PLACE);
  return [...Map.groupBy(advice, keyOf)].map(([key, same]) =>
    key.replace(PLACE, ` on ${[...new Set(same.map(({ node }) => node))].join(", ")} `)
  );
}

/** The node is proven to lack the data of its member. */
function isBeyondStart({ seen }: Input, { reached, data, latch }: NodeFacts): boolean {
  if (!reached || data.state === "unknown") return false;
  if (data.state !== "present") return true;
  if (typeof data.identity !== "object") return false;
  const { clusterId, memberId } = data.identity;
  return formerClusters(seen.nodes).has(clusterId) ||
    (typeof latch === "object" && latch.memberId !== memberId && latch.clusterId !== clusterId);
}

/** The latched member, if the data has another id. Only the id may have been changed, or two disks were swapped. */
const displacedOn = ({ data: { identity }, latch }: NodeFacts): string | undefined =>
  typeof identity === "object" && typeof latch === "object" && latch.memberId !== identity.memberId
    ? latch.memberId
    : undefined;

/** All that keeps this member from its vote. `isMissing`: it does not run, and `apply` does not start it. */
function obstaclesOf(i: Input, f: NodeFacts, isMissing: boolean): readonly Obstacle[] {
  const { node, staleAddress: address, decider } = f, n = { name: node };
  const hostUp = (node: string): readonly Precondition[] => [{ kind: "hostUp", node }];
  if (!f.reached) {
    const isOff = f.trouble === undefined || f.trouble.code === "unreachable";
    return [{ text: isOff ? undefined : f.trouble?.unblock, preconditions: hostUp(node) }];
  }
  const found: Obstacle[] = [], displaced = displacedOn(f);
  // A plugin that knows the cause has said what helps.
  const unlessCured = (text: string) => f.notices.some(({ cure }) => cure !== undefined) ? undefined : text;
  for (
    const r of distinct([unfit(n, f), full(n, f), isMissing ? heldByPerson(n, f, "stopped") : undefined])
  ) {
    if (r.reason?.kind === "inMaintenance") {
      const text = `end the maintenance with \`quorate maintain ${node} --done\``;
      found.push({ text, remedies: [quorate("maintain", node, "--done")] });
    } else {
      const [remedy] = r.remedies ?? [];
      const text = remedy?.do === "unit"
        ? `${remedy.verb} the unit on ${node} with ${systemctl(remedy.verb, f.unit)}`
        : r.unblock;
      found.push({ text, preconditions: preconditionsOf(r), remedies: r.remedies });
    }
  }
  if (displaced !== undefined) {
    const text = unlessCured(`give ${node} the data of member ${displaced} again`);
    found.push({ text, preconditions: [{ kind: "dataMounted", node }] });
  }
  if (isMissing && (f.data.state === "unknown" || typeof f.data.identity === "string")) {
    const isThere = f.data.unreadable || f.data.state === "present";
    found.push({
      text: isThere ? `make the data on ${node} readable` : `mount the data disk of ${node}`,
      preconditions: [isThere ? { kind: "readable", node, what: "data" } : { kind: "dataMounted", node }],
    });
  }
  if (address !== undefined) {
    const text = `give ${node} its former address ${address}`;
    found.push({ text, preconditions: [{ kind: "hasAddress", node, address }] });
  }
  const paths = expiredOn(f);
  if (paths.length > 0) {
    const text = `renew the certificates that have expired on ${node}: ${paths.join(", ")}`;
    found.push({ text, preconditions: [{ kind: "certificateValid", node, paths }] });
  }
  if (isMissing && decider !== undefined && i.seen.nodes[decider]?.reached !== true) {
    found.push({ text: `bring ${decider} back`, preconditions: hostUp(decider) });
  }
  if (isFrozen(f)) {
    const text = `restart the frozen process on ${node} with ${systemctl("restart", f.unit)}`;
    found.push({ text, remedies: [{ do: "unit", node, verb: "restart" }] });
  }
  if (found.length > 0) return found;
  if (isMissing || hasFailed(f)) {
    const text = unlessCured(`${findCause(node)}, and fix it`);
    return [{ text, preconditions: [{ kind: "serviceWorks", node }] }];
  }
  return !isMute(f) || f.unit.active === "activating" ? [] : [{
    text: `find out why the service on ${node} does not answer (\`quorate explain ${node}\`), and restart it`,
    remedies: [{ do: "unit", node, verb: "restart" }],
  }];
}

/** "n2 or n3", "n2 and n3", "2 of n2, n3, n4". */
export const some = (n: number, names: readonly string[]): string =>
  n === names.length ? names.join(" and ") : n === 1 ? names.join(" or ") : `${n} of ${names.join(", ")}`;
