import assert from "node:assert/strict";
import fc from "../fast_check.ts";
import { readEtcd, readPeers } from "../../plugins/etcd/check/read.ts";
import { readEnvFile } from "../../plugins/etcd/settings/envfile.ts";
import type { Asked, Asks, Service } from "../../src/playbook/contract/plugin.ts";
import type { NodeFacts } from "../../src/model/facts/node.ts";
import { shellFor } from "../../src/node/shell.ts";
import { readCheck } from "../../src/node/parse.ts";
import { checkScript } from "../../src/node/check.ts";
import { etcdShell } from "../../plugins/etcd/shell.ts";
import { etcdCheck } from "../../plugins/etcd/check/check.ts";
import { Host, n1, service } from "../unit/node/host.ts";
import { options } from "../unit/etcd/options.ts";
import { forAll } from "./for_all.ts";

// This host only supplies paths, and is used for one run of the check. It is deleted before the tests begin.
await using host = new Host();
const etcd: Service = service(host, {
  shell: etcdShell,
  check: (node) => etcdCheck({ ...options, dataDir: host.path("data"), envFile: host.path("etc/env") }, node),
  read: (asks, node) => readEtcd(asks, node, options),
});
const real = (await host.sh(checkScript([etcd], n1))).bytes;
const clock = { sentMs: 0, receivedMs: 0 };
const read = (bytes: Uint8Array): NodeFacts => readCheck(bytes, etcd, n1, clock);

/** Returns the facts that a rule could take as proof that something is absent. */
const proofs = (facts: NodeFacts): readonly string[] => [
  ...(facts.process === "no" ? ["process"] : []),
  ...(facts.data.state === "empty" || facts.data.state === "pristine" ? ["data"] : []),
  ...(facts.data.identity === "none" ? ["identity"] : []),
  ...(facts.latch === "none" ? ["latch"] : []),
  ...(facts.intent === "none" ? ["intent"] : []),
  ...(facts.started === "none" ? ["started"] : []),
];

Deno.test("an undamaged check document yields its facts", () => {
  assert.deepEqual(proofs(read(real)), ["process", "data", "identity", "latch", "intent", "started"]);
});

Deno.test("a truncated check document proves nothing", () => {
  forAll(300, [fc.nat(real.length - 2)], (length) => {
    assert.deepEqual(proofs(read(real.subarray(0, length))), []);
  });
});

Deno.test("a check document with a missing piece never reports existing things as absent", async () => {
  await using full = new Host();
  const place = "dataPath=/d\nfsId=f\n";
  full.write("state/metadata/latch", `quorate=1\n${place}clusterId=c1\nmemberId=a1\nvoters=n1\n`);
  full.write("state/metadata/intent", "quorate=1\ntoken=t\nmembers=n1\n");
  full.write("state/metadata/started", `quorate=1\n${place}`);
  full.write("data/member/wal/0000000000000000-0000000000000000.wal", "torn");
  full.unit({ LoadState: "loaded", ActiveState: "active", MainPID: "1" });
  const s = { ...etcd, dataDir: full.path("data"), process: full.process };
  const { bytes } = await full.sh(checkScript([s], n1));
  forAll(1000, [fc.nat(bytes.length - 1), fc.integer({ min: 0, max: 400 })], (at, length) => {
    const rest = new Uint8Array([...bytes.subarray(0, at), ...bytes.subarray(at + length)]);
    assert.deepEqual(proofs(readCheck(rest, s, n1, clock)), []);
  });
});

Deno.test("arbitrary bytes as a check document cause no error, and prove nothing", () => {
  const noise = fc.oneof(
    fc.uint8Array({ maxLength: 2000 }),
    fc.string({ maxLength: 500, unit: "binary" }).map((s) => new TextEncoder().encode(`\n{"quorate":1,${s}`)),
    fc.json().map((s) => new TextEncoder().encode(`\n{"quorate":1,"missing":[],"services":${s}}\n`)),
    fc.json().map((json) =>
      new TextEncoder().encode(
        `\n{"quorate":1,"missing":[],"services":[{"name":"metadata","files":${json},"bytes":""}]}\n`,
      )
    ),
  );
  forAll(500, [noise], (bytes) => assert.deepEqual(proofs(read(bytes)), []));
});

