/**
 * What an operator asks of one run, beyond the config. Every command that changes something passes one of these.
 *
 * @module
 */
import type { ApprovedPlan } from "../policy/approval_record.ts";
import type { HookCall } from "./hook_call.ts";
import type { Hold, MaintenanceEntry } from "../policy/maintenance.ts";
import type { HostNode, Identity } from "../facts/node.ts";

interface Requests {
  /** Stops the member on `node`, and marks it as in maintenance. `extend`: takes over the mark of an earlier request. */
  readonly maintain: Omit<Hold, "untilMs" | "cluster" | "isOverdue"> & {
    readonly node: string;
    readonly forMs: number;
    readonly extend?: boolean;
    /** Set if `policy.reboot` has made this request, and not an operator. */
    readonly unattended?: true;
    /** The work that will be done on the host during the maintenance, so that a plan can show it. */
    readonly work?: HostWork | undefined;
  };
  /**
   * Ends the maintenance of `node`. With `token`, it does so only if the request with that token started the
   * maintenance.
   */
  readonly resume: { readonly node: string; readonly token?: string | undefined; readonly unattended?: true };
  readonly restart: Since;
  readonly moveLeader: Since & { readonly to?: string | undefined };
  /**
   * Gives the member on `node` a new copy of the data, before anything else. `confirmed`: see `Objection.untilConfirmed`.
   * `givenUp`: the data of another cluster that the operator has given up at a terminal (`confirmationOf`).
   */
  readonly rebuild: { readonly node: string; readonly confirmed?: boolean; readonly givenUp?: string };
  /** Accepts the data that the cluster serves now, although it lacks earlier writes (S32). */
  readonly acceptRollback: Since;
  /** Only records the plan in `--plan`, so that the scheduler does its work. */
  readonly schedulePlan: unknown;
  /** Ends the approval of the plan in `--plan`. */
  readonly withdrawPlan: unknown;
  /** Replaces the spares that are in use with the configured members again. */
  readonly failback: unknown;
  readonly defrag: Since;
  readonly backup: unknown;
  /** Renews the certificates, or allows a phase of a CA rotation. */
  readonly certs: { readonly phase: "renew" | "trust" | "reissue" | "drop" };
  /** The cause of earlier failures is fixed, so their back-off ends. */
  readonly retry: unknown;
  /** Forms an empty cluster although backups exist. `despite`: the operator's confirmation (S1). */
  readonly bootstrap: { readonly despite: string };
}

interface Since {
  /** The wall-clock time of the request. Work that was completed since then is not repeated. */
  readonly sinceMs: number;
}

export type Request<K extends keyof Requests = keyof Requests> = {
  readonly [One in K]: { readonly do: One } & Requests[One];
}[K];

/**
 * A request whose run does only the requested work. With any other request, the run also makes the changes that `apply`
 * would make.
 */
export type ExclusiveRequest =
  | Request<"maintain" | "resume" | "restart" | "moveLeader" | "acceptRollback">
  | PlanRequest;

/** A request that changes only the record of a plan. */
export type PlanRequest = Request<"schedulePlan" | "withdrawPlan">;

export const isExclusive = (request: Request | undefined): request is ExclusiveRequest =>
  request?.do === "maintain" || request?.do === "resume" || request?.do === "restart" ||
  request?.do === "moveLeader" || request?.do === "acceptRollback" || request?.do === "schedulePlan" ||
  request?.do === "withdrawPlan";

/** The node whose member an operator wants rebuilt. */
export const toRebuild = (request: Request | undefined): string | undefined =>
  request?.do === "rebuild" ? request.node : undefined;

interface HostWorks {
  /** Reboots the host. `boot`: its boot id before the reboot. `forUpdate`: an update on the host requires the reboot. */
  readonly rebootHost: { readonly boot: string; readonly forUpdate?: boolean };
  /** Runs a shell command line on the host. */
  readonly runOnHost: { readonly command: string; readonly timeoutMs: number };
  /** Runs one hook alone, for the node or former member `name`. */
  readonly hook: Omit<HookCall, "node"> & { readonly name: string };
  /** Deletes the latch of a destroyed cluster. The other fields say what must not be running. */
  readonly forget: {
    readonly cluster: string;
    readonly unit: string;
    readonly process: string;
    readonly dataDir: string;
  };
  /**
   * Changes certificates. `steps` are the steps that `src/features/certs` has found due on these nodes. This folder
   * knows only their ids.
   */
  readonly certificates: {
    readonly nodes: readonly HostNode[];
    readonly steps: readonly { readonly id: CertificateStepId }[];
  };
}

export const CERTIFICATE_STEPS = [
  "mark-rotation",
  "sign-server",
  "sign-peer",
  "sign-client",
  "install",
  "restart",
] as const;
export type CertificateStepId = `${typeof CERTIFICATE_STEPS[number]}${"" | `:${string}`}`;

/** Work on a host that is the same for every service. Each is a case of the playbook. */
export type HostWork<K extends keyof HostWorks = keyof HostWorks> = {
  readonly [One in K]: { readonly do: One } & HostWorks[One];
}[K];

/** The name of the task that runs the config's `provision` command. */
export const PROVISION = "provision";

/** The input of the `provision` command, apart from the node itself. */
export interface ProvisionWork {
  readonly do: typeof PROVISION;
  readonly id: string;
  /** The node's name in `inventory`. That inventory lists the members as they will be after the change. */
  readonly hostname: string;
  readonly inventory: string;
  /** The node whose member the new node will replace. */
  readonly replaces: string | undefined;
}

/** The work that one change does on behalf of an operator's request. */
export type RequestedWork =
  | HostWork
  | ProvisionWork
  /** Removes the start guard from units that are not the service's. */
  | { readonly do: "unguard"; readonly units: readonly string[] }
  /** Stores the name with which an empty node joins. */
  | { readonly do: "rename"; readonly name: string }
  /** Writes the record of an approved plan on these nodes. */
  | { readonly do: "approval"; readonly plan: ApprovedPlan; readonly nodes: readonly HostNode[] }
  /** Installs the version with which a node is to join. */
  | { readonly do: "install"; readonly version: string }
  | { readonly do: "restart" | "transfer" }
  | {
    readonly do: "acceptRollback";
    readonly serial: number;
    readonly nodes: readonly HostNode[];
    /** By node: the ids of the data that has a later history. */
    readonly givenUp?: Readonly<Record<string, Identity>>;
  }
  | {
    /**
     * Writes the maintenance mark. `stop` also stops the member first, and `await` also waits afterwards until the
     * member is healthy.
     */
    readonly do: "stop" | "mark" | "await";
    readonly entries: Readonly<Record<string, MaintenanceEntry>>;
    /** The nodes that get a copy of the maintenance mark. */
    readonly on: readonly string[];
  };
