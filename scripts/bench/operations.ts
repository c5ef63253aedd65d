/**
 * Measures each membership change, from the command until all members are healthy, against two hand-written scripts. The
 * first checks the hosts, takes a backup and verifies the result, as Quorate does. The second only makes the change. With
 * `against`, an older version of Quorate takes the place of the second script. Each of the three makes the same chain of
 * changes on its own five hosts, in turns.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { type Lab, labUp } from "../../test/hosts/mod.ts";
import { type Operation, walk, type Walker } from "./chain.ts";
import { type Cost, cost } from "./client.ts";
import { applyBy, configure, shipped } from "./manager.ts";
import { median, type Row, within } from "./rows.ts";
import { timelineOfRun } from "./timeline.ts";

type By = "ours" | "older" | "careful" | "bare";

const HAND = fileURLToPath(new URL("hand.sh", import.meta.url));
const HERE = fileURLToPath(new URL("../..", import.meta.url));
/** On a busy machine, a change by Quorate or by a script sometimes fails. Up to this many rounds are added for that. */
const SPARE_ROUNDS = 2;
/** The number of changes in the warm-up round. A bootstrap and an addition read every file that the other changes read. */
const WARMING = 2;

export interface OperationsOptions {
  readonly rounds?: number | undefined;
  /** The folder of an older tree of Quorate. */
  readonly against?: string | undefined;
}

export async function operations({ rounds = 3, against }: OperationsOptions = {}): Promise<readonly Row[]> {
  const names: readonly By[] = ["ours", against === undefined ? "bare" : "older", "careful"];
  await using labs = new AsyncDisposableStack();
  const took = new Map<string, Map<By, Cost[]>>();
  let state = "";
  let warm = false;
  const walkers: Walker[] = [];
  for (const name of names) {
    const lab = labs.use(await labUp({ name: `bench-${name}`, hosts: 5 }));
    const tree = new Map<string, string | undefined>([["ours", HERE], ["older", against]]).get(name);
    const program = tree === undefined ? undefined : await shipped(tree);
    const carry = async (operation: Operation): Promise<void> => {
      const ran = await carryOut(lab, operation, name, state, program);
      if (!warm) return;
      const of = took.get(operation.what) ?? new Map<By, Cost[]>();
      took.set(operation.what, of.set(name, [...of.get(name) ?? [], ran]));
      console.log(
        `${operation.what}, ${name}: ${Math.round(ran.ms)} ms (load ${Deno.loadavg()[0]?.toFixed(1)})`,
      );
    };
    walkers.push({ name, lab, carryOut: carry });
  }
  let left = rounds;
  for (let round = 0; left > 0 && round <= rounds + SPARE_ROUNDS; round++) {
    state = `state-${round}`;
    // The first round is short, and is not counted. It fills caches.
    const failed = await walk(walkers, round, warm ? undefined : WARMING);
    failed.forEach((why, name) =>
      console.log(`${name} failed, and is measured again in another round: ${why}`)
    );
    if (warm && failed.size === 0) left--;
    warm = true;
  }
  if (left > 0) console.log(`in ${left} of ${rounds} rounds not everything could be measured: see n`);
  return [...took].flatMap(([what, costs]) => rowsOf(what, costs));
}

async function carryOut(
  lab: Lab,
  operation: Operation,
  by: By,
  state: string,
  program: readonly string[] | undefined,
): Promise<Cost> {
  if (program !== undefined) {
    const config = await configure(lab, { metadata: operation.members });
    return await applyBy(program, lab, config, state, "-o", "json");
  }
  const env = { ALL: lab.hosts.map((h) => h.name).join(" "), DEAD: operation.deadHost ? "host" : "process" };
  return await cost(lab, [HAND, by, lab.dir, ...operation.hand], { env });
}

const peers: Readonly<Record<Exclude<By, "ours">, Pick<Row, "budget"> & { readonly name: string }>> = {
  careful: { name: "careful script", budget: { times: 1.3 } },
  bare: { name: "bare script", budget: { plus: 1500 } },
  older: { name: "older tree", budget: { times: 0.7 } },
};

function rowsOf(what: string, costs: ReadonlyMap<By, readonly Cost[]>): readonly Row[] {
  const mine = costs.get("ours") ?? [];
  const ms = (by: By) => (costs.get(by) ?? []).map((c) => c.ms);
  const rows = (["older", "careful", "bare"] as const).filter((by) => costs.has(by)).map((by): Row => ({
    what,
    unit: "ms",
    ours: ms("ours"),
    peer: { name: peers[by].name, values: ms(by) },
    ...(peers[by].budget === undefined ? {} : { budget: peers[by].budget }),
  }));
  const middle = mine.toSorted((a, b) => a.ms - b.ms)[Math.floor(mine.length / 2)];
  if (middle !== undefined && rows.some((row) => within(row) === false)) {
    console.log(`\n${what}: where ${Math.round(median(ms("ours")))} ms go\n${timelineOfRun(middle)}`);
  }
  return rows;
}