Deno.test("a path of the maximum length is read, whatever its characters", () => {
  const sight = { ...etcd.read({}, n1), disk: "none" as const };
  for (const path of ["/".repeat(262_144) + "x", "/x" + "/".repeat(262_144), "/" + "x/".repeat(131_072)]) {
    const far: Service = { ...etcd, dataDir: "/d", read: () => ({ ...sight, dataPath: path }) };
    assert.equal(readCheck(real, far, n1, clock).data.state, "unknown");
  }
});

const ofNode = [
  "unit",
  "pids",
  "latch",
  "intent",
  "started",
  "fenced",
  "fence",
  "path",
  "disk-free",
  "mount",
];
const ofEtcd = ["status", "get", "members", "port", "disk", "used", "env", "version", "cert.0"];
const hostile = fc.oneof(
  fc.string({ maxLength: 200, unit: "binary" }),
  fc.json(),
  fc.constantFrom(
    "[{}]",
    '[{"Status":null}]',
    '[{"Status":{"header":{"cluster_id":"1","member_id":[]},"errors":{},"leader":-1}}]',
    '{"header":{"cluster_id":1,"member_id":1},"members":[null]}',
    '{"header":{"cluster_id":1,"member_id":1},"members":[{"ID":1e400,"peerURLs":[1]}]}',
    "quorate=1\n",
    "quorate=1\ndataPath=\nfsId=\nclusterId=\nmemberId=\nvoters=\n",
    "ActiveState=inactive\n",
  ),
);
const asked: fc.Arbitrary<Asked> = fc.record({
  code: fc.oneof(
    fc.constantFrom<number | "timedOut">(0, 2, 9, 127, "timedOut"),
    fc.integer({ min: 2, max: 255 }),
  ),
  out: hostile,
  err: hostile,
});
const asks: fc.Arbitrary<Asks> = fc.dictionary(fc.constantFrom(...ofNode, ...ofEtcd), asked);

Deno.test("etcd's answers of any kind are read without an error, and make nobody a proven member", () => {
  forAll(1000, [asks], (given) => {
    const { view, disk } = readEtcd(given, n1, options);
    assert.notEqual(disk, "none");
    assert.notEqual(view?.pristine, "yes");
    if (view?.identity === undefined) {
      assert.notEqual(view?.linearizable, "yes");
      assert.notEqual(view?.local, "yes");
      assert.equal(view?.members, undefined);
    }
    const urls = ["http://x:1"];
    const peer = { id: "1f", name: "x", role: "voter", peerUrls: urls, clientUrls: urls } as const;
    const answer = given.get ?? { code: 0, out: "", err: "" };
    assert.notEqual(readPeers({ "peer.1f": answer }, [peer])["1f"], "yes");
  });
});

Deno.test("a value goes through an environment file and comes back as it was", async () => {
  await using host = new Host();
  const value = fc.string({ maxLength: 30, unit: fc.constantFrom(..."ab \"'\\$`=#;,:/é\t") });
  await fc.assert(
    fc.asyncProperty(
      fc.array(value, { minLength: 1, maxLength: 20 }),
      fc.constantFrom("", "K0=old\nOTHER=1", "# c\n"),
      async (values, was) => {
        host.write("etc/keys", was);
        const words = values.map((v, i) => `'K${i}=${v.replaceAll("'", `'\\''`)}'`).join(" ");
        const command = `quorate_set_keys ${host.path("etc/keys")} ${words}`;
        const { code, err } = await host.sh(`${shellFor(command, "")}\n${command}\n`);
        assert.equal(code, 0, err);
        const read = readEnvFile(host.read("etc/keys"));
        assert.deepEqual(values.map((_, i) => read[`K${i}`]), values);
        if (was.includes("OTHER")) assert.equal(read.OTHER, "1");
        // Run the command again. Nothing differs now, so the file must not be rewritten.
        const { ino } = Deno.statSync(host.path("etc/keys"));
        await host.sh(`${shellFor(command, "")}\n${command}\n`);
        const escapes = values.some((v) => /["'\\$`]/.test(v));
        if (!escapes) assert.equal(Deno.statSync(host.path("etc/keys")).ino, ino);
      },
    ),
    { numRuns: 25 },
  );
});
