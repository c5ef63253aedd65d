/**
 * Warns of a broker that does not hand its partitions over when it stops. The in-sync replicas take over as after a crash, and the
 * operator has chosen that, so the stop is not refused.
 *
 * @module
 */
import type { NodeFacts, Notice } from "quorate";
import { isBroker } from "./broker.ts";

const KEY = "controlled.shutdown.enable";

type Facts = Partial<Pick<NodeFacts, "settings">> & { readonly running?: NodeFacts["running"] | undefined };

/** Undefined unless the node is a broker without controlled shutdown. */
export function shutdownWarning({ settings, running }: Facts = {}): string | undefined {
  if (!isBroker(settings) || running?.[KEY]?.value.toLowerCase() !== "false") return undefined;
  const sessionMs = running["broker.session.timeout.ms"]?.value ?? "9000";
  return `${KEY} is false, so a stop leaves the partitions that this broker leads without a leader ` +
    `for up to ${sessionMs} ms (broker.session.timeout.ms)`;
}

export function shutdownNotices(facts: Facts): readonly Notice[] {
  const text = shutdownWarning(facts);
  return text === undefined ? [] : [{ code: "setting", certainty: "proven", text }];
}
