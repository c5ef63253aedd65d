/** The evidence against a silent member is renewed in the background, and is never older than a decision allows. */
import assert from "node:assert/strict";
import type { Freeze } from "../../../src/classify/input.ts";
import type { Clock } from "../../../src/engine/clock.ts";
import { RenewedPeerReports } from "../../../src/engine/view/peer_renewal.ts";
import type { Tri } from "../../../src/model/facts/tri.ts";
import { Time } from "../../../src/sim/time.ts";
import { host, recorded } from "../core_samples.ts";
import { fakeService } from "../fake_service.ts";
import { view } from "../node/host.ts";

const TIMEOUT_MS = 3_000;
type Behaviour = readonly [answer: Tri, tookMs: number];

/** Two peers of the member a3, in virtual time. At first, all their queries time out. */
class Peers {
  readonly time = new Time();
  readonly behaviour: Record<string, Behaviour> = { n1: ["no", TIMEOUT_MS], n2: ["no", TIMEOUT_MS] };
  readonly freezes: Freeze[] = [];
  /** How far the wall clock is ahead of the monotonic clock. */
  suspendedMs = 0;
  /** When each query to n1 began. */
  readonly askedAt: number[] = [];
  readonly clock: Clock = {
    now: () => this.time.now,
    wall: () => this.time.now + this.suspendedMs,
    sleep: (ms) => this.time.sleep(ms),
    freezes: () => this.freezes,
  };
  readonly reports = new RenewedPeerReports(async (_service, _members, { name }) => {
    if (name === "n1") this.askedAt.push(this.time.now);
    const [a3, tookMs] = this.behaviour[name] ?? ["yes", 10];
    await this.time.sleep(tookMs);
    return { a3, a4: "yes" };
  }, this.clock);

  query(from = ["n1", "n2"]) {
    return { service: fakeService, members: [recorded("a3", "n3")], from: from.map((name) => host(name)) };
  }

  pass(ms: number): Promise<boolean> {
    return this.time.pass(() => false, this.time.now + ms);
  }

  /** The answer that a critical step gets, and how long it waits. */
  async decide(from?: string[]): Promise<Behaviour> {
    const began = this.time.now;
    let answer: Tri | undefined;
    void this.reports.answers(this.query(from), 2_000).then(({ a3 }) => answer = a3);
    await this.time.pass(() => answer !== undefined, Infinity);
    return [answer ?? assert.fail("no answer"), this.time.now - began];
  }

  becomes(...behaviour: Behaviour): void {
    this.behaviour["n1"] = this.behaviour["n2"] = behaviour;
  }
}

async function afterFirstTimeout(): Promise<Peers> {
  const peers = new Peers();
  assert.deepEqual(await peers.decide(), ["no", TIMEOUT_MS]);
  return peers;
}

Deno.test("no later decision waits for a timeout while the member stays silent", async () => {
  const peers = await afterFirstTimeout();
  for (let decision = 0; decision < 40; decision++) {
    await peers.pass(700);
    assert.deepEqual(await peers.decide(), ["no", 0]);
  }
});

Deno.test("an expired report is not used, and the decision waits for a query in progress", async () => {
  const peers = new Peers();
  peers.becomes("no", 9_000);
  await peers.decide();
  await peers.pass(5_500);
  assert.deepEqual(await peers.decide(), ["no", 3_500]);
});

for (const answer of ["yes", "unknown"] as const) {
  Deno.test(`one peer's "${answer}" cancels the proof at once, and an earlier query does not restore it`, async () => {
    const peers = await afterFirstTimeout();
    peers.behaviour["n2"] = [answer, 10];
    await peers.pass(1_600);
    for (let checks = 0; checks < 100; checks++) {
      assert.equal(peers.reports.areDead(peers.query(), Infinity), false);
      await peers.pass(100);
    }
    assert.equal((await peers.decide())[0], answer);
  });
}

Deno.test("a decision does not get a timeout that began before the member served", async () => {
  const peers = new Peers();
  peers.time.after(2_900, () => {
    peers.becomes("yes", 10);
    peers.reports.cancel(fakeService, "a3");
  });
  assert.deepEqual(await peers.decide(), ["yes", TIMEOUT_MS + 10]);
});

Deno.test("a report yields no answer for a peer that was not asked", async () => {
  const peers = await afterFirstTimeout();
  assert.equal((await peers.decide(["n1", "n4"]))[0], "yes");
});

