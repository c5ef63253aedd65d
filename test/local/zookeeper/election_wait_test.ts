/** Tests when the check of a server without a leader waits for the election. */
import assert from "node:assert/strict";
import { zookeeperCheck } from "../../../plugins/zookeeper/check/check.ts";
import { Host } from "../../unit/node/host.ts";
import { nodes, options } from "../../unit/zookeeper/options.ts";
import { run } from "./host.ts";

interface Server {
  /** The number of the first `srvr` query that it answers as a follower. */
  readonly servesAt?: number;
  /** How many other servers are connected to its election port, out of four. */
  readonly peers?: number;
  /** Shell text that writes the file `log`, which the server has open. */
  readonly writeLog?: string;
  /** Shell text that runs before the check. */
  readonly before?: string;
}

/** Checks a mock server of an ensemble of five. Returns the number of `srvr` queries, and the names of the answers. */
async function checked({ servesAt = 1_000, peers = 2, writeLog = "touch log", before = "" }: Server) {
  await using host = new Host();
  await using sockets = new AsyncDisposableStack();
  const { port } = sockets.use(Deno.listen({ hostname: "127.0.0.1", port: 0 })).addr;
  // Both ends of each connection are on this machine, so one connection stands for two peers.
  for (let count = 0; count < peers; count += 2) {
    sockets.use(await Deno.connect({ hostname: "127.0.0.1", port }));
  }
  const check = zookeeperCheck({ ...options, electionPort: port }, nodes[0] ?? assert.fail());
  const { out } = await run(
    host,
    `cd ${host.root}; dir=${host.root} pid=$$
    ask() { name=$1; shift 2; "$@" >"$name.out" 2>/dev/null; asked=$?; echo $asked >"$name.code"; }
    ask_beside() { :; }; look_errors() { :; }; quorate_listening() { :; }; zk_has_logged() { :; }
    zk_check_elsewhere() { false; }; zk_read() { echo session; }
    zk_find_follower() { return 1; }
    zk_check_dedicated_leader() { ${writeLog}; ask follower 0 zk_find_follower; false; }
    zk_list_of() { printf 'server.%s=a:1:2\\n' 1 2 3 4 5; echo server.6=a:1:2:observer; }
    zk_used() { zk_open=log; }
    zk_word() {
      echo >>queries
      if [ "$(wc -l <queries)" -ge ${servesAt} ]; then echo Mode: follower; else echo not currently serving; fi
    }
    ${before}
    ${check}
    wc -l <queries; echo *.code`,
  );
  const [queries, answers = ""] = out.split("\n");
  return { queries: Number(queries), answers };
}

Deno.test("a check during an election has the answers of the server after it, and no older ones", async () => {
  const { answers } = await checked({ servesAt: 2 });
  assert.match(answers, /\bread\.code/);
  assert.doesNotMatch(answers, /follower\.code|sessions\.code/);
});

Deno.test("if the election lasts, the check waits once, and then reads the logs", async () => {
  const { queries, answers } = await checked({});
  assert.ok(queries > 1 && queries <= 22, `${queries} queries`);
  assert.match(answers, /sessions\.code/);
  assert.doesNotMatch(answers, /\bread\.code/);
});

Deno.test("if the port closes during the wait, the check has no answer from before it", async () => {
  const { answers } = await checked({
    servesAt: 2,
    before: `quorate_listening() { [ "$1" != ${options.clientPort} ] || [ ! -e queries ]; }`,
  });
  assert.doesNotMatch(answers, /srvr\.code/);
});

const unawaited: Readonly<Record<string, Server>> = {
  "a server that reaches no majority": { peers: 0 },
  "a server that has not served since its start": { writeLog: ":" },
  "a server that has long been without a leader": { writeLog: "touch -d '-5 seconds' log" },
  "a server whose clock was set back": { writeLog: "touch -d '+1 hour' log" },
  "a leader without clients, whose followers are silent": { before: "zk_find_follower() { return 2; }" },
  "any server, if it is made for a report": { before: "look_awaits_election=no" },
};
for (const [what, server] of Object.entries(unawaited)) {
  Deno.test(`a check does not wait for ${what}`, async () => {
    assert.equal((await checked({ ...server, servesAt: 2 })).queries, 1);
  });
}
