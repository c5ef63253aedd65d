/**
 * Reads what a server is given by zoo.cfg and by the flags of Java, under the names of the table.
 *
 * ZooKeeper parses some keys of zoo.cfg itself, and a flag with such a name has no effect. It turns every other key into the system
 * property `zookeeper.KEY`, which replaces the flag. A property without that prefix, such as `jute.maxbuffer`, can only be a flag.
 *
 * ZooKeeper does not report the file that it has started with. So an edit of zoo.cfg counts at once.
 *
 * @module
 */
import {
  type Asks,
  askSettings,
  type DetailsOf,
  type GivenSettings,
  type NodeFacts,
  type NodeReading,
  outputOf,
  quote,
  type Settings,
} from "quorate";
import { readProperties } from "../check/member_list.ts";
import type { ZooKeeperOptions } from "../options.ts";
import { zookeeperSettings } from "./table.ts";

/** The settings that the unit of a stopped server seems to give it. They were found by a search, so a value may have a variable. */
const detailsOf: DetailsOf<{ readonly unitSettings: Settings }> = (facts) => facts?.details ?? {};
export const unitSettingsOf = (facts: Pick<NodeFacts, "details"> | undefined): Settings =>
  detailsOf(facts).unitSettings ?? {};

/** The lines of the node check. */
export const askFlags = ({ unit, config }: ZooKeeperOptions): string =>
  askSettings(
    "properties",
    `if [ -n "$pid" ]; then zk_process_properties "$pid"; else zk_unit_properties ${quote(unit)} ${
      quote(config)
    }; fi`,
  );

const PREFIX = "-Dzookeeper.";
const FLAG = /^(-D[^=]+)=(.*)$/;

/** The settings that these flags give. Of two flags for one setting, Java uses the last. */
export const flagSettings = (flags: readonly string[]): Settings =>
  Object.fromEntries(flags.flatMap((flag) => {
    const [, name, value] = FLAG.exec(flag) ?? [];
    return name === undefined || value === undefined ? [] : [[settingNameOf(name), value]];
  }));

/** A flag that has no effect keeps its own name, so that it is not mistaken for the key. */
function settingNameOf(flag: string): string {
  const key = flag.slice(PREFIX.length);
  return flag.startsWith(PREFIX) && !zookeeperSettings.hasTrait(key, "onlyInFile") ? key : flag;
}

const flagsIn = ({ properties }: Asks): Settings | undefined => {
  const lines = outputOf(properties)?.split("\n");
  return lines && flagSettings(lines);
};

/** Adds the place where these settings were found. */
export const givenBy = (source: string, settings: Settings): GivenSettings =>
  Object.fromEntries(Object.entries(settings).map(([name, value]) => [name, { value, source }]));

/** The check asks for the log directory in use only if the server runs. */
const isRunning = (asks: Asks): boolean => asks.used !== undefined;

/** What the running server was given. Undefined if none runs, or if its flags or its zoo.cfg cannot be read. */
export function runningSettings(asks: Asks, { unit, config }: ZooKeeperOptions): GivenSettings | undefined {
  const flags = flagsIn(asks);
  const keys = readProperties(outputOf(asks.config) ?? "");
  if (!isRunning(asks) || flags === undefined || keys.dataDir === undefined) return undefined;
  return { ...givenBy(unit, flags), ...givenBy(config, keys) };
}

/** Adds the settings of the running server, or else those of its unit. */
export function withGivenSettings(reading: NodeReading, asks: Asks, options: ZooKeeperOptions): NodeReading {
  const running = runningSettings(asks, options);
  if (running !== undefined) return { ...reading, running };
  const unitSettings = flagsIn(asks) ?? {};
  if (reading.details === undefined || Object.keys(unitSettings).length === 0) return reading;
  return { ...reading, details: { ...reading.details, unitSettings } };
}

/** Whether the server runs with `skipACL`. Any client may then change the members, also without a login. */
export const skipsAcls = (facts: Pick<NodeFacts, "running"> | undefined): boolean =>
  facts?.running?.skipACL?.value === "yes";

/** A setting of the running server. For a stopped server, it comes from zoo.cfg, or else from the unit. */
export const valueOn = (
  facts: Pick<NodeFacts, "running" | "settings" | "details"> | undefined,
  name: string,
): string | undefined =>
  facts?.running?.[name]?.value ?? facts?.settings?.[name] ?? unitSettingsOf(facts)[name];
