/**
 * Reads a client's two address lists from the output of client_units.sh: the list for its next start, and the list of
 * its running process.
 *
 * @module
 */
import type { ProcessReading, StartList } from "../model/network/clients.ts";
import type { HostNode } from "../model/facts/node.ts";
import { canonicalIp, isLoopbackAddress } from "../playbook/formats/ip_address.ts";

const ARGUMENTS = "its arguments";
const ENVIRONMENT = "its environment";

/** Normalizes a host name or an IP address, so that hosts can be compared as strings. */
export const canonicalHost = (host: string): string => canonicalIp(host) ?? host.toLowerCase();

export const valuesIn = (text: string, key: string): readonly string[] =>
  text.split("\n").filter((line) => line.startsWith(`${key}=`)).map((line) => line.slice(key.length + 1));

interface Entry {
  readonly value: string;
  /** Where the entry was found: a file, the unit, or a part of the process. */
  readonly source: string;
}

const entriesIn = (text: string, key: string): readonly Entry[] =>
  valuesIn(text, key).map((line) => line.split("\t")).map(([value = "", source = ""]) => ({ value, source }));

const writtenIn = (text: string): readonly Entry[] =>
  entriesIn(text, "Host").filter(({ source }) => source !== ARGUMENTS && source !== ENVIRONMENT);

function hostsOf(entries: readonly Entry[], node: HostNode): readonly string[] {
  const hosts = entries.flatMap(({ value }) => value.split(" "))
    .map((host) => canonicalHost(isLoopbackAddress(host) ? node.address : host));
  return [...new Set(hosts)].sort();
}

/** The address list that the client will use at its next start. */
export function listIn(text: string, node: HostNode): StartList | undefined {
  const entries = writtenIn(text);
  if (entries.length === 0) return undefined;
  const files = entries.map(({ source }) => source.replace(/\p{Cc}/gu, "?"));
  return { origin: "read", hosts: hostsOf(entries, node), files: [...new Set(files)] };
}

/** The address list of the client's running process. Undefined if no process runs. */
export function processIn(text: string, node: HostNode): ProcessReading | undefined {
  const [id] = valuesIn(text, "Process");
  if (id === undefined) return undefined;
  const entries = entriesAtStart(text);
  return { id, hosts: entries.length === 0 ? undefined : hostsOf(entries, node) };
}

/**
 * The entries that the process started with. Its arguments override other settings. A file counts only if it has not
 * changed since the start.
 */
function entriesAtStart(text: string): readonly Entry[] {
  const entriesOf = (part: string) => entriesIn(text, "Host").filter(({ source }) => source === part);
  if (entriesOf(ARGUMENTS).length > 0) return entriesOf(ARGUMENTS);

  const startedSeconds = Number(valuesIn(text, "Started")[0]);
  const isUnchanged = ({ source }: Entry): boolean => {
    const times = entriesIn(text, "Changed").filter((time) => time.source === source);
    return times.length > 0 && times.every(({ value }) => Number(value) <= startedSeconds);
  };
  // Use the files that the process's own arguments name, because the unit may have been edited to name another file.
  const inNamedFiles = writtenIn(text).filter(({ source }) => valuesIn(text, "Argument").includes(source));
  const inEnvironment = entriesOf(ENVIRONMENT);
  const written = inNamedFiles.length + inEnvironment.length > 0 ? inNamedFiles : writtenIn(text);
  return written.every(isUnchanged) ? [...inEnvironment, ...written] : [];
}
