/**
 * Reports a member that listens at another address or port than the config says (shell/processes.sh).
 *
 * @module
 */
import type { Notice } from "../model/node.ts";
import { outputOf } from "../playbook/checks/answers.ts";
import type { Asks } from "../playbook/contract/plugin.ts";

export function otherEndpointNotices(asks: Asks): readonly Notice[] {
  const [, real, expected] = /^(\S+) (\S+)\n$/.exec(outputOf(asks["other-endpoint"]) ?? "") ?? [];
  if (real === undefined) return [];
  return [{
    code: "network",
    text: `the member listens at ${real}, not at ${expected}: check its address and port in the config`,
  }];
}
