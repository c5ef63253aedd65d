/** Tasks of an operator's playbook on real hosts: the example, and a rolling reboot. */
import assert from "node:assert/strict";
import { Site } from "./kit.ts";
import { editConfig } from "./managed.ts";
import { furtherStep } from "./scope.ts";

const EXAMPLE = Deno.readTextFileSync(new URL("../../examples/task.ts", import.meta.url));
const REBOOT = `import { node, reboots, run, sh, step, withTasks } from "quorate";
import { etcdPlaybook } from "quorate/plugins/etcd";
export default withTasks(etcdPlaybook, {
  name: "patch",
  every: "30d",
  due: (f) => f.node.name === "n1" ? undefined : "asked for",
  steps: (f) => [step("reboot", run(sh\`COMMAND\`), { on: node(f.node), effect: reboots(f.node), idempotent: true })],
});`;

Deno.test("a task runs when it is due, one member at a time", async (test) => {
  await using site = await Site.up("task", { hosts: 3 });
  const members = ["n1", "n2", "n3"];
  const config = await site.formed(members);
  const use = async (name: string, text: string) => {
    await Deno.writeTextFile(`${config}.${name}.ts`, text);
    editConfig(config, (service) => service.playbook = `${config}.${name}.ts`);
  };
  const onAll = (command: string) => site.lab.each(members, command);
  const changed = async (command: string, change: () => Promise<unknown>) => {
    const before = await onAll(command);
    await change();
    return (await onAll(command)).map((now, at) => now !== before[at]);
  };
  const START = "systemctl show -p InvocationID etcd";

  await test.step("the example restarts the members above its limit, once", async () => {
    await use("high", EXAMPLE);
    assert.deepEqual(await changed(START, () => site.apply(config)), [false, false, false]);
    await use("low", EXAMPLE.replace("4096", "1"));
    const { out } = await site.quorate(config, "plan");
    assert.equal(out.match(/free-memory on n\d/g)?.length, 3, out);
    assert.deepEqual(await changed(START, () => site.apply(config)), [true, true, true]);
    assert.deepEqual(await changed(START, () => site.apply(config)), [false, false, false]);
  });

  await test.step("one run reboots two hosts in turn", async () => {
    await use("reboot", REBOOT.replace("COMMAND", "systemctl reboot"));
    assert.deepEqual(await changed("cut -d ' ' -f 22 /proc/1/stat", () => site.apply(config)), [
      false,
      true,
      true,
    ]);
    await site.mustBe(...members);
  });

  await furtherStep(
    test,
    "a pending reboot stops other restarts, and is not sent again by the next run",
    async () => {
      site.forget();
      await use("slow", REBOOT.replace("COMMAND", "echo >>/root/asked").replace('=== "n1"', '!== "n2"'));
      const first = site.start(config, "apply");
      await site.lab.awaits("n2", "test -e /root/asked");
      first.kill("SIGTERM");
      await first.exited;
      const slow = await Deno.readTextFile(config);
      await use(
        "others",
        EXAMPLE.replace("mib > LIMIT_MIB", "member.node !== 'n2'").replace(
          "{ output }",
          "{ output, member }",
        ),
      );
      assert.match((await site.apply(config, 3)).err, /n2 is about to reboot/);
      await Deno.writeTextFile(config, slow);
      await site.lab.reboot("n2");
      await site.apply(config);
      assert.equal(await site.lab.must("n2", "wc -l </root/asked"), "1");
    },
  );

  await test.step("a check that fails is reported", async () => {
    await use("typo", EXAMPLE.replace("grep VmRSS", "gerp VmRSS").replace("free-memory", "typo"));
    assert.match(
      (await site.apply(config, 3)).err,
      /the check of the task typo failed on n\d: exit code 127/,
    );
  });
});
