/**
 * `quorate endpoints` prints the client addresses of a service.
 *
 * @module
 */
import { viewOf } from "../../engine/facts/view.ts";
import { type EndpointFormat, endpointFormats, endpointsText, noEndpoints } from "../../model/endpoints.ts";
import { exitCodeOf } from "../../model/exit_codes.ts";
import { compose } from "../../manager/compose.ts";
import { type Cli, EXIT, Exit, type GlobalFlags, stateDir, viaSsh } from "../cli.ts";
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
  const [run] = composed.runs();
  if (run === undefined) throw new TypeError(`${name} was not bound`);
  const seen = await viewOf(run).observe();
  const addressOf = (node: string) => run.target.nodes.find((n) => n.name === node)?.address;
  const isTrusted = seen.state === "held" && seen.conflicts.length === 0;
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
