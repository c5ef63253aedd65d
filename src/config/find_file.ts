/**
 * Finds and reads the config file.
 *
 * @module
 */
import { dirname, isAbsolute, join, resolve } from "node:path";
import type { ConfigFormat } from "./format.ts";
import { messageOf } from "../state/state_error.ts";
import type { ConfigProblem, OwnFiles } from "./config.ts";
import { readLimited, TOO_LARGE_HINT, TooLarge } from "./size_limit.ts";
import { type ConfigReading, type LoadedFiles, namedFiles, parseConfig } from "./read.ts";
import { parseSharedKeys, SHARED_FILE, type SharedKeys } from "./shared_keys.ts";

export interface ConfigSearch {
  /** `-c FILE`: no other place is searched. */
  readonly path?: string;
  /** Only QUORATE_CONFIG, XDG_CONFIG_HOME and HOME are read. */
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly cwd: string;
}

export interface Loaded extends ConfigReading {
  /** The path at which the file was found. */
  readonly path: string;
  /** The file's text, for rendering problems; empty where none could be read. */
  readonly text: string;
  /** The keys that the file shares with the others of its folder. */
  readonly shared?: SharedKeys | undefined;
}

/** A path at which the config may be. If it is `named`, a missing file is an error. */
interface Candidate {
  readonly path: string;
  readonly named?: "-c" | "$QUORATE_CONFIG" | "folder";
  /** For a file of a folder, whose shared keys are read only once. */
  readonly shared?: SharedKeys | undefined;
}

/** Where a config is looked for, in this order. */
export function candidates({ path, env }: Omit<ConfigSearch, "cwd">): readonly Candidate[] {
  if (path !== undefined) return [{ path, named: "-c" }];
  if (env.QUORATE_CONFIG) return [{ path: env.QUORATE_CONFIG, named: "$QUORATE_CONFIG" }];
  // The XDG specification: a relative path there is invalid and must be ignored.
  const xdg = env.XDG_CONFIG_HOME && isAbsolute(env.XDG_CONFIG_HOME)
    ? env.XDG_CONFIG_HOME
    : env.HOME && join(env.HOME, ".config");
  return [
    { path: "quorate.yaml" },
    ...(xdg ? [{ path: join(xdg, "quorate/quorate.yaml") }] : []),
    { path: "/etc/quorate/quorate.yaml" },
    { path: "/etc/quorate/conf.d" },
  ];
}

/**
 * Finds and reads a config that is a single file. Errors are returned as problems. `ownFiles` provides the loader of
 * custom plugins and playbooks, and is called only if the config names one.
 */
export async function loadConfig(
  wanted: ConfigSearch,
  format: ConfigFormat,
  ownFiles?: () => Promise<OwnFiles>,
): Promise<Loaded> {
  for (const place of candidates(wanted)) {
    const loaded = await loadFile(place, wanted.cwd, format, ownFiles);
    if (loaded !== undefined) return loaded;
  }
  return notFound(wanted);
}

/** Reads one config file. Undefined if the file is missing and was not named explicitly. */
export async function loadFile(
  { path, named, shared: ofFolder }: Candidate,
  cwd: string,
  format: ConfigFormat,
  ownFiles?: () => Promise<OwnFiles>,
): Promise<Loaded | undefined> {
  let bytes: Uint8Array;
  try {
    bytes = await readLimited(isAbsolute(path) ? path : join(cwd, path), {
      pipes: named !== undefined && named !== "folder",
    });
  } catch (error) {
    if (error instanceof Deno.errors.NotFound && named === undefined) return undefined;
    return unusable(path, {
      message: `cannot read the config: ${reasonOf(error)}`,
      hint: readHint(error, named),
    });
  }
  const { text, problem } = decode(bytes, path);
  if (problem !== undefined) return { path, text, problems: [problem] };
  // Finding custom files parses the text once more, so that is skipped unless the text may name one.
  const own = ownFiles !== undefined && text.includes(".ts")
    ? await loadOwn(text, path, cwd, ownFiles)
    : undefined;
  const shared = named === "folder" ? ofFolder : await loadSharedKeys(dirname(path), cwd);
  const reading = parseConfig(text, path, format, own, cwd, shared);
  const { services = [] } = reading.config ?? reading.checkable ?? {};
  for (const plugin of new Set(services.map((s) => s.plugin))) await plugin.load?.();
  return { path, text, shared, ...reading };
}

