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
import { failed, ok, type Program, type Said } from "./shell.ts";
import { heldNow, lengthen, startAndWait, stop, stopToRestart, systemctl, up, waited } from "./systemd.ts";
import type { World } from "./world.ts";
import { powerOff } from "./faults/random_faults.ts";
import type { Commands } from "./model.ts";

/** The hash of each simulated snapshot: its download has no bytes. */
export const EMPTY_SHA256 = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";

/** Makes commands that take some milliseconds before they act. */
export const delayed =
  (w: World, lowMs = 2, highMs = 15) => (command: Program): Program => async (words, env) => {
    await w.time.sleep(w.random.int(lowMs, highMs));
    return await command(words, env);
  };

/** The programs of one host, as a run of a manager calls them. */
export function programs(w: World, h: Host, by: RunHistory, effect: Effect | undefined): Program {
  const known: Commands = {
    true: () => ok,
    mkdir: () => ok,
    journalctl: () => ok,
    // Simulated configs pin an upload to zeros.
    quorate_sha256: ([, file = ""]) => ({
      code: 0,
      out: file.endsWith(".part") ? "0".repeat(64) : EMPTY_SHA256,
    }),
    quorate_scratch_remove: ([, dir]) => {
      for (const file of h.files.keys()) if (file.startsWith(`${dir}/`)) h.files.delete(file);
      return ok;
    },
    rm: (words) => {
      if (words.some((x) => x.startsWith(w.dataDir))) {
        judge.deletes(w, h);
        if (h.process) w.end(h, "exit-code");
        erase(h.volume);
      }
      words.forEach((x) => h.files.delete(x));
      return ok;
    },
    // What another node hands out only matters to models that know it.
    quorate_given: () => ok,
    quorate_stage: () => stage(h),
    quorate_can_return: async () => {
      const said = await preflight(w, h);
      h.passedRestartPreflight = said.code === 0;
      return said;
    },
    quorate_clear_remains: () => ok,
    quorate_load_copy: (words) => {
      const isSnapshot = words.some((word) => h.files.has(word));
      return isSnapshot || h.volume.disk?.damage === undefined
        ? ok
        : failed("the copy of the data does not load");
    },
    quorate_prove_damage: async () => {
      await w.time.sleep(w.random.int(200, 3_000));
      return (h.volume.disk?.damage?.proof ?? "none") === "none"
        ? failed("quorate-refuses\na copy of the data is intact\nfind the cause")
        : ok;
    },
    quorate_prove_empty_start: async () => {
      const said = h.startsEmpty ? ok : await preflight(w, h);
      h.wasStartedEmpty = said.code === 0;
      return said;
    },
    quorate_start_new: () => startNew(w, h),
    quorate_latch: async ([, , , member = "", , ...lines], env) => {
      const at = place(h);
      await w.time.sleep(w.random.int(1, 10));
      const { disk } = h.volume;
      if (disk?.memberId !== member || (w.cluster.blank(disk) && !h.process && disk.clusterId !== "")) {
        return failed("there is no such data: is a disk not mounted?");
      }
      await w.time.sleep(w.random.int(1, 10));
      const roster = env.get("quorate_roster") ?? h.marks.get("latch")?.get("roster");
      if (roster !== undefined) lines.push(`roster=${roster}`);
      h.marks.set("latch", new Map([...at, ...pairs(lines)]));
      return guard(h);
    },
    quorate_guard: () => guard(h),
    quorate_mark: ([, , key = "", ...lines]) => {
      h.marks.set(key, pairs(lines));
      return ok;
    },
    quorate_mark_place: ([, , key = "", , ...lines]) => {
      h.marks.set(key, new Map([...place(h), ...pairs(lines)]));
      return ok;
    },
    quorate_unmark: ([, , ...keys]) => {
      keys.forEach((key) => h.marks.delete(key));
      return ok;
    },
    quorate_forget: ([, , cluster]) => {
      if (!h.marks.has("latch")) return ok;
      if (h.marks.get("latch")?.get("clusterId") !== cluster) {
        return failed("the latch is of another cluster");
      }
      if (h.process) return failed("the unit is not stopped");
      judge.forgets(w, h, cluster);
      for (const mark of ["started", "intent", "latch", "guard"]) h.marks.delete(mark);
      return ok;
    },
    quorate_set_keys: ([, , ...lines]) => setKeys(h, lines),
    quorate_enable: () => systemctl(w, h, ["enable"]),
    quorate_disable: () => systemctl(w, h, ["disable"]),
    quorate_start_own: (_, env) => {
      if (waited(env) === 0) h.unit.enabled = true;
      return up(w, h, env);
    },
    quorate_start: async ([, , later], env) => {
      if (waited(env) === 0) h.marks.delete("guard");
      if (waited(env) === 0 && later === undefined) h.unit.enabled = true;
      const said = await up(w, h, env);
      if (said.code !== 1) return said;
      judge.abortsStart(w, h, by);
      stop(w, h, "stopping");
      return said;
    },
    quorate_start_together: (_, env) => {
      h.restarts = 0;
      const said = systemctl(w, h, ["start", "--no-block"]);
      lengthen(w, h, env);
      return said;
    },
    quorate_restart: async (_, env) => {
      if (waited(env) === 0) {
        const held = heldNow(h);
        if (held !== undefined) return held;
        await stopToRestart(w, h);
      }
      return await up(w, h, env);
    },
    quorate_fence: async ([, , , , , ...lines]) => {
      h.fence = true;
      h.marks.set("fenced", pairs(lines.filter((line) => !line.startsWith("pristine="))));
      h.unit.enabled = false;
      h.stoppedByPerson = undefined;
      await w.time.sleep(w.random.int(20, 200));
      // Of all that fences, only a join that is taken back may meet a start that is its own.
      if (by.case === "add" && w.cluster.notifies) judge.abortsStart(w, h, by);
      stop(w, h, "fencing");
      if (h.marks.delete("first")) h.marks.set("guard", new Map());
      h.marks.set("fenced", pairs(lines));
      return ok;
    },
    quorate_unfence: () => unfence(h),
    quorate_set_aside: async ([, , whose = "", , , , unreadable]) => {
      const disk = h.volume.disk;
      if (disk === undefined) return ok;
      const { nameless, proof } = disk.damage ?? {};
      if (nameless && proof !== "check" && unreadable === undefined) return failed("its ids cannot be read");
      if (!nameless && disk.memberId !== whose && !(whose === "pristine" && disk.pristine)) {
        return failed(`it holds the data of member ${disk.memberId}, not of ${whose}`);
      }
      if (h.process) return failed("the unit is not stopped");
      await w.time.sleep(w.random.int(5, 30));
      return setAside(w, h, by);
    },
    quorate_succeed: async ([, , , , , , whose = "", node = "", former = ""]) => {
      const { next } = h;
      if (h.process) return failed("the unit is not stopped");
      if (next === undefined) {
        return h.volume.disk?.clusterId === h.marks.get("latch")?.get("clusterId")
          ? ok
          : failed("no data is ready");
      }
      judge.succeeds(w, h, by);
      const own = pairs([`clusterId=${next.clusterId}`, `memberId=${next.memberId}`, `voters=${node}`]);
      h.marks.set(
        "latch",
        new Map([...place(h), ...own, ...pairs(former === "" ? [] : [`former=${former}`])]),
      );
      for (const mark of ["started", "intent"]) h.marks.delete(mark);
      await w.time.sleep(w.random.int(5, 50));
      const disk = h.volume.disk;
      if (disk !== undefined && disk.memberId !== whose) {
        return failed(`it holds the data of ${disk.memberId}`);
      }
      if (disk !== undefined) putAside(w, h, disk);
      await w.time.sleep(w.random.int(5, 50));
      h.volume.disk = next;
      h.next = undefined;
      return ok;
    },
    quorate_prune: ([, , , ...paths]) => prune(w, h, paths),
    mv: (words) => {
      const to = words.at(-1) ?? "";
      if (!words.includes(`${to}.part`)) return setAside(w, h, by);
      if (w.restored !== undefined) h.files.set(to, w.restored);
      return ok;
    },
    systemctl: (words) => systemctl(w, h, words.slice(1).filter((x) => x !== "-q" && x !== "--")),
  };
  const special = w.cluster.commands(h, by);
  return async (words, env) => {
    // Only the effect says what such a command does to the member.
    if (effect?.does === "reboots" && ["mkdir", ":"].includes(words[0] ?? "")) return ok;
    if (words[0] === "quorate_note_dependents" || words[0] === "quorate_start_dependents") return ok;
    if (words[0] === "sv_stop" || words[0] === "quorate_kill") return await systemctl(w, h, ["stop"]);
    if (effect?.does === "pauses" || effect?.does === "reboots" || effect?.does === "maintains") {
      return await declared(w, h, by, effect);
    }
    const [name = ""] = words;
    const mine = Object.hasOwn(special, name) ? special[name] : undefined;
    if (mine !== undefined) return await mine(words, env);
    const own = Object.hasOwn(known, name) ? known[name] : undefined;
    await w.time.sleep(w.random.int(2, 15));
    return own === undefined ? await declared(w, h, by, effect) : await own(words, env);
  };
}

