/**
 * What an examination knows beyond the node check, and what its sources get.
 *
 * @module
 */
import type { Unsent } from "../../alerts/sent_format.ts";
import type { Checked } from "../../engine/decision/read_only_check.ts";
import type { HostTests } from "../../features/audit/host_tests.ts";
import type { Requirements } from "../../features/diagnosis/requirements/mod.ts";
import type { MemberRates } from "../../features/diagnosis/slow.ts";
import type { ManagementNode } from "../../features/protection_sources.ts";
import type { Diagnosis } from "../../model/problems/diagnosis.ts";
import type { HostNode, Notice } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { Protection } from "../../model/problems/protection.ts";
import type { Readiness } from "../../model/problems/readiness.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import type { Surveyed } from "../../playbook/contract/plugin.ts";
import type { Composition } from "../compose.ts";
import type { LastRuns } from "./last_runs.ts";

type ByNode<T> = Readonly<Record<string, T>>;

/** The result of each source in `sources.ts`. */
interface Results {
  /** What keeps a run from making changes, although the nodes do not show it. */
  readonly obstacles: readonly Refusal[];
  readonly protections: readonly Protection[];
  readonly secondQuorum: Refusal;
  readonly diagnoses: readonly Diagnosis[];
  readonly requirements: Requirements;
  readonly rates: MemberRates;
  readonly lastRuns: LastRuns;
  readonly pluginNotices: ByNode<readonly Notice[]>;
  readonly keyStores: ByNode<readonly Notice[]>;
  readonly disks: ByNode<Surveyed>;
  /** For how many seconds each member's process has run. */
  readonly uptimes: ByNode<number>;
  readonly readiness: Readiness;
  readonly hosts: ByNode<HostTests>;
  readonly unsent: readonly Unsent[];
}

/** A field is undefined if its source was not due, or had nothing to examine. */
export type Evidence = { readonly [Name in keyof Results]: Results[Name] | undefined };

/**
 * Each depth includes the ones before it.
 *
 * - `check` adds no script to the node check. It is for the dry run of a request.
 * - `causes` explains the problems that the check has found. It is for the end of a run.
 * - `report` also looks for problems that the check cannot see. It is for `status`, `plan` and `explain`.
 * - `deep` also reads the disks in an outage, which may take minutes. It is for `audit` and `init`.
 */
export const DEPTHS = ["check", "causes", "report", "deep"] as const;
export type ExaminationDepth = typeof DEPTHS[number];

/** The tables that only some commands print. */
export type Detail = "uptimes" | "paths" | "readiness" | "protections" | "unsent" | "hosts" | "copies";

/** What a command asks of an examination. */
export interface Scope {
  readonly depth: ExaminationDepth;
  readonly shows?: readonly Detail[];
  /** The manager's state directory. Omitted if the cluster has no config yet. */
  readonly dir?: string;
  readonly machine?: ManagementNode;
  /** The check to examine. If omitted, the nodes are checked first. */
  readonly checked?: Checked;
  /** The check is that of `apply`: it waits as long for an election, and its verdict may be a due backup. */
  readonly isPlan?: boolean;
  /** Evidence that the command has already. Its sources are not asked. */
  readonly known?: Partial<Evidence>;
  /** Readiness tests that a run of this version has passed are not repeated, unless their node has changed since. */
  readonly reusesTestsOf?: string | undefined;
  /** The nodes to diagnose, instead of the unhealthy members. */
  readonly nodes?: readonly HostNode[];
  /** The diagnosis of `nodes` is all that the command shows, so it gets more time, and always has rates. */
  readonly isThorough?: boolean;
  /** Refusals that may have caused an outage, such as a refused renewal of a certificate. */
  readonly refusedCauses?: readonly Refusal[] | undefined;
  /** Set while a cluster is adopted: whether its members are known only from one host's settings. */
  readonly areMembersGuessed?: boolean;
}

/** What a source gets. */
export interface Inquiry extends Omit<Scope, "checked"> {
  readonly run: Composition;
  readonly machine: ManagementNode;
  /** The state directory of the service's cluster. */
  readonly clusterDir: string | undefined;
  /** The facts of the nodes. If all members are healthy, the network test is still in progress. */
  readonly seen: Observation;
  /** The complete check. A script that is sent after awaiting this costs a further round trip. */
  readonly checked: Promise<Checked>;
  reaches(depth: ExaminationDepth): boolean;
  isShown(detail: Detail): boolean;
  /** The result of another source. */
  need<Name extends keyof Evidence>(name: Name): Promise<Evidence[Name]>;
}
