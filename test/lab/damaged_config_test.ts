/** A config that has lost its last lines is still valid. It must not shrink the cluster, or end a pause. */
import assert from "node:assert/strict";
import { Site } from "./kit.ts";
import { THREE } from "./managed.ts";
import { releaseTest } from "./scope.ts";

releaseTest("a damaged config shrinks no cluster", async (test) => {
  await using site = await Site.up("shrink", { hosts: 3 });
  const config = await site.formed(THREE);
  const alerts = `${site.lab.dir}/alerts.jsonl`;
  const [head = ""] = Deno.readTextFileSync(config).split("services:");
  const listing = (members: readonly string[], tail = ""): string =>
    `${head}services:\n  metadata:\n    plugin: etcd\n    policy: { stabilize: 0s, removalWindow: 0s }\n` +
    `    members:\n${members.map((name) => `      - ${name}\n`).join("")}${tail}`;
  const write = (text: string): void => Deno.writeTextFileSync(config, text);
  const sent = (): readonly string[] =>
    Deno.readTextFileSync(alerts).match(/"kind":"(refusal|recovery)"/g) ?? [];
  const whole = listing(THREE, `alerts: { command: [/usr/bin/tee, -a, ${alerts}] }\n`);
  write(whole);
  await site.apply(config);

  await test.step("lost members and receivers cause one alert, and repairs go on", async () => {
    write(listing(["n1", "n2"]));
    await site.refuses(config, "config", { kind: "configCutOff" });
    await site.lab.must("n3", "systemctl stop etcd");
    await site.apply(config, 5);
    await site.mustBe(...THREE);
    assert.equal(sent().length, 1);
  });

  await test.step("a manager that remembers nothing refuses too", async () => {
    site.forget();
    write(listing(["n1"]));
    await site.refuses(config, "S10", { kind: "tooFewMembers" });
  });

  await test.step("watch keeps a pause whose line is lost, until a command confirms that", async () => {
    const unpaused = `${head}services:\n  metadata:\n    plugin: etcd\n    members: [n1, n2, n3]\n`;
    write(`${unpaused}    policy: { paused: true }\n`);
    await using watch = site.start(config, "watch", "--every", "2s");
    await watch.says(/watching/);
    await site.lab.must("n3", "systemctl stop etcd");
    await watch.says(/paused/);
    write(unpaused);
    await watch.says(/truncated/);
    assert.deepEqual((await site.lab.must("n3", "systemctl is-active etcd || :")).trim(), "inactive");
    await site.quorate(config, "apply", "--config-complete");
    await site.serving("n3");
    await site.lab.must("n3", "systemctl stop etcd");
    await site.serving("n3");
  });

  await test.step("--allow remove permits the shrink", async () => {
    write(listing(["n1", "n2"], "# end\n"));
    await site.exits(config, 0, "apply --wait --allow remove");
    await site.mustBe("n1", "n2");
  });

  await test.step("a replacement that is killed before the promotion is finished by any manager", async () => {
    write(listing(["n1", "n3"], "# end\n"));
    await site.killApplyAt(config, /"event":"stepDone"[^\n]*"id":"start[a-z-]*:n3/);
    site.forget();
    await site.applied(config, 60_000);
    await site.mustBe("n1", "n3");
  });
});
