/**
 * Quorate's shell functions on a simulated host. The service's model adds its own commands. An unknown command has the
 * effect that its step declares, or none.
 *
 * @module
 */
import type { Effect } from "../playbook/dsl/effect.ts";
import { erase, type Host, placeOf } from "./host.ts";
import type { RunHistory } from "./checks/invariants.ts";
import * as judge from "./checks/node_changes.ts";
import type { Disk } from "./peer.ts";
import { failed, ok, type Program, type ShellResult } from "./shell.ts";
import { heldNow, lengthen, startAndWait, stop, stopToRestart, systemctl, up, waited } from "./systemd.ts";
import type { World } from "./world.ts";
import { powerOff } from "./faults/random_faults.ts";
import type { Commands } from "./model.ts";

/** The hash of each simulated snapshot: its download has no bytes. */
export const EMPTY_SHA256 = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";

/** Makes commands that take some milliseconds before they act. */
export const delayed =
  (world: World, lowMs = 2, highMs = 15) => (command: Program): Program => async (words, env) => {
    await world.time.sleep(world.random.int(lowMs, highMs));
    return await command(words, env);
  };

/** The programs of one host, as a run of a manager calls them. */
export function programs(world: World, host: Host, by: RunHistory, effect: Effect | undefined): Program {
  const known: Commands = {
    true: () => ok,
    mkdir: () => ok,
    journalctl: () => ok,
    // This precedes the command of a step in a container, so it must not have the step's effect.
    container_tools: () => ok,
    // The simulated configs give zeros as the hash of every upload.
    quorate_sha256: ([, file = ""]) => ({
      code: 0,
      out: file.endsWith(".part") ? "0".repeat(64) : EMPTY_SHA256,
    }),
    quorate_scratch_remove: ([, dir]) => {
      for (const file of host.files.keys()) if (file.startsWith(`${dir}/`)) host.files.delete(file);
      return ok;
    },
    rm: (words) => {
      if (words.some((x) => x.startsWith(world.dataDir))) {
        judge.deletes(world, host);
        if (host.process) world.end(host, "exit-code");
        erase(host.volume);
      }
      words.forEach((x) => host.files.delete(x));
      return ok;
    },
    // Input from another node matters only to the models that implement it.
    quorate_given: () => ok,
    quorate_stage: () => stage(host),
    quorate_can_return: async () => {
      const said = await preflight(world, host);
      host.passedRestartPreflight = said.code === 0;
      return said;
    },
    quorate_clear_remains: () => ok,
    quorate_load_copy: (words) => {
      const isSnapshot = words.some((word) => host.files.has(word));
      return isSnapshot || host.volume.disk?.damage === undefined
        ? ok
        : failed("the copy of the data does not load");
    },
    quorate_prove_damage: async () => {
      await world.time.sleep(world.random.int(200, 3_000));
      return (host.volume.disk?.damage?.proof ?? "none") === "none"
        ? failed("quorate-refuses\na copy of the data is intact\nfind the cause")
        : ok;
    },
    quorate_prove_empty_start: async () => {
      const said = host.startsEmpty ? ok : await preflight(world, host);
      host.wasStartedEmpty = said.code === 0;
      return said;
    },
    quorate_start_new: () => startNew(world, host),
    quorate_latch: async ([, , , member = "", , ...lines], env) => {
      const at = place(host);
      await world.time.sleep(world.random.int(1, 10));
      const { disk } = host.volume;
      if (
        disk?.memberId !== member || (world.cluster.blank(disk) && !host.process && disk.clusterId !== "")
      ) {
        return failed("there is no such data: is a disk not mounted?");
      }
      if (at.get("fsId") !== (env.get("quorate_checked_fs") ?? at.get("fsId"))) {
        return failed("the data is on another file system than at the last check: is a disk not mounted?");
      }
      await world.time.sleep(world.random.int(1, 10));
      const roster = env.get("quorate_roster") ?? host.marks.get("latch")?.get("roster");
      if (roster !== undefined) lines.push(`roster=${roster}`);
      const history = env.get("quorate_history") ?? host.marks.get("latch")?.get("history");
      if (history !== undefined) lines.push(`history=${history}`);
      host.marks.set("latch", new Map([...at, ...pairs(lines)]));
      return guard(host);
    },
    quorate_guard: () => guard(host),
    quorate_mark: ([, , key = "", ...lines]) => {
      host.marks.set(key, pairs(lines));
      return ok;
    },
    quorate_mark_place: ([, , key = "", , ...lines]) => {
      host.marks.set(key, new Map([...place(host), ...pairs(lines)]));
      return ok;
    },
    quorate_unmark: ([, , ...keys]) => {
      keys.forEach((key) => host.marks.delete(key));
      return ok;
    },
    quorate_note_joiner: () => {
      const mark = host.marks.get("witnesses");
      if (mark && host.process) host.marks.set("witnesses", new Map([...mark, ["process", `${host.turn}`]]));
      return ok;
    },
    quorate_abandon_join: () => {
      if (!host.marks.get("witnesses")?.has("servedAlone")) host.marks.delete("witnesses");
      return ok;
    },
    quorate_keep_own_cluster: () => keepOwnCluster(world, host),
    quorate_forget: ([, , cluster]) => {
      if (!host.marks.has("latch")) return ok;
      if (host.marks.get("latch")?.get("clusterId") !== cluster) {
        return failed("the latch is of another cluster");
      }
      if (host.process) return failed("the unit is not stopped");
      judge.forgets(world, host, cluster);
      for (const mark of ["started", "intent", "witnesses", "latch", "guard"]) host.marks.delete(mark);
      return ok;
    },
    quorate_set_keys: ([, , ...lines]) => setKeys(host, lines),
    quorate_enable: () => systemctl(world, host, ["enable"]),
    quorate_disable: () => systemctl(world, host, ["disable"]),
    quorate_start_own: (_, env) => {
      if (waited(env) === 0) host.unit.enabled = true;
      return up(world, host, env);
    },
    quorate_start: async ([, , later], env) => {
      if (waited(env) === 0) host.marks.delete("guard");
      if (waited(env) === 0 && later === undefined) host.unit.enabled = true;
      const said = await up(world, host, env);
      if (said.code !== 1) return said;
      judge.abortsStart(world, host, by);
      stop(world, host, "stopping");
      return said;
    },
    quorate_start_together: (_, env) => {
      host.restarts = 0;
      const said = systemctl(world, host, ["start", "--no-block"]);
      lengthen(world, host, env);
      return said;
    },
    quorate_restart: async (_, env) => {
      if (waited(env) === 0) {
        const held = heldNow(host);
        if (held !== undefined) return held;
        await stopToRestart(world, host);
      }
      return await up(world, host, env);
    },
    quorate_fence: async ([, , , , , ...lines]) => {
      host.fence = true;
      host.marks.set("fenced", pairs(lines.filter((line) => !line.startsWith("pristine="))));
      host.unit.enabled = false;
      host.stoppedByPerson = undefined;
      await world.time.sleep(world.random.int(20, 200));
      // Only the fence that undoes a join may stop a process that the same run has started.
      if (by.case === "add" && world.cluster.notifies) judge.abortsStart(world, host, by);
      stop(world, host, "fencing");
      if (host.marks.delete("first")) host.marks.set("guard", new Map());
      host.marks.set("fenced", pairs(lines));
      return ok;
    },
    quorate_unfence: () => unfence(host),
    quorate_set_aside: async ([, , whose = "", , , , unreadable]) => {
      const disk = host.volume.disk;
      if (disk === undefined) return ok;
      const { nameless, proof } = disk.damage ?? {};
      if (nameless && proof !== "check" && unreadable === undefined) return failed("its ids cannot be read");
      if (!nameless && disk.memberId !== whose && !(whose === "pristine" && disk.pristine)) {
        return failed(`it holds the data of member ${disk.memberId}, not of ${whose}`);
      }
      if (host.process) return failed("the unit is not stopped");
      await world.time.sleep(world.random.int(5, 30));
      return setAside(world, host, by);
    },
    quorate_succeed: async ([, , , , , , whose = "", node = "", former = ""]) => {
      const { next } = host;
      if (host.process) return failed("the unit is not stopped");
      if (next === undefined) {
        return host.volume.disk?.clusterId === host.marks.get("latch")?.get("clusterId")
          ? ok
          : failed("no data is ready");
      }
      judge.succeeds(world, host, by);
      const own = pairs([`clusterId=${next.clusterId}`, `memberId=${next.memberId}`, `voters=${node}`]);
      host.marks.set(
        "latch",
        new Map([...place(host), ...own, ...pairs(former === "" ? [] : [`former=${former}`])]),
      );
      for (const mark of ["started", "intent", "witnesses"]) host.marks.delete(mark);
      await world.time.sleep(world.random.int(5, 50));
      const disk = host.volume.disk;
      if (disk !== undefined && disk.memberId !== whose) {
        return failed(`it holds the data of ${disk.memberId}`);
      }
      if (disk !== undefined) putAside(world, host, disk);
      await world.time.sleep(world.random.int(5, 50));
      host.volume.disk = next;
      host.next = undefined;
      return ok;
    },
    quorate_prune: ([, , , ...paths]) => prune(world, host, paths),
    mv: (words) => {
      const to = words.at(-1) ?? "";
      if (!words.includes(`${to}.part`)) return setAside(world, host, by);
      if (world.restored !== undefined) host.files.set(to, world.restored);
      return ok;
    },
    systemctl: (words) => systemctl(world, host, words.slice(1).filter((x) => x !== "-q" && x !== "--")),
  };
  const special = world.cluster.commands(host, by);
  return async (words, env) => {
    // The simulator cannot run such a command. Only its declared effect says what it does to the member.
    if (effect?.does === "reboots" && ["mkdir", ":"].includes(words[0] ?? "")) return ok;
    if (words[0] === "quorate_note_dependents" || words[0] === "quorate_start_dependents") return ok;
    if (words[0] === "sv_stop" || words[0] === "quorate_kill") return await systemctl(world, host, ["stop"]);
    if (effect?.does === "pauses" || effect?.does === "reboots" || effect?.does === "maintains") {
      return await declared(world, host, by, effect);
    }
    const [name = ""] = words;
    const mine = Object.hasOwn(special, name) ? special[name] : undefined;
    if (mine !== undefined) return await mine(words, env);
    const own = Object.hasOwn(known, name) ? known[name] : undefined;
    await world.time.sleep(world.random.int(2, 15));
    return own === undefined ? await declared(world, host, by, effect) : await own(words, env);
  };
}

