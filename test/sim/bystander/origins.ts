/**
 * The histories that lead to the two clusters. Afterwards both clusters serve, unless the schedule's own
 * beginning was drawn. Clones that Quorate cannot distinguish from their originals (docs/failover.md) are never
 * drawn.
 *
 * @module
 */
import assert from "node:assert/strict";
import { Ceph } from "../../../src/sim/ceph/model.ts";
import { storeOf } from "../../../src/sim/ceph/store.ts";
import { Etcd } from "../../../src/sim/etcd/cluster.ts";
import { switchOff, switchOn } from "../../../src/sim/faults/random_faults.ts";
import type { Host } from "../../../src/sim/host.ts";
import { following } from "../../../src/sim/peer.ts";
import { reinstall, renumber, takeImage } from "../machine_life.ts";
import { COPY_CAN_BE_MADE, Monitor } from "./monitor.ts";
import type { Scene } from "./scene.ts";
import { setMachineId, type Site } from "./site.ts";

/** The default model has no addresses and no `recover`. */
export const hasAddresses = ({ tested: { world } }: Scene): boolean => !world.lacks("recover");

/**
 * Whether a member's line in the config can be replaced. That needs a free host, and a service that assigns
 * new ids, which a static ensemble does not.
 */
export const replacesLines = (scene: Scene): boolean =>
  hasAddresses(scene) && scene.subject.model.fewest === undefined && scene.tested.freeHosts.length > 0;

type Origins = readonly (readonly [weight: number, () => Promise<void>])[];

/** The histories in which the cluster `first` is the older of the two. */
const originsAfter = (scene: Scene, first: Site): Origins => [
  [2, () => unrelated(scene, first)],
  [hasAddresses(scene) ? 4 : 0, () => restored(scene, first)],
  [hasAddresses(scene) ? 4 : 0, () => cloned(scene, first)],
];

export async function createBoth(scene: Scene): Promise<void> {
  const { random, tested, bystander } = scene;
  await random.weighted([
    ...originsAfter(scene, random.percent(65) ? bystander : tested),
    [replacesLines(scene) ? 2 : 0, () => partlyGivenUp(scene)],
    [replacesLines(scene) ? 2 : 0, () => onFormerHost(scene)],
    [tested.world.cluster instanceof Etcd ? 2 : 0, () => splitOff(scene)],
  ])?.();
}

/** Creates the bystander beside a tested cluster that serves. */
export async function addBystander(scene: Scene): Promise<void> {
  await scene.random.weighted(originsAfter(scene, scene.tested))?.();
}

/** The bystander lists its founders in reverse order, because some models derive the cluster id from their names. */
function form(scene: Scene, site: Site): void {
  const { desired } = site.config;
  site.world.cluster.form(site === scene.tested ? desired : desired.toReversed());
}

async function formAndAdopt(scene: Scene, site: Site): Promise<void> {
  if (site.world.record() === undefined) form(scene, site);
  await scene.converge(site);
}

/**
 * Draws how much the second cluster's manager shares with the first cluster's manager. Returns whether it has
 * the first manager's records.
 */
function drawManager(scene: Scene, first: Site, needsRecords = false): boolean {
  const { random, tested, bystander } = scene;
  const second = scene.otherThan(first);
  const hasSamePath = random.percent(50);
  if (hasSamePath) second.path = first.path;
  if (random.percent(50)) {
    scene.note("both clusters have one manager");
    if (first === bystander) scene.stateDirs.copy(bystander.manager, tested.manager);
    bystander.manager = tested.manager;
    if (hasSamePath) first.path = "moved.yaml";
    return true;
  }
  if (!needsRecords && random.percent(40)) return false;
  scene.note("a state directory is copied");
  scene.stateDirs.copy(first.manager, second.manager);
  return true;
}

/**
 * Begins the schedule as usual, beside an unrelated bystander with a separate manager. A shared manager would
 * refuse to bootstrap under a service name that it remembers.
 */
export async function usualBeginning(scene: Scene, usual: () => void): Promise<void> {
  scene.note("the bystander is unrelated");
  await formAndAdopt(scene, scene.bystander);
  usual();
}

