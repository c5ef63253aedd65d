/**
 * A follower whose first synchronization takes longer than `initLimit`. The leader then gives up, and the next election starts it again.
 *
 * A follower stores a leader's epoch as `acceptedEpoch` before the synchronization, and as `currentEpoch` after it. Other faults
 * interrupt a synchronization too, but they end the connection to the leader early.
 *
 * @module
 */
import { type Asks, type NodeReading, type Notice, outputOf } from "quorate";

/** Follower.followLeader, since ZooKeeper 3.6. */
const DISCONNECTED = /Was connected for (\d+)ms\. Sync state: (true|false)/g;

export function slowSyncNotices(asks: Asks, settings: NodeReading["settings"]): readonly Notice[] {
  const [, accepted, current] = /^(\d+) (\d+)$/m.exec(outputOf(asks.epochs) ?? "") ?? [];
  // 3000 ms is ZooKeeperServer.DEFAULT_TICK_TIME.
  const ticks = Number(settings?.initLimit);
  const limitMs = ticks * Number(settings?.tickTime ?? 3000);
  if (asks.syncs === undefined || !(Number(accepted) > Number(current) && limitMs > 0)) return [];
  const log = `${asks["running-files"]?.out ?? ""}\n${asks["running-log"]?.out ?? ""}`;
  const [, lastedMs, synced] = [...log.matchAll(DISCONNECTED)].at(-1) ?? [];
  // The leader's time starts a little before the connection.
  const timedOut = synced === "false" && Number(lastedMs) >= 0.8 * limitMs;
  const repeats = asks.syncs.out !== "" && Number(accepted) - Number(current) > 1 &&
    Number(outputOf(asks["sync-age"])) * 1000 > 2 * limitMs;
  // Without a new epoch, the leader is gone, and the log is about the past.
  const isRecent = Number(outputOf(asks["epoch-age"])) * 1000 < 3 * limitMs + 60_000;
  return !isRecent || !(timedOut || repeats) ? [] : [{
    code: "unit",
    certainty: "probable",
    text:
      `a leader is elected, but this server does not finish synchronizing with it within initLimit (${ticks} ticks, ${
        limitMs / 1000
      } s), and then starts over`,
    cure:
      `the synchronization needs more time. Set initLimit=${
        ticks * 10
      } in the zoo.cfg of every server, and restart those that ` +
      `do not serve. Set initLimit: "${ticks * 10}" under options.settings too, or apply reverts it`,
  }];
}
