/**
 * What depends on the release of Ceph that a node has installed (S22).
 *
 * @module
 */
import { advise, type HostNode, type Objection, type Observation } from "quorate";
import type { CephMonOptions } from "../options.ts";
import { healthyNodes } from "../settings/effective.ts";
import { itemsOf } from "../settings/values.ts";
import { detailsOf } from "../details.ts";

/**
 * The releases on which the tests on real hosts recover and restore a cluster. A recovery writes a new
 * monitor map, whose contents depend on the release. For example, a map that Ceph 20.2.4 creates locks out
 * all older keys.
 */
const VERIFIED = ["16.2", "18.2", "20.2"];

/** Refuses `recover` and `restore` on a node whose release they have not been tested with. */
export function unverified(
  { name }: HostNode,
  seen: Observation,
  options: CephMonOptions,
): Objection | undefined {
  const installed = seen.nodes[name]?.installed;
  if (options.recoverUnverified || VERIFIED.some((release) => installed?.startsWith(`${release}.`))) {
    return undefined;
  }
  if (installed === undefined) {
    return {
      rule: "S22",
      evidence: `${name} did not report its version of Ceph`,
      unblock: advise({ check: "that `ceph-mon --version` works", on: name }, "and", { again: true }),
      reason: { kind: "unsupported", what: "versionUnknown", node: name },
      preconditions: [{ kind: "installed", node: name }],
    };
  }
  return {
    rule: "S22",
    evidence:
      `${name} has Ceph ${installed}, but Quorate's recovery has been tested only with ${
        VERIFIED.join(", ")
      }. ` +
      "The new monmap could lack a setting that OSDs and clients need",
    unblock: advise(
      {
        manual: ["ceph-mon.md", "A lost quorum"],
        which: `refers to Ceph's "Removing Monitors from an Unhealthy Cluster"`,
      },
      "or",
      { to: "accept the risk", set: "`recoverUnverified: true` under `options:`" },
      { note: "the present store is set aside, not deleted" },
    ),
    remedies: [{ do: "set", key: "options.recoverUnverified", value: true }],
    reason: { kind: "unsupported", what: "unverifiedRelease", node: name, version: installed },
  };
}

/** Refuses a release that the members would reject. Such a monitor would keep probing, and never join. */
export function tooOld({ name }: HostNode, seen: Observation): Objection | undefined {
  const { installed } = seen.nodes[name] ?? {};
  const members = healthyNodes(seen);
  const reason = { kind: "unsupported", what: "olderThanMembers", node: name } as const;
  const needed = Math.max(0, ...members.map((f) => detailsOf(f).minRelease ?? 0));
  if (Number(installed?.split(".")[0]) < needed) {
    return {
      rule: "S22",
      evidence: `${name} has Ceph ${installed}, but the monitors require at least release ${needed}`,
      unblock: advise({ install: `Ceph ${needed} or later`, on: name }),
      reason,
      preconditions: [{ kind: "installed", node: name, version: `${needed}` }],
    };
  }
  const features = itemsOf(detailsOf(seen.nodes[name]).hasFeatures);
  if (features.length === 0) return undefined;
  for (const member of members) {
    const lacks = itemsOf(detailsOf(member).needsFeatures).filter((feature) => !features.includes(feature));
    if (lacks.length === 0) continue;
    return {
      rule: "S22",
      evidence: `Ceph ${installed} on ${name} lacks ${lacks.join(", ")}, which the monitors require`,
      unblock: advise({
        install: `Ceph ${member.view?.version ?? `as on ${member.node}`} or later`,
        on: name,
      }),
      reason,
      preconditions: [{ kind: "installed", node: name, version: member.view?.version }],
    };
  }
  return undefined;
}
