/** Whether systemd starts a unit at boot. Source: https://github.com/ceph/ceph-ansible/issues/1392 */
import assert from "node:assert/strict";
import { checkScript } from "../../../src/node/check.ts";
import { readCheck } from "../../../src/node/parse.ts";
import boot from "../../../src/supervisors/systemd/boot.sh" with { type: "text" };
import { systemd } from "../../../src/supervisors/systemd/mod.ts";
import { answered, Host, n1, service } from "../../unit/node/host.ts";

/**
 * `target` is the output of `systemctl show` for kv.target, which wants the unit. The unit also wants the
 * target.
 */
async function atBoot(target: string, link?: string): Promise<readonly [number, string]> {
  await using host = new Host();
  if (link !== undefined) host.write(`links/${link}`, "");
  host.program(
    "systemctl",
    `for last; do :; done
case $last in
get-default) echo graphical.target ;;
kv@a.service) printf '%s\\n' UnitFileState=enabled WantedBy=kv.target ;;
kv.target) printf '%s\\n' ${target} ;;
all.target) printf '%s\\n' UnitFileState=enabled WantedBy=multi-user.target ;;
graphical.target) echo UnitFileState=static ;;
*) exit 1 ;;
esac\n`,
  );
  const { code, out } = await host.sh(
    `${boot.replaceAll("/etc/systemd/system", host.path("links"))}\nsystemd_at_boot kv@a.service`,
  );
  return [code, out];
}

Deno.test("an enabled unit starts at boot only if the boot pulls in its target", async () => {
  const disabled = "UnitFileState=disabled WantedBy=kv@a.service PartOf=all.target";
  assert.deepEqual(await atBoot(disabled), [1, "kv.target"]);
  assert.deepEqual(await atBoot(disabled, "multi-user.target.wants/kv.target"), [0, ""]);
  assert.deepEqual(await atBoot("UnitFileState=disabled RequiredBy=all.target"), [0, ""]);
  assert.deepEqual(await atBoot("UnitFileState=enabled WantedBy=graphical.target"), [0, ""]);
  assert.deepEqual(await atBoot("UnitFileState=masked WantedBy=all.target"), [1, ""]);
  assert.deepEqual(await atBoot("WantedBy=silent.target"), [2, ""]);
});

Deno.test("the node check names a disabled target", () => {
  const read = (out: string, code: number) =>
    systemd.read({ unit: answered("UnitFileState=enabled\n"), "at-boot": answered(out, code) }).facts
      .disabled;
  assert.equal(read("kv.target", 1)?.now, "run `systemctl enable kv.target`");
  assert.deepEqual([read("", 0), read("", 2)], [undefined, undefined]);
});

Deno.test("a whole node check reports both a disabled target and the id of the boot", async () => {
  await using host = new Host();
  host.unit({
    LoadState: "loaded",
    ActiveState: "inactive",
    UnitFileState: "enabled",
    WantedBy: "kv.target",
  });
  host.onSystemctl({ show: "case $* in *kv.target) echo UnitFileState=disabled; exit ;; esac" });
  const checked = service(host);
  const { bytes } = await host.sh(checkScript([checked], n1));
  const facts = readCheck(bytes, checked, n1, { sentMs: 0, receivedMs: 0 });
  assert.match(facts.unit.disabled?.what ?? "", /kv\.target/);
  assert.match(facts.boot ?? "", /^[0-9a-f-]{36} \d+$/);
});
