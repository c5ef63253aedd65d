/**
 * `quorate schedule` installs, shows or removes the timer.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { isAbsolute, join, resolve } from "node:path";
import type { Config } from "../../config/config.ts";
import { quote } from "../../playbook/dsl/render.ts";
import { diffLines } from "../../report/diff.ts";
import { hang, type Line } from "../../report/lines.ts";
import { crontabLine, lastRun } from "../../features/schedule/cron.ts";
import {
  differs,
  find,
  type FoundFile,
  isFolder,
  kindOf,
  put,
  runsCron,
  runsSystemd,
} from "../../features/schedule/machine.ts";
import type { ManagementNode } from "../../features/protection_sources.ts";
import { observedSchedules } from "../../features/schedule/unattended_runs.ts";
import { spanText } from "../../model/problems/protection.ts";
import { runsOf } from "../../features/schedule/runs.ts";
import {
  askedIn,
  type DesiredFile,
  type SchedulerKind,
  type ScheduleSettings,
} from "../../features/schedule/schedule.ts";
import { type Cli, EXIT, type GlobalFlags, print, say, stateDir, UsageError } from "../cli.ts";
import { readConfigs } from "../config.ts";
import { buildChoiceParser } from "@stricli/core";
import { anyText, oneArgument, toggle } from "../flags.ts";
import { cronWatchText, exitedWatchText, isFrozen } from "../cron_watch_text.ts";
import { CRON_LIMITS } from "../../manager/watch/under_cron.ts";
import { configsStartedSince, runningCronWatches } from "../../state/cron_watch.ts";
import { command } from "../command.ts";
import { createFolders } from "../../features/schedule/missing_folders.ts";
import { metricsFolders } from "../../features/schedule/writable_folders.ts";
import { messageOf } from "../../state/state_error.ts";
import { addressOf } from "../../manager/watch/http.ts";
import { statePaths } from "../../state/paths.ts";
import { filesOf, machine, ScheduleError, scheduleOf } from "../schedule_files.ts";

const NONE = "none";
const scheduleActions = ["install", "show", "remove"] as const;
type ScheduleAction = typeof scheduleActions[number];
type ScheduleFlags = GlobalFlags & {
  readonly every?: string;
  readonly with?: SchedulerKind;
  readonly listen?: string;
  readonly dryRun: boolean;
};

export default command("schedule", schedule, {
  flags: {
    every: {
      ...anyText,
      placeholder: "TIME",
      brief: "The interval, such as 30s or 5m [default: as installed, or 1m]",
    },
    with: {
      kind: "enum",
      values: ["systemd", "cron", "watch"],
      optional: true,
      brief:
        "The scheduler: a systemd timer, cron, or a systemd service that runs `quorate watch` [default: as installed; otherwise systemd, or cron where systemd does not run]",
    },
    listen: {
      ...anyText,
      parse(text: string): string {
        if (text !== NONE) addressOf(text);
        return text;
      },
      placeholder: "ADDRESS",
      brief:
        "With watch: serve the status page, /metrics and /healthz there; none turns that off [default: as installed]",
    },
    dryRun: toggle("Only show the files"),
  },
  positional: oneArgument({
    parse: buildChoiceParser(scheduleActions),
    placeholder: "ACTION",
    brief: scheduleActions.join(", "),
    proposeCompletions: () => scheduleActions,
  }),
});

function schedule(cli: Cli, flags: ScheduleFlags, action: ScheduleAction): Promise<number> {
  return { install, show, remove }[action](cli, flags);
}

const DEFAULT_INTERVAL_MS = 60_000;

async function install(cli: Cli, flags: ScheduleFlags): Promise<number> {
  const installed = find(machine, []);
  const before = installed.map(askedOf).find((one) => one !== undefined);
  const kind = flags.with ?? kindOf(installed) ?? (runsSystemd(machine) ? "systemd" : "cron");
  const settings = settingsOf(cli, flags, kind, before);
  // Keep the installed config path, unless that file has moved. It is then searched for, as at the first installation.
  const isKept = before !== undefined && !cli.env["QUORATE_CONFIG"] && existsSync(before.config);
  const config = flags.config ?? (isKept ? before.config : undefined);
  const read = await readConfigs(cli, config === undefined ? flags : { ...flags, config }, false);
  if (read === undefined || read.broken > 0) return EXIT.config;
  const { configs } = read;
  const path = isAbsolute(read.path) ? read.path : join(cli.cwd, read.path);
  const asked = { ...settings, config: path };
  const { everyMs, listen } = asked;
  const schedule = scheduleOf(asked, configs);
  const failedWithCrontab = (why: string): number => {
    const code = failed(cli, flags, `${why}, or add this line with \`crontab -e\`:`);
    // The line is not wrapped, so that it can be copied.
    cli.err.write(`${crontabLine(schedule)}\n`);
    return code;
  };
  if (Deno.uid() !== 0 && !flags.dryRun) return failedWithCrontab("only root can do this: use sudo");
  const applied = [path, ...configs.map((one) => resolve(cli.cwd, one.path))];
  if (before !== undefined && wouldEndRunsOf(before.config, applied)) {
    return failedWithCrontab(
      `this machine's scheduler applies ${before.config}, and replacing it would end the runs of that config. ` +
        "To replace it, run `quorate schedule remove` first. To apply both configs, move them into one folder and pass " +
        "that with -c",
    );
  }
  const wanted = filesOf(schedule, kind);
  if (typeof wanted === "string") return failed(cli, flags, wanted);
  const found = find(machine, wanted);
  const foreign = found.find((one) => one.wanted !== undefined && one.text !== undefined && !one.ours);
  if (foreign !== undefined) {
    return failed(
      cli,
      flags,
      `${foreign.path} was not written by \`quorate schedule\` and was left unchanged: move the file ` +
        "away, or set up the scheduler by hand",
    );
  }
  if (kind === "cron" && !await runsCron(machine)) {
    return failed(
      cli,
      flags,
      "no cron daemon is running, so the scheduled runs would never start: install and start cron" +
        (runsSystemd(machine) ? ", or use --with systemd" : ""),
    );
  }
  const unusable = flags.dryRun || listen === undefined ? undefined : whyUnusable(listen, before?.listen);
  if (unusable !== undefined) {
    return failed(cli, flags, `cannot listen on ${listen}: ${unusable}; name another address with --listen`);
  }
  return await changeFiles(cli, flags, found, async () => {
    await Deno.mkdir(asked.state, { recursive: true, mode: 0o700 });
    const notes = await createFolders(configs, asked.state);
    if (!flags.quiet) say(cli, flags, notes.map((note) => [`quorate: ${note}`]));
  }, () => {
    const isSilent = configs.every((one) => one.alerts === undefined && one.metrics === undefined);
    return [
      kind === "watch"
        ? `systemd runs \`quorate watch\` from now on${
          listen === undefined ? "" : `, which listens on ${listen}`
        }`
        : `${kind} runs \`quorate apply\` every ${everyMs / 1000} s from now on`,
      ...(before === undefined || before.config === path ? [] : [
        `the scheduler now applies ${path} instead of ${before.config}`,
      ]),
      ...(isSilent ? ["problems are only logged: to be notified, set alerts or metrics in the config"] : []),
    ];
  });
}

/** Whether the installed config still exists, but is none of the files and folders that the new scheduler applies. */
export const wouldEndRunsOf = (installed: string, applied: readonly string[]): boolean =>
  existsSync(installed) && !applied.some((path) => Deno.realPathSync(path) === Deno.realPathSync(installed));

