/**
 * Measures `status`, `audit` and a steady `apply` on a healthy etcd of three, in turns with what an operator would type
 * instead: three parallel `ssh` calls of `etcdctl endpoint status`.
 *
 * @module
 */
import { labUp } from "../../test/hosts/mod.ts";
import { cost, cpuOf } from "./client.ts";
import { apply, configure, quorate, shipped } from "./manager.ts";
import type { Row } from "./rows.ts";
import { placeOf } from "../../test/hosts/place.ts";

const HOSTS = ["n1", "n2", "n3"];
const BY_HAND = "3 ssh calls of etcdctl endpoint status";

/** The CPU time is that of the manager and all hosts together. Other load on the machine affects it least. */
const MEASURES = ["wall", "CPU"] as const;
type Measure = typeof MEASURES[number];

/** The commands, each with its exit code, and its budget as a multiple of the `ssh` calls. */
const COMMANDS = [
  { name: "status", code: 0, times: 3 },
  { name: "audit", code: 2, times: 4 },
  { name: "apply", code: 0, times: undefined },
] as const;

/** Measures the executable that `QUORATE` names, or else this tree's bundle. `against` is another version's source tree. */
export async function reports(rounds = 15, against?: string): Promise<readonly Row[]> {
  await using lab = await labUp({ name: Deno.env.get("LAB") ?? "bench-reports", hosts: HOSTS.length });
  const { dir } = lab;
  const config = await configure(lab, { etcd: HOSTS });
  await apply(lab, config, "state-0");
  const programs = [
    Deno.env.has("QUORATE") ? quorate() : await shipped(),
    ...against === undefined ? [] : [await shipped(against)],
  ];
  const ssh =
    `ssh -F /dev/null -i ${dir}/id_ed25519 -o UserKnownHostsFile=${dir}/known_hosts -o BatchMode=yes`;
  const calls = `for host; do ${ssh} root@$host ETCDCTL_API=3 etcdctl endpoint status & pids="$pids $!"; done
    for pid in $pids; do wait $pid || exit; done`;
  const samples = new Map<string, Record<Measure, number>[]>();
  const { cgroup } = placeOf(lab.name);
  const measure = async (key: string, argv: readonly string[]): Promise<void> => {
    const before = cpuOf(cgroup);
    const { ms } = await cost(lab, argv);
    samples.getOrInsert(key, []).push({ wall: ms, CPU: cpuOf(cgroup) - before });
  };
  for (let round = 0; round <= rounds; round++) {
    await measure(BY_HAND, ["sh", "-c", calls, "sh", ...HOSTS]);
    for (const { name, code } of COMMANDS.toReversed()) {
      for (const [version, program] of programs.entries()) {
        const argv = [...program, name, "-c", config, "--state", `${dir}/state-${version}`];
        await measure(`${name} ${version}`, ["sh", "-c", `"$@"; [ $? = ${code} ]`, "sh", ...argv]);
      }
    }
  }
  return MEASURES.flatMap((what) => {
    // The first round only fills caches.
    const of = (key: string): readonly number[] => samples.get(key)?.slice(1).map((one) => one[what]) ?? [];
    return COMMANDS.flatMap(({ name, times }): readonly Row[] => {
      const title = name === "apply" ? "steady apply" : name;
      const row = { what: `${title}: ${what}`, unit: "ms", ours: of(`${name} 0`) } as const;
      const budget = what === "wall" && times !== undefined && { budget: { times } };
      return [
        { ...row, peer: { name: BY_HAND, values: of(BY_HAND) }, ...budget },
        ...against === undefined
          ? []
          : [{ ...row, peer: { name: against, values: of(`${name} 1`) }, budget: { times: 1.05 } }],
      ];
    });
  });
}
