/**
 * The JSON document and the exit code of `status`. The shape of the JSON is a public interface.
 *
 * @module
 */
import type { Unsent } from "../../alerts/sent_format.ts";
import type { Assessment } from "../../model/problems/assessment.ts";
import type { Verdict } from "../../model/runs/change.ts";
import type { Diagnosis } from "../../model/problems/diagnosis.ts";
import { exitCodeOf } from "../../model/problems/exit_codes.ts";
import type { BlockedPath } from "../../model/network/network.ts";
import type { NodeFacts } from "../../model/facts/node.ts";
import {
  type Member,
  memberOn,
  type Memory,
  type Observation,
  type Target,
} from "../../model/facts/observation.ts";
import type { PathMatrix } from "../../model/network/path_matrix.ts";
import type { Readiness, ReadinessResult } from "../../model/problems/readiness.ts";
import { type Urgency, urgencyOf } from "../../model/problems/urgency.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import type { Protection, ProtectionName, SpareUse } from "../../model/problems/protection.ts";
import { type AssessmentJson, assessmentJson } from "../../report/assessment_json.ts";
import { expiriesIn } from "../../model/facts/certificate_expiry.ts";
import { checkedSurvivors } from "../../playbook/survey/survivors.ts";
import { type ApprovalStatus, approvalStatus } from "./approval.ts";
import { clientConfigsOf, type ClientConfigStatus, clientsOf, type ClientStatus } from "./clients.ts";
import { type PauseStatus, pauseStatus } from "./pause.ts";

/** One service, with the result of its check. */
export interface CheckedService {
  readonly plugin: string;
  readonly target: Target;
  readonly seen: Observation;
  readonly assessment: Assessment;
  /** The manager's stored memory of this service. */
  readonly memory?: Memory;
  /** When the service was checked, in milliseconds since 1970. Defaults to now. */
  readonly wallMs?: number;
  /** For how many seconds the service's process has run, by node. */
  readonly uptimes?: Readonly<Record<string, number>>;
  readonly unsent?: readonly Unsent[];
  /** The results of the readiness checks. Undefined if they were skipped because a member is unhealthy. */
  readonly readiness?: Readiness | undefined;
  readonly protections?: readonly Protection[];
  /** The network paths between the members. Undefined if the service has fewer than two members. */
  readonly paths?: PathMatrix | undefined;
  /** One diagnosis for each member that is not healthy and whose host answers. */
  readonly diagnoses?: readonly Diagnosis[];
}

export interface StatusDocument {
  readonly schemaVersion: 1;
  readonly services: readonly {
    readonly name: string;
    readonly plugin: string;
    readonly quorum: Observation["state"];
    readonly case: string;
    /** How urgent the state is. It decides the exit code of `--check`. */
    readonly urgency: Urgency;
    readonly assessment: AssessmentJson;
    readonly members: readonly MemberStatus[];
    readonly nodes: readonly {
      readonly name: string;
      readonly reachable: boolean;
      /** The state of the unit, such as active, inactive, failed, masked, not-found or unknown. */
      readonly service: string;
      readonly data: NodeFacts["data"]["state"];
    }[];
    /**
     * The known clients. Short connections and proxies hide some clients. Omitted if no host could list its
     * connections.
     */
    readonly clients?: readonly ClientStatus[];
    /** The service's own client configurations on the hosts. Omitted whenever `clients` is. */
    readonly clientConfigs?: readonly ClientConfigStatus[];
    /** After a lost quorum, the ends of the logs in decimal digits, the newest first. Omitted if none was read. */
    readonly survivors?: readonly { readonly node: string; readonly term: string; readonly index: string }[];
    /** Ports of voters that other voters cannot reach. Omitted if there are none. */
    readonly blocked?: readonly Pick<BlockedPath, "from" | "to" | "port">[];
    /** The paths between all members, with small and with full-size packets. Omitted if there is only one member. */
    readonly paths?: PathMatrix;
    /**
     * The state of the backups. Omitted if none are scheduled. Times are ISO 8601 in UTC, and null if there is no such
     * backup yet.
     */
    readonly backups?: {
      readonly newest: string | null;
      readonly verified: string | null;
      readonly copies: readonly { readonly url: string; readonly taken: string | null }[];
    };
    /** The members' certificates, the first to expire first. `notAfter` is ISO 8601 in UTC. Omitted if none was read. */
    readonly certificates?: readonly {
      readonly node: string;
      readonly path: string;
      readonly use: "ca" | "server" | "peer" | "client";
      readonly notAfter: string;
    }[];
    /**
     * The results of the readiness checks for backups, repairs, spares and recoveries. `checked` is ISO 8601 in UTC.
     * Omitted while a member is unhealthy.
     */
    readonly readiness?: { readonly checked: string; readonly results: readonly ReadinessResult[] };
    /** The protections that are configured. Omitted if there are none. */
    readonly protections?: readonly {
      readonly name: ProtectionName;
      readonly state: "working" | "broken" | "unknown";
      readonly evidence: string;
      readonly problems: readonly Pick<Refusal, "evidence" | "unblock">[];
      readonly spares?: SpareUse;
    }[];
    /** The evidence about each member that is not healthy. Omitted if there are none. */
    readonly diagnoses?: readonly Diagnosis[];
    /** The last plan that was approved. Omitted if the nodes have no record of one. */
    readonly approval?: ApprovalStatus;
    /** The service is paused, by `policy.paused` or by `maintain --pause`. */
    readonly paused?: true;
    /** The pause of `maintain --pause`. */
    readonly pause?: PauseStatus;
    /** `policy.allow`. */
    readonly allow?: readonly string[];
    /** `policy.readOnly`. */
    readonly readOnly?: string;
    /** The alerts that could not be sent. Omitted if every alert has arrived. */
    readonly unsentAlerts?: readonly Unsent[];
  }[];
}

