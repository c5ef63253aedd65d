/** Backups on hosts that differ from the usual test host. */
import assert from "node:assert/strict";
import { labUp } from "../hosts/mod.ts";
import { FieldMonitors, RELEASES } from "./ceph_field_kit.ts";
import { furtherTest } from "./scope.ts";

furtherTest("a copy on an SSH host is not written through a link at its temporary name", async () => {
  await using lab = await labUp({ name: "copylink", hosts: 1 });
  const ssh = { identityFiles: [`${lab.dir}/id_ed25519`], knownHosts: [`${lab.dir}/known_hosts`] };
  await lab.must(
    "n1",
    "mkdir /srv/copies && echo kept >/srv/other && ln -s /srv/other /srv/copies/copy.part",
  );
  const url = `ssh://root@${lab.hosts[0]?.address}/srv/copies`;
  // Run the program on the management side, because only that side can reach the host.
  await lab.mustExec([
    Deno.execPath(),
    "eval",
    `--config=${new URL("../../deno.json", import.meta.url).pathname}`,
    `import { sshDirectory } from "${import.meta.resolve("../../src/features/backup/copy_over_ssh.ts")}";
    await using target = sshDirectory("${url}", ${JSON.stringify({ ssh })});
    await target.write("copy", [new TextEncoder().encode("data\\n")]);`,
  ]);
  assert.deepEqual((await lab.must("n1", "cat /srv/other /srv/copies/copy")).trim().split("\n"), [
    "kept",
    "data",
  ]);
});

furtherTest("a full disk, a lost connection and a stop leave no part of a copy", async () => {
  await using lab = await labUp({ name: "copyfaults", hosts: 1 });
  await lab.must("n1", "mkdir /srv/small && mount -t tmpfs -o size=4m tmpfs /srv/small");
  const small = `${lab.dir}/small`;
  const program = new URL("backup_faults_program.ts", import.meta.url).pathname;
  await lab.mustExec([
    ...[
      "unshare",
      "--mount",
      "sh",
      "-ec",
      'mkdir "$0"; mount -t tmpfs -o size=4m tmpfs "$0"; exec "$@"',
      small,
    ],
    ...[Deno.execPath(), "run", "-A", "--no-check", program, lab.dir, lab.hosts[0]?.address ?? "", small],
  ], { timeoutMs: 600_000 });
});

furtherTest(
  "a backup is verified under systemd 257, in a container that cannot configure networks",
  async () => {
    await using site = await FieldMonitors.field("backup257", 3, RELEASES["18.2"]);
    await site.takeOver();
    const { err } = await site.exits(0, "backup ceph-mon -v");
    assert.match(err, /verified: version \d+/);
  },
);
