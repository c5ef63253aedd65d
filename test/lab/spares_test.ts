/** Spares and `quorate watch` on real hosts. With `--long`: all three services. */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { fileStore } from "../../src/state/store.ts";
import { Monitors } from "./ceph_kit.ts";
import { Site } from "./kit.ts";
import { editConfig, type Managed, runTool, THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";
import { Ensemble } from "./zookeeper_kit.ts";

/**
 * On a busy machine, one check of Ceph with a dead host takes 15 s, and a replacement needs about twenty
 * checks.
 */
const LIMIT_MS = 720_000;

async function withSpare(site: Managed) {
  const config = site.config(THREE, { policy: { replaceAfter: "4s", deadline: "10m" }, spares: ["n4"] });
  await site.apply(config);
  return config;
}

/** A playbook with a task of this name, which is due once. */
const playbookWith = (task: string) =>
  `import { node, nothing, run, sh, step, withTasks } from "quorate";
import { etcdPlaybook } from "quorate/plugins/etcd";
export default withTasks(etcdPlaybook, {
  name: "${task}",
  every: "1d",
  due: (f) => f.node.name === "n1" ? "asked for" : undefined,
  steps: (f) => [step("note", run(sh\`true\`), { on: node(f.node), effect: nothing, idempotent: true })],
});`;

async function underWatch(site: Managed) {
  const config = await withSpare(site);
  // Only a trigger can start a pass within the time that this test waits.
  const watch = site.start(config, "watch", "--every", "10m", "--listen", "9463", "-o", "json");
  const get = async (path: string) =>
    (await site.lab.exec([
      Deno.execPath(),
      "eval",
      `console.log(await (await fetch("http://127.0.0.1:9463${path}")).text())`,
    ])).stdout;
  const ends = (outcome: string, after = "") =>
    watch.says(new RegExp(`${after}[^]*"outcome":"${outcome}"`), LIMIT_MS);
  await ends("steady");
  await site.lab.awaits("n2", "grep -qsxE 'tail|perl' /proc/[0-9]*/comm");
  await site.lab.must("n2", `systemctl stop ${site.unitOn("n2")}`);
  // While the other members elect a leader, no quorum is seen, and the case is `restart`.
  await ends("converged", '"changeDone","case":"(repairCrashed|restart)"');
  assert.match(await get("/metrics"), /^quorate_build_info/m);
  assert.match(await get("/"), /^<!doctype html>[^]*n1[^]*n2[^]*n3/i);
  if (site instanceof Site) {
    const playbook = `${config}.ts`;
    Deno.writeTextFileSync(playbook, playbookWith("first"));
    editConfig(config, (service) => service.playbook = playbook);
    await ends("converged", '"changeDone","case":"task","subject":"first');
    Deno.writeTextFileSync(playbook, playbookWith("second"));
    await ends("converged", '"changeDone","case":"task","subject":"second');
  }

  const valid = Deno.readTextFileSync(config);
  Deno.writeTextFileSync(config, `${valid}\nsparse: true\n`);
  await ends("refused", '"rule":"config"');
  assert.match(await get("/healthz"), /the config has errors/);
  await site.lab.kill("n3");
  Deno.writeTextFileSync(config, valid);
  await ends("converged", '"changeDone","case":"replace"');
  await site.mustBe("n1", "n2", "n4");

  await site.lab.boot("n3");
  editConfig(config, (service) => service.spares = ["n4"]);
  await ends("converged", '"changeDone","case":"retire"');
  await site.mustBe("n1", "n2", "n4");
  watch.kill("SIGTERM");
  assert.equal((await watch.exited).code, 0);
}

furtherTest("a manager restarts its count if another manager has seen the member return", async () => {
  await using site = await Site.up("spare-two", { hosts: 4 });
  const config = site.config(THREE, { policy: { replaceAfter: "1h" }, spares: ["n4"] });
  await site.apply(config);
  const apply = (manager: string, command = "apply") =>
    runTool(site.lab, [command, "-c", config, "--state", `${site.lab.dir}/${manager}`], site.lab.dir);
  const status = async (): Promise<string> => (await apply("second", "status")).out.replace(/\s+/g, " ");
  const since = async (manager: string): Promise<number> => {
    const count = async () =>
      (await fileStore(`${site.lab.dir}/${manager}`, "metadata").readMemory()).down?.n3;
    await until(
      "n3 counts as down",
      async () => (await apply(manager), await count() !== undefined),
      LIMIT_MS,
    );
    return (await count())!.sinceMs!;
  };
  await site.lab.kill("n3");
  await since("first");
  const before = await since("second");
  const store = fileStore(`${site.lab.dir}/second`, "metadata");
  const memory = await store.readMemory();
  await store.writeMemory({ ...memory, down: { n3: { ...memory.down!.n3!, forMs: 1_800_000 } } });
  assert.match(await status(), /replaces it in (2\d|30) min/);
  assert.doesNotMatch(await status(), /could not read/);
  await site.lab.boot("n3");
  await until("the first manager sees n3", async () => (await apply("first")).code === 0, LIMIT_MS);
  await site.lab.kill("n3");
  await since("first");
  assert.match(await status(), /replaces it in 60 min/);
  const after = await since("second");
  assert.ok(after > before, "the count has started again");
  assert.equal(await since("second"), after, "the same note restarts it only once");
});

const services = {
  etcd: (name: string) => Site.up(name, { hosts: 4 }),
  ZooKeeper: (name: string) => Ensemble.up(name, 4),
  Ceph: (name: string) => Monitors.up(name, 4),
};
for (const [name, up] of Object.entries(services)) {
  const test = name === "etcd" ? Deno.test : furtherTest;
  test(`${name}: under watch a spare replaces a dead host, which then does no harm`, async () => {
    await using site = await up(`spare-${name.slice(0, 2).toLowerCase()}`);
    await underWatch(site);
  });
}
