/** `--accept` on real etcd, with an operator at a terminal. */
import assert from "node:assert/strict";
import { atTerminal } from "./at_terminal.ts";
import { Site } from "./kit.ts";
import { editConfig, THREE } from "./managed.ts";
import { furtherTest, releaseTest } from "./scope.ts";

const FIVE = [...THREE, "n4", "n5"];

const yes = (word: string): string => word;
const no = (): string => "";
const startOf = (site: Site, host: string): Promise<string> =>
  site.lab.must(host, "systemctl show -p ExecMainStartTimestampMonotonic,ActiveState etcd");

releaseTest("an operator accepts the objection that was shown, and no other", async (test) => {
  await using site = await Site.up("accept", { hosts: 5 });
  const { lab } = site;
  const alerts = `${lab.dir}/alerts`;
  const configOf = (members: readonly string[]): string =>
    editConfig(
      site.config(members),
      (_, all) => all.alerts = { command: ["/bin/sh", "-c", `cat >>${alerts}`] },
    );
  const config = configOf(FIVE);
  const mask = "systemctl mask --now etcd";
  const unmask = "systemctl unmask etcd";
  await site.apply(config);
  await site.put("n1", "kept", "yes");
  await lab.must("n5", mask);
  const before = await startOf(site, "n1");

  await test.step("without a terminal or a confirmation, nothing is passed", async () => {
    assert.match(
      await site.prints(config, 3, "maintain n1 --accept S7"),
      /is ignored[^]*S7 .*lower the number of tolerated failures/,
    );
    assert.equal((await atTerminal(site, config, "maintain n1 --accept S7", no)).code, 3);
    assert.equal((await atTerminal(site, config, "maintain n1 --accept S6")).code, 3);
    assert.equal(await startOf(site, "n1"), before);
  });

  await test.step("a state that gets worse during the question is not accepted", async () => {
    const { code, text } = await atTerminal(site, config, "maintain n1 --accept S7", async (word) => {
      await lab.must("n4", mask);
      await lab.awaits("n1", "etcdctl put after n4");
      return word;
    });
    assert.equal(code, 3, text);
    assert.match(text, /once, type n1[^]*S6 /);
    assert.equal(await startOf(site, "n1"), before);
  });

  await test.step("an accepted outage lasts for the maintenance, and is recorded", async () => {
    const { code, text } = await atTerminal(site, config, "maintain n1 --accept S6", yes);
    assert.equal(code, 0, text);
    assert.match(text, /risk +clients get no service/);
    assert.match(await startOf(site, "n1"), /ActiveState=inactive/);
    assert.match(await site.prints(config, 0, "journal -v"), /has accepted a risk \(S6\)/);
    assert.match(await Deno.readTextFile(alerts), /has accepted a risk \(S6\)/);
    await site.exits(config, 0, "maintain n1 --done");
    await lab.must("n4", `${unmask}; systemctl enable --now etcd`);
    await lab.awaits("n4", "etcdctl get kept");
  });

  await test.step("a removal may lower the margin", async () => {
    const { text } = await atTerminal(site, configOf(["n1", "n2", "n3", "n5"]), "apply --accept S7", yes);
    assert.deepEqual((await site.members("n1")).map((m) => m.name).sort(), ["n1", "n2", "n3", "n5"], text);
    await lab.must("n5", `${unmask}; systemctl enable --now etcd`);
    await site.converges(configOf(["n1", "n2"]), "n1", "n2");
  });

  await test.step("each restart of a cluster of two is confirmed", async () => {
    const starts = () => Promise.all([startOf(site, "n1"), startOf(site, "n2")]);
    const old = await starts();
    const { code, text } = await atTerminal(
      site,
      configOf(["n1", "n2"]),
      "restart metadata --accept S6",
      yes,
      yes,
    );
    assert.equal(code, 0, text);
    assert.ok((await starts()).every((now, at) => now !== old[at]));
    await site.mustBe("n1", "n2");
    assert.equal(await site.get("n1", "kept"), "yes");
  });
});

furtherTest("the only member is reconfigured and rebooted after a confirmation", async () => {
  await using site = await Site.up("accept", { hosts: 1 });
  await site.formed(["n1"]);
  await site.put("n1", "kept", "yes");
  const config = site.config(["n1"], { options: { env: { ETCD_MAX_TXN_OPS: "256" } } });
  const before = await startOf(site, "n1");
  const stale = await atTerminal(site, config, "apply --accept S6", (word) => {
    editConfig(config, (service) => service.options.env.ETCD_MAX_TXN_OPS = "512");
    return word;
  });
  assert.match(stale.text, /the config has changed/);
  assert.equal(await startOf(site, "n1"), before);

  const applied = await atTerminal(site, config, "apply --accept S6", yes);
  assert.equal(applied.code, 0, applied.text);
  await site.lab.must("n1", "grep -qz ETCD_MAX_TXN_OPS=512 /proc/$(pgrep -x etcd)/environ");

  const boot = await site.bootId("n1");
  const rebooted = await atTerminal(site, config, "reboot n1 --accept S6", yes);
  assert.equal(rebooted.code, 0, rebooted.text);
  assert.notEqual(await site.bootId("n1"), boot);
  assert.equal(await site.get("n1", "kept"), "yes");
});
