/** Deleting a drop-in makes the error of a failed start obsolete. */
import assert from "node:assert/strict";
import { shellFor } from "../../../src/node/shell.ts";
import { Host } from "../../unit/node/host.ts";

const FOLDER = "kv.service.d";
const cases = [
  { what: "a deleted drop-in before a reload", loaded: "/gone/x.conf", expected: "/gone/x.conf" },
  { what: "a deleted drop-in after a reload", folderTime: 2000, expected: FOLDER },
  { what: "a deletion before the failure", folderTime: 999 },
  { what: "Quorate's deleted drop-in", loaded: "/gone/zz-quorate-start.conf" },
  { what: "a new start guard", folderTime: 2000, guardTime: 2000 },
];

for (const { what, loaded = "", folderTime = 1, guardTime = 1, expected = "" } of cases) {
  Deno.test(`systemd_changed_since_exit ${expected ? "reports" : "ignores"} ${what}`, async () => {
    await using host = new Host();
    host.write("unit.out", `DropInPaths=${loaded}\n`);
    host.program("systemctl", "printf '%s\\n' SubState=failed StateChangeTimestamp=@1000\n");
    host.program(
      "stat",
      `case $* in *kv.service.d*) ;; *) exit 1 ;; esac
      if [ "$2" = %Z ]; then echo ${folderTime}; echo ${guardTime}; else echo ${folderTime} ${FOLDER}; fi\n`,
    );
    const call = "systemd_changed_since_exit kv.service /srv/kv";
    assert.equal((await host.sh(shellFor(call, "") + call)).out.trim(), expected);
  });
}
