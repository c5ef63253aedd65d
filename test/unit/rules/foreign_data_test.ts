/** When `rebuild` may set another cluster's data aside, and what it shows before it asks. */
import assert from "node:assert/strict";
import { storedPositions } from "../../../plugins/etcd/check/position.ts";
import { decide } from "../../../src/classify/decide.ts";
import type { Input } from "../../../src/classify/input.ts";
import { rebuildsForeignData } from "../../../src/classify/repairs/foreign_data.ts";
import { confirmationOf, foreignDataOn } from "../../../src/model/facts/foreign_data.ts";
import type { NodeFacts, RecordedMember, ServiceView } from "../../../src/model/facts/node.ts";
import { refusalsOf } from "../../../src/model/runs/change.ts";
import { observe } from "../../../src/observe/observe.ts";
import { foreignDataStatement } from "../../../src/report/foreign_data_prompt.ts";
import {
  cluster,
  clusterId,
  input,
  latch,
  place,
  recorded,
  target,
  unreachable,
  view,
} from "../core_samples.ts";

type Nodes = Readonly<Record<string, Partial<NodeFacts>>>;

const t = target("n1 n2 n3 n4");
const members = ["1", "2", "3"].map((at) => recorded(`a${at}`, `n${at}`));
const reader = {
  name: t.service,
  claims: (member: RecordedMember, node: { address: string }) =>
    member.peerUrls.includes(`http://${node.address}:2380`),
  caughtUp: () => "unknown" as const,
};
const { unit } = cluster(t, "n1").nodes.n1 ?? assert.fail();
const voter = (memberId: string): Partial<NodeFacts> => ({
  unit,
  process: "yes",
  view: view(memberId, { members, leaderId: "a1", committed: { revision: "50" } }),
  data: { state: "present", identity: { clusterId, memberId }, place },
  ...latch({ clusterId, memberId }),
});
const real = { n1: voter("a1"), n2: voter("a2"), n3: voter("a3") };
const unadopted = Object.fromEntries(
  Object.entries(real).map(([node, facts]) => [node, { ...facts, latch: "none" } as const]),
);

const identity = { clusterId: "0ther", memberId: "b4" };
const self = recorded("b4", "n4");
const data = { state: "present", identity, place } as const;
const alone = (over: Partial<ServiceView> = {}): Partial<NodeFacts> => ({
  unit,
  process: "yes",
  data,
  view: view("b4", { identity, members: [self], leaderId: "b4", committed: { revision: "7" }, ...over }),
});
const stopped = (storedMembers: readonly RecordedMember[], index: string): Partial<NodeFacts> => {
  const said = (out: string) => ({ code: 0, out: `${out}\n`, err: "" });
  const { unshared, storedPositions: positions } = storedPositions({
    "stored-revision": said("7"),
    "stored-index": said(index),
  }, storedMembers.length);
  return {
    process: "no",
    data,
    storedMembers,
    ...unshared && { unshared },
    ...positions && { storedPositions: positions },
  };
};
const sameHosts = [...members.map((member) => ({ ...member, id: `b${member.id}` })), self];

const seeing = (nodes: Nodes, confirmed?: string) =>
  observe(reader, t.nodes, {
    facts: cluster(t, "", { nodes: { ...real, ...nodes } }).nodes,
    peers: {},
    at: 0,
    confirmed,
  });
const request = { do: "rebuild", node: "n4" } as const;

const PERMITTED: Readonly<Record<string, Nodes>> = {
  "a cluster of one that serves": { n4: alone() },
  "a cluster of one that is stopped": { n4: stopped([self], "9") },
  "a restore that lists this cluster's hosts, and never had a leader": { n4: stopped(sameHosts, "4") },
  "such a restore beside a cluster that is not adopted": { ...unadopted, n4: stopped(sameHosts, "4") },
  "a standalone server": {
    n4: {
      unit,
      process: "yes",
      data: { ...data, identity: "unknown" },
      unshared: { position: { revision: "2" } },
    },
  },
};
for (const [name, nodes] of Object.entries(PERMITTED)) {
  Deno.test(`rebuild sets ${name} aside, but only with a confirmation`, () => {
    const seen = seeing(nodes);
    assert.ok(rebuildsForeignData(input(t, seen), "n4"));
    assert.match(refusalsOf(decide(input(t, seen, { request })).verdict)[0]?.evidence ?? "", /at a terminal/);
    const givenUp = confirmationOf(foreignDataOn(seen, "n4") ?? assert.fail());
    const { verdict } = decide(input(t, seeing(nodes, givenUp), { request: { ...request, givenUp } }));
    assert.deepEqual(verdict, {
      kind: "change",
      change: { case: "retire", node: t.nodes[3], impostor: true },
    });
  });
}

