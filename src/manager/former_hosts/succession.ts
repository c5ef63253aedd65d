/**
 * Prepares a `recover` or `restore`: decides whether it makes a successor or a copy, chooses its state directory, and records the
 * hosts that the operator gives up (docs/design/copies.md).
 *
 * @module
 */
import { viewOf } from "../../engine/facts/view.ts";
import type { SuccessionJudge } from "../../engine/recovery_proposal.ts";
import { withoutElectionWait } from "../../node/check.ts";
import type { Memory, Observation } from "../../model/observation.ts";
import { judgeSuccession } from "../../classify/lineage.ts";
import type { Lineage, UnlistedCluster } from "../../model/old_cluster.ts";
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
import { type Evidence, findOldCluster, type FoundCluster, snapshotHosts } from "./old_cluster.ts";
import { hostsRecord } from "./record.ts";
import { otherConfigOf } from "./unlisted_cluster.ts";
import type { ChosenSnapshot } from "../../report/recovery_prompt.ts";
import { timeInName } from "../../state/snapshots.ts";
import { fileStore } from "../../state/store.ts";

/** The old hosts are asked again if their answers are older than this, as after a prompt. */
const ANSWERS_MS = 60_000;

interface Wishes {
  /** The values of `--gone`. */
  readonly gone: readonly string[];
  readonly snapshot: (Evidence["snapshot"] & Pick<ChosenSnapshot, "source">) | undefined;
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
  /** `original` is set if the new cluster is a copy: the cluster whose data it gets. */
  #last:
    | { readonly at: number; readonly old: FoundCluster; readonly original: FoundCluster | undefined }
    | undefined;
  #seen: Promise<Observation> | undefined;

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
      const original = await this.#findOriginal(old, gone, seen);
      this.#last = { at: clock.now(), old, original };
    }
    const { old, original } = this.#last;
    const lineage = judgeSuccession(old, { gone, token: this.#token });
    if (!("kind" in lineage) || original === undefined) return lineage;
    const { snapshot } = wishes;
    const dataMs = timeInName(snapshot?.source?.file ?? "");
    const wasSilent = this.#silentOriginal() !== undefined;
    return {
      ...lineage,
      origin: { dataMs, wasSilent, originalId: original.clusterId ?? snapshot?.clusterId },
    };
  }

  async #findOriginal(
    old: FoundCluster,
    gone: readonly string[],
    seen: Observation,
  ): Promise<FoundCluster | undefined> {
    const lineage = judgeSuccession(old, { gone, token: this.#token });
    if (!("kind" in lineage)) return undefined;
    if (lineage.kind === "copy") return old;
    if (!lineage.isCopyOfOther) return undefined;
    // The nodes may have an earlier rehearsal. The original is then the snapshot's cluster.
    const { snapshot } = this.wishes;
    return await findOldCluster(this.run, this.origin, { seen, snapshot, gone: snapshotHosts(snapshot) });
  }

  #silentOriginal(): UnlistedCluster | undefined {
    const original = this.#last?.original;
    const lineage = original && judgeSuccession(original, { gone: [], token: this.#token });
    if (lineage === undefined || !("kind" in lineage) || lineage.kind !== "copy") return undefined;
    const { oldId: clusterId, hosts } = lineage;
    if (hosts.length === 0 || hosts.some(({ state }) => state !== "silent")) return undefined;
    return { clusterId, hosts, otherConfig: otherConfigOf(original?.state, this.origin.chosen) };
  }

  /** The first check of the nodes. The run checks them again before it proposes anything. */
  firstCheck(): Promise<Observation> {
    const { run } = this;
    return this.#seen ??= viewOf({ ...run, service: withoutElectionWait(run.service) }).observe();
  }

  /** Whether the recorded cluster gets its own data, on its own hosts. */
  #staysInPlace(): boolean {
    const { run, origin, wishes: { gone, snapshot } } = this;
    const hasOwnData =
      snapshot?.members?.some((member) =>
        run.target.nodes.some((node) => run.service.claims(member, node))
      ) ?? true;
    return origin.state.isProven && hasOwnData && goneOutside(run, gone).length === 0;
  }

  /**
   * The old cluster, if the config has none of its hosts, and all of them are silent. The new cluster is then a copy
   * only because nobody has given them up.
   */
  async silentCluster(): Promise<UnlistedCluster | undefined> {
    if (this.#staysInPlace()) return undefined;
    await this.judge(await this.firstCheck());
    return this.#silentOriginal();
  }

  /** Adds that the cluster on the nodes was replaced. A copy has a new state directory, which does not record that. */
  withPredecessor(memory: Memory): Memory {
    const id = this.#last?.old.predecessorId;
    return id === undefined ? memory : { ...memory, former: [...new Set([...memory.former ?? [], id])] };
  }

  /** Moves the run to the state directory of its new cluster. */
  async inOwnState(): Promise<Composition> {
    const { run, origin } = this;
    const keepsState = this.#staysInPlace();
    if (keepsState && origin.state.owner?.pendingCopyName === undefined) return run;
    const succession = await this.judge(await this.firstCheck());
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
    await this.#recordReplacement(state, succession.isCopyOfOther ? [] : snapshotHosts(this.wishes.snapshot));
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

  async #recordReplacement({ dir, owner }: OwnedState, hosts: readonly string[]): Promise<void> {
    const oldId = owner?.clusterId;
    if (oldId === undefined) return;
    const store = fileStore(dir, this.run.service.name);
    const memory = await store.readMemory();
    // If the nodes show another cluster, an unfinished recovery has started it, and it may have served since.
    const isRepeated = this.#last?.old.clusterId !== oldId && memory.replacement?.oldId === oldId;
    const atMs = isRepeated ? memory.replacement.atMs : this.run.outside.clock.wall();
    await store.writeMemory({
      ...memory,
      replacement: { oldId, atMs, ...hosts.length > 0 && { snapshotHosts: hosts } },
    });
  }
}
