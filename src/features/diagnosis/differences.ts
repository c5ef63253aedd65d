/**
 * Compares a host with its peers and with its own last healthy state. It knows no fault, and no service.
 *
 * @module
 */
import {
  type Fact,
  factKey,
  type HostState,
  isoTime,
  MISSING,
  type Topic,
  WEIGHTS,
  withoutSecret,
} from "./fact.ts";
import { HIDDEN } from "../../model/scrub.ts";
import type { Ranked } from "./ranking.ts";
import type { HealthyState } from "./record.ts";

interface Comparison {
  readonly own: HostState;
  readonly peers: readonly HostState[];
  /** The peers are not healthy either, so what they have in common with this host proves nothing. */
  readonly isOutage?: boolean;
  readonly healthy?: HealthyState | undefined;
  /** The member's own errors. A difference that they name ranks higher. */
  readonly errors: string;
  readonly nowMs: number;
}

const SELF = "<own host>";
const RECENT_MS = 86_400_000;
const MOST_PER_TOPIC = 5;

/** A host's facts under names that are the same on all hosts. */
function indexOf(state: HostState) {
  const names = state.ownNames.toSorted((a, b) => b.length - a.length).map((name) => RegExp.escape(name));
  const pattern = new RegExp(`(?<![A-Za-z0-9])(${names.join("|")})(?![A-Za-z0-9])`, "g");
  const neutral = (text: string): string => names.length === 0 ? text : text.replaceAll(pattern, SELF);
  const exact = new Map(state.facts.map((fact) => [`${fact.topic} ${fact.name}`, fact]));
  const byNeutral = new Map(state.facts.map((fact) => [`${fact.topic} ${neutral(fact.name)}`, fact]));
  return { ...state, neutral, exact, byNeutral };
}
type Index = ReturnType<typeof indexOf>;

/** A fact on one host; `fact` is undefined if it is not set there. */
interface Side {
  readonly host: Index;
  readonly fact: Fact | undefined;
}

/** The counterpart of a fact of `from` on `host`. None if that host was not asked for it. */
function sideOf(host: Index, fact: Fact, from: Index): readonly Side[] {
  const { topic, name, isOptional } = fact;
  const exact = host.exact.get(`${topic} ${name}`);
  const neutral = host.byNeutral.get(`${topic} ${from.neutral(name)}`);
  // A path with a host's name is that host's own file. A name or a route is about the host that it names.
  const found = topic === "name" || topic === "route"
    ? exact
    : isOptional
    ? neutral ?? exact
    : exact ?? neutral;
  return found !== undefined || (!isOptional && host.topics.includes(topic)) ? [{ host, fact: found }] : [];
}

/** A list of all members is equal as it is, and a member's own address is equal without its host's names. */
const isSame = (a: Side, b: Side): boolean =>
  a.fact === undefined || b.fact === undefined ? a.fact === b.fact : a.fact.value === b.fact.value ||
    (a.fact.topic !== "name" && a.host.neutral(a.fact.value) === b.host.neutral(b.fact.value));

interface Difference {
  /** The host's own fact, or the one that it lacks. */
  readonly about: Fact;
  readonly fact: Fact | undefined;
  /** The peers agree with each other, and not with this host. */
  readonly isOdd: boolean;
  /** What it is compared with, such as `n1, n2: 1500`. */
  readonly others: readonly string[];
  /** The one comparison that a first screen has room for. */
  readonly contrast: string | undefined;
  readonly score: number;
  readonly isInconclusive: boolean;
}

export function differencesOf(comparison: Comparison): readonly Ranked[] {
  const own = indexOf(comparison.own);
  const peers = comparison.peers.map(indexOf);
  const before = comparison.healthy && indexOf(comparison.healthy);
  const lacking = [...before ? [before] : [], ...peers].flatMap((host) =>
    host.facts.filter((fact) => sideOf(own, fact, host).some((side) => side.fact === undefined))
      .map((about) =>
        [`${about.topic} ${host.neutral(about.name)}`, { about, from: host, fact: undefined }] as const
      )
  );
  const candidates = [
    ...own.facts.map((fact) => ({ about: fact, from: own, fact })),
    ...new Map(lacking).values(),
  ];
  const found = candidates.flatMap(({ about, from, fact }) =>
    judge(comparison, {
      about,
      own: { host: own, fact },
      peers: peers.flatMap((host) => sideOf(host, about, from)),
      before: before && sideOf(before, about, from)[0],
    }) ?? []
  );
  // A process has the settings of its start. If the host's files have the same, those are compared instead.
  const isAsConfigured = ({ about, fact }: Difference): boolean =>
    about.topic === "process" && !/^[a-z]/.test(about.name) &&
    own.exact.get(`setting ${about.name}`)?.value === fact?.value;
  return grouped(found.filter((one) => !isRepeated(one, found) && !isAsConfigured(one)));
}

