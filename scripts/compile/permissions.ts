/**
 * The Deno permissions of the executable on the management node. They do not stop a malicious playbook,
 * because anyone who runs Quorate there is root on the nodes. They limit the damage of a mistake, including
 * one in a dependency. `src/main.ts` gives up the write permission for commands that do not need it.
 *
 * @module
 */

/**
 * The environment variables that Quorate may read. In ssh_config, `${NAME}` is left unexpanded for any other
 * variable.
 */
const ENVIRONMENT = [
  "AWS_*",
  "DYLD_*",
  "EDITOR",
  "HOME",
  "KRB5CCNAME",
  "LANG",
  "LC_*",
  "LD_*",
  "LOGNAME",
  "NO_COLOR",
  "QUORATE_*",
  "SSH_*",
  "SUDO_USER",
  "TERM",
  "USER",
  "VISUAL",
  "WATCHDOG_USEC",
  "XDG_*",
  // These variables are read by libraries: yaml, ssh2's semver, stricli, and etcd3's gRPC (which is
  // configured to use no proxy).
  "GRPC_*",
  "LOG_STREAM",
  "LOG_TOKENS",
  "NODE_DEBUG",
  "STRICLI_*",
];

/**
 * The permission flags of `deno run` and `deno compile`. Paths and addresses are unrestricted, because
 * configs, keys, backups and hosts can be anywhere.
 */
export const permissions: readonly string[] = [
  "--allow-read",
  "--allow-write",
  "--allow-net",
  // `ssh` connects where the built-in client cannot, and evaluates Match blocks. All other programs run under
  // `timeout`: playbook steps on the management node, `systemctl` for a schedule, the alert command, the
  // editor of `quorate edit`, a ProxyCommand, and the `ssh` processes that hold a connection.
  "--allow-run=ssh,timeout",
  "--allow-sys=hostname,homedir,uid,gid,userInfo,statfs,ca",
  `--allow-env=${ENVIRONMENT.join(",")}`,
];

/**
 * Limits V8's young generation to 8 MB instead of 16 MB. With 200 hosts, that lowers peak memory by a tenth.
 * It has no measurable CPU cost, whereas 4 MB has.
 */
const YOUNG = "--max-semi-space-size=8";
export const heap = `--v8-flags=${YOUNG}`;

/**
 * The flags that isolate Deno from its surroundings: no config file, no packages, no prompts, and no messages
 * of its own.
 */
export const sealed: readonly string[] = [
  "--quiet",
  "--no-prompt",
  "--no-config",
  "--no-lock",
  "--no-npm",
  "--no-remote",
  // Deno caches only the code that was compiled while a file was loaded. Without `--no-lazy` that is a small
  // part, and each start spends a sixth of its CPU time compiling the rest. With the flag, the first start
  // takes half a second longer.
  `--v8-flags=${YOUNG},--no-lazy`,
];
