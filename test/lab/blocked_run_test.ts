/** `status`, `plan` and `audit` show what keeps the next run from repairing, and an alert begins with the dead member. */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { must } from "../hosts/process.ts";
import type { Message } from "../../src/alerts/message.ts";
import { Site } from "./kit.ts";
import { editConfig, runTool, THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";

const LIMIT_MS = 240_000;

/** The hook stands for a load balancer that answers 503. */
const PLAYBOOK = `import { management, nothing, run, sh, step, withHooks } from "quorate";
import { etcdPlaybook } from "quorate/plugins/etcd";
export default withHooks(etcdPlaybook, {
  beforeLeave: () => [step("drain", run(sh\`exit 22\`), { on: management, effect: nothing, idempotent: true })],
});
`;

furtherTest("status and plan report what blocks the next run", async (test) => {
  await using site = await Site.up("blocked-run", { hosts: 4 });
  const { lab } = site;
  const [playbook, log, state] = [`${lab.dir}/playbook.ts`, `${lab.dir}/alerts`, `${lab.dir}/small`];
  Deno.writeTextFileSync(playbook, PLAYBOOK, { mode: 0o600 });
  const config = site.config(THREE, {
    nodes: [...THREE, "n4"],
    spares: ["n4"],
    policy: { replaceAfter: "1h", deadAfter: "1s" },
  });
  await site.apply(config);
  editConfig(config, (service) => service.playbook = playbook);
  const prints = async (code: number, line: string): Promise<string> => {
    const text = await site.prints(config, code, line);
    console.log(`$ quorate ${line}\n${text.startsWith("<!doctype") ? text.match(/<h1>.*/) : text}`);
    return text;
  };

  await test.step("a drill passes with a spare that has the binary, but no unit", async () => {
    await lab.must(
      "n4",
      "unit=$(systemctl show --value -p FragmentPath etcd); rm $unit; rm -f /etc/init.d/etcd; systemctl daemon-reload",
    );
    assert.match(await prints(0, "drill"), /n4 has no unit for a test start/);
  });

  await test.step("a full state disk is a problem, and refuses the repair of a stopped member", async () => {
    await must(["sh", "-c", 'mkdir "$1" && mount -t tmpfs -o size=1m,mode=700 none "$1"', "sh", state]);
    await using unmount = new AsyncDisposableStack();
    unmount.defer(async () => void await must(["umount", state]));
    await must(["sh", "-c", '! cat /dev/zero >"$1/filler"', "sh", state]);
    const full = /Problem +Cannot write to the state directory \S+: no room[^]*Next +Free some space/;
    const reportsFullDisk = async (...args: string[]): Promise<void> => {
      const { code, out, err } = await runTool(lab, [...args, "-c", config, "--state", state]);
      console.log(out);
      assert.equal(code, 3, err);
      assert.match(out, full);
      assert.doesNotMatch(out, /replaces it in/);
    };
    await reportsFullDisk("status", "--check");
    await lab.must("n2", "systemctl stop etcd");
    await reportsFullDisk("status", "--check");
    await reportsFullDisk("plan");
    assert.match(
      await prints(5, "status --check"),
      /replaces it in \d+ min, unless a repair brings it back first/,
    );
  });

  await test.step("with a broken playbook, status and audit show the cluster, and apply starts nothing", async () => {
    Deno.writeTextFileSync(playbook, `${PLAYBOOK}(`);
    const shown = /2 of 3 voters healthy[^]*Problem +The playbook does not load[^]*quorate validate/;
    assert.match(await prints(78, "status"), shown);
    assert.match(await prints(3, "audit"), shown);
    await prints(3, "apply");
    await prints(78, "restart metadata");
    assert.notEqual((await lab.on("n2", "systemctl is-active etcd")).code, 0);
    Deno.writeTextFileSync(playbook, PLAYBOOK);
    await site.applied(config, LIMIT_MS);
  });

  await test.step("a due backup hides neither a dead member nor the countdown of its spare", async () => {
    await lab.kill("n3");
    await until("n3 counts as down", async () => {
      await site.quorate(config, "apply");
      return /replaces it in/.test(await site.prints(config, 0, "status"));
    }, LIMIT_MS);
    editConfig(config, (service) => service.policy.backup = { every: "1m", dir: `${lab.dir}/no-backup-yet` });
    assert.match(await prints(0, "plan"), /Next +Nothing to do: the spare n4 replaces it in[^]*task backup/);
    assert.match(await prints(0, "status"), /Next +Nothing to do: the spare n4 replaces it in/);
    assert.match(
      await prints(0, "status -o html"),
      /<h1><span class="yellow">[^<]*n3 is down\. It tolerates no failure/,
    );
  });

  await test.step("the alert for a failed hook begins with the dead member", async () => {
    editConfig(config, (service, all) => {
      service.policy.replaceAfter = "2s";
      all.alerts = { command: ["/usr/bin/tee", "-a", log], on: ["failure"] };
    });
    await until(
      "the replacement fails",
      async () => (await site.quorate(config, "apply")).code === 1,
      LIMIT_MS,
    );
    const { text }: Message = JSON.parse(Deno.readTextFileSync(log));
    console.log(text);
    assert.match(
      text,
      /^metadata: serving, with 2 of 3 voters healthy: n3 is down\. It tolerates no failure\. Replace n3→n4 failed/,
    );
  });
});
