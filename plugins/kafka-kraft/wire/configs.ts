/**
 * Decodes what a controller says about its own settings. Kafka reads its file only when it starts, so only this answer shows the
 * values in effect.
 *
 * @module
 */
import { type Asked, outputOf } from "quorate";
import { decode, type Reader } from "./reader.ts";

/** Where a value comes from, by the number of its ConfigSource. `start` is the properties file or the command line. */
const SOURCES = { 2: "node", 3: "cluster", 4: "start", 5: "default" } as const;

/** A setting of a running controller. Kafka withholds the value of a password, and of a key that it does not define. */
export interface DescribedSetting {
  readonly value: string | undefined;
  readonly source: typeof SOURCES[keyof typeof SOURCES] | undefined;
}

type DescribedSettings = ReadonlyMap<string, DescribedSetting>;

/** The answer to `describeSettings`. Undefined if there is none, or if the controller has rejected the request. */
export const describedIn = (asked: Asked | undefined): DescribedSettings | undefined =>
  decode(outputOf(asked)?.trim(), readConfigs);

/** DescribeConfigsResponse v4. */
function readConfigs(reader: Reader): DescribedSettings | undefined {
  reader.int32(); // throttle time
  const results = reader.structs(() => {
    const error = reader.int16();
    reader.string(); // error text
    reader.bytes(1); // resource type
    const nodeId = reader.string();
    return { error, nodeId, settings: reader.structs(() => readSetting(reader)) };
  });
  reader.tags();
  const own = results.find(({ nodeId }) => nodeId !== "");
  if (own?.error !== 0) return undefined;
  // The node's entries come last, because they already reflect Kafka's precedence.
  return new Map([...results.filter((result) => result !== own), own].flatMap(({ settings }) => settings));
}

function readSetting(reader: Reader): readonly [string, DescribedSetting] {
  const name = reader.string();
  const value = reader.string() || undefined;
  const [, sourceNumber] = reader.bytes(3); // read-only, source, sensitive
  reader.structs(() => [reader.string(), reader.string(), reader.bytes(1)]); // synonyms
  reader.bytes(1); // type
  reader.string(); // documentation
  const source = Object.entries(SOURCES).find(([number]) => Number(number) === sourceNumber)?.[1];
  return [name, { value, source }];
}