/** The settings to install. A setting that no flag or environment variable names keeps its installed value. */
export function settingsOf(
  cli: Cli,
  flags: ScheduleFlags,
  kind: SchedulerKind,
  installed: ScheduleSettings | undefined,
): Omit<ScheduleSettings, "config"> {
  const everyMs = flags.every === undefined
    ? installed?.everyMs ?? DEFAULT_INTERVAL_MS
    : parseInterval(flags.every);
  if (everyMs === undefined) {
    throw new UsageError(`--every cannot be ${flags.every}; it is a duration such as 30s, 1m or 1h`);
  }
  if (kind !== "watch" && (flags.listen ?? NONE) !== NONE) {
    throw new UsageError("only `quorate watch` can listen: add --with watch");
  }
  const listen = kind === "watch" ? flags.listen ?? installed?.listen ?? NONE : NONE;
  const cache = Deno.env.get("QUORATE_CACHE") ?? installed?.cache;
  const namesState = flags.state !== undefined || Boolean(cli.env["QUORATE_STATE"]);
  const state = namesState || installed === undefined ? stateDir(cli, flags) : installed.state;
  return { state, everyMs, ...cache && { cache }, ...listen !== NONE && { listen } };
}

/**
 * Why `watch` could not listen on this address, in which case it would exit and repair nothing. The installed `watch`
 * may itself hold the port until it is restarted.
 */
