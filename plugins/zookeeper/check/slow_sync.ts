/**
 * A follower whose first synchronization takes longer than `initLimit`. The leader then gives up, and the next election starts it again.
 *
 * A follower stores a leader's epoch as `acceptedEpoch` before the synchronization, and as `currentEpoch` after it. Other faults
 * interrupt a synchronization too, but they end the connection to the leader early.
 *
 * @module
 */
import { advise, type Asks, type NodeReading, type Notice, outputOf } from "quorate";

/** Since 3.6, a follower logs this when it loses its leader: `Was connected for 20013ms. Sync state: false`. */
const DISCONNECTED = /Was connected for (\d+)ms\. Sync state: (true|false)/g;
/** The answer of `zk_epochs`, with the accepted and the current epoch: `7 4`. */
const EPOCHS = /^(\d+) (\d+)$/m;
/** `ZooKeeperServer.DEFAULT_TICK_TIME` */
const DEFAULT_TICK_MS = 3000;
/** The leader's timer starts a little before the connection, so this share of the limit counts as a timeout. */
const TIMEOUT_SHARE = 0.8;
const ELECTION_ALLOWANCE_MS = 60_000;

export function slowSyncNotices(asks: Asks, settings: NodeReading["settings"]): readonly Notice[] {
  const [, accepted, current] = EPOCHS.exec(outputOf(asks.epochs) ?? "") ?? [];
  const unfinishedEpochs = Number(accepted) - Number(current);
  const ticks = Number(settings?.initLimit);
  const limitMs = ticks * Number(settings?.tickTime ?? DEFAULT_TICK_MS);
  // Unknown values are NaN, which fails every comparison.
  const mayBeSlow = unfinishedEpochs > 0 && limitMs > 0;
  if (!mayBeSlow) return [];

  // Without a new epoch, the leader is gone, and the log is about the past.
  const epochAgeMs = Number(outputOf(asks["epoch-age"])) * 1000;
  const hasRecentLeader = epochAgeMs < 3 * limitMs + ELECTION_ALLOWANCE_MS;
  return hasRecentLeader && logShowsTimeout(asks, limitMs) ? [slowSyncNotice(ticks, limitMs)] : [];
}

function logShowsTimeout(asks: Asks, limitMs: number): boolean {
  const log = `${asks["running-files"]?.out ?? ""}\n${asks["running-log"]?.out ?? ""}`;
  const [, lastedMs, synced] = [...log.matchAll(DISCONNECTED)].at(-1) ?? [];
  return synced === "false" && Number(lastedMs) >= TIMEOUT_SHARE * limitMs;
}

function slowSyncNotice(ticks: number, limitMs: number): Notice {
  const seconds = limitMs / 1000;
  const advisedTicks = ticks * 10;
  return {
    code: "unit",
    certainty: "proven",
    text:
      `a leader is elected, but this server does not finish synchronizing with it within initLimit (${ticks} ticks, ${seconds} s), and then starts over`,
    cure: advise(
      { note: "the synchronization needs more time" },
      { set: `initLimit=${advisedTicks}`, in: "the zoo.cfg of every server" },
      "and",
      { restart: "those that do not serve" },
      { set: `initLimit: "${advisedTicks}" under options.settings too, or apply reverts it` },
    ),
  };
}
