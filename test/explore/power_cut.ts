/**
 * The event of a power cut: all hosts stop at once, lose what they have not flushed, and boot again.
 *
 * @module
 */
import type { Value } from "./types.ts";

export const powerCut: Value = {
  lab: { blockDisk: true },
  // Flush the set-up's files, which on a real host would be old. The files of Quorate and of the service are
  // deliberately not flushed.
  prepare: ({ lab }) => lab.flush(...lab.hosts.map(({ name }) => name)),
  async happen(scene) {
    const { lab } = scene;
    const hosts = lab.hosts.map(({ name }) => name).filter((name) => !scene.isDown(name));
    scene.fault({ hosts, remove: () => Promise.resolve() });
    await lab.cutPower(...hosts);
    await Promise.all(hosts.map((host) => lab.boot(host)));
  },
};
