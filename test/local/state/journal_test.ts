import assert from "node:assert/strict";
import { join } from "node:path";
import { fileJournal, recorder } from "../../../src/state/journal.ts";
import { followJournal } from "../../../src/state/journal_follower.ts";
import { readJournal, runsSince } from "../../../src/state/journal_reader.ts";
import { ink } from "../../../src/report/lines.ts";
import { gistOfRun, journalList } from "../../../src/report/journal_text.ts";
import type { Event, Happening } from "../../../src/model/runs/event.ts";
import { StateError } from "../../../src/state/state_error.ts";
import { events, runs } from "../../unit/report/samples.ts";
import { tempFolder } from "../../unit/temp_folder.ts";

async function inDir(test: (dir: string) => Promise<void>): Promise<void> {
  using folder = tempFolder();
  await test(folder.path);
}
const run = (id: string, service: string, happenings: readonly Happening[]): readonly Event[] =>
  events(service, happenings).map((e) => ({ ...e, run: id }));
const recorded = (happenings: readonly Happening[]): readonly string[] => {
  const lines: string[] = [];
  events("metadata", happenings).forEach(recorder({ append: (event) => lines.push(event.event) }));
  return lines;
};
const file = (dir: string): string => join(dir, "journal.jsonl");

Deno.test("a run with nothing to do writes no journal line", () => {
  assert.deepEqual(recorded(runs.steady), []);
  assert.deepEqual(recorded(runs.yielded), []);
});

Deno.test("a run that changes, refuses or fails is journaled from its start", () => {
  for (const name of ["converged", "failed", "refused", "quorumLost", "unfinished"] as const) {
    assert.equal(recorded(runs[name])[0], "runStarted", name);
    assert.equal(recorded(runs[name]).at(-1), "runEnded", name);
  }
});

Deno.test("a change is written as it happens, so that a run which is killed leaves what it did", () => {
  assert.deepEqual(recorded(runs.converged.slice(0, 5)).at(-1), "stepStarted");
});

Deno.test("the journal omits checks that found nothing new", () => {
  const [started, observed, ...rest] = runs.refused;
  const many = [started, observed, { ...observed, ms: 9 }, { ...observed, ms: 7 }, ...rest];
  assert.equal(recorded(many).filter((e) => e === "observed").length, 1);
});

Deno.test("the journal is read back with the oldest run first", () =>
  inDir(async (dir) => {
    const journal = fileJournal(dir);
    const written = [
      run("r1", "a", runs.failed),
      run("r2", "a", runs.refused),
      run("r2", "b", runs.converged),
    ];
    written.flat().forEach((e) => journal.append(e));
    const { runs: read, damaged } = await readJournal(dir, { runs: 10 });
    assert.deepEqual(damaged, []);
    assert.deepEqual(read.map((r) => r.events), written);
    const one = await readJournal(dir, { runs: 1, service: "a" });
    assert.deepEqual(one.runs.map((r) => r.run), ["r2"]);
    assert.equal(((await Deno.stat(file(dir))).mode ?? 0) & 0o777, 0o600);
  }));

Deno.test("a refusal that each run repeats does not bury the run that led to it", () =>
  inDir(async (dir) => {
    const journal = fileJournal(dir, { maxBytes: 20_000, keep: 5 });
    run("r0", "a", runs.failed).forEach((e) => journal.append(e));
    const ids = Array.from({ length: 60 }, (_, i) => `r${i + 1}`);
    for (const id of ids) {
      for (const service of ["a", "b"]) run(id, service, runs.refused).forEach((e) => journal.append(e));
    }
    const { runs: read } = await readJournal(dir, { runs: 3, gist: gistOfRun });
    assert.deepEqual(read.map((r) => [r.run, r.service, r.since !== undefined]), [
      ["r0", "a", false],
      ["r60", "a", true],
      ["r60", "b", true],
    ]);
    assert.match(ink(journalList(read), false), / since 2026-01-02 03:04:00Z or longer: S9: /);
    const words = (text: string) => text.split(/\s+/);
    for (const width of [80, 120]) {
      const text = ink(journalList(read, width), false);
      assert.ok(text.split("\n").every((line) => line.length <= width), text);
      assert.ok(text.split("\n").length > read.length + 1, "it is wrapped");
      assert.deepEqual(words(text), words(ink(journalList(read), false)), "no word is cut or lost");
    }
  }));

