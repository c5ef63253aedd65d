/**
 * Turns the answers of a host into its facts.
 *
 * @module
 */
import { duration } from "../../model/duration.ts";
import { bytes } from "../../report/format.ts";
import { type Fact, type HostState, INSTALLED_VERSION, type Topic } from "./fact.ts";
import { certificateFacts, diskFacts, fileFacts, statsOf } from "./file_facts.ts";
import { type Gathered, propertiesOf, sectionsOf, startedMsOf } from "./gather.ts";
import { networkFacts } from "./network_facts.ts";
import { holderFacts } from "./processes.ts";
import type { Secrets } from "./secrets.ts";
import {
  dependencyFacts,
  environmentFacts,
  processFacts,
  serviceFacts,
  settingFacts,
  unitFacts,
} from "./unit_facts.ts";

/** The answers that each topic needs. A fact is "not set" only on a host that has given them. */
const NEEDS: Readonly<Partial<Record<Topic, readonly string[]>>> = {
  unit: ["definition"],
  setting: ["settings"],
  holder: ["holders"],
  route: ["network"],
  link: ["network"],
  host: ["network"],
  filter: ["filters"],
  file: ["files"],
  process: ["process"],
  environment: ["environment"],
  service: ["services"],
};
/** An empty answer to these means that the host could not read them. */
const NEVER_EMPTY = ["process", "environment", "services"];

export function hostStateOf(host: Gathered, secrets: Secrets): HostState {
  const written = new Map(statsOf(host, "named").map(({ path, writtenMs }) => [path, writtenMs]));
  const all = [
    ...unitFacts(host, secrets),
    ...settingFacts(host, secrets),
    ...processFacts(host, secrets),
    ...environmentFacts(host, secrets),
    ...serviceFacts(host),
    ...dependencyFacts(host),
    ...fileFacts(host),
    ...diskFacts(host),
    ...certificateFacts(host),
    ...networkFacts(host),
    ...systemFacts(host),
    ...holderFacts(host, secrets),
  ].map((fact) => {
    const changedMs = written.get(fact.source ?? "");
    return changedMs === undefined ? fact : { ...fact, changedMs };
  });
  const { node, asks } = host;
  // A masked or missing unit lacks all its directives and flags, and its LoadState says so once.
  const isUnloaded = /^LoadState=(masked|not-found)$/m.test(asks.state?.out ?? "");
  const isRead = (part: string) =>
    asks[part]?.code === 0 && (!NEVER_EMPTY.includes(part) || asks[part].out !== "") &&
    !(isUnloaded && (part === "definition" || part === "settings"));
  return {
    node: node.name,
    startedMs: startedMsOf(host),
    ownNames: ownNamesOf(host),
    topics: Object.entries(NEEDS).filter(([, parts]) => parts.every(isRead)).map(([topic]) => topic),
    // Of two assignments, the last one counts.
    facts: [
      ...new Map(
        all.filter(({ topic }) => !isUnloaded || topic !== "limit").map((
          fact,
        ) => [`${fact.topic} ${fact.name}`, fact]),
      ).values(),
    ],
  };
}

export function ownNamesOf({ node, asks }: Gathered): readonly string[] {
  const hostname = asks.hostname?.out.trim() ?? "";
  const resolved = asks.names?.out.split("\n").find((line) => line.startsWith(`${node.address}|`))?.split(
    "|",
  )[1];
  const names = [
    node.name,
    node.host,
    node.address,
    hostname,
    hostname.split(".")[0],
    ...resolved?.split(" ") ?? [],
  ];
  return [...new Set(names.flatMap((name) => name || []))];
}

/** A round trip over SSH makes smaller offsets uncertain. */
const CLOCK_MS = 2_000;
const SCARCE_MEMORY = 0.03;
const STALLED_PERCENT = 60;

function systemFacts({ asks, facts: { clockOffsetMs, installed } }: Gathered): readonly Fact[] {
  const sections = sectionsOf(asks, "system");
  const load = sections.get("load")?.join("\n") ?? "";
  const fact = (topic: Topic, name: string, value: string, shown = value): Fact => ({
    topic,
    name,
    value,
    isOptional: true,
    ...shown !== value && { shown },
  });
  const listed = (section: string) => Object.entries(propertiesOf(sections.get(section) ?? []));
  const [total = 0, available = 0] = [...load.matchAll(/^Mem\w+: +(\d+)/gm)].map(([, kib]) =>
    Number(kib) * 1024
  );
  const offset = clockOffsetMs ?? 0;
  const side = offset > 0 ? "ahead" : "behind";
  return [
    ...listed("host").map(([name, value]) =>
      name.startsWith("account ")
        ? {
          ...fact(
            "account",
            name.slice("account ".length),
            value === "missing" ? value : `in the groups ${value}`,
          ),
          ...value === "missing" && { isAbnormal: true as const },
        }
        : fact("host", name, value)
    ),
    ...listed("sysctl").map(([name, value]) => fact("sysctl", name, value.replaceAll(/\s+/g, " "))),
    ...installed === undefined ? [] : [fact("content", INSTALLED_VERSION, installed)],
    ...clockOffsetMs === undefined ? [] : [
      Math.abs(offset) < CLOCK_MS
        ? fact("clock", "the time", "that of the management node")
        : fact("clock", "the time", side, `${duration(Math.abs(offset))} ${side}`),
    ],
    ...total === 0 ? [] : [
      fact(
        "host",
        "available memory",
        available < SCARCE_MEMORY * total ? "scarce" : "sufficient",
        bytes(available),
      ),
    ],
    ...[...load.matchAll(/pressure\/(\w+):some avg10=\S+ avg60=([\d.]+)/g)].map(([, resource, percent]) =>
      fact(
        "host",
        `${resource} pressure`,
        Number(percent) > STALLED_PERCENT ? "high" : "normal",
        `${percent}%`,
      )
    ),
  ];
}
