/**
 * Finds the differences in settings that earlier changes of the same plan already remove. The plugin still reports them,
 * because it compares the config with facts from before the plan.
 *
 * @module
 */
import type { Change } from "../model/runs/change.ts";
import type { Member } from "../model/facts/observation.ts";
import type { Drift } from "../playbook/contract/plugin.ts";
import type { Step } from "../playbook/dsl/step.ts";
import { isFuture } from "../playbook/projection.ts";

type Settings = Readonly<Record<string, string>>;

export class Settled {
  /** What was written, by node. */
  readonly #written = new Map<string, Settings>();
  readonly #peerUrls = new Map<string, string>();
  /** Nodes on which a repair has written all settings. */
  readonly #rewritten = new Set<string>();
  /** Nodes whose settings the plugin has forecast. */
  readonly #forecast = new Set<string>();

  /** Records what a change writes. `known`: the nodes whose settings the plugin has forecast after it. */
  record(change: Change, steps: readonly Pick<Step, "effect">[], known: readonly string[]): void {
    const restoresLostSettings = change.case === "repairCrashed" &&
      steps.some(({ effect }) => effect.does === "configures" && effect.join === "formed");
    if (change.case === "repairWiped" || restoresLostSettings) {
      this.#rewritten.add(change.node.name);
      this.#forecast.delete(change.node.name);
    }
    for (const node of known) this.#forecast.add(node);
    if (change.case !== "repairConfig") return;
    const { node, settings, peerUrl } = change;
    this.#written.set(node.name, { ...this.#written.get(node.name), ...settings });
    if (peerUrl !== undefined) this.#peerUrls.set(node.name, peerUrl);
  }

  /** The drift that the recorded changes leave. A value other than the one that was written is a new difference. */
  remainingDrift(member: Member, node: string, driftOf: () => Drift): Drift {
    const isNew = isFuture(member) || this.#rewritten.has(node);
    if (isNew && !this.#forecast.has(node)) return { settings: {} };
    const { settings, peerUrl, firstStart, ...drift } = driftOf();
    const written = this.#written.get(node) ?? {};
    const unwritten = (wanted: Settings): Settings =>
      Object.fromEntries(Object.entries(wanted).filter(([key, value]) => written[key] !== value));
    const needsPeerUrl = peerUrl !== undefined && member.peerUrls.length > 0 &&
      this.#peerUrls.get(node) !== peerUrl;
    return {
      ...drift,
      settings: unwritten(settings),
      ...needsPeerUrl && { peerUrl },
      ...(firstStart === undefined || isNew ? {} : { firstStart: unwritten(firstStart) }),
    };
  }
}
