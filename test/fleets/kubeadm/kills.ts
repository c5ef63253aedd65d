/**
 * Kills `apply` at each step of a static pod's repair. Each run continues from where the previous run was
 * killed, and is killed in the first step that has not been interrupted yet.
 *
 * @module
 */
import assert from "node:assert/strict";
import { until } from "../../hosts/mod.ts";
import type { Stages } from "./life.ts";
import type { KubeadmSite } from "./site.ts";
import { reportFigures } from "../../figures.ts";

/** Steps that stop or start a pod take seconds, and have states in between. */
const SLOW = ["fence", "seal", "start", "start-existing", "restart"];

/** The longest time without a new step. */
const IDLE_MS = 240_000;

/**
 * Returns the step in which the run was killed, or undefined if the run ended without reaching a new step.
 */
async function killInNewStep(site: KubeadmSite, killed: readonly string[]): Promise<string | undefined> {
  // Use a new state directory, so that Quorate does not back off after the interrupted attempts.
  const running = site.start("apply", "-v", "--state", `state-${crypto.randomUUID()}`);
  let isOver = false;
  running.exited.then(() => isOver = true);
  const next = () =>
    [...running.stderr().matchAll(/ step \d+\/\d+ ([a-z-]+).* … started:/g)].map(([, id = ""]) => id)
      .find((id) => !killed.includes(id));
  await until("a new step begins", () => isOver || next() !== undefined, 600_000);
  const step = next();
  if (SLOW.includes(step ?? "")) await new Promise((done) => setTimeout(done, Math.random() * 2_000));
  running.kill("SIGKILL");
  await running.exited;
  return step;
}

async function killEverywhere(site: KubeadmSite, expected: readonly string[]): Promise<void> {
  const killed: string[] = [];
  // Keep trying, because a run does nothing while the last command of the killed run still holds the lock.
  for (let limit = Date.now() + IDLE_MS; Date.now() < limit;) {
    const step = await killInNewStep(site, killed);
    if (step !== undefined) {
      killed.push(step);
      limit = Date.now() + IDLE_MS;
    } else if ((await site.quorate("status")).out.includes("in sync")) break;
  }
  console.log(`killed in: ${killed.join(", ")}`);
  reportFigures({ kills: killed.length });
  assert.deepEqual(expected.filter((step) => !killed.includes(step)), []);
  await site.says(0, /in sync/, "status");
}

export const kills: Stages = {
  async "apply is killed at each step of the repair of a damaged member"(site) {
    await site.damage("n3");
    const steps = ["fence", "set-aside", "try", "remove", "register-learner", "start-existing", "seal"];
    await killEverywhere(site, steps);
  },

  async "apply is killed at each step of a seal"(site) {
    const pid = (await site.lab.on("n1", "pgrep -x etcd")).stdout;
    await site.plane.phases("n1", "etcd local");
    const isRestarted = async () => ![pid, ""].includes((await site.lab.on("n1", "pgrep -x etcd")).stdout);
    await until(
      "the kubelet restarts it",
      async () => await isRestarted() && await site.plane.serves("n1"),
      180_000,
    );
    await killEverywhere(site, ["restart"]);
  },
};
