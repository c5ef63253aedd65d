/**
 * Measures `audit --from` on three hosts, alternating with `status` on the same hosts.
 *
 * @module
 */
import { TheirEtcd } from "../../test/lab/adopt_etcd.ts";
import { type Cost, cost } from "./client.ts";
import { apply, configure, shipped } from "./manager.ts";
import type { Row } from "./rows.ts";

export async function audit(rounds = 7): Promise<readonly Row[]> {
  await using site = await TheirEtcd.up("bench-audit", "3.5", () => "", undefined, { hosts: 3 });
  const { lab } = site;
  const config = await configure(lab, { etcd: ["n1", "n2", "n3"] });
  await apply(lab, config, "state");
  const program = await shipped();
  const cache = Deno.env.get("DENO_DIR") ?? `${Deno.env.get("HOME")}/.cache/deno`;
  const run = (code: number, ...args: readonly string[]): Promise<Cost> =>
    cost(lab, ["sh", "-c", `"$@"; [ $? = ${code} ]`, "sh", ...program, ...args], {
      env: { HOME: lab.dir, DENO_DIR: cache },
    });
  const audits: Cost[] = [];
  const statuses: Cost[] = [];
  for (let round = 0; round <= rounds; round++) {
    audits.push(await run(2, "audit", "--from", "n1"));
    statuses.push(await run(0, "status", "-c", config, "--state", `${lab.dir}/state`));
  }
  // The first run of each command only fills caches.
  const of = (costs: readonly Cost[], what: "ms" | "cpuMs") => costs.slice(1).map((one) => one[what]);
  return (["ms", "cpuMs"] as const).map((what) => ({
    what: `audit --from, three hosts: ${what === "ms" ? "wall" : "CPU"}`,
    unit: "ms",
    ours: of(audits, what),
    peer: { name: "quorate status", values: of(statuses, what) },
    ...what === "ms" && { budget: { times: 3 } },
  }));
}
