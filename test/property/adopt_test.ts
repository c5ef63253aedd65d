/**
 * Whatever the hosts answer, adoption produces a config that the loader accepts, and that contains those
 * answers and nothing else.
 */
import assert from "node:assert/strict";
import fc from "../fast_check.ts";
import { parse } from "yaml";
import { etcd } from "../../plugins/etcd/mod.ts";
import { zookeeper } from "../../plugins/zookeeper/mod.ts";
import { namesFor } from "../../src/features/adopt/names.ts";
import { adoptedText } from "../../src/features/adopt/render.ts";
import { candidateConfigs } from "../../src/features/adopt/candidate_configs.ts";
import { discoveryOf } from "../../src/playbook/checks/remarks.ts";
import { parseConfig } from "../../src/config/read.ts";
import type { Plugin } from "../../src/playbook/contract/define_plugin.ts";
import type { Asks } from "../../src/playbook/contract/plugin.ts";
import { forAll, mostly } from "./for_all.ts";
import { configFormat, loadPlugins } from "../../src/manager/registry.ts";

await loadPlugins();

const syntax = ["\n", "# ", ": ", "'", '"', "}\n", "]", "- ", "&a", "*a", "!!x", "%", "--\n", "="];
const invisible = ["\u2028", "\u0085", "\u202e"];
const scalars = ["null", "~", "1e3", "0x1"];
const nasty = fc.oneof(
  fc.string({ unit: "binary", maxLength: 40 }),
  fc.constantFrom(...syntax, ...invisible, ...scalars),
);
const text = fc.array(nasty, { maxLength: 4 }).map((parts) => parts.join(""));
const line = (key: string) => text.map((value) => `${key}=${value}\n`);
const usualUrls = ["http://10.0.0.11:2380", "https://kv1.example.org:2380", "http://[fd00::1]:2380"];
const url = mostly(3, usualUrls, text);
const started = fc.tuple(
  fc.array(
    fc.oneof(
      line("ETCD_HEARTBEAT_INTERVAL"),
      line("ETCD_METRICS"),
      line("ETCD_CERT_FILE"),
      line("ETCD_KEY_FILE"),
      line("ETCD_TRUSTED_CA_FILE"),
      url.map((u) => `ETCD_ADVERTISE_CLIENT_URLS=${u}\n`),
      url.map((u) => `ETCD_LISTEN_PEER_URLS=${u}\n`),
      text,
    ),
    { maxLength: 6 },
  ),
  text.map((t) => `/${t.replaceAll("\0", "")}`),
).map(([lines, dir]) => `${lines.join("")}ETCD_DATA_DIR=${dir}\n--\n/usr/bin/etcd\n`);
const answer = (out: fc.Arbitrary<string>, code: fc.Arbitrary<number> = fc.constant(0)) =>
  fc.record({ code, out, err: text });
const etcdHost = fc.record({
  manifest: answer(text, fc.constantFrom(0, 1, 1, 1)),
  etcdctl: answer(text, fc.constantFrom(0, 0, 0, 127)),
  hostname: answer(text),
  processes: answer(mostly(6, ["77 host etcd.service\n"], text)),
  "started.77": answer(started, fc.constantFrom(0, 0, 0, 0, 1)),
  "binary.77": answer(text.map((t) => `/${t}\n`)),
  "open.77": answer(text.map((t) => `/${t}/member/snap/db\n`)),
  "config.77": answer(text),
  "unit.77": answer(text.map((t) => `User=${t}\nExecStart=${t}\n`)),
  "names.77": answer(text.map((t) => `ETCD_NAME /${t}\n`)),
});
const peer = mostly(3, ["10.0.0.11:2888:3888", "zk1.example.org:2888:3888", "[fd00::1]:2888:3888"], text);
const zooCfg = fc.array(
  fc.oneof(
    line("autopurge.purgeInterval"),
    line("tickTime"),
    line("ssl.keyStore.location"),
    line("skipACL"),
    text.map((t) => `${t}\n`),
  ),
  { maxLength: 6 },
);
const MAIN = "org.apache.zookeeper.server.quorum.QuorumPeerMain";
const commandLine = fc.tuple(fc.array(text, { maxLength: 3 }), mostly(8, ["/lib/*"], text))
  .map(([flags, classes]) => `--\njava\n${flags.map((f) => `-D${f}\n`).join("")}-cp\n${classes}\n${MAIN}\n`);
