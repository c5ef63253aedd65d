/**
 * Builds the real environment of a run: SSH, the clock, files and randomness.
 *
 * @module
 */
import { dirname } from "node:path";
import { targetIn } from "../config/targets.ts";
import type { Clock, Outside } from "../engine/outside.ts";
import type { Fleet } from "../model/io/fleet.ts";
import type { Observation } from "../model/facts/observation.ts";
import type { Request } from "../model/runs/request.ts";
import { askOn, type Checks, nodeChecks, peerAsker } from "../engine/view/node_checks.ts";
import { RenewedPeerReports } from "../engine/view/peer_renewal.ts";
import { fileStore } from "../state/store.ts";
import type { OnFallback } from "../ssh/pool_and_jump_hosts.ts";
import { sshFleet } from "../ssh/fleet.ts";
import { sharedFleets } from "../ssh/shared.ts";
import type { Chosen, NodeConfig } from "../config/config.ts";
import type { LocalEnvironment } from "../ssh/config/endpoint.ts";
import type { BackupRun } from "../features/backup/records.ts";
import { scheduleOf } from "../features/backup/schedule.ts";
import { backupsOf } from "../features/backup/paths_of_service.ts";
import { withBackupTask } from "../features/backup/shown_in_plan.ts";
import { failedHooksIn } from "../features/hooks/record.ts";
import { origin as originOfProcess } from "../features/history/origin.ts";
import { placedAt } from "../playbook/contract/placement.ts";
import { servicePaths } from "../state/paths.ts";
import { copiesSize, dataSize } from "./data_size.ts";
import { fleetWithSecrets, hereWithSecrets } from "./secrets/delivery.ts";
import { Freezes } from "./freezes.ts";
import { pauseCopies } from "./pause_copies.ts";
import { returnNotes } from "./return_notes.ts";
import { leasesOf } from "./leases.ts";
import { bind } from "./registry.ts";
import { defaultInventory } from "../model/network/inventory.ts";
import { publisher } from "./publisher.ts";
import { snapshotFolders } from "../state/cluster_dirs.ts";
import { isUnconfirmedCopy } from "../model/policy/unconfirmed_copy.ts";
import { copyNameOf, findState, type OwnedState } from "./own_state/owner.ts";

export interface Composed extends AsyncDisposable {
  /**
   * Composes the services again, or `only` those with these names. Only the connections and the lease client are reused
   * between calls.
   */
  runs(request?: Request, only?: ReadonlySet<string>): readonly Composition[];
}
/** A service with its real environment, its config file and its backups. */
export type Composition = BackupRun & { readonly origin?: RunIngredients };

/** What a run was composed from, so that `recomposed` can compose it again. */
export interface RunIngredients {
  readonly chosen: Chosen;
  /** The manager's state directory. */
  readonly root: string;
  /** The state directory of this service's cluster. */
  readonly state: OwnedState;
  /** Opens a connection to one host that is not in the config. */
  connect(node: NodeConfig): Fleet;
  compose(chosen: Chosen, fleet: Fleet, state: OwnedState): Composed;
}

/** What a command inherits from its caller. An inherited `fleet` already delivers secrets to its scripts. */
interface Inherited {
  readonly ssh?: LocalEnvironment;
  readonly fleet?: Fleet;
  readonly secretsFolder?: string | undefined;
  /** The state directory of the command's single service, if it has been chosen already. */
  readonly ownState?: OwnedState;
}

/** The options of a read-only command that checks the nodes once. It does not retry a host that it cannot reach. */
type OneReading = Pick<Outside, "onSlowHosts" | "onElectionWait">;

/**
 * Gives the services their real environment. They share one connection to each node. `onFallback` gets the reason why a
 * host is reached by the system's `ssh`.
 */
