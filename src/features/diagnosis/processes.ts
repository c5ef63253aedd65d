/**
 * The processes around a member: those that hold its ports and files, and those in which its start hangs.
 *
 * @module
 */
import type { Fact } from "./fact.ts";
import { type Gathered, linesOf, propertiesOf, sectionsOf } from "./gather.ts";
import type { Secrets } from "./secrets.ts";

interface Process {
  readonly pid: string;
  readonly cgroup: string;
  readonly hasExited: boolean;
  /** The process's command line without secrets, and its pid. */
  readonly text: string;
}

const LONGEST_COMMAND = 100;

export const processesOf = (
  { asks }: Gathered,
  section: "unit" | "processes",
  secrets: Secrets,
): readonly Process[] =>
  (sectionsOf(asks, "holders").get(section) ?? []).map((line) => {
    const [pid = "", state, waitsIn, cgroup = "", ...command] = line.split("|");
    const whole = secrets.command(command.join("|").trim().split(/ +/));
    const shown = whole.length > LONGEST_COMMAND ? `${whole.slice(0, LONGEST_COMMAND)}…` : whole;
    const details = [
      `pid ${pid}`,
      ...section === "unit" ? [] : /[^/]+\.(service|scope)$/.exec(cgroup)?.slice(0, 1) ?? [],
      ...state === "D" ? [`blocked in ${waitsIn}`] : [],
    ];
    // A process without a command line has exited, unless it is blocked in its exit (state D), in which case it still
    // holds its files.
    const hasExited = command.join("").trim() === "" && state !== "D";
    return { pid, cgroup, hasExited, text: `\`${shown}\` (${details.join(", ")})` };
  });

export function holderFacts(host: Gathered, secrets: Secrets): readonly Fact[] {
  const sections = sectionsOf(host.asks, "holders");
  const pairs = (name: string) => (sections.get(name) ?? []).map((line) => line.split(" "));
  const ports = new Map(pairs("ports").map(([socket, port]) => [socket, port]));
  const { ControlGroup, ActiveState, Id = host.unit } = propertiesOf(linesOf(host.asks.state?.out));
  // Also match the cgroup by the unit's name. Between two starts a unit has no ControlGroup, and its state is read
  // before its processes.
  const inUnit = new RegExp(`^(/[^/]+\\.slice)+/${RegExp.escape(Id)}(/|$)`);
  // A container's process is outside the cgroup of its unit. A process that was started by hand is foreign while the unit is down.
  const isOwn = ({ pid, cgroup }: Process): boolean =>
    (Boolean(ControlGroup) && `${cgroup}/`.includes(`${ControlGroup}/`)) ||
    inUnit.test(cgroup) ||
    (pid === host.pid && ActiveState === "active");
  const foreign = processesOf(host, "processes", secrets).filter((one) => !one.hasExited && !isOwn(one));
  return pairs("open").flatMap(([pid, target = ""]): readonly Fact[] => {
    const holder = foreign.find((one) => one.pid === pid);
    if (holder === undefined) return [];
    const name = ports.has(target) ? `port ${ports.get(target)}` : target;
    return [{ topic: "holder", name, value: "held", shown: `held by ${holder.text}` }];
  }).reverse();
}
