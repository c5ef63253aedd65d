/**
 * `quorate endpoints` prints the client addresses of a service.
 *
 * @module
 */
import { findOtherQuorum } from "../../engine/probes/other_quorums.ts";
import { viewOf } from "../../engine/view/view.ts";
import {
  type EndpointFormat,
  endpointFormats,
  endpointsText,
  noEndpoints,
} from "../../model/network/endpoints.ts";
import { exitCodeOf } from "../../model/problems/exit_codes.ts";
import { compose } from "../../manager/compose.ts";
import { inOwnState } from "../../manager/own_cluster.ts";
import { isAdopted, type Memory } from "../../model/facts/observation.ts";
import { notAccepted } from "../../classify/assessment/accepted_cluster.ts";
import { messageOf } from "../../state/state_error.ts";
import { type Cli, EXIT, Exit, type GlobalFlags, say, stateDir, viaSsh, warningLine } from "../cli.ts";
import { command } from "../command.ts";
import { selectServices } from "../config.ts";
import { output, theService } from "../flags.ts";

type EndpointsFlags = GlobalFlags & { readonly output: EndpointFormat };

export default command("endpoints", endpoints, {
  flags: { output: output(endpointFormats) },
  positional: theService,
});

async function endpoints(cli: Cli, flags: EndpointsFlags, name: string): Promise<number> {
  const selection = await selectServices(cli, flags, [name], false);
  await using composed = compose(selection.services, stateDir(cli, flags), cli, viaSsh(cli, flags));
  const [run] = await Promise.all(composed.runs().map((presumed) => inOwnState(presumed, false)));
  if (run === undefined) throw new TypeError(`${name} was not bound`);
  const seen = await viewOf(run).observe();
  const addressOf = (node: string) => run.target.nodes.find((n) => n.name === node)?.address;
  const isTrusted = seen.state === "held" && seen.conflicts.length === 0;
  if (isTrusted) {
    // A user who only needs the addresses may have no access to the manager's state directory.
    const memory = await run.outside.store.readMemory().catch((error): Memory => {
      const warning = `cannot check whether a recovery has replaced this cluster. ${messageOf(error)}`;
      say(cli, flags, [warningLine(warning)]);
      return { attempts: {} };
    });
    const refusal = notAccepted({ target: run.target, seen, memory }) ??
      (isAdopted(seen) ? undefined : await findOtherQuorum(run, seen));
    if (refusal !== undefined) {
      throw new Exit(EXIT.refused, `${name}: ${refusal.evidence}; see \`quorate status ${name}\``);
    }
  }
  const text = isTrusted ? endpointsText(name, seen.members, flags.output, addressOf) : undefined;
  if (text !== undefined) {
    cli.out.write(text);
    return EXIT.ok;
  }
  const why = isTrusted
    ? noEndpoints(flags.output)
    : `no quorum confirms its member list; see \`quorate status ${name}\``;
  throw new Exit(seen.state === "lost" ? exitCodeOf.quorumLost : EXIT.refused, `${name}: ${why}`);
}