Deno.test("equal runs are counted, and a damaged line is found, across the pieces of a large file", () =>
  inDir(async (dir) => {
    const repeated = Array.from({ length: 5_000 }, (_, i) => run(`r${i + 1}`, "a", runs.refused));
    const lines = [run("r0", "a", runs.failed), ...repeated].flat().map((event) => JSON.stringify(event));
    await Deno.writeTextFile(file(dir), `${lines.toSpliced(9_000, 0, "{torn").join("\n")}\n`);
    assert.ok((await Deno.stat(file(dir))).size > 3 * 1024 ** 2);
    const { runs: read, damaged } = await readJournal(dir, { runs: 3, gist: gistOfRun });
    assert.deepEqual(read.map((one) => [one.run, one.count]), [["r0", undefined], ["r5000", 5_000]]);
    assert.deepEqual(damaged, [{ path: file(dir), line: 9_001 }]);
    const all = await readJournal(dir, { runs: 5_000 });
    assert.deepEqual(all.runs.map((one) => one.events), repeated);
  }));

Deno.test("equal runs before the requested time are not counted", () =>
  inDir(async (dir) => {
    const journal = fileJournal(dir);
    for (const day of [1, 2, 3, 4, 5]) {
      const time = new Date(Date.UTC(2026, 0, day)).toISOString();
      run(`r${day}`, "a", runs.refused).forEach((event) => journal.append({ ...event, time }));
    }
    const read = await readJournal(dir, { runs: 3, gist: gistOfRun, sinceMs: Date.UTC(2026, 0, 4) });
    assert.deepEqual(read.runs.map(({ count, since }) => [count, since]), [[2, "2026-01-04T00:00:00.000Z"]]);
  }));

Deno.test("a missing journal is read as empty", () =>
  inDir(async (dir) => {
    assert.deepEqual(await readJournal(join(dir, "none"), { runs: 3 }), { runs: [], damaged: [] });
  }));

Deno.test("a state directory that is a file, or a journal that is a folder, causes an error with the path", () =>
  inDir(async (dir) => {
    const state = join(dir, "state");
    await Deno.writeTextFile(state, "");
    const asFile = new StateError(
      `Cannot read the journal ${file(state)}: a part of the path is not a folder`,
    );
    await assert.rejects(readJournal(state, { runs: 1 }), asFile);
    await Deno.mkdir(file(dir));
    const asFolder = new StateError(`Cannot read the journal ${file(dir)}: it is a folder`);
    await assert.rejects(readJournal(dir, { runs: 1 }), asFolder);
  }));

Deno.test("a damaged line is skipped and named, and does not swallow the one after it", () =>
  inDir(async (dir) => {
    const journal = fileJournal(dir);
    const [first, second] = run("r1", "a", runs.refused);
    assert.ok(first && second);
    journal.append(first);
    await Deno.writeTextFile(file(dir), '{"time":"2026', { append: true });
    journal.append(second);
    const { runs: read, damaged } = await readJournal(dir, { runs: 10 });
    assert.deepEqual(damaged, [{ path: file(dir), line: 2 }]);
    assert.deepEqual(read[0]?.events, [first, second]);
  }));

Deno.test("a journal that is full is rotated, and the runs of former files are still read", () =>
  inDir(async (dir) => {
    const journal = fileJournal(dir, { maxBytes: 1_500, keep: 2 });
    const written = Array.from({ length: 20 }, (_, i) => run(`r${i}`, "a", runs.refused));
    written.flat().forEach((e) => journal.append(e));
    const files = (await Array.fromAsync(Deno.readDir(dir))).map((e) => e.name).sort();
    assert.deepEqual(files, ["journal.jsonl", "journal.jsonl.1", "journal.jsonl.2", "journal.jsonl.lock"]);
    const { runs: read } = await readJournal(dir, { runs: 3 });
    assert.deepEqual(read.map((r) => r.events), written.slice(-3));
    for (const e of Deno.readDirSync(dir)) assert.ok(Deno.statSync(join(dir, e.name)).size < 2_500);
  }));

Deno.test("processes that write and rotate at once lose and mix no line", () =>
  inDir(async (dir) => {
    const script = `
      import { fileJournal } from ${JSON.stringify(import.meta.resolve("../../../src/state/journal.ts"))};
      const journal = fileJournal(${JSON.stringify(dir)}, { maxBytes: 40_000, keep: 9 });
      for (let i = 0; i < 200; i++) {
        journal.append({
          time: "t", run: Deno.args[0] + "-" + i, service: "a", event: "yielded", holder: "x".repeat(300),
        });
      }`;
    const path = join(dir, "writer.ts");
    await Deno.writeTextFile(path, script);
    const writers = ["p", "q", "r"].map((name) =>
      new Deno.Command(Deno.execPath(), { args: ["run", "-A", "--no-check", path, name] }).output()
    );
    for (const { code, stderr } of await Promise.all(writers)) {
      assert.equal(code, 0, new TextDecoder().decode(stderr));
    }
    const { runs: read, damaged } = await readJournal(dir, { runs: 1_000 });
    assert.deepEqual([damaged, read.length], [[], 600]);
  }));

