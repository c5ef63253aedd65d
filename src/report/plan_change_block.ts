/**
 * One change of a plan: its sign, why it is due, the failures that the cluster tolerates meanwhile, what clients notice, and
 * optionally its steps.
 *
 * @module
 */
import { type Change, changeTitle, namedChange } from "../model/runs/change.ts";
import { memberText } from "../model/facts/observation.ts";
import type { PlannedChange, PlannedStep } from "../model/runs/plan.ts";
import type { Quorum } from "../model/quorum/quorum.ts";
import { settingChangeText } from "../model/settings/settings.ts";
import { count, failures, placeText } from "./format.ts";
import type { Impact } from "./impact.ts";
import { hang, type Line, type Span, type Style } from "./lines.ts";
import type { Observation } from "../model/facts/observation.ts";
import { damageError } from "../model/facts/member_process.ts";
import { COLUMNS, wrapAroundCommands } from "./wrap.ts";
import { strandingText } from "../model/network/client_text.ts";

/** The keys under which plugins report the record of an unfinished upgrade as drift. They are not settings. */
const UPGRADE_MARKS: readonly string[] = ["former", "release"];

/** The replacement of the only voter just adds the new member. A later change removes the old one. */
export function shownChange({ change, steps }: PlannedChange): Change {
  const keepsMember = change.case === "replace" && !steps.some(({ effect }) => effect === "removes");
  return keepsMember ? { case: "add", node: change.node } : change;
}

/** How many members a change adds, alters and removes. */
export function tallyOf(change: Change): readonly [add: number, alter: number, remove: number] {
  switch (change.case) {
    case "bootstrap":
      return [change.nodes.length, 0, 0];
    case "add":
      return [1, 0, 0];
    case "remove":
      return [0, 0, 1];
    case "replace":
      return [1, 0, 1];
    default:
      return [0, 1, 0];
  }
}

function signOf(change: Change): readonly [Style, string] {
  const [add, , remove] = tallyOf(change);
  if (add > 0 && remove > 0) return ["yellow", "-/+"];
  if (add > 0) return ["green", "+"];
  return remove > 0 ? ["red", "-"] : ["yellow", "~"];
}

function whyOf(change: Change): string {
  return "versionNote" in change ? `${causeOf(change)}; ${change.versionNote}` : causeOf(change);
}

function causeOf(change: Change): string {
  switch (change.case) {
    case "bootstrap":
      return "no cluster has been formed on these hosts yet";
    case "restart":
      return "the members are stopped, and still have their data" +
        (change.later === undefined
          ? ""
          : `; ${
            change.later.map((n) => n.name).join(", ")
          } must wait for the election, so that it includes the newest log`);
    case "add":
      return `the config asks for ${change.node.name}, which is not a voter yet`;
    case "remove":
      return change.why ?? `the config no longer asks for ${memberText(change.member)}`;
    case "replace":
      return change.dead
        ? `${memberText(change.member)} is down; ${change.node.name} takes its place`
        : `the config asks for ${change.node.name} instead of ${memberText(change.member)}`;
    case "retire":
      if (change.impostor) return `${change.node.name} has started a cluster of its own`;
      if (change.staleId === "pristine") {
        return `${change.node.name} has only the package's unused default instance; it then joins again`;
      }
      return `${change.node.name} is not a member, but still has data or an enabled unit`;
    case "repairCrashed":
      return `the service on ${change.node.name} ${
        change.stalled ? "runs but does not serve" : "is not running"
      }; its data is present`;
    case "repairWiped":
      return `${change.node.name} has lost its data, and gets a copy from the other members`;
    case "rebuild":
      return `the data on ${change.node.name} is set aside, and copied again from the other members`;
    case "repairConfig": {
      if (change.why !== undefined) return change.why;
      const keys = [
        ...Object.keys(change.settings),
        ...(change.peerUrl === undefined ? [] : ["the peer URL"]),
      ];
      if (keys.length === 0) return `the identity record on ${change.node.name} is missing or outdated`;
      if (keys.every((key) => UPGRADE_MARKS.includes(key))) {
        return `the upgrade of ${change.node.name} is not recorded as ended; that needs no restart`;
      }
      return change.latchOnly
        ? `these are set for a later start, without a restart: ${keys.join(", ")}`
        : `settings differ from the config: ${keys.join(", ")}`;
    }
    case "upgrade":
    case "downgrade":
      return `${change.node.name} runs ${change.from}` +
        (change.last || change.noWayBack ? `, and cannot start that version afterwards` : "");
    case "prune":
      return `${change.node.name} keeps more old data than policy.backup.keep allows; ` +
        `this deletes ${count(change.paths.length, "folder")}`;
    case "task":
      return change.why;
    case "recover":
      return `a new cluster starts from the disk of ${change.node.name}`;
    case "restore":
      return `a new cluster starts from a snapshot on ${change.node.name}`;
    case "quorumLost":
      return "too few members can start with their own data";
  }
}

