/**
 * How a plugin adopts an existing cluster. It checks hosts that no config names yet, and proposes a config that changes
 * nothing. It does no I/O, and its commands only read.
 *
 * @module
 */
import type { AdviceText, IsStrict } from "../../model/advice/advice_text.ts";
import type { RecordedMember } from "../../model/facts/node.ts";
import type { Problem } from "../../model/problems/problem.ts";
import type { Asks } from "./plugin.ts";

/** Options that the operator gave because no host reveals them, by their dotted names: `ctlEnv`, `tls.clientCert`. */
export type Wishes = Readonly<Record<string, string>>;

/** Options as a config writes them; a default may be left out. */
export interface WrittenOptions {
  readonly [name: string]: string | number | boolean | WrittenOptions | undefined;
}

/** A host, and what is known of it so far. */
export interface FoundHost {
  /** The name of the host in messages. */
  readonly name: string;
  /** The answers of the probe; undefined if the host could not be checked. */
  readonly asks: Asks | undefined;
  /** Its entry in the member list; undefined until that list has been read. */
  readonly member: RecordedMember | undefined;
}

/**
 * A problem with the way in which an existing cluster is set up. Its `kind` is `stop` if no config can describe the cluster, and
 * `note` for a limit of the config. With `readOnly`, Quorate can observe the cluster, but cannot change it safely, so the config
 * gets `policy.readOnly`.
 */
export type SetupProblem =
  & SetupFinding
  & (IsStrict extends true ? SetupObstacle | { readonly kind: "readOnly" | "note" } : unknown);

/** Only this kind has its advice under `Next`. */
export interface SetupObstacle extends SetupFinding {
  readonly kind: "stop";
  readonly unblock: AdviceText;
}

/** The fields of a {@linkcode SetupProblem}. */
export interface SetupFinding extends Problem {
  readonly kind: "stop" | "readOnly" | "note";
  readonly unblock: string;
  /** The host that `evidence` describes without naming it. Hosts with the same problem are reported together. */
  readonly host?: string;
  /**
   * This problem may be why members are down, or seem to be. So it is shown before those members, and other problems after
   * them.
   */
  readonly comesFirst?: true;
}

/** The proposed config for the hosts. */
export interface Discovered {
  /** The address of each host on the service's own network, in the order in which the hosts were given. */
  readonly addresses: readonly (string | undefined)[];
  /**
   * Candidate options, the most likely first. Only an attempt shows which credentials work. If a problem is a `stop`, they
   * are only used to observe the cluster.
   */
  readonly options: readonly WrittenOptions[];
  /** For each entry of `options`: the options that differ on single hosts. `commonOptions` makes both lists. */
  readonly nodeOptions?: readonly Readonly<Record<string, WrittenOptions>>[];
  readonly problems: readonly SetupProblem[];
  /**
   * The addresses of all voters, as the files of these hosts list them. Without a quorum, Quorate checks those hosts, and
   * takes them for the members if no disk has a member list. If omitted, only the service's own member lists are used.
   */
  readonly peers?: readonly string[];
  /** The names of the hosts whose settings rule out any peer. Each of them has data of its own. */
  readonly standalone?: readonly string[];
}

/** How a plugin finds an existing cluster. `adoptWith` turns it into the `adopt` of a plugin. */
export interface Discovery {
  /** Shell text: functions, and lines of `ask NAME SECONDS COMMAND…`. With `quorate_find_stopped`, it also finds stopped members. */
  readonly probe: string;
  /** Why the release on this host is not supported; it is asked before anything else. It must be pure, and accept any answers. */
  unsupportedRelease?(asks: Asks, wishes: Wishes): Pick<SetupObstacle, "evidence" | "unblock"> | undefined;
  /** Whether the service runs on the host, in any form. It must be pure, and accept any answers. */
  runs(asks: Asks): boolean;
  /** Advice for the operator if the service runs, but its member list cannot be read. */
  readonly unread: AdviceText;
  /** Only a running member can name the other members, because the plugin reads them neither from settings nor from a disk. */
  readonly needsAnswer?: true;
  /**
   * Advice, in whole sentences, on how a node joins after it has been stopped and the data of another cluster has been moved aside.
   * If omitted, the first `apply` lets it join.
   */
  readonly rejoin?: AdviceText;
  /** The options that leave the settings of existing members alone. `init` sets them if another tool generates the settings file. */
  readonly keepingSettings?: Wishes;
  /** It must be pure, and accept any answers. `yaml` parses a YAML or JSON file, and returns undefined for any other text. */
  read(found: readonly FoundHost[], wishes: Wishes, yaml?: (text: string) => unknown): Discovered;
}

/** A {@linkcode SetupProblem} as plain sentences. */
export interface Remark {
  readonly kind: "stop" | "readOnly" | "note";
  readonly what: string;
  readonly now: string;
}

/** {@linkcode Discovered}, with remarks in place of problems. */
export interface Adopted extends Omit<Discovered, "problems"> {
  readonly remarks: readonly Remark[];
}

/** A {@linkcode Discovery} that reports remarks. Only `src/playbook/checks/remarks.ts` reads it. */
export interface Adopt extends Omit<Discovery, "unsupportedRelease" | "read"> {
  unsupportedRelease?(asks: Asks, wishes: Wishes): Pick<Remark, "what" | "now"> | undefined;
  read(found: readonly FoundHost[], wishes: Wishes, yaml?: (text: string) => unknown): Adopted;
}
