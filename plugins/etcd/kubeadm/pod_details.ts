/**
 * What the node check reads of a static pod.
 *
 * @module
 */
import type { PodFacts } from "quorate";
import type { PodManifest } from "./manifest.ts";

export interface PodDetails extends Omit<PodFacts, "manifest"> {
  readonly manifest: PodManifest | undefined;
  /**
   * Set if etcd has started an empty cluster of its own on a wiped disk (an "impostor", see reading.ts): the member id in
   * that data. The node's other facts keep the id that Quorate has recorded for the real member.
   */
  readonly impostorId?: string | undefined;
}
