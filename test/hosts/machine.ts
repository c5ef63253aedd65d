/**
 * Tests whether this machine can run test hosts, without changing it.
 *
 * @module
 */
import { cgroupRoot, exists } from "./place.ts";
import { sh } from "./process.ts";

/** A script that tries the namespaces and mounts that hosts need. Its mounts disappear with its namespace. */
const PROBE = `
  [ -w "$1/cgroup.procs" ] || { echo "$1 is read-only" >&2; exit 1; }
  unshare --mount --net --pid --fork sh -ec '
    mount -t tmpfs none /tmp; cd /tmp; mkdir up work root
    mount -t overlay -o lowerdir=/,upperdir=up,workdir=work none root'`;

/** Returns the reason why test hosts cannot start on this machine, or undefined if none is known. */
export async function hostObstacle(): Promise<string | undefined> {
  if (Deno.build.os !== "linux") return "this machine does not run Linux";
  if (Deno.uid() !== 0) return "you are not root";
  const system = exists("/etc/os-release") ? Deno.readTextFileSync("/etc/os-release") : "";
  if (!/^VERSION_CODENAME=bookworm$/m.test(system)) return "this machine does not run Debian 12";
  try {
    await sh(PROBE, [cgroupRoot()]);
    return undefined;
  } catch (error) {
    return `this machine allows no containers (${String(error).trim().split("\n").at(-1)})`;
  }
}
