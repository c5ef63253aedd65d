/**
 * Shell functions (POSIX sh) that the node check and the steps of a playbook call on nodes. They are sent along in
 * front of a command that calls them, so nothing has to be installed on a node. Each can be called twice; one that
 * cannot do its work says why in one line on standard error and does not return 0.
 *
 * - `timeout` and `quorate_exec_timeout` are for uutils, whose own one is slow; `quorate_sync` writes files and folders to
 *   their disk, with uutils too.
 * - `quorate_write PATH MODE` writes standard input to PATH: aside, synced, renamed. Owner and mode of an existing
 *   file stay, and the former file stays beside it as `PATH.quorate-TIME`. Unchanged content is not written.
 * - `quorate_set_keys FILE KEY=VALUE…` changes keys of a file that systemd reads as `EnvironmentFile=`. Every other
 *   line stays byte for byte, a missing key is added at the end, and nothing is written where nothing differs.
 * - `quorate_mark SERVICE KEY LINE…`, `quorate_mark_place SERVICE KEY DIR LINE…` (which adds where DIR lies now, see
 *   `mount_proof.ts`) and `quorate_unmark SERVICE KEY…` keep the marks that `marks.ts` reads.
 * - `quorate_latch SERVICE DIR MEMBER IDFN LINE…` marks where this member's data lies, unless it sees that it is not there. If its
 *   unit runs all the same, it takes away what is left of a fence.
 * - `quorate_forget SERVICE CLUSTER UNIT PROCESS DIR` takes away the marks of a cluster that was destroyed, after it has
 *   seen that the latch is of that cluster and that nothing runs.
 * - `quorate_listening PORT…` succeeds when something listens on one of these ports; `quorate_listens PID ADDRESS PORT` when that is
 *   so in the network of a process, at this address or at all.
 * - `quorate_age PID` prints for how many seconds a process has run.
 * - `quorate_processes COMM` prints the live processes of a name on a host that no config names yet: `PID WHERE UNIT`, where
 *   it runs being `host`, `user` or `container`, and `-` for none.
 * - `quorate_pids PROCESS UNIT DIR` prints the live processes of one service; it returns 3 where that cannot be told.
 * - `quorate_stopped UNIT PROCESS DIR` succeeds when the unit is stopped and no process is left.
 * - `quorate_set_aside DIR WHOSE IDFN UNIT PROCESS` renames a data directory to `DIR.quorate-TIME-CLUSTER-MEMBER` and leaves an
 *   empty one, after it has seen that nothing runs and that the data is WHOSE: a member id, or `pristine` (S14–S16).
 *   `IDFN DIR` prints `CLUSTER MEMBER`, then `pristine` where these are the ids of a package's default; it returns 1
 *   where there is no data, 3 where the data is too damaged to say whose it is, and anything else where it cannot tell, with the reason on standard error.
 * - `quorate_enable UNIT` and `quorate_disable UNIT` say whether a unit starts with each boot.
 * - `quorate_start UNIT` enables a unit, starts it, and waits until systemd hears that it is up; one that fails is stopped.
 *   With `later` as a second word the unit is left as it is, and the playbook enables it once the member has joined.
 *   `quorate_start_own UNIT` does the same for a member with its own data, and leaves one that fails to its unit.
 *   `quorate_restart UNIT` restarts a unit, and waits likewise. All print the end of a failed start's own log. None ends a
 *   start that goes on: systemd does, after `$quorate_patience` seconds. Where a run asks, they return 75 after some seconds,
 *   and are called again with `$quorate_waited` (`src/engine/steps/slow_start.ts`).
 * - `quorate_start_together UNIT` starts a unit that is not up before those on other nodes are, and does not wait.
 * - `quorate_asides PATH` prints what was set aside of a data directory whose links are resolved.
 * - `quorate_prune DIR PROCESS PATH…` deletes data that was set aside of DIR, after it has seen that newer data of the same
 *   cluster lies there and that no process uses it (S14). What is gone already is no failure.
 * - `quorate_fence UNIT SERVICE PROCESS DIR [LINE…]` stops a unit so that it does not come back, not even with a reboot
 *   (S17), sees that no process is left, and marks the node. A LINE `decider=NODE` remembers for whom, `pristine=MEMBER`
 *   whose default was fenced; the latter only once nobody can write to it.
 *   `quorate_unfence UNIT SERVICE` takes the fence away; it neither enables nor starts the unit.
 * - `quorate_stage SERVICE UNIT DIR` sees that a service could be started: its unit is there, and an empty data directory
 *   that the unit's user owns; and lifts a fence of ours.
 * - `quorate_data_dir UNIT DIR` makes a data directory that the unit's user owns, where there is none. An empty mount point of
 *   root's is given to that user.
 * - `quorate_next DIR` sets `quorate_next`, where data is made ready that is to take the place of DIR's, on the same disk.
 * - `quorate_ready DIR IDFN` prints whose data lies ready there, for the survey of a lost service.
 * - `quorate_succeed SERVICE UNIT PROCESS DIR IDFN WHOSE NODE [FORMER]` puts what was made ready there in place: the data of
 *   WHOSE (a member id, `pristine` or `none`) is set aside, and the latch names the new cluster, whose one voter is NODE,
 *   and the FORMER clusters, which are given up for it (S19).
 * - `quorate_part FILE OFFSET` writes a part of a file that is brought here.
 * - `quorate_start_new SERVICE UNIT DIR IDFN PROCESS [SECONDS]` starts a first time as `new`. In one shell it sees that the
 *   intent is there, that this node was never started, that there is no data and no process; then marks it, durably, and only
 *   then starts. A mark without data means from then on that acknowledged data was lost (S1). With SECONDS it waits for as long
 *   at most until the service is up. `quorate_first` does the same up to the mark, for a service that needs something between the
 *   mark and the start.
 *
 * If the log of a service has its own directory (`Service.logDir`), its path is in `$quorate_log_dir`. Data and log are then
 * treated as one: marks name the place of both, and both are prepared, set aside under one name, and pruned together.
 *
 * `shell/preflight.sh` has the parts of a trial, with which a node proves that it can start a service (S12):
 *
 * - `quorate_refuse WHAT NOW` makes a node refuse to take a seat: what is wrong there, and what helps (`src/engine/steps/node_refusal.ts`).
 * - `quorate_unit_fits` sees that what a unit needs before its process starts is there: user, folder, environment files.
 *   `quorate_ports_free PROCESS PORT…` sees that no other program listens on the service's ports.
 * - `quorate_can_bind` says whether systemd can put a file in the place of another for one unit; otherwise `quorate_cannot` says
 *   what that takes. `quorate_after FILE` prints the line of a unit that runs commands after its process has ended.
 * - `quorate_trial`, `quorate_can_try`, `quorate_trial_files` and `quorate_trial_unit` prepare a trial, in this order. The caller
 *   starts its unit; `quorate_trial_well` ends it where that went well, and `quorate_trial_tells CODE PATTERN` says of any other
 *   whether it proves anything.
 *
 * `shell/install.sh` installs programs while their service keeps running:
 *
 * - `quorate_install UNIT FILE HOW` installs the packages in the folder HOW, or runs the command HOW. Until that has ended, systemd
 *   refuses to start, stop or restart UNIT, whoever asks. FILE, which has the settings of UNIT, keeps its content. The
 *   installation runs in a unit of its own, so a lost connection does not interrupt it.
 * - `quorate_room NODE DIR` refuses (S12) if DIR, or the folder for files of Quorate, has no room for a new version beside the
 *   present one.
 * - `quorate_installed UNIT` waits until an installation of a former run has ended.
 *
 * `shell/quoting.sh` escapes text for generated files:
 *
 * - `quorate_unit_word TEXT` prints it as one word of a unit's setting that takes a list, such as `BindPaths=`.
 * - `quorate_script_word TEXT` prints it as one word of a shell script.
 *
 * `shell/dependents.sh` handles the units that systemd stops together with the service:
 *
 * - `quorate_dependents UNIT…` prints the active ones.
 * - `quorate_note_dependents SERVICE UNIT` records them before a stop. A fence does that, unless it has the LINE `removed=yes`.
 * - `quorate_start_dependents SERVICE` starts the recorded units again. `quorate_latch` does that.
 *
 * @module
 */
