/**
 * The flags of the `quorate` commands that appear in computed advice. Each command declares its flags with these types,
 * so the compiler rejects advice with a flag that the command lacks. `test/files/cli/printed_commands_test.ts` covers
 * the commands in fixed text.
 *
 * @module
 */

type RecoverFlags = {
  readonly from?: string;
  readonly gone?: readonly string[];
  readonly dryRun: boolean;
};

export interface CommandFlags {
  readonly recover: RecoverFlags;
  readonly restore: RecoverFlags & { readonly snapshot?: string };
}

type FlagValue = string | boolean | readonly string[] | undefined;

/** The arguments of a `quorate` command line: the command's name, the service and the flags. */
export function commandWords<Name extends keyof CommandFlags>(
  name: Name,
  service: string,
  flags: {
    readonly [Flag in keyof CommandFlags[Name]]?: Extract<CommandFlags[Name][Flag], FlagValue> | undefined;
  },
): readonly string[] {
  const words = Object.entries(flags as Readonly<Record<string, FlagValue>>).flatMap(([key, value]) => {
    const flag = `--${key.replaceAll(/[A-Z]/g, (capital) => `-${capital.toLowerCase()}`)}`;
    if (typeof value === "boolean") return value ? [flag] : [];
    return [value ?? []].flat().flatMap((one) => [flag, one]);
  });
  return [name, service, ...words];
}

/** The condition under which a command with `--gone` may be run, such as "n2 is gone for good". */
export function goneCondition(args: readonly string[] = []): string | undefined {
  const gone = args.filter((_, index) => args[index - 1] === "--gone");
  if (gone.length === 0) return undefined;
  return `${gone.join(" and ")} ${gone.length === 1 ? "is" : "are"} gone for good`;
}

/** A command for a sentence of advice. With `--gone`, its condition follows. */
export function commandText(args: readonly string[]): string {
  const condition = goneCondition(args);
  return `\`quorate ${args.join(" ")}\`${condition === undefined ? "" : ` (only if ${condition})`}`;
}
