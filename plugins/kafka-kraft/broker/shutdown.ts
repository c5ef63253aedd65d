/**
 * Warns of a broker that does not hand its partitions over when it stops. No record is lost, and the operator has chosen that, so
 * the stop is not refused.
 *
 * @module
 */
import type { GivenSettings, Notice, Settings } from "quorate";
import { isBroker } from "./broker.ts";

const KEY = "controlled.shutdown.enable";

export function shutdownNotices(
  settings: Settings | undefined,
  running: GivenSettings | undefined,
): readonly Notice[] {
  if (!isBroker(settings) || running?.[KEY]?.value.toLowerCase() !== "false") return [];
  const sessionMs = running["broker.session.timeout.ms"]?.value ?? "9000";
  return [{
    code: "setting",
    certainty: "proven",
    text:
      `${KEY} is false, so each restart, upgrade or maintenance leaves the partitions that this broker leads ` +
      `without a leader for up to ${sessionMs} ms (broker.session.timeout.ms)`,
  }];
}
