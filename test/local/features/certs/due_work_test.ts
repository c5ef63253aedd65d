import assert from "node:assert/strict";
import { type Certificate, pemOf } from "../../../../src/features/certs/certificate.ts";
import { identityOf } from "../../../../src/features/certs/subject_and_names.ts";
import { issueFor } from "../../../../src/features/certs/installation.ts";
import { readInventory } from "../../../../src/features/certs/inventory.ts";
import { allow, progressOf } from "../../../../src/features/certs/rotation.ts";
import type { Signer } from "../../../../src/features/certs/authority.ts";
import { authorityOf } from "../../../../src/features/certs/signer.ts";
import type { CertificateSituation } from "../../../../src/features/certs/work.ts";
import { workOf, workText } from "../../../../src/features/certs/due_files.ts";
import type { Leaf } from "../../../../src/playbook/contract/capabilities/certificates.ts";
import { sh } from "../../../../src/playbook/dsl/command.ts";
import { cluster, target } from "../../../unit/core_samples.ts";
import { DAY, NOW, testCa } from "../../../files/features/certs/signers.ts";

const leaf: Leaf = { use: "server", cert: "/own.crt", key: "/own.key", ca: "/ca.crt" };
const issue = { lifetime: 90 * DAY };

const holding = (cas: string, chain: readonly Certificate[], marks = ""): string =>
  `pid=7\n${marks}\n/ca.crt\n${cas}\n/own.crt\n${pemOf(chain)}\n/own.key\nkey\n`;

const situation = (signer: Signer, ...outputs: readonly string[]): CertificateSituation => ({
  service: "kv",
  certificates: { issue, leaves: [leaf], ports: [], reloads: true, user: "kv", restart: () => sh`:` },
  issue,
  signer: authorityOf(signer),
  unreadMembers: [],
  unreadNodes: [],
  inventories: outputs.map((text, at) =>
    readInventory({ name: `n${at + 1}`, host: "h", address: `10.0.0.${at + 1}`, labels: {} }, text)
  ),
  nowMs: NOW,
});
const outcome = (situation: CertificateSituation): string => {
  const work = workOf(situation);
  return [...workText(work), ...work.refusals.map((r) => `${r.evidence}; ${r.unblock}`)].join("\n");
};

Deno.test("a certificate is due when a third of its lifetime is left, or when it lacks the address", async () => {
  using ca = await testCa("ca");
  const aged = async (days: number, marks = "") =>
    outcome(situation(ca.signer, holding(ca.pem, await ca.leaf({}, days), marks)));
  assert.equal(await aged(59), "");
  assert.match(await aged(61), /^issue \/own.crt on n1: it expires on/);
  assert.match(
    outcome(situation(ca.signer, holding(ca.pem, await ca.leaf({ names: [] })))),
    /lacks the name IP:10.0.0.1/,
  );
  const shared = await ca.leaf({ names: [] });
  const id = shared[0]?.id;
  const after = (former: string) =>
    outcome(situation(ca.signer, holding(ca.pem, shared, `former=${former}`)));
  assert.match(after(`${id}`), /^issue /);
  assert.match(
    after(`${id} ${id}`),
    /^no certificate .* replaced .own.crt twice.*lacks the name IP:10.0.0.1/,
  );
  const failed = `failed=${Math.floor(NOW / 1000) - 60}`;
  assert.match(await aged(61, failed), /^no certificate .* the old ones were put back/);
  assert.match(await aged(91, failed), /^issue \/own.crt on n1: it expired on/);
});

Deno.test("a certificate that ends with its CA is not issued again and again", async () => {
  using ca = await testCa("ca", 5);
  assert.match(outcome(situation(ca.signer, holding(ca.pem, await ca.leaf({}, 60)))), /cannot be extended/);
});

