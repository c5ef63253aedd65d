/**
 * The documented errors of a ZooKeeper start, with the settings that fix them.
 *
 * @module
 */
import type { Asks, Notice } from "quorate";
import { errorWithoutDamage } from "./damage.ts";

interface KnownError {
  readonly error: RegExp;
  readonly cause: string;
  cure(config: string): string;
}

const KNOWN_ERRORS: readonly KnownError[] = [
  {
    // ZOOKEEPER-3056, and `snapshot.trust.empty` in the Administrator's Guide.
    error: /^No snapshot found, but there are log entries/,
    cause:
      "the data has no snapshot, which is normal for data from ZooKeeper 3.4, but later versions require one",
    cure: (config) =>
      `if this data is from ZooKeeper 3.4, and no snapshot was deleted, add snapshot.trust.empty=true to ${config}, ` +
      "and keep it there only until the server has written a snapshot",
  },
  {
    // `jute.maxbuffer` in the Administrator's Guide.
    error: /^Unreasonable length = \d/,
    cause: "a record in the data is larger than jute.maxbuffer",
    cure: () => "start Java with -Djute.maxbuffer=BYTES, above the length in that error",
  },
  {
    // ZOOKEEPER-1045.
    error: /^SASL-authentication failed because the specified JAAS configuration section/,
    cause: "quorum.auth.enableSasl is on, but Java finds no login for it",
    cure: (config) =>
      "start Java with -Djava.security.auth.login.config=FILE, where FILE has the section in that error. " +
      `If no server is meant to use SASL, remove quorum.auth.enableSasl from ${config}`,
  },
  {
    // ZOOKEEPER-2967.
    error: /^(Snapshot directory has log files|Log directory has snapshot files)/,
    cause: "dataDir and dataLogDir do not match the files in those directories",
    cure: (config) =>
      `in ${config}, let dataDir name the directory with the snapshots, and dataLogDir the one with the logs`,
  },
];

/** `config`: the path of zoo.cfg. */
export function knownErrorNotices(asks: Asks, config: string): readonly Notice[] {
  const line = errorWithoutDamage(asks) ?? "";
  return KNOWN_ERRORS.filter(({ error }) => error.test(line))
    .map(({ cause, cure }) => ({ code: "unit", certainty: "probable", text: cause, cure: cure(config) }));
}
