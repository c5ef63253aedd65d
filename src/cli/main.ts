/**
 * Runs a command line, and returns its exit code.
 *
 * @module
 */
import { ExitCode, run } from "@stricli/core";
import { appFor } from "./app.ts";
import { normalise } from "./argv.ts";
import { type Around, aroundProcess, catchEscaped } from "./process/process_env.ts";
import { type Cli, EXIT } from "./cli.ts";
import { crash } from "./process/uncaught_errors.ts";
import { distrustOfUnpacked } from "./process/unpacked.ts";
import { reportDenials } from "./process/denials.ts";
import { dropLoaderVariables } from "./process/loader_variables.ts";

/** Runs the command line of this process. Never throws. */
export function main(args: readonly string[]): Promise<number> {
  dropLoaderVariables();
  const around = aroundProcess();
  reportDenials(around.err);
  catchEscaped(around.err, isLoud(args));
  return runLine(args, around);
}

/** Runs one command line in the given environment, which a test may supply. Never throws. */
export async function runLine(args: readonly string[], around: Around): Promise<number> {
  const { out, err, env, cwd } = around;
  const cli: Cli = {
    ...around,
    process: { stdout: out, stderr: err },
    escaped: args.includes("--") ? args.length - args.indexOf("--") - 1 : 0,
    names: async () => (await import("./help/completion_names.ts")).namesIn(args, env, cwd),
  };
  try {
    const distrust = distrustOfUnpacked();
    if (distrust !== undefined) {
      err.write(
        `quorate: ${distrust.message}, so Quorate does not start from that folder. To fix this: ${distrust.hint}\n`,
      );
      return EXIT.failed;
    }
    if (args[0] === "__complete") {
      await (await import("./help/completion.ts")).default(cli, args.slice(1));
      return EXIT.ok;
    }
    const line = normalise(args);
    await run(await appFor(line[0] ?? ""), line, cli);
    return exitOf(cli.process.exitCode);
  } catch (error) {
    return crash(cli, isLoud(args), error);
  }
}

const isLoud = (args: readonly string[]): boolean =>
  args.some((arg) => arg === "--verbose" || /^-[a-z]*v/.test(arg));

function exitOf(code: number | string | null | undefined): number {
  if (code === ExitCode.InvalidArgument || code === ExitCode.UnknownCommand) return EXIT.usage;
  return typeof code === "number" && code >= 0 ? code : EXIT.crash;
}