/** Prepares a node: creates its unit, and removes its fence. */
export const stage = (host: Host): ShellResult =>
  host.unit.loaded ? unfence(host) : failed("there is no unit here");

/** Installs the start guard, which replaces the variables of a first start. The simulator stores both as marks. */
function guard(host: Host): ShellResult {
  if (host.volume.disk === undefined) return ok;
  host.marks.set("guard", new Map());
  host.marks.delete("first");
  return ok;
}

function unfence(host: Host): ShellResult {
  host.fence = false;
  host.marks.delete("fenced");
  return ok;
}

export function loadUnit(host: Host): ShellResult {
  host.unit.loaded = true;
  return ok;
}

export function setKeys(host: Host, lines: readonly string[]): ShellResult {
  pairs(lines).forEach((value, key) => host.env.set(key, value));
  return ok;
}

/** The commands with which a node tests whether its service would start. */
export async function preflight(world: World, host: Host): Promise<ShellResult> {
  await world.time.sleep(world.random.int(200, 900));
  return host.broken === undefined ? ok : failed(`quorate-refuses\n${host.broken}\ncorrect that`);
}

/** Writes the mark `started`, and starts a member of a new cluster. */
export async function startNew(world: World, host: Host): Promise<ShellResult> {
  const { called } = world.cluster;
  if (!host.marks.has("intent")) return failed("the intent of the bootstrap is gone");
  if (host.marks.has("started") || host.marks.has("latch")) {
    return failed(`${called} was started here before`);
  }
  if (host.volume.disk !== undefined) return failed("the data directory holds data");
  if (host.process) return failed(`${called} runs already`);
  host.marks.delete("guard");
  host.marks.delete("witnesses");
  host.marks.set("started", place(host));
  await world.time.sleep(world.random.int(5, 40));
  judge.startsNew(world, host);
  return world.start(host) ? ok : failed("assertion failed");
}

