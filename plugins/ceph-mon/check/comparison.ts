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
import { type Comparison, type Fingerprint, outputOf, quote } from "quorate";

/** The output of `ceph_digest`: the Paxos version, the number of keys, and their hash. */
const DIGEST_LINE = /^(\d+) (\d+) ([0-9a-f]{16})\n$/;

/**
 * Each node takes two samples, so that the nodes usually have one version in common. They do not start at the same
 * time, and a busy cluster commits about once a second.
 */
const SAMPLE_SECONDS = [1, 2];

export const storeComparison: Comparison = {
  ask(_node, { members, nodes }) {
    const inQuorum = Object.values(nodes).flatMap(({ view }) => view?.inQuorum ?? []);
    const exited = members.find(({ id, node = "" }) =>
      inQuorum.includes(id) && nodes[node]?.process === "no"
    );
    return `ceph_ask_digests "$dir" ${quote(exited?.id ?? "")} ${SAMPLE_SECONDS.join(" ")}\n`;
  },
  read: (asks) => {
    const found = SAMPLE_SECONDS.flatMap((second): readonly Fingerprint[] => {
      const asked = asks[`digest.${second}`];
      const [, version, keys, hash] = DIGEST_LINE.exec(outputOf(asked) ?? "") ?? [];
      return version === undefined
        ? []
        : [{ at: `version ${version}`, is: `${keys} keys with hash ${hash}` }];
    });
    // An idle cluster has the same version in both samples. Each version is reported once.
    return [...new Map(found.map((fingerprint) => [fingerprint.at, fingerprint])).values()];
  },
};
