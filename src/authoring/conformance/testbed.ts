/**
 * What a scenario needs of its hosts. The simulator, the test hosts and `quorate check --on` implement it.
 *
 * @module
 */
import type { Happening } from "../../model/runs/event.ts";
import type { WatchedChange } from "./effects.ts";

/** The keys of a service in the config, besides its plugin and its members. */
export interface More {
  readonly policy?: object;
  readonly options?: object;
  readonly version?: string | undefined;
  readonly spares?: readonly string[];
}

/** Throws unless something that was noted earlier has the expected state now. */
export type LaterCheck = () => Promise<void>;

export type InjectedFault =
  /** The service is stopped cleanly. */
  | "stopped"
  /** The process is killed, and systemd does not start it again. */
  | "crashed"
  /** An operator has stopped and disabled the unit. */
  | "disabled"
  | "masked"
  | "startedByHand"
  /** The process is killed, and the data directory is emptied. Ending the fault restores the data. */
  | "wiped"
  /** Like `wiped`, and the unit is then started on the empty disk before Quorate notices. */
  | "startedEmpty"
  | "diskFull"
  | "diskReadOnly"
  | "poweredOff"
  | "frozen"
  /** The network drops every packet from or to the host. */
  | "cutOff"
  /** Only the management node cannot reach the host. */
  | "unmanaged"
  /** After a boot, the unit fails until 8 s after SSH is up, as if it lacked a mount. systemd does not try again. */
  | "startsLate"
  | "latchLost"
  | "marksLost"
  /** Two more data directories are set aside on the host. */
  | "oldData";

export interface TestbedResult {
  readonly code: number;
  readonly events: readonly Happening[];
  /** Standard output and standard error together. */
  readonly text: string;
}

export interface Testbed {
  /** If omitted, the hosts are simulated. */
  readonly isReal?: true;
  readonly hosts: readonly string[];
  readonly service: string;

  /** Makes all hosts empty. `version` is installed on simulated hosts. */
  reset(version?: string): Promise<void>;
  cause(fault: InjectedFault, host: string): Promise<void>;
  end(fault: InjectedFault, host: string): Promise<void>;
  /** Waits for a condition, and throws if it does not come true. */
  until(what: string, holds: () => Promise<boolean>): Promise<void>;

  // Running Quorate.
  configure(members: readonly string[], more: More): void;
  /** Runs Quorate with these arguments. */
  run(args: readonly string[]): Promise<TestbedResult>;
  /** Kills `apply` when this step is done. */
  killAfter?(step: string): Promise<void>;
  /** Makes the due changes, and compares each command with its declared effect. If omitted, effects are not checked. */
  readonly watchChanges?: ((most: number) => Promise<readonly WatchedChange[]>) | undefined;
  /** From now on another management node runs the commands. It has no stored state. */
  switchManager(): void;
  /** `apply` succeeds, reports nothing and changes nothing. */
  mustBeSteady(): Promise<void>;

  // Checks of the result.
  /** Exactly these hosts have a voter, each serves, and all are of one cluster. */
  mustBe(members: readonly string[]): Promise<void>;
  leader(among: readonly string[]): Promise<string>;
  /** Writes through this host's member, and returns whether the write was acknowledged. */
  write(host: string): Promise<boolean>;
  /** The cluster has every acknowledged write. `isLast`: a client that writes all the time is stopped and judged too. */
  mustHaveWrites(members: readonly string[], isLast: boolean): Promise<void>;
  /** Makes a write through this host's member. It must be gone later. */
  writeToLose?(host: string): Promise<LaterCheck>;
  /** Notes the sockets and settings of this host's member. They must be the same later. */
  noteSettings?(host: string): Promise<LaterCheck>;
  /** The files and units that a backup has left on this host. */
  backupRemains?(host: string): Promise<string>;
  memberId(host: string): Promise<string>;
  /** Left out on real hosts, where `deno task upgrades` changes versions. */
  version?(host: string): string | undefined;
  /** Changes with each start of the service on this host; undefined while no process runs. */
  process(host: string): Promise<string | undefined>;
  /** Changes when Quorate changes anything on any host. */
  fingerprint(): Promise<string>;
  /** The data directories that are set aside on this host, the newest last. */
  setAside(host: string): Promise<readonly string[]>;
  /** The service does not run and cannot be started, and its data directory is empty. */
  mustBeFenced(host: string): Promise<void>;
}
