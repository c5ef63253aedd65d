/**
 * Writes the advice to bring back data that Quorate has set aside.
 *
 * @module
 */
import { duration } from "../../model/text/duration.ts";
import type { Aside, DataPlace } from "../../model/facts/node.ts";
import { followProcedure } from "../../model/advice/procedures.ts";
import { pointOf } from "../../node/mount_proof.ts";
import { dataSources } from "../no_quorum/data_sources.ts";
import type { Input } from "../input.ts";
import type { Actions, DataOrigin } from "./candidate.ts";

export const copyBackText = (input: Input, { node, place, aside, origin }: Actions["copyBack"]): string =>
  `${node} still has data that Quorate has set aside${originText(input, aside, origin)}. ` +
  `To bring it back, ${followProcedure("copy-data-back", `on ${node}, ${pathsText(place, aside)}`)}`;

export const ago = ({ wallMs }: Input, ms: number): string => duration(Math.max(0, wallMs - ms));

function originText(input: Input, { clusterId }: Aside, origin: DataOrigin): string {
  switch (origin.is) {
    case "replaced":
      return `. It is from cluster ${clusterId}, which a recovery has replaced`;
    case "rivalled":
      return `. It is from cluster ${clusterId}, and the data of cluster ${origin.rival} may be newer`;
    case "dated": {
      const age = ago(input, origin.changedMs);
      return `, and that was last changed ${age} ago${comparison(input)}`;
    }
  }
}

function comparison(input: Input): string {
  const { backups: [newest], setAside: [data] } = dataSources(input);
  if (newest === undefined) return "";
  const taken = `was taken ${ago(input, newest.takenMs)} ago`;
  if (!data?.comesFirst) return `. The newest backup is newer: it ${taken}`;
  if (data.order !== "mayBeOlder") return `. The newest backup is older: it ${taken}`;
  return `. The newest backup ${taken}; \`quorate recover\` compares the two before it asks for confirmation`;
}

/**
 * The directories to copy. A separate log was set aside with the same suffix. A mount point cannot be renamed, so its
 * data is in a private folder inside it (`quorate_rename_aside`).
 */
function pathsText({ dataPath, log }: DataPlace, { path }: Aside): string {
  const data = `from ${path} to ${dataPath}`;
  if (log === undefined) return data;
  const suffix = path.slice(path.lastIndexOf(".quorate-"));
  const separator = pointOf(log.mount ?? "") === log.dataPath ? "/" : "";
  return `${data}, and from ${log.dataPath}${separator}${suffix} to ${log.dataPath}`;
}
