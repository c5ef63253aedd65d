/**
 * Turns `standaloneEnabled` off before a dynamic ensemble shrinks to one voter. With ZooKeeper's default, the leader rejects
 * such a list (`PrepRequestProcessor`), and any voter may lead by then. Two voters cannot spare a restart, so all servers are
 * restarted before the first removal.
 *
 * @module
 */
import {
  advise,
  type Change,
  type NeededSettings,
  type NodeFacts,
  type Observation,
  type Refusal,
  voters,
} from "quorate";
import { isTrue } from "./check/member_list.ts";
import { detailsOf } from "./details.ts";
import { runningVoters, setInEachFile, settingRefusal, shrinksToOne } from "./limiting_settings.ts";
import { isStatic, type ZooKeeperOptions } from "./options.ts";

const STANDALONE = "standaloneEnabled";

/** A Java flag cannot set this key. */
const isOnInFile = ({ settings }: NodeFacts): boolean => isTrue(settings?.[STANDALONE] ?? "true");

/** The servers that may reject the last removal. An interrupted run may have written the key without the restart. */
function rejectingServers(
  options: ZooKeeperOptions,
  change: Change,
  seen: Observation,
): readonly NodeFacts[] {
  if (isStatic(options) || !shrinksToOne(change, seen)) return [];
  const isRestartOpen = (facts: NodeFacts): boolean =>
    mayRestart(options, seen) && detailsOf(facts).restartDue === true;
  return runningVoters(seen).filter((facts) => isOnInFile(facts) || isRestartOpen(facts));
}

const canSpareOne = (seen: Observation): boolean => seen.quorum.healthy > seen.quorum.needed;
const mayRestart = (options: ZooKeeperOptions, seen: Observation): boolean =>
  options.configureMembers && canSpareOne(seen);

export function standaloneOffNeededBy(
  options: ZooKeeperOptions,
  change: Change,
  seen: Observation,
): readonly NeededSettings[] {
  const nodes = rejectingServers(options, change, seen).map(({ node }) => node);
  return voters(seen).filter(({ node = "" }) => nodes.includes(node)).map((member) => ({
    member,
    settings: { [STANDALONE]: "false" },
    why: `the ensemble can shrink to one voter only with ${STANDALONE}=false`,
  }));
}

/** Refuses the first removal if Quorate cannot make those restarts (S22). */
export function standaloneForbids(
  options: ZooKeeperOptions,
  change: Change,
  seen: Observation,
): Refusal | undefined {
  const node = rejectingServers(options, change, seen)[0]?.node;
  if (node === undefined || mayRestart(options, seen)) return undefined;
  const evidence = `${node} runs without ${STANDALONE}=false, so ZooKeeper would reject a list of one voter`;
  if (canSpareOne(seen)) {
    return settingRefusal(node, STANDALONE, evidence, setInEachFile(STANDALONE, "false"));
  }
  return settingRefusal(node, STANDALONE, `${evidence}, and the quorum cannot spare a restart`, {
    unblock: advise({ set: "`members:` to three working nodes" }, "and", { run: "quorate apply" }, {
      note: "the ensemble can shrink after that",
    }),
  });
}
