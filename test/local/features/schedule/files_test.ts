/**
 * Tests the files that `quorate schedule` writes. Where systemd, cron or logrotate is installed, that program
 * parses them.
 */
import assert from "node:assert/strict";
import {
  command,
  CRON_FILE,
  cronFile,
  crontabLine,
  lastRun,
} from "../../../../src/features/schedule/cron.ts";
import { logrotate } from "../../../../src/features/schedule/logrotate.ts";
import { spanMs } from "../../../../src/features/schedule/runs.ts";
import {
  askedIn,
  flawOf,
  isOurs,
  jitterS,
  type Schedule,
} from "../../../../src/features/schedule/schedule.ts";
import { units } from "../../../../src/features/schedule/systemd.ts";

const usual: Schedule = {
  program: ["/usr/local/bin/quorate"],
  config: "/etc/quorate/quorate.yaml",
  state: "/var/lib/quorate",
  everyMs: 60_000,
  limitMs: 900_000,
  unpacks: true,
  writes: [],
};
const odd: Schedule = {
  ...usual,
  program: ["/opt/my 50% $HOME tools/quorate"],
  config: "/etc/quorate/it's 100%/$1 quorate.yaml",
  state: "/srv/quorate state 5%",
  cache: "/srv/cache %h",
  writes: ["/srv/back up %n"],
};

/** Runs the test in a temporary folder, and removes the folder afterwards. */
async function inDir(test: (dir: string) => Promise<void>): Promise<void> {
  const dir = await Deno.makeTempDir();
  try {
    await test(dir);
  } finally {
    await Deno.remove(dir, { recursive: true });
  }
}
const text = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);

Deno.test("each scheduler file is marked as Quorate's, and records its settings", () => {
  const cron = cronFile(usual);
  assert.ok(typeof cron !== "string");
  for (const { text } of [...units(usual), cron, logrotate(usual)]) {
    assert.ok(isOurs(text));
    assert.deepEqual(askedIn(text), { config: usual.config, state: usual.state, everyMs: 60_000 });
  }
  assert.equal(askedIn(logrotate(odd).text)?.cache, odd.cache, "of who installed it");
  assert.ok(!isOurs("[Unit]\nDescription=Quorate\n"));
  assert.equal(askedIn("# Made\n# {"), undefined);
});

Deno.test("the timer's service may write only to the folders that it needs", () => {
  const [service] = units(usual);
  assert.match(service?.text ?? "", /^ExecStart=\/usr\/local\/bin\/quorate apply --config \S+ --state \S+$/m);
  assert.match(
    service?.text ?? "",
    /^StateDirectory=quorate\nStateDirectoryMode=0700\nCacheDirectory=quorate\n/m,
  );
  assert.doesNotMatch(service?.text ?? "", /ReadWritePaths|MemoryDenyWriteExecute/);
  const [other] = units(odd);
  assert.doesNotMatch(other?.text ?? "", /StateDirectory|CacheDirectory/);
  assert.match(other?.text ?? "", /^Environment="QUORATE_CACHE=\/srv\/cache %%h"$/m);
  for (const folder of ["/srv/quorate state 5%%", "-/srv/back up %%n", "-/srv/cache %%h"]) {
    assert.ok(other?.text.includes(`\nReadWritePaths="${folder}"\n`), folder);
  }
});

Deno.test("systemd finds nothing wrong with the units, blanks and percent signs included", () =>
  inDir(async (dir) => {
    const program = `${dir}/my 50% $HOME quorate`;
    await Deno.writeTextFile(program, "#!/bin/sh\n", { mode: 0o755 });
    for (const { path, text } of units({ ...odd, program: [program] })) {
      await Deno.writeTextFile(`${dir}/${path.split("/").at(-1)}`, text);
    }
    const files = [`${dir}/quorate.timer`, `${dir}/quorate.service`];
    const args = ["verify", "--man=no", "--recursive-errors=one", ...files];
    const { code, stderr } = await new Deno.Command("systemd-analyze", { args }).output();
    assert.deepEqual([code, text(stderr)], [0, ""]);
  }));

