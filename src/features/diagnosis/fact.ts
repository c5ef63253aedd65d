/**
 * A fact about a host, in a form that can be compared without knowing what it means.
 *
 * @module
 */

/** For each class of facts: how likely a difference in it explains a fault. The figures only order the findings. */
export const WEIGHTS = {
  holder: 80,
  unit: 60,
  route: 60,
  filter: 60,
  disk: 60,
  certificate: 60,
  name: 60,
  dependency: 55,
  setting: 55,
  environment: 55,
  link: 55,
  account: 55,
  file: 50,
  content: 45,
  clock: 45,
  process: 40,
  limit: 35,
  sysctl: 35,
  host: 25,
  service: 15,
} as const;
export type Topic = keyof typeof WEIGHTS;

/** The value of a file that does not exist, and the name of the version's fact. Both are part of the stored records. */
export const MISSING = "missing";
export const INSTALLED_VERSION = "the installed version";

export interface Fact {
  readonly topic: Topic;
  /** Unique within its topic. */
  readonly name: string;
  /** What is compared. Empty: the fact is only present, like a firewall rule. */
  readonly value: string;
  /** What is printed instead of the value. */
  readonly shown?: string;
  /** Only `shown` may be printed or stored. */
  readonly isSecret?: true;
  /** The file that it comes from. */
  readonly source?: string;
  /** The path that it is about, if that is not its name. */
  readonly path?: string;
  /** The user that owns a file. */
  readonly owner?: string;
  /** For an empty file: its value once it has content. */
  readonly whenFilled?: string;
  /** When it last changed, by the host's clock. */
  readonly changedMs?: number;
  /** A host without this fact was not asked for it. Otherwise the fact is "not set" there. */
  readonly isOptional?: true;
  /** It is wrong even if all hosts have it, like an expired certificate. */
  readonly isAbnormal?: true;
  /** It is abnormal if the member's errors match this. */
  readonly abnormalIf?: RegExp;
  /** Members often differ in it by design, as in their ids, so it takes two peers that agree to show a difference. */
  readonly isIndividual?: true;
}

export const factKey = ({ topic, name }: Pick<Fact, "topic" | "name">): string => `${topic} ${name}`;

/** The facts of one host at one time. */
export interface HostState {
  readonly node: string;
  /** The names and addresses of the host itself, which differ by design. */
  readonly ownNames: readonly string[];
  /** The topics that were read completely. */
  readonly topics: readonly string[];
  readonly facts: readonly Fact[];
  /** When its process started, by the host's clock. Left out: none runs. */
  readonly startedMs?: number | undefined;
}

/** A secret's `shown` differs from its value. */
export const maskedAs = (value: string, shown: string): Pick<Fact, "value" | "shown" | "isSecret"> =>
  shown === value ? { value } : { value, shown, isSecret: true };

/** What may be stored of a fact. */
export const withoutSecret = (fact: Fact): Fact =>
  fact.isSecret ? { ...fact, value: fact.shown ?? "" } : fact;

export const isoTime = (ms: number): string => new Date(ms).toISOString().replace(/\.\d+/, "");
