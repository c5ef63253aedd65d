/** Tests which file changes make the error of a failed start obsolete. */
import assert from "node:assert/strict";
import { shellFor } from "../../../src/node/shell.ts";
import { Host } from "../../unit/node/host.ts";

const EXITED = 1_000;
const changes = [
  { file: "kv.service", time: EXITED + 1, counts: true },
  { file: "kv.cfg", time: EXITED + 1, counts: true },
  { file: "wrapper", time: EXITED + 1, counts: true },
  { file: "kv.cfg", time: EXITED, counts: false },
  { file: "kv.cfg", time: 99_999_999_999, counts: false },
  { file: "kv.log", time: EXITED + 1, counts: false },
  { file: "data/meta.properties", time: EXITED + 1, counts: false },
  { file: "zz-quorate-start.conf", time: EXITED + 1, counts: false },
];

for (const { file, time, counts } of changes) {
  Deno.test(`systemd_changed_since_exit ${counts ? "reports" : "ignores"} a change of ${file} at ${time}`, async () => {
    await using host = new Host();
    const paths = (...names: string[]): string => names.map((name) => host.path(name)).join(" ");
    for (const change of changes) host.write(change.file, "");
    host.write("wrapper", `exec kv ${paths("kv.cfg", "kv.log", "data/meta.properties")}\n`);
    Deno.chmodSync(host.path("wrapper"), 0o755);
    host.program(
      "systemctl",
      `[ $1 = show ] && printf '%s\\n' SubState=failed StateChangeTimestamp=@${EXITED} ||
      echo ${paths("kv.service", "zz-quorate-start.conf", "wrapper")}\n`,
    );
    host.program(
      "stat",
      `shift 4; for path; do case $path in */${file}) echo ${time} $path ;; *) echo 1 $path ;; esac; done\n`,
    );
    const call = `systemd_changed_since_exit kv.service ${host.path("data")}`;
    const { out } = await host.sh(shellFor(call, "") + call);
    assert.equal(out.trim(), counts ? host.path(file) : "");
  });
}
