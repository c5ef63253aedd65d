/**
 * Tests failures during an upgrade: binaries that exit or hang at their start, data that the next version
 * cannot use, and an `apply` that is killed at any step.
 *
 * @module
 */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { Crash } from "./crash.ts";
import { editConfig } from "./managed.ts";
import { badArchive, fresh, type Upgrades } from "./upgrade_kit.ts";

/**
 * The new binary exits or hangs at its start. The member must be back on the former binary, and no other
 * member may have restarted.
 */
export async function bad(up: Upgrades): Promise<void> {
  const { site, hosts } = up;
  await up.reaches(await up.config("3.7"));
  for (
    const [version, instead] of [["3.7.98", "echo no >&2; exit 1"], ["3.7.99", "exec sleep 600"]] as const
  ) {
    const before = await up.starts();
    await using writer = await site.driver.writer(50);
    const archive = await badArchive(up, version, instead);
    const config = await up.config(version, { [version]: archive }, { joinTimeout: "15s" });
    const began = performance.now();
    const { err } = await site.apply(config, 1);
    const seconds = Math.round((performance.now() - began) / 1000);
    await up.mustRun("3.7.4");
    const after = await up.starts();
    assert.equal(after.filter((at, i) => at !== before[i]).length, 1, "one member was restarted");
    await writer.judged(["n1"]);
    assert.match(err, /etcd_put_back/);
    console.log(
      `one member could not start ${version}; after ${seconds} s all ${hosts.length} run 3.7.4 again`,
    );
  }
  await up.reaches(await up.config("3.7.4"));
}

/**
 * systemd reports a hanging binary as active, and the manager exits before it notices. The next run must
 * restore the former binary.
 */
export async function hangs(up: Upgrades): Promise<void> {
  const { site, hosts } = up;
  await fresh(up, "3.7");
  for (const host of hosts) {
    await site.lab.must(
      host,
      "mkdir -p /etc/systemd/system/etcd.service.d; " +
        "printf '[Service]\\nType=simple\\n' >/etc/systemd/system/etcd.service.d/type.conf; systemctl daemon-reload",
    );
  }
  await up.reaches(await up.config("3.7.4"));
  const archive = await badArchive(up, "3.7.97", "exec sleep 600");
  const config = await up.config("3.7.97", { "3.7.97": archive }, { joinTimeout: "60s" });
  await using writer = await site.driver.writer(50);
  await site.exits(config, 5, "apply --deadline 25s");
  assert.equal((await up.versions()).filter((version) => version !== "3.7.4").length, 1, "one hangs");
  await site.apply(config, 1);
  await up.mustRun("3.7.4");
  await site.refuses(
    config,
    "S22",
    /etcd 3\.7\.97 did not work on n\d/,
  );
  await writer.judged(["n1"]);
  for (const host of hosts) {
    await site.lab.must(host, "rm -r /etc/systemd/system/etcd.service.d/type.conf; systemctl daemon-reload");
  }
  console.log(
    "a program that hung while no manager ran was replaced by the former one, and is not tried again",
  );
}

/** An operator has upgraded a cluster without any write from 3.4 to 3.5. Its members would exit with 3.6. */
export async function marked(up: Upgrades): Promise<void> {
  const { site, hosts } = up;
  await fresh(up, "3.4");
  await up.reaches(await up.config());
  for (const host of hosts) {
    await site.lab.installEtcd(host, "3.5.33");
    await site.lab.must(host, "systemctl restart etcd");
    await site.serving(host);
  }
  await site.refuses(
    await up.config("3.6"),
    "S12",
    /3\.6 on n\d would take the member [0-9a-f]+ for removed/,
  );
  await up.mustRun("3.5.33");
  await fresh(up, "3.4");
  await up.reaches(await up.config("3.7"));
  await up.mustRun("3.7.4");
  console.log(
    "a cluster without a write went from 3.4 to 3.7 in one go, and one with marks of removed members stayed",
  );
}

/** A downgrade was interrupted after the first installation, and the checks depend on etcdctl, which is 3.5 on that node. */
export async function resumed(up: Upgrades): Promise<void> {
  const { site, hosts } = up;
  const options = { env: { ETCD_ENABLE_GRPC_GATEWAY: "false" } };
  const config = async (version?: string): Promise<string> => {
    const path = await up.config(version, {}, { upgrade: { downgrade: true } });
    editConfig(path, (service) => Object.assign(service.options ?? {}, options));
    return path;
  };
  await fresh(up, "3.6.17");
  await up.reaches(await config());
  const leader = await site.leader(hosts);
  await until(
    "the downgrade is enabled",
    async () => (await site.etcdctl(leader, "downgrade enable 3.5")).code === 0,
  );
  for (const host of hosts.filter((one) => one !== leader)) await site.lab.installEtcd(host, "3.5.33");
  const back = await config("3.5.33");
  assert.match((await site.quorate(back, "plan", "-v")).out, /storageVersion/);
  await up.reaches(back);
  await up.mustRun("3.5.33");
  // Turn the gateway on again, because the environment file outlasts this part, and the writers of other
  // parts need the gateway.
  options.env.ETCD_ENABLE_GRPC_GATEWAY = "true";
  await up.reaches(await config("3.5.33"));
  console.log("a downgrade without the HTTP gateway went on after 3.5 was installed");
}

/** `apply` killed at each step of an upgrade from 3.5 to 3.6, and of the downgrade after it. */
export async function killed(up: Upgrades, seed: number, each: number): Promise<void> {
  const { site, hosts } = up;
  const crash = new Crash(site, seed, each);
  const policy = { stabilize: "0s", upgrade: { downgrade: true } };
  await fresh(up, "3.5.33");
  crash.forget();
  await up.reaches(await up.config("3.5.33", {}, policy));
  const to = async (version: string) => ({ config: await up.config(version, {}, policy), hosts });
  await crash.everyStep(
    { name: "upgrade", changes: hosts.length, round: () => to("3.6.17") },
    { name: "downgrade", changes: hosts.length, round: () => to("3.5.33") },
  );
  await up.mustRun("3.5.33");
}
