/**
 * Error messages for an invalid command line.
 *
 * @module
 */

const CONFIRMS = "apply never asks, and `recover` and `restore` have --yes-lose-writes";

/** Flags of other tools, and their equivalent in Quorate. */
const flagsElsewhere: Readonly<Record<string, string>> = {
  "--dry-run": "`quorate plan` shows what apply would do",
  "--check": "`quorate plan` shows what apply would do",
  "-w": "`watch quorate status` repeats it",
  "--watch": "`watch quorate status` repeats it",
  "-f": "no flag overrules a safety rule: `quorate explain RULE` says what to do",
  "--force": "no flag overrules a safety rule: `quorate explain RULE` says what to do",
  "-y": CONFIRMS,
  "--yes": CONFIRMS,
  "--limit": "name the services: `quorate apply SERVICE`",
};

const MEMBERS = "change `members:` in the config (`quorate edit`), then run `quorate apply`";
const PAUSES =
  "`quorate maintain SERVICE --pause --for DURATION --reason TEXT` pauses all changes, and `--resume` ends that";
const SERVES = "`quorate apply` starts and repairs members";

/**
 * Commands of other tools, and their equivalent in Quorate. They take precedence over spelling suggestions, so that
 * `remove` is not corrected to `recover`.
 */
const commandsElsewhere: Readonly<Record<string, string>> = {
  ...Object.fromEntries(
    ["add", "join", "remove", "rm", "delete", "replace", "scale"].map((c) => [c, MEMBERS]),
  ),
  ...Object.fromEntries(["start", "repair", "fix"].map((c) => [c, SERVES])),
  upgrade: "set `version:` in the config, then run `quorate apply`",
  ...Object.fromEntries(
    ["history", "log", "logs", "events"].map((c) => [c, "`quorate journal` shows past runs"]),
  ),
  ...Object.fromEntries(["pause", "suspend", "resume", "unpause"].map((c) => [c, PAUSES])),
  members: "`quorate status` lists the members",
  snapshot: "`quorate backup` takes a snapshot, and `quorate snapshots` lists them",
};

/** The error message for an unknown command. `near`: the commands with a similar spelling. */
export function noCommand(typed: string, near: readonly string[]): string {
  if (typed.startsWith("-")) return `there is no command after ${typed}; see --help`;
  const other = Object.hasOwn(commandsElsewhere, typed) ? commandsElsewhere[typed] : undefined;
  return `there is no command ${typed}${suggestion(other, near.join(" or "))}`;
}

function suggestion(equivalent: string | undefined, similar: string | undefined): string {
  if (equivalent !== undefined) return `: ${equivalent}`;
  return similar ? `, did you mean ${similar}?` : "; see --help";
}

/** Rewrites an error of the parser, and adds a next step. */
export function misuse(message: string): string {
  const flag = /^No (?:flag|alias) registered for (-[^\s,]*)/.exec(message)?.[1];
  const missing = /^Expected argument for (\S+)$/.exec(message)?.[1];
  if (missing === "TOPIC") {
    return "explain takes a node, as in `quorate explain n3` (without a config, add --from HOST), " +
      "or a rule, a config key or a term, as in `quorate explain S4`";
  }
  if (missing !== undefined) return `${missing} is missing; see --help`;
  const [, value, name = "", why] = /^Failed to parse (".*") for (\S+): (.*)$/s.exec(message) ?? [];
  // Only flags get the prefix `--`. Positional arguments have upper-case names.
  if (value !== undefined) return `${/^[a-z]/.test(name) ? "--" : ""}${name} cannot be ${value}: ${why}`;
  if (flag === undefined) return `${message}; see --help`;
  const near = /, did you mean (.*)\?$/.exec(message)?.[1];
  const other = Object.hasOwn(flagsElsewhere, flag) ? flagsElsewhere[flag] : undefined;
  return `there is no flag ${flag}${suggestion(other, near)}`;
}
