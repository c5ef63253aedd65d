/**
 * Runs the scripts with which a condition is created and removed.
 *
 * @module
 */
import type { Fault, Scene } from "./types.ts";

/**
 * Runs a script on the host, with the server's pid in `$pid`. A latent condition has existed for a long time,
 * so a power cut must not undo it.
 */
export async function change({ lab, cluster }: Scene, host: string, script: string): Promise<string> {
  const printed = await lab.must(host, `set -e; pid=$(pgrep -xo ${cluster.process})\n${script}`);
  await lab.flush(host);
  return printed;
}

/** Registers a fault on the host that this script removes. */
export function removedBy(scene: Scene, host: string, script: string, more: Partial<Fault> = {}): void {
  scene.fault({ hosts: [host], ...more, remove: async () => void await scene.lab.must(host, script) });
}
