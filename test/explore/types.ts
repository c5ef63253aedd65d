/**
 * The shapes of the tables from which scenarios are drawn, and of the scene on which a scenario is played.
 *
 * A scenario runs in this order: `Service.up`, each value's `prepare`, `Cluster.start`, the writing client, `init --from`
 * and the first `apply`, the condition, the events. Quorate runs after the condition and after each event; with
 * `Scenario.overlap`, the last event happens during such a run. Then the faults are removed in the order in which they began,
 * and the runs must converge. With `Scenario.adopt`, `init --from` comes only after the condition and the first faults.
 *
 * @module
 */
import type { Lab, LabOptions, Running } from "../hosts/mod.ts";
import type { Answer, Driver, Ran } from "../drivers/driver.ts";
import type { Operation } from "./linear.ts";
import type { Manager } from "./manager.ts";

/** A first member, by its state when the writing client starts. `other` is the second follower. */
export type Role = "leader" | "follower" | "other";

/** An entry of a table, and for an entry with `aimed`, its member: "disk-full@follower", "backup". */
export type Choice = string;

/** Plain data. scenario.ts writes it as one line, and reads it back. */
export interface Scenario {
  /** A key of the table in services.ts. */
  readonly service: string;
  /** One value for each dimension of the service. */
  readonly setUp: Readonly<Record<string, string>>;
  /** From the table in conditions.ts, or "none". */
  readonly condition: Choice;
  /** From the table in events.ts. */
  readonly events: readonly Choice[];
  readonly mode: "timer" | "watch";
  /** Whether the config lists n4 under `spares:`. */
  readonly spare: boolean;
  /** Whether the operator follows remedies while the faults exist, or only after they are gone. */
  readonly operator: "prompt" | "late";
  /** Quorate is first used after the condition, and after the events up to the first that needs it. Left out: before them. */
  readonly adopt?: "after";
  /** An event that kills the manager does so at the start of this step of a change. @default 1 */
  readonly step?: number;
  /** The last event happens when Quorate has reached this point of its work on the event before. Left out: afterwards. */
  readonly overlap?: Overlap;
  /** From the table in view_faults.ts. They begin together after the last event. One without a role affects all members. */
  readonly blind?: readonly Choice[];
  /** A second cluster with the same service name. An unrelated one exists before the adoption, and a clone is made after it. */
  readonly bystander?: "unrelated" | "clone";
  /** The bystander uses the state directory of the tested cluster. Left out: it has its own. */
  readonly manager?: "shared";
}

/** The start of the step with this number, or of the first wait. */
export type Overlap = number | "wait";

/** What a value may ask of the lab. */
export type LabNeeds = Partial<Omit<LabOptions, "name" | "hosts">>;

export interface Service {
  /** The service's weight when scenarios are drawn. With 0 it has a sequence of its own, which `--only` selects. */
  readonly share: number;
  /**
   * The values of each dimension of a set-up, such as `version`, `layout` and `security`. The first value of each is the
   * simplest: the shrinker tries it.
   */
  readonly dimensions: Readonly<Record<string, readonly string[]>>;
  /** Events that only this service has. */
  readonly events?: Table;
  /** Whether these values can be combined. @default true */
  allows?(setUp: Scenario["setUp"]): boolean;
  /** What the set-up offers to `Value.needs`. */
  traits(setUp: Scenario["setUp"]): readonly Trait[];
  /**
   * Boots the hosts n1, n2, …, and installs the set-up on all of them without Quorate. Starts no member. `lab.hosts` is 3,
   * or 4 if the scenario needs a free host. If this throws, the driver removes the lab by its name.
   */
  up(
    lab: LabNeeds & { readonly name: string; readonly hosts: number },
    setUp: Scenario["setUp"],
  ): Promise<Cluster>;
}

/** `certificates`: `Cluster.reissue` exists. `upgrade`: `Cluster.upgrade` exists. `container`: the service runs in one. */
export type Trait = "certificates" | "container" | "defrag" | "moveLeader" | "upgrade";

export type { Answer, Ran };

/** The driver of a cluster that others built on n1, n2 and n3. No method asks Quorate. */
export interface Cluster extends Pick<Driver, "lab" | "address" | "ask" | "writer" | "keys" | "load"> {
  /** The name that `init` gives the service in the config. */
  readonly name: string;
  /** The name of the server process, for `pgrep -x`, and the user who owns its data. */
  readonly process: string;
  readonly user: string;
  /** Multiplies the driver's deadlines. 1 suits a service that elects a leader in two seconds. */
  readonly slowness: number;
  unit(host: string): string;
  /** The directories with the member's data, the main one first. They exist when `prepare` runs. */
  dataDirs(host: string): readonly string[];
  /** The files and directories with the member's settings, and its logs outside the journal. A failure's folder gets them. */
  files(host: string): readonly string[];

  /** Starts and enables the first three members, and returns when they serve. */
  start(): Promise<void>;
  /** What the operator types after `init --from HOST`. */
  readonly initOptions: readonly string[];

  /** What the writer has seen of one register, through all hosts in turn. It must be linearizable. */
  history?(writer: Running): readonly Operation[];

  /** Keys of the config below the service, such as "options.env.X", for a harmless setting and one that prevents a start. */
  readonly settings: { readonly valid: Setting; readonly fatal: Setting };
  /** Prepares an upgrade as the docs describe it, and returns the keys that ask for it. */
  upgrade?(): Promise<readonly Setting[]>;
  /**
   * Replaces the host's certificate files with ones that expire in so many seconds (negative: expired). They have the names of
   * `owner`, by default the host itself. Restarts nothing.
   */
  reissue?(host: string, seconds: number, owner?: string): Promise<void>;
}

