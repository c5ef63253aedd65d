/**
 * Defines a command: its flags, its help, and the function that runs it.
 *
 * @module
 */
import {
  type Aliases,
  type BaseArgs,
  type BaseFlags,
  buildCommand,
  type Command,
  type FlagParametersForType,
  type TypedCommandParameters,
  type TypedPositionalParameters,
} from "@stricli/core";
import { StateError } from "../state/state_error.ts";
import { type Cli, errorLine, EXIT, Exit, type GlobalFlags, isVerbose, say } from "./cli.ts";
import { globalAliases, globalFlags, withOutput } from "./flags.ts";
import { crash } from "./process/uncaught_errors.ts";
import { shown } from "./help/layout.ts";
import { type CommandName, manual } from "./help/texts.ts";

/** The flags and arguments of a command, besides the flags that every command has. */
interface OwnParameters<F, A extends BaseArgs> {
  readonly flags?: FlagParametersForType<Omit<F, keyof GlobalFlags>, Cli>;
  readonly aliases?: Aliases<keyof F & string>;
  readonly positional?: TypedPositionalParameters<A, Cli>;
}

/** Defines a command. Its `run` returns the exit code, or throws an {@linkcode Exit}. */
export function command<F extends GlobalFlags & BaseFlags, A extends BaseArgs>(
  name: CommandName,
  run: (cli: Cli, flags: F, ...args: A) => Promise<number>,
  own: NoInfer<OwnParameters<F, A>> = {},
): Command<Cli> {
  async function func(this: Cli, flags: F, ...args: A): Promise<void> {
    this.process.exitCode = await guarded(this, flags, () => run(this, flags, ...args));
  }
  const flags = { ...own.flags, ...globalFlags };
  const aliases = { ...("output" in flags ? withOutput : globalAliases), ...own.aliases };
  const parameters = { ...own, flags, aliases } as TypedCommandParameters<F, A, Cli>;
  return shown(name, buildCommand<F, A, Cli>({ func, parameters, docs: { brief: manual[name].brief } }));
}

/** Turns an exception of a command into a message and an exit code. */
export const guarded = (cli: Cli, flags: GlobalFlags, run: () => Promise<number>): Promise<number> =>
  orExitCode(cli, flags, run).catch((error) => crash(cli, isVerbose(flags), error));

/** The result of `run`; or the exit code of an expected error, whose message is printed. */
export async function orExitCode<T>(
  cli: Cli,
  flags: GlobalFlags,
  run: () => Promise<T>,
): Promise<T | number> {
  try {
    return await run();
  } catch (error) {
    if (!(error instanceof Exit || error instanceof StateError)) throw error;
    if (error.message !== "") say(cli, flags, [errorLine(error.message)]);
    return error instanceof Exit ? error.code : EXIT.failed;
  }
}
