/**
 * Tests that the members which a change interrupts would find their present data in their files (S12).
 *
 * Only healthy members of a cluster with a quorum are tested. So this test keeps no stopped member from starting. It does hold back
 * a replacement that restarts healthy members, as in a static ZooKeeper ensemble.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { messageOf } from "../../state/state_error.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { memberOn, type Observation } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { quorate } from "../../model/advice/remedy.ts";
import type { NodeReader } from "../../playbook/contract/node_reader.ts";
import { interrupts } from "../../playbook/dsl/effect_traits.ts";
import type { Step } from "../../playbook/dsl/step.ts";
import type { ServiceRun } from "../outside.ts";
import { cannotStart } from "../steps/failed_preflight.ts";
import { readerUntil } from "../view/node_reader.ts";

/** The run holds its locks and checks no node meanwhile, so a repair could wait this long. */
const READ_MS = 300_000;

export async function unfitToRestart(
  run: ServiceRun,
  seen: Observation,
  steps: readonly Step[],
): Promise<Refusal | undefined> {
  const { target } = run;
  if (target.policy.skipStartCheck || seen.state !== "held") return undefined;
  const interrupted = target.nodes.filter(({ name }) =>
    memberOn(seen, name)?.health === "healthy" &&
    steps.some(({ effect }) => interrupts(effect) && effect.node === name)
  );
  const refusals = await Promise.all(interrupted.map((node) => refusalOn(run, seen, node)));
  return refusals.find((refusal) => refusal !== undefined);
}

async function refusalOn(
  { service, target, outside: { checks: { reader }, clock } }: ServiceRun,
  seen: Observation,
  node: HostNode,
): Promise<Refusal | undefined> {
  if (reader === undefined) return undefined;
  const deadline = clock.now() + READ_MS;
  const readerOn = (name: string): NodeReader => {
    const host = target.nodes.find((one) => one.name === name);
    if (host === undefined) return () => Promise.reject(new Error(`${name} is not a node of the config`));
    return readerUntil(reader(service, host, READ_MS), clock, deadline);
  };
  try {
    const flaw = await service.flawOfStoredData?.(node, seen, readerOn);
    if (flaw === undefined) return undefined;
    const evidence = `a restart could change the data on ${node.name}: ${flaw}`;
    // A rebuild stops the member, so the others must hold the quorum without it.
    return seen.quorum.margin > 0 ? rebuildFirst(target.service, node.name, evidence) : cannotStart(
      node.name,
      evidence,
      advise(
        { run: `quorate rebuild ${target.service} ${node.name}`, once: "the cluster tolerates a failure" },
        "or",
        { set: "policy.startCheck: false", to: "accept that risk" },
      ),
    );
  } catch (error) {
    return cannotStart(
      node.name,
      `it is unknown whether a restart of ${node.name} would change its data: ${messageOf(error)}`,
      advise({ again: true }, "or", { set: "policy.startCheck: false", to: "restart it without this test" }),
    );
  }
}

const rebuildFirst = (service: string, node: string, evidence: string): Refusal => ({
  rule: "S12",
  evidence,
  unblock: advise({
    run: `quorate rebuild ${service} ${node}`,
    which: "copies the data from the other members",
  }),
  reason: { kind: "unsupported", what: "start", node },
  remedies: [quorate("rebuild", service, node)],
});