/** One fact on this host, on its peers, and in its last healthy state. */
interface Sides {
  readonly about: Fact;
  readonly own: Side;
  readonly peers: readonly Side[];
  readonly before: Side | undefined;
}

/** What speaks for and against a fact as the cause. */
interface Signs {
  /** The peers agree with each other, and not with this host. */
  readonly isOdd: boolean;
  /** It is odd, and there is no other sign. */
  readonly isOnlyOdd: boolean;
  /** It has changed since the member was last healthy. */
  readonly isChanged: boolean;
  /** Only the time of its file shows that change. */
  readonly isRewritten: boolean;
  readonly isAbnormal: boolean;
  /** An error of the member names it. */
  readonly isNamed: boolean;
  /** The healthy process had started with it. */
  readonly isTried: boolean;
  readonly isNew: boolean;
}

function judge(comparison: Comparison, sides: Sides): Difference | undefined {
  const signs = signsOf(comparison, sides);
  const { isOutage = false } = comparison;
  if (!isWorthReporting(sides, signs, isOutage)) return undefined;
  const user = userBeside(sides);
  return {
    about: sides.about,
    fact: sides.own.fact,
    isOdd: signs.isOdd,
    others: [...comparisonsOf(sides, signs, isOutage), user].filter((text) => text !== undefined),
    contrast: user ?? contrastOf(sides, signs),
    score: scoreOf(sides, signs, isOutage),
    isInconclusive: isInconclusive(comparison, sides, signs),
  };
}

function signsOf({ healthy, errors, nowMs }: Comparison, { about, own, peers, before }: Sides): Signs {
  const { fact } = own;
  const [peer] = peers;
  const changedMs = fact?.changedMs;
  const isOdd = peer !== undefined && peers.every((one) => isSame(one, peer)) &&
    peers.some((one) => !isSame(one, own));
  // Secrets are not stored, so only its time shows that such a file has changed. The data changes all the time.
  const isRewritten = fact?.isSecret === true && fact.topic === "content" &&
    /^\/(etc|opt|usr)\//.test(fact.name) &&
    (changedMs ?? 0) > (healthy?.atMs ?? Infinity);
  const isUnknown = fact !== undefined &&
    (before?.fact?.value === HIDDEN || (fact.topic === "content" && fact.isSecret === true));
  const isChanged = before !== undefined &&
    (isRewritten || (!isUnknown && (fact && withoutSecret(fact))?.value !== before.fact?.value));
  const isAbnormal = fact?.isAbnormal === true || fact?.abnormalIf?.test(errors) === true;
  const subject = about.path ?? about.name;
  const isNamed = errors.toLowerCase().includes(subject.replace(/^-+D?/, "").toLowerCase()) &&
    subject.length > 4;
  return {
    isOdd,
    isChanged,
    isRewritten,
    isAbnormal,
    isNamed,
    isOnlyOdd: isOdd && !isNamed && !isChanged && !isAbnormal,
    // An edit takes effect at the next start, so a healthy process proves nothing about what was changed while it ran.
    isTried: before !== undefined && !isChanged && (changedMs ?? 0) <= (healthy?.startedMs ?? 0),
    isNew: changedMs !== undefined && changedMs > (healthy?.startedMs ?? nowMs - RECENT_MS),
  };
}

/** Whether two files differ only in that the second is empty. */
const isFilled = ({ fact }: Side, empty: Side): boolean =>
  fact !== undefined && fact.value === empty.fact?.whenFilled;

