/** Tasks of an operator's playbook on real hosts: the example, and a rolling reboot. */
import assert from "node:assert/strict";
import { parse, stringify } from "yaml";
import { Site } from "./kit.ts";

const EXAMPLE = Deno.readTextFileSync(new URL("../../examples/task.ts", import.meta.url));
const REBOOT = `import { node, reboots, run, sh, step, withTasks } from "quorate";
import { etcdPlaybook } from "quorate/plugins/etcd";
export default withTasks(etcdPlaybook, {
  name: "patch",
  every: "30d",
  due: (f) => f.node.name === "n1" ? undefined : "asked for",
  steps: (f) => [step("reboot", run(sh\`systemctl reboot\`), { on: node(f.node), effect: reboots(f.node), idempotent: true })],
});`;

Deno.test("a task runs when it is due, one member at a time", async (t) => {
  await using site = await Site.up("task", { hosts: 3 });
  const members = ["n1", "n2", "n3"];
  const config = await site.config(members);
  await site.apply(config);
  const use = async (name: string, text: string) => {
    const settings = parse(await Deno.readTextFile(config));
    await Deno.writeTextFile(settings.services.metadata.playbook = `${config}.${name}.ts`, text);
    await Deno.writeTextFile(config, stringify(settings));
  };
  const onAll = (command: string) => Promise.all(members.map((host) => site.lab.must(host, command)));
  const changed = async (command: string, change: () => Promise<unknown>) => {
    const before = await onAll(command);
    await change();
    return (await onAll(command)).map((now, at) => now !== before[at]);
  };
  const START = "systemctl show -p InvocationID etcd";

  await t.step("the example restarts the members above its limit, once", async () => {
    await use("high", EXAMPLE);
    assert.deepEqual(await changed(START, () => site.apply(config)), [false, false, false]);
    await use("low", EXAMPLE.replace("4096", "1"));
    const { out } = await site.quorate(config, "plan");
    assert.equal(out.match(/free-memory on n\d/g)?.length, 3, out);
    assert.deepEqual(await changed(START, () => site.apply(config)), [true, true, true]);
    assert.deepEqual(await changed(START, () => site.apply(config)), [false, false, false]);
  });

  await t.step("one run reboots two hosts in turn", async () => {
    await use("reboot", REBOOT);
    assert.deepEqual(await changed("cut -d ' ' -f 22 /proc/1/stat", () => site.apply(config)), [
      false,
      true,
      true,
    ]);
    await site.mustBe(...members);
  });
});
