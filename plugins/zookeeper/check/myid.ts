/**
 * Compares a server's id in `myid` with its line in the list of servers, and with its latch.
 *
 * Quorate never repairs `myid`, because only that file distinguishes this server's data from a copy of another
 * server's.
 *
 * @module
 */
import {
  type AdviceText,
  advise,
  type Asks,
  type HostNode,
  linesOf,
  type NodeReading,
  type Notice,
  outputOf,
} from "quorate";
import { peerAddress, type ZooKeeperOptions } from "../options.ts";
import { hasWildcard, listedIn, ownId } from "../settings/wildcard_address.ts";
import { isStandalone } from "./standalone.ts";

/** The exit code of `zk_disk_id` for a directory without data. */
const NO_DATA = 1;

/** A missing id, and the one that the list has for this host. */
export const missingId = (
  dataDir: string,
  listed: string,
): { readonly text: string; readonly cure: AdviceText } => ({
  text:
    `${dataDir}/myid is missing or holds no id, but the list of servers has this host as server.${listed}`,
  cure: advise({ write: [listed, `${dataDir}/myid`] }),
});

/** The id in `myid`, and the one in the `server.N` line that has this host's address. */
export function statedIds(
  asks: Asks,
  options: ZooKeeperOptions,
  node: HostNode | undefined,
): NodeReading["statedIds"] {
  const found = ownId(asks);
  const listed = node && listedId(asks, options, node);
  return found === undefined || listed === undefined || isStandalone(asks) ? [] : [
    { of: "member", id: found, place: `${options.dataDir}/myid`, kind: "setting" },
    { of: "member", id: listed, place: "the host's line in the list of servers", kind: "list" },
  ];
}

/**
 * Whether a leader has ever synchronized this data. `epochs` is the accepted and the current epoch, such as `7 4`.
 * A server that starts on an empty disk writes the epoch 0, and an empty snapshot.
 */
export const hasSynchronized = (epochs = ""): boolean => / [1-9]\d*$/m.test(epochs);

const MAY_OUTVOTE = advise(
  { note: "its data has never been in a quorum, and could outvote the others" },
  ":",
  { unless: "the ensemble is new", note: "that is safe only while they have a quorum" },
);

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
  const isMissing = found === undefined && listed !== undefined && (latched ?? listed) === listed;
  if (isMissing && !serves && hasMemberData(asks)) {
    const { text, cure } = missingId(dataDir, listed);
    const unless = latched && "the data is a copy of another server's";
    const restart = asks.port !== undefined && advise({ restart: "ZooKeeper", on: "this host" });
    const risk = !hasSynchronized(outputOf(asks.epochs)) && MAY_OUTVOTE;
    return [{
      code: "identity",
      certainty: "proven",
      text,
      cure: advise({ unless, do: cure }, "then", restart, risk),
      ...restart !== false && { effect: { does: "restarts" } },
    }];
  }
  if (latched === undefined || found === undefined || found === latched) return [];
  return [{
    code: "unit",
    certainty: "proven",
    text:
      `${dataDir}/myid has the id ${found}, but this node is server ${latched}. If an installer has changed only that file, ` +
      `write ${latched} into it again, and give the installer the ids that \`quorate inventory\` prints`,
  }];
}

/** The id of the only line with this node's address, or with a wildcard for it. */
export function listedId(asks: Asks, options: ZooKeeperOptions, node: HostNode): string | undefined {
  const servers = listedIn(asks, options.clientPort) ?? [];
  const ownLines = servers.filter((server) =>
    hasWildcard(server) || server.peerUrls.includes(peerAddress(node, options))
  );
  // If two lines have the same key, one of them is lost in parsing, so the result would be unreliable.
  return ownLines.length === 1 && servers.length === linesOf(outputOf(asks.list)).length
    ? ownLines[0]?.id
    : undefined;
}

/**
 * Whether it is safe to advise writing an id into `myid`. It is unsafe for a wiped server or a standalone
 * server (which has no epoch files), because the id would let it vote. It is also unsafe for a node with an
 * intent or a fence, whose id is changing.
 */
function hasMemberData({ epochs, disk, intent, fenced }: Asks): boolean {
  const hasEpochFiles = epochs?.code === 0;
  const isWiped = disk?.code === NO_DATA || disk?.out.endsWith(" blank\n");
  const isIdChanging = intent?.code === 0 || fenced?.code === 0;
  return hasEpochFiles && !isWiped && !isIdChanging;
}