/** The answers are mostly the same on all hosts, because otherwise no single config could describe them. */
const zookeeperHost = fc.record({
  token: answer(fc.oneof(fc.constant(" 0f".repeat(16)), text)),
  java: answer(text.map((t) => `/${t}\n`)),
  hostname: answer(text),
  processes: answer(mostly(6, ["77 host zk.service\n"], text)),
  "started.77": answer(commandLine, fc.constantFrom(0, 0, 0, 0, 1)),
  "binary.77": answer(mostly(8, ["/usr/bin/java\n"], text.map((t) => `/${t}\n`))),
  "cwd.77": answer(text),
  "unit.77": answer(text.map((t) => `User=${t}\n`)),
  "used.77": answer(text, fc.constantFrom(1, 1, 1, 1, 1, 1, 1, 0)),
  "file.77": answer(mostly(8, ["/etc/zoo.cfg\n"], text.map((t) => `/${t}\n`))),
  "config.77": answer(
    fc.tuple(zooCfg, mostly(8, ["data"], text)).map(([lines, dir]) =>
      `${lines.join("")}dataDir=/${dir.replaceAll("\n", "")}\n`
    ),
  ),
  "myid.77": answer(mostly(6, ["1\n"], text)),
  "lists.77": answer(
    fc.tuple(peer, fc.array(text, { maxLength: 2 })).map(([p, more]) =>
      `server.1=${p}:participant;2181\n${more.map((m) => `server.2=${m}\n`).join("")}--\nserver.3\n`
    ),
  ),
  "session.77": answer(text),
});
const memberAt = (urls: fc.Arbitrary<string>, ids: readonly string[]) =>
  fc.record({
    id: fc.constantFrom(...ids),
    name: text,
    role: fc.constant("voter" as const),
    peerUrls: fc.array(urls, { minLength: 1, maxLength: 2 }),
    clientUrls: fc.array(urls, { maxLength: 2 }),
    node: fc.constant(undefined),
    leader: fc.constant(false),
    health: fc.constant("healthy" as const),
    caughtUp: fc.constant("no" as const),
    version: fc.constant(undefined),
  });

testAdoption(etcd, etcdHost, memberAt(url, ["a1", "b2", "c3"]), (i) => `http://10.0.0.1${i}:2380`);
testAdoption(zookeeper, zookeeperHost, memberAt(peer, ["1", "2", "255"]), (i) => `10.0.0.1${i}:2888:3888`);

function testAdoption(
  plugin: Plugin,
  asks: fc.Arbitrary<Asks>,
  member: ReturnType<typeof memberAt>,
  peerUrl: (index: number) => string,
): void {
  Deno.test(`adoption of ${plugin.name} turns any answers of hosts into a valid config or a reason to stop`, () => {
    const adopt = discoveryOf(plugin.adopt ?? assert.fail(`${plugin.name} takes over clusters`));
    let configs = 0;
    forAll(1_000, [fc.array(fc.record({ asks, member }), { minLength: 1, maxLength: 3 })], (all) => {
      const hosts = all.map(({ asks, member }, index) => ({
        name: `h${index}`,
        place: { host: `10.0.1.${index}`, user: undefined, port: undefined },
        asks,
        trouble: undefined,
        member: { ...member, peerUrls: [...member.peerUrls, peerUrl(index)] },
      }));
      const from = [{ text: "h0", host: "10.0.1.0", user: undefined, port: undefined }];
      const login = { user: undefined, become: undefined };
      const { texts, remarks, names } = candidateConfigs(
        { name: plugin.name, adopt },
        from,
        login,
        hosts,
        {},
      );
      assert.ok(texts.length > 0 || remarks.some((r) => r.kind === "stop"));
      for (const one of texts) {
        configs++;
        const { config, problems } = parseConfig(one, "quorate.yaml", { ...configFormat, plugins: [plugin] });
        const wrong = problems.filter((p) => p.severity === "error");
        // Each single value is valid. A conflict between values is left for an operator to resolve.
        if (wrong.some((p) => /have the same address|has two options that conflict/.test(p.message))) {
          continue;
        }
        assert.deepEqual(wrong, [], one);
        assert.deepEqual(
          config?.nodes.map((n) => [n.name, n.host]),
          hosts.map((h, i) => [names[i], h.place.host]),
        );
      }
    });
    assert.ok(configs > 50, `only ${configs} were made`);
  });
}

Deno.test("arbitrary text cannot escape its comment or value in a generated config", () => {
  forAll(2_000, [text, text, text], (evidence, unblock, value) => {
    const made = adoptedText({
      from: [evidence],
      login: { user: "root", become: "sudo" },
      nodes: [{ name: "n1", host: "10.0.0.11", address: "10.0.0.11", port: 22, comment: evidence }],
      service: "etcd",
      plugin: "etcd",
      options: { env: { ETCD_X: value }, unit: value },
      remarks: [{ kind: "note", evidence, unblock }],
    });
    assert.deepEqual(parse(made), {
      version: 1,
      ssh: { user: "root", become: "sudo" },
      nodes: { n1: { host: "10.0.0.11", ssh: { port: 22 } } },
      services: {
        etcd: {
          plugin: "etcd",
          existing: true,
          members: ["n1"],
          options: { env: { ETCD_X: value }, unit: value },
        },
      },
    });
  });
});

Deno.test("generated node names are valid, distinct and unambiguous", () => {
  const name = fc.oneof(
    fc.constantFrom("n1", "n2", "node1", "node2", "localhost"),
    text,
    fc.constant(undefined),
  );
  forAll(100, [fc.array(fc.array(name, { maxLength: 4 }), { maxLength: 5 })], (hosts) => {
    const names = namesFor(hosts);
    assert.equal(new Set(names).size, hosts.length);
    names.forEach((name, index) => {
      assert.match(name, /^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/);
      assert.ok(hosts.every((other, k) => k === index || !other.includes(name)), name);
    });
  });
});
