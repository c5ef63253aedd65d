/**
 * The byte offsets of the few fields that a node's shell must read itself, without the decoders. A check has
 * only one round trip, so the node itself finds the leader and waits for a commit. A removal counts the
 * voters again at the last moment. And a step's command has to fail on a Kafka error, even in a runbook.
 *
 * @module
 */
import { AUTO_JOIN, HOLE, string } from "./requests.ts";

/** `OFFSET BYTES`, for `number` and `succeeded` in pipe.sh. An answer begins with its correlation id and empty tags, in 5 bytes. */
const field = (offset: number, bytes: number): string => `${offset} ${bytes}`;

/** Each of these becomes a shell variable of the same name on the node. */
export const positions = {
  // Fetch v17. The leader's endpoint is a tagged field at the end, which is missing if the controller knows no leader.
  fetchError: field(9, 2),
  leaderEndpoint: field(90, 6),
  leaderHost: 90,
  leaderPortAfterHost: field(0, 4),

  // DescribeQuorum v2. These offsets hold if the answer has no error text.
  quorumError: field(5, 2),
  partitionError: field(33, 2),
  leaderId: field(36, 4),
  highWatermark: field(44, 8),
  votersPlusOne: field(52, 1),
  firstVoterId: field(53, 4),
  firstVoterLogEnd: field(73, 8),
  voterBytes: 45,
  /**
   * A pattern whose second group is the log end of a replica. Its placeholders are the member id and the node
   * id, because a static voter has no directory id.
   */
  logEndOfMember: `(${HOLE.member}|${HOLE.int32}0{32})(.{16})`,
  notAuthorized: 31,

  // Offsets in the responses to AddRaftVoter, RemoveRaftVoter, UpdateFeatures and UnregisterController.
  changeError: field(9, 2),
  changeErrorText: 11,

  // DescribeConfigs v4.
  configError: field(10, 2),
  autoJoinEnabled: string(AUTO_JOIN) + string("true"),
} as const;