Deno.test("a new CA is used only as far as an operator has allowed, and other CAs stay", async () => {
  using old = await testCa("old");
  using next = await testCa("new");
  using clients = await testCa("clients");
  const mark = (phase: string) => `rotation=${phase} ${next.signer.cas[0]?.id} ${old.signer.cas[0]?.id}`;
  const [due, fresh] = [await old.leaf({}, 70), await next.leaf()];
  const both = `${clients.pem}\n${old.pem}\n${next.pem}`;
  const at = (...args: Parameters<typeof holding>) => situation(next.signer, holding(...args));
  assert.match(outcome(at(old.pem, due)), /^no certificate .* does not trust .*rotate kv trust`$/);
  assert.equal(outcome(at(old.pem, due, mark("trust"))), "write /ca.crt on n1: it lacks the new CA");
  assert.match(
    outcome(at(both, due, mark("trust"))),
    /^no certificate .*rotate kv reissue --clients-ready`$/,
  );
  assert.deepEqual(progressOf(at(both, due, `${mark("trust")}\nrestart=${NOW + DAY}`))?.behind, ["n1"]);
  assert.equal(outcome(at(both, due, mark("reissue"))), "issue /own.crt on n1: it was signed by the old CA");
  assert.equal(outcome(at(both, fresh, mark("reissue"))), "");
  const [dropped] = workOf(at(both, fresh, mark("drop"))).nodes;
  assert.deepEqual(dropped?.bundles[0]?.cas.map((ca) => ca.subject), ["CN=clients", "CN=new"]);
});

Deno.test("no certificate comes from the new CA while a member may not have loaded it", async () => {
  using old = await testCa("old");
  using next = await testCa("new");
  const id = next.signer.cas[0]?.id;
  const both = `${old.pem}\n${next.pem}`;
  const mark = (phase: string) => `rotation=${phase} ${id} ${old.signer.cas[0]?.id}`;
  const pending = `${mark("reissue")}\nrestart=${NOW + DAY}`;
  const own = await old.leaf();
  const beside = (marks: string) => outcome(situation(next.signer, holding(both, own, marks)));
  assert.match(beside(pending), /^no certificate .* n1 may not have loaded the new CA/);
  assert.match(beside(`${pending}\nloaded=${id}`), /^issue/);
  assert.match(beside(`${pending}\nrestarted=yes`), /^issue/);
  const joining = situation(next.signer, holding(both, own, mark("trust")), "");
  assert.match(outcome(joining), /issue \/own.crt on n2/);
  assert.match(
    outcome({ ...joining, unreadMembers: ["n3"] }),
    /^write .*\nno certificate .* n3 may not have loaded/,
  );
});

Deno.test("an expired CA is replaced, although its file has another CA that is valid", async () => {
  using old = await testCa("old", 5);
  using next = await testCa("new");
  using clients = await testCa("clients");
  const s = situation(next.signer, holding(`${clients.pem}\n${old.pem}`, await old.leaf()));
  const [work] = workOf({ ...s, nowMs: NOW + 6 * DAY }).nodes;
  assert.deepEqual(work?.bundles[0]?.cas.map((ca) => ca.subject), ["CN=clients", "CN=new"]);
  assert.equal(work?.renewals.length, 1);
});

Deno.test("a spare gets no CA file while no member's file can be read", async () => {
  using ca = await testCa("ca");
  assert.match(
    outcome({ ...situation(ca.signer, ""), unreadNodes: ["n2"] }),
    /^no certificate .* unknown which CAs/,
  );
});

Deno.test("a stopped member keeps a certificate from another CA if the running members have such ones", async () => {
  using ca = await testCa("ca");
  using other = await testCa("public");
  const stopped = holding(ca.pem, await other.leaf({ names: ["IP:10.0.0.2"] })).replace("pid=7", "");
  assert.equal(outcome(situation(ca.signer, holding(ca.pem, await other.leaf()), stopped)), "");
  assert.match(
    outcome(situation(ca.signer, holding(ca.pem, await ca.leaf()), stopped)),
    /^issue .* n2: no valid CA/,
  );
});

