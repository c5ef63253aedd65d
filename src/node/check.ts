/**
 * The node check: one POSIX sh script for all services of a node, over one exec, and one JSON document back. It changes
 * nothing. Every command in it has its own deadline, and the services are checked in parallel.
 *  A plugin's part can use `$service`, `$unit`, `$process`, `$dir` (the data directory), `$pid` (one live process, or
 * nothing) and the answers of `look` in check.sh. If the plugin's answer named `disk` fails, its standard error must
 * say why.
 *
 * @module
 */
import type { HostNode } from "../model/facts/node.ts";
import type { Service } from "../playbook/contract/plugin.ts";
import { placedOn } from "../playbook/contract/placement.ts";
import { quote, terse } from "../playbook/dsl/render.ts";
import { systemd } from "../supervisors/systemd/mod.ts";
import abandonedFoldersShell from "./abandoned_folders.sh" with { type: "text" };
import lookShell from "./check.sh" with { type: "text" };
import dataFilesShell from "./data_files.sh" with { type: "text" };
import openDataShell from "./open_data.sh" with { type: "text" };
import settingsShell from "./settings.sh" with { type: "text" };
import { shellFor, variablesFor, withoutRepeated } from "./shell.ts";
import {
  exitIfIncomplete,
  hasShortCheck,
  markComplete,
  unitProofStubs,
  withoutRareFunctions,
} from "./short_check.ts";
import { withTaskChecks } from "./task_checks.ts";
import connectionsShell from "./connections.sh" with { type: "text" };
import { askConnections } from "./connections.ts";
import machineShell from "./machine.sh" with { type: "text" };
import { askMachine } from "./machine.ts";

export const checkShell =
  `${lookShell}\n${dataFilesShell}\n${openDataShell}\n${settingsShell}\n${connectionsShell}\n${machineShell}`;

/** Only `askScript` has this, so that a steady run does not pay for it. The readiness checks send such a script to every node. */
const removeAbandoned = `${
  terse(abandonedFoldersShell).trimStart()
}look_remove_abandoned /run/quorate.?????? /dev/shm/quorate.?????? >/dev/null 2>&1
`;

/** The timeout of the whole check in milliseconds, to pass to `Fleet.run`. Its parts need 8 s at most. */
export const checkTimeoutMs = 12_000;

/** Programs that every node needs, whatever runs there. */
export const tools: readonly string[] = (
  "base64 cat chmod chown cp cut date flock grep head ln mkdir mktemp mountpoint mv od readlink rm sed sha256sum sleep " +
  "stat sync timeout tr wc"
).split(" ");

/** The full check script for these services on one node. */
export const checkScript = (services: readonly Service[], node: HostNode): string =>
  script(partsOf(services, node), programsOf(services, node));

/**
 * Like `checkScript`, but without the functions that healthy members do not need (short_check.ts). If it needs one of
 * them, it prints nothing and exits with `NEEDS_FULL_CHECK`. Undefined if one of the services has no short check.
 */
export const shortCheckScript = (services: readonly Service[], node: HostNode): string | undefined =>
  services.every(hasShortCheck)
    ? script(partsOf(services, node), programsOf(services, node), short)
    : undefined;

/**
 * The script for a node's later checks. It covers every fault of a member, and exits with `NEEDS_FULL_CHECK` only if it
 * has to find out which service a unit belongs to.
 */
export const laterCheckScript = (services: readonly Service[], node: HostNode): string =>
  script(partsOf(services, node), programsOf(services, node), formWith(unitProofStubs));

const partsOf = (services: readonly Service[], node: HostNode): readonly Part[] =>
  services.map((service) => ({
    service: placedOn(service, node),
    text: [
      "look",
      askMachine(service) + askConnections(service, node),
      withTaskChecks(service, node, service.check(node)),
      'look_used_directory "$pid" "$dir"',
      "look_same_process",
      "look_hide_secrets",
      "look_data_files",
      "look_place",
      `look_addresses ${quote(node.address)}`,
    ].join("\n"),
  }));

const programsOf = (services: readonly Service[], node: HostNode): readonly string[] => [
  ...tools,
  ...services.flatMap((
    service,
  ) => [...(service.supervisor ?? systemd).programs, ...placedOn(service, node).programs]),
];

/**
 * Returns the service with a check that reports a member without a leader at once. The normal check waits for the end
 * of an election, which costs seconds in each check while the quorum is lost.
 */
export const withoutElectionWait = (service: Service): Service => ({
  ...service,
  check: (node, reads) => `look_awaits_election=no\n${service.check(node, reads)}`,
});

/** A script that runs only the given `ask NAME SECONDS COMMAND…` lines, such as those of {@linkcode Service.askPeers}. */
export const askScript = (service: Service, text: string): string =>
  removeAbandoned +
  script([{ service, text }], [], (service.supervisor ?? systemd) === systemd ? calledOnly : formWith(""));

/** What one plugin asks of a host that no config names yet. */
export interface ProbeOf {
  /** The name of the plugin, which is the key of its answers. */
  readonly name: string;
  readonly probe: string;
}

/** The script for these probes. It also reports the login's user id, and the host's name and identity. */
export const probeScript = (probes: readonly ProbeOf[]): string =>
  script(
    probes.map(({ name, probe }) => ({
      service: { name, unit: "", process: "", dataDir: "", shell: "" },
      text: `ask uid 0 id -u\nask hostname 0 cat /proc/sys/kernel/hostname\n` +
        // Identify the machine by its boot id and network namespace, because host names need not be unique.
        `ask machine 0 eval 'cat /proc/sys/kernel/random/boot_id; readlink /proc/self/ns/net'\n${probe}`,
    })),
    [...tools, ...systemd.programs],
  );

