import assert from "node:assert/strict";
import {
  differs,
  find,
  hasLogrotate,
  kindOf,
  put,
  runsCron,
} from "../../../../src/features/schedule/machine.ts";
import type { ManagementNode } from "../../../../src/features/protection_sources.ts";
import { runsOf } from "../../../../src/features/schedule/runs.ts";
import type { Schedule } from "../../../../src/features/schedule/schedule.ts";
import { cronFile } from "../../../../src/features/schedule/cron.ts";
import { logrotate } from "../../../../src/features/schedule/logrotate.ts";
import { units } from "../../../../src/features/schedule/systemd.ts";

const schedule: Schedule = {
  program: ["/usr/local/bin/quorate"],
  config: "/etc/quorate/quorate.yaml",
  state: "/var/lib/quorate",
  everyMs: 60_000,
  limitMs: 900_000,
  unpacks: true,
  writes: [],
};
const timer = [...units(schedule), logrotate(schedule)];
const cron = [cronFile(schedule)].flatMap((file) => typeof file === "string" ? [] : [file]);

type MachineTest = (machine: ManagementNode, told: string[]) => Promise<void>;

/**
 * Runs the test on a fake machine in a folder, which logs the commands that it gets. `daemon` is its answer
 * to whether a cron daemon runs.
 */
async function onMachine(test: MachineTest, daemon = "yes\n"): Promise<void> {
  const root = await Deno.makeTempDir();
  const told: string[] = [];
  try {
    for (const folder of ["etc/systemd/system", "etc/cron.d", "etc/logrotate.d"]) {
      await Deno.mkdir(`${root}/${folder}`, { recursive: true });
    }
    const machine = {
      root,
      sh: (line: string) =>
        Promise.resolve(void told.push(line)).then(() => line.includes("/comm") ? daemon : ""),
    };
    await test(machine, told);
  } finally {
    await Deno.remove(root, { recursive: true });
  }
}
const files = (root: string, folder = ""): readonly string[] =>
  [...Deno.readDirSync(root + folder)].flatMap((e) =>
    e.isDirectory ? files(root, `${folder}/${e.name}`) : [`${folder}/${e.name}`]
  ).sort();

Deno.test("a repeated schedule install changes no file, but repeats the calls to systemd", () =>
  onMachine(async (machine, told) => {
    await put(machine, find(machine, timer));
    assert.deepEqual(files(machine.root), timer.map((one) => one.path).sort());
    assert.ok(!find(machine, timer).some(differs));
    const all = [
      "systemctl daemon-reload",
      "systemctl enable --quiet quorate.timer",
      "systemctl restart quorate.timer",
    ];
    assert.deepEqual(told.splice(0), all);
    await put(machine, find(machine, timer));
    assert.deepEqual(told, all);
  }));

Deno.test("removing the schedule deletes all of its files, and no others", () =>
  onMachine(async (machine, told) => {
    const others = { "/etc/cron.d/backup": "# mine\n", "/etc/systemd/system/etcd.service": "[Unit]\n" };
    for (const [path, text] of Object.entries(others)) await Deno.writeTextFile(machine.root + path, text);
    await put(machine, find(machine, timer));
    told.length = 0;
    await put(machine, find(machine, []));
    assert.deepEqual(files(machine.root), Object.keys(others));
    assert.equal(told[0], "systemctl disable --quiet --now quorate.timer", "before its file goes");
    assert.match(told[1] ?? "", /is-active quorate.service/);
    assert.equal(told[2], "systemctl daemon-reload");
  }));

Deno.test("put() removes the cron file, and returns only when the job has released its lock", () =>
  onMachine(async (machine) => {
    await put(machine, find(machine, cron));
    await Deno.mkdir(`${machine.root}/var/lib/quorate/locks`, { recursive: true });
    using lock = await Deno.open(`${machine.root}/var/lib/quorate/locks/.schedule`, {
      write: true,
      create: true,
    });
    await lock.lock(true);
    const order: string[] = [];
    await put(machine, find(machine, []), () => {
      order.push(`waits, with the scheduler ${kindOf(find(machine, []))}`);
      setTimeout(() => {
        order.push("the job ends");
        lock.unlockSync();
      }, 50);
    });
    assert.deepEqual(order, ["waits, with the scheduler undefined", "the job ends"]);
  }));

