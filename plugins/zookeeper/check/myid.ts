/**
 * Compares a server's id in `myid` with its line in the list of servers, and with its latch.
 *
 * Quorate never writes that file back, because it is all that tells this server's data from a copy of another server's.
 *
 * @module
 */
import { type Asks, type HostNode, linesOf, type Notice, outputOf } from "quorate";
import { peerAddress, type ZooKeeperOptions } from "../options.ts";
import { hasWildcard, listedIn, ownId } from "../settings/wildcard_address.ts";

/** What a server's files say about its id. */
interface Ids {
  readonly dataDir: string;
  /** In `myid`. */
  readonly found: string | undefined;
  /** In the line with its host's address. */
  readonly listed: string;
}

/** The mismatch, and the change that removes it. Without a latch, nothing proves that the list is right. */
export const idMismatch = ({ dataDir, found, listed }: Ids): Record<"text" | "cure", string> => ({
  text: `${dataDir}/myid ${
    found === undefined ? "is missing or holds no id" : `has the id ${found}`
  }, but the list of servers has this host as server.${listed}`,
  cure: `write ${listed} into ${dataDir}/myid${
    found === undefined ? "" : ` (or, if ${found} is right, correct the list on all servers)`
  }`,
});

/** Reads `zk_epochs`. A server that starts on an empty disk writes the epoch 0, and an empty snapshot. */
export const hasSynchronized = (epochs = ""): boolean => / [1-9]\d*$/m.test(epochs);

const MAY_OUTVOTE = ". Its data has never been in a quorum, and could outvote the others: " +
  "unless the ensemble is new, do that only while they have a quorum";

/** `serves`: the server is part of a working ensemble, so only its next start is at risk. */
export function idNotices(
  asks: Asks,
  options: ZooKeeperOptions,
  node: HostNode | undefined,
  serves: boolean,
): readonly Notice[] {
  const latched = /^memberId=(\d+)$/m.exec(outputOf(asks.latch) ?? "")?.[1];
  const found = ownId(asks);
  const listed = node && listedId(asks, options, node);
  const { dataDir } = options;
  const mismatch = listed === undefined || listed === found || serves || !hasMemberData(asks)
    ? undefined
    : explained({ dataDir, found, listed }, latched);
  if (mismatch !== undefined) {
    const restart = asks.port === undefined ? "" : ", and restart ZooKeeper";
    const risk = hasSynchronized(outputOf(asks.epochs)) ? "" : MAY_OUTVOTE;
    return [{
      code: "identity",
      certainty: "probable",
      text: mismatch.text,
      cure: mismatch.cure + restart + risk,
      ...restart !== "" && { effect: { does: "restarts" } },
    }];
  }
  return latched === undefined || found === undefined || found === latched ? [] : [{
    code: "unit",
    certainty: "proven",
    text:
      `${dataDir}/myid has the id ${found}, but this node is server ${latched}. If an installer has changed only that file, ` +
      `write ${latched} into it again, and give the installer the ids that \`quorate inventory\` prints`,
  }];
}

/** The latch shows which of the two files has changed. Undefined if it agrees with neither. */
function explained(ids: Ids, latched: string | undefined): ReturnType<typeof idMismatch> | undefined {
  const { dataDir, found, listed } = ids;
  const { text, cure } = idMismatch(ids);
  if (latched === undefined) return { text, cure };
  if (latched === listed) {
    return {
      text,
      cure: `write ${listed} into ${dataDir}/myid, unless the data is a copy of another server's`,
    };
  }
  return latched !== found ? undefined : {
    text: `${text}: change that key back to server.${found} on all servers`,
    cure: `keep myid, and rename server.${listed} to server.${found} in the list of every server`,
  };
}

/** The id of the only line with this node's address, or with a wildcard for it. */
function listedId(asks: Asks, options: ZooKeeperOptions, node: HostNode): string | undefined {
  const all = listedIn(asks, options.clientPort) ?? [];
  const own = all.filter((m) => hasWildcard(m) || m.peerUrls.includes(peerAddress(node, options)));
  // A key that is used twice hides a line.
  return own.length === 1 && all.length === linesOf(outputOf(asks.list)).length ? own[0]?.id : undefined;
}

/**
 * An id would let a wiped server vote, or a standalone one, which has no epoch files. A node with an intent or a fence is between two
 * ids.
 */
const hasMemberData = (asks: Asks): boolean =>
  asks.epochs?.code === 0 && asks.disk?.code !== 1 && !asks.disk?.out.endsWith(" blank\n") &&
  asks.intent?.code !== 0 && asks.fenced?.code !== 0;
