/**
 * `quorate move-leader` transfers the leadership of a service to another member.
 *
 * @module
 */
import { checkReadOnly } from "../../engine/read_only_check.ts";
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
  const one = await selectService(cli, flags, service);
  if (to !== undefined) requireNode(one, to);
  const request = { do: "moveLeader", sinceMs: Date.now(), to } as const;
  if (flags.dryRun) return await showPlans(cli, flags, [one], request);
  return await withRequester(cli, flags, [one], async (requester) => {
    const code = await requester.perform(service, request);
    for (const run of code === 0 ? requester.runs() : []) {
      const leader = (await checkReadOnly(run)).seen.members.find((m) => m.leader);
      if (leader !== undefined) requester.note(`${service}: ${leader.node ?? leader.id} is the leader`);
    }
    return code;
  });
}
