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

/**
 * The value for a file that does not exist, and the name of the fact for the installed version. Both appear in stored
 * records, so they must not change.
 */
export const MISSING = "missing";
export const INSTALLED_VERSION = "the installed version";

export interface Fact {
  readonly topic: Topic;
  /** The name of the fact, which is unique within its topic. */
  readonly name: string;
  /** The value that is compared. Empty for a fact that is only present or absent, such as a firewall rule. */
  readonly value: string;
  /** What is printed instead of the value. */
  readonly shown?: string;
  /** Only `shown` may be printed or stored. */
  readonly isSecret?: true;
  /** The file that the fact comes from. */
  readonly source?: string;
  /** The path that the fact is about, if that differs from its name. */
  readonly path?: string;
  /** The user that owns a file. */
  readonly owner?: string;
  /** For an empty file: the value that this fact would have if the file had content. */
  readonly whenFilled?: string;
  /** When the fact last changed, on the host's clock. */
  readonly changedMs?: number;
  /** If set, a host that lacks this fact was simply not asked for it. Otherwise, a missing fact means "not set". */
  readonly isOptional?: true;
  /** The fact is a fault even if all hosts have it, such as an expired certificate. */
  readonly isAbnormal?: true;
  /** The fact counts as a fault if the member's errors match this pattern. */
  readonly abnormalIf?: RegExp;
  /**
   * Members often differ in this fact by design, as with their ids. So it counts as a difference only if two peers
   * agree.
   */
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
  /** When the member's process started, on the host's clock. Omitted if no process runs. */
  readonly startedMs?: number | undefined;
}

/** The value of a fact with its masked form. If masking has changed the value, the fact is marked as a secret. */
export const maskedAs = (value: string, shown: string): Pick<Fact, "value" | "shown" | "isSecret"> =>
  shown === value ? { value } : { value, shown, isSecret: true };

/** The fact as it may be stored, with any secret value replaced by its masked form. */
export const withoutSecret = (fact: Fact): Fact =>
  fact.isSecret ? { ...fact, value: fact.shown ?? "" } : fact;

export const isoTime = (ms: number): string => new Date(ms).toISOString().replace(/\.\d+/, "");
