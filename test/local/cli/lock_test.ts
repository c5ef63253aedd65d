import assert from "node:assert/strict";
import { endpointsOf } from "../../../src/manager/leases.ts";
import { configFormat } from "../../../src/manager/registry.ts";
import { parseConfig } from "../../../src/config/read.ts";
import { emptyFolder } from "../../files/cli/run.ts";

/** A config with two services on unreachable nodes. The first service's etcd uses port 1, which is closed. */
const config = (lock: string): string =>
  `version: 1
ssh: { user: nobody, port: 1, connectTimeout: 2s }
lock: ${lock}
nodes:
  n1: { host: 127.0.0.1 }
  n2: { host: 127.0.0.2 }
  n3: { host: 127.0.0.3 }
  n4: { host: 127.0.0.4 }
services:
  locks: { plugin: etcd, members: [n1, n2, n3], options: { clientPort: 1 } }
  other: { plugin: etcd, members: [n4] }
`;
const read = (lock: string) => parseConfig(config(lock), "q.yaml", configFormat);
const said = (lock: string): readonly string[] =>
  read(lock).problems.filter((problem) => problem.severity === "error").map((problem) =>
    `${problem.line}:${problem.column} ${problem.message}; ${problem.expected}${
      problem.didYouMean === undefined ? "" : `; ${problem.didYouMean}?`
    }`
  );

Deno.test("lock: names an etcd of the config or endpoints; durations, files and defaults are read", () => {
  const { config } = read("{ etcd: locks }");
  assert.deepEqual(config?.lock, { etcd: "locks", ttlMs: 30_000, prefix: "/quorate/lock/" });
  assert.deepEqual(
    config?.lock && endpointsOf(config, config.lock),
    ["http://127.0.0.1:1", "http://127.0.0.2:1", "http://127.0.0.3:1"],
  );
  const other =
    read("{ etcd: ['https://e1', 'https://[::1]:443/'], ttl: 1m, ca: ca.pem, cert: ~/c, key: /k }").config;
  assert.deepEqual(other?.lock && endpointsOf(other, other.lock), ["https://e1:2379", "https://[::1]:443"]);
  assert.deepEqual([other?.lock?.ca, other?.lock?.cert, other?.lock?.key], ["ca.pem", "~/c", "/k"]);
});

Deno.test("lock: an etcd without automatic compaction gets a warning", () => {
  const warned = (text: string): number =>
    parseConfig(text, "q.yaml", configFormat).problems.filter((p) =>
      /never deletes old revisions/.test(p.message)
    )
      .length;
  const text = config("{ etcd: locks }");
  assert.equal(warned(text), 1);
  const told = "options: { clientPort: 1, env: { ETCD_AUTO_COMPACTION_RETENTION: '1' } }";
  assert.equal(warned(text.replace("options: { clientPort: 1 }", told)), 0);
  assert.equal(warned(config("{ etcd: ['http://e:1'] }")), 0);
});

Deno.test("lock: invalid settings are reported with their positions", () => {
  assert.deepEqual(said("{ etcd: lokcs }"), [
    "3:15 lokcs is not under services:; the name of an etcd service in this file, or a list of URLs; locks?",
  ]);
  assert.deepEqual(said("{ etcd: ['http://a:1', 'https://b:1'] }").length, 1);
  for (const url of ["http://a:99999", "http://999.1.1.1:1", "http://[::::]:1"]) {
    assert.deepEqual(said(`{ etcd: ['${url}'] }`), [
      `3:16 ${url} is no URL; one such as https://10.0.0.1:2379`,
    ]);
  }
  assert.match(said("{ etcd: ['a:2379'] }").join(), /expected|URL/);
  assert.match(said("{ etcd: locks, ttl: 1s }").join(), /^3:27 ttl cannot be 1s; a duration of at least 5s/);
  assert.deepEqual(said("{ etcd: locks, cert: c }"), ["3:22 cert needs key as well; both or none"]);
});

for (const etcd of ["locks", "['http://127.0.0.2:1']"]) {
  emptyFolder.test(`while the lock's etcd (${etcd}) is silent, its own service is looked at, and no other`, async ({ run, write }) => {
    await write("quorate.yaml", config(`{ etcd: ${etcd} }`));
    const { code, err } = await run("apply", "-v");
    assert.equal(code, 3);
    assert.match(err, /^locks: this service stores the leases and is down/m);
    assert.match(err, /^locks: observed/m);
    assert.match(
      err,
      /^other: refused by a safety rule\n {2}S20 {4}it is unknown whether another management node is working on other/m,
    );
    assert.doesNotMatch(err, /^other: observed/m);
  });
}
