/**
 * Lists what each node has of the data of a cluster that is down.
 *
 * @module
 */
import type { DataCopy } from "../../model/problems/audit.ts";
import type { LogEnd, NodeFacts } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { Surveyed } from "../../playbook/contract/plugin.ts";
import { isAhead, survivorsOf } from "../../playbook/survey/survivors.ts";
import { divergedOnDisk } from "../../rules/data/s27_stored_histories.ts";
import { dataSources, orderOn } from "./data_sources.ts";
import type { Input } from "../input.ts";

/** The copies of the data on all nodes. Usable copies come first, starting with the newest. */
export function copiesOf(
  { target, memory = { attempts: {} } }: Pick<Input, "target"> & Partial<Pick<Input, "memory">>,
  seen: Observation,
  surveyed: Readonly<Record<string, Surveyed>>,
): readonly DataCopy[] {
  const { current } = survivorsOf(target, seen, surveyed);
  const [best] = current;
  // Logs of different clusters cannot be compared.
  const isOneCluster = current.every(({ clusterId }) => clusterId === best?.clusterId);
  // Logs also cannot be compared if they hold different histories, or may still be growing.
  const isRanked = isOneCluster && divergedOnDisk(seen, Object.keys(seen.nodes)) === undefined &&
    (seen.state !== "unknown" || seen.unseen?.every((node) => !seen.nodes[node]?.reached) === true);
  const sources = dataSources({ seen, memory }, surveyed);
  const rankOf = (node: string, log: LogEnd): DataCopy["state"] => {
    if (orderOn(sources, node) === "older") return "older";
    if (!isRanked || best === undefined) return "unknown";
    return isAhead(best.log, log) ? "older" : "newest";
  };
  const newer = (node: string): readonly string[] => {
    const behind = `behind snapshot ${sources.backups[0]?.name}`;
    if (orderOn(sources, node) === "older") return [behind];
    return orderOn(sources, node) === "mayBeOlder" ? [`may be ${behind}`] : [];
  };
  const usable = current.map(({ node, log, gap, clusterId }): DataCopy => ({
    node: node.name,
    state: rankOf(node.name, log),
    text: [
      ...newer(node.name),
      log.called ?? `term ${log.term}, index ${log.index}`,
      ...isOneCluster ? [] : [`cluster ${clusterId}`],
      ...gap ? [gap] : [],
    ]
      .join("; "),
  }));
  const others = Object.values(seen.nodes).filter(({ node }) => usable.every((copy) => copy.node !== node));
  return [
    ...usable,
    ...others.map((facts) => ({ node: facts.node, ...unusable(facts, surveyed[facts.node]) })),
  ];
}

function unusable({ reached, trouble, data }: NodeFacts, disk: Surveyed | undefined): Omit<DataCopy, "node"> {
  if (!reached) return { state: "unknown", text: `unreachable: ${trouble?.detail ?? "no answer"}` };
  switch (data.state) {
    case "empty":
    case "pristine":
      return { state: "none", text: `no data in ${data.place?.dataPath ?? "its directory"}` };
    case "blank":
      return { state: "none", text: `only the member's ids in ${data.place?.dataPath ?? "its directory"}` };
    case "damaged":
      return { state: "damaged", text: data.why ?? "" };
    default:
      return { state: "unknown", text: data.why ?? disk?.why ?? "its log cannot be ranked" };
  }
}
