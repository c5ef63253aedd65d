/**
 * The types of a parsed and validated config.
 *
 * @module
 */
import type { InventoryFormat, Provision } from "../model/network/inventory.ts";
import type { HostNode } from "../model/facts/node.ts";
import type { Policy } from "../model/facts/observation.ts";
import type { Options } from "../playbook/contract/options.ts";
import type { Plugin } from "../playbook/contract/define_plugin.ts";
import type { Cases } from "../playbook/dsl/playbook.ts";
import type { Service } from "../playbook/contract/plugin.ts";
import type { SshSettings } from "../ssh/config/settings.ts";
import type { Publication } from "../model/network/endpoints.ts";
import type { WrittenConfig } from "./written.ts";

export interface Config {
  /** The path at which the file was found. */
  readonly path: string;
  /** The top-level settings. Each node's `ssh` already includes them. */
  readonly ssh: SshSettings;
  /** Where several managers keep their leases. If omitted, there is only one manager. */
  readonly lock?: LockSettings;
  /** In config order. */
  readonly nodes: readonly NodeConfig[];
  readonly services: readonly ServiceConfig[];
  readonly metrics?: { readonly textfile: string };
  readonly alerts?: Alerts;
  readonly written?: WrittenConfig;
}

/** A service and the file that it is in. */
export interface Chosen {
  readonly config: Config;
  readonly service: ServiceConfig;
}

/** The receivers of alerts, and the events that they get. */
export interface Alerts {
  readonly webhook?: string;
  readonly command?: readonly string[];
  /** The URL that each completed pass requests. */
  readonly heartbeat?: string;
  readonly on: readonly ("change" | "refusal" | "failure" | "quorumLost" | "recovery")[];
  readonly timeoutMs: number;
}

export interface LockSettings {
  /** The etcd that stores the leases: the name of a service of this config, or URLs. */
  readonly etcd: string | readonly string[];
  readonly ttlMs: number;
  /** The text before the service's name in each key in etcd. */
  readonly prefix: string;
  /** PEM files on the management node; `~` is the home directory. */
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
}

export interface NodeConfig extends HostNode {
  readonly ssh: SshSettings;
}

export interface ServiceConfig {
  readonly name: string;
  readonly plugin: Plugin;
  /** The file of a custom plugin. */
  readonly own?: Own;
  /** The desired members, in config order. */
  readonly members: readonly HostNode[];
  /** The nodes that may replace a dead member. Default: none. */
  readonly spares?: readonly HostNode[];
  /** Where the client addresses are published. If omitted, they are not published. */
  readonly publish?: readonly Publication[];
  /** The format of the inventory. Default: `defaultInventory`. */
  readonly inventory?: InventoryFormat;
  readonly provision?: Provision;
  /** The version that all members should run. */
  readonly version?: string;
  /** Validated against the plugin's spec, so its `bind` accepts them. */
  readonly options: Options;
  /** The options that differ on single nodes, by node. Default: none. */
  readonly nodeOptions?: Readonly<Record<string, Options>>;
  readonly policy: Policy;
  /** Identifies the effective config and playbook. It is computed before any flag changes the policy. */
  readonly digest?: string;
  /** The operator's own playbook instead of the plugin's. */
  readonly playbook?: OwnPlaybook;
  /** Why the operator's playbook does not load. The service is still checked and backed up, but no member may be changed. */
  readonly brokenPlaybook?: ConfigProblem;
}

/** A custom plugin or playbook. */
interface Own {
  readonly path: string;
  /** The text of the file, and of the files that it imports. */
  readonly sources?: readonly string[];
  /** Turns the file's exceptions and invalid results into refusals of this service, so that other services continue. */
  guard(service: Service): Service;
}
export interface OwnPlugin extends Own {
  readonly plugin: Plugin;
}
export interface OwnPlaybook extends Own {
  readonly cases: Cases<unknown>;
}

/** Loads the custom plugins and playbooks of a config. An error is returned as a problem in that file. */
export interface OwnFiles {
  plugin(path: string): Promise<OwnPlugin | ConfigProblem>;
  playbook(path: string): Promise<OwnPlaybook | ConfigProblem>;
}

/** An error or a warning with its position. Lines and columns count from 1, and line 0 means the whole file. */
export interface ConfigProblem {
  readonly severity: "error" | "warning";
  readonly path: string;
  readonly line: number;
  readonly column: number;
  /** The column after the last one that is marked, on the same line. */
  readonly endColumn?: number | undefined;
  readonly message: string;
  /** A description of the valid values. */
  readonly expected?: string | undefined;
  /** The nearest valid name. */
  readonly didYouMean?: string | undefined;
  readonly hint?: string | undefined;
  /** The text of the file, if the problem is not in the config itself. */
  readonly text?: string;
}

/** A problem without its position. */
export type Said = Pick<ConfigProblem, "message" | "expected" | "didYouMean" | "hint">;
