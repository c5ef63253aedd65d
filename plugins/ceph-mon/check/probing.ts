/**
 * Finds out why a monitor keeps searching for the other monitors.
 *
 * One cause is not detected. If a running monitor was removed, the others keep its session, and reject a new process at
 * that address until they restart, or until it has tried as often as its predecessor
 * (https://tracker.ceph.com/issues/71344, seen on 18.2).
 *
 * @module
 */
import { type AdviceText, advise, type Asks, outputOf, type Problem } from "quorate";
import { ipsOf } from "../settings/public_network.ts";
import type { MonitorStatus } from "./mon_status.ts";

/** `10.0.0.11:3300` or `[fd00::11]:3300`. */
const IP_AND_PORT = /(?:\[[\da-f:]+\]|[\d.]{7,}):\d+/;
/** Addresses such as `127.0.1.1`. */
const LOOPBACK = /^(127\.|::1$)/;

type CurableProblem = Problem & { readonly unblock: AdviceText };

/** A monitor listens where its map says, and uses `public_addr` only if the map has no address for it. */
export function loopbackProblem(asks: Asks, status: MonitorStatus | undefined): CurableProblem | undefined {
  if (status?.state !== "probing") return undefined;
  const own = status.members.find((m) => m.id === status.name);
  const [mapped] = ipsOf(own?.peerUrls ?? []);
  const [configured] = ipsOf(outputOf(asks["public-addr"])?.match(IP_AND_PORT) ?? []);
  const address = mapped ?? configured;
  if (address === undefined || !LOOPBACK.test(address)) return undefined;
  return {
    evidence: `the monitor listens on the loopback address ${address}, which the other monitors cannot reach`,
    unblock: loopbackAdvice(status, own !== undefined),
  };
}

function loopbackAdvice({ epoch, hasSeedMap }: MonitorStatus, isInMonmap: boolean): AdviceText {
  const correct = advise({ set: "public_addr in Ceph's config file to the host's own address" });
  if (!isInMonmap) return advise(correct, "and", { restart: "the monitor" });
  const hasNeverJoined = epoch === 0n && hasSeedMap === true;
  if (!hasNeverJoined) return advise({ give: ["the monitor", "the host's own address in the monitor map"] });
  // The first monmap is fixed when the store is created, so a restart does not help.
  return advise(
    correct,
    ".",
    { note: "the monitor also needs a new store, because its store keeps the loopback address" },
    ".",
    { note: 'it has never been in a quorum, so "Manual Deployment" in the documentation of Ceph applies' },
  );
}
