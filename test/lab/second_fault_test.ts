/** Members crash while a run waits for something else. The same run has to start them, and to report the lost quorum. */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { Site } from "./kit.ts";
import { editConfig, startTool, THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";

/** etcd exits with 2, as after a panic, and Debian's unit does not restart it. */
const CRASH = "kill -QUIT $(systemctl show -p MainPID --value etcd)";

const textOf = (path: string): string => {
  try {
    return Deno.readTextFileSync(path);
  } catch {
    return "";
  }
};

function withSignals(config: string, dir: string): string {
  return editConfig(config, (_, all) => {
    all.alerts = { command: ["/bin/sh", "-c", `{ cat; echo; } >>${dir}/alerts`] };
    all.metrics = { textfile: `${dir}/quorate.prom` };
  });
}

const writesOn = (site: Site, host: string) =>
  until("a write", async () => (await site.lab.on(host, "etcdctl --command-timeout 2s put k v")).code === 0);

Deno.test("a crash during a start that hangs is repaired and reported, and the hang ends the run", async () => {
  await using site = await Site.up("second-fault", { hosts: 3 });
  const { lab } = site;
  const { dir } = lab;
  await site.formed(THREE);
  await lab.must(
    "n1",
    `mkdir -p /etc/systemd/system/etcd.service.d
    printf '%s\\n' '[Service]' 'ExecStartPre=/bin/sleep 600' >/etc/systemd/system/etcd.service.d/slow.conf
    systemctl daemon-reload && systemctl stop etcd`,
  );
  const config = withSignals(site.config(THREE, { policy: { restartAfter: "10s", deadline: "3m" } }), dir);
  const run = startTool(lab, ["apply", "-c", config], dir);
  await until("the wait", () => textOf(`${dir}/state/journal.jsonl`).includes("is still starting"));
  await lab.must("n2", CRASH);
  await until("the alert", () => textOf(`${dir}/alerts`).includes('"kind":"quorumLost"'));
  await writesOn(site, "n3");
  assert.equal((await run.exited).code, 1, run.stderr());
  assert.match(
    run.stderr(),
    /n2 has stopped, and the quorum is lost[^]*no progress for 30 s[^]*n1 is still starting/,
  );
  assert.match(textOf(`${dir}/alerts`), /The quorum was lost for at least/);
  assert.match(textOf(`${dir}/quorate.prom`), /^quorate_quorum_held\S+ 1$/m);
});

furtherTest("a quorum that is lost while a command hangs is repaired beside that command", async () => {
  await using site = await Site.up("second-hook", { hosts: 4 });
  const { lab } = site;
  const { dir } = lab;
  await site.formed(THREE);
  Deno.writeTextFileSync(
    `${dir}/hook.ts`,
    `import { extend, node, nothing, run, sh, step } from "quorate";
    import { etcdPlaybook } from "quorate/plugins/etcd";
    const hang = sh\`touch /run/begun; until [ -e /run/go ]; do sleep 1; done\`;
    export default extend(etcdPlaybook, {
      add: { before: { "register-learner": (f) => [
        step("hang", run(hang), { on: node(f.node), effect: nothing, idempotent: true, timeoutMs: 300_000 }),
      ] } },
    });`,
  );
  const config = editConfig(withSignals(site.config([...THREE, "n4"]), dir), (s) => s.playbook = "./hook.ts");
  const run = startTool(lab, ["apply", "-c", config], dir);
  await until("the command", async () => (await lab.on("n4", "test -e /run/begun")).code === 0);
  await Promise.all(["n1", "n2"].map((host) => lab.must(host, CRASH)));
  await until("the alert", () => textOf(`${dir}/alerts`).includes('"kind":"quorumLost"'));
  await writesOn(site, "n3");
  await lab.must("n4", "touch /run/go");
  assert.equal((await run.exited).code, 0, run.stderr());
  await site.mustBe(...THREE, "n4");
});