const KEPT: readonly (readonly [RegExp, Nodes, Partial<Input>?])[] = [
  [/also lists n9/, { n4: alone({ members: [self, recorded("b9", "n9")] }) }],
  [/also lists n1, n2, n3/, { n4: stopped(sameHosts, "5") }],
  [/also lists n9$/, { n4: stopped([self, recorded("b9", "n9")], "2") }],
  [/member list cannot be read/, { n4: { process: "no", data } }],
  [/its revision is 51, and this cluster's is only 50/, { n4: alone({ committed: { revision: "51" } }) }],
  [/cannot be compared/, { n4: alone({ committed: {} }) }],
  [/Quorate has managed it/, {
    n4: { ...stopped([self], "9"), ...latch({ clusterId, memberId: "b4" }, "n4") },
  }],
  [/not adopted yet/, { ...unadopted, n4: alone() }],
  [/has recorded that cluster/, { n4: alone() }, { memory: { attempts: {}, clusterId: "0ther" } }],
  [/recorded as a copy/, { n4: alone() }, { target: { ...t, recordedCopyName: "staging" } }],
  [/majority is not proven/, { n2: unreachable, n3: unreachable, n4: alone() }],
  [/does not run in the service's unit/, { n4: { ...alone(), unit: { ...unit, active: "inactive" } } }],
  [/another role/, { n4: { ...alone(), sharesProcess: true } }],
  [/cannot be checked: elsewhere/, {
    n4: { ...alone(), data: { ...data, state: "unknown", why: "elsewhere" } },
  }],
];
for (const [why, nodes, over = {}] of KEPT) {
  Deno.test(`rebuild keeps another cluster's data, even with a confirmation: ${why.source}`, () => {
    const seen = seeing(nodes);
    const givenUp = confirmationOf(foreignDataOn(seen, "n4") ?? assert.fail());
    const { verdict } = decide(
      input(t, seeing(nodes, givenUp), { ...over, request: { ...request, givenUp } }),
    );
    assert.match(refusalsOf(verdict)[0]?.evidence ?? "", why);
    const advice = refusalsOf(decide(input(t, seen, over)).verdict).map(({ unblock }) => unblock).join();
    assert.match(advice, /move-data-aside/);
    assert.doesNotMatch(advice, /quorate rebuild/);
  });
}

Deno.test("one refusal that names rebuild replaces the conflicts, and keeps the reason of the split", () => {
  const [first, ...others] = refusalsOf(decide(input(t, seeing({ n4: alone() }))).verdict);
  assert.equal(first?.reason?.kind, "twoClusters");
  assert.match(first.unblock, /quorate rebuild \S+ n4/);
  assert.deepEqual(others, []);
});

Deno.test("the question shows the data and its clients, and says if those are unknown", () => {
  const shown = (over: Partial<NodeFacts>): string =>
    JSON.stringify(
      foreignDataStatement(
        foreignDataOn(seeing({ n4: { ...alone(), ...over } }), "n4") ?? assert.fail(),
        t.nodes,
      ),
    );
  const [n1 = "", , , n4 = ""] = t.nodes.map(({ address }) => address);
  const idle = { own: [n4], incoming: [n4], isTruncated: false, logins: [], outgoing: [] };
  assert.match(shown({}), /revision 7; lists only n4.*unknown: the connections.*revision 50/);
  assert.match(shown({ connections: idle }), /none is connected/);
  const outgoing = [{ to: "127.0.0.1", program: "app.service", isUnit: true }];
  assert.match(
    shown({ connections: { ...idle, incoming: [n1, "203.0.113.7"], outgoing } }),
    /app\.service on n4, \S+ \(n1, perhaps only its member\), 203\.0\.113\.7/,
  );
});
