/**
 * Describes members that have no unit of their own: a unit made from each running process, and the safe order for switching to it.
 * src/supervisors/systemd/unitless.sh fetches the facts.
 *
 * @module
 */
import type { AdviceText } from "../../model/advice/advice_text.ts";
import { advise, adviseAll, adviseInOrder } from "../../model/advice/advise.ts";
import { oneAtATime } from "../../model/advice/manual_work.ts";
import type { SetupObstacle, SetupProblem } from "../contract/adopt.ts";
import type { Asks } from "../contract/plugin.ts";
import { quote } from "../dsl/render.ts";
import { unitCommand } from "../formats/unit_text.ts";
import { outputOf } from "./answers.ts";
import { parseMemberStart } from "./start.ts";

/** With such a flag, as in `--daemon`, the process forks and its parent exits. */
const DETACH_FLAG = /^--?(fork|detach|daemon|daemonize)$/;
/** The `=` in `WorkingDirectory=/root/x`. With `=-` in its place, systemd ignores a failure to enter the directory. */
const BEFORE_ROOT_HOME = /=(?=\/root(\/|$))/;

/** A running member that has no unit of its own. */
export interface Unitless {
  readonly host: string;
  readonly asks: Asks;
  readonly pid: string;
  /** The name for its new unit. */
  readonly unit: string;
  /** The file of variables that the plugin expects the unit to read. Default: a new one. */
  readonly envFile?: string | undefined;
  /** Corrects the arguments of the process for a unit. */
  readonly forUnit?: (args: readonly string[]) => readonly string[];
}

/** These variables belong to a login, to another supervisor, or to a single start. */
const DROPPED_VARIABLES =
  "(SSH|SUDO|SUPERVISOR|XDG|DBUS|SYSTEMD|LISTEN|WATCHDOG|MEMORY_PRESSURE)_\\w*|\\w*FORCE_NEW_CLUSTER|" +
  "INVOCATION_ID|JOURNAL_STREAM|NOTIFY_SOCKET|RUNTIME_DIRECTORY|(OLD)?PWD|SHLVL|TERM|_";

/** The unit in whose control group the process runs, and why that unit is not the service's own. */
function foreignUnitOf({ asks, pid }: Unitless): { readonly unit: string; readonly why: string } | undefined {
  const [, unit, why] = /^(\S+) (.+)/.exec(asks[`foreign-unit.${pid}`]?.out ?? "") ?? [];
  return unit === undefined || why === undefined ? undefined : { unit, why };
}

function unitLines(
  serviceName: string,
  { asks, pid, forUnit }: Unitless,
  envFile: string,
): readonly string[] | undefined {
  const { variables, words } = parseMemberStart(outputOf(asks[`unitless.${pid}`]) ?? "");
  const { ExecStart: binary, ...directives } = variables;
  if (!binary?.startsWith("/")) return undefined;
  const args = forUnit?.(words) ?? words;
  const detaches = args.some((word) => DETACH_FLAG.test(word));
  return [
    "[Unit]",
    `Description=${serviceName}`,
    "Wants=network-online.target",
    "After=network-online.target",
    "[Service]",
    ...detaches ? ["Type=forking"] : [],
    // A process that root has started may be in root's home, which its user cannot enter.
    ...Object.entries(directives).map((pair) =>
      pair.join("=").replaceAll("%", "%%").replace(BEFORE_ROOT_HOME, "=-")
    ),
    `EnvironmentFile=${envFile}`,
    `ExecStart=${unitCommand([binary, ...args])}`,
    "Restart=on-failure",
    "SuccessExitStatus=143",
    "[Install]",
    "WantedBy=multi-user.target",
  ];
}

function instructionsFor(serviceName: string, member: Unitless): readonly string[] {
  const { host, pid } = member;
  const isTaken = foreignUnitOf(member)?.unit === member.unit;
  const name = member.unit.replace(/\.service$/, isTaken ? "-member" : "");
  const envFile = member.envFile ?? `/etc/${name}.unit.env`;
  const unit = unitLines(serviceName, member, envFile);
  if (unit === undefined) {
    return [`On ${host}, process ${pid} could not be read, so write its unit yourself.`];
  }
  // The variables may hold secrets, so they are copied on the host.
  // This sed program drops unwanted and malformed variables, escapes `\` and `"`, and quotes each value.
  const toEnvFile = String.raw`/^(${DROPPED_VARIABLES})=/d;/^\w+=/!d;s/[\\"]/\\&/g;s/=(.*)/="\1"/`;
  const hasSecrets = unit.some((line) => line.includes("(secret)"));
  return [
    `The unit for ${host}, /etc/systemd/system/${name}.service:`,
    ...unit.map((line) => `  ${line}`),
    ...hasSecrets ? [`Replace each (secret) with its value from /proc/${pid}/cmdline.`] : [],
    `Step 1 on ${host}:`,
    `  sed -zE '${toEnvFile}' /proc/${pid}/environ | tr '\\0' '\\n' | install -b -m 600 /dev/stdin ${
      quote(envFile)
    }`,
    `Step 3 on ${host}:`,
    `  kill ${pid}; tail --pid=${pid} -f /dev/null; systemctl daemon-reload && systemctl enable --now ${name}.service`,
  ];
}

/**
 * Reports a unit that could not be proven to be the member's. It may well be, so neither a read-only config nor a new unit
 * is the right advice.
 */
function unprovenUnit(serviceName: string, { host, asks, pid }: Unitless): SetupObstacle | undefined {
  const unit = outputOf(asks[`unproven-unit.${pid}`]);
  if (unit === undefined) return undefined;
  return {
    kind: "stop",
    evidence:
      `systemd on ${host} does not answer, so it is unknown whether ${unit} exists only to run ${serviceName}`,
    unblock: advise({ once: `\`systemctl show ${unit}\` answers on ${host}`, again: "this command" }),
  };
}

/** Makes the service read-only, unless `members` is empty. Quorate can observe such a member, but neither start it nor keep it stopped. */
export function withoutOwnUnit(
  serviceName: string,
  members: readonly Unitless[],
): readonly (SetupProblem & { readonly unblock: AdviceText })[] {
  if (members.length === 0) return [];
  const unproven = members.flatMap((member) => unprovenUnit(serviceName, member) ?? []);
  if (unproven.length > 0) return unproven;
  const foreign = members.flatMap((member) => foreignUnitOf(member) ?? [])
    .map(({ unit, why }) => `${unit} does not count, because ${why}`);
  const hosts = members.map(({ host }) => host).join(", ");
  return [{
    kind: "readOnly",
    evidence: [`no systemd unit runs ${serviceName} on ${hosts}`, ...new Set(foreign)].join("; "),
    unblock: adviseAll([
      advise(
        {
          to: "let Quorate make changes",
          use: `the units below: ${oneAtATime("quorate audit --from HOST")}`,
        },
        ".",
        { note: "the leader comes last" },
        { if: "there are fewer than three voters", note: "each switch interrupts the service" },
      ),
      adviseInOrder(
        advise({ install: "the unit, with the variables of the running member" }),
        advise({
          unset: ["the member", "whatever starts it now, such as a crontab, rc.local or supervisord"],
        }),
        advise({ stop: "the process if it still runs" }, "and", { start: "the unit" }),
        advise({ wait: "until the member is healthy again" }),
        advise({
          once: "the last member has its unit",
          run: "quorate init --from HOST",
          which: "writes a new config",
        }),
      ),
      advise({
        note: "the units follow",
        lines: members.flatMap((member) => instructionsFor(serviceName, member)),
      }),
    ], "\n"),
  }];
}