function toleranceOf(after: Quorum, impact: Impact | undefined): string {
  const atEnd = after.margin < 0 ? "no quorum" : failures(after.margin);
  if (impact === undefined || impact.before.margin < 0) return `${atEnd} afterwards`;
  const short = (margin: number): string => margin < 0 ? "no quorum" : String(margin);
  return `${count(impact.before.margin, "failure")} before, ${short(impact.during)} during, ${
    short(after.margin)
  } after`;
}

function clientsOf({ before, during, interrupted, leaderChanges }: Impact, after: Quorum): string {
  if (before.margin < 0) {
    return after.margin < 0 ? "get no service yet" : "are served once the members have started";
  }
  if (during < 0) return "are not served for a while";
  const effects = [
    ...(leaderChanges ? ["writes pause while the leader changes"] : []),
    ...(interrupted.length === 0 ? [] : [`requests to ${interrupted.join(", ")} fail or stall`]),
  ];
  return effects.length === 0 ? "no interruption" : effects.join("; ");
}

const INDENT = "      ";
const LABEL = 11;

const field = (label: string, text: string, style?: Style): readonly Line[] =>
  hang(
    `${INDENT}${label.padEnd(LABEL)}`,
    wrapAroundCommands(text, COLUMNS - INDENT.length - LABEL).join("\n"),
    style,
  );

/** One change. `verbose` names it by its case, and adds its steps. */
export function changeText(
  planned: PlannedChange,
  seen: Observation,
  impact: Impact | undefined,
  verbose: boolean,
): readonly Line[] {
  const change = shownChange(planned);
  const { exact, steps, settings = [], otherOwner = [], clients, quorumAfter } = planned;
  const [style, sign] = signOf(change);
  const named = namedChange(change);
  const stops = [...new Set(steps.flatMap((step) => step.stops ?? []))];
  const restarted = steps.filter((step) => step.restarts).map((step) => step.on);
  const damage = change.case === "rebuild" ? damageError(seen.nodes[change.node.name]) : undefined;
  return [
    [
      [style, `  ${sign.padStart(3)} `],
      ["bold", verbose ? `${named.case} ${named.subject}` : changeTitle(named)],
      ["dim", verbose && !exact ? "  (expected steps)" : ""],
    ],
    ...field("why", whyOf(change)),
    ...(damage === undefined ? [] : field("error", damage, "yellow")),
    ...settings.flatMap((one, at) => field(at === 0 ? "settings" : "", settingChangeText(one))),
    ...(restarted.length === 0 ? [] : field("restarts", restarted.join(", "))),
    ...field("tolerates", toleranceOf(quorumAfter, impact)),
    ...(impact === undefined ? [] : field("clients", clientsOf(impact, quorumAfter))),
    ...(stops.length === 0 ? [] : field("warning", `also stops ${stops.join(", ")}`, "yellow")),
    ...(clients ? field("warning", strandingText(seen.service, clients), "yellow") : []),
    ...otherOwner.flatMap((text) => field("warning", text, "yellow")),
    ...(verbose ? stepsText(steps) : []),
  ];
}

/** Each step with its id, its guard, its title and its command. */
export const stepsText = (steps: readonly PlannedStep[]): readonly Line[] =>
  steps.flatMap((step, i) => stepText(step, `     ${`${i + 1}.`.padEnd(3)} `));

function stepText(step: PlannedStep, first: string): readonly Line[] {
  const indent = " ".repeat(first.length);
  // The step's effect is not printed, because its title says the same in words. The JSON has the effect.
  const guard = step.guard === undefined ? "" : `  ${step.guard}`;
  const lines: readonly Line[] = [
    [first, ["bold", step.id], placeText(step.on, step.id), ["dim", guard]],
    [indent, step.title],
    ...(step.command === undefined ? [] : hang(`${indent}$ `, step.command, "cyan")),
  ];
  if (!step.skip) return lines;
  const [head, ...rest] = lines.map((line): Line => [["dim", line.map(bare).join("")]]);
  return head === undefined ? [] : [[...head, ["dim", "  (not needed)"]], ...rest];
}

const bare = (span: Span): string => typeof span === "string" ? span : span[1];
