/**
 * Joins steps into the text of a piece of advice.
 *
 * @module
 */
import { type Statement, STEPS } from "./advice_steps.ts";
import { type AdviceText, asAdvice } from "./advice_text.ts";

type Arguments =
  & { readonly [Verb in keyof typeof STEPS]: Parameters<typeof STEPS[Verb]>[0] }
  & {
    /** Advice that `advise` has already written. */
    readonly do: AdviceText;
    readonly note: Statement;
  };

/** One verb with its argument, such as `{ install: "bash", on: "n1" }`. */
export type AdviceStep =
  & {
    readonly [Verb in keyof Arguments]:
      & Pick<Arguments, Verb>
      & { readonly [Other in Exclude<keyof Arguments, Verb>]?: never };
  }[keyof Arguments]
  & {
    readonly if?: string | undefined;
    readonly onlyIf?: string | undefined;
    readonly once?: string | undefined;
    readonly unless?: string | undefined;
    readonly before?: string | undefined;
    /** The purpose. */
    readonly to?: string | undefined;
    readonly for?: string | undefined;
    readonly in?: string | undefined;
    readonly on?: string | undefined;
    /** The command or the thing that the step uses. */
    readonly with?: string | undefined;
    readonly which?: string | undefined;
    readonly soThat?: string | undefined;
    /** Commands or the content of a file, to paste. */
    readonly lines?: readonly string[] | undefined;
  };

/** For each link: the text between two steps, and its form at the start of the advice. */
const LINKS = {
  ",": [", ", ""],
  ";": ["; ", ""],
  ":": [": ", ""],
  ".": [". ", ""],
  and: [", and ", ""],
  or: [", or ", ""],
  so: [", so ", ""],
  andThen: [", and then ", ""],
  but: [". But ", ""],
  onlyAfterwards: [". Only afterwards, ", ""],
  first: [". First ", "first "],
  then: [". Then ", ""],
  otherwise: [". Otherwise ", ""],
  alternatively: [". Alternatively, ", ""],
} as const;
type Link = keyof typeof LINKS;

const BEFORE_CONDITION: Partial<Record<Link, string>> = { or: "; or, ", otherwise: ". Otherwise, " };

type AdvicePart = AdviceStep | AdviceText | Link | false | undefined;

/**
 * Writes advice from steps, and from the links between them. Without a link, a step begins a new sentence, and a `note`
 * follows after a semicolon. A part that is false or undefined is left out, with the link before it. With "." as the first link, the advice begins with a capital letter.
 *
 * ```ts
 * import { advise } from "quorate";
 * const text = advise({ bringBack: "n2" }, "or", { if: "it is gone for good", removeMember: "n2" });
 * console.assert(text === "bring n2 back; or, if it is gone for good, remove n2 from `members:`");
 * ```
 */
export function advise(...parts: readonly AdvicePart[]): AdviceText {
  let text = "";
  let link: Link | undefined;
  for (const part of parts) {
    if (isLink(part)) {
      link = part;
      continue;
    }
    if (part) text = joined(text, link, typeof part === "string" ? { do: part } : part);
    link = undefined;
  }
  return asAdvice(text);
}

/**
 * Joins advice that all applies, such as that of several nodes. Repeated advice is given once.
 *
 * ```ts
 * import { advise, adviseAll } from "quorate";
 * console.assert(adviseAll([advise({ stop: "a" }), advise({ stop: "b" })]) === "stop a; stop b");
 * ```
 */
export const adviseAll = (all: readonly AdviceText[], between: "; " | ". " | "\n" = "; "): AdviceText =>
  asAdvice([...new Set(all)].join(between));

/** The steps of a longer task, as a numbered list. */
export const adviseInOrder = (...steps: readonly AdviceText[]): AdviceText =>
  asAdvice(steps.map((step, at) => `${at + 1}. ${capitalized(step)}.`).join("\n"));

/** The cures of findings that are numbered in the same way. */
export const numberedAdvice = (all: readonly AdviceText[]): AdviceText => asAdvice(numbered(all));

export const numbered = (texts: readonly string[]): string =>
  texts.map((text, at) => texts.length > 1 ? `(${at + 1}) ${text}` : text).join("; ");

const capitalized = (text: string): string => text.replace(/^[a-z]/, (letter) => letter.toUpperCase());

/**
 * Says on which nodes advice applies.
 *
 * ```ts
 * import { advise, adviseOn } from "quorate";
 * console.assert(adviseOn("n1", advise({ install: "bash" })) === "on n1, install bash");
 * ```
 */
export const adviseOn = (nodes: string, advice: AdviceText, link: "," | ":" = ","): AdviceText =>
  asAdvice(`on ${nodes}${link} ${advice}`);

const isLink = (part: AdvicePart): part is Link => typeof part === "string" && Object.hasOwn(LINKS, part);

function joined(before: string, given: Link | undefined, step: AdviceStep): string {
  const link = given ?? (step.note === undefined || isConditional(step) ? "." : ";");
  const [between, atStart] = LINKS[link];
  const text = stepText(step);
  if (before === "") return given === "." ? capitalized(text) : atStart + text;
  const linked = link === "." ? capitalized(text) : text;
  // After `lines`, punctuation would become a part of the last command.
  if (before.includes("\n")) return `${before}\n${between.replace(/^\W+/, "")}${linked}`;
  return before + ((isConditional(step) && BEFORE_CONDITION[link]) || between) + linked;
}

const isConditional = (step: AdviceStep): boolean =>
  (step.if ?? step.onlyIf ?? step.once ?? step.unless ?? step.to) !== undefined;

function stepText(step: AdviceStep): string {
  return [
    step.if && `if ${step.if}, `,
    step.onlyIf && `only if ${step.onlyIf}, `,
    step.once && `once ${step.once}, `,
    step.unless && `unless ${step.unless}, `,
    step.before && `before ${step.before}, `,
    step.to && `to ${step.to}, `,
    step.for && `for ${step.for}, `,
    step.do ?? step.note ?? verbText(step),
    step.in && ` in ${step.in}`,
    step.on && ` on ${step.on}`,
    step.with && ` with ${step.with}`,
    step.which && `, which ${step.which}`,
    step.soThat && `, so that ${step.soThat}`,
    step.lines && `:\n${step.lines.join("\n")}`,
  ].join("");
}

function verbText(step: AdviceStep): string {
  const [verb = "", argument] = Object.entries(step).find(([key]) => Object.hasOwn(STEPS, key)) ?? [];
  const write = STEPS[verb as keyof typeof STEPS] as ((argument: unknown) => string) | undefined;
  if (write === undefined) throw new TypeError(`advise: the step ${JSON.stringify(step)} has no known verb`);
  return write(argument);
}
