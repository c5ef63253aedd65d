/**
 * Reports a member that listens at another address or port than the config says (shell/processes.sh).
 *
 * @module
 */
import type { Notice } from "../model/facts/node.ts";
import { outputOf } from "../playbook/checks/answers.ts";
import type { Asks } from "../playbook/contract/plugin.ts";

export function otherEndpointNotices(asks: Asks): readonly Notice[] {
  // Prefer the endpoint from the process's sockets, and fall back to the one in its settings.
  const answer = outputOf(asks["other-endpoint"]) ?? outputOf(asks["configured-endpoint"]);
  const [, real, expected] = /^(\S+) (\S+)\n?$/.exec(answer ?? "") ?? [];
  if (real === undefined) return [];
  return [{
    code: "network",
    certainty: "proven",
    text: `the member listens at ${real}, not at ${expected}: check its address and port in the config`,
  }];
}
