/**
 * How soon `status` and `audit --from` print the quorum's state while one host is silent, with the default timeouts.
 *
 * @module
 */
import { TheirEtcd } from "../../test/lab/adopt_etcd.ts";
import { apply, configure, shipped } from "./manager.ts";
import type { Row } from "./rows.ts";

interface Times {
  readonly first: number;
  readonly end: number;
}

export async function silentHost(rounds = 5): Promise<readonly Row[]> {
  await using site = await TheirEtcd.up("bench-silent", "3.5", () => "", undefined, { hosts: 3 });
  const { lab } = site;
  const config = await configure(lab, { etcd: ["n1", "n2", "n3"] }, { connectTimeout: undefined });
  await apply(lab, config, "state");
  const program = await shipped();
  const env = { HOME: lab.dir, DENO_DIR: Deno.env.get("DENO_DIR") ?? `${Deno.env.get("HOME")}/.cache/deno` };
  const commands = {
    "status": ["status", "-c", config, "--state", `${lab.dir}/state`],
    "audit --from": ["audit", "--from", "n1"],
  };
  /** The first round fills caches. */
  async function timesOf(args: readonly string[]): Promise<readonly Times[]> {
    const times: Times[] = [];
    for (let round = 0; round <= rounds; round++) {
      const began = performance.now();
      await using running = lab.spawn([...program, ...args], { env });
      await running.says(/quorum held|voters/);
      const first = performance.now() - began;
      await running.exited;
      times.push({ first, end: performance.now() - began });
    }
    return times.slice(1);
  }
  const healthy = new Map<string, readonly Times[]>();
  const rows: Row[] = [];
  for (const [name, args] of Object.entries(commands)) healthy.set(name, await timesOf(args));
  await lab.kill("n3");
  for (const [name, args] of Object.entries(commands)) {
    const silent = await timesOf(args);
    const peer = { name: "all hosts answer", values: healthy.get(name)?.map(({ end }) => end) ?? [] };
    rows.push(
      {
        what: `${name}: the quorum's state`,
        unit: "ms",
        ours: silent.map((t) => t.first),
        peer,
        budget: { times: 1.5 },
      },
      { what: `${name}: the end`, unit: "ms", ours: silent.map((t) => t.end), peer },
    );
  }
  return rows;
}