Deno.test("a node whose files are shared differently than in the common options is refused", async () => {
  using ca = await testCa("ca");
  const s = situation(ca.signer, holding(ca.pem, await ca.leaf({}, 70)));
  const withKey = (key: string) => {
    const own = { certificates: { ...s.certificates, leaves: [{ ...leaf, key }] }, paths: new Map() };
    return outcome({ ...s, inventories: s.inventories.map((one) => ({ ...one, own })) });
  };
  assert.match(withKey("/other.key"), /^issue/);
  assert.match(withKey(leaf.cert), /^no certificate .* share one file on some nodes/);
});

Deno.test("a node cannot choose its certificate's identity, and a new node gets what the others share", async () => {
  using ca = await testCa("ca");
  using own = await testCa("its own");
  const member = async (at: number) =>
    holding(ca.pem, await ca.leaf({ subject: "peer", names: [`IP:10.0.0.${at}`, "DNS:kv.example"] }));
  const forged = holding(`${ca.pem}\n${own.pem}`, await own.leaf({ subject: "root", names: ["DNS:bank"] }));
  const s = situation(ca.signer, await member(1), await member(2), forged);
  const { subject, names } = identityOf(s, s.inventories[2]!, leaf);
  assert.equal(typeof subject === "object" && subject.subject, "CN=peer");
  assert.deepEqual(names, ["DNS:n3", "IP:10.0.0.3", "DNS:localhost", "IP:127.0.0.1", "DNS:kv.example"]);
});

Deno.test("a node whose clock is behind gets no certificate that it would reject", async () => {
  using ca = await testCa("ca");
  const s = situation(ca.signer, holding(ca.pem, await ca.leaf({}, 70)));
  const work = workOf(s).nodes[0]!;
  const args =
    `req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout ${ca.dir}/k -subj /CN=n1 -addext subjectAltName=DNS:n1,IP:10.0.0.1`;
  const request = new TextDecoder().decode(
    new Deno.Command("openssl", { args: args.split(" ") }).outputSync().stdout,
  );
  const behind = (minutes: number) => {
    const seen = { nodes: { n1: { clockOffsetMs: -minutes * 60_000 } } };
    return issueFor(s, work, leaf, request, seen, Date.now);
  };
  await behind(30);
  await assert.rejects(behind(90), /the clock of n1 says/);
});

Deno.test("a new CA with the old subject is refused for a service that loads one CA for each subject", async () => {
  using old = await testCa("root");
  using twin = await testCa("Root");
  using other = await testCa("other");
  const files = holding(old.pem, await old.leaf());
  const trust = (signer: Signer, oneCaPerSubject: boolean) => {
    const s = situation(signer, files);
    return allow(
      { ...s, certificates: { ...s.certificates, oneCaPerSubject } },
      "trust",
      cluster(target("n1"), "n1"),
    ).phase;
  };
  assert.throws(() => trust(twin.signer, true), /the same subject .*CN=root/);
  assert.deepEqual([trust(other.signer, true), trust(twin.signer, false)], ["trust", "trust"]);
});

Deno.test("a renewed peer certificate gets the node's IP address, unless an external signer may forbid that", async () => {
  using ca = await testCa("ca");
  const s = situation(ca.signer, holding(ca.pem, await ca.leaf({ names: ["DNS:n1"] })));
  const peer = { ...leaf, use: "peer" } as const;
  const namesWith = (issue: typeof s.issue): readonly string[] => {
    const forPeers = { ...s, issue, certificates: { ...s.certificates, leaves: [peer] } };
    return identityOf(forPeers, s.inventories[0]!, peer, ["192.0.2.7"]).names;
  };
  assert.deepEqual(namesWith(s.issue), ["DNS:n1", "IP:192.0.2.7"]);
  assert.deepEqual(namesWith({ ...s.issue, command: ["sign"] }), ["DNS:n1"]);
});
