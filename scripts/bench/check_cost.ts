/**
 * Measures the CPU time that one node check costs a host with one healthy etcd member. It counts all processes of the host,
 * including etcd. It subtracts their idle CPU time, and the cost of a login with an empty script.
 *
 * @module
 */
import { type Lab, labUp } from "../../test/hosts/mod.ts";
import { placeOf } from "../../test/hosts/place.ts";
import { writeChecks, writeChecksOf } from "./checks.ts";
import { cpuOf } from "./client.ts";
import { apply, configure } from "./manager.ts";
import type { Row } from "./rows.ts";

const CHECKS = 10;
/** The budget of a check, as a fraction of the check in commit 200c7f0, which ran three programs to query etcd. */
const AGAINST_FIRST = 1 / 3;

/** `against` is the source tree of another version of Quorate. The two versions check the same host alternately. */
export async function checkCost(rounds = 5, against?: string): Promise<readonly Row[]> {
  await using lab = await labUp({ name: "bench-check", hosts: 3 });
  const config = await configure(lab, { metadata: ["n1", "n2", "n3"] });
  await apply(lab, config, "state");
  await writeChecks(lab, config);
  if (against !== undefined) await writeChecksOf(against, `${lab.dir}/other`, config);
  const kept = keptOpen(lab);
  const ours: number[] = [];
  const fresh: number[] = [];
  const theirs: number[] = [];
  for (let round = 0; round < rounds; round++) {
    const login = await emptyCost(lab);
    ours.push(await costOf(lab, `${lab.dir}/checks/n1`, kept) - login);
    if (against !== undefined) theirs.push(await costOf(lab, `${lab.dir}/other/checks/n1`, kept) - login);
    fresh.push(await costOf(lab, `${lab.dir}/checks/n1`, ""));
  }
  const peer = { name: against ?? "", values: theirs };
  return [
    {
      what: "node check on an open connection, its host's CPU",
      unit: "ms",
      ours,
      ...(against === undefined ? { budget: { most: 45 } } : { peer, budget: { times: AGAINST_FIRST } }),
    },
    { what: "the same with a login", unit: "ms", ours: fresh },
  ];
}

/** The options of `ssh` for a connection that stays open. */
export const keptOpen = (lab: Lab): string =>
  `-o ControlPath=${lab.dir}/master -o ControlMaster=auto -o ControlPersist=60`;

/** What a script that does nothing costs on that connection. */
export async function emptyCost(lab: Lab): Promise<number> {
  await Deno.writeTextFile(`${lab.dir}/nothing`, `echo '"quorate":1'\n`);
  return await costOf(lab, `${lab.dir}/nothing`, keptOpen(lab));
}

/** The CPU time of one check, in milliseconds. */
export async function costOf(lab: Lab, script: string, options: string): Promise<number> {
  const ssh =
    `ssh -F none -i ${lab.dir}/id_ed25519 -o UserKnownHostsFile=${lab.dir}/known_hosts ${options} n1`;
  const cgroup = `${placeOf(lab.name).cgroup}/n1`;
  const during = async (script: string) => {
    const cpu = cpuOf(cgroup);
    const began = performance.now();
    const { code, stderr } = await lab.exec(["sh", "-ec", script]);
    if (code !== 0) throw new Error(`${script}: ${stderr}`);
    return { cpu: cpuOf(cgroup) - cpu, ms: performance.now() - began };
  };
  if (options !== "") await lab.exec(["sh", "-ec", `${ssh} -fN </dev/null >/dev/null 2>&1`]);
  const idle = await during("sleep 2");
  const busy = await during(
    `for i in $(seq ${CHECKS}); do ${ssh} sh <${script} | grep -q '"quorate":1'; done`,
  );
  return (busy.cpu - idle.cpu * busy.ms / idle.ms) / CHECKS;
}
