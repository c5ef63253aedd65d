/**
 * Loads a folder of configs. Each `*.yaml` is a separate config, apart from the one with the shared keys. A file with an
 * error is left out of the run, and the others are used. The services and hosts of a broken file stay reserved, because
 * otherwise a typo could hand a running cluster to another file.
 *
 * Two rules span all files. A service name must be unique, because state, journal and locks are stored under it. And two
 * services must not use the same unit, port or directory on a host. If two files conflict, both are left out, because
 * Quorate cannot know which one is meant.
 *
 * @module
 */
import { isAbsolute, join } from "node:path";
import type { ConfigFormat } from "./format.ts";
import type { Config, NodeConfig, OwnFiles, ServiceConfig } from "./config.ts";
import { hostsOf, pairsOnNodes } from "./shared_ports_and_paths.ts";
import {
  candidates,
  type ConfigSearch,
  type Loaded,
  loadFile,
  loadSharedKeys,
  notFound,
  reasonOf,
  unusable,
} from "./find_file.ts";
import { SHARED_FILE } from "./shared_keys.ts";
import { limited, type Said } from "./source_positions.ts";

interface LoadedConfigs {
  /** The path at which the file or the folder was found. */
  readonly path: string;
  /** The config files, sorted by name. There is only one, unless the path is a folder. */
  readonly files: readonly Loaded[];
}

/** Finds and reads the config, which is a file or a folder of files. Errors are returned as problems, never thrown. */
export async function loadConfigs(
  wanted: ConfigSearch,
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
      return { path, files: [unusable(path, { message: `cannot read the folder: ${names}` })] };
    }
    const shared = await loadSharedKeys(path, wanted.cwd);
    const configs = names.filter((name) => name !== SHARED_FILE || shared === undefined);
    if (configs.length === 0) return { path, files: [unusable(path, EMPTY)] };
    const files: Loaded[] = [];
    // The files are loaded one at a time, because an error is attributed to the playbook that is being loaded.
    for (const name of configs) {
      const file = { path: join(path, name), named: "folder", shared } as const;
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

/** The sorted file names of a folder's configs. Undefined if the path is not a folder, and a reason if it is unreadable. */
async function filesIn(path: string): Promise<readonly string[] | string | undefined> {
  try {
    if (!(await Deno.stat(path)).isDirectory) return undefined;
  } catch {
    return undefined; // `loadFile` reports the error
  }
  try {
    const names = (await Array.fromAsync(Deno.readDir(path))).map((entry) => entry.name);
    return names.filter((name) => /^[^.].*\.ya?ml$/.test(name)).sort();
  } catch (error) {
    return reasonOf(error);
  }
}

/** An error at a service of one file, which another file causes. */
interface FileConflict {
  readonly file: Loaded;
  readonly service: string;
  readonly said: Said;
}

/** Adds the conflicts between the files to their problems. A file with a conflict loses its config. */
export function together(files: readonly Loaded[]): readonly Loaded[] {
  if (files.length < 2) return files;
  const filesByService = new Map<string, Loaded[]>();
  for (const file of files) {
    for (const { name } of claimsOf(file)?.services ?? []) append(filesByService, name, file);
  }
  const conflicts = Map.groupBy(
    [
      ...duplicateNames(filesByService),
      ...sharedResources(files, filesByService),
      ...hostsOfUnreadableFiles(files),
    ],
    ({ file }) => file,
  );
  return files.map((file) => {
    const { path, text, shared, problemAt } = file;
    const own = conflicts.get(file);
    if (own === undefined || problemAt === undefined) return file;
    const errors = limited(own, ({ service, said }) => problemAt(["services", service], said, "key"));
    return { path, text, shared, problems: [...file.problems, ...errors] };
  });
}

type FilesByService = ReadonlyMap<string, readonly Loaded[]>;

function* duplicateNames(filesByService: FilesByService): Generator<FileConflict> {
  const expected = "a unique name: state, journal and locks are stored under the service name";
  for (const [service, files] of filesByService) {
    if (files.length < 2) continue;
    const ellipsis = files.length > 4 ? ", …" : "";
    for (const file of files) {
      const others = files.slice(0, 4).filter((other) => other !== file).slice(0, 3).map(({ path }) => path);
      const message = `the service ${service} is also defined in ${others.join(", ")}${ellipsis}`;
      yield { file, service, said: { message, expected } };
    }
  }
}

/** Services of different files that use the same unit, port or directory on a host. */
function* sharedResources(files: readonly Loaded[], filesByService: FilesByService): Generator<FileConflict> {
  const onlyFileOf = (service: string): Loaded | undefined => {
    const defining = filesByService.get(service);
    return defining?.length === 1 ? defining[0] : undefined;
  };
  for (const { services, finding: { said } } of pairsOnNodes(files.flatMap(onMachines))) {
    const [first, second] = services.map(onlyFileOf);
    if (first === undefined || second === undefined || first === second) continue;
    yield {
      file: first,
      service: services[0],
      said: { ...said, hint: `the other one is in ${second.path}` },
    };
    yield {
      file: second,
      service: services[1],
      said: { ...said, hint: `the other one is in ${first.path}` },
    };
  }
}

/** If the services of a file cannot be read, it may manage any host that occurs in its text. */
function* hostsOfUnreadableFiles(files: readonly Loaded[]): Generator<FileConflict> {
  const pathsByHost = new Map<string, string>();
  for (const { path, text } of files.filter((file) => claimsOf(file) === undefined)) {
    for (const host of hostsIn(text)) if (!pathsByHost.has(host)) pathsByHost.set(host, path);
  }
  // An IPv6 address may end with a zone, such as %eth0.
  const pathNaming = (host: string): string | undefined =>
    pathsByHost.get(host.toLowerCase().replace(/%.*/, ""));
  for (const file of files) {
    for (const { name, members } of (file.config ?? file.checkable)?.services ?? []) {
      const host = members.find((member) => pathNaming(member.host) !== undefined)?.host;
      if (host === undefined) continue;
      const path = pathNaming(host);
      const message =
        `${path} also names ${host}, but that file has errors, so its services on that host are unknown`;
      yield { file, service: name, said: { message, expected: "that file without its errors" } };
    }
  }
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

/** The nodes and services of a file, even if the file has errors. */
const claimsOf = (file: Loaded): Config | undefined => file.config ?? file.claims;

/** The services of a file, with each member named after its SSH destination, because files may name a host differently. */
function onMachines(file: Loaded): readonly ServiceConfig[] {
  const { nodes = [], services = [] } = claimsOf(file) ?? {};
  const machines = new Map(nodes.map((node) => [node.name, loginOf(node)]));
  return services.map((service) => ({
    ...service,
    spares: [],
    members: hostsOf(service).map((m) => ({ ...m, name: machines.get(m.name) ?? m.name })),
  }));
}
/** The SSH destination of a node. */
const loginOf = ({ host, ssh }: NodeConfig): string =>
  ssh.port === undefined || ssh.port === 22 ? host.toLowerCase() : `${host.toLowerCase()} port ${ssh.port}`;
