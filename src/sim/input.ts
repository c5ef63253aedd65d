/**
 * Turns a step whose input comes from another node into a single command. The simulated fleet runs a command only under
 * the lock of its own node, so that node fetches the input itself, with `quorate_given NODE COMMAND…`.
 *
 * @module
 */
import { derived, sh } from "../playbook/dsl/command.ts";
import { resolveWhere } from "../playbook/dsl/late_values.ts";
import type { Service } from "../playbook/contract/plugin.ts";
import { run, type Step } from "../playbook/dsl/step.ts";
import type { Where } from "../playbook/dsl/where.ts";

/** Returns the service with the input of each step inlined into its command. */
export function withoutInput(service: Service): Service {
  const places = new Map<string, Where>();
  const inlineInput = (step: Step): Step => {
    const { action } = step;
    if (action.do !== "run" || action.input === undefined) return step;
    const { on, of: inputCommand } = action.input;
    const key = `host: ${JSON.stringify(on)}`;
    places.set(key, on);
    return { ...step, action: run(sh`quorate_given ${derived(key)} ${inputCommand} && ${action.command}`) };
  };
  return {
    ...service,
    steps: (change, context) => service.steps(change, context).map(inlineInput),
    derived: (key, seen, desired) => {
      const where = places.get(key);
      return where === undefined ? service.derived(key, seen, desired) : resolveWhere(where, seen);
    },
  };
}
