/** Which processes count as foreign holders of a member's files; see https://github.com/canonical/microceph/issues/570. */
import assert from "node:assert/strict";
import functions from "../../../../src/features/diagnosis/gather.sh" with { type: "text" };
import { shellFor } from "../../../../src/node/shell.ts";
import { terse } from "../../../../src/playbook/dsl/render.ts";
import { Host } from "../../../unit/node/host.ts";
import { type Answers, differences } from "../../../unit/features/diagnosis/answers.ts";

const state = "ControlGroup=\nActiveState=activating\n";
const free = (): Answers => ({ state, holders: "@@ open\n" });
const held = (process: string): Answers => ({
  state,
  holders: `@@ open\n7 /srv/kv/LOCK\n@@ processes\n7|${process}\n`,
});

Deno.test("a process of the restarting unit, or one that has exited, is no foreign holder", () => {
  for (const process of ["S|0|/system.slice/system-kv.slice/kv.service|kv", "R|||"]) {
    assert.deepEqual(differences(held(process), free), []);
  }
});

Deno.test("the diagnosis names a foreign process that holds a member's resource", () => {
  for (
    const process of [
      "S|0|/system.slice/ssh.service|kv",
      "S|0|/system.slice/old-kv.service|kv",
      "S|0|/user.slice/user@1000.service/app.slice/kv.service|kv",
      "D|flush|/system.slice/backup.service|",
    ]
  ) assert.match(differences(held(process), free).join(), /LOCK is held by .*pid 7/);
});

Deno.test("the diagnosis does not report a holding process that only the peers have", () => {
  assert.deepEqual(differences(free(), () => held("S|0|/system.slice/backup.service|tar")), []);
});

Deno.test("a script of Quorate and its children are no holders, but another process of the same login is", async () => {
  const source = new URL("../../../../src/ssh/session/login_shell_and_sudo.ts", import.meta.url);
  const start = /echo "\$1 begin"[^']*/.exec(await Deno.readTextFile(source))?.[0] ?? assert.fail();
  await using node = new Host();
  const file = node.write("LOCK", "");
  const { out } = await node.sh(
    `${shellFor(functions, "")}${terse(functions)}file=${file}; dir=\${file%/*} cgroup= ports= log_dir=
cd "$dir"
s='sleep 61 & echo $! >child; wait' sh -c '${start}' sh tag 0 <LOCK 8<LOCK >/dev/null 2>&1 &
sleep 62 8<LOCK & other=$!
until [ -s child ] && grep -qa ^sleep /proc/$other/cmdline; do sleep 0.05; done
diagnosis_holders
kill $other $(cat child)`,
  );
  assert.match(out, /\|sleep 62/);
  assert.doesNotMatch(out, /\|sleep 61|\|sh -c echo/);
});