async function unrelated(scene: Scene, first: Site): Promise<void> {
  scene.note("the bystander is unrelated");
  await formAndAdopt(scene, first);
  scene.monitor = new Monitor(first);
  drawManager(scene, first);
  await formAndAdopt(scene, scene.otherThan(first));
}

/** The original cluster while a copy of it is made. */
interface Original {
  /** Quorate can find out that the original still serves. */
  readonly canBeAsked: boolean;
  /** Reconnects the copy with the original. */
  reconnect(): void;
}

/**
 * Gives the copy the original's config with other hosts. Draws whether the copy is cut off from the original,
 * and whether its manager has the original's records. With `seemsLost`, both are true.
 */
function copyConfig(scene: Scene, original: Site, seemsLost = false): Original {
  const { random } = scene;
  const copy = scene.otherThan(original);
  scene.monitor = new Monitor(original);
  const isRecorded = drawManager(scene, original, seemsLost);
  copy.publishesTo = original;
  scene.isRouted = !seemsLost && random.percent(50);
  const isCutOff = seemsLost || (!scene.isRouted && random.percent(70));
  if (isCutOff) scene.note("the original is silent while the copy is made");
  const cut = (closed: boolean): void => {
    for (const host of original.world.hosts.keys()) original.world.cut(copy.manager, host, closed);
  };
  cut(isCutOff);
  const canBeAsked = scene.isRouted || (isRecorded && !isCutOff);
  return { canBeAsked, reconnect: () => cut(false) };
}

/** Repeats `recover` or `restore` until the copy serves, and then lets its timer run beside the original. */
async function makeCopy(
  scene: Scene,
  copy: Site,
  original: Original,
  args: readonly string[],
): Promise<void> {
  const file = scene.random.percent(50) ? copy.shortFile() : copy.file();
  if (original.canBeAsked && scene.random.percent(40)) {
    scene.note("a cluster that serves is given up");
    const gone = scene.otherThan(copy).members.flatMap(({ node }) => ["--gone", node.address]);
    await scene.quorate(copy, [...args, ...gone], { file });
  }
  for (let tries = 0; copy.world.record() === undefined; tries++) {
    const end = await scene.quorate(copy, args, { file, mayBeKilled: tries < 2 });
    // An interrupted recovery may have left a new cluster that only has to be started.
    const [remedy] = end.refusals[0]?.remedies ?? [];
    if (remedy?.do === "quorate" && remedy.args[0] === "apply") {
      await scene.quorate(copy, ["apply"], { file });
    }
    await scene.settle(60_000);
    if (tries === 4 && copy.world.record() === undefined) scene.expectSteady(copy, end, COPY_CAN_BE_MADE);
  }
  original.reconnect();
  scene.expectSteady(copy, await scene.runTimer(copy, file), COPY_CAN_BE_MADE);
}

/** Takes a snapshot of the original, for a `restore` on the copy's hosts. */
function carrySnapshot({ world: source }: Site, { world: target }: Site): void {
  const { disk } = source.leaders()[0] ?? assert.fail("The original has no leader");
  target.restored = disk.commit;
  if (target.cluster instanceof Ceph) target.cluster.copies.set(disk.commit, storeOf(disk).map);
}

async function restored(scene: Scene, site: Site): Promise<void> {
  scene.note("one cluster is restored from a backup of the other");
  const copy = scene.otherThan(site);
  await formAndAdopt(scene, site);
  carrySnapshot(site, copy);
  const original = copyConfig(scene, site);
  await makeCopy(scene, copy, original, ["restore", scene.subject.target.service]);
  copy.world.restored = undefined;
}

/**
 * The operator believes that the bystander is lost, but gives up only one host that is really gone. The
 * resulting successor must not fence the other hosts when they are reachable again.
 */