function isWorthReporting({ about, own, peers, before }: Sides, signs: Signs, isOutage: boolean): boolean {
  // It is no fault of this host that a process holds a peer's files.
  if (about.topic === "holder" && own.fact === undefined) return false;
  // Hosts run different services by design.
  if (about.topic === "service" && !signs.isChanged) return false;
  // A single unhealthy peer may be the faulty one, and does not show what differs by design.
  if (signs.isOnlyOdd && peers.length === 1 && own.fact?.isIndividual) return false;
  if (signs.isOnlyOdd && isOutage && signs.isTried) return false;
  // A file may be empty at times. It is no fault that it has content.
  const differing = [...signs.isOdd ? peers : [], ...signs.isChanged && before ? [before] : []];
  if (differing.length > 0) return !differing.every((one) => isFilled(own, one));
  const hasNoReference = (peers.length === 0 || isOutage) && before === undefined;
  return signs.isAbnormal || (hasNoReference && signs.isNamed && own.fact?.value === MISSING);
}

/** Whether healthy members have such a difference too, or members are unhealthy without it. */
function isInconclusive(
  { healthy, isOutage }: Comparison,
  { about, own, peers }: Sides,
  signs: Signs,
): boolean {
  if (signs.isAbnormal) return false;
  if (!isOutage && peers.some((peer) => isSame(peer, own) && hasStartedWith(peer))) return true;
  if (signs.isNamed) return false;
  if (healthy?.varying?.includes(factKey(about))) return true;
  // Each member writes its own data files, so two peers agree on their content only by chance.
  if (about.topic === "content" && about.isIndividual) return true;
  // The peers fail in the same way without this difference, which may even be the correction.
  const runs = ({ host }: Side): boolean => host.startedMs !== undefined;
  return isOutage === true && signs.isOnlyOdd && peers.every((peer) => runs(peer) === runs(own));
}

/** An edit that a process has not read yet proves nothing. */
const hasStartedWith = ({ host, fact }: Side): boolean =>
  (fact?.changedMs ?? Infinity) <= (host.startedMs ?? 0);

function scoreOf({ about, own, peers }: Sides, signs: Signs, isOutage: boolean): number {
  const hasWeakPeers = isOutage && (peers.length === 1 || peers.every((one) => isFilled(one, own)));
  const adjustments: readonly (readonly [applies: boolean, points: number])[] = [
    [signs.isAbnormal, 30],
    [signs.isChanged, 20],
    [signs.isNamed, 20],
    [signs.isNew, 5],
    [own.fact?.value === "", 5],
    [own.fact === undefined, -10],
    [!signs.isOdd, -15],
    [signs.isOnlyOdd && hasWeakPeers, -25],
    [signs.isTried, -45],
    [about.isSecret === true && about.topic === "content", signs.isOdd && signs.isNew ? 10 : -25],
  ];
  return adjustments.reduce<number>(
    (sum, [applies, points]) => applies ? sum + points : sum,
    WEIGHTS[about.topic],
  );
}

const namesOf = (peers: readonly Side[]): string => peers.map(({ host }) => host.node).join(", ");

/** The value that the peers agree on. Undefined if it is hidden like this host's. */
function usualValue({ about, own, peers }: Sides): string | undefined {
  const [peer] = peers;
  if (peer === undefined || (own.fact?.isSecret && peer.fact?.shown === own.fact.shown)) return undefined;
  // Peers that agree only by their own names have no value in common.
  const isLiteral = peers.every((one) => one.fact?.value === peer.fact?.value);
  return isLiteral ? valueText(about, peer.fact) : peer.host.neutral(valueText(about, peer.fact));
}

