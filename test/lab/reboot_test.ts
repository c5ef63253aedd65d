/** Rolling reboots on real hosts that are slow to boot, dead, or refuse to reboot. */
import assert from "node:assert/strict";
import { until } from "../../lab/mod.ts";
import { Monitors } from "./ceph_kit.ts";
import { Site } from "./kit.ts";
import { editConfig, type Managed } from "./managed.ts";
import { furtherTest } from "./scope.ts";
import { Ensemble } from "./zookeeper_kit.ts";

const THREE = ["n1", "n2", "n3"];

/** The unit fails until 8 s after SSH is up, as if it lacked a mount, and systemd does not try again. */
const LATE = `printf '%s\\n' '[Service]' Restart=no 'ExecStartPre=+/bin/test -e /run/late' >$dropin/late.conf
  printf '%s\\n' '[Unit]' After=ssh.service '[Service]' 'ExecStart=/bin/sh -c "sleep 8; touch /run/late"' '[Install]' \\
    WantedBy=multi-user.target >/etc/systemd/system/late.service
  touch /run/late; systemctl -q enable late`;

const services: Readonly<Record<string, () => Promise<Managed>>> = {
  etcd: () => Site.up("late-etcd", { hosts: 3 }),
  ZooKeeper: () => Ensemble.up("late-zk", 3),
  Ceph: () => Monitors.up("late-ceph", 3),
};

for (const [name, up] of Object.entries(services)) {
  furtherTest(
    `${name}: a member that cannot start in the first seconds after a boot does not end the reboot`,
    async () => {
      await using site = await up();
      const config = site.config(THREE), two = ["n2", "n3"];
      await site.apply(config);
      for (const host of two) {
        await site.lab.must(
          host,
          `set -e; dropin=/etc/systemd/system/${
            site.unitOn(host).replace(/\.service$/, "")
          }.service.d; mkdir -p $dropin; ${LATE}`,
        );
      }
      const before = await Promise.all(two.map((host) => site.bootId(host)));
      await site.exits(config, 0, "reboot", ...two);
      for (const [at, host] of two.entries()) assert.notEqual(await site.bootId(host), before[at]);
      await site.mustBe(...THREE);
    },
  );
}

furtherTest(
  "policy.reboot passes a dead spare, and its incident lasts until the host is rebooted",
  async () => {
    await using site = await Site.up("by-policy", { hosts: 4 });
    const { lab } = site, log = `${lab.dir}/alerts`;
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