/** Makes a node ready: a unit is there, its fence is lifted. */
export const stage = (h: Host): Said => h.unit.loaded ? unfence(h) : failed("there is no unit here");

/** The start guard replaces the variables of a first start. Both are kept like marks. */
function guard(h: Host): Said {
  if (h.volume.disk === undefined) return ok;
  h.marks.set("guard", new Map());
  h.marks.delete("first");
  return ok;
}

function unfence(h: Host): Said {
  h.fence = false;
  h.marks.delete("fenced");
  return ok;
}

export function loadUnit(h: Host): Said {
  h.unit.loaded = true;
  return ok;
}

export function setKeys(h: Host, lines: readonly string[]): Said {
  pairs(lines).forEach((value, key) => h.env.set(key, value));
  return ok;
}

/** A node tests whether its service would start. */
export async function preflight(w: World, h: Host): Promise<Said> {
  await w.time.sleep(w.random.int(200, 900));
  return h.broken === undefined ? ok : failed(`quorate-refuses\n${h.broken}\ncorrect that`);
}

/** The first start as `new`, marked before it. */
export async function startNew(w: World, h: Host): Promise<Said> {
  const { called } = w.cluster;
  if (!h.marks.has("intent")) return failed("the intent of the bootstrap is gone");
  if (h.marks.has("started") || h.marks.has("latch")) return failed(`${called} was started here before`);
  if (h.volume.disk !== undefined) return failed("the data directory holds data");
  if (h.process) return failed(`${called} runs already`);
  h.marks.delete("guard");
  h.marks.set("started", place(h));
  await w.time.sleep(w.random.int(5, 40));
  judge.startsNew(w, h);
  return w.start(h) ? ok : failed("assertion failed");
}

