/**
 * The context of a plugin's operations, and standard steps for snapshots, restarts and waits.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { HostNode } from "../../model/facts/node.ts";
import type { Member } from "../../model/facts/observation.ts";
import { NEXT_RUN } from "../../model/advice/usual_advice.ts";
import { type Command, sh } from "../dsl/command.ts";
import { configures, nothing } from "../dsl/effect.ts";
import type { CaseContext } from "../dsl/playbook.ts";
import { dataBlank, dataEmpty, quorumHeld, settled } from "../dsl/probe.ts";
import { backupSource } from "./fence_latch_steps.ts";
import type { ServiceLayout } from "../contract/service_layout.ts";
import { fetch, given, must, run, step, wait } from "../dsl/step.ts";
import { node as onNode } from "../dsl/where.ts";

/** What a plugin's operations get: the observation, the plugin's options, and all hosts of the config. */
export interface PlanContext<O> extends CaseContext<O> {
  readonly nodes: readonly HostNode[];
}

/** Makes the context from the facts of a case. */
export const planContext = <O>(
  facts: CaseContext<Pick<PlanContext<O>, "nodes">>,
  options: O,
): PlanContext<O> => ({
  ...facts,
  nodes: facts.options.nodes,
  options,
});

/**
 * The shortest time limit for a snapshot. The limit grows with the database. With a fixed limit, a large cluster behind a
 * slow link could never remove a member.
 */
const LEAST_SNAPSHOT_MS = 600_000;
const SLOWEST_BYTES_PER_SECOND = 2_000_000;

/**
 * S18: `take` writes a snapshot to `file` on a healthy voter, and a second step downloads it. `name` is the name of that
 * file.
 */
export function snapshotSteps(
  context: PlanContext<unknown>,
  leaving: Member | undefined,
  name: string,
  take: (file: string, host: HostNode, from: Member) => { readonly title: string; readonly command: Command },
) {
  const from = backupSource(context.seen, leaving);
  const host = context.nodes.find((node) => node.name === from?.node);
  return given(
    context.backup && from !== undefined && host !== undefined && { from, host },
    ({ from, host }) => {
      const file = `/var/lib/quorate/${context.service}/${name}`;
      const { title, command } = take(file, host, from);
      const bytes = context.seen.nodes[host.name]?.view?.database?.bytes ?? 0;
      const timeoutMs = Math.max(LEAST_SNAPSHOT_MS, 1000 * Math.ceil(bytes / SLOWEST_BYTES_PER_SECOND));
      const options = { on: onNode(host), effect: nothing, idempotent: true, timeoutMs } as const;
      return [
        step("snapshot", run(command), { title, ...options }),
        step("fetch-snapshot", fetch(file, "snapshot"), {
          title: "download the snapshot and verify its hash",
          ...options,
        }),
      ];
    },
  );
}

type Unit = Pick<ServiceLayout, "service" | "unit">;
/** `elects`: the service has no command that transfers leadership, and elects a leader when the current one stops. */
type Electing = { readonly elects?: true };

/** Restarts a running member. */
export const restartStep = (node: HostNode, { service, unit }: Unit, how: Electing = {}) =>
  step(`restart:${node.name}`, run(sh`quorate_restart ${unit}`), {
    title: `restart ${service} on ${node.name}`,
    on: onNode(node),
    effect: { does: "restarts", node: node.name, ...how },
    idempotent: true,
    timeoutMs: 120_000,
  });

/** Stops a running member for a while. */
export const stopStep = (node: HostNode, { service, unit }: Unit, how: Electing = {}) =>
  step(`stop:${node.name}`, run(sh`quorate_note_dependents ${service} ${unit} && sv_stop ${unit} 100`), {
    title: `stop ${service} on ${node.name}`,
    on: onNode(node),
    effect: { does: "pauses", node: node.name, ...how },
    idempotent: true,
    timeoutMs: 120_000,
  });

export const waitQuorum = (title = "wait until the members elect a leader") =>
  step("wait-quorum", wait(quorumHeld), { title, timeoutMs: 60_000 });

/** Waits for the members of a new cluster. */
export const waitFormed = (nodes: readonly HostNode[]) =>
  step("wait-all", wait(settled(nodes, [])), { title: "wait until all are healthy", timeoutMs: 120_000 });

/**
 * Enables the unit of a member of a new cluster. Before that, a reboot with a lost disk could start the member as `new`
 * again.
 */
export const enableFormed = (
  node: HostNode,
  layout: ServiceLayout,
  command = sh`quorate_enable ${layout.unit}`,
  note = "",
) =>
  step(`existing:${node.name}`, run(command), {
    title: `let ${layout.called ?? layout.process} start at boot on ${node.name}${note}`,
    on: onNode(node),
    effect: configures(node, "formed"),
    idempotent: true,
  });

/**
 * Checks that the data is still gone. A disk may have been mounted since the change was planned, and no rule would notice
 * that its data is back.
 */
export const mustBeEmpty = (node: HostNode, isBlank: boolean) =>
  step(
    "must-be-empty",
    must(
      isBlank ? dataBlank(node) : dataEmpty(node),
      `${node.name} holds data again`,
      advise({ nothing: "the next run checks again" }),
      { actionable: false },
    ),
    { title: `check that ${node.name} still has no data` },
  );

/** A wiped member may start under its old id only after the others have held the quorum without it. */
export const mustHaveQuorum = (node: HostNode) =>
  step(
    "must-be-served",
    must(
      quorumHeld,
      `the other members have no quorum without ${node.name}`,
      advise("first", { bringBack: "the other members" }, NEXT_RUN),
    ),
    { title: `check that the other members hold the quorum without ${node.name}` },
  );
