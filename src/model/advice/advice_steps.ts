/**
 * The steps that advice may have, by the five kinds of docs/design/advice.md. Each step writes its own verb, and takes
 * only the names of things. Work that deletes, resets, moves or overwrites data has no verb: it is a `procedure` of the
 * manual.
 *
 * @module
 */
import { commandText } from "./command_line.ts";
import type { Trouble } from "../io/fleet.ts";

/** A command line, or its arguments. */
type QuorateCommand = `quorate ${string}` | readonly string[];

const quoted = (command: QuorateCommand): string =>
  typeof command === "string" ? `\`${command}\`` : commandText(command);

/** The sections of docs/procedures.md. Each begins with its condition and a copy of the data. */
export const PROCEDURES = [
  "move-data-aside",
  "move-file-aside",
  "move-data",
  "copy-data-back",
  "compact-history",
  "purge-logs",
  "add-osd-maps",
  "use-broker-log",
  "elect-unclean-leader",
] as const;
export type Procedure = typeof PROCEDURES[number];

/** A command of Quorate, or an edit of its config. */
const COMMANDS = {
  run: (command: QuorateCommand) => `run ${quoted(command)}`,
  see: (command: QuorateCommand) => `see ${quoted(command)}`,
  again: (name: true | "this command" | `init${string}` | "apply" | "the drill" | "the backup") =>
    `run ${name === true ? "the command" : name} again`,
  addFlags: (flags: `--${string}`) => `add ${flags}`,
  omitFlags: (flags: `--${string}`) => `leave out ${flags}`,
  choose: (value: string) => `choose ${value}`,
  use: (value: string) => `use ${value}`,
  replace: (node: string) => `replace ${node} under \`members:\``,
  replaceMember: ([node, other]: readonly [node: string, other: string]) =>
    `put ${other} in the place of ${node} under \`members:\``,
  listHost: (host: string) => `add ${host} under \`nodes:\``,
  listNonMember: (host: string) => `add ${host} under \`nodes:\` (not to \`members:\`)`,
  addMember: (node: string) => `add ${node} to \`members:\``,
  removeMember: (node: string) => `remove ${node} from \`members:\``,
  rejoin: (node: string) => `remove ${node} from \`members:\`, apply, and add it again`,
  removeKey: (key: string) => `remove ${key} from the config`,
};

/** The cure of the test that the evidence shows. `set`, `add` and `correct` also serve for Quorate's config. */
const CURES = {
  set: (setting: string) => `set ${setting}`,
  add: ([value, list]: readonly [value: string, list: string]) => `add ${value} to ${list}`,
  removeSetting: (name: string) => `remove the setting ${name}`,
  unset: ([setting, place]: readonly [setting: string, place: string]) => `remove ${setting} from ${place}`,
  write: ([value, file]: readonly [value: string, file: string]) => `write ${value} into ${file}`,
  raise: (limit: string) => `raise ${limit}`,
  lower: (limit: string) => `lower ${limit}`,
  correct: (setting: string) => `correct ${setting}`,
  give: ([node, need]: readonly [node: string, need: string]) => `give ${node} ${need}`,
  install: (software: string) => `install ${software}`,
  upgrade: (software: string) => `upgrade ${software}`,
  renew: (certificate: string) => `renew ${certificate}`,
  free: (resource: "some space" | "some inodes" | `port ${string}`) => `free ${resource}`,
  /** A file, a user or a value that is missing. */
  restore: (missing: string) => `restore ${missing}`,
  leadTo: ([address, host]: readonly [address: string, host: string]) => `make ${address} lead to ${host}`,
  make: ([thing, state]: readonly [thing: string, state: "readable" | "writable" | "reachable"]) =>
    `make ${thing} ${state}`,
  listenOn: ([members, port]: readonly [members: string, port: string]) =>
    `let ${members} listen on port ${port} at the address that the others use`,
  open: (ports: string) => `open ${ports}`,
  /** test/files/destructive_advice_test.ts checks these commands. */
  shell: (command: string) => `run \`${command}\``,
  /** An error that the evidence or the log shows. */
  fix: (error: string) => `fix ${error}`,
  moveSteps: ([steps, place]: readonly [steps: "this step" | "the snapshot steps", place: string]) =>
    `move ${steps} ${place}`,
  likewise: (nodes: string) => `likewise on ${nodes}`,
  repair: (members: string) => `repair ${members}`,
};

/** A host or a disk comes back. */
const RETURNS = {
  bringBack: (hosts: string) => `bring ${hosts} back`,
  mount: (disk: string) => `mount ${disk}`,
  remount: (disk: string) => `remount ${disk} read-write`,
  /** Uncovers the data below a mount point. */
  unmount: (point: string) => `unmount ${point}`,
};

/** A named process is stopped, started or left alone, or Quorate gets its access back. */
const PROCESSES = {
  stop: (process: string) => `stop ${process}`,
  start: (process: string) => `start ${process}`,
  restart: (process: string) => `restart ${process}`,
  interrupt: ([verb, how]: readonly [verb: "stop" | "restart", how: string]) => `do the ${verb} ${how}`,
  workOn: (members: `one member at a time${string}`) => `work on ${members}`,
  reboot: (hosts: string) => `reboot ${hosts}`,
  powerOff: (host: string) => `power off ${host}`,
  keep: (
    [process, state]: readonly [
      process: string,
      state: "stopped" | "powered off" | "from ever starting again",
    ],
  ) => `keep ${process} ${state}`,
  enable: (unit: string) => `enable ${unit}`,
  disable: (unit: string) => `disable ${unit}`,
  stopAndDisable: (process: string) => `stop and disable ${process}`,
  unmask: (unit: string) => `unmask ${unit}`,
  doNot: (
    [verb, thing]: readonly [
      verb: "start" | "stop" | "restart" | "format" | "forget" | "give",
      thing: string,
    ],
  ) => `do not ${verb} ${thing}`,
  wait: (end: `${"until" | "for" | "while"} ${string}`) => `wait ${end}`,
  nothing: (why: Statement) => `nothing to do: ${why}`,
  logInAs: (user: string) => `log in as ${user}`,
  reach: (hosts: string) => `make ${hosts} reachable over SSH`,
  /** The failed login has its own cure. */
  restoreAccess: ({ unblock }: Trouble) => unblock,
};

/** The evidence for a decision, and the section of the manual for an answer. `decide` words the answers. */
const DECISIONS = {
  decide: (question: `which ${string}`) => `decide ${question}`,
  check: (evidence: string) => `check ${evidence}`,
  compare: (things: string) => `compare ${things}`,
  identify: (process: string) => `identify ${process}`,
  findOut: (question: `${"whether" | "which" | "whose" | "why" | "where" | "what"} ${string}`) =>
    `find out ${question}`,
  findCause: (node: string) => `find the cause with \`quorate explain ${node}\``,
  procedure: ([name, where]: readonly [name: Procedure, where: string]) =>
    `follow \`quorate explain ${name}\` ${where}`,
  manual: ([page, section]: readonly [page: `${string}.md`, section: string]) =>
    `follow "${section}" in docs/${page}`,
};

export const STEPS = { ...COMMANDS, ...CURES, ...RETURNS, ...PROCESSES, ...DECISIONS };

/** A fact. It begins with its subject, so it is not an instruction. */
export type Statement =
  | `${
    | "the"
    | "a"
    | "they"
    | "that"
    | "this"
    | "these"
    | "it"
    | "its"
    | "no"
    | "each"
    | "all"
    | "Quorate"} ${string}`
  | `\`${string}`;
