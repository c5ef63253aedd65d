/** https://github.com/autobase-tech/autobase/issues/528: the alarm returns unless every member is defragmented. */
import assert from "node:assert/strict";
import { alarmNotices } from "../../../plugins/etcd/check/alarms.ts";
import { commandsOf } from "../../lab/procedures.ts";
import { n1 } from "../../unit/node/host.ts";
import { options, tls } from "../../unit/etcd/options.ts";

const ETCDCTL = `etcdctl() {
  case "$*" in
  *"member list") printf '%s\\n' '1, started, a, p, http://a:1,http://a:2, false' '2, started, b, p, http://b:1, false' ;;
  *defrag* | *hashkv) echo "$ETCDCTL_ENDPOINTS $*" ;;
  esac
}`;

Deno.test("the commands for an alarm reach each member, with any kind of credentials", async () => {
  for (const alarm of ["NOSPACE", "CORRUPT"]) {
    for (const more of [{}, { tls }, { ctlEnv: "/dev/null" }]) {
      const [notice] = alarmNotices({ errors: [`alarm:${alarm}`] }, n1, { ...options, ...more }, "etcd");
      const lines = notice?.alarm?.unblock.split("\n").filter((line) => /^(ctl|for at)/.test(line)) ?? [];
      if (alarm === "NOSPACE") lines.push(...commandsOf("compact-history", { copy: "unused" }));
      const { stdout } = await new Deno.Command("sh", { args: ["-c", [ETCDCTL, ...lines].join("\n")] })
        .output();
      assert.deepEqual(new TextDecoder().decode(stdout).match(/https?:\S+/g), ["http://a:1", "http://b:1"]);
    }
  }
});

Deno.test("a full database gets no advice that would also clear the alarm of diverged data", () => {
  const notices = alarmNotices({ errors: ["alarm:NOSPACE", "alarm:CORRUPT"] }, n1, options, "etcd");
  assert.deepEqual(
    notices.map(({ alarm }) => [alarm?.name, alarm?.script, /hashkv/.test(alarm?.unblock ?? "")]),
    [
      ["NOSPACE", undefined, true],
      ["CORRUPT", undefined, true],
    ],
  );
});