function whyUnusable(listen: string, installed: string | undefined): string | undefined {
  const address = addressOf(listen);
  const isOurs = installed !== undefined && addressOf(installed).port === address.port;
  try {
    Deno.listen({ ...address, ...isOurs && { port: 0 } }).close();
    return undefined;
  } catch (error) {
    return messageOf(error);
  }
}

async function remove(cli: Cli, flags: ScheduleFlags): Promise<number> {
  const found = find(machine, []);
  const states = [...new Set(found.flatMap((one) => askedOf(one)?.state ?? []))];
  return await changeFiles(cli, flags, found, () => Promise.resolve(), async () => {
    for (const state of states) {
      // Removes only what the timer has created. A folder with any other file stays.
      for (const path of [lastRun(state), statePaths(state).locks, state]) {
        await Deno.remove(path).catch(() => {});
      }
    }
    return [
      "the scheduler is removed, and its last run has ended; `quorate plan` shows whether any work is left",
    ];
  });
}

async function show(cli: Cli, flags: ScheduleFlags): Promise<number> {
  const installed = find(machine, []);
  const kind = kindOf(installed);
  const asked = installed.map(askedOf).find((one) => one !== undefined);
  if (kind === undefined || asked === undefined) return showOwn(cli, flags);
  const read = await readConfigs(cli, { ...flags, config: asked.config }, false);
  const wanted = read === undefined || read.broken > 0
    ? "its config has errors"
    : filesOf(scheduleOf(asked, read.configs), kind);
  const found = typeof wanted === "string" ? installed.filter((one) => one.ours) : find(machine, wanted);
  const { next, last, stopped } = await runsOf(machine, kind, asked, new Date());
  print(cli, flags, [
    [["bold", `${kind}, every ${asked.everyMs / 1000} s`]],
    ["  config  ", asked.config],
    ...asked.listen === undefined ? [] : [["  listen  ", asked.listen]],
    ["  next    ", next],
    ["  last    ", last],
    ["  state   ", asked.state],
    ...found.filter((one) => one.ours || one.wanted !== undefined).map((
      one,
    ) => ["  file    ", one.path, ...stateOf(one, wanted)]),
    ...(found.some(differs) && typeof wanted !== "string" ? [["  do      ", installing(asked, kind)]] : []),
    ...withoutFolder(machine, read?.configs ?? []).map((text): Line => [["yellow", "  ! "], text]),
  ]);
  return stopped || typeof wanted === "string" || found.some(differs) ? EXIT.failed : EXIT.ok;
}

/** Shows the schedulers that Quorate has not installed. */
function showOwn(cli: Cli, flags: ScheduleFlags): number {
  const state = stateDir(cli, flags);
  const active = observedSchedules(state, Date.now()).filter(({ isActive }) => isActive);
  const watches = runningCronWatches(state);
  const exited = configsStartedSince(state, Date.now() - CRON_LIMITS.unwantedMs)
    .filter((config) => !watches.some((watch) => watch.config === config));
  if (active.length + watches.length + exited.length === 0) {
    print(cli, flags, [
      ["there is no scheduler: `quorate schedule install` makes one"],
      ["If you have added a line to your crontab instead, it is shown after its third run."],
    ]);
    return EXIT.failed;
  }
  for (const { everyMs, services, lastStartMs } of active) {
    print(cli, flags, [
      [["bold", `your own scheduler, every ${everyMs / 1000} s`]],
      ...[...new Set(services.map(({ config }) => config))].map((config) => ["  config  ", config]),
      ["  last    ", `started ${spanText(Date.now() - lastStartMs)} ago`],
      ["  state   ", state],
    ]);
  }
  for (const watch of watches) print(cli, flags, cronWatchText(watch, state, Date.now()));
  for (const config of exited) print(cli, flags, exitedWatchText(config, state));
  return exited.length > 0 || watches.some((watch) => isFrozen(watch, Date.now())) ? EXIT.failed : EXIT.ok;
}

