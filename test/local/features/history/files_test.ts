/** The files of the history: their limit, their faults, and several writers. */
import assert from "node:assert/strict";
import { ROTATION, updateHistory } from "../../../../src/features/history/files.ts";
import { servicePaths } from "../../../../src/state/paths.ts";
import { tempFolder } from "../../../unit/temp_folder.ts";
import { cluster, CRASHED, Night } from "../../../files/features/history/kit.ts";

const states = async (night: Night): Promise<string> =>
  (await night.history()).quorum.map(({ state }) => state).join();

Deno.test("the history has a size limit, and keeps the state of a steady cluster across it", async () => {
  using dir = tempFolder();
  const night = new Night(dir.path);
  const folder = `${dir.path}/history`;
  night.check(0);
  const filler = {
    kind: "diagnosis",
    time: new Date(night.nowMs).toISOString(),
    member: "",
    text: "x".repeat(300_000),
  } as const;
  for (let n = 0; n < 40; n++) updateHistory(dir.path, "kv", () => ({ records: [filler] }));
  night.check(60);
  night.check(60);
  const sizes = [...Deno.readDirSync(folder)].filter(({ name }) => /\.jsonl(\.\d)?$/.test(name))
    .map(({ name }) => Deno.statSync(`${folder}/${name}`).size);
  assert.equal(sizes.length, ROTATION.keep + 1);
  assert.ok(sizes.every((size) => size < ROTATION.maxBytes + 310_000));
  assert.equal(await states(night), "full");
});

Deno.test("a history that cannot be written throws nothing, and that time is unknown", async () => {
  using dir = tempFolder();
  const night = new Night(dir.path);
  const { history } = servicePaths(dir.path, "kv");
  night.check(0);
  night.check(60);
  Deno.renameSync(history, `${history}.kept`);
  Deno.symlinkSync("/dev/full", history);
  for (let run = 0; run < 5; run++) night.change(night.check(60, cluster({ n2: CRASHED })), "restart", "n2");
  assert.equal(night.errors.length, 15);
  Deno.renameSync(`${history}.kept`, history);
  night.check(60);
  night.check(60);
  assert.equal(await states(night), "full,unknown,full");

  const blocked = new Night(history);
  blocked.check(0).started();
  assert.equal(blocked.errors.length, 2);
});

Deno.test("damaged lines, unknown records, a damaged last check and a clock that is set back lose nothing else", async () => {
  using dir = tempFolder();
  const night = new Night(dir.path);
  const { history, lastCheck } = servicePaths(dir.path, "kv");
  night.check(0);
  night.check(60, cluster({ n2: CRASHED }));
  Deno.writeTextFileSync(history, 'null\n{"kind":"newer"}\n{"kind":"check","time":"x"}\n{"kind":', {
    append: true,
  });
  Deno.writeTextFileSync(lastCheck, "{");
  night.check(60);
  night.check(-90, cluster({ n3: CRASHED }));
  night.check(100);
  const { incidents, quorum } = await night.history();
  assert.deepEqual(incidents.map(({ members }) => members), [["n2"], ["n3"]]);
  assert.ok(quorum.every((span, at) => at === 0 || quorum[at - 1]?.toMs === span.fromMs));
});

Deno.test("processes that write at once mix no lines, and the next check is recorded", async () => {
  using dir = tempFolder();
  const code = `import { updateHistory } from "${
    import.meta.resolve("../../../../src/features/history/files.ts")
  }";
    const record = { kind: "check", time: "2026-01-31T02:59:00Z", state: "lost", desired: 3, members: [] };
    for (let n = 0; n < 300; n++) updateHistory(Deno.args[0], "kv", () => ({ records: [record], last: { cluster: record } }));`;
  const ends = await Promise.all(
    [1, 2, 3].map(() =>
      new Deno.Command(Deno.execPath(), { args: ["eval", code, dir.path], cwd: import.meta.dirname! })
        .output()
    ),
  );
  assert.deepEqual(ends.map(({ code }) => code), [0, 0, 0]);
  const lines = Deno.readTextFileSync(servicePaths(dir.path, "kv").history).split("\n").filter(Boolean);
  assert.equal(lines.map((line) => JSON.parse(line)).length, 900);
  const night = new Night(dir.path);
  night.check(0);
  night.check(60);
  assert.match(await states(night), /full$/);
});
