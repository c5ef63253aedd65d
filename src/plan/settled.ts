/**
 * Finds the differences in settings that earlier changes of the same plan already remove. The plugin still reports them,
 * because it compares the config with facts from before the plan.
 *
 * @module
 */
import type { Change } from "../model/change.ts";
import type { Member } from "../model/observation.ts";
import type { Drift } from "../playbook/contract/plugin.ts";
import type { Step } from "../playbook/dsl/step.ts";
import { isFuture } from "../playbook/projection.ts";

type Settings = Readonly<Record<string, string>>;

export class Settled {
  /** What was written, by node. */
  readonly #written = new Map<string, Settings>();
  readonly #peerUrls = new Map<string, string>();
  /** Nodes that were configured from the beginning. */
  readonly #rewritten = new Set<string>();
  /** Nodes whose settings the plugin has forecast. */
  readonly #known = new Set<string>();

  /** Takes down what a change writes by these steps, and the nodes whose settings were forecast after it. */
  by(change: Change, steps: readonly Pick<Step, "effect">[], known: readonly string[]): void {
    // Its host had lost all settings.
    const again = change.case === "repairCrashed" &&
      steps.some(({ effect }) => effect.does === "configures" && effect.join === "formed");
    if (change.case === "repairWiped" || again) {
      this.#rewritten.add(change.node.name);
      this.#known.delete(change.node.name);
    }
    for (const node of known) this.#known.add(node);
    if (change.case !== "repairConfig") return;
    const { node, settings, peerUrl } = change;
    this.#written.set(node.name, { ...this.#written.get(node.name), ...settings });
    if (peerUrl !== undefined) this.#peerUrls.set(node.name, peerUrl);
  }

  /** What of a difference is left. A value other than the one that was written is a new difference. */
  rest(member: Member, node: string, driftOf: () => Drift): Drift {
    const isNew = isFuture(member) || this.#rewritten.has(node);
    if (isNew && !this.#known.has(node)) return { settings: {} };
    const { settings, peerUrl, firstStart, ...drift } = driftOf();
    const written = this.#written.get(node) ?? {};
    const left = (wanted: Settings): Settings =>
      Object.fromEntries(Object.entries(wanted).filter(([key, value]) => written[key] !== value));
    const known = member.peerUrls.length > 0 && this.#peerUrls.get(node) !== peerUrl;
    return {
      ...drift,
      settings: left(settings),
      ...(peerUrl === undefined || !known ? {} : { peerUrl }),
      ...(firstStart === undefined || isNew ? {} : { firstStart: left(firstStart) }),
    };
  }
}
