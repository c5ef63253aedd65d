/**
 * Puts a difference between hosts into words.
 *
 * @module
 */
import { HIDDEN } from "../../model/text/scrub.ts";
import { isSame, type Side, type Sides } from "./counterparts.ts";
import { type Fact, MISSING, type Topic } from "./fact.ts";
import type { Signs } from "./signs.ts";

/**
 * Describes a difference. `text` has all comparisons, and `brief` only the one that fits on a first screen. `similar`
 * names other facts with the same difference.
 */
export function differenceText(
  sides: Sides,
  signs: Signs,
  isOutage: boolean,
  similar: readonly string[],
): { readonly brief: string; readonly text: string } {
  const { about, own: { fact } } = sides;
  const value = valueText(about, fact);
  const statement = statementOf(about, value, signs, similar);
  const checksum = isChecksum(about) && value !== HIDDEN ? `: ${value}` : "";
  const source = fact?.source === undefined ? "" : ` in ${fact.source}`;
  const user = serviceUserText(sides);
  return {
    brief: statement + source + inParentheses([user ?? contrastOf(sides, signs)]),
    text: statement + checksum + source + inParentheses([...comparisonsOf(sides, signs, isOutage), user]),
  };
}

function inParentheses(remarks: readonly (string | undefined)[]): string {
  const given = remarks.filter((remark) => remark !== undefined);
  return given.length === 0 ? "" : ` (${given.join("; ")})`;
}

const MOST_NAMED = 8;

function statementOf(about: Fact, value: string, { isOutlier }: Signs, similar: readonly string[]): string {
  const { topic, name } = about;
  if (isChecksum(about)) return `${name} ${isOutlier || value !== HIDDEN ? "has" : "may have"} other content`;
  const isWholeLine = about.value === "" && topic !== "setting" && topic !== "unit";
  const subject = LABELS[topic] + (isWholeLine ? `"${name}"` : name);
  if (similar.length === 0) return `${subject} is ${value}`;
  // Name all of the missing settings, because any one of them may be the cause.
  if (topic === "setting" && similar.length <= MOST_NAMED) {
    return `${subject}, ${similar.join(", ")} are ${value}`;
  }
  return `${subject} and ${similar.length} more are ${value}`;
}

const namesOf = (peers: readonly Side[]): string => peers.map(({ host }) => host.node).join(", ");

/** The value that the peers agree on. Undefined if it is a masked secret that looks the same as this host's. */
function usualValue({ about, own, peers }: Sides): string | undefined {
  const [peer] = peers;
  if (peer === undefined || (own.fact?.isSecret && peer.fact?.shown === own.fact.shown)) return undefined;
  // If each peer's value contains its own name, show a placeholder instead of one peer's name.
  const isLiteral = peers.every((one) => one.fact?.value === peer.fact?.value);
  return isLiteral ? valueText(about, peer.fact) : peer.host.neutral(valueText(about, peer.fact));
}

function comparisonsOf(sides: Sides, signs: Signs, isOutage: boolean): readonly (string | undefined)[] {
  const { about, own, peers, before } = sides;
  const names = namesOf(peers);
  const past = pastText(sides, signs);
  if (!signs.isOutlier) {
    const isShared = !isOutage && peers.length > 0 && peers.every((one) => isSame(one, own));
    return isShared ? [`the same on ${names}`, past] : [past];
  }
  const usual = usualValue(sides);
  const caveat = isOutage ? `${names} ${peers.length === 1 ? "is" : "are"} also unhealthy` : undefined;
  if (usual === undefined) return [`differs from ${names}`, past, caveat];
  const wasUsual = signs.isChanged && !signs.isRewritten && valueText(about, before?.fact) === usual;
  return wasUsual
    ? [`${names}, and when last healthy: ${usual}`, caveat]
    : [`${names}: ${usual}`, past, caveat];
}

function pastText({ about, own, before }: Sides, signs: Signs): string | undefined {
  if (signs.isRewritten) return "written since it was last healthy";
  if (signs.isChanged) return `when last healthy: ${valueText(about, before?.fact)}`;
  return signs.hasWorkedBefore && !own.fact?.isSecret ? "the same when last healthy" : undefined;
}

const isChecksum = ({ topic, name }: Fact): boolean => topic === "content" && name.startsWith("/");

function contrastOf(sides: Sides, signs: Signs): string | undefined {
  const { about, own, peers } = sides;
  if (signs.isAbnormal || about.topic === "holder" || own.fact?.value === MISSING) return undefined;
  if (!signs.isOutlier) {
    return isChecksum(about) ? "written since it was last healthy" : pastText(sides, signs);
  }
  const usual = isChecksum(about) ? undefined : usualValue(sides);
  return usual === undefined ? `differs from ${namesOf(peers)}` : `${namesOf(peers)}: ${usual}`;
}

/** Names the service's user if it owns the file on other hosts, but not on this one. */
function serviceUserText({ own, peers, before }: Sides): string | undefined {
  const user = own.host.byKey.get("unit User")?.value;
  const owner = own.fact?.owner;
  if (user === undefined || owner === undefined || owner === user) return undefined;
  return [...peers, before].some((side) => side?.fact?.owner === user)
    ? `the service runs as ${user}`
    : undefined;
}

export function valueText(about: Fact, fact: Fact | undefined): string {
  if (fact !== undefined) return fact.shown ?? (fact.value || "present");
  if (about.topic === "holder") return "no other process";
  if (about.topic === "service") return "not active";
  return about.value === "" ? "absent" : "not set";
}

const LABELS: Readonly<Record<Topic, string>> = {
  holder: "",
  unit: "unit setting ",
  route: "route ",
  filter: "packet filter rule ",
  disk: "",
  certificate: "certificate ",
  name: "the name ",
  dependency: "the dependency ",
  setting: "setting ",
  link: "network: ",
  account: "the user ",
  file: "",
  content: "",
  clock: "",
  process: "the process's ",
  limit: "unit setting ",
  sysctl: "sysctl ",
  host: "",
  environment: "in systemd's global environment, ",
  service: "the unit ",
};