Deno.test("put() keeps the units until the timer's run has ended", () =>
  onMachine(async (machine) => {
    await put(machine, find(machine, timer));
    const states = ["activating", "deactivating", "inactive"];
    const sh = (line: string): Promise<string> => {
      if (!line.includes("is-active")) return Promise.resolve("");
      assert.equal(kindOf(find(machine, [])), "systemd");
      return Promise.resolve(`${states.shift()}\n`);
    };
    await put({ ...machine, sh }, find(machine, []));
    assert.deepEqual([states, kindOf(find(machine, []))], [[], undefined]);
  }));

Deno.test("a file of the same name that somebody else wrote is neither ours nor removed", () =>
  onMachine(async (machine, told) => {
    const path = `${machine.root}/etc/cron.d/quorate`;
    await Deno.writeTextFile(path, "* * * * * root quorate apply\n");
    const [found] = find(machine, cron).filter((one) => one.wanted !== undefined);
    assert.deepEqual([found?.ours, found?.text], [false, "* * * * * root quorate apply\n"]);
    assert.equal(kindOf(find(machine, [])), undefined);
    await put(machine, find(machine, []));
    assert.equal(await Deno.readTextFile(path), "* * * * * root quorate apply\n");
    assert.deepEqual(told, []);
  }));

Deno.test("switching between cron and systemd leaves only one scheduler", () =>
  onMachine(async (machine, told) => {
    await put(machine, find(machine, timer));
    await put(machine, find(machine, cron));
    assert.deepEqual(files(machine.root), ["/etc/cron.d/quorate"]);
    assert.equal(kindOf(find(machine, cron)), "cron");
    assert.ok(told.includes("systemctl disable --quiet --now quorate.timer"));
    await put(machine, find(machine, timer));
    assert.deepEqual(files(machine.root), timer.map((one) => one.path).sort());
    assert.equal(kindOf(find(machine, timer)), "systemd");
  }));

Deno.test("the timer stays if cron's file cannot be written", () =>
  onMachine(async (machine, told) => {
    await put(machine, find(machine, timer));
    told.length = 0;
    await Deno.remove(`${machine.root}/etc/cron.d`);
    await assert.rejects(put(machine, find(machine, cron)), Deno.errors.NotFound);
    assert.deepEqual([told, files(machine.root)], [[], timer.map((one) => one.path).sort()]);
  }));

Deno.test("only a cron daemon that runs on this machine is detected", async () => {
  const dir = await Deno.makeTempDir();
  const sh = async (line: string): Promise<string> => {
    const { stdout } = await new Deno.Command("sh", { args: ["-c", line] }).output();
    return new TextDecoder().decode(stdout);
  };
  try {
    // A process is named after its executable, so copy `sleep` to `crond`.
    await Deno.copyFile("/bin/sleep", `${dir}/crond`);
    using _daemon = ended(new Deno.Command(`${dir}/crond`, { args: ["600"] }).spawn());
    assert.equal(await runsCron({ root: "", sh }), true);
  } finally {
    await Deno.remove(dir, { recursive: true });
  }
});
const ended = (child: Deno.ChildProcess): Disposable => ({ [Symbol.dispose]: () => child.kill("SIGKILL") });

Deno.test("under SELinux logrotate is left out: it may not rename the journal, which bounds itself", () =>
  onMachine(async (machine) => {
    assert.equal(hasLogrotate(machine), true);
    await Deno.mkdir(`${machine.root}/etc/selinux`);
    for (const [mode, may] of [["disabled", true], ["permissive", false], ["enforcing", false]] as const) {
      const text = `# SELINUX= can be enforcing\nSELINUX=${mode}\nSELINUXTYPE=targeted\n`;
      await Deno.writeTextFile(`${machine.root}/etc/selinux/config`, text);
      assert.equal(hasLogrotate(machine), may, mode);
    }
  }));

const NOW = new Date("2026-11-27T08:30:20Z");

