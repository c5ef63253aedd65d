/**
 * Ways out: the options for repairing a broken cluster, as `src/classify/advice` computes them.
 *
 * @module
 */
import type { Precondition } from "./precondition.ts";
import type { Refusal } from "../problems/refusal.ts";
import type { Remedy } from "./remedy.ts";

/** The kinds of way out, called rungs, in the order in which they are tried. Each costs more than the one before. */
export const rungs = ["wait", "start", "correct", "rebuild", "replace", "recover", "restore"] as const;
export type Rung = typeof rungs[number];

/** One option for repairing the cluster. No safety rule objects to it once its preconditions are met. */
export interface Way {
  readonly rung: Rung;
  /** The node whose member is repaired, or whose copy is used. Omitted if there are several, or the command chooses. */
  readonly node?: string;
  /** The conditions that an operator has to meet first. */
  readonly preconditions: readonly Precondition[];
  /** What to run or to edit. These are alternatives. `recover` and `restore` have `--dry-run`. */
  readonly remedies: readonly Remedy[];
  /**
   * The acknowledged writes that this option may lose, as a noun phrase, or "unknown". Null only with proof that it
   * loses none.
   */
  readonly loses: string | null;
  /**
   * The copy of the data that a new cluster starts from. `awaited`: an operator has to bring it back first. `setAside`:
   * Quorate has renamed it.
   */
  readonly source?: "disk" | "database" | "snapshot" | "awaited" | "setAside";
  /**
   * Set if a majority of the members still have their data, so a new cluster is unlikely to help. Only verbose output
   * shows this option.
   */
  readonly isLastResort?: true;
  /** The option consists of one refusal's own advice. */
  readonly isOwnAdvice?: boolean;
  /** This option only lets Quorate query the cluster again, so the next command is another check. */
  readonly restoresView?: true;
  /** The next command repeats the search for the cluster with more hosts. */
  readonly widensSearch?: true;
  /** The instruction for the operator, without a full stop. */
  readonly text: string;
  /**
   * What the operator must do before running `command`, as the first screen of the report shows it. Omitted if there is
   * nothing to do.
   */
  readonly instruction?: string | undefined;
  /** When to choose this option, such as "if the data is gone for good". Only set if `command` is all that it takes. */
  readonly condition?: string;
  /**
   * The arguments of the `quorate` command that the rules then permit. If omitted, no such command is known, and the
   * advice is to check the cluster again.
   */
  readonly command?: readonly string[] | undefined;
  /** What `command` does, as a sentence without a full stop. */
  readonly effect?: string | undefined;
}

export const startsNewCluster = ({ rung }: Pick<Way, "rung">): boolean =>
  rung === "recover" || rung === "restore";

/** A kind of repair that the safety rules do not permit, with all their objections. */
export interface ClosedWay {
  readonly rung: Rung;
  readonly node?: string;
  readonly objections: readonly Refusal[];
}

export interface WayOut {
  /** The options for repairing the cluster. The first is recommended. Empty only if nothing is wrong. */
  readonly ways: readonly Way[];
  readonly closed: readonly ClosedWay[];
}
