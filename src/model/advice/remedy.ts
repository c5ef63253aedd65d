/**
 * Advice as data: a command to run or an edit of the config. Scripts read it from JSON output, and the simulator follows it to
 * prove that the advice helps.
 *
 * @module
 */

/** One thing that an operator can do about a refusal. */
export type Remedy =
  /** Run `quorate` with these arguments on the management node. */
  | { readonly do: "quorate"; readonly args: readonly string[] }
  /** Run the command that was refused again, with these additional arguments. */
  | { readonly do: "again"; readonly args: readonly string[] }
  /** Run a shell command as root on a node. `needsQuorum`: it is a request to the service. */
  | { readonly do: "run"; readonly node: string; readonly command: string; readonly needsQuorum?: true }
  /** Run `systemctl VERB` for the service's unit on a node. */
  | { readonly do: "unit"; readonly node: string; readonly verb: "unmask" | "enable" | "restart" | "stop" }
  /** Remove a node from `members:` of the service. `replace`: also add any free node in its place. */
  | { readonly do: "removeMember"; readonly node: string; readonly replace?: true }
  /** Set a key of the config. `key` is a path below the service, such as `policy.moveAll`, or starts with `nodes.` or `ssh.`. */
  | {
    readonly do: "set";
    readonly key: string;
    readonly value: string | boolean | readonly string[];
  };

/** The remedy that runs `quorate` with these arguments. */
export const quorate = (...args: readonly string[]): Remedy => ({ do: "quorate", args });