import type { Service } from "../playbook/plugin.ts";
import { quote } from "../playbook/render.ts";
import dependents from "./shell/dependents.sh" with { type: "text" };
import install from "./shell/install.sh" with { type: "text" };
import network from "./shell/network.sh" with { type: "text" };
import quoting from "./shell/quoting.sh" with { type: "text" };
import text from "./shell.sh" with { type: "text" };
import trial from "./shell/preflight.sh" with { type: "text" };

/** All functions, as shell text. */
export const nodeShell: string = `${text}\n${trial}\n${install}\n${dependents}\n${network}\n${quoting}`;

/** Sets `$quorate_log_dir` for all functions, if the log of a service has its own directory. */
export const logDirFor = ({ logDir }: Pick<Service, "logDir">): string =>
  logDir === undefined ? "" : `quorate_log_dir=${quote(logDir)}\n`;

/** The text to put before a command of a service: the functions that it calls, and the variables that these read. */
export function preambleFor(commandText: string, service: Pick<Service, "shell" | "logDir">): string {
  const functions = shellFor(commandText, service.shell);
  return functions.includes("quorate_log_dir") ? `${logDirFor(service)}${functions}` : functions;
}

/** The functions of a shell text, and caches of what commands need of them. */
interface Functions {
  /** Each function's text. */
  readonly texts: ReadonlyMap<string, string>;
  /** For each function that was needed so far: the other functions whose names occur in it. */
  readonly names: Map<string, readonly string[]>;
  /** By the text of the functions that a command defines itself: the functions whose names occur in it. */
  readonly own: Map<string, readonly string[]>;
  /** By the functions that a command names: the text of all functions that it needs. */
  readonly sent: Map<string, string>;
}

