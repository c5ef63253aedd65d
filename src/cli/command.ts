/**
 * Defines a command: its flags, its help, and the function that runs it.
 *
 * @module
 */
import {
  type BaseArgs,
  type BaseFlags,
  buildCommand,
  type Command,
  type TypedCommandParameters,
} from "@stricli/core";
import { StateError } from "../state/state_error.ts";
import { type Cli, EXIT, type GlobalFlags, isVerbose, say } from "./cli.ts";
import { crash } from "./process/uncaught_errors.ts";
import { shown } from "./help/layout.ts";
import { manual, type Name } from "./help/texts.ts";

/** `run` returns the exit code. */
export function command<F extends GlobalFlags & BaseFlags, A extends BaseArgs>(
  name: Name,
  run: (cli: Cli, flags: F, ...args: A) => Promise<number>,
  parameters: NoInfer<TypedCommandParameters<F, A, Cli>>,
): Command<Cli> {
  async function func(this: Cli, flags: F, ...args: A): Promise<void> {
    this.process.exitCode = await guarded(this, flags, () => run(this, flags, ...args));
  }
  return shown(name, buildCommand<F, A, Cli>({ func, parameters, docs: { brief: manual[name].brief } }));
}

/** Turns an exception of a command into a message and an exit code. */
export async function guarded(cli: Cli, flags: GlobalFlags, run: () => Promise<number>): Promise<number> {
  try {
    return await run();
  } catch (error) {
    if (!(error instanceof StateError)) return crash(cli, isVerbose(flags), error);
    say(cli, flags, [[["red", "quorate: "], error.message]]);
    return EXIT.failed;
  }
}
