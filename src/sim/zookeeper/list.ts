/**
 * Parses and prints lists of servers, as they appear in the file beside zoo.cfg, in a reconfiguration, and in
 * `/zookeeper/config`.
 *
 * @module
 */
import type { RecordedMember } from "../../model/facts/node.ts";
import type { List } from "./zab.ts";

/** The key in a host's settings that stands for the file with the list of servers. */
export const SERVERS = "zoo.cfg.dynamic";

/** `server.3=10.0.0.3:2888:3888:participant;0.0.0.0:2181`. The simulator treats an observer as a learner. */
export function readServer(text: string): RecordedMember | undefined {
  // A line has no client port if that port takes only TLS.
  const [, id = "", address = "", role, port = "2181"] =
    /^server\.(\d+)=(.+?):(participant|observer)(?:;(?:.*:)?(\d+))?$/.exec(text) ?? [];
  if (role === undefined) return undefined;
  return {
    id,
    name: `server.${id}`,
    role: role === "participant" ? "voter" : "learner",
    peerUrls: [address],
    clientUrls: [`${address.replace(/:\d+:\d+$/, "")}:${port}`],
  };
}

export const readList = (text: string): List => text.split(/\s+/).flatMap((line) => readServer(line) ?? []);

export const writeServer = (member: RecordedMember): string =>
  `server.${member.id}=${member.peerUrls[0]}:${
    member.role === "voter" ? "participant" : "observer"
  };0.0.0.0:${/\d+$/.exec(member.clientUrls[0] ?? "")?.[0] ?? ""}`;

export const writeList = (list: List, version: number): string =>
  [...list.map(writeServer), ...(version === 0 ? [] : [`version=${version.toString(16)}`])].join("\n");

/** The version of the list in a file; 0 if the file has none. */
export const versionIn = (text: string): number =>
  parseInt(/^version=([0-9a-f]+)$/m.exec(text)?.[1] ?? "0", 16);

/** What an ensemble has written into `/quorate`: its name, the highest id that was given, and, if it is static, its servers. */
interface Note {
  readonly name: string;
  readonly highest: string;
  readonly list: List | undefined;
  /** How often `/quorate` was written. */
  readonly version: number;
}

/** Parses the note of a log entry. The text begins with the version. */
export function readNote(note: string | undefined): Note | undefined {
  const [, version = "0", name, highest = "", list = ""] =
    /^(?:(\d+)\|)?(\S+) (\d+)((?: server\.\S+)*)$/.exec(note ?? "") ?? [];
  if (name === undefined) return undefined;
  return { name, highest, list: list === "" ? undefined : readList(list), version: Number(version) };
}

/** The voters of a list as a check compares them. */
export const voterText = (list: List): string =>
  list.filter((member) => member.role === "voter").sort((one, other) => Number(one.id) - Number(other.id))
    .map((member) => `${member.id}=${member.peerUrls[0]}`).join(" ");
