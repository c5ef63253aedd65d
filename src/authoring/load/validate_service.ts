/**
 * Finds mistakes in a custom plugin that only the compiler would report. A plugin is loaded without a compiler.
 *
 * @module
 */
import type { Plugin } from "../../playbook/contract/define_plugin.ts";
import type { Service } from "../../playbook/contract/plugin.ts";

/** Quorate calls no field with such a name, so a safety test in it would be lost silently. */
const STRAY_TEST =
  /^(?:readiness|(?:member|spare)Needs|(?:start|stop)Check|damageTests|settingsTest|outlook)$/;

function validated(service: Service): Service {
  const stray = Object.keys(service).find((name) => STRAY_TEST.test(name));
  if (stray !== undefined) throw new TypeError(`the service has ${stray}, which belongs in nodeTests`);
  if (service.supervisor !== undefined && service.supervisor.capabilities === undefined) {
    throw new TypeError("the supervisor declares no capabilities");
  }
  return service;
}

/** The same plugin, whose `bind` throws TypeError for a mistake. */
export const withValidation = (plugin: Plugin): Plugin => ({
  ...plugin,
  bind: (to, playbook) => validated(plugin.bind(to, playbook)),
});