function comparisonsOf(sides: Sides, signs: Signs, isOutage: boolean): readonly (string | undefined)[] {
  const { about, own, peers, before } = sides;
  const names = namesOf(peers);
  const past = pastText(sides, signs);
  if (!signs.isOdd) {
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
  return signs.isTried && !own.fact?.isSecret ? "the same when last healthy" : undefined;
}

const isChecksum = ({ topic, name }: Fact): boolean => topic === "content" && name.startsWith("/");

function contrastOf(sides: Sides, signs: Signs): string | undefined {
  const { about, own, peers } = sides;
  if (signs.isAbnormal || about.topic === "holder" || own.fact?.value === MISSING) return undefined;
  if (!signs.isOdd) return isChecksum(about) ? "written since it was last healthy" : pastText(sides, signs);
  const usual = isChecksum(about) ? undefined : usualValue(sides);
  return usual === undefined ? `differs from ${namesOf(peers)}` : `${namesOf(peers)}: ${usual}`;
}

/** A file's owner says little without the user of the service, so that is named if the others' file is that user's and this one is not. */
function userBeside({ own, peers, before }: Sides): string | undefined {
  const user = own.host.exact.get("unit User")?.value;
  const owner = own.fact?.owner;
  if (user === undefined || owner === undefined || owner === user) return undefined;
  return [...peers, before].some((side) => side?.fact?.owner === user)
    ? `the service runs as ${user}`
    : undefined;
}

function valueText(about: Fact, fact: Fact | undefined): string {
  if (fact !== undefined) return fact.shown ?? (fact.value || "present");
  if (about.topic === "holder") return "no other process";
  if (about.topic === "service") return "not active";
  return about.value === "" ? "absent" : "not set";
}

/** A setting is also in the process that has read it, and it changes the checksum of its file. */
const isRepeated = ({ about }: Difference, all: readonly Difference[]): boolean =>
  all.some(({ about: other }) =>
    (about.topic === "process" && ["setting", "environment"].includes(other.topic) &&
      other.name === about.name) ||
    (about.topic === "content" && other.source === about.name)
  );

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

/** One line for all files with the same difference, and only the first few of each topic. */
function grouped(all: readonly Difference[]): readonly Ranked[] {
  const groups = Map.groupBy(
    all.toSorted((a, b) => b.score - a.score || a.about.name.length - b.about.name.length),
    ({ about, fact }) =>
      about.topic === "file" || about.topic === "holder" ||
        (fact === undefined && about.topic === "setting") ||
        (about.topic === "route" && about.value !== "")
        ? `${about.topic} ${fact?.owner ?? valueText(about, fact)}`
        : `${about.topic} ${about.name}`,
  );
  const ranked = [...groups.values()].flatMap(([first, ...more]) =>
    first === undefined ? [] : [findingOf(first, more.map(({ about }) => about.name))]
  );
  return [...Map.groupBy(ranked, ({ topic }) => topic)].flatMap(([topic, some]): readonly Ranked[] => [
    // A second difference of one class says less than the first of another.
    ...some.slice(0, MOST_PER_TOPIC).map((one, at) => ({ ...one, score: one.score - 4 * at })),
    ...some.length > MOST_PER_TOPIC
      ? [
        {
          kind: "differs",
          topic,
          text: `${some.length - MOST_PER_TOPIC} more differences of the class "${topic}"`,
          score: -100,
        } as const,
      ]
      : [],
  ]);
}

const MOST_NAMED = 8;

function findingOf(
  { about, fact, isOdd, others, contrast, score, isInconclusive }: Difference,
  more: readonly string[],
): Ranked {
  const { topic, name } = about;
  const value = valueText(about, fact);
  const subject = `${LABELS[topic]}${
    about.value === "" && topic !== "setting" && topic !== "unit" ? `"${name}"` : name
  }`;
  // Any one of several missing settings may be the cause.
  const further = topic === "setting" && more.length <= MOST_NAMED
    ? `, ${more.join(", ")}`
    : ` and ${more.length} more`;
  const otherContent = `${name} ${isOdd || value !== HIDDEN ? "has" : "may have"} other content`;
  const statement = isChecksum(about)
    ? otherContent
    : `${subject}${more.length === 0 ? " is" : `${further} are`} ${value}`;
  const checksum = isChecksum(about) && value !== HIDDEN ? `: ${value}` : "";
  const source = fact?.source === undefined ? "" : ` in ${fact.source}`;
  return {
    kind: "differs",
    topic,
    about,
    brief: `${statement}${source}${contrast === undefined ? "" : ` (${contrast})`}`,
    text: `${statement}${checksum}${source}${others.length === 0 ? "" : ` (${others.join("; ")})`}`,
    ...fact?.changedMs !== undefined && { time: isoTime(fact.changedMs) },
    score,
    isInconclusive,
  };
}
