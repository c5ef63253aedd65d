/**
 * What each setting of ZooKeeper 3.8 to 3.10 means for Quorate. The names and defaults are from the classes of Apache ZooKeeper.
 *
 * A name is the key in zoo.cfg, which also stands for the flag `-Dzookeeper.KEY`. A name that begins with `-D` can only be a flag.
 *
 * @module
 */
import { type SettingsTable, settingsTable } from "quorate";
import { EQUAL_ROWS } from "./table/equal.ts";
import { HANDLED_ROWS } from "./table/handled.ts";
import { HARMLESS_ROWS } from "./table/harmless.ts";
import { OWN_ROWS } from "./table/own.ts";
import type { ZooKeeperTrait } from "./table/row.ts";

export const zookeeperSettings: SettingsTable<ZooKeeperTrait> = settingsTable([
  ...HANDLED_ROWS,
  ...EQUAL_ROWS,
  ...OWN_ROWS,
  ...HARMLESS_ROWS,
]);

/** The names and patterns of the rows with this trait. */
export const namesWith = (trait: ZooKeeperTrait): readonly string[] =>
  zookeeperSettings.rows.flatMap(({ names, traits }) => traits?.includes(trait) ? names : []);

/** A regular expression for a name of the table. */
export const patternOf = (name: string): string => name.replaceAll(".", "\\.").replace("*", ".*");
