/**
 * The places on a node that state its ids. Kafka exits unless they all agree.
 *
 * @module
 */
import { type Asks, type NodeReading, outputOf } from "quorate";
import { overridesIn } from "../adopt/start.ts";
import { listIn } from "../broker/broker.ts";
import type { KafkaKraftOptions } from "../options.ts";
import { VOTERS } from "../static/voter_list.ts";

type StatedId = NonNullable<NodeReading["statedIds"]>[number];

/** A line of `kafka_directory_ids`. */
const DIRECTORY_ID = /^(\/.*?)\/+meta\.properties:(cluster|node|broker)\.id=([\w-]+)$/gm;

/** `endpoint` is the controller's `HOST:PORT`. */
export function statedIdsIn(
  asks: Asks,
  settings: NodeReading["settings"],
  endpoint: string,
  { config }: Pick<KafkaKraftOptions, "config">,
): readonly StatedId[] {
  const lines = new Set(outputOf(asks.directories)?.split("\n"));
  const ofData = [...[...lines].join("\n").matchAll(DIRECTORY_ID)].map((
    [, place = "", key, id = ""],
  ): StatedId => (
    { of: key === "cluster" ? "cluster" : "member", id, place, kind: "data" }
  ));
  // `apply` corrects the settings of a latched member.
  if (ofData.length === 0 || asks.latch?.code === 0) return ofData;
  const configured = overridesIn(asks).has("node.id") ? undefined : settings?.["node.id"];
  const listed = listIn(settings?.[VOTERS]).find((entry) => entry.endsWith(`@${endpoint}`))?.split("@")[0];
  const stated = (id: string | undefined, place: string, kind: StatedId["kind"]): readonly StatedId[] =>
    id === undefined ? [] : [{ of: "member", id, place, kind }];
  return [
    ...ofData,
    ...stated(configured, `node.id in ${config}`, "setting"),
    ...stated(listed, `the host's entry in ${VOTERS}`, "list"),
  ];
}
