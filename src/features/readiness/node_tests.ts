/**
 * The requirements that emergency work has on a node: those of every service, and those of its plugin.
 *
 * @module
 */
import type { Backups } from "../backup/records.ts";
import { joinNeeds } from "../../engine/probes/join_needs.ts";
import { testNeeds } from "../../engine/probes/need_tests.ts";
import type { ServiceRun } from "../../engine/outside.ts";
import type { HostNode } from "../../model/facts/node.ts";
import type { Member, Observation } from "../../model/facts/observation.ts";
import type { ReadinessResult } from "../../model/problems/readiness.ts";
import { placedOn } from "../../playbook/contract/placement.ts";
import type { Need } from "../../playbook/contract/plugin.ts";
import { sh } from "../../playbook/dsl/command.ts";
import { verifies } from "../../playbook/standard/backup.ts";
import shell from "./tests.sh" with { type: "text" };
import { testsFor } from "../../playbook/contract/node_tests.ts";

/** A service, with its backups if its plugin has any. */
export interface ReadinessRun extends ServiceRun {
  readonly backups?: Backups | undefined;
}

/** The disk space that `quorate_scratch_create` leaves free for the member. */
const RESERVE_KIB = 262_144;

/**
 * The requirements on a member's node: those of every service, and those that its plugin adds. The requirements for
 * backups apply only if `member` is given.
 */
export function memberNeeds(
  run: ReadinessRun,
  seen: Observation,
  member: Member | undefined,
  node: HostNode,
): readonly Need[] {
  const { service, backups } = run;
  const { dataDir, logDir } = placedOn(service, node);
  const marks = `/var/lib/quorate/${service.name}`;
  const data = member && service.backupData?.({ service: service.name, seen, member, node });
  return [
    {
      id: "marks",
      neededFor: ["backup", "repair", "recover", "restore"],
      test: sh`quorate_needs_writable ${marks}`,
    },
    {
      id: "set-aside",
      neededFor: ["repair", "recover", "restore"],
      test: sh`quorate_needs_renaming ${logDir === undefined ? [dataDir] : [dataDir, logDir]}`,
    },
    ...backups === undefined || data === undefined ? [] : [
      {
        id: "backup-room",
        neededFor: ["backup"],
        test: sh`quorate_needs_room ${marks} ${
          verifies(backups.policy, seen, service) ? 2 : 1
        } ${RESERVE_KIB} ${data}`,
      },
      { id: "private-network", neededFor: ["verify"], test: sh`quorate_needs_scratch` },
    ] as const,
    ...testsFor(service, "member", node, seen).flat(),
  ];
}

export const spareNeeds = ({ service }: ReadinessRun, seen: Observation, node: HostNode): readonly Need[] =>
  joinNeeds(service, node, seen).filter(({ neededFor }) => neededFor.includes("replace"))
    .map((need) => ({ ...need, neededFor: ["replace"] }));

/** Tests requirements on a node, including those that every service has. */
export const testOn = (
  run: ServiceRun,
  seen: Observation,
  node: HostNode,
  needs: readonly Need[],
): Promise<readonly ReadinessResult[]> =>
  testNeeds(
    { ...run, service: { ...run.service, shell: `${run.service.shell}\n${shell}` } },
    seen,
    node,
    needs,
  );
