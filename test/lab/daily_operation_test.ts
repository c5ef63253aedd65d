/** Blocked, failing and interrupted work on one etcd, with a pager and a chat as receivers. */
import assert from "node:assert/strict";
import { listSnapshots } from "../../src/state/snapshots.ts";
import { until } from "../hosts/mod.ts";
import { Site } from "./kit.ts";
import { editConfig, THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";

const LIMIT_MS = 180_000;

const FREEZE = 'beforeLeave: () => [q.local("freeze", q.sh`echo frozen >&2; false`)]';

/** Stops, once, the sshd process that serves the step. Its session then hangs, and keeps the node's lock. */
const HANG = `beforeStop: (f) => f.name !== "n2" ? [] : [q.step("hang", q.run(q.sh\`
  [ ! -e /run/hung ] || exit 0
  pid=$$
  until grep -q ^sshd /proc/$pid/comm; do pid=$(awk '/^PPid/ { print $2 }' /proc/$pid/status); done
  echo $pid >/run/hung; kill -STOP $pid\`), { on: q.node(f.node), effect: q.nothing, idempotent: true })]`;

furtherTest("blocked, failing and interrupted work is reported once, and completes", async (test) => {
  await using site = await Site.up("daily", { hosts: 4 });
  const { lab } = site;
  await site.formed(THREE);
  const withHook = (config: string, hook: string): string => {
    Deno.writeTextFileSync(
      `${config}.ts`,
      `import * as q from "quorate";
import { etcdPlaybook } from "quorate/plugins/etcd";
export default q.withHooks(etcdPlaybook, { ${hook} });`,
    );
    return editConfig(config, (service) => service.playbook = `${config}.ts`);
  };

  await test.step("watch prints a blocked repair once, and each receiver gets its events", async () => {
    const textfile = `${lab.dir}/quorate.prom`;
    const receiver = (name: string, on: readonly string[]) => ({
      command: ["/usr/bin/tee", "-a", `${lab.dir}/${name}`],
      on,
    });
    const receivers = {
      pager: receiver("pager", ["refusal", "recovery"]),
      chat: receiver("chat", ["change"]),
    };
    const config = editConfig(
      site.config(THREE, { policy: { alertAfter: "0s", deadAfter: "1s" } }),
      (_, all) => Object.assign(all, { alerts: { receivers }, metrics: { textfile } }),
    );
    const read = (path: string): Promise<string> => Deno.readTextFile(path).catch(() => "");
    const metric = async (key: string): Promise<number> =>
      Number((await read(textfile)).split("\n").find((line) => line.includes(key))?.split(" ")[1]);
    const kinds = async (name: string): Promise<readonly string[]> =>
      (await read(`${lab.dir}/${name}`)).split("\n").filter(Boolean).map((line) => JSON.parse(line).kind);

    await lab.must("n3", "systemctl disable --now etcd");
    await using watch = site.start(config, "watch", "--every", "2s");
    const refused = 'quorate_runs_total{service="metadata",outcome="refused"}';
    await until("three passes are refused", async () => await metric(refused) >= 3, LIMIT_MS);
    assert.equal(watch.stderr().match(/^ {2}fix /gm)?.length, 1, watch.stderr());
    assert.deepEqual([await metric('member="n1"'), await metric('member="n3"')], [1, 0]);

    await lab.must("n3", "systemctl enable etcd");
    await until("n3 is started", async () => await metric('kind="repairCrashed"') === 1, LIMIT_MS);
    assert.match(watch.stderr(), /restart unhealthy member n3 … done/);
    assert.deepEqual([await kinds("pager"), await kinds("chat"), await metric('member="n3"')], [
      ["refusal", "recovery"],
      ["change"],
      1,
    ]);
  });

  await test.step("a run waits for the lock of its own hung session", async () => {
    const config = withHook(site.config(THREE), HANG);
    console.log(await site.prints(config, 0, "restart metadata"));
    await lab.must("n2", "kill -CONT $(cat /run/hung)");
  });

  await test.step("the member that keeps crashing is replaced, and failed tries share one snapshot", async () => {
    const policy = { stabilize: "5s" };
    await site.apply(site.config(THREE, { policy }));
    for (let exits = 0; exits < 3; exits++) {
      await lab.must(
        "n3",
        "systemctl kill -s KILL etcd; sleep 1; until systemctl is-active -q etcd; do sleep 0.2; done",
        { timeoutMs: LIMIT_MS },
      );
    }
    const wanted = ["n1", "n2", "n4"];
    const plan = await site.prints(site.config(wanted, { policy }), 0, "plan metadata");
    console.log(plan);
    assert.match(plan, /exits of n3[^]*replace n3→n4/);

    const frozen = withHook(site.config(wanted, { policy }), FREEZE);
    const counts: number[] = [];
    for (let tries = 0; tries < 3; tries++) {
      assert.match(await site.prints(frozen, 1, "apply --retry"), /frozen/);
      counts.push((await listSnapshots(site.state, "metadata")).length);
    }
    // The first try adds n4, and the second is the first of the removal.
    assert.ok(counts[1] === counts[2] && counts[0] !== 0, counts.join());
    await site.exits(site.config(wanted, { policy }), 0, "apply --retry");
    await site.mustBe(...wanted);
  });
});
