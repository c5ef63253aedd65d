/**
 * The documented errors of a ZooKeeper start, with the settings that fix them.
 *
 * @module
 */
import { type AdviceText, advise, type Asks, type Notice } from "quorate";
import { errorWithoutDamage } from "./damage.ts";

interface KnownError {
  readonly error: RegExp;
  readonly cause: string;
  cure(config: string): AdviceText;
}

const KNOWN_ERRORS: readonly KnownError[] = [
  {
    // ZOOKEEPER-3056, and `snapshot.trust.empty` in the Administrator's Guide.
    error: /^No snapshot found, but there are log entries/,
    cause:
      "the data has no snapshot, which is normal for data from ZooKeeper 3.4, but later versions require one",
    cure: (config) =>
      advise(
        {
          if: "this data is from ZooKeeper 3.4, and no snapshot was deleted",
          add: ["snapshot.trust.empty=true", config],
        },
        { once: "the server has written a snapshot", unset: ["it", "that file"] },
      ),
  },
  {
    // `jute.maxbuffer` in the Administrator's Guide.
    error: /^Unreasonable length = \d/,
    // A damaged length gives the same error, so only the operator knows whether such a record exists.
    cause: "the server rejects a record whose stated length exceeds jute.maxbuffer",
    cure: () =>
      advise({
        if: "clients write records of that size",
        start: "Java",
        with: "-Djute.maxbuffer=BYTES, above the length in that error",
      }),
  },
  {
    // ZOOKEEPER-1045.
    error: /^SASL-authentication failed because the specified JAAS configuration section/,
    cause: "quorum.auth.enableSasl is on, but Java finds no login for it",
    cure: (config) =>
      advise(
        {
          start: "Java",
          with: "-Djava.security.auth.login.config=FILE, where FILE has the section in that error",
        },
        { if: "no server is meant to use SASL", unset: ["quorum.auth.enableSasl", config] },
      ),
  },
  {
    // ZOOKEEPER-2967.
    error: /^(Snapshot directory has log files|Log directory has snapshot files)/,
    cause: "dataDir and dataLogDir do not match the files in those directories",
    cure: (config) =>
      advise({
        set: "dataDir to the directory with the snapshots, and dataLogDir to the one with the logs,",
        in: config,
      }),
  },
];

/** `config`: the path of zoo.cfg. */
export function knownErrorNotices(asks: Asks, config: string): readonly Notice[] {
  const line = errorWithoutDamage(asks) ?? "";
  return KNOWN_ERRORS.filter(({ error }) => error.test(line))
    .map(({ cause, cure }) => ({ code: "unit", certainty: "proven", text: cause, cure: cure(config) }));
}