export function compose(
  services: readonly Chosen[],
  root: string,
  { ssh, fleet: given, secretsFolder, ownState }: Inherited = {},
  onFallback?: OnFallback,
  reading?: OneReading,
): Composed {
  const holder = `${Deno.hostname()}:${Deno.pid} since ${new Date().toISOString()}`;
  const configs = [...new Set(services.map(({ config }) => config))];
  const fleetOptions = {
    holder,
    triesOnce: reading !== undefined,
    ...(ssh === undefined ? {} : { surroundings: ssh }),
    ...(onFallback === undefined ? {} : { onFallback }),
  };
  const fleets = given
    ? configs.map(() => given)
    : sharedFleets(configs.map(({ nodes }) => nodes), fleetOptions);
  const formerFleets = new Map<string, Fleet>();
  const originOf = (chosen: Chosen, state: OwnedState): RunIngredients => ({
    chosen,
    root,
    state,
    connect(node) {
      if (given !== undefined) return given;
      const fleet = formerFleets.getOrInsertComputed(
        JSON.stringify(node),
        () => sshFleet([node], fleetOptions),
      );
      return fleetWithSecrets(fleet, secretsFolder ?? dirname(chosen.config.path));
    },
    compose: (other, fleet, ownState) =>
      compose([other], root, { ...ssh && { ssh }, fleet, secretsFolder, ownState }, onFallback, reading),
  });
  const shared = configs.map((config, index) => {
    const fleet = fleets[index];
    if (fleet === undefined) throw new TypeError("Cannot compose: a config has no fleet");
    return {
      config,
      fleet: given ?? fleetWithSecrets(fleet, secretsFolder ?? dirname(config.path)),
      targetOf: targetIn(config),
      leases: leasesOf(config, holder, clock),
    };
  });
  return {
    runs(request, only) {
      for (const fleet of [fleets[0], ...formerFleets.values()]) fleet?.renew?.();
      const byConfig = new Map(
        shared.map((one) => [one.config, { ...one, checks: checksOf(one.fleet, reading !== undefined) }]),
      );
      return services.flatMap(({ config, service: one }) => {
        const around = byConfig.get(config);
        if (around === undefined || only?.has(one.name) === false) return [];
        const { fleet, checks, targetOf } = around;
        const state = ownState ?? findState(root, { config, service: one });
        const stateDir = state.dir;
        const provision = one.provision &&
          { ...one.provision, log: servicePaths(stateDir, one.name).provisionLog };
        const { service, target: configured } = bind(
          config,
          { ...one, ...provision && { provision } },
          targetOf,
          request,
        );
        const recordedCopyName = copyNameOf(state.owner);
        const { servesElsewhere } = state;
        const target = {
          ...configured,
          ...recordedCopyName !== undefined && { recordedCopyName },
          ...servesElsewhere && { servesElsewhere },
        };
        const { backup } = target.policy;
        const isHeld = isUnconfirmedCopy(target);
        const places = backupsOf({ config, service: one }, stateDir, ssh, isHeld);
        const backups = places && { ...places, isFirstRun: state.owner === undefined };
        const configuredDir = backup === false ? undefined : backup.dir;
        const backupDir = isHeld ? undefined : configuredDir;
        const { readSnapshot } = one.plugin;
        const surplus = readSnapshot &&
          (async (paths: readonly string[], keep: number) =>
            (await import("../features/backup/restore_points.ts")).surplusSnapshots(
              paths,
              keep,
              readSnapshot,
            ));
        const store = fileStore(stateDir, service.name, backupDir, surplus);
        const existingBackups = async () =>
          (await import("../features/backup/search_before_bootstrap.ts"))
            .existingBackups(snapshotFolders(stateDir, service.name, configuredDir), backups);
        const leases = around.leases?.of(one);
        const dataBytes = (node: string) =>
          dataSize(fleet, node, placedAt(service, target.nodes, node).dataDir);
        const format = one.inventory ?? defaultInventory(one.name);
        const origin = originOf({ config, service: one }, state);
        const ownBackups = backups &&
          (async (seen: Observation | undefined, limitMs: number, only?: "local") =>
            (await import("./own_backups.ts")).ownBackups(origin, backups, seen, limitMs, only));
        const outside = {
          fleet,
          dataBytes,
          copiedBytes: (node: string) => copiesSize(fleet, node, placedAt(service, target.nodes, node)),
          checks,
          ask: askOn.bind(undefined, fleet),
          here: hereWithSecrets(secretsFolder ?? dirname(config.path)),
          clock,
          timer: clock.sleep,
          token,
          holder,
          describeRun: () => ({ user: originOfProcess().user }),
          store,
          existingBackups,
          ...ownBackups && { ownBackups },
          failedHooks: failedHooksIn(stateDir, service.name),
          returns: returnNotes(fleet, target.service),
          pauses: pauseCopies(fleet, stateDir, target.service),
          ...reading,
          ...(leases && { leases }),
          ...(one.publish && { publish: publisher(one.publish, { service, target, format }, stateDir) }),
        };
        const run = {
          origin,
          service,
          target,
          outside,
          configPath: config.path,
          config,
          stateDir,
          backups,
          request,
        };
        if (backups?.policy.everyMs === undefined) return [run];
        const backupStatus = () => scheduleOf(backups, clock.wall());
        return [{
          ...run,
          backupStatus,
          // A default backup is no difference between the config and the cluster, so `plan` omits it.
          ...!backups.isDefault && backupStatus().isDue && { service: withBackupTask(run, backups) },
        }];
      });
    },
    async [Symbol.asyncDispose]() {
      const open = [fleets[0], ...formerFleets.values(), ...shared.map(({ leases }) => leases)];
      await Promise.all(open.map((one) => one?.close()));
    },
  };
}

/**
 * Creates node checks that share no cached facts with earlier ones. Unless they read once, they share the peers' reports,
 * so that one proof of a dead member serves several passes.
 */
export function checksOf(fleet: Fleet, readsOnce = false): Checks {
  return nodeChecks(fleet, clock, readsOnce ? undefined : peerReportsOf(fleet));
}

const peerReports = new WeakMap<Fleet, RenewedPeerReports>();

export const peerReportsOf = (fleet: Fleet): RenewedPeerReports =>
  peerReports.getOrInsertComputed(fleet, () => new RenewedPeerReports(peerAsker(fleet), clock));

const freezes = new Freezes(() => Date.now());

export const clock: Clock = {
  now: () => performance.now(),
  wall: () => Date.now(),
  freezes: () => freezes.list(),
  sleep: (ms, signal) =>
    new Promise((resolve) => {
      const done = (): void => {
        clearTimeout(timer);
        signal?.removeEventListener("abort", done);
        resolve();
      };
      // Clamp the delay, because a negative one would print a warning.
      const timer = setTimeout(done, Math.max(ms, 0));
      if (signal?.aborted) done();
      else signal?.addEventListener("abort", done);
    }),
};

const token = (): string => crypto.getRandomValues(new Uint8Array(16)).toHex();
