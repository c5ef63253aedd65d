/** `policy.reboot` on real hosts that are dead, or refuse to reboot. */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { Site } from "./kit.ts";
import { editConfig, THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";

furtherTest(
  "policy.reboot passes a dead spare, and its incident lasts until the host is rebooted",
  async () => {
    await using site = await Site.up("by-policy", { hosts: 4 });
    const { lab } = site;
    const log = `${lab.dir}/alerts`;
    await site.formed(THREE);
    const window = [-1, 1].map((h) => new Date(Date.now() + h * 3_600_000).toISOString().slice(11, 16)).join(
      "-",
    );
    const config = site.config(THREE, { policy: { reboot: { window }, alertAfter: "0s" }, spares: ["n4"] });
    const alerts = {
      on: ["refusal", "failure", "recovery"],
      command: ["/bin/sh", "-c", `{ cat; echo; } >>${log}`],
    };
    editConfig(config, (_, all) => all.alerts = alerts);
    Deno.writeTextFileSync(log, "");
    const sent = () => Deno.readTextFileSync(log);
    const applyUntil = (what: string, isDone: () => Promise<boolean> | boolean) =>
      until(what, async () => (await site.quorate(config, "apply"), await isDone()), 180_000);
    const isRebooted = async (host: string) => {
      const before = await site.bootId(host);
      return async () => await site.bootId(host).catch(() => before) !== before;
    };

    const [n2, n3] = [await isRebooted("n2"), await isRebooted("n3")];
    await lab.must("n3", "mkdir -p /boot; touch /boot/vmlinuz-999.1.0");
    await lab.must(
      "n2",
      `touch /run/reboot-needed; printf '%s\\n' '#!/bin/sh' '[ "$1" != reboot ] || { echo "inhibited by a backup" >&2; exit 1; }' \\
      'exec /bin/systemctl "$@"' >/usr/local/bin/systemctl; chmod 755 /usr/local/bin/systemctl`,
    );
    const { hosts } = JSON.parse((await site.quorate(config, "hosts", "-o", "json")).out);
    assert.deepEqual(
      hosts.map((host: object) => JSON.stringify(host).match(/reboot(Pending|Unknown)/)?.[1]),
      ["Unknown", "Pending", "Pending", "Unknown"],
    );
    await lab.kill("n4");
    await applyUntil("n3 is rebooted", n3);
    await applyUntil("the alert is sent", () => /n2 needs a reboot.*inhibited by a backup/.test(sent()));
    for (let runs = 0; runs < 3; runs++) await site.quorate(config, "apply");
    assert.doesNotMatch(sent(), /"kind":"recovery"/);

    await lab.must("n2", "rm /usr/local/bin/systemctl");
    await applyUntil("n2 is rebooted", n2);
    await applyUntil(
      "the policy is done",
      () => !Deno.readTextFileSync(`${site.state}/reboot-by-policy.json`).includes('n2":'),
    );
    await lab.boot("n4");
    await applyUntil("the incident ends", () => /"kind":"recovery"/.test(sent()));
    await site.mustBe(...THREE);
  },
);