export interface MemberStatus {
  readonly node?: string;
  /** The member's name in the member list, or "" for a member that was never started. */
  readonly name: string;
  /** The member id. Null for a desired member that is not in the member list, whose role and version are then null too. */
  readonly id: string | null;
  readonly role: "voter" | "learner" | "observer" | null;
  readonly leader: boolean;
  readonly health: "healthy" | "unhealthy" | "unknown";
  /** The member's node is in maintenance, so the member counts as unhealthy. */
  readonly maintenance?: true;
  readonly version: string | null;
  readonly desired: boolean;
  readonly recorded: boolean;
  /** The member's data differs from that of the majority. */
  readonly diverged?: true;
  /** Why the member counts as unhealthy although it answers (S5). */
  readonly cannotWrite?: string;
  /** Why the margin does not count the member although it is healthy (S5). */
  readonly unproven?: string;
  /** The member's address. This field and the following ones are omitted if they are unknown. */
  readonly address?: string;
  readonly databaseBytes?: number;
  readonly quotaBytes?: number;
  /**
   * How many log entries the member is behind the leader. The two are read a moment apart, so a busy cluster always
   * shows some lag.
   */
  readonly lag?: number;
  readonly uptimeSeconds?: number;
}

/** Several services as one document. */
export const statusDocument = (services: readonly CheckedService[]): StatusDocument => ({
  schemaVersion: 1,
  services: services.map(serviceStatus),
});

function serviceStatus(checked: CheckedService): StatusDocument["services"][number] {
  const { plugin, target, seen, assessment, memory, uptimes, readiness, paths } = checked;
  const { unsent = [], protections = [], diagnoses = [] } = checked;
  return {
    name: seen.service,
    plugin,
    quorum: seen.state,
    case: caseOf(assessment.verdict),
    urgency: urgencyOf(checked),
    assessment: assessmentJson(assessment),
    members: membersOf(target, seen, uptimes),
    nodes: target.nodes.map(({ name }) => {
      const facts = seen.nodes[name];
      return {
        name,
        reachable: facts?.reached ?? false,
        service: unitText(facts),
        data: facts?.data.state ?? "unknown",
      };
    }),
    ...(memory?.clients &&
      { clients: clientsOf(memory.clients, seen), clientConfigs: clientConfigsOf(memory.clients, seen) }),
    ...survivingLogs(target, seen, memory),
    ...(seen.blocked === undefined
      ? {}
      : { blocked: seen.blocked.map(({ from, to, port }) => ({ from, to, port })) }),
    ...(paths && { paths }),
    ...(seen.backups === undefined ? {} : {
      backups: {
        newest: timeOf(seen.backups.newestMs),
        verified: timeOf(seen.backups.verifiedMs),
        copies: seen.backups.copies.map(({ url, takenMs }) => ({ url, taken: timeOf(takenMs) })),
      },
    }),
    ...certificatesOf(seen),
    ...(readiness &&
      { readiness: { checked: new Date(readiness.checkedMs).toISOString(), results: readiness.results } }),
    ...configuredOf(protections),
    ...(diagnoses.length === 0 ? {} : { diagnoses }),
    ...approvalStatus(checked),
    ...pauseStatus(target),
    ...(target.policy.allow && { allow: target.policy.allow }),
    ...(target.policy.readOnly === undefined ? {} : { readOnly: target.policy.readOnly }),
    ...(unsent.length === 0 ? {} : { unsentAlerts: unsent }),
  };
}

function survivingLogs(
  target: Target,
  seen: Observation,
  memory: Memory | undefined,
): Pick<StatusDocument["services"][number], "survivors"> {
  const survivors = checkedSurvivors(target, seen, memory)
    .map(({ node, log }) => ({ node: node.name, term: `${log.term}`, index: `${log.index}` }));
  return survivors.length === 0 ? {} : { survivors };
}