export const pairs = (lines: readonly string[]): Map<string, string> =>
  new Map(lines.map((l) => [l.slice(0, l.indexOf("=")), l.slice(l.indexOf("=") + 1)]));
const place = (host: Host): Map<string, string> => new Map(Object.entries(placeOf(host.volume)));

function setAside(world: World, host: Host, by: RunHistory): ShellResult {
  const { disk } = host.volume;
  if (disk === undefined) return ok;
  judge.setsAside(world, host, by);
  if (disk === host.ownCluster?.disk) {
    world.violate(
      "the newest data of a cluster stays",
      `${host.name} sets its own cluster aside, to be pruned`,
    );
  }
  if (host.process) world.end(host, "exit-code");
  putAside(world, host, disk);
  return ok;
}

function keepOwnCluster(world: World, host: Host): ShellResult {
  const { disk } = host.volume;
  if (host.process) return failed("the unit is not stopped");
  // The empty cluster that a kubelet has started is a cluster of the node's own too.
  if (disk?.pristine && host.marks.has("witnesses")) host.ownCluster = { disk, clusterId: disk.clusterId };
  if (disk !== undefined && disk !== host.ownCluster?.disk) {
    world.violate(
      "data of a current member stays",
      `${host.name} takes its data for that of a cluster of its own`,
    );
  }
  world.tell(host.name, "sets the data of its own cluster aside");
  if (disk !== undefined) host.keptClusters++;
  erase(host.volume);
  host.marks.set(
    "witnesses",
    new Map([...host.marks.get("witnesses") ?? [], ["keptIn", "data.own_cluster"]]),
  );
  return ok;
}