export const pairs = (lines: readonly string[]): Map<string, string> =>
  new Map(lines.map((l) => [l.slice(0, l.indexOf("=")), l.slice(l.indexOf("=") + 1)]));
const place = (h: Host): Map<string, string> => new Map(Object.entries(placeOf(h.volume)));

function setAside(w: World, h: Host, by: RunHistory): Said {
  const { disk } = h.volume;
  if (disk === undefined) return ok;
  judge.setsAside(w, h, by);
  if (h.process) w.end(h, "exit-code");
  putAside(w, h, disk);
  return ok;
}

function putAside(w: World, h: Host, disk: Disk): void {
  const { name, volume } = h;
  // The new name of the directory has the ids that a node check reports.
  disk.clusterId ||= w.cluster.identity(h)?.clusterId ?? "";
  w.tell(name, `sets the data of member ${disk.memberId} aside`);
  const at = new Date(1_700_000_000_000 + w.time.now).toISOString().replace(/[-:]|\.\d+/g, "");
  const path = `data.quorate-${at}-${disk.clusterId}-${disk.memberId}`;
  volume.aside = [...volume.aside, { path, at, disk }];
  erase(volume);
}

/** S14 as an invariant: who has data of a cluster aside never loses the newest of it. */
function prune(w: World, h: Host, paths: readonly string[]): Said {
  const { volume } = h;
  const left = volume.aside.filter((a) => !paths.includes(a.path));
  for (const { path, at, disk } of volume.aside.filter((a) => paths.includes(a.path))) {
    w.tell(h.name, `deletes ${path}`);
    if (!left.some((b) => b.disk.clusterId === disk.clusterId && b.at > at)) {
      w.violate("the newest data of a cluster stays", `${h.name} deletes ${path}`);
    }
  }
  volume.aside = left;
  return ok;
}

/** A command that nobody knows here: its declared effect is taken at its word. */
async function declared(w: World, h: Host, by: RunHistory, effect: Effect | undefined): Promise<Said> {
  const of = effect !== undefined && "node" in effect ? w.host(effect.node) : h;
  switch (effect?.does) {
    case "starts":
      return await startAndWait(w, of);
    case "restarts":
      return await systemctl(w, of, ["restart"]);
    case "pauses":
      judge.stops(w, of, "pausing");
      await w.time.sleep(w.random.int(50, 2_000));
      return ok;
    case "reboots":
      judge.restarts(w, of);
      judge.stops(w, of, "rebooting");
      if (of.up) powerOff(w, of, 3_000, 20_000);
      return ok;
    case "maintains":
      judge.stops(w, of, "working on the host");
      if (effect.reboots && of.up) powerOff(w, of, 5_000, 200_000);
      return ok;
    case "fences":
      of.fence = true;
      of.marks.set("fenced", new Map());
      stop(w, of, "fencing");
      return ok;
    case "unfences":
      return unfence(of);
    case "setsAside":
      return setAside(w, of, by);
    case "prunes":
      return prune(w, of, effect.paths);
    default:
      return ok;
  }
}
