/**
 * Whether emergency work, such as a repair or a restore, would succeed. It is tested while the cluster is healthy. The
 * result is plain data, and can be stored as JSON.
 *
 * @module
 */
import type { AdviceText } from "../advice/advice_text.ts";
import type { Problem } from "./problem.ts";

/**
 * The kinds of emergency work. `verify` is the test restore of a backup, `repair` is the repair of a wiped member, and
 * `replace` is the replacement by a spare.
 */
export const emergencies = ["backup", "verify", "repair", "replace", "recover", "restore"] as const;
export type Emergency = typeof emergencies[number];

/** The result of testing one requirement on one node. */
export type ReadinessResult =
  & {
    /** The id of a test, or `rule:` and the name of the safety rule that would refuse; `rules` if none would. */
    readonly check: string;
    readonly node: string;
    readonly neededFor: readonly Emergency[];
    /** Set if the node is a spare: the member whose replacement was tested. */
    readonly replaces?: string;
  }
  & (
    | { readonly result: "ok" }
    | Problem & {
      /** `unsupported`: a limit of Quorate with this release or setup. `unknown`: the test gave no answer. */
      readonly result: "fails" | "unsupported" | "unknown";
      readonly unblock: AdviceText;
      /** The limitation also applies to an ordinary, healthy cluster, so `status` does not warn. */
      readonly byDesign?: true;
    }
  );

export type ReadinessProblem = Exclude<ReadinessResult, { readonly result: "ok" }>;

export interface Readiness {
  /** In milliseconds since 1970. */
  readonly checkedMs: number;
  readonly results: readonly ReadinessResult[];
}

export const problemsIn = (readiness: Readiness | undefined): readonly ReadinessProblem[] =>
  readiness?.results.filter((one) => one.result !== "ok") ?? [];

export const failuresIn = (readiness: Readiness | undefined): readonly ReadinessProblem[] =>
  problemsIn(readiness).filter(({ result }) => result === "fails");
