/**
 * The format of the mark `witnesses`, which holds a {@linkcode JoinRecord}. It has the lines `clusterId`, `witnesses` (member
 * ids with commas between) and one `committed.COUNTER` for each counter. The start of the empty member adds a line `process`
 * for each of its processes (marks.sh). If the node serves a cluster of its own, the fence adds `servedAlone`, and data.sh
 * adds `keptIn`. The fence of `rebuild` also adds `givenUp`.
 *
 * @module
 */
import type { JoinRecord } from "../model/quorum/join_record.ts";
import type { NodeFacts } from "../model/facts/node.ts";
import { isCounter } from "../model/history/position.ts";

export const JOIN_MARK = "witnesses";

export const joinLines = (
  { clusterId, witnesses, committed, processes = [], servedAlone, isGivenUp }: JoinRecord,
): readonly string[] => [
  `clusterId=${clusterId}`,
  `witnesses=${witnesses.join(",")}`,
  ...Object.entries(committed).map(([counter, value]) => `committed.${counter}=${value}`),
  ...processes.map((process) => `process=${process}`),
  ...servedAlone ? ["servedAlone=yes"] : [],
  ...isGivenUp ? ["givenUp=yes"] : [],
];

/** Parses the mark. A mark that cannot be read counts as none, because it only ever permits Quorate to stop a member. */
export function readJoinRecord(text = ""): Pick<NodeFacts, "join"> {
  const valueOf = (key: string): string | undefined => new RegExp(`^${key}=(.+)\n`, "m").exec(text)?.[1];
  const clusterId = valueOf("clusterId");
  const witnesses = valueOf("witnesses")?.split(",");
  if (clusterId === undefined || witnesses === undefined) return {};
  const keptIn = valueOf("keptIn");
  const isGivenUp = valueOf("givenUp") !== undefined;
  if (isGivenUp && keptIn !== undefined) return {};
  const counters = [...text.matchAll(/^committed\.(.+)=(.+)\n/gm)].filter(([, , value]) => isCounter(value));
  const processes = text.match(/(?<=^process=).+(?=\n)/gm);
  return {
    join: {
      clusterId,
      witnesses,
      committed: Object.fromEntries(counters.map(([, counter, value]) => [counter, value])),
      ...processes && { processes: [...processes] },
      ...valueOf("servedAlone") !== undefined && { servedAlone: true },
      ...isGivenUp && { isGivenUp },
      ...keptIn !== undefined && { keptIn },
    },
  };
}
