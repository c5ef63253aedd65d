/** The rows of the manual's table of holds. Each tries its work, and returns the text of its cell. */
import { switchOff, wipe } from "../../../src/sim/faults/random_faults.ts";
import { type Scene, SERVICE } from "./scene.ts";

type Row = (scene: Scene) => Promise<string>;

const cellOf = (hasRun: boolean): string => hasRun ? "runs" : "held";

/** The cell of a command that has run if it finishes a change with this name. */
const command = (change: RegExp, ...args: readonly string[]): Row => async (scene) =>
  cellOf((await scene.quorate(...args)).some((done) => change.test(done)));

const after = (prepare: (scene: Scene) => unknown, row: Row): Row => (scene) => {
  prepare(scene);
  return row(scene);
};

/** The cell of several commands that must all have the same result. */
const each = (...rows: readonly Row[]): Row => async (scene) => {
  const cells = new Set<string>();
  for (const row of rows) cells.add(await row(scene));
  return [...cells].join(", ");
};

/** A simulated snapshot has no bytes, so a backup ends after its download. */
const DOWNLOAD = /^step fetch-snapshot/;

/** The first run with a state directory takes no default backup. */
const defaultBackup: Row = async (scene) => {
  await scene.quorate("apply");
  return await command(DOWNLOAD, "apply")(scene);
};

const addMember = (scene: Scene): void => scene.edit({ members: [...scene.members, "n9"] });

const repair: Row = async (scene) => {
  const { world, hold: { inMaintenance } } = scene;
  const cell = await each(
    after(() => world.end(world.host("n2"), "exit-code"), command(/^repairCrashed n2/, "apply")),
    after(() => wipe(world, world.host("n2")), command(/^repairWiped n2/, "apply")),
  )(scene);
  const isLeftStopped = inMaintenance !== undefined && !world.host(inMaintenance).process;
  return cell === "runs" && isLeftStopped ? "other nodes" : cell;
};

const upgrade = (...args: readonly string[]): Row => async (scene) => {
  scene.edit({ version: "3.6.17" });
  const { length } = (await scene.quorate(...args)).filter((done) => done.startsWith("upgrade"));
  return length === 0 || length === scene.members.length ? cellOf(length > 0) : "pauses";
};

const approvedUpgrade: Row = async (scene) => {
  scene.edit({ version: "3.6.17" });
  return await upgrade("apply", SERVICE, "--plan", await scene.planId() ?? "0123456789ab")(scene);
};

const recover: Row = async (scene) => {
  const lost = scene.members.slice(1).filter((name) => name !== scene.hold.inMaintenance);
  for (const name of lost) switchOff(scene.world, scene.world.host(name));
  return cellOf(await scene.recovers(lost));
};

/** By the text of their first cell. */
export const rows: Readonly<Record<string, Row>> = {
  "repairs": repair,
  "a new member": after(addMember, command(/^add n9/, "apply")),
  "edited settings": after(
    (scene) => scene.edit({ env: { ETCD_SNAPSHOT_COUNT: "5000" } }),
    async (scene) => {
      await scene.quorate("apply");
      return cellOf(scene.world.host("n1").told?.has("ETCD_SNAPSHOT_COUNT") === true);
    },
  ),
  "an upgrade": upgrade("apply"),
  "default backups": defaultBackup,
  "backups with `every`": after(
    (scene) => scene.edit({ policy: { backup: { every: "1d" } } }),
    command(DOWNLOAD, "apply"),
  ),
  "`apply --allow upgrade`": upgrade("apply", "--allow", "upgrade"),
  "`apply --plan`": approvedUpgrade,
  "`restart`": command(/^task restart/, "restart", SERVICE),
  "`maintain`": command(/^task maintain/, "maintain", "n2"),
  "`reboot`": command(/^step reboot/, "reboot", "n2"),
  "`move-leader`": command(/^task move-leader/, "move-leader", SERVICE),
  "`rebuild`": command(/^rebuild n2/, "rebuild", SERVICE, "n2"),
  "`backup`": command(DOWNLOAD, "backup", SERVICE),
  "`recover`": recover,
};
