/**
 * The steps that change certificates on a node. They need no quorum. `src/certs` decides which are due.
 *
 * @module
 */
import type { HostNode } from "../model/node.ts";
import type { Leaf } from "./contract/capabilities/certificates.ts";
import type { Command } from "./dsl/command.ts";
import type { JointRestart } from "./dsl/effect.ts";
import { run, type Safe, type Step, step } from "./dsl/step.ts";
import { node } from "./dsl/where.ts";

const STEP_MS = 120_000;

const writes = (n: HostNode, title: string): Safe => ({
  title,
  on: node(n),
  effect: { does: "configures", node: n.name, join: "unchanged", certificates: true },
  idempotent: true,
  timeoutMs: STEP_MS,
});

export const rotationStep = (n: HostNode, phase: string, mark: Command): Step<`mark-rotation:${string}`> =>
  step(
    `mark-rotation:${n.name}`,
    run(mark),
    writes(n, `record the ${phase} phase of the CA rotation on ${n.name}`),
  );

/** `request` prints the certificate signing request. */
export const signStep = (
  n: HostNode,
  { use, cert }: Pick<Leaf, "use" | "cert">,
  why: string,
  request: Command,
): Step<`sign-${Leaf["use"]}:${string}`> =>
  step(
    `sign-${use}:${n.name}`,
    { do: "run", command: request, signs: cert },
    writes(n, `issue ${cert}: ${why}`),
  );

export const installStep = (
  n: HostNode,
  files: readonly string[],
  command: Command,
): Step<`install:${string}`> =>
  step(`install:${n.name}`, run(command), writes(n, `install ${files.join(", ")} on ${n.name}`));

/** Restarts a member that runs with expired files; with `jointly`, all of these members at the same time. */
export function expiredRestartStep(
  [first, ...others]: readonly [HostNode, ...HostNode[]],
  jointly: JointRestart | undefined,
  commandOn: (n: HostNode) => Command,
): Step<"restart"> {
  const alongside = others.map((n) => ({ node: n.name, command: commandOn(n) }));
  const names = [first, ...others].map(({ name }) => name).join(",");
  return step("restart", { do: "run", command: commandOn(first), ...jointly && { alongside } }, {
    title: `restart the service on ${names}: it runs with expired certificates`,
    on: node(first),
    effect: { does: "restarts", node: first.name, elects: true, ...jointly && { jointly } },
    idempotent: true,
    timeoutMs: STEP_MS,
  });
}
