/**
 * `quorate init --from HOST` writes the config of an existing cluster.
 *
 * @module
 */
import { adopt, type Adoption, type From, onlyLatches } from "../features/adopt/adopt.ts";
import { beyondLatches, firstApplyText } from "../features/adopt/first_apply.ts";
import { manualEvents } from "../features/adopt/manual_events.ts";
import { namesakes } from "../features/adopt/names.ts";
import { checkNotes } from "../features/adopt/notes.ts";
import { manualEventLines, remarkLines } from "../features/adopt/report.ts";
import { assessRemark } from "../classify/assessment/before_adoption.ts";
import { examine } from "../manager/examination/examine.ts";
import { subjectOf } from "../model/runs/change.ts";
import type { SetupProblem } from "../playbook/contract/adopt.ts";
import { quote } from "../playbook/dsl/render.ts";
import { configSummary } from "../report/config_summary.ts";
import { firstScreen, sectionLines } from "../report/first_screen.ts";
import { count } from "../report/format.ts";
import { blank, type Line } from "../report/lines.ts";
import { sshFleet } from "../ssh/fleet.ts";
import { type Cli, errorLine, EXIT, Exit, isVerbose, say } from "./cli.ts";
import { configFlag, exists, FILE_EXISTS, type InitFlags, writeNew } from "./commands/init.ts";
import { connectionsOf, readFrom, refusalCodes, searchFlags, searchOf } from "./from_hosts.ts";
import { exitCode } from "./plan_output.ts";
import { addService, cannotAdd } from "./init_add.ts";
import { examineRefused, refusedScreen } from "./refused_adoption.ts";
import { screenOptions } from "./screen_options.ts";
import { Interview, requireAnswers } from "./unattended/interview.ts";
import { askAll } from "./unattended/questions.ts";
import { nextCommands, secretLines, writeFiles } from "./unattended/write_config.ts";

const READ_ONLY =
  "the service is read-only: status, metrics, alerts and backups work, and changes are refused";

export default async function adoptFrom(cli: Cli, flags: InitFlags, file: string): Promise<number> {
  await using connections = connectionsOf(cli, flags);
  const search = await searchOf(cli, flags, { fleet: connections.fleet, file, remembers: true });
  const { outside, from, wishes, checked, named } = search;
  // Check for an existing file first, because the search can take a minute.
  if (!flags.add && file !== "-" && await exists(cli, file)) {
    throw new Exit(
      EXIT.failed,
      `cannot write ${file}: ${FILE_EXISTS}, extend it with --add, or name another file`,
    );
  }
  if (flags.unattended) requireAnswers(cli, flags);
  const adoption = await adopt(outside, from, wishes);
  if (adoption.kind !== "config") {
    // For an unattended set-up, suggest `audit` instead of `init`. It also tests new credentials, and needs none of the
    // set-up's answers.
    const again = flags.unattended
      ? undefined
      : `quorate init ${searchFlags(flags)}${flags.add ? " --add" : ""} ${quote(file)}`;
    say(cli, flags, [
      errorLine("no config was written"),
      ...refusedScreen(cli, flags, await examineRefused(search, adoption), again),
    ]);
    return refusalCodes[adoption.kind];
  }
  const { run, checked: result } = checked(adoption.plan);
  const { input } = result;
  const known = (await run.outside.store.readMemory()).clusterId;
  const { adopted, closing } = flags.unattended
    ? await unattended(new Interview(cli, flags, adoption.text, file, named), adoption, from)
    : await plain(cli, flags, file, adoption);
  const { plan, doubts } = adopted;
  const code = onlyLatches(plan) ? EXIT.ok : exitCode([{ ...plan, changes: beyondLatches(plan) }], true);
  if (flags.quiet && onlyLatches(plan)) return code;

  const { areMembersGuessed = false } = adopted;
  const assessed = await examine(run, { depth: "deep", checked: result, areMembersGuessed });
  const { availability, problems } = assessed.assessment;
  const isOutage = availability !== "serving" && !flags.unattended;
  // If there is no problem, offer no repair, because the next action is to review the config.
  const ways = problems.length === 0 ? [] : assessed.assessment.ways;
  // During an incident, only the notes that are relevant to the next action are shown.
  const isIncident = isOutage || (!flags.unattended && plan.seen.quorum.healthy < plan.seen.quorum.voters);
  const isShown = (note: SetupProblem): boolean => {
    if (isVerbose(flags) || note.kind !== "note") return true;
    return isIncident ? doubts.includes(note) : note.actionable !== false;
  };
  const hidden = adopted.remarks.filter((note) => !isShown(note)).length;
  say(cli, flags, [
    ...firstScreen({ ...assessed, assessment: { ...assessed.assessment, ways } }, {
      ...screenOptions({ ...flags, ...configOf(cli, flags, file) }, cli.err),
      widerSearch: areMembersGuessed ? initAgain(flags, file) : undefined,
    }),
    blank,
    [flags.add ? `${file} now also has the service ${plan.name}` : writtenText(adopted, file)],
    ...[...adopted.remarks.filter(isShown), ...namesakes(plan, known)].flatMap((remark) =>
      remarkLines(assessRemark(input, remark))
    ),
    ...hidden === 0
      ? []
      : [[`\`quorate audit ${searchFlags(flags)} -v\` shows ${count(hidden, "more note")} on this config`]],
    ...isOutage ? [] : [firstApplyLine(adopted)],
    ...manualEventLines(manualEvents(input)),
    ...ways.length === 0 || flags.unattended ? closing : [],
  ]);
  return code;
}

