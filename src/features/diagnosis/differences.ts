/**
 * Compares a host with its peers and with its own last healthy state. It has no knowledge of particular faults or
 * services.
 *
 * A fact that also differs between the healthy peers is left out, unless it has changed on this host. If no peer is
 * healthy, the other members serve as peers, and are marked `also unhealthy`.
 *
 * @module
 */
import { type IndexedHost, indexHost, neutralKey, sideOf, type Sides } from "./counterparts.ts";
import { differenceText, valueText } from "./difference_text.ts";
import { type Fact, factKey, isoTime } from "./fact.ts";
import type { Ranked } from "./ranking.ts";
import {
  type ComparedHosts,
  isInconclusive,
  isWorthReporting,
  scoreOf,
  type Signs,
  signsOf,
} from "./signs.ts";

const MOST_PER_TOPIC = 5;
/**
 * The penalty for each further difference in one topic, which is less informative than the first difference in another
 * topic.
 */
const REPEAT_PENALTY = 4;

interface Difference extends Sides {
  readonly signs: Signs;
  readonly score: number;
}

/** One finding for each group of similar differences, and only the first few of each topic. */
export function differencesOf(comparison: ComparedHosts): readonly Ranked[] {
  const { isOutage = false } = comparison;
  const all = comparedFacts(comparison).flatMap((sides): readonly Difference[] => {
    const signs = signsOf(comparison, sides);
    if (!isWorthReporting(sides, signs, isOutage)) return [];
    return [{ ...sides, signs, score: scoreOf(sides, signs, isOutage) }];
  });
  const ranked = all.filter((difference) => !isImplied(difference, all) && !isAsConfigured(difference))
    .sort((a, b) => b.score - a.score || a.about.name.length - b.about.name.length);
  const findings = [...Map.groupBy(ranked, groupKey).values()].flatMap(([first, ...similar]) =>
    first === undefined ? [] : findingOf(comparison, first, similar)
  );
  return [...Map.groupBy(findings, ({ topic }) => topic)].flatMap(([topic, ofTopic]) =>
    firstFew(topic, ofTopic)
  );
}

/** The facts that the host has, and those that only its peers or its healthy state have. */
function comparedFacts(comparison: ComparedHosts): readonly Sides[] {
  const own = indexHost(comparison.own);
  const peers = comparison.peers.map(indexHost);
  const before = comparison.healthy && indexHost(comparison.healthy);
  const sidesOf = (about: Fact, origin: IndexedHost): Sides => ({
    about,
    own: { host: own, fact: origin === own ? about : undefined },
    peers: peers.flatMap((peer) => sideOf(peer, about, origin) ?? []),
    before: before && sideOf(before, about, origin),
  });

  const lacking = new Map<string, Sides>();
  for (const origin of before ? [before, ...peers] : peers) {
    for (const fact of origin.facts) {
      const ownSide = sideOf(own, fact, origin);
      const isNotSet = ownSide !== undefined && ownSide.fact === undefined;
      if (isNotSet) lacking.set(neutralKey(fact, origin), sidesOf(fact, origin));
    }
  }
  return [...own.facts.map((fact) => sidesOf(fact, own)), ...lacking.values()];
}

/**
 * Whether this difference only follows from a changed setting, which also shows in the checksum of its file and in the
 * process that has read it.
 */
function isImplied({ about }: Difference, all: readonly Difference[]): boolean {
  const facts = all.map((difference) => difference.about);
  if (about.topic === "content") return facts.some(({ source }) => source === about.name);
  if (about.topic !== "process") return false;
  return facts.some(({ topic, name }) =>
    (topic === "setting" || topic === "environment") && name === about.name
  );
}

/**
 * Whether a flag or variable of the process equals what the host's files configure. The files are then compared
 * instead.
 */
function isAsConfigured({ about, own }: Difference): boolean {
  const isFlagOrVariable = about.topic === "process" && !/^[a-z]/.test(about.name);
  return isFlagOrVariable && own.host.byKey.get(`setting ${about.name}`)?.value === own.fact?.value;
}

/**
 * The key by which differences are grouped into one finding. One fault often gives many files, settings or routes the
 * same value.
 */
function groupKey({ about, own: { fact } }: Difference): string {
  const { topic } = about;
  const isMissingSetting = topic === "setting" && fact === undefined;
  const isRouteToPeer = topic === "route" && about.value !== "";
  const groupsByValue = topic === "file" || topic === "holder" || isMissingSetting || isRouteToPeer;
  return groupsByValue ? `${topic} ${fact?.owner ?? valueText(about, fact)}` : factKey(about);
}

function findingOf(
  comparison: ComparedHosts,
  difference: Difference,
  similar: readonly Difference[],
): Ranked {
  const { about, own: { fact }, signs, score } = difference;
  const similarNames = similar.map((other) => other.about.name);
  return {
    kind: "differs",
    topic: about.topic,
    about,
    ...differenceText(difference, signs, comparison.isOutage ?? false, similarNames),
    ...fact?.changedMs !== undefined && { time: isoTime(fact.changedMs) },
    score,
    isInconclusive: isInconclusive(comparison, difference, signs),
  };
}

function firstFew(topic: string, findings: readonly Ranked[]): readonly Ranked[] {
  const shown = findings.slice(0, MOST_PER_TOPIC).map((finding, index) => ({
    ...finding,
    score: finding.score - REPEAT_PENALTY * index,
  }));
  if (findings.length <= MOST_PER_TOPIC) return shown;
  const text = `${findings.length - MOST_PER_TOPIC} more differences of the class "${topic}"`;
  return [...shown, { kind: "differs", topic, text, score: -100 }];
}
