/**
 * The text of an adoption: why no config was written, or the notes about the one that was.
 *
 * @module
 */
import type { SetupProblem } from "../../playbook/contract/adopt.ts";
import { quote } from "../../playbook/dsl/render.ts";
import { firstScreen, type ScreenOptions, type Section, sectionLines } from "../../report/first_screen.ts";
import { blank, hang, type Line } from "../../report/lines.ts";
import { sentence } from "../../report/sentence.ts";
import type { Refused } from "./adopt.ts";

const NO_VOTERS = { voters: 0, healthy: 0, needed: 1, margin: -1 } as const;

/** The first screen of a cluster that no config describes. No rule can assess it, so the next action removes the first obstacle. */
export function obstacleScreen(
  { service = "cluster", remarks }: Refused,
  options: ScreenOptions & { readonly command?: string } = {},
): readonly Line[] {
  const [first] = remarks;
  if (first === undefined) throw new RangeError("Cannot refuse an adoption without a reason");
  const problems = remarks.filter(({ unblock }) => unblock === first.unblock);
  const further = remarks.filter((problem) => !problems.includes(problem));
  const advice: Section[] = [nextSection(first, options.command)];
  if (first.loses) advice.push({ label: "Loses", paragraphs: [sentence(first.loses)] });
  return [
    ...firstScreen({
      seen: { service, quorum: NO_VOTERS },
      assessment: { availability: "unknown", problems, ways: [] },
    }, options),
    ...advice.flatMap((section) => sectionLines(section, options)),
    ...further.length === 0 ? [] : [blank, ["Also in the way:"], ...further.flatMap(remarkLines)],
  ];
}

/** `command` is the command line that was refused. */
function nextSection({ unblock, remedies: [remedy] = [] }: SetupProblem, command?: string): Section {
  if (command === undefined || remedy?.do !== "again") {
    return { label: "Next", paragraphs: [sentence(unblock)] };
  }
  return {
    label: "Next",
    paragraphs: [`${sentence(unblock)} Then run:`],
    commands: [[command, ...remedy.args.map(quote)].join(" ")],
  };
}

const LABELS = { stop: "  error   ", readOnly: "  limit   ", note: "  note    " } as const;

/** One problem below the first screen. */
export function remarkLines({ kind, evidence, unblock, actionable }: SetupProblem): readonly Line[] {
  const lines = hang(LABELS[kind], evidence, "yellow");
  if (unblock === "") return lines;
  return [...lines, ...hang(actionable === false ? "  hint    " : "  fix     ", unblock, "bold")];
}
