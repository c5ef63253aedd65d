/**
 * Surveys monitors that have lost their quorum (S19): the last version in each store, and whether something still listens
 * on hosts that the management node cannot reach.
 *
 * @module
 */
import {
  type Asked,
  askHosts,
  hostsProbed,
  noLogEnd,
  outputOf,
  readyIn,
  type Survey,
  type Surveyed,
} from "quorate";
import type { CephMonOptions } from "../options.ts";
import { membersIn } from "../check/mon_status.ts";
import { readOsdMaps } from "./osd_maps.ts";

/** The exit code of `ceph_is_whole` for a store with a corrupt table. */
const STORE_DAMAGED = 3;

/** `LAST_COMMIT 0`, or `LAST_COMMIT 1 PROPOSAL` if the store has accepted one more write. */
const LOG_END_LINE = /^(\d+) (?:0|1 (\d+))\n$/;

export const monitorSurvey = (options: CephMonOptions): Survey => {
  const ports = [options.port, options.legacyPort].filter((port) => port !== 0);
  return {
    ask: (_, silent, isConfirmed) =>
      [
        'ask log 0 ceph_log_end "$dir" &',
        'ask map 0 ceph_stored_map "$dir" &',
        'ask whole 0 ceph_is_whole "$dir" &',
        'ask stored-osds 0 ceph_stored_osds "$dir" &',
        `ask local-osds 0 ceph_local_osds ${isConfirmed ? "all" : "running"} &`,
        'ask ready 0 quorate_ready "$dir" ceph_disk_id &',
        ...askHosts(silent, ports),
        "wait",
      ].join("\n"),
    read: (asks, silent) => ({
      ...logOf(asks.log),
      ...storedMembers(asks.map),
      ...(asks.whole?.code === STORE_DAMAGED ? { gap: CORRUPT } : {}),
      details: readOsdMaps(asks),
      ready: readyIn(asks.ready),
      ...hostsProbed(asks, silent),
    }),
  };
};

const CORRUPT =
  "this store has a corrupt table, and cannot be used for a recovery; choose another node with --from";

/**
 * Reads the members from the store's own map, because an operator may have changed the map since the latches
 * were written.
 */
function storedMembers(asked: Asked | undefined): Pick<Surveyed, "members"> {
  const members = membersIn(outputOf(asked) ?? "");
  return members.length === 0 ? {} : { members };
}

/**
 * The multiplier that ranks stores: a store's position is its last commit times this value, plus its accepted
 * 64-bit proposal number.
 */
const PROPOSALS = 2n ** 65n;

/**
 * Ranks a store. Paxos has one write in progress at a time. A store that has committed that write is ahead of
 * a store that has only accepted it, which is ahead of a store without it. Of two accepted writes the later
 * proposal wins, as in Ceph, because the earlier proposal may have reached no majority.
 */
function logOf(asked: Asked | undefined): Pick<Surveyed, "log" | "revision" | "complete" | "why"> {
  const [, last, proposal] = LOG_END_LINE.exec(outputOf(asked) ?? "") ?? [];
  if (last === undefined) return noLogEnd(asked, "the last commit in the monitor's store cannot be read");
  const more = proposal === undefined ? "" : `, and one more accepted (proposal ${proposal})`;
  const accepted = proposal === undefined ? 0n : BigInt(proposal) + 1n;
  return {
    // Count the store even if it is not the store in the latch, because it may be the newest of all.
    complete: true,
    log: { term: 0n, index: BigInt(last) * PROPOSALS + accepted, called: `version ${last}${more}` },
    revision: BigInt(last),
  };
}
