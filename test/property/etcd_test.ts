/**
 * Truncated, damaged or huge answers and files of etcd never add a member to a list, or drop a member from
 * it.
 */
import assert from "node:assert/strict";
import fc from "../fast_check.ts";
import { diskIdShell } from "../../plugins/etcd/check/disk_identity.ts";
import { readEnvFile } from "../../plugins/etcd/settings/envfile.ts";
import { idOf, type Json, objectOf, parseJson } from "../../plugins/etcd/check/json.ts";
import { readEtcd, readPeers } from "../../plugins/etcd/check/read.ts";
import type { RecordedMember } from "../../src/model/facts/node.ts";
import type { Asked, Asks } from "../../src/playbook/contract/plugin.ts";
import { options } from "../unit/etcd/options.ts";
import { Host, n1 } from "../unit/node/host.ts";
import { forAll } from "./for_all.ts";

/** Answers that were recorded from etcd itself. */
const recorded = (name: string): Asks =>
  JSON.parse(Deno.readTextFileSync(new URL(`../unit/etcd/asks/${name}.json`, import.meta.url)));
const versions = ["3.4.23", "3.5.30"];
const healthy = versions.map((v) => recorded(`${v}-healthy`));
const answers = fc.constantFrom(...healthy);
const changed = (asks: Asks, name: string, change: (out: string) => string): Asks => {
  const asked = asks[name];
  return asked === undefined ? asks : { ...asks, [name]: { ...asked, out: change(asked.out) } };
};
const LIMIT = 256 * 1024;

Deno.test("a truncated answer of etcd yields either the same facts or none", () => {
  const names = ["status", "get", "members", "disk", "used"];
  forAll(2_000, [answers, fc.constantFrom(...names), fc.nat()], (asks, name, at) => {
    const whole = readEtcd(asks, n1, options);
    const length = (asks[name]?.out ?? "").trimEnd().length;
    const torn = readEtcd(changed(asks, name, (out) => out.slice(0, at % length)), n1, options);
    const same = (first: unknown, second: unknown, nothing: unknown, what: string) => {
      if (first !== nothing) assert.deepEqual(first, second, what);
    };
    same(torn.view?.identity, whole.view?.identity, undefined, "identity");
    same(torn.view?.members, whole.view?.members, undefined, "members");
    same(torn.view?.leaderId, whole.view?.leaderId, undefined, "leader");
    same(torn.view?.linearizable, whole.view?.linearizable, "unknown", "linearizable");
    same(torn.view?.local, whole.view?.local, "unknown", "local");
    assert.notEqual(torn.view?.pristine, "yes");
    if (name === "disk") assert.equal(torn.disk, "unknown");
  });
});

const anyJson = fc.oneof(
  fc.jsonValue(),
  fc.constantFrom(null, "", 0, -1, 2 ** 63, 1e400, [], {}, "0", [null], [[]]),
);

