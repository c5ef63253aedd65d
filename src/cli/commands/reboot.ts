/**
 * `quorate reboot` reboots hosts in turn without risking a quorum.
 *
 * @module
 */
import { hostsOf, MaintainedHost } from "../../features/maintenance/host.ts";
import { rebootHosts } from "../../features/maintenance/reboot.ts";
import { progressFile, progressLock } from "../../features/maintenance/reboot_progress.ts";
import { type Cli, Exit, isVerbose, stateDir } from "../cli.ts";
import { command } from "../command.ts";
import {
  allServices,
  hostNamed,
  newToken,
  nodeArgument,
  operatorOf,
  type RiskyFlags,
  riskyFlags,
  withRequester,
} from "../request_run.ts";
import { toggle } from "../flags.ts";
import { exitCodeOf } from "../../model/problems/exit_codes.ts";
import { showRuns } from "./plan.ts";

type RebootFlags = RiskyFlags & { readonly ifNeeded: boolean };

export default command("reboot", reboot, {
  flags: {
    ifNeeded: toggle("Reboot only the hosts on which an update requires a reboot"),
    ...riskyFlags,
    dryRun: toggle("Only show the order; with -v, also the steps for the first host"),
  },
  positional: {
    kind: "array",
    parameter: { ...nodeArgument, brief: "A node of the config [default: all members and spares]" },
  },
});

async function reboot(cli: Cli, flags: RebootFlags, ...names: string[]): Promise<number> {
  const read = await allServices(cli, flags);
  const listed = read.services.flatMap(({ service }) => [...service.members, ...service.spares ?? []]);
  const wanted = new Set(names.length > 0 ? names : listed.map((n) => n.name));
  const nodes = [...wanted].map((name) => hostNamed(read, name));
  const { ifNeeded, dryRun } = flags;
  const dir = stateDir(cli, flags);
  await using lock = await progressLock(dir);
  if (lock === undefined) {
    throw new Exit(exitCodeOf.unfinished, "another run is rebooting hosts; try again when it has ended");
  }
  return await withRequester(
    cli,
    flags,
    read.services,
    (requester) =>
      rebootHosts(requester, progressFile(dir), {
        hosts: hostsOf(requester, nodes),
        areNamed: names.length > 0,
        ifNeeded,
        show: !dryRun ? undefined : (host, request) =>
          isVerbose(flags)
            ? showRuns(
              cli,
              flags,
              read.services,
              new MaintainedHost(requester, host.node).maintenanceRuns(request),
            )
            : Promise.resolve(0),
        by: operatorOf(cli),
        token: newToken(),
        nowMs: Date.now(),
      }),
  );
}
