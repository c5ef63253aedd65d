import type { DetailsOf, PluginDetails, Settings } from "quorate";
import type { PodDetails } from "./kubeadm/pod_details.ts";

/** The facts that the node check reads about etcd, besides its settings. */
interface Own {
  /** The target version, if the cluster is being downgraded. */
  readonly downgrade: string;
  /** etcd 3.6 and later: the version in whose format the member's data is stored. */
  readonly stored: string;
  /** The member requires a user and a password. */
  readonly passwords: true;
  /** By a value of `auth-token`, the method and the key that it stands for on this node (settings/token_key.ts). */
  readonly tokenKeys: Settings;
  /** The node has no etcd. */
  readonly noProgram: true;
  /** The running member has no HTTP gateway (settings/learner_auth.ts). */
  readonly noGateway: true;
  /** The member answers at the node's address, but its advertised client URLs do not lead to its host. */
  readonly advertisesElsewhere: true;
  /** The member's revision at the time of the check (check/comparison.ts). */
  readonly revision: bigint;
  /** The first certificate path of the config that is missing on the node. */
  readonly noCertificate: string;
  /** Only if etcd runs in a static pod. */
  readonly pod: PodDetails;
}
export type EtcdDetails = PluginDetails<Own>;

export const detailsOf: DetailsOf<Own> = (facts) => facts?.details ?? {};