Deno.test("a damaged entry neither shortens etcd's member list nor changes another member", () => {
  const fields = ["ID", "name", "peerURLs", "clientURLs", "isLearner"];
  forAll(1_000, [answers, fc.nat(2), fc.constantFrom(...fields), anyJson], (asks, which, field, value) => {
    const whole = readEtcd(asks, n1, options).view?.members ?? [];
    assert.equal(whole.length, 3);
    const damage = (out: string): string => {
      const at = [...out.matchAll(/\{"ID"/g)][which]?.index ?? 0;
      const end = out.indexOf("}", at);
      const member = out.slice(at + 1, end).replace(
        new RegExp(`"${field}":("[^"]*"|\\[[^\\]]*\\]|[^,]*),?`),
        "",
      );
      return `${out.slice(0, at)}{"${field}":${JSON.stringify(value) ?? "null"},${member.replace(/,$/, "")}${
        out.slice(end)
      }`;
    };
    const { view } = readEtcd(changed(asks, "members", damage), n1, options);
    if (view?.members === undefined) return;
    assert.equal(view.members.length, 3);
    const others = (list: readonly RecordedMember[]) => list.filter((_, i) => i !== which);
    assert.deepEqual(others(view.members), others(whole));
  });
});

Deno.test("a 64-bit id is read to its last digit, and printed as etcd does", () => {
  forAll(100, [fc.bigInt({ min: 1n, max: 2n ** 64n - 1n })], (id) => {
    assert.equal(idOf(objectOf(parseJson(`{"ID":${id}}`)).ID), id.toString(16));
    assert.equal(idOf(objectOf(parseJson(`{"ID":"${id}"}`)).ID), id.toString(16), "as etcd's gateway does");
  });
  for (const none of ["0", "-1", `${2n ** 64n}`, "1.5", "1e3", '"7x"', '"-7"', '""', "null", "[7]"]) {
    assert.equal(idOf(objectOf(parseJson(`{"ID":${none}}`)).ID), undefined, none);
  }
});

const syntax = [..."[]}9-\"\\/'=\n \0", '{"a":', "A=", "A='\nB=\"", "://", "127.0.0.1."];
const phrases = [
  ": No such file or directory",
  "EnvironmentFiles= (ignore_errors=",
  "alarm:",
  "etcdserver: ",
];
const piece = fc.constantFrom(...syntax, ...phrases, "\u00e9", "\ufffd", "\u202e");
/** An answer of the maximum size that the node check keeps, made by repeating one or two pieces. */
const huge = fc.tuple(piece, piece, fc.boolean()).map(([a, b, mixed]) =>
  mixed ? `${a}${b}`.repeat(LIMIT / (a.length + b.length)) : a.repeat(LIMIT / a.length - 1) + b
);

Deno.test("an arbitrary answer of etcd with the maximum length is read without an error", () => {
  const names = "status get members env told unit version disk used port cert.0".split(" ");
  const member = { id: "1f", name: "x", role: "voter", peerUrls: ["http://x:1"], clientUrls: [] } as const;
  forAll(60, [answers, fc.constantFrom(...names), huge, fc.boolean()], (asks, name, text, bad) => {
    const asked: Asked = bad ? { code: 1, out: "", err: text } : { code: 0, out: text, err: "" };
    const { view, disk } = readEtcd({ ...asks, [name]: asked }, n1, options);
    assert.notEqual(view?.pristine, "yes");
    if (name === "disk" && !bad) assert.equal(disk, "unknown");
    if (name === "members") assert.equal(view?.members, undefined);
    if (name === "status") assert.equal(view?.identity, undefined);
    assert.notEqual(readPeers({ "peer.1f": asked }, [member])["1f"], "yes");
  });
});

Deno.test("any JSON is either parsed with exact integers or rejected", () => {
  const bare = (value: Json): unknown => {
    if (typeof value === "bigint") return Number(value);
    if (Array.isArray(value)) return value.map(bare);
    if (typeof value !== "object" || value === null) return value;
    return Object.fromEntries(Object.entries(value).map(([k, v]) => [k, v === undefined ? v : bare(v)]));
  };
  forAll(300, [fc.oneof(fc.json(), fc.string(), fc.string({ unit: "binary" }))], (text) => {
    let plain: unknown;
    try {
      plain = JSON.parse(text);
    } catch {
      assert.equal(parseJson(text), undefined);
      return;
    }
    const read = parseJson(text);
    assert.ok(read !== undefined);
    // Compare as JSON text, in which -0 equals 0 and the order of keys matters.
    assert.equal(JSON.stringify(bare(read)), JSON.stringify(plain));
  });
});

Deno.test("any text is read as an environment file, in which the last assignment wins", () => {
  const part = fc.constantFrom(..."AB_ =\"'\\\n#;\t$é".split(""), "ETCD_NAME=", "export ", "\r\n", "\\\n");
  forAll(1_000, [
    fc.array(part, { maxLength: 60 }),
    fc.string({ unit: fc.constantFrom(..."az09:/."), minLength: 1, maxLength: 20 }),
  ], (parts, value) => {
    const text = parts.join("");
    for (const key of Object.keys(readEnvFile(text))) assert.match(key, /^[A-Za-z_][A-Za-z0-9_]*$/);
    // An open quote or a trailing backslash continues on the next line. Once it is closed, the earlier text
    // must not affect later lines.
    const closed = `${text}\n'\n"\n`;
    const open = readEnvFile(`${closed}ETCD_LAST=${value}\n`).ETCD_LAST;
    const again = readEnvFile(`${closed}ETCD_LAST=other\nETCD_LAST=${value}\n`).ETCD_LAST;
    if (open !== undefined && again !== undefined) assert.equal(again, open);
    assert.equal(readEnvFile(`ETCD_LAST=${value}\n`).ETCD_LAST, value);
  });
});

/** The first bytes of logs that etcd wrote: a package's default, and a member of a cluster. */
const logs = [
  "040000000000008408041000000000002000000000000000080110bb81c7fc051a1608cdd2918bd2b881cf8e0110b298eaf1948386fccd010e00000000000082",
  "040000000000008408041000000000001f00000000000081080110b3b192eb0e1a1508dac39dd4f7c2e29f71108bf8aeb9e1a5c08fa901000e00000000000082",
].map((hex) => Uint8Array.fromHex(hex));

Deno.test("a damaged etcd log yields its ids or is unknown, and never counts as no data", async () => {
  await using host = new Host();
  const log = fc.constantFrom(...logs);
  const damaged = fc.oneof(
    fc.uint8Array({ maxLength: 300 }),
    fc.tuple(log, fc.nat(200)).map(([bytes, length]) => bytes.slice(0, length)),
    fc.tuple(log, fc.nat(63), fc.nat(255)).map(([bytes, at, byte]) => bytes.with(at, byte)),
    fc.tuple(log, fc.uint8Array({ maxLength: 100 })).map(([bytes, more]) =>
      new Uint8Array([...bytes, ...more])
    ),
    fc.tuple(log, log).map(([a, b]) => new Uint8Array([...a.slice(0, 24), ...b])),
  );
  const samples = fc.sample(damaged, 150);
  for (const [i, bytes] of samples.entries()) {
    host.write(`d${i}/member/wal/0000000000000000-0000000000000000.wal`, bytes);
  }
  // Run all samples in one shell, each in a subshell as in the node check.
  const { code, out, err } = await host.sh(
    `${diskIdShell}\ni=0; while [ $i -lt ${samples.length} ]; do
      said=$(etcd_disk_id ${host.path("d$i")} 2>/dev/null); echo "$? $said"; i=$((i + 1))
    done`,
  );
  assert.equal(code, 0, err);
  const lines = out.trimEnd().split("\n");
  assert.equal(lines.length, samples.length);
  for (const [i, line] of lines.entries()) {
    const story = () => `${line}: ${samples[i]?.toHex()}`;
    assert.match(
      line,
      /^(3 ?|0 [1-9a-f][0-9a-f]{0,15} [1-9a-f][0-9a-f]{0,15}( pristine| pristine unwritten)?)$/,
      story(),
    );
    // The first bytes of a log cannot prove that the whole log has no writes.
    assert.doesNotMatch(line, /unwritten/, story());
  }
  assert.ok(lines.some((line) => line.startsWith("0 ")) && lines.some((line) => line.startsWith("3")));
});
