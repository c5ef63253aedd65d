/**
 * `deno task chaos:watch --minutes M --seed S`: one `quorate watch` keeps an etcd cluster with a spare through random faults, one at
 * a time, under a writing client. It fails if the cluster does not heal, if an acknowledged write is lost, or if the memory or the
 * file descriptors of the process grow.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { shippedOf } from "../../scripts/bench/manager.ts";
import { until } from "../hosts/mod.ts";
import { warm } from "../../scripts/warm.ts";
import { clock } from "../../src/manager/compose.ts";
import { Random } from "../../src/sim/random.ts";
import { Site } from "../lab/kit.ts";
import { editConfig } from "../lab/managed.ts";
import { cure, draw, type Fault, inject } from "./faults.ts";

const { values } = parseArgs({
  args: Deno.args,
  options: { minutes: { type: "string", default: "60" }, seed: { type: "string", default: "1" } },
});
const [minutes, seed] = [Number(values.minutes), Number(values.seed)];
if (!(minutes >= 3) || !Number.isSafeInteger(seed)) {
  console.error("usage: deno task chaos:watch [--minutes M] [--seed S], with at least 3 minutes");
  Deno.exit(64);
}

const PAUSE_MS = 25_000;
const HEAL_MS = 300_000;
/** Longer than any fault from `draw` lasts, including the boot after it. */
const REPLACE_AFTER = "60s";

await warm();
await using site = await Site.up("chaos-watch", { hosts: 4, etcd: "3.7" });
const { lab } = site;
const policy = { replaceAfter: REPLACE_AFTER, replaceLimit: 1000, backup: { keep: 2 } };
const config = await site.config(["n1", "n2", "n3"], { policy });
editConfig(config, (service) => service.spares = ["n4"]);
await site.apply(config);
await using writer = await site.driver.writer();
// Run Quorate with the same runtime flags as the executable, because they decide how far the heap grows.
const program = await shippedOf(fileURLToPath(new URL("../..", import.meta.url)), `${lab.dir}/quorate`);
const flags = ["--state", site.state, "--every", "20s", "--listen", "9463", "-o", "json"];
await using watch = lab.spawn([...program, "watch", "-c", config, ...flags]);

/** The hosts of the three voters, if all of them serve. */
async function healthy(): Promise<readonly string[] | undefined> {
  const answers = await Promise.all(
    lab.hosts.map(({ name }) =>
      site.etcdctl(name, "get witness --command-timeout=1s").catch(() => undefined)
    ),
  );
  const serving = lab.hosts.filter((_, at) => answers[at]?.code === 0).map(({ name }) => name);
  if (serving.length !== 3) return undefined;
  return await site.mustBe(...serving).then(() => serving, () => undefined);
}

async function healed(what: string): Promise<readonly string[]> {
  for (const began = clock.now(); clock.now() - began < HEAL_MS; await clock.sleep(3_000)) {
    const members = await healthy();
    if (members !== undefined) return members;
  }
  throw new Error(
    `The cluster did not heal after: ${what}\n${watch.stdout().slice(-3_000)}${watch.stderr()}`,
  );
}

function usage(): { readonly mb: number; readonly files: number } {
  const [, kb] = /VmRSS:\s*(\d+)/.exec(Deno.readTextFileSync(`/proc/${watch.pid}/status`)) ?? [];
  return { mb: Math.round(Number(kb) / 1024), files: [...Deno.readDirSync(`/proc/${watch.pid}/fd`)].length };
}

const random = new Random(seed);
const began = clock.now();
const samples: ReturnType<typeof usage>[] = [];
const counts = new Map<string, number>();
let members = await healed("the start");
while (clock.now() - began < minutes * 60_000) {
  const drawn = draw(random, members, await site.leader(members), true);
  const isLost = random.percent(12);
  const fault: Fault = isLost ? { ...drawn, kind: "power off" } : drawn;
  const name = isLost ? "host lost" : fault.kind;
  const at = clock.now();
  await inject(lab, fault);
  // A lost host comes back only after the spare has its vote.
  await (isLost ? healed(`${name} on ${fault.host}`) : clock.sleep(fault.forMs));
  await cure(lab, fault);
  members = await healed(`${name} on ${fault.host}`);
  const seconds = Math.round((clock.now() - at) / 1000);
  await writer.goesOn(`after ${name}`);
  await clock.sleep(PAUSE_MS);
  if (random.percent(15)) editConfig(config, () => {});
  const page =
    `const answer = await fetch("http://127.0.0.1:9463/"); await answer.text(); Deno.exit(Number(!answer.ok))`;
  await until(
    "the status page answers",
    async () => (await lab.exec([Deno.execPath(), "eval", page])).code === 0,
  );
  members = await healed("a pause");
  const sample = usage();
  samples.push(sample);
  counts.set(name, (counts.get(name) ?? 0) + 1);
  const minute = ((clock.now() - began) / 60_000).toFixed(1);
  console.error(
    `${minute} min: ${name} on ${fault.host}, healthy after ${seconds} s; ${sample.mb} MB, ${sample.files} files`,
  );
}

watch.kill("SIGTERM");
assert.equal((await watch.exited).code, 0, watch.stderr());
console.log(`${samples.length} faults: ${[...counts].map(([name, count]) => `${count} ${name}`).join(", ")}`);
const changes = [...watch.stdout().matchAll(/"changeDone","case":"(\w+)"/g)].map(([, kind]) => kind);
console.log(
  `changes: ${[...Map.groupBy(changes, String)].map(([kind, all]) => `${all.length} ${kind}`).join(", ")}`,
);
console.log(await writer.judged(await healed("the end")));
for (const [what, unit] of [["mb", "MB"], ["files", "file descriptors"]] as const) {
  const medians = [0, 1, 2, 3].map((quarter) => {
    const part = samples.slice(quarter * samples.length / 4, (quarter + 1) * samples.length / 4);
    return part.map((one) => one[what]).sort((a, b) => a - b)[part.length >> 1] ?? NaN;
  });
  console.log(`median of each quarter: ${medians.join(", ")} ${unit}`);
  // The first quarter includes the warm-up of the runtime.
  if (!((medians[3] ?? NaN) <= 1.05 * (medians[1] ?? NaN))) {
    console.log(`${unit} have grown`);
    Deno.exitCode = 1;
  }
}
