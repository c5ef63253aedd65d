/**
 * The text of an adoption: why no config was written, or the notes about the one that was.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { AdvisedProblem } from "../../model/problems/problem.ts";
import type { SetupProblem } from "../../playbook/contract/adopt.ts";
import { quote } from "../../playbook/dsl/render.ts";
import { firstScreen, type ScreenOptions, type Section, sectionLines } from "../../report/first_screen.ts";
import { blank, hang, type Line } from "../../report/lines.ts";
import { sentence } from "../../report/sentence.ts";
import { wrapAroundCommands } from "../../report/wrap.ts";
import type { Unmanaged } from "../../classify/assessment/before_adoption.ts";
import type { Diagnosis } from "../../model/problems/diagnosis.ts";
import { type Quorum, quorumOf } from "../../model/quorum/quorum.ts";
import { withSearch } from "../../report/next_action.ts";
import type { ManualEvents } from "./manual_events.ts";

export interface UnmanagedCluster extends Unmanaged {
  readonly service?: string | undefined;
  readonly quorum?: Quorum;
  readonly diagnoses?: readonly Diagnosis[];
}

/** `command` is the command line that was refused. */
type Options = ScreenOptions & { readonly command?: string };

/** The first screen of a cluster that no config describes. */
export function unmanagedScreen(found: UnmanagedCluster, options: Options = {}): readonly Line[] {
  const { service = "cluster", quorum = quorumOf(0, 0), availability, problems, causes = [], next, later } =
    found;
  const assessed = {
    seen: { service, quorum },
    assessment: { availability, problems, causes, ways: [] },
    diagnoses: found.diagnoses,
  };
  const obstacles = later.flatMap((remark) => remarkLinesFor(remark, options));
  return [
    // `widerSearch` limits the verdict to the checked hosts, because without a member list other hosts may be serving.
    ...firstScreen(assessed, { ...options, widerSearch: [] }),
    ...next === undefined ? [] : adviceOf(next, options).flatMap((section) => sectionLines(section, options)),
    ...later.length === 0
      ? []
      : [blank, ["Also fix this before Quorate can manage the cluster:"], ...obstacles],
  ];
}

function adviceOf(
  { unblock = advise(), remedies: [remedy] = [], loses }: AdvisedProblem,
  options: Options,
): readonly Section[] {
  const advice = sentence(withSearch(unblock, options));
  const loss: readonly Section[] = loses ? [{ label: "Loses", paragraphs: [sentence(loses)] }] : [];
  if (options.command === undefined || remedy?.do !== "again") {
    return [{ label: "Next", paragraphs: [advice] }, ...loss];
  }
  const commands = [[options.command, ...remedy.args.map(quote)].join(" ")];
  return [{ label: "Next", paragraphs: [`${advice} Then run:`], commands }, ...loss];
}

const LABELS = { stop: "  error   ", readOnly: "  limit   ", note: "  note    " } as const;

/** One problem below the first screen. Without `columns`, no line is wrapped. */
function wrappedRemark(
  { kind, evidence, unblock, actionable }: Omit<SetupProblem, "unblock"> & { readonly unblock: string },
  columns?: number,
): readonly Line[] {
  const wrapped = (text: string): string =>
    columns === undefined
      ? text
      : text.replace(/^.*/, (line) => wrapAroundCommands(line, columns - LABELS[kind].length).join("\n"));
  const lines = hang(LABELS[kind], wrapped(evidence), "yellow");
  if (unblock === "") return lines;
  return [...lines, ...hang(actionable === false ? "  hint    " : "  fix     ", wrapped(unblock), "bold")];
}

export const remarkLines = (remark: SetupProblem): readonly Line[] => wrappedRemark(remark);

/** Like `wrappedRemark`, but its advice uses commands that work without a config. */
export const remarkLinesFor = (remark: SetupProblem, options: ScreenOptions): readonly Line[] =>
  wrappedRemark({ ...remark, unblock: withSearch(remark.unblock, options) }, options.columns);

/** The events that will need an operator. Empty if there are none. */
export function manualEventLines(all: readonly ManualEvents[]): readonly Line[] {
  const lines = all.flatMap(({ events, cost, why, fix = "no line of the config changes that" }) => [
    ...hang("  event   ", events.join("; "), "yellow"),
    ...why === undefined ? [] : hang("  why     ", why, "bold"),
    ...hang("  cost    ", cost, "bold"),
    ...hang("  fix     ", fix, "bold"),
  ]);
  return lines.length === 0
    ? []
    : [blank, ["With this config, these events will need an operator:"], ...lines];
}
