/**
 * Computes all work that is due for the certificates of a service. Runs, plans and listings share it.
 *
 * @module
 */
import type { HostNode } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import type { CertificateStep } from "../../playbook/standard/host_cases.ts";
import { certificateStep } from "../../playbook/certificates.ts";
import { titleOf } from "../../playbook/dsl/step.ts";
import type { CertificateSituation, NodeWork } from "./work.ts";
import { needsRestart, workOf, workText } from "./due_files.ts";
import { refusalOf } from "./error.ts";
import { inventoriesIn, loadedUntil, rotationLine, rotationMark } from "./inventory.ts";
import { allow } from "./rotation.ts";
import { type ManagedRun, situationOf } from "./situation.ts";

export interface DueCertificates {
  /**
   * The situation as it will be after the steps in `marks`. Undefined if the signer cannot be read, or the requested
   * phase is not allowed yet.
   */
  readonly situation?: CertificateSituation;
  /**
   * The steps that record the requested phase of a rotation on the nodes, before any file changes. One such mark is
   * enough to resume.
   */
  readonly marks: readonly CertificateStep[];
  readonly nodes: readonly NodeWork[];
  /** The members that will still run with expired certificates after the new files are written. */
  readonly expired: readonly HostNode[];
  readonly refusals: readonly Refusal[];
}

export function dueOn(
  run: ManagedRun,
  seen: Observation,
  inventories = inventoriesIn(run, seen),
): DueCertificates {
  try {
    const found = situationOf(run, inventories, seen);
    const { request, certificates } = found;
    const rotation = request === undefined || request === "renew" ? undefined : allow(found, request, seen);
    const situation = rotation
      ? { ...found, inventories: inventories.map((one) => ({ ...one, rotation })) }
      : found;
    const marks = inventories.flatMap(({ node, rotation: own }) =>
      rotation === undefined || (own && rotationLine(own) === rotationLine(rotation)) ? [] : certificateStep(
        `mark-rotation:${node.name}`,
        node,
        `record the ${rotation.phase} phase of the CA rotation on ${node.name}`,
        { do: "run", command: rotationMark(situation.service, rotation) },
      )
    );
    const work = workOf(situation);
    const expired = situation.inventories.filter((one) =>
      needsRestart(certificates, work.nodes, one) && loadedUntil(certificates, one) <= situation.nowMs
    );
    return { situation, marks, ...work, expired: expired.map(({ node }) => node) };
  } catch (error) {
    return { marks: [], nodes: [], expired: [], refusals: [refusalOf(error)] };
  }
}

/** One line for each mark, file and restart. */
export const dueText = (due: DueCertificates): readonly string[] => [
  ...due.marks.map(titleOf),
  ...workText(due),
  ...due.expired.map(({ name }) => `restart the service on ${name}: it runs with expired certificates`),
];