function configuredOf(all: readonly Protection[]): Pick<StatusDocument["services"][number], "protections"> {
  const protections = all.flatMap(({ name, state, evidence, problems = [], spares }) =>
    state === "notConfigured" ? [] : [{
      name,
      state,
      evidence,
      problems: problems.map(({ evidence, unblock }) => ({ evidence, unblock })),
      ...spares && { spares },
    }]
  );
  return protections.length === 0 ? {} : { protections };
}

function certificatesOf(seen: Observation): Pick<StatusDocument["services"][number], "certificates"> {
  const certificates = expiriesIn(seen).map(({ node, path, use, untilMs }) => ({
    node,
    path,
    use,
    notAfter: new Date(untilMs).toISOString(),
  }));
  return certificates.length === 0 ? {} : { certificates };
}

const timeOf = (ms: number | undefined): string | null =>
  ms === undefined ? null : new Date(ms).toISOString();

/** The verdict in one word, as in the output of `plan`. */
function caseOf(verdict: Verdict): string {
  if (verdict.kind === "change") return verdict.change.case;
  return verdict.kind === "wait" ? "waiting" : verdict.kind;
}

/** The members in the member list, followed by the desired members that are not in it. */
export const membersOf = (
  target: Target,
  seen: Observation,
  uptimes: CheckedService["uptimes"] = {},
): readonly MemberStatus[] => [
  ...seen.members.map((member) => ({
    ...(member.node === undefined ? {} : { node: member.node }),
    name: member.name,
    id: member.id,
    role: member.role,
    leader: member.leader,
    health: member.health,
    ...(member.maintenance && { maintenance: member.maintenance }),
    version: member.version ?? null,
    desired: target.desired.some((host) => host.name === member.node),
    recorded: true,
    ...(member.diverged ? { diverged: true as const } : {}),
    ...(member.writeFault && { cannotWrite: member.writeFault.why }),
    ...(member.health === "healthy" && member.unproven && { unproven: member.unproven.why }),
    ...measuresOf(member, target, seen, uptimes),
  })),
  ...target.desired.filter((host) => memberOn(seen, host.name) === undefined).map((host) => ({
    node: host.name,
    name: host.name,
    id: null,
    role: null,
    leader: false,
    health: "unknown" as const,
    version: null,
    desired: true,
    recorded: false,
    address: host.address,
  })),
];

function measuresOf(
  { node = "" }: Member,
  target: Target,
  seen: Observation,
  uptimes: NonNullable<CheckedService["uptimes"]>,
): Pick<MemberStatus, "address" | "databaseBytes" | "quotaBytes" | "lag" | "uptimeSeconds"> {
  const address = target.nodes.find((host) => host.name === node)?.address;
  const own = seen.nodes[node]?.view;
  const leader = seen.nodes[seen.members.find((member) => member.leader)?.node ?? ""]?.view;
  const { bytes, quotaBytes } = own?.database ?? {};
  // Compare indexes only within one term, because an index may encode the term, as ZooKeeper's zxid does.
  const lag = own?.index === undefined || leader?.index === undefined || own.term !== leader.term
    ? undefined
    : Math.max(0, Number(leader.index - own.index));
  const uptimeSeconds = Object.hasOwn(uptimes, node) ? uptimes[node] : undefined;
  return {
    ...(address === undefined ? {} : { address }),
    ...(bytes === undefined ? {} : { databaseBytes: bytes }),
    ...(quotaBytes === undefined ? {} : { quotaBytes }),
    ...(lag === undefined ? {} : { lag }),
    ...(uptimeSeconds === undefined ? {} : { uptimeSeconds }),
  };
}

const CHECK_CODES: Readonly<Record<Urgency, number>> = {
  clientsAffected: exitCodeOf.quorumLost,
  needsOperator: exitCodeOf.refused,
  automatic: exitCodeOf.unfinished,
  none: exitCodeOf.steady,
};

/** The exit code of `status --check`. */
export const checkCode = (checked: CheckedService): number => CHECK_CODES[urgencyOf(checked)];

/** The state of the unit on a node. A masked unit is shown as masked, whatever it is doing. */
export function unitText(facts: NodeFacts | undefined): string {
  if (!facts?.reached) return "unknown";
  const { load, active } = facts.unit;
  return load === "masked" || load === "not-found" ? load : active;
}

/** Why nothing is changed, or not yet. */
export function refusalsOf(verdict: Verdict): readonly Refusal[] {
  if (verdict.kind === "quorumLost") return [verdict.refusal];
  return "refusals" in verdict ? verdict.refusals : [];
}
