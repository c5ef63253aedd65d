/** Tests how refused peer ports and the members' listening sockets lead to a cause and its advice. */
import assert from "node:assert/strict";
import { withRequiredPorts } from "../../../../src/engine/probes/closed_ports.ts";
import type { ServiceRun } from "../../../../src/engine/outside.ts";
import { pathProblems } from "../../../../src/features/diagnosis/requirements/paths.ts";
import type { Observation } from "../../../../src/model/facts/observation.ts";
import type { PathCell } from "../../../../src/model/network/path_matrix.ts";
import { nodes } from "./answers.ts";

const QUORUM_PORT = 2888;
const ELECTION_PORT = 3888;
type State = PathCell["ports"][number]["state"];

interface Case {
  /**
   * The state of the election port of n1, as seen from n2. Its quorum port is closed, as on every member that
   * does not lead.
   */
  readonly state: State;
  /** The listening sockets of n1, as the kernel lists them. */
  readonly sockets?: readonly string[];
  readonly ageMs?: number;
  /** The address of n1 in its own member list. */
  readonly listedAt?: string;
}

/** Each cause, followed by its advice. */
async function causesOf({ state, sockets = [], ageMs = 60_000, listedAt }: Case): Promise<readonly string[]> {
  const out = ["32768 60999", ...sockets].join("\n");
  const run = {
    target: { nodes },
    service: { ports: () => [{ port: QUORUM_PORT, onlyLeader: true }, { port: ELECTION_PORT }] },
    outside: { checks: { logs: () => Promise.resolve({ sockets: { code: 0, out, err: "" } }) } },
  } as unknown as ServiceRun;
  const own = listedAt && { identity: { memberId: "a" }, members: [{ id: "a", peerUrls: [listedAt] }] };
  const seen = {
    members: [],
    nodes: { n1: { view: { leaderless: "yes", ...own }, activity: { run: "7@1", ageMs } } },
  } as unknown as Observation;
  const cell: PathCell = {
    from: "n2",
    to: "n1",
    address: "10.0.0.1",
    fullSize: { state: "ok" },
    ports: [
      { port: QUORUM_PORT, use: "peer", state: "closed" },
      { port: ELECTION_PORT, use: "peer", state, why: "timed out" },
    ],
  };
  const cells = await withRequiredPorts(run, seen, [cell]);
  return pathProblems({ nodes: ["n1", "n2"], cells }, seen)
    .flatMap(({ evidence, unblock = "" }) => [evidence, unblock]);
}

// https://github.com/confluentinc/cp-ansible/issues/263
Deno.test("a member that listens only on its loopback name is the cause", async () => {
  const asJavaBindsIt = "0000000000000000FFFF00000101007F:0F30";
  for (const socket of ["0101007F:0F30", asJavaBindsIt]) {
    assert.deepEqual(await causesOf({ state: "closed", sockets: [socket], ageMs: 0 }), [
      "n1 (10.0.0.1) refuses connections to port 3888 from n2; the process on n1 listens on 127.0.1.1:3888",
      "let n1 listen on port 3888 at the address that the others use, and restart there",
    ]);
  }
});

Deno.test("a port that only a leader opens, or that a young process has not opened yet, is no cause", async () => {
  assert.deepEqual(await causesOf({ state: "open", sockets: ["00000000:0F30"] }), []);
  assert.deepEqual(await causesOf({ state: "closed", ageMs: 2_000 }), []);
  assert.deepEqual(await causesOf({ state: "closed", sockets: ["00000000:0F30"], ageMs: 2_000 }), []);
  assert.match((await causesOf({ state: "closed" })).join(), /listens on no port/);
});

// https://github.com/ceph/ceph-ansible/issues/690
Deno.test("a closed port is no cause if the member is listed only at another one", async () => {
  assert.deepEqual(await causesOf({ state: "closed", listedAt: "v1:10.0.0.1:6789" }), []);
  assert.match(
    (await causesOf({ state: "closed", listedAt: "10.0.0.1:2888:3888" })).join(),
    /refuses connections/,
  );
});

Deno.test("a port that is dropped, or refused although its member listens, has to be opened", async () => {
  const cases: readonly Case[] = [
    { state: "blocked" },
    { state: "closed", sockets: ["00000000:0F30"] },
    { state: "closed", sockets: ["0100000A:0F30"] },
  ];
  for (const one of cases) {
    const [cause = "", advice] = await causesOf(one);
    assert.match(cause, /^n2 cannot connect to n1 .*3888/);
    assert.equal(advice, "open TCP port 3888 between n1, n2");
  }
});
