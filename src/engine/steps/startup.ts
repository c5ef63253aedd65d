/**
 * Lets a member start up before a wait checks the nodes. Most units count as active as soon as their process runs. A
 * check at that moment cannot succeed, makes the peers probe the member, and competes with the start for the processor.
 *
 * This is only a pause that ends early. No decision uses its result.
 *
 * @module
 */
import { checkTimeoutMs } from "../../node/check.ts";
import { quote } from "../../playbook/dsl/render.ts";
import type { Step } from "../../playbook/dsl/step.ts";
import { placedOn } from "../../playbook/contract/placement.ts";
import { WHOLE_CHECK_MS } from "../view/view.ts";
import { script } from "./command_text.ts";
import { mayStartSlowly } from "./slow_start.ts";
import type { Execution } from "./step_context.ts";

/**
 * If the step before a wait has started a member, waits until that member has opened its ports or exited, but at most
 * until the next check of all nodes is due. A member that needs no promotion may also finish loading its data.
 */
export async function awaitStartup(
  { run, view, stop }: Execution,
  wait: Step,
  steps: readonly Step[],
): Promise<void> {
  const effect = steps[steps.indexOf(wait) - 1]?.effect;
  if (effect === undefined || !mayStartSlowly(effect) || !("node" in effect)) return;
  const node = run.target.nodes.find(({ name }) => name === effect.node);
  if (node === undefined || !view.newest.nodes[node.name]?.unit.isActiveAtOnce) return;
  const service = placedOn(run.service, node);
  const ports = service.ports?.(node).filter(({ onlyLeader }) => !onlyLeader).map(({ port }) => port) ?? [];
  if (ports.length === 0) return;

  const { fleet, clock } = run.outside;
  const unit = quote(service.unit);
  const awaitsPromotion = steps.some((step) => step.effect.does === "promotes");
  const text = `quorate_await_ports ${unit} ${ports.join(" ")}` +
    (awaitsPromotion ? "" : ` && quorate_await_idle ${unit}`);
  const ended = new AbortController();
  await Promise.race([
    fleet.run(node.name, script(text, run, node.name, { isReadOnly: true }), { timeoutMs: checkTimeoutMs }),
    clock.sleep(WHOLE_CHECK_MS, AbortSignal.any([stop, ended.signal])),
  ]);
  ended.abort(null);
}
