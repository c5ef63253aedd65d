/** Tasks that restart, pause and reboot members keep every invariant while hosts and networks fail. */
import assert from "node:assert/strict";
import { node, pauses, reboots, restarts, run, sh, step, withTasks } from "../../mod.ts";
import { etcd, etcdPlaybook } from "../../plugins/etcd/mod.ts";
import { playSchedule } from "../../src/sim/scenario.ts";
import { etcdOnFive, etcdOptions } from "./subject.ts";

for (const effect of [restarts, pauses, reboots]) {
  Deno.test(`a task that ${effect.name} members costs no quorum and no write`, async () => {
    const playbook = withTasks(etcdPlaybook, {
      name: "chore",
      every: "1d",
      steps: (
        context,
      ) => [
        step("chore", run(sh`chore`), {
          on: node(context.node),
          effect: effect(context.node),
          idempotent: true,
        }),
      ],
    });
    const subject = etcdOnFive();
    const { service: name, nodes } = subject.target;
    const service = etcd.bind({ name, options: etcdOptions, nodes }, playbook as never);
    let ran = 0;
    for (let seed = 1; seed <= Number(Deno.env.get("SEEDS") ?? 20); seed++) {
      const { violation, trace } = await playSchedule({ ...subject, service }, seed);
      assert.equal(violation, undefined, `seed ${seed}: ${violation?.story}\n${trace.slice(-25).join("\n")}`);
      if (trace.some((line) => line.includes("chore on"))) ran++;
    }
    assert.ok(ran >= 10, `the task ran in ${ran} schedules`);
  });
}
