import type { Unproven } from "./proof.ts";
import type { WriteFault } from "./service_view.ts";
import type { Tri } from "./tri.ts";

/** An entry of the member list, with its node and its health. */
export interface Member {
  /** The service's own id, as text: etcd ids are 64-bit. */
  readonly id: string;
  readonly name: string;
  /** Its node in the config, if that is proven (S3). */
  readonly node: string | undefined;
  readonly role: "voter" | "learner" | "observer";
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  readonly leader: boolean;
  /** S5: `healthy` needs both signals. `unknown`: neither its node nor a peer could report its state (S4). */
  readonly health: "healthy" | "unhealthy" | "unknown";
  /** A learner that is in sync in this very observation. */
  readonly caughtUp: Tri;
  readonly version: string | undefined;
  /** S27: its data differs from that of a majority. It counts as unhealthy, although it runs and votes, and may lead. */
  readonly diverged?: true;
  /** S5: it cannot acknowledge a write. It counts as unhealthy, although it runs and votes, and may lead. */
  readonly writeFault?: WriteFault;
  /** S5: it is a healthy voter as far as is known, but its own node has not proven that. The margin is counted without it. */
  readonly unproven?: Unproven;
  /** Its health is unknown, and the plugin has no `askPeers` with which the other members could be asked (S4). */
  readonly needsAskPeers?: true;
  /** Its node is in maintenance. It counts as unhealthy, although it may run and vote. */
  readonly maintenance?: true;
}
