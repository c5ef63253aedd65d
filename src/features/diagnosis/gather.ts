/**
 * Asks one host for the classes of facts in gather.sh.
 *
 * @module
 */
import { askOn } from "../../engine/view/node_checks.ts";
import type { ServiceRun } from "../../engine/outside.ts";
import type { HostNode, NodeFacts } from "../../model/facts/node.ts";
import { placedOn } from "../../playbook/contract/placement.ts";
import type { Asks } from "../../playbook/contract/plugin.ts";
import { quote, terse } from "../../playbook/dsl/render.ts";
import functions from "./gather.sh" with { type: "text" };
import publish from "./publish.sh" with { type: "text" };
import { inTime, LIMIT_MS } from "./time_limit.ts";

/** The parts that describe a host's state. Recording a healthy state needs only these. */
export const STATE_PARTS = [
  "files",
  "checksums",
  "disks",
  "certificates",
  "network",
  "names",
  "filters",
  "system",
  "process",
  "dependencies",
  "environment",
  "services",
] as const;
/** The parts for a diagnosis: the host's state, and also what has happened on it. */
export const ALL_PARTS = [...STATE_PARTS, "holders", "logs", "packages"] as const;
type Part = typeof ALL_PARTS[number];

/** The part of the time limit that is reserved for the host to send its results. */
const SENDING_MS = 2_500;

/**
 * The answers of one host. The host has masked the secrets that it can recognize. Other secrets may remain, so these
 * answers must not leave this folder's code unmasked.
 */
export interface Gathered {
  readonly node: HostNode;
  readonly facts: NodeFacts;
  readonly asks: Asks;
  readonly unit: string;
  readonly dataDir: string;
  readonly logDir?: string | undefined;
  readonly pid: string | undefined;
  /** The addresses of the other members. */
  readonly others?: readonly string[];
  /** The host's own clock, in milliseconds since 1970. */
  readonly nowMs: number;
}

/**
 * Gathers the facts of one host. `paths` lists further files to examine, such as those that the member used while it
 * ran. A slow host answers with the parts that it has completed. Undefined if it gives no answer within `limitMs`.
 */
export async function gather(
  { service, target, outside }: ServiceRun,
  node: HostNode,
  facts: NodeFacts,
  parts: readonly Part[],
  paths: readonly string[] = [],
  limitMs = LIMIT_MS,
): Promise<Gathered | undefined> {
  const { unit, dataDir, logDir, supervisor, certificates } = placedOn(service, node);
  const pid = /^\d+(?=@)/.exec(facts.activity?.run ?? "")?.[0];
  const hosts = new Set([...target.desired, node].map(({ address }) => address).concat("localhost"));
  const leaves = certificates?.leaves.flatMap(({ cert, key, ca }) => [cert, key, ca]) ?? [];
  const ports = service.ports?.(node) ?? [];
  const variables = {
    own_pid: pid ?? "",
    has_unit: supervisor?.capabilities.systemdUnit === false ? "" : "yes",
    log_dir: logDir ?? "",
    ports: ports.map(({ port }) => port).join(" "),
    hosts: [...hosts].join(" "),
    named: [...new Set([...leaves, ...paths])].filter((path) => /^\/[\w.@+/-]+$/.test(path)).join(" "),
    // Only a diagnosis compares the secrets of hosts. The daily record does not.
    compare: parts.includes("logs") ? "1" : "",
    public: [service.name, ...target.nodes.flatMap(({ name, host, address }) => [name, host, address])].join(
      " ",
    ),
    budget: String(Math.floor((limitMs - SENDING_MS) / 1000)),
  };
  const text = `${terse(functions + publish)}export LC_ALL=C
${Object.entries(variables).map(([name, value]) => `${name}=${quote(value)}`).join(" ")}
ask now 0 date +%s
ask hostname 0 cat /proc/sys/kernel/hostname
read -r own_name <hostname.out && public="$public $own_name \${own_name%%.*}"
mkdir .unmasked && cd .unmasked || exit
diagnosis_definition
diagnosis_run 2 settings
diagnosis_run 1 ${parts.join(" ")}
diagnosis_publish ${parts.join(" ")}
`;
  const asks = await inTime(askOn(outside.fleet, service, node, text, limitMs), limitMs);
  const nowMs = Number(asks?.now?.out) * 1000;
  if (asks === undefined || !(nowMs > 0)) return undefined;
  const others = target.desired.map(({ address }) => address).filter((address) => address !== node.address);
  return { node, facts, asks, unit, dataDir, logDir, pid, others, nowMs };
}

/** When the running process started, by the host's clock. The estimate may be a little late, but is never early. */
export const startedMsOf = ({ facts: { activity }, nowMs }: Gathered): number | undefined =>
  activity?.ageMs === undefined ? undefined : nowMs + 1000 - activity.ageMs;

export const linesOf = (text = ""): readonly string[] =>
  text.split(/\r?\n/).filter((line) => line.trim() !== "");

/** Splits an answer into sections, each of which begins with a line `@@ NAME`. */
export const sectionsOf = (asks: Asks, part: Part | "settings"): ReadonlyMap<string, readonly string[]> =>
  new Map(
    (asks[part]?.out ?? "").split(/^@@ /m).slice(1).map((section) => {
      const [name = "", ...lines] = linesOf(section);
      return [name, lines];
    }),
  );

/** Parses `NAME=VALUE` lines, as `systemctl show` prints them. */
export const propertiesOf = (lines: readonly string[]): Readonly<Record<string, string>> =>
  Object.fromEntries(
    lines.flatMap((line) => {
      const at = line.indexOf("=");
      return at < 1 ? [] : [[line.slice(0, at).trim(), line.slice(at + 1).trim()]];
    }),
  );