/** A path of keys, and its value. Only a path that is a string is split at its dots. */
export type Setting = readonly [path: string | readonly string[], value: unknown];

/** One entry of the table of conditions or of events. */
export interface Value {
  /** It happens to one member, which the scenario names by its role. */
  readonly aimed?: true;
  /** It is drawn only for set-ups with all of these traits. */
  readonly needs?: readonly Trait[];
  /** It is drawn only for scenarios that pass this test. */
  fits?(scenario: Scenario): boolean;
  /** It needs n4 as a free host, or as a spare in the config. */
  readonly fourthHost?: "free" | "spare";
  readonly lab?: LabNeeds;
  /** It is an action of Quorate or on Quorate, so the control without Quorate leaves it out. */
  readonly managed?: true;
  /** It breaks no member, or kills Quorate. So a scenario that adopts after a fault has adopted by then. */
  readonly afterAdoption?: true;
  /** It runs or suspends Quorate in several stages, so it overlaps with no other event. */
  readonly alone?: true;
  /** Runs before the first member starts, for example to mount a disk. `Scene.host` and Quorate are not available yet. */
  prepare?(cluster: Cluster): Promise<void>;
  /** Makes it happen. `host` is the member that it is aimed at, or else the first follower. Throw `Skip` if it cannot. */
  happen(scene: Scene, host: string): Promise<void>;
}
export type Table = Readonly<Record<string, Value>>;

/** A value cannot happen in the present state, for example because its host is off. The scenario continues without it. */
export class Skip extends Error {}

/** Something that a value has broken. */
export interface Fault {
  readonly hosts: readonly string[];
  /** `Lab.on` cannot run on these hosts while it lasts, so later values that are aimed at them are skipped. */
  readonly hostsDown?: true;
  /** The hosts no longer have all that they acknowledged: their data is wiped, damaged or an older image. */
  readonly losesData?: true;
  /** The hosts cannot be repaired. In the end, their owner takes them out of `members:`. */
  readonly needsReplacement?: true;
  /** The hosts work until this time of day, in milliseconds, and may fail afterwards whatever Quorate does. */
  readonly strikesAt?: number;
  /** Their members may exit at any time, for example at a write to a full disk. */
  readonly mayStop?: true;
  /** Quorate has taken the hosts out of service on request, so a stall of the writes is still its own. */
  readonly byQuorate?: true;
  /**
   * Removes the cause as its owner would: frees the disk, boots the host. It does not start the service, which is the job of
   * Quorate. Left out if the damage is permanent. Unless it is `byQuorate`, it is delayed until other faults with `hostsDown` on
   * its hosts are removed.
   */
  remove?(): Promise<void>;
}

/** A scenario's bystander. Its checks throw a `Violation`. */
export interface SecondCluster {
  readonly address: string;
  /** A copy of its manager's state directory, from when it was new. */
  readonly savedState: string;
  /** Adds a host that `Lab.hosts` does not list, and boots it from an image of the bystander's member. */
  bootImage(host: string): Promise<void>;
  /** Checks that it serves, with the same member, process, files and data. */
  isUnchanged(): Promise<void>;
  /** Checks that its own config still applies without a step. */
  isSteady(): Promise<void>;
}

/** What a value can do. */
export interface Scene {
  readonly scenario: Scenario;
  readonly cluster: Cluster;
  readonly lab: Lab;
  readonly manager: Manager;
  readonly bystander: SecondCluster | undefined;
  /** False in the control, which plays the scenario without Quorate. */
  readonly managed: boolean;
  host(role: Role): string;
  /** The hosts under `members:` in the config. */
  members(): readonly string[];
  /** Whether a fault with `hostsDown` is on the host. */
  isDown(host: string): boolean;
  /** Registers a fault. Call it right before you break something: from then on, a stall of the writes is not Quorate's. */
  fault(fault: Fault): void;
  /** Waits until more writes are acknowledged. False if none is within the deadline. */
  writesContinue(): Promise<boolean>;
  /** Runs Quorate with the scenario's config, and returns whatever its exit code is. */
  quorate(...args: readonly string[]): Promise<Ran>;
  /** Sets keys of the config below the service, or below `nodes` or `ssh`. The value undefined deletes a key. */
  set(...settings: readonly Setting[]): void;
  /** Edits the config as `set` does, and returns a function that takes the edit back. */
  edit(...settings: readonly Setting[]): () => void;
  /** As `edit`, for a change that the operator wants. It is taken back only if Quorate refuses it as unsupported. */
  wish(...settings: readonly Setting[]): void;
  /** The keys that put these nodes under `members:`, and that keep `nodes:` and `spares:` consistent with them. */
  asMembers(hosts: readonly string[]): readonly Setting[];
  /** Runs a request such as `restart`. It must not fail on a cluster without faults. */
  request(...args: readonly string[]): Promise<Ran>;
  /** Lets the timer or `watch` run once. */
  runOnce(): Promise<unknown>;
  /** Keeps `watch` from reacting to `work`, which stands for something that happens at once. */
  unwatched<T>(work: () => Promise<T>): Promise<T>;
  /** Kills the next process of Quorate that reaches `Scenario.step` of a change. */
  killManager(): void;
  /** The operator has agreed to lose the writes since this time of day, in milliseconds. */
  acceptLoss(sinceMs: number): void;
  /** Adds a line to the scenario's log. */
  log(line: string): void;
}