async function partlyGivenUp(scene: Scene): Promise<void> {
  scene.note("only a dead host of the original is given up");
  const { bystander, tested } = scene;
  await formAndAdopt(scene, bystander);
  const { leaving } = drawReplacement(scene, bystander);
  switchOff(bystander.world, leaving);
  await scene.converge(bystander, bystander.shortFile());
  carrySnapshot(bystander, tested);
  const original = copyConfig(scene, bystander, true);
  // The operator has asked for a successor, so it may use every target in its config.
  tested.publishesTo = tested;
  const gone = ["--gone", leaving.node.address];
  await makeCopy(scene, tested, original, ["restore", scene.subject.target.service, ...gone]);
  tested.world.restored = undefined;
  // The operator no longer manages a cluster that counts as lost.
  bystander.config.desired = [];
}

async function cloned(scene: Scene, site: Site): Promise<void> {
  scene.note("one cluster is cloned from the other");
  const { random } = scene;
  const copy = scene.otherThan(site);
  await formAndAdopt(scene, site);
  const original = copyConfig(scene, site);
  // With its original's machine id, a clone can be recognized only while the original answers.
  const keepsMachineIds = scene.isRouted && random.percent(50);
  if (keepsMachineIds) scene.note("clones keep their machine ids");
  for (const source of site.members) {
    const clone = copy.world.host(source.name);
    takeImage(site.world, source)(clone, copy.world);
    if (keepsMachineIds) clone.machineId = source.machineId;
    switchOn(copy.world, clone);
  }
  for (let runs = random.int(0, 2); runs > 0; runs--) {
    await scene.settle(60_000);
    await scene.quorate(copy, ["apply"]);
  }
  await makeCopy(scene, copy, original, ["recover", scene.subject.target.service]);
}

/** Puts a free host in the place of a member under `members:`. */
export function drawReplacement(
  { random }: Scene,
  site: Site,
): { readonly leaving: Host; readonly joining: Host } {
  const [leaving, joining] = [random.pick(site.members), random.pick(site.freeHosts)];
  assert.ok(leaving && joining);
  site.replaceMember(leaving, joining);
  return { leaving, joining };
}

/**
 * The machine of a tested member goes to the bystander, with its address. The tested world gets an empty machine at a new
 * address in its place. Returns the bystander's host.
 */
function handOver({ tested, bystander }: Scene, host: Host): Host {
  const taken = bystander.world.host(host.name);
  Object.assign(taken.node, host.node);
  taken.machineId = host.machineId;
  reinstall(tested.world, host);
  renumber(tested.world, host, "10.0.0.99");
  setMachineId(host, "a new machine");
  switchOn(tested.world, host);
  return taken;
}

/** A member's machine is reinstalled for the bystander. Only then is its line replaced. */
async function onFormerHost(scene: Scene): Promise<void> {
  scene.note("the bystander has the machine of a former member");
  const { tested, bystander } = scene;
  await formAndAdopt(scene, tested);
  const stale = tested.shortFile();
  drawManager(scene, tested);
  handOver(scene, drawReplacement(scene, tested).leaving);
  await formAndAdopt(scene, bystander);
  scene.monitor = new Monitor(bystander);
  await scene.converge(tested, tested.shortFile());
  scene.note("a stale config names a host of the bystander");
  await scene.quorate(tested, ["apply"], { file: { ...stale, path: tested.path } });
}

/**
 * A member is removed while its host is off. An operator then starts it with `--force-new-cluster`, which
 * keeps its ids and its latch. No config describes that cluster.
 */
async function splitOff(scene: Scene): Promise<void> {
  scene.note("a former member serves in a quorum of its own");
  const { tested, bystander } = scene;
  await formAndAdopt(scene, tested);
  const { leaving } = drawReplacement(scene, tested);
  switchOff(tested.world, leaving);
  await scene.converge(tested, tested.shortFile());
  const putImage = takeImage(tested.world, leaving);
  const host = handOver(scene, leaving);
  putImage(host, bystander.world);
  const disk = host.own.disk ?? assert.fail();
  disk.log = disk.commit = following(
    disk.log,
    disk.term,
    disk.commit.config.filter(({ id }) => id === disk.memberId),
  );
  host.moved = undefined;
  bystander.config.desired = [];
  switchOn(bystander.world, host);
  await scene.settle(60_000);
  scene.monitor = new Monitor(bystander);
  await scene.converge(tested, tested.shortFile());
}
