/**
 * The first screen of `audit`, `status`, `init`, `plan` and a refused `apply`. It answers four questions, and then stops: do clients
 * get service, what is wrong, why, and what is the next action? It shows the assessment, and selects or ranks nothing.
 *
 * @module
 */
import { UNKNOWN_LOSS } from "../classify/advice/loss.ts";
import type { Assessment, Availability } from "../model/problems/assessment.ts";
import { statesCause } from "../model/problems/causes.ts";
import { goneCondition } from "../model/advice/command_line.ts";
import type { Diagnosis } from "../model/problems/diagnosis.ts";
import { leaderLimitOf, leaderLimitText } from "../model/quorum/eligible_leaders.ts";
import { sentencesOf } from "../model/text/log_text.ts";
import type { Observation } from "../model/facts/observation.ts";
import { isSplit, nodesOf, type Problem } from "../model/problems/problem.ts";
import type { Quorum } from "../model/quorum/quorum.ts";
import { isRefusal } from "../model/problems/refusal.ts";
import { type Rung, startsNewCluster, type Way } from "../model/advice/way.ts";
import { diagnosisSummary } from "./diagnosis_text.ts";
import { failures } from "./format.ts";
import { blank, type Line } from "./lines.ts";
import { type Quotation, quotationsOf } from "./log_section.ts";
import { memberStates } from "./member_states.ts";
import { actionOf, type Invocation } from "./next_action.ts";
import { sentence } from "./sentence.ts";
import { wrap, wrapAroundCommands } from "./wrap.ts";

/** What a command has found out about one service. */
export interface ScreenInput {
  readonly seen:
    & Pick<Observation, "service" | "quorum">
    & Partial<Pick<Observation, "state" | "nodes" | "members">>;
  readonly assessment: Pick<Assessment, "availability" | "problems" | "ways" | "causes">;
  readonly diagnoses?: readonly Diagnosis[] | undefined;
}

export interface ScreenOptions extends Invocation {
  /** Adds the other repair options, and more evidence. */
  readonly verbose?: boolean | undefined;
  /** The width at which lines are wrapped. If omitted, no line is wrapped, so that a log can be searched. */
  readonly columns?: number | undefined;
}

/** One labelled part of the screen. */
export interface Section {
  readonly label: "Problem" | "Log" | "Cause" | "Next" | "Also" | "Other" | "Loses";
  readonly paragraphs: readonly string[];
  readonly quotations?: readonly Quotation[];
  readonly commands?: readonly string[];
  /** What the commands do. */
  readonly effect?: string | undefined;
}

/** The whole screen. A healthy service has only its title. */
export const firstScreen = (assessed: ScreenInput, options: ScreenOptions = {}): readonly Line[] => [
  [["bold", `${assessed.seen.service}: `], ...availabilityLine(assessed, options)],
  ...screenBody(assessed, options),
];

/** The screen without its title. Each part begins with an empty line. */
export function screenBody(assessed: ScreenInput, options: ScreenOptions = {}): readonly Line[] {
  const sections = sectionsOf(assessed, options).flatMap((section) => sectionLines(section, options));
  const details = options.verbose ? (assessed.diagnoses ?? []).map(diagnosisSummary) : [];
  return [sections, ...details].flatMap((lines) => lines.length === 0 ? [] : [blank, ...lines]);
}

/** Whether clients get service. */
export function availabilityLine(
  { seen: { quorum, state, nodes, members }, assessment }: ScreenInput,
  { widerSearch }: Invocation = {},
): Line {
  // Each side of a split has its own quorum, so no count of voters describes the service.
  if (assessment.problems.some(isSplit)) return [["red", "two clusters serve"], "."];
  const voters = `${quorum.healthy} of ${quorum.voters} voters healthy`;
  switch (assessment.availability) {
    case "serving":
      return [
        [assessment.problems.length === 0 ? "green" : "yellow", "serving"],
        `, with ${voters}. ${marginText(quorum, members)}`,
      ];
    case "refusesWrites":
      return [["red", "refuses writes"], `, with ${voters}.`];
    case "notServing":
      if (widerSearch !== undefined) return [["red", "not serving"], " on the hosts that were checked."];
      return [["red", "not serving"], state === "lost" ? `, because ${noQuorumText(nodes)}.` : "."];
    case "notCreated":
      return [["cyan", "no cluster yet"], "."];
    case "unknown":
      return [["yellow", "state unknown"], ". Quorate cannot confirm that clients get service."];
  }
}

