/**
 * Turns the commands of an author into scripts, which `raft_run` passes to a shell of the unit's user. The author sees only strings:
 * a late value is a placeholder until the script is made.
 *
 * @module
 */
import { type Command, derived, type Late, memberId, sh, type Text } from "../dsl/command.ts";
import { renderCommand } from "../dsl/render.ts";
import { SECRET_REFERENCE } from "../dsl/secret.ts";
import type { BaseOptions, FirstStart, OnNode, OnVoter, Spec } from "./spec.ts";
import { kindOf, validateFirstStart } from "./validate.ts";

const PLACEHOLDER = /~late~([^~]+)~/;
const ID_OF = "id-of.";
const FIRST_STARTS = ["create", "join", "restore"] as const;
// deno-fmt-ignore
const PLAIN_COMMANDS = [
  "status", "quorumRead", "register", "promote", "remove", "leave", "transfer", "backup", "backupOffline", "restoreServer",
  "restoredClusterId", "writeProbe",
] as const;

/** Stands for a value of `derived`. The value is not quoted again inside the script, so it must be a plain word. */
export const placeholder = (key: string): string => `~late~${key}~`;
export const idPlaceholder = (node: string): string => placeholder(ID_OF + node);

const lateOf = (key: string): Late =>
  key.startsWith(ID_OF) ? memberId({ node: key.slice(ID_OF.length) }) : derived(key);

/** The text of the command that the author's function `name` has returned. */
export function scriptText(name: string, command: Command | undefined): string {
  if (command === undefined || kindOf(command) !== "command") {
    throw new TypeError(`\`${name}\` must return a command: sh\`…\``);
  }
  if (command.args.flat().some((argument) => argument === undefined || argument === null)) {
    throw new TypeError(`the command of \`${name}\` has an argument that is undefined`);
  }
  const text = renderCommand(command, () => {
    throw new TypeError(`\`${name}\` cannot use a late value: use the fields of its argument`);
  });
  const isConfined = name.startsWith("data.") || name === "backupOffline" || name === "restoreServer";
  if (isConfined && text.includes(SECRET_REFERENCE)) {
    throw new TypeError(`\`${name}\` runs confined, and gets no secret(): let it read a file on the node`);
  }
  return text;
}

/** Like `scriptText`, but returns one argument for a step's command, with late values in place of the placeholders. */
export function script(name: string, command: Command | undefined): Text {
  // The pattern has a group, so the result alternates between plain text and a placeholder's key.
  const parts = scriptText(name, command).split(PLACEHOLDER);
  return {
    plain: parts.filter((_, index) => index % 2 === 0),
    with: parts.filter((_, index) => index % 2 === 1).map(lateOf),
  };
}

type DataName = "clusterId" | "memberId" | "logEnd";

function dataCommand({ data }: Spec, name: DataName, options: BaseOptions): Command | undefined {
  const command = data[name];
  return typeof command === "function" ? command({ options }) : command;
}

/** The text of a command under `data`; empty if the plugin has none. */
export const dataScript = (spec: Spec, name: DataName, options: BaseOptions): string =>
  spec.data[name] ? scriptText(`data.${name}`, dataCommand(spec, name, options)) : "";

/** Runs the commands until one fails. */
export function inTurn(...commands: readonly (Command | undefined)[]): Command {
  const [first = sh`true`, ...rest] = commands.filter((command) => command !== undefined);
  return rest.reduce((all, next) => sh`${all} && ${next}`, first);
}

const isCommand = (value: unknown): value is Command => kindOf(value) === "command";

export function firstStartOf(spec: Spec, name: string, result: Command | FirstStart): FirstStart {
  const start = isCommand(result) ? { beforeStart: result } : result;
  validateFirstStart(spec, name, start);
  return start;
}

/** The commands that write `env` and `files`. */
export function writeSettings(
  { envFile = "" }: Spec,
  { env = {}, files = {} }: FirstStart,
): readonly Command[] {
  const variables = Object.entries(env).map(([name, value]) => `${name}=${value}`);
  return [
    ...variables.length === 0 ? [] : [sh`quorate_set_keys ${envFile} ${variables}`],
    ...Object.entries(files).map(([path, content]) => sh`raft_write ${path} ${content}`),
  ];
}

type AnyArgument = Parameters<Spec["create"]>[0] & Parameters<Spec["join"]>[0] & OnVoter<BaseOptions> & {
  readonly file: string;
};

function sampleArgument(node: OnNode<BaseOptions>): AnyArgument {
  const cluster = {
    members: [node],
    peers: [node.url],
    clusterId: "1",
    token: "1",
    leaderAddress: node.address,
    leaderHost: node.host,
    attributes: {},
  };
  return { ...node, ...cluster, member: { ...node, id: "1", attributes: {} }, file: "/backup" };
}

/** The paths that `env` and `files` write on this node. */
export const writtenFiles = (spec: Spec, node: OnNode<BaseOptions>): readonly string[] =>
  [...FIRST_STARTS, "peerSettings" as const].flatMap((name) => {
    const result = spec[name]?.(sampleArgument(node)) ?? {};
    return isCommand(result) ? [] : Object.keys(result.files ?? {});
  }).concat(spec.envFile ?? []);

/** Every command of the author with sample arguments, by the name of its function. */
export function sampleScripts(spec: Spec, node: OnNode<BaseOptions>): Readonly<Record<string, string>> {
  const on = sampleArgument(node);
  const commands = new Map<string, Command | undefined>();
  for (const name of ["clusterId", "memberId", "logEnd"] as const) {
    commands.set(`data.${name}`, dataCommand(spec, name, node.options));
  }
  for (const name of PLAIN_COMMANDS) commands.set(name, spec[name]?.(on));
  for (const name of FIRST_STARTS) {
    const result = spec[name]?.(on);
    const start = result && firstStartOf(spec, name, result);
    commands.set(name, start?.beforeStart).set(`afterStart of ${name}`, start?.afterStart);
  }
  return Object.fromEntries(
    [...commands].flatMap(([name, command]) => command ? [[name, scriptText(name, command)]] : []),
  );
}
