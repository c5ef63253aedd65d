/**
 * Waits for a reboot. Only another boot id proves it: a host may stay up and healthy for a while after the command.
 *
 * @module
 */
import { brokenOff, type Scene, type StepEnd } from "./step_context.ts";

const POLL_MS = 1_000;

/** Undefined once the host has another boot id than `before`, and its service is no longer waiting to be started. */
export async function untilRebooted(
  scene: Scene,
  node: string,
  before: string | undefined,
): Promise<StepEnd | undefined> {
  const { run: { outside: { clock }, target: { policy } }, view } = scene;
  for (const until = clock.now() + policy.joinTimeoutMs; clock.now() < until;) {
    await clock.sleep(POLL_MS, scene.stop);
    view.invalidate();
    const facts = (await view.see("all")).nodes[node];
    if (
      facts?.boot !== undefined && before !== undefined && facts.boot !== before && facts.process === "yes"
    ) return undefined;
    const why = brokenOff(scene);
    if (why !== undefined) return { kind: "interrupted", why };
  }
  const what = `${node} did not come back from its reboot with a running service within policy.joinTimeout`;
  return {
    kind: "failed",
    failure: { on: node, cause: "notTrueInTime", what, next: `check the console of ${node}` },
  };
}
