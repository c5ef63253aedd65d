/**
 * Reduces the facts of a node whose login is not root. To such a login, a file that it may not read looks like a missing
 * one, and a member whose socket or key it may not use looks like one that is down.
 *
 * @module
 */
import type { DataFacts, Latch, NodeFacts } from "../model/facts/node.ts";

/**
 * Lists the facts that remain true without root, so that a new fact is unknown until it is added here. The marks are
 * among them, because their reader tells a denied read from a missing file.
 */
export function withoutRoot(facts: NodeFacts): NodeFacts {
  const { node, unit, view, latch, intent, started, maintenanceMark, activity, disk, clockOffsetMs } = facts;
  const hasAnswered = view?.local === "yes" || view?.leaderless === "yes";
  // Every user may query systemd. The state of a container or a pod needs root.
  const isStopUnproven = facts.process === "no" && unit.name === undefined;
  return {
    node,
    reached: true,
    trouble: undefined,
    notRoot: true,
    unit,
    process: isStopUnproven ? "unknown" : facts.process,
    data: facts.data.state === "present" ? facts.data : unreadData(facts.data),
    aside: [],
    latch: typeof latch === "string" ? latch : asWritten(latch),
    intent,
    started,
    fenced: facts.fenced,
    lock: "unknown",
    view: hasAnswered ? view : undefined,
    settings: undefined,
    installed: undefined,
    ...activity && { activity },
    ...maintenanceMark && { maintenanceMark },
    missing: [],
    clockOffsetMs,
    disk,
    notices: facts.notices.filter(({ code }) => code === "clock"),
  };
}

/** A latch may only seem to be outdated, as when the start guard cannot be read. */
const asWritten = ({ outdated: _outdated, ...latch }: Latch): Latch => latch;

const unreadData = ({ place }: DataFacts): DataFacts => ({
  state: "unknown",
  identity: "unknown",
  place,
  why: "the SSH user is not root",
});
