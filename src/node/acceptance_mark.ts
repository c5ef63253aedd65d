/**
 * The format of the mark `accepted`, by which all managers learn that an operator has accepted the cluster's data (S32). Its line
 * `serial=NUMBER` rises with each acceptance.
 *
 * @module
 */
import type { NodeFacts } from "../model/node.ts";

export const ACCEPTANCE_MARK = "accepted";

export const acceptanceLine = (serial: number): string => `serial=${serial}`;

/** A copy that cannot be read accepts nothing. */
export function readAcceptance(text: string | undefined): Pick<NodeFacts, "acceptance"> {
  const serial = /^serial=(\d{1,15})\n/m.exec(text ?? "")?.[1];
  return serial === undefined ? {} : { acceptance: Number(serial) };
}