Deno.test("a report yields no answer if no peer is healthy", async () => {
  const peers = await afterFirstTimeout();
  assert.equal((await peers.decide([]))[0], "unknown");
});

Deno.test("a report is not used for a successor that has the same id at another address", async () => {
  const peers = await afterFirstTimeout();
  peers.reports.cancel(fakeService, "a3");
  await peers.pass(4_600);
  assert.equal(peers.reports.areDead(peers.query(), 2_000), true);
  assert.equal(peers.reports.areDead({ ...peers.query(), members: [recorded("a3", "n4")] }, 2_000), false);
});

Deno.test("a report that is cancelled during a query about another member is not used", async () => {
  const peers = await afterFirstTimeout();
  const query = { ...peers.query(), members: [recorded("a3", "n3"), recorded("a4", "n4")] };
  const answers = peers.reports.answers(query, 2_000);
  await peers.pass(100);
  peers.becomes("yes", 10);
  peers.reports.cancel(fakeService, "a3");
  await peers.pass(10_000);
  assert.deepEqual(await answers, { a3: "yes", a4: "yes" });
});

Deno.test("the late reply of one peer does not renew the old reply of another", async () => {
  const peers = new Peers();
  peers.behaviour["n1"] = ["no", 10];
  peers.behaviour["n2"] = ["no", 9_000];
  peers.time.after(4_000, () => peers.becomes("yes", 10));
  await peers.decide();
  assert.equal(peers.reports.areDead(peers.query(), 2_000), false);
});

Deno.test("no later decision waits if one peer is refused and the other times out", async () => {
  const peers = new Peers();
  peers.behaviour["n1"] = ["no", 10];
  await peers.decide();
  for (let decision = 0; decision < 20; decision++) {
    await peers.pass(700);
    assert.deepEqual(await peers.decide(), ["no", 0]);
  }
});

Deno.test("a report expires while the manager's machine is suspended", async () => {
  const peers = await afterFirstTimeout();
  peers.suspendedMs = 2_000;
  assert.equal(peers.reports.areDead(peers.query(), 2_000), false);
});

Deno.test("a timeout that began before the manager was frozen proves nothing", async () => {
  const peers = await afterFirstTimeout();
  await peers.pass(100);
  peers.freezes.push({ fromMs: peers.time.now - 10, toMs: peers.time.now });
  peers.becomes("yes", 2_000);
  assert.equal((await peers.decide())[0], "yes");
});

Deno.test("the background queries end when no decision needs them", async () => {
  const peers = await afterFirstTimeout();
  await peers.pass(60_000);
  assert.deepEqual(peers.askedAt, [0, 1_500, 3_000, 4_500, 6_000, 7_500]);
});

Deno.test("the background queries end when a check shows that the member is removed", async () => {
  const peers = await afterFirstTimeout();
  const members = [recorded("a1", "n1"), recorded("a2", "n2")];
  peers.reports.noteServing(fakeService, view({ members }));
  await peers.pass(60_000);
  assert.deepEqual(peers.askedAt, [0, 1_500]);
});

Deno.test("a query that answers quickly is not repeated in the background", async () => {
  const peers = new Peers();
  peers.becomes("no", 50);
  assert.deepEqual(await peers.decide(), ["no", 50]);
  await peers.pass(60_000);
  assert.deepEqual(peers.askedAt, [0]);
});

Deno.test("a slow peer gets at most three queries at a time", async () => {
  const peers = new Peers();
  peers.becomes("unknown", 12_000);
  await peers.decide();
  assert.deepEqual(peers.askedAt, [0, 1_500, 3_000]);
});

Deno.test("anticipate() leaves the first decision only the rest of the timeout", async () => {
  const peers = new Peers();
  peers.reports.anticipate(peers.query());
  await peers.pass(1_600);
  assert.deepEqual(await peers.decide(), ["no", TIMEOUT_MS - 1_600]);
});

Deno.test("anticipate() does not keep a quick refusal, which an election may have caused", async () => {
  const peers = new Peers();
  peers.becomes("no", 50);
  peers.reports.anticipate(peers.query());
  await peers.pass(100);
  peers.becomes("yes", 10);
  assert.deepEqual(await peers.decide(), ["yes", 10]);
});
