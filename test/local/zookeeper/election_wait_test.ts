/** Tests when the check of a server without a leader waits for the election. */
import assert from "node:assert/strict";
import { zookeeperCheck } from "../../../plugins/zookeeper/check/check.ts";
import { zookeeperShell } from "../../../plugins/zookeeper/shell.ts";
import { nodeShell } from "../../../src/node/shell.ts";
import { Host } from "../../unit/node/host.ts";
import { nodes, options } from "../../unit/zookeeper/options.ts";

/**
 * Checks a mock server of five voters. It has just written its log, and serves from the third query on. `change`
 * is shell text that redefines a part of the mock. Returns the number of queries, and the names of the answers.
 */
async function checked(change = "", hasPeers = true) {
  await using host = new Host();
  using sockets = new DisposableStack();
  const { port } = sockets.use(Deno.listen({ hostname: "127.0.0.1", port: 0 })).addr;
  // Both ends of this connection are on this machine, so it stands for two peers.
  if (hasPeers) sockets.use(await Deno.connect({ hostname: "127.0.0.1", port }));
  const check = zookeeperCheck({ ...options, electionPort: port }, nodes[0] ?? assert.fail());
  // The mock has its own uptime, which only `sleep` advances.
  const uptime = host.write("uptime", "100.00 0\n");
  const { out } = await host.sh(
    `${nodeShell}\n${zookeeperShell.replaceAll("/proc/uptime", uptime)}
    cd ${host.root}; dir=${host.root} pid=$$ tenths=1000 serves_at=3
    sleep() { tenths=$((tenths + 1)); echo "$((tenths / 10)).$((tenths % 10))0 0" >${uptime}; }
    ask() { name=$1; shift 2; "$@" >"$name.out" 2>/dev/null; asked=$?; echo $asked >"$name.code"; }
    ask_beside() { : >"$1.code"; }; look_errors() { :; }; zk_has_logged() { :; }; zk_check_elsewhere() { false; }
    quorate_listening() { [ "$1" = ${options.clientPort} ]; }
    zk_read() { echo session; }; zk_file_age() { echo 0; }
    zk_list_of() { printf 'server.%s=a:1:2\\n' 1 2 3 4 5; echo server.6=a:1:2:observer; }
    zk_word() {
      echo >>queries
      if [ "$(wc -l <queries)" -ge "$serves_at" ]; then echo Mode: follower; else echo not currently serving; fi
    }
    ${change}
    ${check}
    wc -l <queries; echo *.code`,
  );
  const [queries, answers = ""] = out.split("\n");
  return { queries: Number(queries), answers };
}

/** Makes the mock an elected leader, whose search for a follower returns this code. */
const leader = (code: number): string =>
  `quorate_listening() { :; }; zk_check_dedicated_leader() { ask follower 0 eval '(exit ${code})'; false; }`;

for (const [role, change] of Object.entries({ follower: "", leader: leader(1) })) {
  Deno.test(`the check of a new ${role} waits until it serves, and has only the answers from then`, async () => {
    const { queries, answers } = await checked(change);
    assert.equal(queries, 4);
    assert.match(answers, /\bread\.code/);
    assert.doesNotMatch(answers, /follower\.code|log-edges\.code/);
  });
}

Deno.test("if the election lasts, the check waits once for two seconds, and then reads the logs", async () => {
  const { queries, answers } = await checked("serves_at=1000");
  assert.equal(queries, 21);
  assert.match(answers, /log-edges\.code/);
  assert.doesNotMatch(answers, /\bread\.code/);
});

Deno.test("if the port closes during the wait, the check has no answer from before it", async () => {
  const { answers } = await checked(
    `quorate_listening() { [ "$1" = ${options.clientPort} ] && [ ! -e queries ]; }`,
  );
  assert.match(answers, /port\.code/);
  assert.doesNotMatch(answers, /srvr\.code/);
});

Deno.test("a check does not wait for a server that reaches no majority", async () => {
  assert.equal((await checked("", false)).queries, 1);
});

const unawaited: Readonly<Record<string, string>> = {
  "a server that has logged nothing since its start": "zk_file_age() { false; }",
  "a server that has long been without a leader": "zk_file_age() { echo 3; }",
  "a server whose clock was set back": "zk_file_age() { echo -3600; }",
  "a server with leaderServes=no": "zk_shown_config() { echo leaderServes=no; }",
  "a leader whose follower opens no session": leader(0),
  "a leader whose followers are silent": leader(2),
  "any server, if it is made for a report": "look_awaits_election=no",
};
for (const [what, change] of Object.entries(unawaited)) {
  Deno.test(`a check does not wait for ${what}`, async () => {
    assert.equal((await checked(change)).queries, 1);
  });
}
