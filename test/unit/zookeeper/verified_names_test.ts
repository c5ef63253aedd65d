/** Quorate requires of certificates what each release verifies. `zookeeper_releases_tls_test.ts` asks real servers. */
import assert from "node:assert/strict";
import { zookeeperCertificates } from "../../../plugins/zookeeper/certs/files.ts";
import { namesToJoin, namesToRestart } from "../../../plugins/zookeeper/certs/name_tests.ts";
import { type VerifiedNames, verifiedNames } from "../../../plugins/zookeeper/certs/verified_names.ts";
import type { Observation } from "../../../src/model/facts/observation.ts";
import type { Settings } from "../../../src/model/settings/settings.ts";
import type { Command } from "../../../src/playbook/dsl/command.ts";
import { renderCommand } from "../../../src/playbook/dsl/render.ts";
import { commandsOf, memberOf, node, options, seenOf, withNode, withNodes } from "./lists.ts";

const NO_FIPS = { "fips-mode": "false" };
const NO_CLIENTS = { "ssl.quorum.clientHostnameVerification": "false" };
const LOOKUPS = { "ssl.quorum.allowReverseDnsLookup": "TRUE" };
const BY_NAME = { outgoing: "ip-or-name", incoming: "ip-or-name" } as const;
const BY_JAVA = { outgoing: "host", incoming: "ip" } as const;

const releases: readonly (readonly [string, Settings, VerifiedNames])[] = [
  ["3.8.0", { "fips-mode": "true" }, BY_NAME],
  ["3.8.6", { "fips-mode": "true" }, {}],
  ["3.8.6", NO_CLIENTS, BY_NAME],
  ["3.9.5", {}, {}],
  ["3.9.5", NO_FIPS, BY_NAME],
  ["3.9.6", {}, BY_JAVA],
  ["3.9.6", NO_CLIENTS, { outgoing: "host" }],
  ["3.9.6", { "ssl.quorum.hostnameVerification": "false" }, {}],
  ["3.10.0", LOOKUPS, BY_JAVA],
  ["3.10.0", NO_FIPS, { outgoing: "ip-or-name", incoming: "ip-or-cn" }],
  ["3.10.0", { ...NO_FIPS, ...LOOKUPS }, BY_NAME],
];

for (const [release, settings, expected] of releases) {
  Deno.test(`verifiedNames() knows ZooKeeper ${release} with ${JSON.stringify(settings)}`, () => {
    assert.deepEqual(verifiedNames(release, (key) => settings[key]), expected);
  });
}

const TLS = {
  sslQuorum: "true",
  "ssl.quorum.keyStore.location": "/own.pem",
  "ssl.quorum.trustStore.location": "/ca.pem",
};
const withTls = { ...options, settings: TLS };

function ensembleOf(version: string, settings: Settings = TLS): Observation {
  const seen = withNodes(seenOf([1, 2, 3]), () => ({ installed: version, settings }));
  return { ...seen, members: seen.members.map((member) => ({ ...member, version })) };
}

const text = (command: Command | undefined): string => command ? renderCommand(command, () => "") : "";
const joinTests = (seen: Observation): readonly string[] =>
  (namesToJoin(withTls)(node("n4"), seen) ?? []).map(({ id }) => id);

Deno.test("a join tests the certificates only in the directions in which a release verifies them", () => {
  const old = ensembleOf("3.9.5");
  assert.deepEqual(joinTests(old), []);
  assert.deepEqual(joinTests(withNode(old, "n4", { installed: "3.9.6" })), ["peer-names"]);
  assert.deepEqual(joinTests(ensembleOf("3.9.6")), ["peer-names", "own-names"]);
  assert.deepEqual(joinTests(ensembleOf("3.8.0")), []);
});

function upgradeTest(seen: Observation, from: string, to: string): string {
  const change = { case: "upgrade", member: memberOf(seen, 1), node: node("n1"), from, to } as const;
  return commandsOf(change, seen, withTls, "peer-certificates:n1");
}

Deno.test("an upgrade tests the certificates if the new release verifies more, also for a patch", () => {
  const seen = ensembleOf("3.9.5");
  for (const to of ["3.9.7", "3.10.0"]) assert.match(upgradeTest(seen, "3.9.5", to), /'ip host'/);
  assert.equal(upgradeTest(seen, "3.9.4", "3.9.5"), "");
  const byFlag = withNode(seen, "n1", {
    running: { "fips-mode": { value: "false", source: "zookeeper.service" } },
  });
  assert.equal(upgradeTest(byFlag, "3.9.5", "3.9.7"), "");
  assert.match(upgradeTest(byFlag, "3.9.5", "3.10.0"), /ip-or-cn/);
});

Deno.test("a restart tests the certificates if it loads a stricter release, or begins to turn TLS on", () => {
  const test = (seen: Observation, changes: Settings = {}) =>
    text(namesToRestart(withTls)(node("n1"), seen, changes));
  assert.equal(test(ensembleOf("3.9.6")), "");
  assert.match(test(withNode(ensembleOf("3.9.5"), "n1", { installed: "3.9.6" })), /^zk_accepts_peers /);
  const firstRound = { ...TLS, sslQuorum: "false", portUnification: "true" };
  assert.match(test(ensembleOf("3.9.6", {}), firstRound), /^zk_is_accepted .*\/own\.pem/);
  assert.equal(test(ensembleOf("3.9.5", {}), firstRound), "");
});

Deno.test("the diagnosis verifies no name that the connecting server's release does not verify", () => {
  const verifies = zookeeperCertificates("kv", withTls)?.ports[0]?.verifies;
  assert.ok(typeof verifies === "function");
  const facts = ensembleOf("3.9.5").nodes.n1 ?? assert.fail();
  assert.deepEqual(
    ["3.8.0", "3.9.5", "3.9.6", undefined].map((installed) => verifies({ ...facts, installed })),
    ["addressOrItsName", undefined, "address", undefined],
  );
});
