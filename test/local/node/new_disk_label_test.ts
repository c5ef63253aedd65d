/** The SELinux label of a newly formatted data disk. Stand-ins play `stat -c %C` and `restorecon`. */
import assert from "node:assert/strict";
import { shellFor } from "../../../src/node/shell.ts";
import type { Host, Ran } from "../../unit/node/host.ts";
import { onHost } from "./on_host.ts";

/** Prepares `data/db` on a host on which the paths that match the shell pattern `unlabelled` have no label. */
function prepare(host: Host, unlabelled: string, hasSelinux = true): Promise<Ran> {
  host.program(
    "stat",
    `[ "$2" = %C ] || exec /usr/bin/stat "$@"
    [ -e "$4" ] || exit 1
    case $4 in ${unlabelled}) echo system_u:object_r:unlabeled_t:s0 ;; *) echo system_u:object_r:var_lib_t:s0 ;; esac\n`,
  );
  const command = `quorate_user=$(id -un); quorate_data_dir kv.service ${host.path("data/db")}`;
  const functions = shellFor(command, "").replaceAll("/sys/fs/selinux/enforce", hasSelinux ? "/" : "/none");
  return host.sh(`${functions}${command}\n`);
}

function noteRestores(host: Host): () => string {
  host.write("restored", "");
  host.program("restorecon", `echo "$*" >>${host.path("restored")}\n`);
  return () => host.read("restored").replaceAll(`${Deno.realPathSync(host.root)}/`, "");
}

onHost.test("an unlabelled data directory gets the label of the policy", async (host) => {
  const restored = noteRestores(host);
  Deno.mkdirSync(host.path("data/db"));
  assert.equal((await prepare(host, "*/data/db")).code, 0);
  assert.equal(restored(), "-- data/db\n");
});

onHost.test("a new disk above the data directory is labelled, and so is the directory that is created on it", async (host) => {
  const restored = noteRestores(host);
  assert.equal((await prepare(host, "*/data | */data/db")).code, 0);
  assert.equal(restored(), "-- data/db\n-- data\n");
});

onHost.test("an existing label stays, and a host without SELinux is left alone", async (host) => {
  const restored = noteRestores(host);
  assert.equal((await prepare(host, "none")).code, 0);
  assert.equal((await prepare(host, "*", false)).code, 0);
  assert.equal(restored(), "");
});

onHost.test("a failure of restorecon is a note, and neither an error nor a warning", async (host) => {
  host.program("restorecon", "echo denied >&2; exit 255\n");
  const { code, out, err } = await prepare(host, "*/data");
  assert.deepEqual([code, err, host.list("data")], [0, "", ["db"]]);
  assert.match(out, /^note: \S+\/data has no SELinux label, and restorecon has failed\n$/);
});
