/**
 * Raises the limit of open files of this process. `deno` does that at its start, but the runtime of `deno compile` does not
 * (2.9.5), and systemd and cron start a process with a limit of 1024.
 *
 * @module
 */
import type { Config } from "../../config/config.ts";
import { here } from "../../manager/local_exec.ts";

/** A node or a service needs only a few files. Up to this number the usual limit is ample, so a run starts no process for it. */
const FEW = 100;

/** Sets the soft limit to the hard limit, if these configs may need that. If that fails, the run continues with its limit. */
export async function raiseOpenFilesFor(configs: readonly Config[]): Promise<void> {
  const count = configs.reduce((sum, { nodes, services }) => sum + nodes.length + services.length, 0);
  if (count <= FEW) return;
  await here(`prlimit --pid ${Deno.pid} --nofile="$(ulimit -H -n):"`, { timeoutMs: 10_000 });
}
