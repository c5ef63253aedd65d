/**
 * The cases that concern a host and not its member. They are the same for every service, so no playbook has to define them.
 * `extend` adds steps to them like to any other case.
 *
 * @module
 */
import type { HostNode } from "../../model/facts/node.ts";
import type { CertificateStepId, HostWork } from "../../model/runs/request.ts";
import { sh } from "../dsl/command.ts";
import { run, type Step, step } from "../dsl/step.ts";
import { node as onNode } from "../dsl/where.ts";

export type CertificateStep = Step<CertificateStepId>;

/** What each of these cases is about. */
export type HostCases = {
  readonly [K in Exclude<HostWork["do"], "hook">]:
    & Omit<HostWork<K>, "do" | "steps">
    & { readonly node: HostNode }
    & (K extends "certificates" ? { readonly steps: readonly CertificateStep[] } : unknown);
};

export const hostCases = {
  /** The command does nothing once the host has another boot id, so any number of tries reboot it once. */
  rebootHost: ({ node, boot }: HostCases["rebootHost"]) => [
    step(`reboot:${node.name}`, run(sh`quorate_reboot ${boot}`), {
      title: `reboot ${node.name}`,
      on: onNode(node),
      effect: { does: "maintains", node: node.name, reboots: true },
      idempotent: true,
      timeoutMs: 150_000,
    }),
  ],

  runOnHost: ({ node, command, timeoutMs }: HostCases["runOnHost"]) => [
    step(`command:${node.name}`, run(sh`exec sh -c ${command} </dev/null`), {
      title: `run the operator's command on ${node.name}`,
      on: onNode(node),
      effect: { does: "maintains", node: node.name },
      // The runner sends a step with this effect only once.
      idempotent: true,
      timeoutMs,
    }),
  ],

  forget: (change: HostCases["forget"] & { readonly service: string }) => [
    step(
      `forget:${change.node.name}`,
      run(
        sh`quorate_forget ${change.service} ${change.cluster} ${change.unit} ${change.process} ${change.dataDir}`,
      ),
      {
        title: `delete the identity record of cluster ${change.cluster} on ${change.node.name}`,
        on: onNode(change.node),
        effect: { does: "forgets", node: change.node.name, cluster: change.cluster },
        idempotent: true,
        timeoutMs: 60_000,
      },
    ),
  ],

  certificates: (change: HostCases["certificates"]) => change.steps,
} as const;
