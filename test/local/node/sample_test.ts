import assert from "node:assert/strict";
import { NAMED_DATA_DIR } from "../../../plugins/zookeeper/check/package_default.ts";
import { shellFor } from "../../../src/node/shell.ts";
import type { Host } from "../../unit/node/host.ts";
import { onHost } from "./on_host.ts";

async function isUnused(host: Host, dirs: string): Promise<boolean> {
  const command = `quorate_is_unused_sample ${host.process} ${host.write("etc/sample.conf", "")} ${dirs}`;
  const functions = shellFor(command, "").replaceAll("/etc/fstab", host.path("fstab"));
  return (await host.sh(functions + command)).code === 0;
}

onHost.test("a sample is unused only if each of its directories is missing or empty", async (host) => {
  const [data, missing] = [host.path("data"), host.path("missing/data")];
  Deno.mkdirSync(`${data}/lost+found`);
  assert.equal(await isUnused(host, `${data} ${missing}`), true);
  assert.equal(await isUnused(host, ""), false);
  assert.equal(await isUnused(host, "relative"), false);
  assert.equal(await isUnused(host, host.write("file", "")), false);
  host.write("data/.lock", "");
  assert.equal(await isUnused(host, `${missing} ${data}`), false);
});

onHost.test("a sample is not unused if its directory is on a missing mount, or cannot be listed", async (host) => {
  host.write("fstab", `/dev/sdb ${host.path("disk")} xfs nofail 0 0\n`);
  assert.equal(await isUnused(host, host.path("disk/data")), false);
  assert.equal(await isUnused(host, host.path("data")), true);
  host.program("ls", "exit 2");
  assert.equal(await isUnused(host, host.path("data")), false);
});

onHost.test("a sample is not unused while a process of the service names it", async (host) => {
  await Deno.copyFile("/bin/dash", host.path(host.process));
  async function isUnusedBeside(argument: string): Promise<boolean> {
    const args = ["-c", "echo started; read -r line", argument];
    const options = { args, cwd: host.root, stdin: "piped", stdout: "piped" } as const;
    const child = new Deno.Command(host.path(host.process), options).spawn();
    try {
      await child.stdout.values().next();
      return await isUnused(host, host.path("data"));
    } finally {
      await child.stdin.close();
      await child.status;
    }
  }
  host.write("other/sample.conf", "");
  assert.equal(await isUnusedBeside("other/sample.conf"), true);
  assert.equal(await isUnusedBeside("etc/sample.conf"), false);
  assert.equal(await isUnusedBeside(`--config=${host.path("etc/sample.conf")}`), false);
});

onHost.test("a zoo.cfg is no unused sample if ZooKeeper would find data in the directory that it names", async (host) => {
  const [sample, used] = [host.path("missing"), host.path("data")];
  host.write("data/version-2/log.1", "");
  function isUnusedWith(config: string): Promise<boolean> {
    return isUnused(host, NAMED_DATA_DIR.replace("config.out", host.write("config.out", config)));
  }
  assert.equal(await isUnusedWith(`dataDir=${sample}\n#dataDir=${used}\n`), true);
  for (const line of [`dataDir=${used}`, `dataDir = ${used}`, `  dataDir: ${used}`]) {
    assert.equal(await isUnusedWith(`dataDir=${sample}\n${line}\n`), false, line);
  }
  for (const end of [" ", "\r"]) {
    assert.equal(await isUnusedWith(`dataDir=${used}${end}\n`), false, JSON.stringify(end));
  }
});
