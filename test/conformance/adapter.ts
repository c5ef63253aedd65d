/**
 * The interface through which the conformance suite tests a plugin. The adapters are in `adapters/`.
 *
 * @module
 */
import type { Effect } from "../../src/playbook/dsl/effect.ts";
import type { Plugin } from "../../src/playbook/contract/define_plugin.ts";
import type { World } from "../../src/sim/world.ts";
import type { Managed } from "../lab/managed.ts";
import type { ScenarioStep } from "../../src/authoring/conformance/scene.ts";
import type { Traits } from "../../src/authoring/conformance/traits.ts";
import type { Scenarios } from "./steps.ts";

export interface Adapter extends Traits<ScenarioStep> {
  readonly name: string;
  readonly keepsIds: boolean;
  /** The effects that this plugin never declares. Every other effect must occur in some scenario. */
  readonly neverDeclares: readonly Effect["does"][];
  /** On real hosts, each command is compared with its declared effect. That needs the source, instead of the executable. */
  readonly checksEffects?: true;
  /**
   * Scenarios that apply only to this service. They run on the same cluster, before the destructive
   * scenarios.
   */
  readonly scenarios: Scenarios;
  /**
   * Replacement steps, by key, for the shared scenarios that end differently for this service. Add a comment
   * that says why.
   */
  readonly instead?: Scenarios;
  readonly simulator: {
    readonly plugin: Plugin;
    readonly options: object;
    readonly versions: readonly string[];
    /** Varies the initial state of the empty simulated hosts. */
    prepare?(world: World): void;
    /**
     * For a plugin that stores its own records in the service. A cluster that Quorate has never seen lacks
     * those records.
     */
    readonly firstContact?: {
      erase(world: World): void;
      /** The options that `init --from` writes instead of those records. */
      options(world: World): object;
      /** Passes the options of the next run to the model. */
      configure(world: World, options: object): void;
    };
  };

  /**
   * Boots this many real hosts with the service installed. The result also provides the service's own client.
   */
  up(hosts: number): Promise<Managed>;
}
