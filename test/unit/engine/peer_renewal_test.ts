/** The evidence against a silent member is renewed in the background, and is never older than a decision allows. */
import assert from "node:assert/strict";
import { nodeChecks } from "../../../src/engine/view/node_checks.ts";
import { withPeerRenewal } from "../../../src/engine/view/peer_renewal.ts";
import type { Fleet, Reply } from "../../../src/model/fleet.ts";
import type { Tri } from "../../../src/model/tri.ts";
import { host, recorded } from "../core_samples.ts";
import { fakeService } from "../fake_service.ts";
import { exited } from "./world.ts";

const DOCUMENT = JSON.stringify({
  quorate: 1,
  begun: "1",
  ended: "1",
  missing: [0],
  services: [{ name: fakeService.name, asks: {} }, 0],
});
const settle = () => new Promise((resolve) => setImmediate(resolve));

/** A fake peer, whose answers the test supplies. */
function peer() {
  let now = 0;
  let answer: Tri = "no";
  const questions: PromiseWithResolvers<Reply>[] = [];
  const run = () => {
    questions.push(Promise.withResolvers());
    return questions.at(-1)!.promise;
  };
  const clock = { now: () => now, wall: () => now, sleep: () => Promise.resolve() };
  const checks = withPeerRenewal(nodeChecks({ run } as Partial<Fleet> as Fleet, clock), clock);
  const service = { ...fakeService, askPeers: () => "", readPeers: () => ({ a3: answer }) };
  return {
    questions,
    pass: (ms: number) => now += ms,
    ask: async (maxAgeMs: number, from = "n1") =>
      (await checks.peers(service, [recorded("a3", "n3")], [host(from)], maxAgeMs)).a3,
    async answer(afterMs: number, given: Tri, question = -1) {
      await settle();
      now += afterMs;
      answer = given;
      questions.at(question)!.resolve(exited(0, `\n${DOCUMENT}\n`));
      await settle();
    },
  };
}

async function afterFirstTimeout() {
  const one = peer();
  const first = one.ask(2_000);
  await one.answer(2_100, "no");
  assert.equal(await first, "no");
  return one;
}

Deno.test("a decision does not wait for another timeout while the member stays silent", async () => {
  const { ask, answer, pass, questions } = await afterFirstTimeout();
  await answer(2_100, "no");
  pass(1_000);
  assert.equal(await ask(2_000), "no");
  assert.equal(questions.length, 3, "only the renewals have asked");
});

Deno.test("an expired answer is not used, and the decision waits for the question in progress", async () => {
  const { ask, answer, pass, questions } = await afterFirstTimeout();
  pass(2_000);
  let result;
  void ask(2_000).then((one) => result = one);
  await settle();
  assert.deepEqual([result, questions.length], [undefined, 2]);
  await answer(100, "no");
  assert.equal(result, "no");
});

Deno.test("a member that answers a renewal is no longer dead, however recent the last timeout is", async () => {
  const { ask, answer } = await afterFirstTimeout();
  await answer(10, "yes");
  const next = ask(2_000);
  await answer(10, "yes");
  assert.equal(await next, "yes");
});

Deno.test("the background queries of a silent peer end when no decision needs them", async () => {
  const { answer, questions } = await afterFirstTimeout();
  for (let round = 0; round < 10; round++) await answer(2_100, "no");
  assert.equal(questions.length, 4);
});

Deno.test("a peer query that answers quickly is not repeated in the background", async () => {
  const { ask, answer, questions } = peer();
  const first = ask(2_000);
  await answer(50, "no");
  assert.deepEqual([await first, questions.length], ["no", 1]);
});

Deno.test("a background query yields no answer for a peer that it did not ask", async () => {
  const { ask, answer } = await afterFirstTimeout();
  await answer(2_100, "no");
  const next = ask(2_000, "n2");
  await answer(10, "yes");
  assert.equal(await next, "yes");
});

Deno.test("a background query that times out does not override a newer answer", async () => {
  const { ask, answer } = await afterFirstTimeout();
  const meanwhile = ask(0, "n2");
  await answer(10, "yes");
  assert.equal(await meanwhile, "yes");
  await answer(2_100, "no", 1);
  const next = ask(2_000);
  await answer(10, "yes");
  assert.equal(await next, "yes");
});
