/**
 * Decides when a static ensemble may stop serving for the restarts that a new list needs (`options.allowPause`).
 *
 * Take the servers 1, 2 and 3, and let the host of server 2 be lost. No restart is possible without a pause, unless another server
 * votes as 2. That is not safe, because the lost host cannot be fenced: if it returned, 1 and the old 2 could elect one leader,
 * and 3 and the new 2 another. So the id is not used again, and the list changes twice: 1,2,3 to 1,3, and then to 1,3,4.
 *
 * A pause gives up availability only. Safety rests on the following, none of which assumes that server 2 stays down:
 *
 * 1. Each change adds or removes one server, so any majorities of its two lists share a server (`shareQuorum`). There is one
 *    leader at most, and it has every acknowledged write, whichever list each server has read at its last start. A manager that is
 *    killed, or a host that reboots, only changes which server has which of the two lists.
 * 2. The second change begins only when 1 and 3 both serve with the list 1,3 (`unfinished`, `finishRoll`). A leader has synchronized
 *    both by then, so both have the writes that were acknowledged with the vote of server 2.
 * 3. From then on, server 2 is alone with the list 1,2,3. The others do not vote for a server that their list lacks, and do not
 *    count its acknowledgements (`FastLeaderElection.validVoter`, `QuorumMaj`). If it returns, it can follow but never lead, and
 *    `retire` fences it. It must not have an even older list, which former members could still share (`hasTheList`).
 * 4. `/quorate` records each list before the first zoo.cfg changes, so the next run finishes the same change.
 *
 * @module
 */
import {
  type Drift,
  type HostNode,
  type Member,
  type Observation,
  quorumOf,
  type Settings,
  voters,
} from "quorate";
import { LEADER_SERVES, turnsClientsAway } from "../check/dedicated_leader.ts";
import { detailsOf } from "../details.ts";
import { runsDedicated } from "../limiting_settings.ts";
import { WORDS } from "../manual_advice.ts";
import type { ZooKeeperOptions } from "../options.ts";
import { hasNoneToSpare } from "../restart_advice.ts";
import { growsAgain, idsIn, runningLists, SERVERS, serving, vacated } from "./server_list.ts";

interface Situation {
  readonly seen: Observation;
  readonly nodes: readonly HostNode[];
  readonly options: ZooKeeperOptions;
}

/**
 * Whether the next list can take effect only with a pause of the service. `leaving` is the dead member that
 * this list lacks. All other voters must serve, because otherwise a repair may make the pause unnecessary. A
 * new server that takes over a vacated id may also make it unnecessary.
 */
function needsPause({ seen, nodes, options }: Situation, leaving?: Member): boolean {
  const staying = voters(seen).filter((m) => m.id !== leaving?.id);
  if (staying.length < 2 || staying.some((m) => m.health !== "healthy")) return false;
  const canReuseId = leaving === undefined && vacated(seen, nodes, options) !== undefined;
  const leaverMayVote = leaving !== undefined && leaving.health !== "unhealthy";
  if (canReuseId || leaverMayVote) return false;
  const up = serving(seen);
  return [staying.map((m) => m.id), ...runningLists(seen).map(idsIn)]
    .some((ids) => quorumOf(ids.length, ids.filter((id) => up.has(id)).length).margin < 1);
}

/** Whether the servers get the next list even though the service stops during their restarts. */
export const pauses = (situation: Situation, leaving?: Member): boolean =>
  growsAgain(situation.seen) || (situation.options.allowPause === true && needsPause(situation, leaving));

/** Whether the service pauses for a list with one more server, once all servers have the recorded list. */
export const pausesToGrow = (situation: Situation): boolean =>
  growsAgain(situation.seen) || (voters(situation.seen).length === 2 && pauses(situation));

/**
 * Marks the drift of a member that may be corrected with a pause: a new list, or a setting without which no list can be
 * changed. Other settings wait, because a server that did not start with them would take the quorum with it. Without a
 * pause, the same settings do not wait for a stable service (S30) if they finish or permit a repair.
 */
export function withPause(drift: Drift, member: Member, situation: Situation): Drift {
  const { seen, options } = situation;
  const settings = toReportList(drift, member, situation);
  const isNeeded = Object.keys(settings).length > 0;
  const mayPause = growsAgain(seen) || (options.allowPause && hasNoneToSpare(seen));
  if (isNeeded && mayPause) return { settings, mayStop: true };
  const list = drift.settings[SERVERS];
  if (list !== undefined) {
    // The change that finishes a list writes nothing else, so other settings follow in a change of their own.
    return {
      ...drift,
      settings: { [SERVERS]: list },
      ...pauses(situation) ? { mayStop: true } : { repairs: true },
    };
  }
  const hasFailedServer = voters(seen).some((m) => m.health === "unhealthy" && !m.maintenance);
  return isNeeded && hasFailedServer ? { settings, repairs: true } : drift;
}

/** The part of a drift that makes a server report its list: the word `conf`, and taking clients as the leader. */
function toReportList({ settings }: Drift, member: Member, { seen, options }: Situation): Settings {
  const facts = seen.nodes[member.node ?? ""];
  if (options.membership !== "static" || member.health !== "healthy" || facts === undefined) return {};
  return Object.fromEntries(
    Object.entries(settings).filter(([key, value]) =>
      key === WORDS
        ? detailsOf(facts).running === undefined
        : key === LEADER_SERVES && !turnsClientsAway(value) && runsDedicated(facts)
    ),
  );
}
