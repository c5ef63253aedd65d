/**
 * Kills `apply` with SIGKILL at one in sixteen steps of some cases, and runs it again. crash_cases.ts has all
 * cases. `deno task crash` kills at every step, and `--service zookeeper` selects ZooKeeper.
 */
import { etcd, everyDeath } from "./crash_cases.ts";

const SOME = ["bootstrap", "repairWiped", "add", "remove", "replaceHealthy"];

Deno.test("apply that is killed in the middle of a case is finished by the next run, etcd 3.4", () =>
  everyDeath(etcd("3.4"), { name: "crash-etcd", each: 16, only: SOME }));