Deno.test("cron accepts only intervals that divide an hour or a day", () => {
  const times = (everyMs: number): string => {
    const file = cronFile({ ...usual, everyMs });
    return typeof file === "string" ? file : /^([^ #=\n]+ \S+ \S+ \S+ \S+) root /m.exec(file.text)?.[1] ?? "";
  };
  assert.equal(times(60_000), "* * * * *");
  assert.equal(times(300_000), "*/5 * * * *");
  assert.equal(times(3_600_000), "0 * * * *");
  assert.equal(times(6 * 3_600_000), "0 */6 * * *");
  for (const ms of [1000, 90_000, 7 * 60_000, 5 * 3_600_000]) {
    assert.match(times(ms), /divides an hour or a day/);
  }
});

Deno.test("the line for a user's own crontab has no user, and escapes a percent sign", () =>
  assert.equal(
    crontabLine({ ...usual, config: "/home/sre/100% up.yaml", everyMs: 300_000 }),
    "*/5 * * * * /usr/local/bin/quorate apply --config '/home/sre/100\\% up.yaml' --state /var/lib/quorate 2>&1 | logger -t quorate",
  ));

Deno.test("a percent sign in a path is escaped for cron, and an overlong line is refused", () => {
  const file = cronFile(odd);
  assert.ok(typeof file !== "string" && file.path === CRON_FILE);
  const line = file.text.trim().split("\n").at(-1) ?? "";
  assert.equal(line.replaceAll("\\%", "").includes("%"), false);
  assert.ok(line.replaceAll("\\%", "%").endsWith(command(odd)), "and it is the command that the tests run");
  assert.match(String(cronFile({ ...usual, config: `/etc/${"x".repeat(900)}` })), /more than cron reads/);
});

/**
 * Runs the command from the cron line in a shell. Quorate is replaced by a script that reports its arguments.
 */
async function ran(dir: string, schedule: Schedule, script: string) {
  const [program = ""] = schedule.program;
  await Deno.writeTextFile(program, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  await Deno.mkdir(`${dir}/bin`, { recursive: true });
  await Deno.writeTextFile(`${dir}/bin/logger`, `#!/bin/sh\necho "$*" >>'${dir}/log'; cat >>'${dir}/log'\n`, {
    mode: 0o755,
  });
  const env = { PATH: `${dir}/bin:/usr/bin:/bin` };
  return new Deno.Command("/bin/sh", { args: ["-c", command(schedule)], clearEnv: true, env }).output();
}
const at = (dir: string): Schedule => ({
  ...odd,
  everyMs: 1000,
  program: [`${dir}/it's 50% $HOME quorate`],
  state: `${dir}/state 5%`,
});

Deno.test("cron's line passes the arguments unchanged, prints nothing, and keeps the exit code", () =>
  inDir(async (dir) => {
    const schedule = at(dir);
    const { code, stdout, stderr } = await ran(dir, schedule, 'printf "<%s>" "$@"; echo oops >&2; exit 3');
    assert.deepEqual([code, text(stdout), text(stderr)], [0, "", ""]);
    const words = ["apply", "--config", schedule.config, "--state", schedule.state];
    const log = await Deno.readTextFile(`${dir}/log`);
    assert.equal(log, `-t quorate\n${words.map((w) => `<${w}>`).join("")}oops\n`);
    assert.equal(await Deno.readTextFile(lastRun(schedule.state)), "3\n");
    assert.equal(((await Deno.stat(schedule.state)).mode ?? 0) & 0o777, 0o700);
  }));

Deno.test("cron's line does not start a second run while one is at work", () =>
  inDir(async (dir) => {
    const schedule = at(dir);
    await Deno.mkdir(`${schedule.state}/locks`, { recursive: true });
    using held = await Deno.open(lastRun(schedule.state), { write: true, create: true });
    await held.lock(true);
    await held.write(new TextEncoder().encode("5\n"));
    const busy = await ran(dir, schedule, `touch '${dir}/started'`);
    assert.deepEqual([busy.code, text(busy.stdout), text(busy.stderr)], [0, "", ""]);
    await assert.rejects(Deno.stat(`${dir}/started`), Deno.errors.NotFound);
    assert.equal(await Deno.readTextFile(lastRun(schedule.state)), "5\n", "what it tells stays");
    await held.unlock();
    assert.equal((await ran(dir, schedule, "exit 0")).code, 0);
    assert.equal(await Deno.readTextFile(lastRun(schedule.state)), "0\n");
  }));

Deno.test("what a run leaves in the background does not keep cron's lock", () =>
  inDir(async (dir) => {
    const schedule = at(dir);
    await ran(dir, schedule, `sleep 600 >/dev/null 2>&1 & echo $! >'${dir}/left'`);
    try {
      await ran(dir, schedule, "exit 7");
      assert.equal(await Deno.readTextFile(lastRun(schedule.state)), "7\n");
    } finally {
      Deno.kill(Number(await Deno.readTextFile(`${dir}/left`)), "SIGKILL");
    }
  }));

Deno.test("cron's runs begin up to a tenth of the interval later", () => {
  assert.equal(jitterS(usual), 6);
  assert.match(command(usual), /sleep \$\(\(\$\(od -An -N2 -tu2 \/dev\/urandom\)\*6\/65536\)\); /);
  assert.doesNotMatch(command({ ...usual, everyMs: 1000 }), /sleep/);
});

Deno.test("a schedule refuses paths that it cannot quote, and a systemd timer also refuses temporary paths", () => {
  assert.equal(flawOf(usual, "systemd"), undefined);
  assert.equal(flawOf(odd, "cron"), undefined);
  for (const bad of ['/etc/"q".yaml', "/etc/a\\b.yaml", "/etc/a\nb.yaml"]) {
    assert.match(flawOf({ ...usual, config: bad }, "cron") ?? "", /cannot be written/, bad);
  }
  assert.match(flawOf({ ...usual, config: "/tmp/q.yaml" }, "systemd") ?? "", /temporary folder/);
  assert.equal(flawOf({ ...usual, config: "/tmp/q.yaml" }, "cron"), undefined);
  // A unit with a private /tmp would lose the files that it writes to these paths.
  const temporary = [{ writes: ["/srv/backup", "/var/tmp"] }, { writes: ["/tmp"] }, { cache: "/tmp/q" }];
  for (const lost of temporary) {
    assert.match(flawOf({ ...usual, ...lost }, "systemd") ?? "", /temporary folder/, JSON.stringify(lost));
  }
  assert.equal(flawOf({ ...usual, writes: ["/tmpfs/backup", "/srv/tmp"] }, "systemd"), undefined);
});

Deno.test("time spans are parsed in systemd's format", () => {
  assert.equal(spanMs("1h 2min 3.5s"), 3_723_500);
  assert.equal(spanMs("250ms"), 250);
  for (const none of ["infinity", "", "soon"]) assert.equal(spanMs(none), undefined, none);
});

Deno.test("a binary that systemd would not start, and a line of too many bytes for cron, are refused", () => {
  const apostrophe = { ...usual, program: ["/opt/it's/quorate"] };
  assert.match(flawOf(apostrophe, "systemd") ?? "", /apostrophe/);
  assert.equal(flawOf(apostrophe, "cron"), undefined);
  assert.match(String(cronFile({ ...usual, config: `/${"ü".repeat(400)}` })), /more than cron reads/);
});
