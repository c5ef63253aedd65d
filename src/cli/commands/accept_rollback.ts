/**
 * `quorate accept-rollback` accepts the data that a cluster serves now, although it lacks earlier writes (S32).
 *
 * @module
 */
import { type Cli, EXIT } from "../cli.ts";
import { command } from "../command.ts";
import { selectService } from "../config.ts";
import { theService } from "../flags.ts";
import { type RequestFlags, requestFlags, withRequester } from "../request_run.ts";
import { showPlans } from "./plan.ts";

export default command("accept-rollback", acceptRollback, { flags: requestFlags, positional: theService });

async function acceptRollback(cli: Cli, flags: RequestFlags, service: string): Promise<number> {
  const chosen = await selectService(cli, flags, service);
  const request = { do: "acceptRollback", sinceMs: Date.now() } as const;
  if (flags.dryRun) return await showPlans(cli, flags, [chosen], request);
  return await withRequester(cli, flags, [chosen], async (requester) => {
    const code = await requester.perform(service, request);
    if (code !== EXIT.ok) return code;
    const isReadOnly = requester.runs().some(({ target }) => target.policy.readOnly !== undefined);
    const scope = isReadOnly
      ? "on this management node. The nodes of a read-only service get no mark, so repeat the command on any other management node"
      : "for all management nodes";
    requester.note(`${service}: the present data is accepted ${scope}`);
    return code;
  });
}
