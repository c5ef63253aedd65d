/**
 * Turns the answers of a host into its facts.
 *
 * @module
 */
import { factKey, type HostState, type Topic } from "./fact.ts";
import { certificateFacts } from "./certificate_facts.ts";
import { diskFacts } from "./disk_facts.ts";
import { fileFacts, statsOf } from "./file_facts.ts";
import { type Gathered, startedMsOf } from "./gather.ts";
import { networkFacts } from "./network_facts.ts";
import { processFacts } from "./process_facts.ts";
import { settingFacts } from "./setting_facts.ts";
import { systemFacts } from "./system_facts.ts";
import { holderFacts } from "./processes.ts";
import type { Secrets } from "./secrets.ts";
import { dependencyFacts, environmentFacts, serviceFacts, unitFacts } from "./unit_facts.ts";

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
/** The answers that are never empty, unless the host could not read them. */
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
  // A masked or missing unit lacks all its directives and flags. Do not report each of them, because its LoadState
  // already says so.
  const isUnloaded = /^LoadState=(masked|not-found)$/m.test(asks.state?.out ?? "");
  const isRead = (part: string): boolean => {
    if (asks[part]?.code !== 0) return false;
    if (isUnloaded && (part === "definition" || part === "settings")) return false;
    return asks[part].out !== "" || !NEVER_EMPTY.includes(part);
  };
  const facts = all.filter(({ topic }) => !isUnloaded || topic !== "limit");
  // If a setting is assigned twice, the last assignment counts.
  const lastByKey = new Map(facts.map((fact) => [factKey(fact), fact]));
  return {
    node: node.name,
    startedMs: startedMsOf(host),
    ownNames: ownNamesOf(host),
    topics: Object.entries(NEEDS).filter(([, parts]) => parts.every(isRead)).map(([topic]) => topic),
    facts: [...lastByKey.values()],
  };
}

export function ownNamesOf({ node, asks }: Gathered): readonly string[] {
  const hostname = asks.hostname?.out.trim() ?? "";
  const [shortName] = hostname.split(".");
  const lookup = asks.names?.out.split("\n").find((line) => line.startsWith(`${node.address}|`));
  const addresses = lookup?.split("|")[1]?.split(" ") ?? [];
  const names = [node.name, node.host, node.address, hostname, shortName, ...addresses];
  return [...new Set(names.flatMap((name) => name || []))];
}
