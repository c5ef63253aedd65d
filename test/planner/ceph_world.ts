/**
 * A small model of Ceph monitors. A new monitor is in the member list as soon as it starts while the others
 * have a quorum.
 */
import type { Effect } from "../../mod.ts";
import type { Judge } from "../../src/classify/input.ts";
import type { NodeFacts } from "../../src/model/facts/node.ts";
import { votesByItself } from "../../src/playbook/dsl/effect_traits.ts";
import { SmallWorld } from "./small_world.ts";

export class CephWorld extends SmallWorld {
  #joined = 0;

  override get judge(): Judge {
    // Quorate manages no setting of a monitor.
    return { ...super.judge, drift: () => ({ settings: {} }), joinsAs: "voter" };
  }

  /** These hosts have no other traces of a Ceph cluster. */
  override told(): Partial<NodeFacts> {
    return { details: { trace: "" } };
  }

  protected override happens(effect: Effect, texts: ReadonlyMap<string, string>): string | undefined {
    if (votesByItself(effect)) return this.#join(effect.node);
    if (effect.does === "setsAside" && this.spot(effect.node).blank) return this.#discard(effect.node);
    return super.happens(effect, texts);
  }

  /**
   * Discards a store that has never been in a quorum. Such a store holds no data, whichever monitor it was
   * created for.
   */
  #discard(node: string): string | undefined {
    if (this.spot(node).process) return `${node} still runs`;
    this.change(node, { data: undefined, blank: false });
    return undefined;
  }

  #join(node: string): string | undefined {
    const { reached, held, data, fenced, process, starts } = this.spot(node);
    if (!reached) return `${node} cannot be reached, and is started`;
    if (held) return `a person's word on ${node} is not respected`;
    if (data !== undefined || fenced || process) return `${node} was not made ready`;
    // The monitor exits before the others have heard of it.
    if (!starts) return undefined;
    // Without a quorum, the new monitor keeps searching for the others.
    if (!this.held) {
      this.change(node, { process: true, serves: false });
      return undefined;
    }
    const { voters, margin } = this;
    const hurt = voters.find((m) => !this.up(m));
    const others = voters.filter((m) => this.up(m)).length;
    const id = `${70 + ++this.#joined}`;
    this.record = [...this.record, { id, node, voter: true, named: true, inSync: true }];
    this.change(node, { process: true, data: id, cluster: this.cluster, serves: true });
    if (hurt !== undefined && this.margin < margin) {
      return `safety is spent while ${hurt.node} is out of order`;
    }
    // A single voter is exempt, because it has no other way to get a second voter.
    return voters.length > 1 && 2 * others <= this.voters.length
      ? `${node} joins beside ${hurt?.node}, and the quorum is lost if it fails`
      : undefined;
  }
}
