/**
 * The flags of `quorate check --on`.
 *
 * @module
 */
import { type GlobalFlags, UsageError } from "../cli.ts";
import { anyText } from "../flags.ts";

export type HostFlags = GlobalFlags & {
  readonly on?: string;
  readonly only?: string;
  readonly write?: string;
  readonly read?: string;
  readonly answers?: boolean;
  readonly cleanUp?: boolean;
  readonly yesDestroyData?: boolean;
};

const optionalToggle = (brief: string) =>
  ({ kind: "boolean", optional: true, withNegated: false, brief }) as const;

export const hostFlags = {
  on: {
    ...anyText,
    placeholder: "HOSTS",
    brief: "Play the cases on four empty hosts: [user@]host[:port],… or, with -c, the names of nodes",
  },
  only: {
    ...anyText,
    placeholder: "SCENARIOS",
    brief: "Play only the bootstrap and these, such as add,recover",
  },
  write: {
    ...anyText,
    placeholder: "COMMAND",
    brief: "Writes $key through the member at $address; runs on its host",
  },
  read: { ...anyText, placeholder: "COMMAND", brief: "Prints $key if the member at $address has it" },
  answers: optionalToggle("Change nothing: show each host's raw answers, and what the plugin makes of them"),
  cleanUp: optionalToggle("Only clean up after a check that was killed"),
  yesDestroyData: optionalToggle("Do not ask before the hosts are changed"),
} as const;

/** Throws a {@linkcode UsageError} for flags that do not fit together. */
export function requireConsistent(
  { on, only, write, read, answers, cleanUp, yesDestroyData }: HostFlags,
): void {
  const given = (flags: Readonly<Record<string, string | boolean | undefined>>): readonly string[] =>
    Object.keys(flags).filter((name) => (flags[name] ?? false) !== false).map((name) => `--${name}`);
  const [first, second] = given({ answers, "clean-up": cleanUp, only, write, read });
  const any = first ?? given({ "yes-destroy-data": yesDestroyData })[0];
  if (on === undefined && any !== undefined) throw new UsageError(`${any} needs --on HOSTS`);
  // `--clean-up` is not rejected here: it is added to the command line of the killed check, so it must accept that
  // check's flags.
  if (answers && second !== undefined) {
    throw new UsageError(`${first} cannot be combined with ${second}`);
  }
  if (write === undefined && read === undefined) return;
  if (!write?.trim() || !read?.trim()) throw new UsageError("--write and --read both need a command");
}
