/**
 * What the node check reads of a static pod.
 *
 * @module
 */
import type { PodFacts } from "quorate";
import type { PodManifest } from "./manifest.ts";

export interface PodDetails extends Omit<PodFacts, "manifest"> {
  readonly manifest: PodManifest | undefined;
  /** The member id in the data of an impostor. The node's facts have that of the latch. */
  readonly impostorId?: string | undefined;
}
