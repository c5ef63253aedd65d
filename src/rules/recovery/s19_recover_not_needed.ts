/**
 * S19: `recover` is not needed while the members can form a quorum again. This rule only avoids a needless new cluster. The
 * safety of a recovery rests on the fences (`s19_split_brain.ts`), so an operator can overrule it with `--from`, unless `apply`
 * still has something to try.
 *
 * @module
 */
import { causesIn } from "../../model/causes.ts";
import { toRenew } from "../../model/certificate_expiry.ts";
import { failedChanges } from "../../model/change_key.ts";
import { findCause } from "../../model/diagnosis.ts";
import { hasFailed, hasMoved } from "../../model/member_process.ts";
import type { NodeFacts } from "../../model/node.ts";
import type { Observation } from "../../model/observation.ts";
import { quorumOf } from "../../model/quorum.ts";
import { adviceOf, type Refusal } from "../../model/refusal.ts";
import { quorate } from "../../model/remedy.ts";
import { voterLists, votersOf } from "../../model/voters.ts";
import { isSuspect, type Known, type Survivor } from "../../playbook/survey/survivors.ts";
import { divergedOnDisk } from "../s27_stored_histories.ts";
import { cannotRun } from "./s19_member_can_start.ts";
import { notAVoter } from "./s19_not_a_voter.ts";
import { s19 } from "./s19_split_brain.ts";

/** The arguments that show a recovery from this disk. They keep the hosts that the operator has declared gone. */
export const recoverFrom = (
  service: string,
  node: string | undefined,
  gone: readonly string[],
): readonly string[] => [
  "recover",
  service,
  ...node === undefined ? [] : ["--from", node],
  ...gone.flatMap((host) => ["--gone", host]),
  "--dry-run",
];

/**
 * Refuses a recovery while enough members for a quorum have usable data. `survivors`: the most advanced first. `from` is
 * the disk that the operator has named, if any. `isStored`: the members in `seen` come from the newest data, so the latches add nothing.
 */
export function enoughLeft(
  seen: Observation,
  survivors: readonly Survivor[],
  { from, gone, known }: { readonly from?: string; readonly gone: readonly string[]; readonly known?: Known },
  isStored: boolean,
): Refusal | undefined {
  // Different histories have no newest disk, so the operator has to name one.
  const split = divergedOnDisk(seen, survivors.map((s) => s.node.name));
  if (split !== undefined && from === undefined) return split;
  const widest = votersOf(seen);
  const restarted = failedChanges(known ?? {}).flatMap((one) => one.case === "restart" ? one.nodes : []);
  // Only a latch still names this member, and it has exited again after a start: an operator has removed it.
  const isRemoved = (f: NodeFacts): boolean =>
    !widest.includes(f.node) && f.process === "no" && restarted.includes(f.node);
  // Blank data is not started, and a member whose address is lost has already failed to return.
  const usable = survivors.flatMap((s) => seen.nodes[s.node.name] ?? [])
    .filter((f) => f.data.state === "present" && !(hasMoved(f) && (f.process !== "no" || hasFailed(f))))
    .filter((f) => !isRemoved(f));
  const among = (voters: readonly string[]) =>
    usable.filter((f) =>
      voters.includes(f.node) && (f.process !== "yes" || notAVoter(seen, f.node, voters.length) === undefined)
    );
  // A shorter list may date from before the cluster grew. It counts until all its members run and find no leader.
  const voters = [widest, ...(isStored ? [] : voterLists(seen))].find((list) =>
    list.length > 0 && among(list).length >= quorumOf(list.length, 0).needed &&
    (list.length === widest.length || among(list).some((f) => f.process !== "yes"))
  );
  const best = survivors[0]?.node.name;
  if (voters === undefined || best === undefined) return undefined;
  const holders = among(voters);
  const { needed } = quorumOf(voters.length, 0);
  const able = holders.filter((f) => cannotRun(seen, { name: f.node }) === undefined);
  const sound = able.filter((f) => !hasFailed(f));
  const canStart = (all: typeof able): boolean => all.length >= needed && all.some((f) => f.process === "no");
  // `apply` starts the disabled units of an unfinished bootstrap. With `--from`, the operator may have stopped them on purpose (S27).
  const enabled = sound.filter((f) => f.unit.enabled !== "disabled" || f.fenced === "yes");
  if (from !== undefined && !canStart(enabled)) return undefined;
  // `apply` would refuse to start them.
  if (divergedOnDisk(seen, able.map((f) => f.node)) !== undefined) return split;
  const wasTried = restarted.length > 0;
  const startsThem = canStart(sound) || (canStart(able) && !wasTried);
  const names = holders.map((f) => f.node);
  const obstacles = holders.flatMap((f) =>
    cannotRun(seen, { name: f.node }) ??
      (hasFailed(f) ? `${f.node} has failed${f.lastError === undefined ? "" : `: ${f.lastError}`}` : [])
  );
  const forced = (node: string): readonly string[] => recoverFrom(seen.service, node, gone);
  // The newest disk may be the one on which the service cannot start.
  const fallback = (survivors.find((s) => !isSuspect(seen, s)) ?? survivors[1])?.node.name ?? best;
  const otherwise = fallback === best ? "" : `; if its data is unusable, use \`--from ${fallback}\``;
  const disks = new Set([best, fallback, ...survivors.map((s) => s.node.name)]);
  const reason = { kind: "enoughData", nodes: names, voters: voters.length } as const;
  const evidence = `${names.length} of ${voters.length} voters have their own data (${names.join(", ")}), ` +
    `and ${needed} are enough for a quorum${obstacles.map((text) => `; ${text}`).join("")}`;
  const renewal = startsThem
    ? undefined
    : toRenew(seen, names.length - needed, voters.filter((node) => !names.includes(node)));
  if (renewal !== undefined) {
    return {
      ...s19(reason, evidence, renewal.text),
      ...adviceOf([], renewal.preconditions) ?? { preconditions: [{ kind: "certificateValid" }] },
    };
  }
  return {
    ...s19(
      reason,
      evidence,
      startsThem ? `\`quorate apply ${seen.service}\` starts them` : `${
        causesIn(seen)?.cure ??
          (obstacles.length > 0 ? "correct that" : `they run and find no leader, so ${findCause(best)}`)
      }; if that is impossible, start again from the newest disk: \`quorate ${
        forced(best).join(" ")
      }\`${otherwise}`,
    ),
    remedies: startsThem
      ? [quorate("apply", seen.service)]
      : [quorate(...forced(best)), ...[...disks].slice(1).map((node) => quorate(...forced(node)))],
  };
}
