/**
 * The format of the mark `accepted`, by which all managers learn that an operator has accepted the cluster's data
 * (S32). The number in its line `serial=NUMBER` increases with each acceptance. A node whose data has a later history
 * also gets `givenUp=CLUSTER MEMBER`.
 *
 * @module
 */
import type { Identity, NodeFacts } from "../model/facts/node.ts";

export const ACCEPTANCE_MARK = "accepted";

export const acceptanceLines = (serial: number, givenUp: Identity | undefined): readonly string[] => [
  `serial=${serial}`,
  ...givenUp === undefined ? [] : [`givenUp=${givenUp.clusterId} ${givenUp.memberId}`],
];

/** Parses the mark `accepted`. A mark that cannot be read counts as no acceptance. */
export function readAcceptance(text = ""): Pick<NodeFacts, "acceptance" | "givenUp"> {
  const serial = /^serial=(\d{1,15})\n/m.exec(text)?.[1];
  if (serial === undefined) return {};
  const [, clusterId, memberId] = /^givenUp=(\S+) (.+)\n/m.exec(text) ?? [];
  return { acceptance: Number(serial), ...clusterId && memberId && { givenUp: { clusterId, memberId } } };
}
