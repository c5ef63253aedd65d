/**
 * `quorate init` writes a config.
 *
 * @module
 */
import { dirname, isAbsolute, join, resolve } from "node:path";
import { candidates } from "../../config/find_file.ts";
import { sampleConfig } from "../../config/init_template.ts";
import { type Cli, EXIT, Exit, type GlobalFlags, say, UsageError } from "../cli.ts";
import { builtIn, plugins } from "../../manager/registry.ts";
import { nearest } from "../../model/advice/did_you_mean.ts";
import { anyText, oneArgument, serviceOptions, toggle } from "../flags.ts";
import { writeAll } from "../../state/atomic_write.ts";
import { messageOf } from "../../state/state_error.ts";
import { configToExtend } from "../init_add.ts";
import { loadPluginFile } from "../plugin_file.ts";
import { command } from "../command.ts";
import { firstGiven, type UnattendedFlags, unattendedFlags } from "../unattended/flags.ts";

export type InitFlags = GlobalFlags & UnattendedFlags & {
  readonly unattended: boolean;
  readonly add: boolean;
  readonly from?: readonly string[];
  readonly option?: readonly string[];
  readonly service?: string;
};

export default command("init", init, {
  flags: {
    from: {
      ...anyText,
      variadic: true,
      placeholder: "HOST",
      brief:
        "Write a config for the cluster that runs on HOST, given as [user@]host[:port]; the flag can be repeated",
    },
    option: serviceOptions,
    service: {
      ...anyText,
      placeholder: "PLUGIN",
      brief: `${plugins.map((p) => p.name).join(", ")}, or a plugin's file [default: ${
        builtIn[0].plugin.name
      }; with --from, the service that runs on that host]`,
    },
    add: toggle("With --from: add the service to the existing config of the same hosts"),
    unattended: toggle(
      "With --from: also set up spares, backups, defragmentation and alerts. The flags below replace its questions",
    ),
    ...unattendedFlags,
  },
  positional: oneArgument({
    parse: String,
    optional: true,
    placeholder: "FILE",
    brief:
      "The file to write; use - for standard output [default: $QUORATE_CONFIG if no such file exists, else quorate.yaml]",
  }),
});

async function init(cli: Cli, flags: InitFlags, named?: string): Promise<number> {
  const file = await targetFile(cli, flags, named);
  const { service = builtIn[0].plugin.name } = flags;
  const custom = await loadPluginFile(cli, flags, service, file);
  const plugin = custom?.plugin ?? plugins.find((p) => p.name === service);
  if (plugin === undefined) {
    const names = plugins.map((p) => p.name);
    const near = nearest(service, names);
    throw new UsageError(
      `there is no plugin ${service}: --service takes ${names.join(" or ")}` +
        (near === undefined ? "" : `; did you mean ${near}?`),
    );
  }
  const answer = flags.unattended ? undefined : firstGiven(flags);
  if (answer !== undefined) throw new UsageError(`${answer} needs --unattended`);
  if ((flags.from ?? []).length > 0) return await (await import("../init_from.ts")).default(cli, flags, file);
  if ((flags.option ?? []).length > 0) throw new UsageError("--option needs --from");
  if (flags.unattended) throw new UsageError("--unattended needs --from HOST, the host of a running member");
  await writeNew(cli, file, sampleConfig([plugin], custom?.written));
  if (!flags.quiet && file !== "-") {
    const flag = configFlag(cli, file);
    say(cli, flags, [[
      `wrote ${file}: put your hosts in, then run \`quorate hosts${flag}\` and \`quorate plan${flag}\``,
    ]]);
  }
  return EXIT.ok;
}

async function targetFile(cli: Cli, flags: InitFlags, named: string | undefined): Promise<string> {
  if (flags.add) {
    if (!flags.from?.length || flags.unattended) {
      throw new UsageError("--add needs --from, and excludes --unattended");
    }
    return await configToExtend(cli, named === undefined ? flags : { ...flags, config: named });
  }
  if (named !== undefined) return named;
  const file = await defaultFile(cli, flags);
  const selected = flags.config ?? cli.env.QUORATE_CONFIG;
  if (selected && resolve(cli.cwd, selected) !== resolve(cli.cwd, file)) {
    const warning = `${selected} exists, so the new config is ./${file}`;
    say(cli, flags, [[["yellow", warning], ". To extend the existing one, use --from HOST --add"]]);
  }
  return file;
}

/** The file that the next command will read, unless that is already the config of other services. */
export async function defaultFile(cli: Cli, flags: GlobalFlags): Promise<string> {
  const wanted = flags.config ?? cli.env.QUORATE_CONFIG;
  return wanted && !await exists(cli, wanted) ? wanted : "quorate.yaml";
}

/** Whether a file exists. If the path cannot be checked, the later attempt to write it reports why. */
export const exists = ({ cwd }: Cli, file: string): Promise<boolean> =>
  Deno.lstat(isAbsolute(file) ? file : join(cwd, file)).then(() => true, () => false);

/** The `-c` flag that selects this file. Empty for the default config, which commands find without a flag. */
export function configFlag({ env, cwd }: Cli, file: string): string {
  const at = (path: string): string => isAbsolute(path) ? path : join(cwd, path);
  const found = candidates({ env }).map(({ path }) => at(path)).find(isThere);
  return file === "-" || found === at(file) ? "" : ` -c ${file}`;
}

function isThere(path: string): boolean {
  try {
    return Deno.statSync(path).isFile;
  } catch {
    return false;
  }
}

/** Writes a new file that only its owner can read, because a config may get secrets. Throws an {@linkcode Exit} if it cannot. */
export async function writeNew(cli: Cli, file: string, text: string): Promise<void> {
  if (file === "-") return cli.out.write(text);
  const path = isAbsolute(file) ? file : join(cli.cwd, file);
  try {
    await Deno.mkdir(dirname(path), { recursive: true });
    // Use `createNew`, because another process may have created the file since it was checked.
    using written = await Deno.open(path, { write: true, createNew: true, mode: 0o600 });
    await writeAll(written, new TextEncoder().encode(text));
    await written.sync();
  } catch (error) {
    throw new Exit(EXIT.failed, `cannot write ${file}: ${whyUnwritable(path, error)}`);
  }
}

function whyUnwritable(path: string, error: unknown): string {
  if (error instanceof Deno.errors.AlreadyExists) return FILE_EXISTS;
  if (error instanceof Deno.errors.NotADirectory) return `${dirname(path)} is not a folder`;
  if (error instanceof Deno.errors.PermissionDenied) return "this user may not write there";
  return messageOf(error);
}

export const FILE_EXISTS = "the file exists; delete or rename it first";