/** Reads the keys that the configs of a folder share. Undefined if it has none. */
export async function loadSharedKeys(folder: string, cwd: string): Promise<SharedKeys | undefined> {
  const path = join(folder, SHARED_FILE);
  const absolute = resolve(cwd, path);
  const entry = await Deno.lstat(absolute).catch(() => undefined);
  if (entry === undefined) return undefined;
  try {
    // In a folder such as /tmp, another user could name a command that Quorate would run.
    const isOpenToAll = (((await Deno.stat(dirname(absolute))).mode ?? 0) & 0o002) !== 0;
    if (isOpenToAll && entry.uid !== 0 && entry.uid !== Deno.uid()) {
      throw new Error("it belongs to another user, and every user can write to its folder");
    }
    const { text, problem } = decode(await readLimited(absolute), path);
    return problem === undefined ? parseSharedKeys(text, path) : { errors: [problem] };
  } catch (error) {
    return {
      errors: unusable(path, { message: `cannot read the shared keys: ${reasonOf(error)}` }).problems,
    };
  }
}

function readHint(error: unknown, named: Candidate["named"]): string | undefined {
  if (error instanceof TooLarge) return TOO_LARGE_HINT;
  if (named === "folder") {
    return "Quorate reads every .yaml and .yml file in this folder: correct the file, or move it elsewhere";
  }
  return named && `${named} names this file, so no other place was looked at`;
}

/** The result if no config exists. */
export const notFound = (wanted: ConfigSearch): Loaded =>
  unusable("quorate.yaml", {
    message: "no config was found",
    expected: `one of ${candidates(wanted).map((p) => p.path).join(", ")}, or -c FILE, or $QUORATE_CONFIG`,
    hint: "`quorate init` writes one to start with",
  });

async function loadOwn(
  text: string,
  path: string,
  cwd: string,
  ownFiles: () => Promise<OwnFiles>,
): Promise<LoadedFiles | undefined> {
  const named = namedFiles(text, path);
  if (named.plugins.length === 0 && named.playbooks.length === 0) return undefined;
  const files = await ownFiles();
  const folder = dirname(isAbsolute(path) ? path : join(cwd, path));
  const placed = (written: string) => isAbsolute(written) ? written : join(folder, written);
  const all = async <T>(list: readonly string[], load: (file: string) => Promise<T>) => {
    const loaded = new Map<string, T>();
    // The files are loaded one at a time, because an error is attributed to the file that is being loaded.
    for (const written of list) loaded.set(written, await load(placed(written)));
    return loaded;
  };
  return {
    plugins: await all(named.plugins, (file) => files.plugin(file)),
    playbooks: await all(named.playbooks, (file) => files.playbook(file)),
  };
}

/** The result for a file or folder that cannot be used at all. */
export const unusable = (
  path: string,
  said: Pick<ConfigProblem, "message" | "expected" | "hint">,
): Loaded => ({
  path,
  text: "",
  problems: [{ severity: "error", path, line: 0, column: 0, ...said }],
});

/** Why a file cannot be read, as a phrase. */
export function reasonOf(error: unknown): string {
  if (error instanceof Deno.errors.NotFound) return "there is no such file";
  if (error instanceof Deno.errors.PermissionDenied || error instanceof Deno.errors.NotCapable) {
    return "permission denied";
  }
  return error instanceof Deno.errors.IsADirectory ? "it is a directory" : messageOf(error);
}

/** Decodes UTF-8, and drops a byte order mark. */
export function decode(
  bytes: Uint8Array,
  path: string,
): { readonly text: string; readonly problem?: ConfigProblem } {
  try {
    return { text: new TextDecoder("utf-8", { fatal: true }).decode(bytes) };
  } catch {
    const said = { message: "the file is not UTF-8", hint: "save it as UTF-8, not as UTF-16 or Latin-1" };
    return { text: "", problem: { severity: "error", path, line: 0, column: 0, ...said } };
  }
}
