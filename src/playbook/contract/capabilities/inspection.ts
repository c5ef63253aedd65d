import type { NodeReader } from "../node_reader.ts";
import type { AdviceText } from "../../../model/advice/advice_text.ts";
import type { Fingerprint, HostNode, NodeFacts, Notice, RecordedMember } from "../../../model/facts/node.ts";
import type { Observation } from "../../../model/facts/observation.ts";
import type { ElectionTraits } from "../../../model/facts/stability.ts";
import type { Position } from "../../../model/history/position.ts";
import type { Tri } from "../../../model/facts/tri.ts";
import type { Command } from "../../dsl/command.ts";
import type { Asked, Asks } from "../asks.ts";

/** Checks that go beyond the health of one member: the network, the data, and the cause of a failed start. */
export interface InspectionCapability {
  /** The ports that a member on this node listens on. If omitted, the network between the members is not checked (S28). */
  ports?(node: HostNode): readonly ServicePort[];
  /** Where the settings of `source` list the member on `target`, as `HOST:PORT`. Asked if `source` has no member list. */
  listedAt?(source: NodeFacts, target: NodeFacts): readonly string[] | undefined;
  /**
   * Shell text that connects from a member's node to a peer's `HOST:PORT`, with the member's own credentials, within 4 s. It exits with
   * 1 if the handshake or the login fails, and says why on standard error. If omitted, the PEM files of `certificates` are tested.
   */
  peerHandshake?(from: NodeFacts, endpoint: string): string | undefined;
  /** What the plugin knows about the service's elections, so that they are counted more exactly (S30). */
  readonly elections?: ElectionTraits;
  /**
   * For clients whose units do not name the file with the members' addresses. `units` is a shell pattern, and `key` an extended
   * regular expression for the name in a line `NAME = HOST, HOST`. `followsMembers`: these units learn of new members while they run,
   * so an edit of the file needs no restart.
   */
  readonly clientConfig?: {
    readonly units: string;
    readonly file: string;
    readonly key: string;
    readonly followsMembers?: boolean;
  };
  /** The service's own client configuration, which this node may have. Its list counts for S31 without any connection. */
  newClient?(node: HostNode): NewClient | undefined;
  /**
   * The members that the settings on this node name, apart from the member list. Before an adoption, Quorate asks those
   * that the list lacks whether they serve a second cluster with the same id (S3).
   */
  namedMembers?(node: HostNode, seen: Observation): readonly NamedMember[];
  /** Compares the members' data thoroughly (S27). If omitted, only the fingerprints of the ordinary check are compared. */
  readonly comparison?: Comparison;
  readonly diagnostics?: Diagnostics;
  /**
   * Searches the log for a recorded position, to find a rollback after which the counters have passed their recorded values
   * again (S32). Return undefined unless there was an election between the two positions, because the search costs a command
   * on each voter.
   */
  logSearch?(recorded: Position, current: Position): LogSearch | undefined;
  /**
   * Before a healthy member is restarted or stopped (S12): why its files would not give the data that it serves from memory. It is
   * undefined if they would. The cure is a rebuild. `readerOn` reads from any node, so that members can be compared.
   */
  flawOfStoredData?(
    node: HostNode,
    seen: Observation,
    readerOn: (node: string) => NodeReader,
  ): Promise<string | undefined>;
  /** Decides from the output of a `judged` command, whatever its exit code. `question` is the one that the command was made with. */
  judge?(question: object, output: Asked): Judgement;
  /** Finds the fatal line in the end of the journal of a failed start. If omitted, the last line is quoted, and proves nothing. */
  fatalLine?(log: string): FatalLine | undefined;
}

/**
 * How a new client finds the cluster. Both scripts run as root with `$dir` and the id `$cluster`, may call the plugin's shell
 * functions, and must change nothing.
 */
export interface NewClient {
  readonly file: string;
  /** The name of the list in messages, such as `mon_host`. */
  readonly setting: string;
  /** Shell text that prints the list. It exits with 1 if the file configures no client, and with a higher code if that is unknown. */
  readonly addresses: string;
  /**
   * Shell text that makes one request with the unchanged file, within 20 s. It exits with 1 if the client cannot connect, and with a
   * higher code if the test could not run. The last line on standard error says why.
   */
  readonly connect?: string;
  /** A file that lists only its own host is meant for the member there, and counts only while that member is healthy. */
  readonly mayBeLocal?: boolean;
}

/** A host that a member's settings name, and how that member's node asks it for its quorum. */
export interface NamedMember {
  readonly host: string;
  /** The name of the setting in messages, such as `mon_host`. */
  readonly setting: string;
  /** Lines of `ask NAME SECONDS COMMAND…`. They may only read, and only from the service's port. */
  readonly question: string;
  /** Undefined unless the answer proves that a quorum serves there, and that the service gives it this cluster's id. */
  read(asks: Asks): ServingQuorum | undefined;
}

/** A quorum, as one of its members reports it. */
export interface ServingQuorum {
  readonly clusterId: string;
  readonly members: readonly RecordedMember[];
  readonly leaderId: string;
}

/** Searches a voter's log for a position that was committed earlier. */
export interface LogSearch {
  /** The name of the counter that is searched for. */
  readonly counter: string;
  /** Lines of `ask NAME SECONDS COMMAND…`. */
  readonly question: string;
  /** `no` only if the log continues without that position. A log that was compacted is `unknown`. */
  isInLog(asks: Asks): Tri;
  /** A slower search, which decides if `isInLog` is unknown. */
  readLogs?(read: NodeReader): Promise<Tri>;
}

/** How a step with a `judged` command ends. */
export type Judgement =
  | { readonly is: "passed"; readonly warning?: string }
  /** The step refuses the change, as with `quorate_refuse`. */
  | { readonly is: "refused"; readonly evidence: string; readonly unblock: AdviceText }
  /** If the step's `retry` applies to `why`, the step begins again with its first command. */
  | { readonly is: "failed"; readonly why: string }
  /** More facts are needed. `next` runs at once on the same node, and must not change anything either. */
  | { readonly is: "open"; readonly next: Command };

/** A TCP port at a node's address. Members talk to each other on `peer` ports. */
export interface ServicePort {
  readonly port: number;
  readonly use: "peer" | "client";
  /** The other members keep this port closed. */
  readonly onlyLeader?: true;
}

/** The line of a log that says why the service exited. */
export interface FatalLine {
  /** Without timestamps and stack traces. Quorate shortens it. */
  readonly line: string;
  /**
   * The line suggests that the data is damaged. A fault of the host may cause the same line, so the tests before a `rebuild`
   * decide.
   */
  readonly damaged: boolean;
  /** The damage is the loss of acknowledged writes. Such a member may well start again, and must not: it would vote without them. */
  readonly lostWrites?: true;
}

/** Compares the members' data more thoroughly than a check does, for example by a hash of all keys (S27). */
export interface Comparison {
  /**
   * Shell text for the node of one voter: lines of `ask NAME SECONDS COMMAND…`. All voters get the same `seen`, so that they
   * can be asked about the same point of the history.
   */
  ask(node: HostNode, seen: Observation): string;
  /** An empty list means that the member gave no usable answer. */
  read(asks: Asks, node: HostNode): readonly Fingerprint[];
}

/** Warnings that only `status` asks a running member for, because they are too expensive for every run. */
export interface Diagnostics {
  /** Lines of `ask NAME SECONDS COMMAND…`. */
  ask(node: HostNode): string;
  read(asks: Asks): readonly Notice[];
}
