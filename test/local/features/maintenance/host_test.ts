/** Tests the shell functions that report a host's boots and whether it needs a reboot. */
import assert from "node:assert/strict";
import shell from "../../../../src/features/maintenance/host.sh" with { type: "text" };
import { shellFor } from "../../../../src/node/shell.ts";
import { Host } from "../../../unit/node/host.ts";

async function ask(host: Host, command: string): Promise<string> {
  const moved = (shellFor("quorate_pids_with_word", "") + shell).replaceAll(
    /(?<=[ #"])\/(run\/reboot|boot\/|usr\/lib\/modules|etc\/|proc\/(?:\[|\$pid))/g,
    `${host.root}/$1`,
  );
  return (await host.sh(`${shellFor("quorate_boot_id quorate_has_osds", "")}${moved}\n${command}`)).out
    .trim();
}

function running(host: Host, version: string): void {
  host.program("uname", `echo ${version}`);
  for (const absent of ["needs-restarting", "dnf", "apt-config"]) host.program(absent, "exit 127");
}

Deno.test("a kernel that was installed since the boot needs a reboot, unless it is older than the running one", async () => {
  await using host = new Host();
  running(host, "6.1.0-9-amd64");
  const needs = (uptime = 60) => ask(host, `host_uptime() { echo ${uptime}; }; host_needs_reboot`);
  assert.equal(await needs(), "unknown");
  host.write("boot/vmlinuz-5.10.0-30-amd64", "");
  assert.equal(await needs(), "no");
  host.write("boot/vmlinuz-6.1.0-10-amd64", "");
  assert.equal(await needs(), "yes");
  assert.equal(await needs(-60), "no", "the host has booted since, and chose the older kernel");
});

Deno.test("a pending reboot is detected on Debian, RHEL and SUSE", async () => {
  await using host = new Host();
  running(host, "6.4.0");
  const answers = {
    "Reboot is required to fully utilize these updates.": "yes",
    "Reboot is suggested to ensure that your system benefits from these updates.": "yes",
    "Reboot should not be necessary.": "no",
    "Reboot is probably not necessary.": "no",
    "Error: no cache": "unknown",
  };
  for (const [text, answer] of Object.entries(answers)) {
    host.program("needs-restarting", `echo ${text}; exit 1`);
    assert.equal(await ask(host, "host_needs_reboot"), answer, text);
  }
  for (const name of ["run/reboot-required", "run/reboot-needed"]) {
    const file = host.write(name, "");
    assert.equal(await ask(host, "host_needs_reboot"), "yes");
    Deno.removeSync(file);
  }
});

Deno.test("kured counts as a job that reboots the host", async () => {
  await using host = new Host();
  running(host, "6.4.0");
  assert.equal(await ask(host, "host_automatic_stops"), "");
  host.write("proc/7/comm", "kured\n");
  assert.equal(await ask(host, "host_automatic_stops"), "kured");
});

Deno.test("a Kafka server is unprotected unless it runs in one of the given units", async () => {
  await using host = new Host();
  const start = (pid: number, main: string, unit: string) => {
    host.write(`proc/${pid}/cmdline`, `java\0${main}\0server.properties\0`);
    host.write(`proc/${pid}/cgroup`, `0::/system.slice/${unit}\n`);
  };
  start(7, "kafka.Kafka", "kafka.service");
  start(8, "kafka.KafkaTool", "tool.service");
  assert.equal(await ask(host, "host_unprotected etcd.service kafka.service"), "");
  start(9, "kafka.Kafka", "confluent-kafka.service");
  assert.equal(await ask(host, "host_unprotected etcd.service kafka.service"), "brokers");
});
