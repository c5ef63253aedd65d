/**
 * A config that is a folder: each `*.yaml` in it is a config of its own, with its own `ssh`, `nodes` and `lock`, and
 * only the services come together. So a file says all about its services, and a slip in one never holds up another's:
 * a file with an error takes no part in the run, the others do. But what it keeps stays its own: a file that would be in
 * its way without the slip is in its way with it, or else a typo would hand a living cluster to another file's members.
 *
 * Two things are no longer a file's own matter. Service names are what memory, journal and locks are kept by, so a name
 * stands in one file only; and two services that would break each other on a host do so whichever files name it. Where
 * two files disagree so, neither takes part: which of the two is meant is not for a program to guess, and the order of
 * their names would decide it by accident.
 *
 * @module
 */
import { isAbsolute, join } from "node:path";
import type { ConfigFormat } from "./format.ts";
import type { Config, NodeConfig, OwnFiles, ServiceConfig } from "./config.ts";
import { hostsOf, pairsOnNodes } from "./shared_ports_and_paths.ts";
import { candidates, type Loaded, loadFile, notFound, reasonOf, type Wanted, without } from "./find_file.ts";
import { limited, type Said } from "./source_positions.ts";

interface LoadedConfigs {
  /** The file or the folder, as it was found. */
  readonly path: string;
  /** In the order of their names; one, unless it is a folder. */
  readonly files: readonly Loaded[];
}

/** Finds and reads the config, a file or a folder of them. What goes wrong is a problem, never thrown. */
export async function loadConfigs(
  wanted: Wanted,
  format: ConfigFormat,
  ownFiles?: () => Promise<OwnFiles>,
): Promise<LoadedConfigs> {
  for (const place of candidates(wanted)) {
    const { path } = place;
    const names = await filesIn(isAbsolute(path) ? path : join(wanted.cwd, path));
    if (names === undefined) {
      const loaded = await loadFile(place, wanted.cwd, format, ownFiles);
      if (loaded !== undefined) return { path, files: [loaded] };
      continue;
    }
    if (typeof names === "string") {
      return { path, files: [without(path, { message: `cannot read the folder: ${names}` })] };
    }
    if (names.length === 0) return { path, files: [without(path, EMPTY)] };
    const files: Loaded[] = [];
    // One after the other: what is wrong with a playbook is told by the one that is being loaded.
    for (const name of names) {
      const file = { path: join(path, name), named: "folder" } as const;
      files.push(await loadFile(file, wanted.cwd, format, ownFiles) ?? notFound(wanted));
    }
    return { path, files: together(files) };
  }
  return { path: "quorate.yaml", files: [notFound(wanted)] };
}

const EMPTY = {
  message: "there is no config in this folder",
  expected: "files whose names end in .yaml or .yml",
};

/** The names of a folder's configs, sorted; undefined where it is no folder, or why it cannot be read. */
async function filesIn(path: string): Promise<readonly string[] | string | undefined> {
  try {
    if (!(await Deno.stat(path)).isDirectory) return undefined;
  } catch {
    return undefined; // who reads it as a file says what is wrong with it
  }
  try {
    const names = (await Array.fromAsync(Deno.readDir(path))).map((entry) => entry.name);
    return names.filter((name) => /^[^.].*\.ya?ml$/.test(name)).sort();
  } catch (error) {
    return reasonOf(error);
  }
}

/** What files say against each other; those that do lose their config. */
export function together(files: readonly Loaded[]): readonly Loaded[] {
  const problems = new Map<Loaded, Parameters<NonNullable<Loaded["problemAt"]>>[]>();
  const add = (file: Loaded, name: string, said: Said): void => {
    if (file.problemAt !== undefined) append(problems, file, [["services", name], said, "key"]);
  };

  const byName = new Map<string, Loaded[]>();
  for (const file of files) for (const { name } of claimsOf(file)?.services ?? []) append(byName, name, file);
  for (const [name, twice] of byName) {
    for (const file of twice.length > 1 ? twice : []) {
      const others = twice.slice(0, 4).filter((other) => other !== file).slice(0, 3).map(({ path }) => path);
      add(file, name, {
        message: `the service ${name} is also defined in ${others.join(", ")}${
          twice.length > 4 ? ", …" : ""
        }`,
        expected: "a unique name: state, journal and locks are stored under the service name",
      });
    }
  }

  const once = (name: string): Loaded | undefined =>
    byName.get(name)?.length === 1 ? byName.get(name)?.[0] : undefined;
  for (
    const { services: [a, b], finding } of files.length > 1 ? pairsOnNodes(files.flatMap(onMachines)) : []
  ) {
    const [first, second] = [once(a), once(b)];
    if (first === undefined || second === undefined || first === second) continue;
    add(first, a, { ...finding.said, hint: `the other one is in ${second.path}` });
    add(second, b, { ...finding.said, hint: `the other one is in ${first.path}` });
  }

  const named = new Map<string, Loaded>();
  for (const torn of files.length > 1 ? files.filter((file) => claimsOf(file) === undefined) : []) {
    for (const host of hostsIn(torn.text)) if (!named.has(host)) named.set(host, torn);
  }
  for (const file of files) {
    for (const { name, members } of file.config?.services ?? []) {
      const tornWith = (host: string): Loaded | undefined => named.get(host.toLowerCase().replace(/%.*/, ""));
      const shared = members.find(({ host }) => tornWith(host) !== undefined);
      if (shared === undefined) continue;
      add(file, name, {
        message: `${
          tornWith(shared.host)?.path
        } also names ${shared.host}, but that file has errors, so its services on that host are unknown`,
        expected: "that file without its errors",
      });
    }
  }
  return files.map((file) => {
    const { path, text, problemAt } = file;
    const more = problems.get(file);
    return more === undefined || problemAt === undefined
      ? file
      : { path, text, problems: [...file.problems, ...limited(more, (at) => problemAt(...at))] };
  });
}

function append<K, V>(lists: Map<K, V[]>, key: K, value: V): void {
  const list = lists.get(key);
  if (list === undefined) lists.set(key, [value]);
  else list.push(value);
}

/** An IPv6 address has at most this many parts between colons. */
const IPV6_PARTS = 9;

/** Every word of a text that could be a host, in lower case. An address may be glued to its key or port by a colon. */
function* hostsIn(text: string): Generator<string> {
  for (const [word] of text.toLowerCase().matchAll(/[\w.:-]+/g)) {
    const parts = word.split(":");
    for (let from = 0; from < parts.length; from++) {
      for (let to = from + 1; to <= Math.min(parts.length, from + IPV6_PARTS); to++) {
        yield parts.slice(from, to).join(":");
      }
    }
  }
}

/** What a file keeps, or would keep without its errors. */
const claimsOf = (file: Loaded): Config | undefined => file.config ?? file.claims;

/** The services of a file, their members named by the machine, whatever the file calls it. */
function onMachines(file: Loaded): readonly ServiceConfig[] {
  const { nodes = [], services = [] } = claimsOf(file) ?? {};
  const machines = new Map(nodes.map((node) => [node.name, loginOf(node)]));
  return services.map((service) => ({
    ...service,
    spares: [],
    members: hostsOf(service).map((m) => ({ ...m, name: machines.get(m.name) ?? m.name })),
  }));
}
/** Where SSH goes. */
const loginOf = ({ host, ssh }: NodeConfig): string =>
  ssh.port === undefined || ssh.port === 22 ? host.toLowerCase() : `${host.toLowerCase()} port ${ssh.port}`;
