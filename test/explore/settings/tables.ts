/**
 * The plugins' tables of settings. The search takes from them only which values must be equal, and which rows matter.
 *
 * @module
 */
import { zookeeperSettings } from "../../../plugins/zookeeper/settings/table.ts";
import type { SettingsTable } from "../../../src/model/settings_table.ts";

const TABLES: Readonly<Record<string, SettingsTable>> = { zookeeper: zookeeperSettings };

export const tableOf = (service: string): SettingsTable | undefined => TABLES[service];
