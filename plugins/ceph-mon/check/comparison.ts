/**
 * Compares the monitors' stores (S27). Each commit of Paxos is one atomic write of the same bytes on every monitor, so stores at the
 * same version hold the same keys and values. `ceph mon scrub` checks the same, but reports only to the cluster log, and at no fixed
 * time.
 *
 * The hash covers cephx keys, the config database, `config-key` entries, the file system maps and the changes of the OSD map. It
 * leaves out what a monitor also writes outside Paxos: full OSD maps, and the map of monitors, which an operator can inject.
 *
 * @module
 */
import { type Comparison, type Fingerprint, outputOf } from "quorate";

/**
 * Each node takes two samples, so that the nodes usually have one version in common. They do not start at the same
 * time, and a busy cluster commits about once a second.
 */
const SAMPLES = [1, 2];

export const storeComparison: Comparison = {
  ask: () =>
    `${SAMPLES.map((second) => `ask digest.${second} 0 ceph_digest "$dir" ${second} &\n`).join("")}wait\n`,
  read: (asks) => {
    const found = SAMPLES.flatMap((second): readonly Fingerprint[] => {
      const asked = asks[`digest.${second}`];
      const [, version, keys, hash] = /^(\d+) (\d+) ([0-9a-f]{16})\n$/.exec(outputOf(asked) ?? "") ?? [];
      return version === undefined
        ? []
        : [{ at: `version ${version}`, is: `${keys} keys with hash ${hash}` }];
    });
    return [...new Map(found.map((fingerprint) => [fingerprint.at, fingerprint])).values()];
  },
};
