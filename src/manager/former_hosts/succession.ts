/**
 * Prepares a `recover` or `restore`: decides whether it makes a successor or a copy, chooses its state directory, and records the
 * hosts that the operator gives up (docs/design/copies.md).
 *
 * @module
 */
import { viewOf } from "../../engine/facts/view.ts";
import type { SuccessionJudge } from "../../engine/recovery_proposal.ts";
import { withoutElectionWait } from "../../node/check.ts";
import type { Observation } from "../../model/observation.ts";
import { judgeSuccession } from "../../classify/lineage.ts";
import type { Lineage } from "../../model/old_cluster.ts";
import type { Composition, RunIngredients } from "../compose.ts";
import {
  endpointOf,
  type OwnedState,
  ownerRecord,
  releaseHosts,
  statesOf,
  stateWithHost,
} from "../own_state/owner.ts";
import { newState, unrecordedState } from "../own_state/separation.ts";
import { recomposed } from "../recompose.ts";
import { type Evidence, findOldCluster, type FoundCluster } from "./old_cluster.ts";
import { hostsRecord } from "./record.ts";

/** The old hosts are asked again if their answers are older than this, as after a prompt. */
const ANSWERS_MS = 60_000;

interface Wishes {
  /** The values of `--gone`. */
  readonly gone: readonly string[];
  readonly snapshot: Evidence["snapshot"];
}

/** The values of `--gone` that are not nodes of the config. */
const goneOutside = ({ target }: Composition, gone: readonly string[]): readonly string[] =>
  gone.filter((word) =>
    target.nodes.every(({ name, host, address }) => ![name, host, address].includes(word))
  );

/**
 * Moves the run to the state directory of the cluster whose hosts `--gone` names, so that a restore uses that cluster's
 * snapshot.
 */
export function inStateOfGoneHosts(run: Composition, gone: readonly string[]): Composition {
  const { origin } = run;
  const state = origin && stateWithHost(statesOf(origin.root, origin.chosen), goneOutside(run, gone));
  if (origin === undefined || state === undefined) return run;
  return recomposed(run, origin, { state: { ...state, isProven: true } });
}

/**
 * A cluster that gets another cluster's data is a copy from the start of that restore. Without `copyName`, this drops the
 * name that an abandoned restore has left.
 */
function withPendingCopyName(state: OwnedState, copyName: string | undefined): OwnedState {
  if (state.owner === undefined) return state;
  const { pendingCopyName: _earlier, ...owner } = state.owner;
  return { ...state, owner: { ...owner, ...copyName !== undefined && { pendingCopyName: copyName } } };
}

export class SuccessionOfCluster implements SuccessionJudge {
  readonly #token: string;
  #last: { readonly at: number; readonly old: FoundCluster } | undefined;

  constructor(readonly run: Composition, readonly origin: RunIngredients, readonly wishes: Wishes) {
    this.#token = run.outside.token().slice(0, 8);
  }

  /** Resolves the values of `--gone` to the names that the rules use: names of nodes, and of voters outside the config. */
  goneNames(voters: readonly string[], succession?: Lineage): readonly string[] {
    const { run: { target, service }, origin } = this;
    const recorded = statesOf(origin.root, origin.chosen).flatMap(({ dir }) =>
      hostsRecord(dir, service.name).read().value ?? []
    ).map(({ name, host, address }) => ({ name, addresses: [address, host] }));
    const outside = [...this.#last?.old.outside ?? [], ...recorded];
    const isNode = (name: string): boolean => target.nodes.some((node) => node.name === name);
    const named = this.wishes.gone.flatMap((word) => {
      const node = target.nodes.find(({ name, host, address }) => [name, host, address].includes(word));
      if (node !== undefined) return [node.name];
      const host = outside.find(({ name, addresses }) => name === word || addresses.includes(word));
      if (host === undefined) return [word];
      return voters.includes(host.name) && !isNode(host.name) ? [host.name] : [];
    });
    // A copy leaves the voters outside the config alone, so nobody has to give them up.
    const ofOriginal = succession?.kind === "copy" ? voters.filter((name) => !isNode(name)) : [];
    return [...new Set([...named, ...ofOriginal])];
  }

  async judge(seen: Observation): ReturnType<SuccessionJudge["judge"]> {
    const { run, origin, wishes } = this;
    const { clock } = run.outside;
    const gone = goneOutside(run, wishes.gone);
    if (this.#last === undefined || clock.now() - this.#last.at > ANSWERS_MS) {
      const old = await findOldCluster(run, origin, { seen, snapshot: wishes.snapshot, gone });
      this.#last = { at: clock.now(), old };
    }
    return judgeSuccession(this.#last.old, { gone, token: this.#token });
  }

  /** Moves the run to the state directory of its new cluster. */
  async inOwnState(): Promise<Composition> {
    const { run, origin } = this;
    const { gone, snapshot } = this.wishes;
    const hasOwnData =
      snapshot?.members?.some((member) =>
        run.target.nodes.some((node) => run.service.claims(member, node))
      ) ?? true;
    const keepsState = origin.state.isProven && hasOwnData && goneOutside(run, gone).length === 0;
    if (keepsState && origin.state.owner?.pendingCopyName === undefined) return run;
    const seen = await viewOf({ ...run, service: withoutElectionWait(run.service) }).observe();
    const succession = await this.judge(seen);
    let { state } = origin;
    if ("kind" in succession) {
      state = keepsState ? withPendingCopyName(state, succession.copyName) : await this.#stateFor(succession);
    }
    return recomposed(run, origin, { state: { ...state, isProven: true } });
  }

  async #stateFor(succession: Lineage): Promise<OwnedState> {
    const { run, origin } = this;
    const isTaken = origin.state.owner !== undefined;
    const { copyName } = succession;
    // A successor keeps its predecessor's state directory. Releases before 0.6.0 recorded no hosts, so a directory
    // without an owner is assumed to be the predecessor's.
    if (succession.kind === "successor") {
      const inherited = this.#last?.old.state;
      if (inherited !== undefined) return withPendingCopyName(inherited, copyName);
      return isTaken ? newState(origin, copyName) : unrecordedState(origin.state.dir, copyName);
    }
    const hasMemory = await run.outside.store.readMemory().then(
      ({ clusterId }) => clusterId !== undefined,
      () => true,
    );
    return isTaken || hasMemory ? newState(origin, copyName) : unrecordedState(origin.state.dir, copyName);
  }

  /** Stores which hosts may be fenced. The permission takes effect only when a latch names their cluster as replaced. */
  async record(succession: Lineage): Promise<void> {
    const { clusterId, state } = this.#last?.old ?? {};
    if (succession.kind === "copy" || state === undefined) return;
    const record = hostsRecord(state.dir, this.run.service.name);
    const permitted = [
      ...succession.givenUp.flatMap(({ addresses }) => addresses),
      ...this.run.target.nodes.map(({ address }) => address),
    ];
    const hosts = (record.read().value ?? []).map((host) =>
      host.clusterId === clusterId ? { ...host, givenUp: permitted.includes(host.address) } : host
    );
    await record.write(hosts);
    const { owner } = withPendingCopyName(state, succession.copyName);
    const hadPendingName = state.owner?.pendingCopyName !== undefined;
    if ((succession.isCopyOfOther || hadPendingName) && owner !== undefined) {
      await ownerRecord(state.dir, this.run.service.name).write(owner);
    }
    const { root, chosen } = this.origin;
    const members = chosen.config.nodes.filter(({ name }) =>
      this.run.target.desired.some((node) => node.name === name)
    );
    await releaseHosts(root, chosen, state.dir, members.map(endpointOf));
  }
}
