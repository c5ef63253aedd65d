/**
 * The section of docs/exports.md about the shell functions that custom playbooks and plugins may call.
 *
 * @module
 */
import { code, row } from "./markdown.ts";

type Functions = Readonly<Record<string, string>>;

const GENERAL: Functions = {
  "ask NAME SECONDS COMMAND…":
    "in a node check only: keeps the exit code and output for the reader. A function needs 0 seconds",
  "tell NAME TEXT": "in a node check only: gives the reader an answer without a command",
  "quorate_fail TEXT": "prints the reason, and returns 1",
  "quorate_warn TEXT": "shows a warning; the step continues",
  "quorate_refuse PROBLEM FIX": "refuses the change in a preflight or a node test",
  "quorate_stays PROBLEM FIX": "refuses the stop in a node test for `restart`",
  "quorate_trial": "in a preflight: begins a test start of the unit",
  "quorate_enable UNIT": "lets the unit start at boot",
  "quorate_start UNIT": "enables and starts a member that joins",
  "quorate_restart UNIT": "restarts the unit, unless an operator has stopped and disabled it",
  "quorate_first SERVICE UNIT DIR DISKID PROCESS":
    "in a bootstrap: checks that the node is empty and was never started, and marks it. Create data only after it",
  "quorate_start_new SERVICE UNIT DIR DISKID PROCESS": "the same, and then starts the unit",
  "quorate_data_dir UNIT DIR": "creates the directory for the unit's user",
  "quorate_next DIR": "sets `$quorate_next`, the directory in which a recovery prepares the new data",
  "quorate_ready DIR DISKID": "prints the ids of that prepared data; returns 1 if there is none",
  "quorate_scratch_start DIR COMMAND…":
    "starts a test restore in a private network; it can write only to `DIR/restored`",
};

const FOR_FILES_OF_THE_SERVICE: Functions = {
  "quorate_find_tool NAME": "sets `$quorate_tool` to the binary on the PATH or in `toolsDir`",
  "quorate_user_for PATH":
    "chooses root if only root can replace the binary. Then run `$quorate_become PATH …`",
  "quorate_service_user PATH": "the same, but chooses the unit's user",
  "quorate_load_variables FILE PREFIX": "exports the variables that a script sets",
  "quorate_read FILE": "prints the file",
  "quorate_copy FILE TARGET": "copies it into a directory that only root can write to",
  "quorate_write FILE MODE": "replaces it atomically with standard input, and keeps the old content",
  "quorate_edit FILE COMMAND…": "passes it through a filter",
  "quorate_set_keys FILE KEY=VALUE…": "sets keys in an environment file",
  "quorate_private_dir DIR": "creates a directory that only root can enter, open as `/proc/self/fd/6`",
  "quorate_give PATH…": "gives files in that directory to the chosen user",
  "quorate_reclaim DIR": "takes them back",
};

const tableOf = (functions: Functions): string =>
  [
    row("function", "what it does"),
    row("-", "-"),
    ...Object.entries(functions).map(([call, does]) => row(code(call), does)),
  ].join("\n");

/** The paragraphs of the section. */
export const shellFunctionsSection = (): readonly string[] => [
  "## Shell functions",
  "Commands are POSIX sh. A plugin's `shell` defines further functions, and a node gets those that its command names. " +
  "Text outside a function is not sent. A step on the management node gets no functions, and neither does a command of `raftService`.",
  "These functions keep their names and arguments. They fail with a reason on standard error.",
  tableOf(GENERAL),
  "Commands run as root, so they must not run or follow what [the service's user](../SECURITY.md#the-services-user) can replace. " +
  "Use these functions, in a subshell:",
  tableOf(FOR_FILES_OF_THE_SERVICE),
  "etcd's `toolsDir` is at the end of a command's PATH on each node where only root can change that folder and its files. " +
  "Elsewhere, only `etcdctl` works by name. The functions of the built-in plugins, such as `etcd_*` and `zk_*`, are internal.",
];