/** A latch proves that there was a quorum. Data does not, because a member stores its ids before the first election. */
function noQuorumText(nodes: Observation["nodes"] = {}): string {
  const hadQuorum = Object.values(nodes).some(({ latch }) => typeof latch === "object");
  return hadQuorum ? "the quorum is lost" : "it has no quorum";
}

function marginText({ margin, unproven, leaders }: Quorum, members: Observation["members"] = []): string {
  const limit = leaders === undefined ? undefined : leaderLimitOf(members);
  const doubt = unproven === undefined ? "" : ` (${unproven} unproven)`;
  const why = limit === undefined ? "" : `, because ${leaderLimitText(limit)}`;
  return `It tolerates ${failures(Math.max(margin, 0))}${doubt}${why}.`;
}

/** The content of the screen, for text and for HTML. */
export function sectionsOf(
  { seen, assessment, diagnoses = [] }: ScreenInput,
  options: ScreenOptions = {},
): readonly Section[] {
  const { availability, ways } = assessment;
  const sections = [...evidenceSections(assessment, diagnoses)];
  for (const way of options.verbose ? ways : ways.slice(0, 1)) {
    const { paragraphs, commands } = actionOf(seen.service, way, options);
    sections.push({
      label: way === ways[0] ? "Next" : "Other",
      paragraphs: goneCondition(way.command) === undefined ? paragraphs : [conditionOf(way), ...paragraphs],
      commands,
      effect: way.effect && sentence(way.effect),
    });
    if (concernsData(way, availability)) sections.push(lossSection(way));
  }
  if (options.verbose) return sections;
  // The other problems of a split follow from it, so their advice would repeat its decision.
  const hasOtherFaults = assessment.problems.length > 1 && !assessment.problems.some(isSplit);
  const further = ways.slice(1).filter(({ isOwnAdvice, rung }) =>
    isOwnAdvice && rung === "correct" && hasOtherFaults
  );
  return [
    ...sections,
    ...otherAnswers(seen.service, ways, options),
    // These are no alternatives: each solves another problem.
    ...further.map((way): Section => ({ label: "Also", ...actionOf(seen.service, way, options) })),
  ];
}

/** What is wrong, what the members say, and which tests have failed. Guesses are only in `quorate explain NODE`. */
function evidenceSections(
  { problems, causes = [] }: ScreenInput["assessment"],
  diagnoses: readonly Diagnosis[],
): readonly Section[] {
  if (problems[0] === undefined) return [];
  const faulty = nodesOf(problems[0]);
  const paragraphs = new Set(problems.map((problem) => problemText(problem, causes)));
  const states = causes.length > 0 || statesCause(problems[0]) ? [] : memberStates(diagnoses, faulty);
  const quotations = quotationsOf(diagnoses, faulty);
  const sections: Section[] = [{ label: "Problem", paragraphs: [...paragraphs, ...states] }];
  if (quotations.length > 0) sections.push({ label: "Log", paragraphs: [], quotations });
  if (causes.length > 0) {
    sections.push({ label: "Cause", paragraphs: causes.map(({ evidence }) => sentence(evidence)) });
  }
  return sections;
}

/**
 * The alternatives to the next action. Only the operator knows whether a disk or a host is gone for good, so the screen
 * shows the action for each case.
 */
function otherAnswers(service: string, ways: readonly Way[], options: ScreenOptions): readonly Section[] {
  const [first, ...others] = ways;
  const repairs = others.filter(({ rung }) => rung === "rebuild" || rung === "replace");
  // Do not offer a new cluster while members may serve on hosts that were not checked.
  const cheapestNewCluster = first?.widensSearch
    ? undefined
    : others.find((way) => startsNewCluster(way) && !way.isLastResort);
  // Always mention set-aside data, because an operator would not search for data that Quorate has renamed.
  const newClusters = others.filter((way) => way === cheapestNewCluster || way.source === "setAside");
  return [
    ...repairs.map((way) => repairAnswer(service, way, options)),
    ...newClusters.flatMap((way) => newClusterAnswer(service, way, options)),
  ];
}

