/**
 * This tree against the last release, in turns on the same hosts: a steady run, `status`, the repair of a lost host and of a wiped
 * member, and `recover`. The repairs and the recovery also have the scripts beside them.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { must } from "../../test/hosts/process.ts";
import { LAST_RELEASE } from "../../test/unit/released/releases.ts";
import { diagnosis } from "./diagnosis.ts";
import { FAULTS } from "./faults.ts";
import { warmTree } from "./manager.ts";
import { recover } from "./recover.ts";
import { Bench, type Sample } from "./repair/bench.ts";
import { markdown, mean, type Row, spread, verdict } from "./rows.ts";

const MEGABYTES = 600;
const RECOVERY_ROUNDS = 2;

/** The database grows from one row to the next. `times` is the target, relative to the mean of `peer`. */
const REPAIRS = [
  { kind: "lost", megabytes: 0, peer: "documented", times: 1.5 },
  { kind: "wiped", megabytes: MEGABYTES, peer: "fastest", times: 1.3 },
] as const;

/** `against` is the source tree of the version to compare with. Default: the last release, from git. */
export async function release(rounds = 3, against?: string): Promise<readonly Row[]> {
  await using cleanUp = new AsyncDisposableStack();
  const tree = against ?? await lastRelease(cleanUp);
  await warmTree(tree);
  const steady = await diagnosis(undefined, tree);
  const repairs = await repairTable(rounds, tree);
  const recovery = await recover(Math.min(rounds, RECOVERY_ROUNDS), MEGABYTES, { against: tree });
  console.log(`\n${repairs}`);
  return [...steady, ...recovery];
}

async function lastRelease(cleanUp: AsyncDisposableStack): Promise<string> {
  const { commit } = LAST_RELEASE;
  const folder = await Deno.makeTempDir({ prefix: `quorate-${commit}-` });
  cleanUp.defer(() => Deno.remove(folder, { recursive: true }));
  const root = fileURLToPath(new URL("../..", import.meta.url));
  await must(["git", "-C", root, "archive", "-o", `${folder}/source.tar`, commit]);
  await must(["tar", "-xf", `${folder}/source.tar`, "-C", folder]);
  return folder;
}

async function repairTable(rounds: number, against: string): Promise<string> {
  const bench = await Bench.up("etcd", "bench-release", { against });
  await using _subject = bench.subject;
  const timesOf = (samples: readonly Sample[]): readonly number[] => samples.map(({ ms }) => ms);
  const rows: (readonly string[])[] = [];
  for (const { kind, megabytes, peer, times } of REPAIRS) {
    const samples = await bench.row(megabytes, kind, rounds);
    const ratio = mean(timesOf(samples.watch)) / mean(timesOf(samples[peer]));
    rows.push([
      `${FAULTS[kind]}, ${megabytes} MB`,
      ...[samples.watch, samples.previous, samples.documented, samples.fastest].map(timesOf).map(spread),
      `${ratio.toFixed(2)} × ${peer}, at most ${times}: ${verdict(ratio <= times)}`,
    ]);
  }
  return markdown(
    ["etcd", "`watch`", "other version", "documented commands", "fastest script", "target"],
    rows,
  );
}
