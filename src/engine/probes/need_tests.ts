/**
 * Tests whether a node meets its requirements (`Need`). Each test is sent like the command of a step, with the same
 * functions, PATH and credentials, so it fails where that step would fail.
 *
 * @module
 */
import { asAdvice } from "../../model/advice/advice_text.ts";
import { advise } from "../../model/advice/advise.ts";
import type { Reply } from "../../model/io/fleet.ts";
import type { HostNode } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { ReadinessResult } from "../../model/problems/readiness.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { placedOn } from "../../playbook/contract/placement.ts";
import type { Need } from "../../playbook/contract/plugin.ts";
import { sh } from "../../playbook/dsl/command.ts";
import { preflightOn } from "../../playbook/dsl/effect.ts";
import { run as running, step } from "../../playbook/dsl/step.ts";
import { node as onNode } from "../../playbook/dsl/where.ts";
import type { ServiceRun } from "../outside.ts";
import { preflightRefusal } from "../steps/failed_preflight.ts";
import { filledIn, script } from "../steps/command_text.ts";
import { runInTurn } from "./batch.ts";

const TIMEOUT_MS = 20_000;
/** The exit code of `timeout`. */
const TIMED_OUT = 124;

/** Like `tryNeeds`, but returns only the results, which may be stored. */
export const testNeeds = async (...args: Parameters<typeof tryNeeds>): Promise<readonly ReadinessResult[]> =>
  (await tryNeeds(...args)).map(({ result }) => result);

/** Runs the tests one after the other, so that a member's host has little extra load. */
export async function tryNeeds(
  run: ServiceRun,
  seen: Observation,
  node: HostNode,
  needs: readonly Need[],
): Promise<readonly { readonly result: ReadinessResult; readonly refusal: Refusal | undefined }[]> {
  const { service } = run;
  const { name, unit, dataDir } = placedOn(service, node);
  const tests = needs.flatMap((need) => {
    const command = sh`service=${name} node=${node.name} unit=${unit} dir=${dataDir}\n${need.test}`;
    const text = filledIn(command, seen, run);
    return text === undefined ? [] : [{ need, text: script(text, run, node.name, { isReadOnly: true }) }];
  });
  const replies = await runInTurn(run.outside.fleet, node.name, tests.map(({ text }) => text), TIMEOUT_MS);
  return needs.map((need) => {
    const reply = replies[tests.findIndex((one) => one.need === need)];
    const refusal = reply && preflightRefusal(
      step(need.id, running(need.test), { on: onNode(node), effect: preflightOn(node), idempotent: true }),
      reply,
    );
    return { result: resultOf(need, node, reply, refusal), refusal };
  });
}

function resultOf(
  { id, neededFor, byDesign }: Need,
  node: HostNode,
  reply: Reply | undefined,
  refusal: Refusal | undefined,
): ReadinessResult {
  const about = { check: id, node: node.name, neededFor };
  if (reply?.kind !== "exited" || reply.code === TIMED_OUT) {
    return {
      ...about,
      result: "unknown",
      evidence: "the test gave no answer",
      unblock: advise({ check: "the load and the disks of the host" }, "and", { run: "quorate status" }),
    };
  }
  if (reply.code === 0) return { ...about, result: "ok" };
  const said = new TextDecoder().decode(reply.stderr).trim().split("\n").at(-1);
  return {
    ...about,
    ...byDesign && refusal !== undefined ? { result: "unsupported", byDesign } : { result: "fails" },
    evidence: (refusal?.evidence ?? (said || `the test ${id} exited with ${reply.code}`)).slice(0, 600),
    unblock: refusal === undefined
      ? advise({ correct: "that", on: "the host" })
      : asAdvice(refusal.unblock.slice(0, 1200)),
  };
}
