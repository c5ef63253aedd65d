/**
 * Lets `ssh -G` evaluate ssh_config for a host.
 *
 * @module
 */
import { userInfo } from "node:os";
import { isDeepStrictEqual } from "node:util";
import type { Trouble } from "../../model/io/fleet.ts";
import { limit } from "../limit.ts";
import { messageOf } from "../trouble.ts";
import type { SshSettings } from "./settings.ts";
import { parseSshG, quoted, type SshOptions } from "./ssh_config.ts";

/** What a command line of `ssh` would say besides the host. `Match`, and tokens such as `%r`, depend on it. */
export interface LoginArguments extends Pick<SshSettings, "user" | "port" | "jump"> {
  /** The login name if neither `user` nor ssh_config sets one. Default: the local user's name. */
  readonly userElse?: string | undefined;
}

const AT_ONCE = 16;

/** Returns a function that asks OpenSSH once for each host and login. A problem is returned, not thrown. */
export function opensshOptions(
  home: string,
): (host: string, login: LoginArguments) => Promise<SshOptions | Trouble> {
  const answers = new Map<string, Promise<SshOptions>>();
  const inTurn = limit(AT_ONCE);
  const ask = (config: readonly string[] | undefined, args: readonly string[]): Promise<SshOptions> =>
    answers.getOrInsertComputed(JSON.stringify([config, args]), () => inTurn(() => runSshG(config, args)));
  const includes = [`Include ${quoted(`${home}/.ssh/config`)}`, "Include /etc/ssh/ssh_config"];

  return async (host, { user, port, jump, userElse }) => {
    const args = [
      ...user === undefined ? [] : ["-l", user],
      ...port === undefined ? [] : ["-p", String(port)],
      ...jump === undefined ? [] : ["-o", `ProxyJump=${jump}`],
      ...["--", host],
    ];
    try {
      // Without -F, `ssh` takes the home directory from passwd, and ignores HOME.
      const usual = home === userInfo().homedir ? undefined : includes;
      const [defaults, options] = await Promise.all([ask([], ["defaults"]), ask(usual, args)]);
      // The other default is not given at first, because it would win over a `User` in the second pass of `Match final`.
      if (userElse === undefined || !isDeepStrictEqual(options.user, defaults.user)) {
        return withoutDefaults(options, defaults);
      }
      const again = await ask([...includes, "Host *", `User ${quoted(userElse)}`], args);
      return { ...withoutDefaults(again, defaults), user: again.user ?? [userElse] };
    } catch (thrown) {
      return failed(host, thrown);
    }
  };
}

/** `ssh -G` also prints its defaults, which would count as explicit settings. Their files may be in another home directory. */
const withoutDefaults = (options: SshOptions, defaults: Readonly<Record<string, unknown>>): SshOptions =>
  Object.fromEntries(
    Object.entries(options).filter(([key, args]) => !isDeepStrictEqual(args, defaults[key])),
  );

/** `config` has the lines to read in place of ssh_config. They go into a file, because `ssh` may read them twice. */
async function runSshG(config: readonly string[] | undefined, args: readonly string[]): Promise<SshOptions> {
  await using cleanup = new AsyncDisposableStack();
  const flags = ["-G"];
  if (config?.length === 0) flags.push("-F", "/dev/null");
  else if (config !== undefined) {
    const file = await Deno.makeTempFile({ prefix: "quorate-ssh-config-" });
    cleanup.defer(() => Deno.remove(file));
    await Deno.writeTextFile(file, `${config.join("\n")}\n`);
    flags.push("-F", file);
  }
  const { success, stdout, stderr } = await new Deno.Command("ssh", {
    args: [...flags, ...args],
    stdin: "null",
  }).output();
  if (success) return parseSshG(new TextDecoder().decode(stdout));
  throw new Error(new TextDecoder().decode(stderr).trim());
}

const failed = (host: string, thrown: unknown): Trouble => ({
  code: "unreachable",
  detail: `ssh_config has a Match or Include that only OpenSSH can evaluate, and "ssh -G ${host}" failed: ${
    messageOf(thrown)
  }`,
  unblock:
    "install the OpenSSH client on this machine, or set user, port, identityFiles and jump in the Quorate config",
});
