/**
 * `quorate move-leader` transfers the leadership of a service to another member.
 *
 * @module
 */
import { checkReadOnly } from "../../engine/decision/read_only_check.ts";
import type { Cli } from "../cli.ts";
import { command } from "../command.ts";
import { requireNode, selectService } from "../config.ts";
import { nodeArgument, type RequestFlags, requestFlags, withRequester } from "../request_run.ts";
import { theService } from "../flags.ts";
import { showPlans } from "./plan.ts";

export default command<RequestFlags, [string, string | undefined]>("move-leader", moveLeader, {
  flags: requestFlags,
  positional: {
    kind: "tuple",
    parameters: [theService.parameters[0], {
      ...nodeArgument,
      optional: true,
      brief: "The next leader [default: any healthy voter]",
    }],
  },
});

async function moveLeader(cli: Cli, flags: RequestFlags, service: string, to?: string): Promise<number> {
  const chosen = await selectService(cli, flags, service);
  if (to !== undefined) requireNode(chosen, to);
  const request = { do: "moveLeader", sinceMs: Date.now(), to } as const;
  if (flags.dryRun) return await showPlans(cli, flags, [chosen], request);
  return await withRequester(cli, flags, [chosen], async (requester) => {
    const code = await requester.perform(service, request);
    if (code !== 0) return code;
    for (const run of requester.runs()) {
      const leader = (await checkReadOnly(run)).seen.members.find((m) => m.leader);
      if (leader !== undefined) requester.note(`${service}: ${leader.node ?? leader.id} is the leader`);
    }
    return code;
  });
}