function repairAnswer(service: string, way: Way, options: ScreenOptions): Section {
  const { paragraphs, commands } = actionOf(service, way, options);
  if (way.condition === undefined) return { label: "Other", paragraphs, commands };
  return { label: "Other", paragraphs: [sentence(way.condition).replace(/\.$/, ":")], commands };
}

/**
 * The section that offers a new cluster. Its command discards writes, so it is never shown without its condition and
 * its cost.
 */
function newClusterAnswer(service: string, way: Way, options: ScreenOptions): readonly Section[] {
  const { paragraphs, commands } = actionOf(service, way, options);
  return [{ label: "Other", paragraphs: [conditionOf(way), ...paragraphs], commands }, lossSection(way)];
}

function conditionOf({ rung, command }: Way): string {
  const areGone = goneCondition(command);
  if (areGone === undefined) return "If that is impossible:";
  // With `--foreign`, the disks of the present cluster are on the hosts that are gone.
  const mayRecover = rung === "restore" && !command?.includes("--foreign");
  return mayRecover ? `If ${areGone}, and no disk can be recovered:` : `If ${areGone}:`;
}

const lossSection = ({ loses }: Way): Section => ({
  label: "Loses",
  paragraphs: [sentence(loses ?? "no acknowledged write")],
});

/**
 * The text of a problem. It names a numbered rule, because `quorate explain` and `--accept` take that name. It leaves
 * out the causes, which a refusal repeats only for the alerts.
 */
function problemText(problem: Problem, causes: readonly Problem[]): string {
  const text = sentence(
    causes.reduce((rest, { evidence }) => rest.replace(`; ${evidence}`, ""), problem.evidence)
      // The evidence may quote a name that has a line break.
      .replaceAll(/\p{Cc}+/gu, " "),
  );
  return isRefusal(problem) && problem.rule.startsWith("S") ? `${text} (${problem.rule})` : text;
}

const REPLACES_DATA: readonly Rung[] = ["rebuild", "recover", "restore"];

/**
 * Whether this option can affect data, so that the screen must say what it may lose. Advice such as "end the pause"
 * cannot.
 */
function concernsData({ rung, loses }: Way, availability: Availability): boolean {
  if (availability === "notCreated" && rung === "start") return false;
  if (REPLACES_DATA.includes(rung) || availability === "notServing") return true;
  return loses !== null && loses !== UNKNOWN_LOSS;
}

const LABEL_WIDTH = 9;
/** Marks each line that a service has written, so that nobody mistakes it for Quorate's advice. */
const QUOTE_MARK = "| ";

/**
 * Renders one section. Commands are never wrapped, so that they can be pasted, and neither are the continuation lines
 * of a paragraph.
 */
export function sectionLines(
  { label, paragraphs, quotations = [], commands = [], effect }: Section,
  { columns }: ScreenOptions = {},
): readonly Line[] {
  const prose = (paragraph: string): readonly string[] => {
    const [first = "", ...rest] = paragraph.split("\n");
    return [...columns === undefined ? [first] : wrapAroundCommands(first, columns - LABEL_WIDTH), ...rest];
  };
  const quoted = ({ heading, text }: Quotation, index: number): readonly string[] => {
    const width = (columns ?? Infinity) - LABEL_WIDTH - QUOTE_MARK.length;
    // Start each sentence on a new line, so that a condition stays next to its advice.
    const lines = sentencesOf(text).flatMap((one) => wrap(one, width)).flatMap((line) => pieces(line, width));
    const isSameSource = quotations[index - 1]?.heading === heading;
    return [...isSameSource ? [] : prose(heading), ...lines.map((line) => QUOTE_MARK + line)];
  };
  return [
    ...paragraphs.flatMap(prose),
    ...quotations.flatMap(quoted),
    ...commands.map((command) => ["cyan", command] as const),
    ...effect ? prose(effect) : [],
  ]
    .map((span, index) => [["bold", (index === 0 ? label : "").padEnd(LABEL_WIDTH)], span]);
}

/** Splits a line that is too long. Otherwise the terminal would continue it on a line without the quote mark. */
const pieces = (line: string, width: number): readonly string[] =>
  line.length <= width ? [line] : [line.slice(0, width), ...pieces(line.slice(width), width)];