Deno.test("the timer's next run and last result are read from systemd", async () => {
  const said = (state: string, next: string, timer = "active"): ManagementNode => ({
    root: "",
    sh: (line) => {
      if (line.endsWith("quorate.timer")) {
        return Promise.resolve(`ActiveState=${timer}\nNextElapseUSecMonotonic=${next}\n`);
      }
      return Promise.resolve(
        line.endsWith("quorate.service")
          ? `Result=exit-code\nExecMainExitTimestamp=Fri 2026-11-27 08:30:01 UTC\nExecMainStatus=3\nActiveState=${state}\n`
          : "1000.25 3900.00\n",
      );
    },
  });
  assert.deepEqual(await runsOf(said("failed", "17min 20.250000s"), "systemd", schedule, NOW), {
    next: "2026-11-27 08:31:00Z, in 40 s",
    last: "Fri 2026-11-27 08:30:01 UTC, exit code 3 (exit-code)",
    stopped: false,
  });
  assert.equal((await runsOf(said("activating", "infinity"), "systemd", schedule, NOW)).next, "running now");
  const off = await runsOf(said("failed", "", "inactive"), "systemd", schedule, NOW);
  assert.deepEqual([off.stopped, off.next], [
    true,
    "never: quorate.timer is inactive; `systemctl start quorate.timer`",
  ]);
});

Deno.test("cron's last run is read from its lock file", () =>
  onMachine(async (machine) => {
    const after = (last: string) => ({ next: "2026-11-27 08:31:00Z, in 40 s", last, stopped: false });
    assert.deepEqual(await runsOf(machine, "cron", schedule, NOW), after("none yet"));
    const locks = `${machine.root}/var/lib/quorate/locks`;
    await Deno.mkdir(locks, { recursive: true });
    await Deno.writeTextFile(`${locks}/.schedule`, "5\n");
    await Deno.utime(`${locks}/.schedule`, NOW, new Date("2026-11-27T08:30:03Z"));
    assert.deepEqual(
      await runsOf(machine, "cron", schedule, NOW),
      after("2026-11-27 08:30:03Z, exit code 5"),
    );
    const late = new Date("2026-11-27T08:33:04Z");
    const old = "2026-11-27 08:30:03Z, exit code 5, more than three intervals ago";
    assert.ok((await runsOf(machine, "cron", schedule, late)).last.startsWith(old));
  }));

Deno.test("cron's full hour is that of the machine's time zone", () =>
  onMachine(async (machine) => {
    const next = async (zone: string, everyMs: number): Promise<string> => {
      const sh = (line: string): Promise<string> =>
        line.includes("%z") ? Promise.resolve(zone) : machine.sh(line);
      return (await runsOf({ ...machine, sh }, "cron", { ...schedule, everyMs }, NOW)).next;
    };
    assert.match(await next("+0000\n", 3_600_000), /^2026-11-27 09:00:00Z, /);
    assert.match(await next("+0530\n", 3_600_000), /^2026-11-27 09:30:00Z, /);
    assert.match(await next("-0330\n", 3_600_000), /^2026-11-27 09:30:00Z, /);
    assert.match(await next("+0530\n", 1_200_000), /^2026-11-27 08:50:00Z, /);
    assert.match(await next("+0545\n", 1_800_000), /^2026-11-27 08:45:00Z, /);
  }));

Deno.test("no next run is reported without a cron daemon", () =>
  onMachine(async (machine) => {
    const { next, stopped } = await runsOf(machine, "cron", schedule, NOW);
    assert.deepEqual([stopped, next], [true, "never: no cron daemon is running; `systemctl start cron`"]);
  }, ""));

Deno.test("a user other than root is advised that only root can read cron's last run", async () => {
  const read = Deno.readTextFileSync;
  Deno.readTextFileSync = () => {
    throw new Deno.errors.PermissionDenied("Permission denied (os error 13)");
  };
  try {
    const { last } = await runsOf({ root: "", sh: () => Promise.resolve("") }, "cron", schedule, NOW);
    assert.equal(last, "unknown: only root can read it");
  } finally {
    Deno.readTextFileSync = read;
  }
});
