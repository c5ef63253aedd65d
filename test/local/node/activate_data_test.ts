/**
 * Tests how prepared recovery data replaces the old data, and that the replacement resumes after a crash
 * between any two moves.
 */
import assert from "node:assert/strict";
import { shellFor } from "../../../src/node/shell.ts";
import { Host } from "../../unit/node/host.ts";
import { onHost } from "./on_host.ts";

const disk = `disk_id() {
	[ -e "$1/member/ids" ] || return 1
	cat "$1/member/ids"
}
`;
const succeed = (host: Host, whose = "a1", former = "c1", program = "") => {
  const command = `quorate_succeed metadata etcd.service ${host.process} ${
    host.path("data")
  } disk_id ${whose} n1 ${former}`;
  return host.sh(`${shellFor(command, disk)}\n${program}\n${command}\n`);
};
const ready = (host: Host): void => {
  host.write("data.quorate-next/member/ids", "c2 b1\n");
};
const latch = (host: Host): string => host.read("state/metadata/latch");
const asideOf = (host: Host): string | undefined =>
  [...Deno.readDirSync(host.root)].map((e) => e.name).find((n) => /^data\.quorate-\d+T\d+Z-c1-a1$/.test(n));
const isDone = (host: Host): void => {
  assert.equal(host.read("data/member/ids"), "c2 b1\n");
  assert.match(latch(host), /\nclusterId=c2\nmemberId=b1\nvoters=n1\nformer=c1\n$/);
  assert.equal(host.read(`${asideOf(host)}/member/ids`), "c1 a1\n", "set aside, not deleted");
  assert.deepEqual(host.list(".").filter((n) => n.endsWith("-next")), []);
};

onHost.test("activating recovered data writes the latch and sets the old data aside, and is idempotent", async (host) => {
  host.write("data/member/ids", "c1 a1\n");
  ready(host);
  host.write("state/metadata/started", "quorate=1\n");
  assert.deepEqual((await succeed(host)).err, "");
  isDone(host);
  assert.deepEqual(host.list("state/metadata"), ["latch"]);
  assert.equal((await succeed(host)).code, 0);
  isDone(host);
});

Deno.test("the activation of recovered data resumes after a kill before any of its moves", async () => {
  // Each round replaces one of these commands by a kill of the shell, so only the earlier moves are done.
  const moves = ["quorate_mark_place", "quorate_unmark", "quorate_set_aside", "mv", "rmdir"];
  for (const move of moves) {
    await using host = new Host();
    host.write("data/member/ids", "c1 a1\n");
    ready(host);
    const { code } = await succeed(host, "a1", "c1", `${move}() { kill -9 $$; exit 9; }`);
    assert.notEqual(code, 0, move);
    const ask = `quorate_ready ${host.path("data")} disk_id`;
    const told = await host.sh(`${shellFor(ask, disk)}\n${ask}\n`);
    assert.equal(told.out, move === "rmdir" ? "" : "c2 b1\n", move);
    assert.deepEqual((await succeed(host)).err, "", move);
    isDone(host);
  }
});

onHost.test("activating recovered data on an empty host sets nothing aside, and replaces no cluster", async (host) => {
  ready(host);
  assert.equal((await succeed(host, "none", "")).code, 0);
  assert.match(latch(host), /\nvoters=n1\n$/);
  assert.equal(asideOf(host), undefined);
});

onHost.test("activation fails beside another member's data or a running member, or without prepared data", async (host) => {
  host.write("data/member/ids", "c1 a1\n");
  assert.match((await succeed(host)).err, /no data is ready/);
  ready(host);
  host.unit({ LoadState: "loaded", ActiveState: "active" });
  assert.match((await succeed(host)).err, /is not stopped/);
  assert.throws(() => latch(host));
  host.unit({ LoadState: "loaded", ActiveState: "inactive" });
  assert.match((await succeed(host, "a7")).err, /holds the data of member a1, not of a7/);
  assert.equal(host.read("data/member/ids"), "c1 a1\n");
});

onHost.test("prepared data may have dot files, and needs no folder", async (host) => {
  host.write("data/ids", "c1 a1\n");
  host.write("data.quorate-next/ids", "c2 b1\n");
  host.write("data.quorate-next/.lock", "");
  const { code, err } = await succeed(host, "a1", "c1", 'disk_id() { cat "$1/ids" 2>/dev/null; }');
  assert.deepEqual([code, err, host.read("data/ids")], [0, "", "c2 b1\n"]);
  assert.deepEqual(host.list("data"), [".lock", "ids"]);
  assert.deepEqual(host.list(".").filter((name) => name.endsWith("-next")), []);
});
