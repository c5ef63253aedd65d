/**
 * What the rules and the engine have to know of each effect, as one table without defaults.
 *
 * @module
 */
import type { Observation } from "../../model/observation.ts";
import type { Effect } from "./effect.ts";

interface Traits {
  /** The fields that a step must give. */
  readonly fields: readonly string[];
  /**
   * What it changes: only `files` or `marks` of Quorate on a node; what runs or is stored on a `host`; a member that
   * `interrupts` its work for a while; the `members`; or the `leader`.
   */
  readonly scope: "nothing" | "files" | "marks" | "host" | "interrupts" | "members" | "leader";
  /** It cannot be undone, so the locks are checked again right before it (S16). */
  readonly irreversible: boolean;
  /** It may run on several nodes at once, because it neither takes nor gives a vote. */
  readonly parallel: boolean;
}

const TRAITS: Readonly<Record<Effect["does"], Traits>> = {
  nothing: { fields: [], scope: "nothing", irreversible: false, parallel: false },
  intends: { fields: ["node", "intent"], scope: "marks", irreversible: false, parallel: true },
  configures: { fields: ["node", "join"], scope: "files", irreversible: false, parallel: true },
  starts: { fields: ["node", "as"], scope: "host", irreversible: false, parallel: true },
  restarts: { fields: ["node"], scope: "interrupts", irreversible: false, parallel: false },
  pauses: { fields: ["node"], scope: "interrupts", irreversible: false, parallel: false },
  reboots: { fields: ["node"], scope: "interrupts", irreversible: true, parallel: false },
  maintains: { fields: ["node"], scope: "host", irreversible: true, parallel: false },
  provisions: { fields: ["node"], scope: "host", irreversible: false, parallel: false },
  tests: { fields: ["node"], scope: "host", irreversible: false, parallel: false },
  forgets: { fields: ["node", "cluster"], scope: "host", irreversible: true, parallel: false },
  fences: { fields: ["node"], scope: "host", irreversible: true, parallel: false },
  unfences: { fields: ["node"], scope: "files", irreversible: false, parallel: true },
  setsAside: { fields: ["node", "whose"], scope: "host", irreversible: true, parallel: false },
  prunes: { fields: ["node", "paths"], scope: "host", irreversible: true, parallel: false },
  latches: { fields: ["node"], scope: "marks", irreversible: false, parallel: true },
  unlatches: { fields: ["node"], scope: "marks", irreversible: false, parallel: false },
  unguards: { fields: ["node"], scope: "host", irreversible: false, parallel: false },
  succeeds: { fields: ["node", "former"], scope: "host", irreversible: true, parallel: false },
  formed: { fields: ["node"], scope: "marks", irreversible: false, parallel: true },
  registersLearner: { fields: ["node"], scope: "members", irreversible: false, parallel: false },
  promotes: { fields: ["node"], scope: "members", irreversible: true, parallel: false },
  removes: { fields: ["member"], scope: "members", irreversible: true, parallel: false },
  movesLeaderFrom: { fields: ["member"], scope: "leader", irreversible: false, parallel: false },
  updatesPeerUrl: { fields: ["member", "peerUrl"], scope: "members", irreversible: false, parallel: false },
};

/** Undefined for an unknown effect, which a playbook can only give if it was not type-checked. The rules refuse it. */
export const effectTraits = (does: string): Traits | undefined =>
  Object.hasOwn(TRAITS, does) ? TRAITS[does as Effect["does"]] : undefined;
const scopeOf = (e: Effect): Traits["scope"] | undefined => effectTraits(e.does)?.scope;

/** Its start is all that gives it a vote. */
export const votesByItself = (
  e: Effect,
): e is Effect & { readonly does: "starts" } & { readonly votes: true } =>
  e.does === "starts" && e.votes === true;

/** S16: it cannot be undone; the locks are checked again right before it. */
export const irreversible = (e: Effect): boolean =>
  effectTraits(e.does)?.irreversible !== false || (e.does === "starts" && e.as === "new") || votesByItself(e);

/** It was decided from the files of all nodes, so it runs only under the same lock as that decision (S20). */
export const writesCertificates = (e: Effect): boolean => e.does === "configures" && e.certificates === true;

/** Restarts several members at the same time, with or without a quorum. */
export const isJoint = (e: Effect): boolean => e.does === "restarts" && e.jointly !== undefined;

/** The member list changes: a snapshot comes first (S18), and only one such change is in flight (S7). */
export const changesMembership = (e: Effect): boolean => scopeOf(e) === "members" || votesByItself(e);

/** The member does not serve for a while, and then continues with its own data. */
export const interrupts = (e: Effect): e is Effect & { readonly does: "restarts" | "pauses" | "reboots" } =>
  scopeOf(e) === "interrupts";

/** The host whose process, unit or disk an effect changes, if any. */
export const hostOf = (e: Effect): string | undefined =>
  "node" in e && scopeOf(e) !== "members" ? e.node : undefined;

/** The member list or the leader is different afterwards; a first start gives its member a name. */
export const changesRecord = (e: Effect): boolean =>
  changesMembership(e) || e.does === "starts" || e.does === "movesLeaderFrom" || e.does === "succeeds";

/** Stops or removes what is on one host. If the host has no member, no member notices. */
export const putsAway = (e: Effect): e is Effect & { readonly does: "fences" | "setsAside" | "prunes" } =>
  e.does === "fences" || e.does === "setsAside" || e.does === "prunes";

/** Writes or deletes a mark of Quorate on a node, and nothing else. */
export const keepsMarks = (
  e: Effect,
): e is Effect & { readonly does: "intends" | "latches" | "unlatches" | "formed" } => scopeOf(e) === "marks";

/** Changes at most files on the node itself: no member list, late value or rule depends on it. */
export const quiet = (e: Effect): boolean => e.does === "nothing" || scopeOf(e) === "files" || keepsMarks(e);

/** Takes a vote, gives one, or transfers leadership. A fence on a host without a member takes none. */
export const touchesVotes = (e: Effect, seen: Observation): boolean =>
  changesMembership(e) || interrupts(e) || e.does === "movesLeaderFrom" || e.does === "succeeds" ||
  (e.does === "fences" && (seen.state !== "held" || seen.members.some((m) => m.node === e.node)));

/** May run on several nodes at once. */
export const sideBySide = (e: Effect): boolean =>
  effectTraits(e.does)?.parallel === true && !votesByItself(e);

/** What is read from files of ours on a node. */
export type Written = "setting" | "enabled" | "fenced" | "latched" | "intended" | "markedStarted";
/** Which of these an effect changes without being more than files: they have to be read anew before they are asked for. */
export function writes(e: Effect): readonly Written[] {
  switch (e.does) {
    case "configures":
      return e.join === "new" ? ["setting", "enabled"] : ["setting", "enabled", "intended", "markedStarted"];
    case "unfences":
      return ["fenced", "enabled"];
    case "intends":
    case "formed":
      return ["intended"];
    case "latches":
    case "unlatches":
      return ["latched"];
    default:
      return [];
  }
}