Deno.test("a run is found in the journal by a prefix of its id, with all its services", () =>
  inDir(async (dir) => {
    const journal = fileJournal(dir);
    const wanted = [run("abcdef01-2", "a", runs.failed), run("abcdef01-2", "b", runs.refused)];
    [...run("abcdef02-2", "a", runs.refused), ...wanted.flat()].forEach((e) => journal.append(e));
    const { runs: read } = await readJournal(dir, { run: "abcdef01", runs: 10 });
    assert.deepEqual(read.map((r) => r.events), wanted);
  }));

/** Follows the journal, and runs one of `steps` at each poll. Returns the entries seen, in order. */
async function followed(dir: string, steps: readonly (() => void)[]): Promise<readonly string[]> {
  const stop = new AbortController();
  const left = [...steps];
  const seen: string[] = [];
  const tick = (): Promise<void> => {
    const step = left.shift();
    if (step === undefined) stop.abort();
    else step();
    return Promise.resolve();
  };
  for await (const one of followJournal(dir, {}, stop.signal, tick)) {
    seen.push("event" in one ? one.run : `${one.path}:${one.line}`);
  }
  return seen;
}

Deno.test("following the journal yields only new lines, even if no file exists yet", () =>
  inDir(async (dir) => {
    const journal = fileJournal(dir);
    const one = (id: string) => () =>
      run(id, "a", runs.refused).slice(0, 1).forEach((e) => journal.append(e));
    assert.deepEqual(await followed(dir, [one("r1"), one("r2"), () => {}]), ["r1", "r2"]);
    assert.deepEqual(await followed(dir, [one("r3"), () => {}]), ["r3"]);
  }));

Deno.test("following the journal misses no line across any number of rotations", () =>
  inDir(async (dir) => {
    const journal = fileJournal(dir);
    const one = (id: string): void =>
      run(id, "a", runs.refused).slice(0, 1).forEach((e) => journal.append(e));
    // Rotates the journal as logrotate does with `nocreate`.
    const rotate = (): void => {
      for (let n = 5; n >= 1; n--) {
        const from = n === 1 ? file(dir) : `${file(dir)}.${n - 1}`;
        try {
          Deno.renameSync(from, `${file(dir)}.${n}`);
        } catch { /* not there yet */ }
      }
    };
    one("before");
    const seen = await followed(dir, [
      () => one("r1"),
      rotate,
      () => one("r2"),
      () => {
        one("r3");
        rotate();
        one("r4");
        rotate();
        one("r5");
      },
      () => {},
    ]);
    assert.deepEqual(seen, ["r1", "r2", "r3", "r4", "r5"]);
  }));

Deno.test("following the journal reports a damaged line, and waits for an incomplete one", () =>
  inDir(async (dir) => {
    const [first] = run("r1", "a", runs.refused);
    const line = JSON.stringify(first);
    const add = (text: string) => (): void => Deno.writeTextFileSync(file(dir), text, { append: true });
    const seen = await followed(dir, [
      add("{\n"),
      add(line.slice(0, 20)),
      add(line.slice(20)),
      add("\n"),
      () => {},
    ]);
    assert.deepEqual(seen, [`${file(dir)}:1`, "r1"]);
  }));

Deno.test("runsSince() yields whole runs in parts, although runs overlap and the journal is rotated meanwhile", () =>
  inDir(async (dir) => {
    const on = (day: number, some: readonly Event[]): readonly Event[] =>
      some.map((event) => ({ ...event, time: new Date(Date.UTC(2026, 0, day)).toISOString() }));
    const refusals = (day: number) =>
      Array.from({ length: 2_000 }, (_, i) => on(day, run(`r${day}-${i}`, "a", runs.refused)));
    const [old, during, after] = [refusals(1), refusals(2), refusals(3)];
    const killed = on(2, run("killed", "c", runs.converged.slice(0, 5)));
    const slow = on(2, run("slow", "b", runs.converged));
    const written = [...old, killed, slow.slice(0, 3), ...during, slow.slice(3), ...after].flat();
    await Deno.writeTextFile(file(dir), written.map((event) => `${JSON.stringify(event)}\n`).join(""));

    const parts: (readonly Event[])[][] = [];
    for await (const part of runsSince(dir, {}, Date.UTC(2026, 0, 2))) {
      if (parts.length === 0) await Deno.rename(file(dir), `${file(dir)}.1`);
      parts.push(part.runs.map((one) => one.events));
    }
    assert.deepEqual(parts.flat(), [killed, slow, ...during, ...after]);
    assert.ok(parts.filter((part) => part.length > 0).length > 1, "the killed run holds nothing back");
  }));
