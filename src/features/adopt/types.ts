/**
 * The input and the result of an adoption.
 *
 * @module
 */
import type { Fleet } from "../../model/io/fleet.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { ServicePlan } from "../../model/runs/plan.ts";
import type { Readiness } from "../../model/problems/readiness.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import type { Discovery, SetupObstacle, SetupProblem } from "../../playbook/contract/adopt.ts";
import type { Surveyed } from "../../playbook/contract/plugin.ts";
import type { SshTarget } from "../../ssh/config/settings.ts";
import type { ProbedHost, SshDestination } from "./probe.ts";

/** A plugin that can adopt an existing cluster. */
export interface Adopter {
  readonly name: string;
  /** The path of a custom plugin, as the config has it. */
  readonly file?: string;
  readonly adopt: Discovery;
}

/** The environment of an adoption, and the candidate plugins. The probes show which plugin applies. */
export interface Adopting {
  readonly plugins: readonly Adopter[];
  fleet(targets: readonly SshTarget[]): Fleet;
  /**
   * Loads a config and checks its service, as `plan` does. Returns the plan, or what is wrong with the config.
   * `isPartial`: further hosts are checked next unless this finds a quorum, so the check need not wait for an election.
   */
  plan(config: string, isPartial?: boolean): Promise<ServicePlan | Refused>;
  /** Reads the disks of the nodes that a plan has reached, as `recover` does. */
  survey(seen: Observation): Promise<Readonly<Record<string, Surveyed>>>;
  /** Asks the members that only the settings name. Returns the problem if they serve a second cluster with the same id. */
  otherQuorum?(seen: Observation): Promise<Refusal | undefined>;
  /** Runs the readiness checks with a config that `plan` has accepted. */
  readiness(config: string, seen: Observation): Promise<Readiness | undefined>;
}

/** One `--from` argument, both as typed and as parsed. */
export interface From extends SshDestination {
  readonly text: string;
}

export interface Refused {
  /** `unkeepable`: no config would leave this cluster unchanged. `unreached`: a host could not be checked. */
  readonly kind: "unkeepable" | "unreached";
  /** The name of the service, once the probes have shown it. */
  readonly service?: string;
  readonly remarks: readonly SetupObstacle[];
  /** The hosts that the search had found. If omitted, only the hosts that the operator has named are known. */
  readonly hosts?: readonly ProbedHost[];
  readonly provisional?: ProvisionalCheck | undefined;
}

export type Adoption = Refused | {
  readonly kind: "config";
  readonly text: string;
  readonly plan: ServicePlan;
  /** Names of nodes that could not be checked. */
  readonly unseen: readonly string[];
  /** The remarks that matter even during an incident: what is guessed or unproven, and any other service that is down. */
  readonly doubts: readonly SetupProblem[];
  /** True if the members are known only from settings, so the operator may know of further hosts. */
  readonly areMembersGuessed?: boolean;
  /** The remarks that came from checking the cluster with this config. */
  readonly checkNotes?: readonly SetupProblem[];
  /** Where the member list comes from, if no quorum has confirmed it. */
  readonly unconfirmed?: string;
  readonly remarks: readonly SetupProblem[];
};

/** The check of a cluster that cannot be adopted. */
export interface ProvisionalCheck {
  readonly plan: ServicePlan;
  /** The node of each host, by the host's name in messages. */
  readonly nodeOf: ReadonlyMap<string, string>;
  /** The nodes where the probe has found a process, and the check has not. Their options must be wrong. */
  readonly missed: readonly string[];
}
