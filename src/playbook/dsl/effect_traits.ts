/**
 * What the rules and the engine have to know of each effect, as one table without defaults.
 *
 * @module
 */
import type { Observation } from "../../model/facts/observation.ts";
import type { Effect } from "./effect.ts";

interface Traits {
  /** The fields that a step must give. */
  readonly fields: readonly string[];
  /**
   * What the effect changes. `files` and `marks`: only files, or Quorate's marks, on a node. `host`: what runs or is stored
   * on a host. `interrupts`: a member does not serve for a while. `members`: the member list. `leader`: which member leads.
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
const scopeOf = (effect: Effect): Traits["scope"] | undefined => effectTraits(effect.does)?.scope;

/** The member becomes a voter through its start, without a promotion. */
export const votesByItself = (
  effect: Effect,
): effect is Effect & { readonly does: "starts" } & { readonly votes: true } =>
  effect.does === "starts" && effect.votes === true;

/** S16: it cannot be undone; the locks are checked again right before it. */
export const irreversible = (effect: Effect): boolean =>
  effectTraits(effect.does)?.irreversible !== false || (effect.does === "starts" && effect.as === "new") ||
  votesByItself(effect);

/**
 * The step writes TLS files. They were chosen from the files of all nodes, so the step must run under the same locks as that
 * decision (S20).
 */
export const writesCertificates = (effect: Effect): boolean =>
  effect.does === "configures" && effect.certificates === true;

/** Restarts several members at the same time, with or without a quorum. */
export const isJoint = (effect: Effect): boolean =>
  effect.does === "restarts" && effect.jointly !== undefined;

/** The member list changes: a snapshot comes first (S18), and only one such change is in flight (S7). */
export const changesMembership = (effect: Effect): boolean =>
  scopeOf(effect) === "members" || votesByItself(effect);

/** The member does not serve for a while, and then continues with its own data. */
export const interrupts = (
  effect: Effect,
): effect is Effect & { readonly does: "restarts" | "pauses" | "reboots" } =>
  scopeOf(effect) === "interrupts";

/** The host whose process, unit or disk an effect changes, if any. */
export const hostOf = (effect: Effect): string | undefined =>
  "node" in effect && scopeOf(effect) !== "members" ? effect.node : undefined;

/**
 * Whether the member list or the leader may be different afterwards. A start counts, because a first start gives its member
 * a name.
 */
export const changesRecord = (effect: Effect): boolean =>
  changesMembership(effect) || effect.does === "starts" || effect.does === "movesLeaderFrom" ||
  effect.does === "succeeds";

/**
 * Whether the effect stops a process, or moves or deletes data, on one host. If that host has no member, no member is
 * affected.
 */
export const putsAway = (
  effect: Effect,
): effect is Effect & { readonly does: "fences" | "setsAside" | "prunes" } =>
  effect.does === "fences" || effect.does === "setsAside" || effect.does === "prunes";

/** Writes or deletes a mark of Quorate on a node, and nothing else. */
export const keepsMarks = (
  effect: Effect,
): effect is Effect & { readonly does: "intends" | "latches" | "unlatches" | "formed" } =>
  scopeOf(effect) === "marks";

/** Changes at most files on the node itself: no member list, late value or rule depends on it. */
export const quiet = (effect: Effect): boolean =>
  effect.does === "nothing" || scopeOf(effect) === "files" || keepsMarks(effect);

/** Takes a vote, gives one, or transfers leadership. A fence on a host without a member takes none. */
export const touchesVotes = (effect: Effect, seen: Observation): boolean =>
  changesMembership(effect) || interrupts(effect) || effect.does === "movesLeaderFrom" ||
  effect.does === "succeeds" ||
  (effect.does === "fences" &&
    (seen.state !== "held" || seen.members.some((member) => member.node === effect.node)));

/** May run on several nodes at once. */
export const sideBySide = (effect: Effect): boolean =>
  effectTraits(effect.does)?.parallel === true && !votesByItself(effect);

/** The facts that are read from the files which Quorate writes on a node. */
export type Written = "setting" | "enabled" | "fenced" | "latched" | "intended" | "markedStarted";
/** The facts that this effect changes. They must be read again before a probe uses them. */
export function writes(effect: Effect): readonly Written[] {
  switch (effect.does) {
    case "configures":
      return effect.join === "new"
        ? ["setting", "enabled"]
        : ["setting", "enabled", "intended", "markedStarted"];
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
