/**
 * Normalizes command lines, as people type them, to the form that the parser accepts.
 *
 * @module
 */

const WITH_VALUE = ["-c", "--config", "--color", "-o", "--output", "--state"];
/** Matches a flag whose value is empty, as in `--config=`, or has several lines. The parser would mistake it for an argument. */
const MISREAD = /^(--[a-z][a-z-]+|-[a-z])=(|.*[\n\r\u2028\u2029].*)$/s;
/** Short flags whose value may be glued to them: `-ojson`, `-n5`. */
const GLUED = /^-([con])([^=].*)$/;

/**
 * Moves flags from before the command to after it (`quorate -c FILE plan`), splits `-ojson` into `-o json`, and turns
 * `help plan` into `plan --help`.
 */
export function normalise(args: readonly string[]): readonly string[] {
  const end = args.indexOf("--");
  const own = (end === -1 ? args : args.slice(0, end)).flatMap((arg) => {
    const misread = MISREAD.exec(arg);
    if (misread !== null) return misread.slice(1);
    const glued = GLUED.exec(arg);
    return glued === null ? [arg] : [`-${glued[1]}`, glued[2] ?? ""];
  });
  const rest = end === -1 ? [] : args.slice(end);
  const at = commandAt(own);
  if (at === own.length) return [...own, ...rest];
  const [command = "", ...after] = own.slice(at);
  const before = own.slice(0, at);
  return command === "help" ? [...after, ...before, "--help"] : [command, ...before, ...after, ...rest];
}

/** The index of the command after any global flags, or the number of words if there is no command. */
export function commandAt(args: readonly string[]): number {
  let at = 0;
  while (at < args.length && args[at]?.startsWith("-")) at += WITH_VALUE.includes(args[at] ?? "") ? 2 : 1;
  return Math.min(at, args.length);
}
