/**
 * The facts of a member's running process: its flags, variables, limits and state.
 *
 * @module
 */
import type { Fact } from "./fact.ts";
import { type Gathered, propertiesOf, sectionsOf } from "./gather.ts";
import type { Secrets } from "./secrets.ts";
import { assignmentFacts, splitFlags } from "./setting_facts.ts";

/** Matches the environment variables that change with every start. */
const PER_START =
  /^(INVOCATION_ID|JOURNAL_STREAM|SYSTEMD_EXEC_PID|WATCHDOG_PID|MEMORY_PRESSURE_\w+|HOSTNAME|_|OLDPWD)$/;

const NEARLY_ALL = 0.95;

const processFact = (name: string, value: string, isAbnormal = false): Fact => ({
  topic: "process",
  name,
  value,
  ...isAbnormal && { isAbnormal },
});

export function processFacts({ asks }: Gathered, secrets: Secrets): readonly Fact[] {
  const sections = sectionsOf(asks, "process");
  if (sections.size === 0) return [];
  const section = (name: string): readonly string[] => sections.get(name) ?? [];
  const limits = limitFacts(section("limits"));
  const fileLimit = Number(limits.find(({ name }) => name === "limit on open files")?.value);
  const isAtLimit = Number(section("descriptors")[0]) >= NEARLY_ALL * fileLimit;
  const status = propertiesOf(section("status").map((line) => line.replace(":", "=")));
  const isStopped = /^[Tt]/.test(status.State ?? "");
  return [
    ...startFacts(section("cmdline"), section("environ"), secrets),
    ...limits,
    ...cgroupFacts(section("cgroup")),
    processFact("binary", section("exe")[0] ?? ""),
    processFact("state", isStopped ? "frozen: stopped by SIGSTOP or a debugger" : "running", isStopped),
    processFact("tracer", status.TracerPid === "0" ? "none" : `process ${status.TracerPid}`),
    processFact(
      "use of file descriptors",
      isAtLimit ? `at the limit of ${fileLimit}` : "below the limit",
      isAtLimit,
    ),
  ];
}

function startFacts(
  words: readonly string[],
  variables: readonly string[],
  secrets: Secrets,
): readonly Fact[] {
  const { flags, rest } = splitFlags(words);
  // The remaining words of the command line are not compared, but their secrets must still be masked in the logs.
  secrets.command(rest);
  return [...Object.entries(propertiesOf(variables)), ...flags]
    .filter(([name]) => /^[\w.:-]+$/.test(name) && !PER_START.test(name))
    .flatMap(([name, value]) => assignmentFacts(secrets, name, value))
    .map((fact) => ({ ...fact, topic: "process" }));
}

const limitFacts = (lines: readonly string[]): readonly Fact[] =>
  lines.flatMap((line) => {
    const [, name, softLimit = ""] = /^Max (.+?) {2,}(\S+)/.exec(line) ?? [];
    return name === undefined ? [] : processFact(`limit on ${name}`, softLimit);
  });

/** The facts about the process's cgroup limits. `lines` are `FILE:VALUE`, for its cgroup and for each parent cgroup. */
function cgroupFacts(lines: readonly string[]): readonly Fact[] {
  const byFile = Map.groupBy(lines.map((line) => line.split(/:(.*)/)), ([file = ""]) => file);
  return [...byFile].flatMap(([file, rows]) => {
    const limits = rows.map(([, value = ""]) => value).filter((value) => !/^(max|0$)/.test(value));
    return limits.length === 0 ? [] : processFact(`cgroup ${file}`, limits.join(", "));
  });
}
