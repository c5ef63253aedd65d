/**
 * The shapes of the search for harmful settings. It builds a cluster by hand with settings that a seed draws, adopts it, and
 * plays the events of life.ts.
 *
 * @module
 */
import type { SettingsTable } from "../../../src/model/settings/settings_table.ts";
import type { Cluster, Scenario, Setting } from "../types.ts";
import type { Stage } from "../stage.ts";

export type SetUp = Scenario["setUp"];

/** Values by the service's own name of the setting. They may have the placeholders of test/fleets/files.ts. */
export type Values = Readonly<Record<string, string>>;

/** A setting that can be drawn, with the settings that it needs. It is named after the first. */
export interface Candidate {
  readonly values: Values;
  /** How likely it does harm. A `limit` may forbid events, so a cluster has at most one. */
  readonly risk: "limit" | "high" | "low";
  /** @default all ways of the set-up that `Way.isOnlyByName` does not exclude */
  readonly ways?: readonly string[];
  /** It works only with these values of the set-up's dimensions. */
  readonly needs?: Readonly<Record<string, readonly string[]>>;
  /** `early`: members with and without it cannot work together. `late`: a new cluster cannot start with it. @default either */
  readonly when?: "early" | "late";
  /** With it, the service does not promise that a write survives a power cut. */
  readonly givesUpDurability?: true;
  /** Quorate changes it before the cluster shrinks, and restarts the members for that. */
  readonly restartsToShrink?: true;
}

/** A drawn candidate. A late one is given by hand after the adoption. */
export interface Given {
  readonly candidate: Candidate;
  readonly way: string;
  readonly isLate: boolean;
}

/** One cluster and what happens to it. Plain data. */
export interface Life {
  readonly service: string;
  /** It also chooses the members that the events hit. */
  readonly seed: number;
  readonly setUp: SetUp;
  readonly given: readonly Given[];
  readonly events: readonly string[];
}

/** One way in which people give a service its settings. */
export interface Way {
  /** The cluster stores the settings, so they are given once, and need no restart. */
  readonly isStored?: true;
  /** The first start would overwrite the settings, so they need a restart after it. */
  readonly isAfterStart?: true;
  /** Only a candidate that names this way can be given in it. */
  readonly isOnlyByName?: true;
  give(cluster: Cluster, host: string, values: Values): Promise<unknown>;
}

/** What the search needs of a service, beyond its entry in ../services.ts. */
export interface Subject {
  /** The values that are drawn for the dimensions of a set-up. Other dimensions have their simplest value. */
  readonly dimensions: Readonly<Record<string, readonly string[]>>;
  readonly candidates: readonly Candidate[];
  /** The search takes from the plugin's table only which values must be equal, and which rows matter. */
  readonly table: SettingsTable;
  ways(setUp: SetUp): Readonly<Record<string, Way>>;
  /** Gives the values the names of the plugin's table. @default they have these names */
  byRowName?(values: Values): Values;
  /** Reads what the host's running member was given, without Quorate. The names are those of the table. */
  running(cluster: Cluster, host: string): Promise<Values>;
  /** Makes values comparable that differ only in how a way writes them. @default the value itself */
  comparable?(value: string): string;
  /** A script that leaves a free host with only the service's programs and secrets. Undefined if such a host cannot join. */
  strip(setUp: SetUp): string | undefined;
  /** The path under which `init` copies a setting into the config. Left out if it copies none. */
  configKey?(name: string): readonly string[];
  /** The keys that the config needs for a new node. */
  keysOfNode?(host: string): readonly Setting[];
  /** Whether the service changes its members only by restarting them. */
  restartsToChange?(setUp: SetUp): boolean;
  /** Lets this voter win an election, and then calls `whileLeading`. @default `outrunPeers` in by_hand.ts */
  elect?(stage: Stage, host: string, whileLeading: () => Promise<void>): Promise<void>;
}
