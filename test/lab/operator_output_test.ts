/** What an operator reads during a bad night, on real hosts: status, a dead host, its replacement, and a recovery. */
import assert from "node:assert/strict";
import { underLimits } from "../../src/cli/installed_timer.ts";
import { quote } from "../../src/playbook/dsl/render.ts";
import { units } from "../../src/features/schedule/systemd.ts";
import { inFolder } from "../files/cli/run.ts";
import { Site } from "./kit.ts";
import { furtherTest } from "./scope.ts";

furtherTest("the output guides an operator through a dead host and a lost quorum", async (test) => {
  await using site = await Site.up("operator", { hosts: 4 });
  const { lab } = site;
  const alerts = `${lab.dir}/alerts`;
  const configOf = async (...members: readonly string[]): Promise<string> => {
    const path = site.config(members, { policy: { deadAfter: "1s", alertAfter: "0s" } });
    await Deno.writeTextFile(path, `alerts: { command: [/usr/bin/tee, -a, ${alerts}] }\n`, { append: true });
    return path;
  };
  const printed = async (
    code: number,
    config: string,
    command: string,
    ...args: string[]
  ): Promise<string> => {
    const ran = await site.quorate(config, command, ...args);
    console.log(`$ quorate ${[command, ...args].join(" ")}\n${ran.out}${ran.err}`);
    assert.equal(ran.code, code);
    return ran.out + ran.err;
  };
  const lastAlert = async (): Promise<string> =>
    JSON.parse((await Deno.readTextFile(alerts)).trim().split("\n").at(-1) ?? "").text;
  const [three, other] = [await configOf("n1", "n2", "n3"), await configOf("n1", "n2", "n4")];

  await test.step("status has the size, the lag and the uptime of each member", async () => {
    await site.apply(three);
    const rows = /^ {2}n\d +[\d.]+ +(leader|voter) +healthy +3\S+ +\d+Ki\/2Gi +\d+ +\d+[sm]$/gm;
    assert.equal((await printed(0, three, "status", "--check")).match(rows)?.length, 3);
  });

  await test.step("a command that works in a shell fails under the restrictions of the timer", async () => {
    const schedule = { program: ["/bin/true"], config: "/etc/q.yaml", state: "/var/lib/q", everyMs: 60_000 };
    for (
      const { path, text } of units({ ...schedule, limitMs: 60_000, unpacks: false, writes: ["/srv/a b"] })
    ) {
      await lab.must("n4", `mkdir -p '/srv/a b'; cat >${path}; systemctl daemon-reload`, { stdin: text });
    }
    const launch = await underLimits(10_000, { root: "", sh: (line) => lab.must("n4", line) });
    assert.ok(typeof launch !== "string", String(launch));
    const write = (file: string) =>
      lab.on(
        "n4",
        `echo sent | ${launch(["/bin/sh", "-c", 'cat >"${1}"', "sh", file]).map(quote).join(" ")}`,
      );
    assert.match((await write("/var/log/notify")).stderr, /Read-only file system/);
    assert.equal((await write("/srv/a b/notify")).code, 0);
    assert.equal(await lab.must("n4", "cat '/srv/a b/notify'"), "sent");
  });

  await test.step("a dead host is named with the margin, and its replacement has a short plan", async () => {
    await lab.kill("n3");
    await site.serving("n1");
    const down =
      /metadata: serving, with 2 of 3 voters healthy: n3 is down\. It tolerates no failure\. .*Next: .*n3/;
    assert.match(
      await printed(3, three, "apply"),
      /2 of 3 voters healthy\. It tolerates no failure\.\s+Problem +n3 [^]*Next +Bring n3 back/,
    );
    assert.match(await lastAlert(), down);
    const plan = await printed(0, other, "plan", "-o", "text");
    assert.match(plan, /-\/\+ replace n3→n4\n[^]*\nPlan: 1 to add, 0 to change, 1 to remove\./);
    assert.doesNotMatch(await printed(0, other, "apply"), /register-learner|not: /);
  });

  await test.step("a recovery ends with success, on the screen and as an alert", async () => {
    await Promise.all(["n2", "n4"].map((host) => lab.kill(host)));
    const gone = ["n2", "n3", "n4"].flatMap((host) => ["--gone", host]);
    const { code, err } = await (async () => {
      // Retry, because the last member keeps reporting its quorum for a moment.
      for (let tries = 0;; tries++) {
        const ran = await site.quorate(other, "recover", "metadata", "--yes-lose-writes", ...gone);
        if (ran.code !== 3 || tries === 5) return ran;
      }
    })();
    console.log(err);
    assert.equal(code, 5);
    assert.match(err, /\nmetadata: the cluster serves again\..*\n$/);
    assert.match(await lastAlert(), /^metadata: serving, .* The cluster serves again after recover n1/);
  });
});

// `check` runs the compiler, which is too slow for the unit tests.
furtherTest(
  "check warns if only some of the joining cases are extended",
  () =>
    inFolder(async ({ run, dir }) => {
      await Deno.writeTextFile(
        `${dir}/playbook.ts`,
        `import { extend, management, nothing, run, sh, step } from "quorate";
import { etcdPlaybook } from "quorate/plugins/etcd";
const open = () => [step("open", run(sh\`true\`), { on: management, effect: nothing, idempotent: true })];
export default extend(etcdPlaybook, { add: { before: { promote: open } } });
`,
        { mode: 0o644 },
      );
      const { code, err } = await run("check", "playbook.ts");
      assert.equal(code, 0, err);
      assert.match(err, /warning: your steps run in add, but nodes also join during replace, repairWiped\./);
    }),
);
