/**
 * A playbook with a task: it restarts a member whose process uses too much memory, at most once a day.
 *
 * Quorate does the rest: one member at a time, only while all are healthy, and the leader last, after a leadership
 * transfer. To use this file, write `playbook: ./task.ts` under the service in the config.
 */
import { node, restarts, run, sh, step, withTasks } from "quorate";
import { etcdPlaybook } from "quorate/plugins/etcd";

const LIMIT_MIB = 4096;

export default withTasks(etcdPlaybook, {
  name: "free-memory",
  every: "1d",
  // This runs on each node in every check. It prints a line such as "VmRSS: 23456 kB".
  check: () => sh`grep VmRSS "/proc/$pid/status"`,
  due: ({ output }) => {
    const mib = Math.round(Number(/\d+/.exec(output ?? "")?.[0]) / 1024);
    return mib > LIMIT_MIB ? `etcd uses ${mib} MiB of memory` : undefined;
  },
  steps: (facts) => [
    step(`restart:${facts.node.name}`, run(sh`quorate_restart ${facts.options.etcd.unit}`), {
      title: `restart etcd on ${facts.node.name}`,
      on: node(facts.node),
      // The safety rules judge the step by this effect.
      effect: restarts(facts.node),
      idempotent: true,
    }),
  ],
});