/** The command that installs the same timer again, whatever the environment of its caller is. */
export const installing = (
  { config, state, everyMs, cache, listen }: ScheduleSettings,
  kind: SchedulerKind,
): string =>
  `${cache === undefined ? "" : `QUORATE_CACHE=${quote(cache)} `}quorate schedule install --with ${kind} ` +
  `--every ${everyMs / 1000}s -c ${quote(config)} --state ${quote(state)}` +
  (listen === undefined ? "" : ` --listen ${quote(listen)}`);

function stateOf(one: FoundFile, wanted: readonly DesiredFile[] | string): Line {
  if (typeof wanted === "string") return [": not compared: ", ["yellow", wanted]];
  if (!differs(one)) return [": as `install` writes it"];
  return [": ", [
    "yellow",
    one.text === undefined ? "it is not there" : "differs from what `install` would write now",
  ]];
}

/** Shows the changes to the files, and makes them unless this is a dry run. `after` returns the closing messages. */
async function changeFiles(
  cli: Cli,
  flags: ScheduleFlags,
  found: readonly FoundFile[],
  before: () => Promise<void>,
  after: () => Promise<readonly string[]> | readonly string[],
): Promise<number> {
  const changes = found.filter(differs);
  if (!flags.quiet || flags.dryRun) {
    print(cli, flags, changes.flatMap((one) => diffLines(one.path, one.text, one.wanted?.text)));
  }
  if (flags.dryRun) return EXIT.ok;
  if (Deno.uid() !== 0) return failed(cli, flags, "only root can do this: use sudo");
  try {
    await before();
    await put(machine, found, () => {
      if (!flags.quiet) say(cli, flags, [["quorate: waiting for the end of the run that is in progress"]]);
    });
  } catch (error) {
    const known = error instanceof ScheduleError ||
      Object.values(Deno.errors).some((one) => error instanceof one);
    if (!known || !(error instanceof Error)) throw error;
    return failed(cli, flags, error.message);
  }
  const messages = await after();
  if (!flags.quiet && changes.length > 0) say(cli, flags, messages.map((line) => [`quorate: ${line}`]));
  return EXIT.ok;
}

/** The settings with which Quorate wrote this file. Undefined for a file of another tool. */
const askedOf = (one: FoundFile): ScheduleSettings | undefined =>
  one.ours && one.text !== undefined ? askedIn(one.text) : undefined;

/** The configured metrics folders that do not exist. */
export const withoutFolder = (
  { root }: Pick<ManagementNode, "root">,
  configs: readonly Config[],
): readonly string[] =>
  metricsFolders(configs).filter((folder) => !isFolder(`${root}${folder}`))
    .map((folder) =>
      `no metrics are written: there is no folder ${folder}; \`quorate schedule install\` creates it`
    );

const UNIT_MS: Readonly<Record<string, number>> = { s: 1000, m: 60_000, h: 3_600_000 };

/** Parses an interval: a whole number and a unit, from one second to one day. */
function parseInterval(text: string): number | undefined {
  const [, amount, unit = ""] = /^(\d{1,6})(s|m|h)$/.exec(text) ?? [];
  const ms = Number(amount) * (UNIT_MS[unit] ?? NaN);
  return ms >= 1000 && ms <= 86_400_000 ? ms : undefined;
}

function failed(cli: Cli, flags: ScheduleFlags, why: string): number {
  say(cli, flags, hang("quorate: ", why));
  return EXIT.failed;
}
