import assert from "node:assert/strict";
import type { Logged } from "../../../src/model/facts/stability.ts";
import shell from "../../../src/node/disturbance_log.sh" with { type: "text" };
import leaderless from "../../../src/node/leaderless_log.sh" with { type: "text" };
import { readDisturbances } from "../../../src/node/disturbance_log.ts";
import { tempFolder } from "../../unit/temp_folder.ts";

/** Runs the command on a host two hours east of UTC, whose process has the file `server.log` open. */
async function printed(command: string, journal: string, file: string): Promise<string> {
  using dir = tempFolder();
  Deno.writeTextFileSync(`${dir.path}/journalctl`, `#!/bin/sh\ncat <<'END'\n${journal}\nEND\n`, {
    mode: 0o755,
  });
  Deno.writeTextFileSync(`${dir.path}/server.log`, file);
  const script = `${shell}\n${leaderless}\nPATH=$PWD:$PATH; exec 7<server.log; ${command}`;
  const { stdout } = await new Deno.Command("sh", {
    args: ["-c", script],
    cwd: dir.path,
    env: { TZ: "EET-2" },
  }).output();
  return new TextDecoder().decode(stdout);
}

async function logged(journal: string, file: string): Promise<Logged> {
  const answer = await printed("disturbance_log 900 'became leader' kv $$", journal, file);
  return readDisturbances({ n1: answer }, 1000 * Number(answer.split(/\s/)[1]));
}

Deno.test("the journal has the elections, and how each process has exited", async () => {
  const journal = `30.1 n1 kv[9]: 1a became leader at term 4
20.2 n1 systemd[1]: kv.service: Failed with result 'oom-kill'.
20.1 n1 systemd[1]: kv.service: Main process exited, code=killed, status=9/KILL
15.0 n1 kv[8]: 1a became candidate at term 3
10.2 n1 systemd[1]: kv.service: Failed with result 'exit-code'.
10.1 n1 systemd[1]: kv.service: Main process exited, code=exited, status=2/INVALIDARGUMENT`;
  assert.deepEqual(await logged(journal, "1970-01-01T00:00:29Z became leader\n"), {
    electionsMs: [30_000],
    exits: [
      { node: "n1", atMs: 10_000, how: "exit code 2" },
      { node: "n1", atMs: 20_000, how: "killed with SIGKILL for lack of memory" },
    ],
  });
});

Deno.test("a log file may have local times or a zone, and other times are left out", async () => {
  const file = `[1970-01-01 02:00:01,123] INFO became leader
1970-01-01T01:00:02.500+0100 7f3a 0 became leader
{"level":"info","ts":"1970-01-01T00:00:03.1Z","msg":"became leader"}
became leader
2999-01-01 00:00:00 became leader
`;
  assert.deepEqual(await logged("", file), { electionsMs: [1_000, 2_000, 3_000], exits: [] });
});

Deno.test("logs that are read after a repair count only up to the check before it", () => {
  const answer = "now 100\nwon 50\nwon 61\nwon 70\nexit 80 exited 1\n";
  assert.deepEqual(readDisturbances({ n1: answer }, 100_000, 60_000), {
    electionsMs: [50_000, 60_000],
    exits: [],
  });
});

Deno.test("a failed start right after the check does not replace the crash before it", () => {
  const answer = "now 100\nexit 10 killed 9\nexit 61 exited 1\n";
  const { exits } = readDisturbances({ n1: answer }, 100_000, 60_000);
  assert.deepEqual(exits.map(({ atMs }) => atMs), [10_000]);
});

Deno.test("a member has had no leader since the last loss in any log, or else since its first search", async () => {
  const atSecond100 = 'date() { if [ "$1" = +%s ]; then echo 100; else command date "$@"; fi; }';
  const seconds = (journal: string, file = "") =>
    printed(`${atSecond100}; leaderless_seconds lost searches kv $$`, journal, file);
  assert.equal(await seconds("10.0 lost\n60.0 lost\n70.0 searches"), "39\n");
  assert.equal(await seconds("70.0 searches\n80.0 searches"), "29\n");
  assert.equal(await seconds("10.0 lost", "1970-01-01T00:01:30Z lost\n"), "9\n");
  assert.equal(await seconds("10.0 serves"), "");
});
