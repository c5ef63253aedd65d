/**
 * What the conformance suite has to know of a plugin. The adapters are in `adapters/`.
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
  /** Every other effect must occur in some scenario. */
  readonly neverDeclares: readonly Effect["does"][];
  /** On real hosts, each command is compared with its declared effect. That needs the source, instead of the executable. */
  readonly checksEffects?: true;
  /** Scenarios that make sense only for this service. They run on the same cluster, before the destructive ones. */
  readonly scenarios: Scenarios;
  /** By key, the steps of shared scenarios that end differently for this service. A comment says why. */
  readonly instead?: Scenarios;
  readonly simulator: {
    readonly plugin: Plugin;
    readonly options: object;
    readonly versions: readonly string[];
    /** Varies the empty hosts. */
    prepare?(world: World): void;
    /** For a plugin that stores its own records in the service, which a first contact does not find there. */
    readonly firstContact?: {
      erase(world: World): void;
      /** The options that `init --from` writes in their place. */
      options(world: World): object;
      /** Passes the options of the next run to the model. */
      configure(world: World, options: object): void;
    };
  };

  /** Boots so many real hosts on which the service is installed. The result is also the service's own client. */
  up(hosts: number): Promise<Managed>;
}