/**
 * The config flag for suggested commands. If the config went to stdout, it is a placeholder, so that a pasted command
 * does not use another config that happens to exist.
 */
function configOf(cli: Cli, flags: InitFlags, file: string): Pick<InitFlags, "config"> {
  if (file === "-") return { config: "FILE" };
  return flags.config === undefined && configFlag(cli, file) === "" ? {} : { config: file };
}

/** The commands that write this config again, with one more host. */
const initAgain = (flags: InitFlags, file: string): readonly string[] => [
  ...file === "-" ? [] : [`rm ${quote(file)}`],
  `quorate init ${searchFlags(flags)} --from HOST ${quote(file)}`,
];

type Adopted = Extract<Adoption, { kind: "config" }>;

/** The config that was written, and the last lines of the output. */
interface Written {
  readonly adopted: Adopted;
  readonly closing: readonly Line[];
}

async function plain(cli: Cli, flags: InitFlags, file: string, adopted: Adopted): Promise<Written> {
  // Refuse to add a service that `apply` would change, because a timer may apply the config before anybody has reviewed
  // it.
  if (flags.add && !onlyLatches(adopted.plan)) throw cannotAdd(file, firstApplyText(adopted.plan));
  await (flags.add ? addService(cli, flags, file, adopted.text) : writeNew(cli, file, adopted.text));
  const once = adopted.unseen.length === 0 || adopted.unconfirmed !== undefined
    ? ""
    : ` once ${adopted.unseen.join(", ")} can be reached`;
  return {
    adopted,
    closing: [
      blank,
      ...sectionLines({
        label: "Next",
        paragraphs: [`Review the config, and then the plan${once}:`],
        commands: [`quorate plan${configFlag(cli, file)}`],
      }),
    ],
  };
}

/** Asks which protections to set up, and checks the cluster again with them before it writes anything. */
async function unattended(
  interview: Interview,
  adoption: Adopted,
  [first]: readonly From[],
): Promise<Written> {
  const read = (text: string): From => {
    const named = readFrom(text);
    return { ...named, port: named.port ?? first?.port };
  };
  const { cli, flags, file } = interview;
  // Open new connections for each answer, because the operator may have repaired a login meanwhile.
  const { key, notes } = await askAll(interview, {
    fleet: (targets) => sshFleet(targets, { ...cli.ssh && { surroundings: cli.ssh } }),
    read,
  });
  await using connections = connectionsOf(cli, flags);
  const { outside } = await searchOf(cli, flags, { fleet: connections.fleet, file, remembers: true });
  const { config, text } = interview.config();
  const plan = await outside.plan(text);
  if ("kind" in plan) throw new TypeError("Cannot plan with a config that was valid");
  const readiness = await outside.readiness(text, plan.seen);
  const earlierNotes = adoption.remarks.filter((remark) => !adoption.checkNotes?.includes(remark));
  const created = await writeFiles(interview, key);
  // The operator has just asked for these tasks, so they do not count against the adoption.
  const tasks = plan.changes.filter(({ change }) => change.case === "task");
  const changes = plan.changes.filter((one) => !tasks.includes(one));
  return {
    adopted: {
      ...adoption,
      text,
      plan: { ...plan, changes },
      remarks: [...earlierNotes, ...checkNotes(plan, readiness), ...notes],
    },
    closing: [
      ...tasks.length === 0
        ? []
        : [[`routine work that is due: ${tasks.map(({ change }) => subjectOf(change)).join(", ")}`]],
      ...configSummary(config).slice(1),
      ...created,
      ...secretLines(config, key),
      ...nextCommands(interview, key),
    ],
  };
}

function writtenText({ plan: { seen }, unconfirmed }: Adopted, file: string): string {
  const written = file === "-" ? "the config" : `${file} is written: it`;
  if (unconfirmed === undefined && seen.state !== "held") {
    return `${written} lists ${Object.keys(seen.nodes).join(", ")}`;
  }
  if (unconfirmed === undefined) {
    const observers = seen.members.filter(({ role }) => role === "observer").length;
    const listed = count(seen.members.length - observers, "member");
    const omitted = observers === 0
      ? ""
      : `, without ${count(observers, "non-voter")} that Quorate leaves alone`;
    return `${written} lists the ${listed} of cluster ${seen.clusterId ?? ""}${omitted}`;
  }
  return `${written} lists ${
    Object.keys(seen.nodes).join(", ")
  }, from ${unconfirmed}. No quorum has confirmed that, so review it first`;
}

function firstApplyLine({ plan, remarks }: Adopted): Line {
  if (remarks.some(({ kind }) => kind === "readOnly")) return [["yellow", READ_ONLY]];
  return [[onlyLatches(plan) ? "green" : "yellow", firstApplyText(plan)]];
}
