/**
 * Plants each bug in a copy of the source, and records in test/sim/detections.json what catches it: the simulator, the
 * planner check, or a unit or golden test. Usage: `deno task mutants [SEEDS [JOBS]]`. Exits with 1 if a bug is not caught.
 *
 * `deno task mutants 300 2 S6 S7 static` plants only the bugs of these rules and of this service's playbook: etcd, zookeeper
 * or static. `lasting` selects the bugs about diverged data, damaged data and blocked paths, `blind` those
 * that need a blinded observer, `bystander` those that need a second cluster, and `failover` those that need a second site.
 *
 * @module
 */
import { type RuleMutant, ruleMutants } from "../test/sim/rule_mutants.ts";
import { type Mutant, playbookMutants, staticMutants, zookeeperMutants } from "../test/sim/mutants.ts";
import { lastingMutants } from "../test/sim/lasting_mutants.ts";
import { Copy } from "../test/sim/plant.ts";
import { type Detection, readDetections, writeDetections } from "../test/sim/detections.ts";
import { reportFigures } from "../test/figures.ts";
import { failoverMutants } from "../test/sim/failover/mutants.ts";
import { bystanderMutants } from "../test/sim/bystander/mutants.ts";
import { blindMutants } from "../test/sim/blind/mutants.ts";

const [count = "300", processes = String(navigator.hardwareConcurrency), ...only] = Deno.args;
const [seeds, jobs] = [Number(count), Number(processes)];
if (![seeds, jobs].every((n) => Number.isInteger(n) && n > 0)) {
  console.error("Say how many seeds to play at most, and on how many processes: deno task mutants 300 2");
  Deno.exit(64);
}
/** The maximum number of seeds for a bug in a playbook, which only the simulator can catch. */
const MOST_SEEDS = 10_000;

const before = readDetections();
const began = performance.now();
const playbooks = {
  etcd: playbookMutants,
  zookeeper: zookeeperMutants,
  static: staticMutants,
  lasting: lastingMutants,
  blind: blindMutants,
  bystander: bystanderMutants,
  failover: failoverMutants,
};
const asked = (name: string): boolean => only.length === 0 || only.includes(name);
const noticed = new Map([
  ...await each(ruleMutants.filter((m) => asked(m.rule)), byAnybody),
  ...await each(
    Object.entries(playbooks).flatMap(([name, bugs]) => asked(name) ? bugs : []),
    (copy, bug) => bug.tests === undefined ? bySeeds(copy, bug) : byTests(copy, bug.tests),
  ),
]);
const names = [...ruleMutants, ...Object.values(playbooks).flat()].map((m) => m.name);
writeDetections(
  Object.fromEntries(names.map((name) => [name, noticed.has(name) ? noticed.get(name) : before[name]])),
);
const missed = [...noticed.values()].filter((one) => one === undefined).length;
const minutes = ((performance.now() - began) / 60_000).toFixed(1);
console.log(`${noticed.size - missed} bugs noticed, ${missed} not, ${minutes} minutes`);
reportFigures({ "bugs caught": noticed.size - missed });
Deno.exit(missed === 0 ? 0 : 1);

/**
 * Tests the planted bugs in parallel, each in a copy of the source. Returns the name of each bug, with the
 * check that caught it.
 */
async function each<T extends Mutant>(
  list: readonly T[],
  notice: (copy: Copy, one: T) => Promise<Detection | undefined>,
): Promise<readonly (readonly [string, Detection | undefined])[]> {
  const rows: [string, Detection | undefined][] = [];
  const left = [...list];
  const work = async (): Promise<void> => {
    using copy = new Copy();
    for (let one = left.shift(); one !== undefined; one = left.shift()) {
      const mutant = one;
      // A bug whose test throws counts as not caught, and the other bugs are still tested.
      const by = await copy.with(mutant, () => notice(copy, mutant)).catch((error) =>
        void console.error(error)
      );
      rows.push([mutant.name, by]);
      console.log(`${mutant.name}: ${by === undefined ? "NOT CAUGHT" : JSON.stringify(by)}`);
    }
  };
  await Promise.all(Array.from({ length: Math.min(jobs, list.length) }, work));
  return rows;
}

async function bySeeds(copy: Copy, mutant: Mutant, most = MOST_SEEDS): Promise<Detection | undefined> {
  const known = before[mutant.name];
  const again = known?.by === "simulator" ? await copy.hunt(mutant, 1, known.seed) : undefined;
  const { seed, invariant = "" } = again?.seed === undefined ? await copy.hunt(mutant, most) : again;
  return seed === undefined ? undefined : { by: "simulator", seed, finding: invariant };
}

/**
 * Runs the check that caught the bug last time first, because all seeds take a minute for each bug that the
 * simulator does not catch.
 */
async function byAnybody(copy: Copy, mutant: RuleMutant): Promise<Detection | undefined> {
  const by = before[mutant.name]?.by;
  let again;
  if (by === "planner") again = await byPlanner(copy);
  else if (by === "test") again = await byTests(copy, mutant.tests);
  return again ?? await bySeeds(copy, mutant, seeds) ??
    (mutant.beyondPlanner ? undefined : await byPlanner(copy)) ??
    await byTests(copy, mutant.tests);
}

async function byPlanner(copy: Copy): Promise<Detection | undefined> {
  const { code, out, err } = await copy.deno("run", "-A", "--no-check", "test/planner/hunt.ts");
  if (code !== 0) throw new Error(err);
  const { wrong }: { readonly wrong?: string } = JSON.parse(out);
  return wrong === undefined ? undefined : { by: "planner", finding: wrong };
}

async function byTests(copy: Copy, tests: readonly string[]): Promise<Detection | undefined> {
  const { code, out } = await copy.deno("test", "-A", "--no-check", ...tests);
  if (code === 0) return undefined;
  const [, name] = /^(.*?) \.\.\. FAILED/m.exec(out) ?? [];
  return name === undefined ? undefined : { by: "test", finding: name.replace(/^\S+ => /, "") };
}
