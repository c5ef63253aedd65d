/** The types for one node of the small model cluster, and for one entry of its member list. */
import { clusterId } from "../unit/core_samples.ts";
import type { Blindness } from "../sim/blind/blindness.ts";

/** The true state of one node, and which parts of it Quorate can see. */
export interface Spot {
  readonly process: boolean;
  /** The process takes part in the cluster. If false, it may have lost its network, for example. */
  readonly serves: boolean;
  /** The process still reports a leader, although it is cut off. */
  readonly deceived: boolean;
  /** The process was started with settings that differ from the config. */
  readonly drifted: boolean;
  /** The id of the member whose data is stored on the node. */
  readonly data: string | undefined;
  readonly cluster: string;
  readonly pristine: boolean;
  /** The member was started on a wiped disk, which now has only its ids. */
  readonly blank: boolean;
  /** The service cannot use its data, and its error proves that. */
  readonly damaged: boolean;
  readonly latch: string | undefined;
  readonly intent: boolean;
  readonly started: boolean;
  readonly fenced: boolean;
  /** An operator has stopped and masked the unit. */
  readonly held: boolean;
  /** An operator has enabled or disabled the unit. */
  readonly enabled?: boolean;
  readonly lacks: boolean;
  /** The service comes up when it is started. An unreadable certificate, for example, would prevent that. */
  readonly starts: boolean;
  // The next fields say which sources of facts work: SSH, the other members, the disk, the process list, the
  // marks, and the service itself.
  readonly reached: boolean;
  readonly told: boolean;
  readonly readable: boolean;
  readonly mounted: boolean;
  readonly scanned: boolean;
  readonly marks: boolean;
  readonly answers: boolean;
  /** Further facts that Quorate does not get. */
  readonly blindness?: Blindness;
  /** The member's log lacks acknowledged writes. */
  readonly behind?: boolean;
}
export const nothing: Spot = {
  process: false,
  serves: true,
  deceived: false,
  drifted: false,
  data: undefined,
  cluster: clusterId,
  pristine: false,
  blank: false,
  damaged: false,
  latch: undefined,
  intent: false,
  started: false,
  fenced: false,
  held: false,
  lacks: false,
  starts: true,
  reached: true,
  told: true,
  readable: true,
  mounted: true,
  scanned: true,
  marks: true,
  answers: true,
};

export interface Recorded {
  readonly id: string;
  readonly node: string;
  readonly voter: boolean;
  /** The member has run at least once, so the member list has its name. */
  readonly named: boolean;
  readonly inSync: boolean;
}

export const TOKEN = "0123";
