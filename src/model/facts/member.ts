import type { Unproven } from "./proof.ts";
import type { WriteFault } from "./service_view.ts";
import type { Tri } from "./tri.ts";

/** An entry of the member list, with its node and its health. */
export interface Member {
  /** The service's own id, as text: etcd ids are 64-bit. */
  readonly id: string;
  readonly name: string;
  /** The member's node in the config. Undefined unless the match is proven (S3). */
  readonly node: string | undefined;
  readonly role: "voter" | "learner" | "observer";
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  readonly leader: boolean;
  /** The setting that keeps this voter from leading, such as `disallowed_leaders`. */
  readonly mayNotLead?: string;
  /**
   * `healthy` needs both a linearizable read and a local status that names a leader (S5). `unknown`: neither the
   * member's node nor a peer could report its state (S4).
   */
  readonly health: "healthy" | "unhealthy" | "unknown";
  /** Whether the member is a learner that this observation has found in sync with the leader. */
  readonly caughtUp: Tri;
  readonly version: string | undefined;
  /**
   * S27: the member's data differs from that of a majority. It counts as unhealthy, although it runs and votes, and may
   * lead.
   */
  readonly diverged?: true;
  /** S5: the member cannot acknowledge a write. It counts as unhealthy, although it runs and votes, and may lead. */
  readonly writeFault?: WriteFault;
  /**
   * S5: the member seems to be a healthy voter, but the check of its own node has not proven that. The margin does not
   * count it.
   */
  readonly unproven?: Unproven;
  /** The member's health is unknown, and the plugin has no `askPeers` function to ask the other members about it (S4). */
  readonly needsAskPeers?: true;
  /** The member's node is in maintenance. It counts as unhealthy, although it may run and vote. */
  readonly maintenance?: true;
}
