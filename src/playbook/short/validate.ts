/**
 * Rejects a short form that cannot work. A custom plugin may be loaded without a compiler.
 *
 * @module
 */
import { nearest } from "../../model/advice/did_you_mean.ts";
import { DURATION } from "../../model/text/duration.ts";
import type { FirstStart, RaftData, Spec } from "./spec.ts";

type Kind = "string" | "number" | "boolean" | "object" | "function" | "command" | "dataCommand" | "RegExp";
/** A question mark makes a field optional. */
type Fields<T> = Readonly<Record<keyof T, Kind | `${Kind}?`>>;

// deno-fmt-ignore
const SERVICE: Fields<Spec> = {
  name: "string", process: "string", unit: "string", port: "number", url: "function?", data: "object",
  options: "object?", programs: "object?", envFile: "string?", hasClusterId: "boolean?", idOf: "function?",
  createsTogether: "boolean?", status: "function", parse: "function", quorumRead: "function?", create: "function",
  join: "function", remove: "function", leave: "function?", register: "function?", promote: "function?",
  transfer: "function?", backup: "function?", backupOffline: "function?", restore: "function?",
  restoreServer: "function?", restoredClusterId: "function?", writeProbe: "function?", login: "object?",
  timeouts: "object?", override: "object?", peerSettings: "function?",
};
// deno-fmt-ignore
const DATA: Fields<RaftData> = {
  dir: "string", file: "string", sharesDir: "boolean?", clusterId: "dataCommand?", memberId: "dataCommand?",
  logEnd: "dataCommand?", needsCopy: "boolean?",
};
// deno-fmt-ignore
const OVERRIDE: Fields<NonNullable<Spec["override"]>> = {
  operations: "function?", describe: "function?", playbook: "function?", adopt: "function?",
};
// deno-fmt-ignore
const FIRST_START: Fields<FirstStart> = {
  env: "object?", files: "object?", beforeStart: "command?", afterStart: "command?",
};
const LOGIN: Fields<NonNullable<Spec["login"]>> = { refused: "RegExp?", option: "string?" };
const TIMEOUTS: Fields<NonNullable<Spec["timeouts"]>> = {
  status: "string?",
  logEnd: "string?",
  copy: "string?",
};

const KIND_TEXTS: Readonly<Record<string, string>> = {
  command: "a command: sh`…`",
  dataCommand: "a command: sh`…`, or a function that returns one",
  object: "an object",
};

/** The kernel cuts the name of a process to this length. */
const COMM_LENGTH = 15;

export function kindOf(value: unknown): string {
  if (value === null) return "null";
  if (value instanceof RegExp) return "RegExp";
  return typeof value === "object" && "sh" in value ? "command" : typeof value;
}

function demand(holds: unknown, message: string): void {
  if (!holds) throw new TypeError(message);
}

function checkFields(owner: string, value: object, fields: Readonly<Record<string, string>>): void {
  const given = new Map<string, unknown>(Object.entries(value));
  const names = Object.keys(fields);
  const unknown = [...given.keys()].find((name) => !names.includes(name));
  if (unknown !== undefined) {
    const near = nearest(unknown, names);
    const help = near === undefined ? `; its fields are ${names.join(", ")}` : `, did you mean ${near}?`;
    throw new TypeError(`${owner} has no field ${unknown}${help}`);
  }
  for (const [name, kind] of Object.entries(fields)) {
    if (kind.endsWith("?") && given.get(name) === undefined) continue;
    const expected = kind.replace("?", "");
    const text = KIND_TEXTS[expected] ?? `a ${expected}`;
    const accepted = expected === "dataCommand" ? ["command", "function"] : [expected];
    demand(accepted.includes(kindOf(given.get(name))), `\`${name}\` of ${owner} must be ${text}`);
  }
}

/** Throws TypeError for the first mistake. */
export function validateSpec(spec: Spec): void {
  checkFields("raftService", spec, SERVICE);
  checkFields("data", spec.data, DATA);
  checkFields("override", spec.override ?? {}, OVERRIDE);
  checkFields("login", spec.login ?? {}, LOGIN);
  checkFields("timeouts", spec.timeouts ?? {}, TIMEOUTS);
  for (const [name, text] of Object.entries(spec.timeouts ?? {})) {
    demand(DURATION.test(text), `\`timeouts.${name}\` must be a duration such as 10s or 2m`);
  }
  const loginOption = spec.login?.option;
  demand(
    loginOption === undefined || spec.options?.[loginOption],
    "`login.option` must name one of `options`",
  );
  const { data, process: comm, register, promote, restore } = spec;
  demand(
    comm.length <= COMM_LENGTH && !comm.includes("/"),
    `\`process\` must be the name in /proc/PID/comm, which has no path and at most ${COMM_LENGTH} characters`,
  );
  demand(spec.unit.endsWith(".service"), "`unit` must end in .service");
  demand(data.dir.startsWith("/"), "`data.dir` must be an absolute path");
  demand(
    data.file.split("/").every((part) => /^[\w.*@+-]+$/.test(part) && !/^\.\.?$/.test(part)),
    "`data.file` must be a path inside `data.dir`, such as raft.db or wal/*.log",
  );
  demand(
    !data.sharesDir || !/[*/]/.test(data.file),
    "with `data.sharesDir`, `data.file` must be one plain name",
  );
  const taken = ["unit", "dataDir", "port"].find((name) => name in (spec.options ?? {}));
  demand(taken === undefined, `every plugin has the option ${taken} already: remove it from \`options\``);
  demand(
    !register || promote,
    "`register` adds a learner, so it needs `promote`. A command that adds a voter belongs in `afterStart` of `join`",
  );
  demand(!restore || spec.backup, "`restore` needs `backup`");
  demand(!spec.restoreServer || restore, "`restoreServer` needs `restore`");
  demand(!spec.restoredClusterId || restore, "`restoredClusterId` needs `restore`");
  // A recovery records the new ids before the first start, so that an interrupted one can continue (S19).
  demand(
    !restore || data.clusterId || spec.restoredClusterId || spec.hasClusterId === false,
    "`restore` needs the cluster id of data that has never been started: add `data.clusterId` or `restoredClusterId`, or set `hasClusterId: false`",
  );
  demand(
    !restore || data.memberId || spec.idOf,
    "`restore` needs the member id of data that has never been started: add `data.memberId` or `idOf`",
  );
}

/** The same for the result of `create`, `join` or `restore`. */
export function validateFirstStart(spec: Spec, name: string, start: FirstStart): void {
  demand(kindOf(start) === "object", `\`${name}\` must return sh\`…\`, or an object such as { env }`);
  checkFields(`the result of ${name}`, start, FIRST_START);
  demand(!start.env || spec.envFile, `\`${name}\` returns \`env\`, so the plugin needs \`envFile\``);
  demand(
    Object.keys(start.files ?? {}).every((path) => path.startsWith("/")),
    `the \`files\` of \`${name}\` must have absolute paths`,
  );
  demand(
    name !== "restore" || (start.beforeStart && !start.afterStart),
    "`restore` must create the data in `beforeStart`, and cannot have `afterStart`",
  );
}

export function validatePeerSettings(spec: Spec, settings: FirstStart): void {
  const message = "`peerSettings` must return { env } or { files }, and cannot run a command";
  demand(kindOf(settings) === "object" && !settings.beforeStart && !settings.afterStart, message);
  validateFirstStart(spec, "peerSettings", settings);
}