interface Part {
  readonly service: Pick<
    Service,
    | "name"
    | "unit"
    | "process"
    | "dataDir"
    | "logDir"
    | "dataFiles"
    | "shell"
    | "supervisor"
    | "rareFunctions"
  >;
  readonly text: string;
}

/** The shell text in which a full and a short check differ. */
interface Form {
  /** The shell functions that are defined once, outside the services' subshells. */
  shared(parts: readonly Part[]): string;
  /** The variables and functions in the subshell of one service. */
  preamble(part: Part): string;
  readonly beforeServices: string;
  readonly afterServices: string;
}

/** A cache from shell text to the same text without comments and indentation. */
const terseCache = new Map<string, string>();

/**
 * Builds a script form that sends `checkShell` and systemd's functions once for all services. `stubs` replace some of
 * those functions.
 */
function sharingForm(stubs: string): Form {
  const source = `${shellFor(checkShell, stubs)}${checkShell}\n`;
  const common = terse(source);
  const additions = new Map<string, string>();
  return {
    shared: () => common,
    preamble({ service, text }) {
      const { shell, supervisor } = service;
      // The functions of another supervisor replace systemd's in the subshell of its service.
      const functions = shellFor(supervisor === undefined ? text : `${checkShell}${text}`, shell, supervisor);
      const added = additions.getOrInsertComputed(functions, () => terse(withoutRepeated(functions, source)));
      return variablesFor(common, service) + added;
    },
    beforeServices: stubs === "" ? "" : markComplete,
    afterServices: stubs === "" ? "" : exitIfIncomplete,
  };
}

/**
 * A cache of the script forms, keyed by their stubs. A form is built when it is first needed, because a steady run
 * needs none of them.
 */
const forms = new Map<string, Form>();
const formWith = (stubs: string): Form => forms.getOrInsertComputed(stubs, sharingForm);

/** Builds a script form that sends only the functions that its text can reach. `shellOf` has their definitions. */
function reachedForm(shellOf: (service: Part["service"]) => string): Pick<Form, "shared" | "preamble"> {
  const functionsFor = (text: string, service: Part["service"]): string =>
    terseCache.getOrInsertComputed(shellFor(text, shellOf(service)), terse);
  return {
    shared: ([first]) => first === undefined ? "" : functionsFor("pack", first.service),
    preamble({ service, text }) {
      const functions = functionsFor(text, service);
      return variablesFor(functions + text, service) + functions;
    },
  };
}

const short: Form = {
  ...reachedForm((service) => withoutRareFunctions(checkShell, service)),
  beforeServices: markComplete,
  afterServices: exitIfIncomplete,
};

/** A cache from a plugin's shell text to that text after `checkShell`. `shellFor` uses these long texts as keys. */
const askShells = new Map<string, string>();

const calledOnly: Form = {
  ...reachedForm(({ shell }) => askShells.getOrInsertComputed(shell, () => `${checkShell}\n${shell}`)),
  beforeServices: "",
  afterServices: "",
};

function script(parts: readonly Part[], needed: readonly string[], form: Form = formWith("")): string {
  // A single service needs no subfolder, which saves a process.
  const folder = (index: number): string => parts.length === 1 ? '"$tmp"' : `"$tmp/${index}"`;
  // `ulimit` keeps each answer below 256 KiB. A plugin may lift that limit for other files.
  const blocks = parts.map(({ service, text }, index) =>
    `(
cd ${folder(index)} || exit
service=${quote(service.name)} unit=${quote(service.unit)} process=${quote(service.process)} dir=${
      quote(service.dataDir)
    }
ulimit -S -f 512
${form.preamble({ service, text })}${text}
\${beside:+wait $beside}
) >/dev/null 2>&1 &
`
  );
  const packs = parts.map(({ service }, index) =>
    `cd ${folder(index)} && printf %s ${
      quote(`{"name":${JSON.stringify(service.name)},`)
    } && pack 2>/dev/null && printf '},'
`
  );
  const folders = parts.length === 1 ? "" : `mkdir ${parts.map((_, i) => folder(i)).join(" ")} || exit\n`;
  // Five details of this script:
  // - Each item of a JSON list is printed with a trailing comma, so the lists end with a filler, `0`.
  // - The script arrives on standard input, so the shell must read all of it first, and no command may consume it.
  // - Only the jobs of `ask_beside` are waited for, because another job may hang on a disk.
  // - After a signal, a service's part may still create a file while the folder is being deleted.
  // - If the manager is killed, printing the document raises SIGPIPE.
  return `check() {
umask 077
missing=
for tool in ${[...new Set(needed)].map(quote).join(" ")}; do
command -v "$tool" || missing="$missing\\"$tool\\","
done >/dev/null 2>&1
read -r begun _ </proc/uptime
tmp=$(mktemp -d /run/quorate.XXXXXX 2>/dev/null) || tmp=$(mktemp -d /dev/shm/quorate.XXXXXX 2>/dev/null) ||
tmp=$(mktemp -d) || exit
trap 'for _ in 1 2 3 4 5; do rm -rf -- "$tmp" 2>/dev/null && break; done' EXIT
trap 'exit 143' HUP INT PIPE TERM
cd "$tmp" || exit
${folders}${form.beforeServices}${blocks.join("")}wait
${form.afterServices}read -r ended _ </proc/uptime
printf '\\n{"quorate":1,"begun":"%s","ended":"%s","missing":[%s0],"services":[' "$begun" "$ended" "$missing"
${packs.join("")}printf '0]}\\n'
trap - EXIT
exec rm -rf -- "$tmp"
}
${form.shared(parts)}check </dev/null
exit
`;
}