/** By the plugin's shell text: a process knows few of them, and asks for each step of each service on each node. */
const known = new Map<string, Functions>();

/** A function begins with `name() {` or `name() (` and ends with `}` or `)`, each alone at the start of a line. */
function functionsOf(pluginShell: string): Functions {
  const before = known.get(pluginShell);
  if (before !== undefined) return before;
  // The functions of `nodeShell` are read once for all plugins.
  const texts = new Map(pluginShell === "" ? [] : functionsOf("").texts);
  const shell = pluginShell === "" ? nodeShell : pluginShell;
  for (const m of shell.matchAll(/^([a-z_][a-z0-9_]*)\(\) [{(]\n[\s\S]*?^[)}]$/gm)) {
    texts.set(m[1] ?? "", m[0]);
  }
  const functions: Functions = { texts, names: new Map(), own: new Map(), sent: new Map() };
  known.set(pluginShell, functions);
  return functions;
}

const namesIn = (shell: string, texts: Functions["texts"]): readonly string[] => [
  ...new Set(shell.match(/[a-z_][a-z0-9_]*/g)?.filter((word) => texts.has(word))),
];

/**
 * The functions that a command calls, and those that they call, from the node's and the plugin's shell text. A name
 * counts wherever it stands as a word, so one that is handed over as an argument comes along too.
 */
export function shellFor(commandText: string, pluginShell: string): string {
  const functions = functionsOf(pluginShell);
  const { texts, own, sent } = functions;
  const end = commandText.lastIndexOf("\n}\n") + 1;
  const brought = commandText.slice(0, end);
  const byOwn = own.get(brought) ?? namesIn(brought, texts);
  own.set(brought, byOwn);
  const named = [...byOwn, ...namesIn(commandText.slice(end), texts)];
  const key = named.join(" ");
  const text = sent.get(key) ?? textOf(named, functions);
  sent.set(key, text);
  return text;
}

function textOf(named: readonly string[], { texts, names }: Functions): string {
  const needed = new Set<string>(named);
  // The loop also visits the names that it adds.
  for (const name of needed) {
    const others = names.get(name) ?? namesIn(texts.get(name) ?? "", texts);
    names.set(name, others);
    others.forEach((other) => needed.add(other));
  }
  return [...texts].filter(([name]) => needed.has(name)).map(([, text]) => `${text}\n`).join("");
}
