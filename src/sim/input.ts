/**
 * A step whose input comes from another node, as one command. The simulated fleet runs commands only under the lock of their own node,
 * so the node itself asks for its input: `quorate_given NODE COMMAND…`.
 *
 * @module
 */
import { derived, sh } from "../playbook/dsl/command.ts";
import { resolveWhere } from "../playbook/dsl/late_values.ts";
import type { Service } from "../playbook/contract/plugin.ts";
import { run, type Step } from "../playbook/dsl/step.ts";
import type { Where } from "../playbook/dsl/where.ts";

/** The same service, whose steps need no input. */
export function withoutInput(service: Service): Service {
  const places = new Map<string, Where>();
  const asOne = (step: Step): Step => {
    const { action } = step;
    if (action.do !== "run" || action.input === undefined) return step;
    const { on, of } = action.input;
    const key = `host: ${JSON.stringify(on)}`;
    places.set(key, on);
    return { ...step, action: run(sh`quorate_given ${derived(key)} ${of} && ${action.command}`) };
  };
  return {
    ...service,
    steps: (change, context) => service.steps(change, context).map(asOne),
    derived: (key, seen, desired) => {
      const where = places.get(key);
      return where === undefined ? service.derived(key, seen, desired) : resolveWhere(where, seen);
    },
  };
}
