/**
 * The settings and URLs that a member will have after a change of a plan. The phases of the move to TLS follow from them.
 *
 * @module
 */
import type { Forecast, PlannedStart } from "quorate";
import { type EtcdOptions, peerUrl, TRANSITION } from "../options.ts";
import { ADVERTISE_CLIENT, ownSettings } from "./desired_settings.ts";
import { inEffect } from "./effective.ts";
import { UNHEARD } from "./sources.ts";
import { inTransition } from "./tls_transition.ts";

export function etcdForecast(
  options: EtcdOptions,
  { node, facts, change, before }: PlannedStart,
): Forecast | undefined {
  const current = inTransition(options, before);
  if (current[TRANSITION] === undefined) return undefined;
  const { [UNHEARD]: _, ...present } = facts.settings ?? {};
  const after = (written: Readonly<Record<string, string>>): Forecast => ({
    settings: { ...present, ...written },
    ...written[ADVERTISE_CLIENT] && { clientUrls: written[ADVERTISE_CLIENT].split(",") },
  });
  if (change.case === "repairConfig") return after(change.settings);
  if (change.case === "repairCrashed") {
    // An interrupted run may have written an https URL that the member has not started with yet.
    const advertised = inEffect(present, ADVERTISE_CLIENT)?.value;
    if (advertised?.startsWith("https:")) return { settings: present, clientUrls: advertised.split(",") };
  }
  const joins = change.case === "add" || change.case === "replace" || change.case === "repairWiped";
  if (!joins) return undefined;
  return { ...after(ownSettings(current, node)), peerUrls: [peerUrl(node, current)] };
}