function putAside(world: World, host: Host, disk: Disk): void {
  const { name, volume } = host;
  // The new name of the directory has the ids that a node check reports.
  disk.clusterId ||= world.cluster.identity(host)?.clusterId ?? "";
  world.tell(name, `sets the data of member ${disk.memberId} aside`);
  const at = new Date(1_700_000_000_000 + world.time.now).toISOString().replace(/[-:]|\.\d+/g, "");
  const path = `data.quorate-${at}-${disk.clusterId}-${disk.memberId}`;
  volume.aside = [...volume.aside, { path, at, disk }];
  erase(volume);
}

/** S14 as an invariant: a host never loses the newest data that it has set aside for a cluster. */
function prune(world: World, host: Host, paths: readonly string[]): ShellResult {
  const { volume } = host;
  const left = volume.aside.filter((one) => !paths.includes(one.path));
  for (const { path, at, disk } of volume.aside.filter((one) => paths.includes(one.path))) {
    world.tell(host.name, `deletes ${path}`);
    if (!left.some((other) => other.disk.clusterId === disk.clusterId && other.at > at)) {
      world.violate("the newest data of a cluster stays", `${host.name} deletes ${path}`);
    }
  }
  volume.aside = left;
  return ok;
}

/** An unknown command has the effect that its step declares. */
async function declared(
  world: World,
  host: Host,
  by: RunHistory,
  effect: Effect | undefined,
): Promise<ShellResult> {
  const of = effect !== undefined && "node" in effect ? world.host(effect.node) : host;
  switch (effect?.does) {
    case "starts":
      return await startAndWait(world, of);
    case "restarts":
      return await systemctl(world, of, ["restart"]);
    case "pauses":
      judge.stops(world, of, "pausing");
      await world.time.sleep(world.random.int(50, 2_000));
      return ok;
    case "reboots":
      judge.restarts(world, of);
      judge.stops(world, of, "rebooting");
      if (of.up) powerOff(world, of, 3_000, 20_000);
      return ok;
    case "maintains":
      judge.stops(world, of, "working on the host");
      if (effect.reboots && of.up) powerOff(world, of, 5_000, 200_000);
      return ok;
    case "fences":
      of.fence = true;
      of.marks.set("fenced", new Map());
      stop(world, of, "fencing");
      return ok;
    case "unfences":
      return unfence(of);
    case "setsAside":
      return setAside(world, of, by);
    case "prunes":
      return prune(world, of, effect.paths);
    default:
      return ok;
  }
}
