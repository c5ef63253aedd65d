/**
 * Tells a `recover` or `restore` whether it makes a successor or a copy (docs/design/copies.md).
 *
 * @module
 */
import type { SuccessionJudge } from "../../engine/recovery/recovery_proposal.ts";
import { viewOf } from "../../engine/view/view.ts";
import type { RecordedMember } from "../../model/facts/node.ts";
import type { Memory, Observation } from "../../model/facts/observation.ts";
import type { Lineage, UnlistedCluster } from "../../model/history/old_cluster.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { withoutElectionWait } from "../../node/check.ts";
import type { Composition, RunIngredients } from "../compose.ts";
import { statesOf } from "../own_state/owner.ts";
import { recomposed } from "../recompose.ts";
import { type Ancestry, findAncestry, type RecoveryAttempt, silentOriginal } from "./ancestry.ts";
import { goneOutside, resolveGone } from "./gone_hosts.ts";
import { hostsRecord } from "./record.ts";
import { recordSuccession, stateFor, withPendingCopyName } from "./succession_state.ts";

/** The old hosts are asked again if their answers are older than this, as after a prompt. */
const ANSWERS_MS = 60_000;

/** Caches the answers of the hosts, so that the prompt, the rules and the record all use the same ones. */
export class SuccessionOfCluster implements SuccessionJudge {
  readonly attempt: RecoveryAttempt;
  #answers: (Ancestry & { readonly at: number }) | undefined;
  #firstCheck: Promise<Observation> | undefined;

  constructor(run: Composition, origin: RunIngredients, wishes: Pick<RecoveryAttempt, "gone" | "snapshot">) {
    this.attempt = { run, origin, ...wishes, token: run.outside.token().slice(0, 8) };
  }

  /** The first check of the nodes. The run checks them again before it proposes anything. */
  firstCheck(): Promise<Observation> {
    const { run } = this.attempt;
    return this.#firstCheck ??= viewOf({ ...run, service: withoutElectionWait(run.service) }).observe();
  }

  async judge(seen: Observation): Promise<Lineage | Refusal> {
    return (await this.#ancestry(seen)).lineage;
  }

  goneNames(voters: readonly string[], lineage?: Lineage): readonly string[] {
    const { run, origin, gone } = this.attempt;
    const recorded = statesOf(origin.root, origin.chosen)
      .flatMap(({ dir }) => hostsRecord(dir, run.service.name).read().value ?? [])
      .map(({ name, host, address }) => ({ name, addresses: [address, host] }));
    const outside = [...this.#answers?.old.outside ?? [], ...recorded];
    const isNode = (name: string): boolean => run.target.nodes.some((node) => node.name === name);
    // A copy leaves the voters outside the config alone, so nobody has to give them up.
    const leftAlone = lineage?.kind === "copy" ? voters.filter((name) => !isNode(name)) : [];
    return [...new Set([...resolveGone(run, gone, { voters, outside }), ...leftAlone])];
  }

  /** The original, if the new cluster is a copy only because nobody has given up the original's silent hosts. */
  async silentCluster(): Promise<UnlistedCluster | undefined> {
    if (this.#staysInPlace()) return undefined;
    const { original } = await this.#ancestry(await this.firstCheck());
    return silentOriginal(this.attempt, original);
  }

  /** Adds that the cluster on the nodes was replaced. A copy has a new state directory, which does not record that. */
  withPredecessor(memory: Memory): Memory {
    const id = this.#answers?.old.predecessorId;
    return id === undefined ? memory : { ...memory, former: [...new Set([...memory.former ?? [], id])] };
  }

  /** Moves the run to the state directory of its new cluster. */
  async inOwnState(): Promise<Composition> {
    const { run, origin } = this.attempt;
    const keepsState = this.#staysInPlace();
    if (keepsState && origin.state.owner?.pendingCopyName === undefined) return run;
    const { old, lineage } = await this.#ancestry(await this.firstCheck());
    let { state } = origin;
    if ("kind" in lineage) {
      state = keepsState
        ? withPendingCopyName(state, lineage.copyName)
        : await stateFor(this.attempt, old, lineage);
    }
    return recomposed(run, origin, { state: { ...state, isProven: true } });
  }

  async record(lineage: Lineage): Promise<void> {
    if (this.#answers !== undefined) await recordSuccession(this.attempt, this.#answers.old, lineage);
  }

  async #ancestry(seen: Observation): Promise<Ancestry> {
    const { clock } = this.attempt.run.outside;
    if (this.#answers === undefined || clock.now() - this.#answers.at > ANSWERS_MS) {
      this.#answers = { ...await findAncestry(this.attempt, seen), at: clock.now() };
    }
    return this.#answers;
  }

  /** Whether the recorded cluster gets its own data, on its own hosts. */
  #staysInPlace(): boolean {
    const { run, origin, gone, snapshot } = this.attempt;
    const isOnNode = (member: RecordedMember): boolean =>
      run.target.nodes.some((node) => run.service.claims(member, node));
    const hasOwnData = snapshot?.members?.some(isOnNode) ?? true;
    return origin.state.isProven && hasOwnData && goneOutside(run, gone).length === 0;
  }
}
