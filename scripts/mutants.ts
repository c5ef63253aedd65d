/**
 * Switches off each safety rule in a copy of the source and sees who notices: the simulator, the planner check, or a unit
 * or golden test. Writes the tables of docs/proof.md: `deno task mutants [SEEDS [JOBS]]`. A mutant that nobody notices ends
 * the script with 1. `deno task mutants 300 2 S6 S7 static` makes only the rows of these rules and of the playbook bugs of
 * this service: etcd, zookeeper or static; `lasting` stands for the bugs about diverged data, damaged data and blocked paths.
 *
 * @module
 */
import { type RuleMutant, ruleMutants } from "../test/sim/rule_mutants.ts";
import { type Mutant, playbookMutants, staticMutants, zookeeperMutants } from "../test/sim/mutants.ts";
import { lastingMutants } from "../test/sim/lasting_mutants.ts";
import { Copy } from "../test/sim/plant.ts";
import { noticedBy, told } from "../test/sim/proof.ts";

const [count = "300", processes = String(navigator.hardwareConcurrency), ...only] = Deno.args;
const [seeds, jobs] = [Number(count), Number(processes)];
if (![seeds, jobs].every((n) => Number.isInteger(n) && n > 0)) {
  console.error("Say how many seeds to play at most, and on how many processes: deno task mutants 300 2");
  Deno.exit(64);
}
const NOBODY = "**nobody**";
/** Bugs in a playbook have to be found by the simulator. */
const MOST_SEEDS = 10_000;

const began = performance.now();
const playbooks = {
  etcd: playbookMutants,
  zookeeper: zookeeperMutants,
  static: staticMutants,
  lasting: lastingMutants,
};
const asked = (name: string): boolean => only.length === 0 || only.includes(name);
const noticed = new Map<string, string>([
  ...await each(ruleMutants.filter((m) => asked(m.rule)), byAnybody),
  ...await each(Object.entries(playbooks).flatMap(([name, bugs]) => asked(name) ? bugs : []), bySeeds),
]);
const page = new URL("../docs/proof.md", import.meta.url);
const before = await Deno.readTextFile(page);
const by = ({ name }: Mutant): string => noticed.get(name) ?? noticedBy(before, name) ?? NOBODY;
const after = told(before, {
  rules: ruleMutants.map((m) => [m.rule, m.name, by(m)]),
  bugs: Object.values(playbooks).flat().map((m) => [m.name, by(m)]),
});
await Deno.writeTextFile(page, after);
await new Deno.Command(Deno.execPath(), { args: ["fmt", "-q", page.pathname] }).output();
const missed = [...noticed.values()].filter((one) => one === NOBODY).length;
const minutes = ((performance.now() - began) / 60_000).toFixed(1);
console.log(`${noticed.size - missed} bugs noticed, ${missed} not, ${minutes} minutes`);
Deno.exit(missed === 0 ? 0 : 1);

/** Several at a time, each in a copy of the source; each name with who noticed it. */
async function each<T extends Mutant>(
  list: readonly T[],
  notice: (copy: Copy, one: T) => Promise<string | undefined>,
): Promise<readonly (readonly [string, string])[]> {
  const rows: [string, string][] = [];
  const left = [...list];
  const work = async (): Promise<void> => {
    using copy = new Copy();
    for (let one = left.shift(); one !== undefined; one = left.shift()) {
      const mutant = one;
      // One that cannot be played has been noticed by nobody, and stops no other.
      const by = await copy.with(mutant, () => notice(copy, mutant)).catch((error) =>
        void console.error(error)
      );
      rows.push([mutant.name, by ?? NOBODY]);
      console.log(`${mutant.name}: ${by ?? NOBODY}`);
    }
  };
  await Promise.all(Array.from({ length: Math.min(jobs, list.length) }, work));
  return rows;
}

async function bySeeds(copy: Copy, mutant: Mutant): Promise<string | undefined> {
  const { seed, invariant } = await copy.hunt(mutant, MOST_SEEDS);
  return seed === undefined ? undefined : `seed ${seed}: ${invariant}`;
}

/** Who notices first. */
async function byAnybody(copy: Copy, mutant: RuleMutant): Promise<string | undefined> {
  const { seed, invariant } = await copy.hunt(mutant, seeds);
  if (seed !== undefined) return `simulator, seed ${seed}: ${invariant}`;
  return (mutant.beyondPlanner ? undefined : await byPlanner(copy)) ?? await byTests(copy, mutant.tests);
}

async function byPlanner(copy: Copy): Promise<string | undefined> {
  const { code, out, err } = await copy.deno("run", "-A", "--no-check", "test/planner/hunt.ts");
  if (code !== 0) throw new Error(err);
  const { wrong }: { readonly wrong?: string } = JSON.parse(out);
  return wrong === undefined ? undefined : `planner check: ${wrong}`;
}

async function byTests(copy: Copy, tests: readonly string[]): Promise<string | undefined> {
  const { code, out } = await copy.deno("test", "-A", "--no-check", ...tests);
  if (code === 0) return undefined;
  const [, name] = /^(.*?) \.\.\. FAILED/m.exec(out) ?? [];
  return name === undefined ? undefined : `test: ${name.replace(/^\S+ => /, "")}`;
}
