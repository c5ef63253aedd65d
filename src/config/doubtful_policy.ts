/**
 * Warnings about settings that are allowed, but probably do not do what their author expects.
 *
 * @module
 */
import { durationText } from "../model/text/duration.ts";
import { ALERTS, receiverBlocks, type WrittenAlerts } from "./alerts.ts";
import type { ServiceConfig } from "./config.ts";
import type { ConfigFinding, Place } from "./source_positions.ts";
import { isMap } from "./unknown_keys.ts";

const warn = (place: Place, message: string, hint: string): ConfigFinding => (
  { severity: "warning", place, on: "key", said: { message, hint } }
);

/** `written` is the policy as the file has it, without defaults. `place` is the path of keys that leads to the policy. */
export function* policyWarnings(
  { policy, spares }: ServiceConfig,
  written: unknown,
  place: Place,
): Generator<ConfigFinding> {
  for (const key of ["replaceAfter", "replaceLimit"]) {
    if (spares !== undefined || !isMap(written) || written[key] === undefined) continue;
    yield warn(
      [...place, key],
      `${key} has no effect, because the service has no spares`,
      "to have dead members replaced, list spare nodes under spares:, beside members:",
    );
  }
  if (policy.onlyListedHosts) {
    yield warn(
      [...place, "removeUnfenced"],
      "with this key, even as false, a machine cannot be replaced by editing its line: Quorate does not contact the old host",
      "remove the key to allow such replacements; members that cannot be fenced are still not removed",
    );
  }
  if (policy.deadlineMs < 10_000) {
    yield warn(
      [...place, "deadline"],
      `a run that ends after ${durationText(policy.deadlineMs)} may never complete a change`,
      "check the unit: 10m is the default",
    );
  }
  if (policy.joinTimeoutMs < 10_000) {
    yield warn(
      [...place, "joinTimeout"],
      `a member that needs more than ${
        durationText(policy.joinTimeoutMs)
      } to start and copy the data can never join`,
      "check the unit: 30m is the default",
    );
  }
}

export function* alertWarnings(alerts: WrittenAlerts | undefined): Generator<ConfigFinding> {
  for (const [{ webhook, command, on, routingKeyFile, format }, place] of receiverBlocks(alerts)) {
    if ((webhook ?? command) === undefined && ALERTS.some((kind) => !on.includes(kind))) {
      yield warn(
        [...place, "on"],
        "on has no effect, because there is no webhook or command beside it",
        "each receiver under receivers: gets all alerts, unless it has its own on",
      );
    } else if (on.length === 0) {
      yield warn([...place, "on"], "no event sends an alert", "remove this key to get all alerts");
    }
    if (routingKeyFile !== undefined && format !== "pagerduty") {
      yield warn(
        [...place, "routingKeyFile"],
        "routingKeyFile has no effect with this format",
        "add format: pagerduty",
      );
    }
  }
}
