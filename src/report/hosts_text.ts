/**
 * `hosts` as text: the problems in the order in which to fix them, and one line for each host that is ready.
 *
 * @module
 */
import type { HostProblem, HostsDocument, HostStatus } from "./hosts_json.ts";
import { blank, hang, type Line } from "./lines.ts";
import { count } from "./format.ts";

/**
 * A short description of each kind of problem, in the order in which a run meets them. Each problem hides those below
 * it.
 */
const gists: Readonly<Record<string, string>> = {
  unreachable: "no answer",
  hostKeyUnknown: "unknown host key",
  hostKeyChanged: "changed host key",
  hostKeyRevoked: "revoked host key",
  keyUnusable: "no usable key",
  authRefused: "login refused",
  becomeRefused: "sudo refused",
  notRoot: "no root rights",
  lacksPrograms: "missing programs",
  diskReadOnly: "read-only disk",
  diskFull: "full disk",
};
const order = Object.keys(gists);
/** The problems from this position on occur after the node itself has answered. */
const ANSWERED = order.indexOf("notRoot");

/** Formats the hosts. `quiet` shows only the hosts that cannot be managed. */
export function hostsText({ hosts }: HostsDocument, quiet = false): readonly Line[] {
  const ready = hosts.filter((one) => one.manageable);
  const rest = hosts.filter((one) => !one.manageable).toSorted((a, b) => placeOf(a) - placeOf(b));
  const same = Map.groupBy(rest, ({ troubles }) => JSON.stringify(troubles));
  const blocks = [...same.values()].flatMap((alike) => [...troubleBlock(alike), blank]);
  if (quiet) return blocks.slice(0, -1);
  return [
    [
      `${count(hosts.length, "host")}: `,
      ["green", `${ready.length} can be managed`],
      ...(rest.length === 0 ? [] : [", ", ["red", `${rest.length} cannot`]] as const),
    ],
    blank,
    ...blocks,
    ...ready.flatMap(readyLines),
    ...(rest.length === 0
      ? []
      : [...(ready.length === 0 ? [] : [blank]), ...nextLines(rest, ready.length === 0)]),
  ];
}

const placeOf = ({ troubles: [first] }: HostStatus): number => order.indexOf(first?.code ?? "");
const called = ({ name, host }: HostStatus): string => name === host ? name : `${name} (${host})`;

/** One block for hosts with the same problem, such as the hosts behind one jump host. */
function troubleBlock(alike: readonly HostStatus[]): readonly Line[] {
  const { troubles = [], notices = [] } = alike[0] ?? {};
  return [
    [
      ["bold", `${alike.map(called).join(", ")}: `],
      ["red", troubles.map(({ code }) => gists[code] ?? code).join(", ")],
    ],
    ...troubles.flatMap((one) => problemLines("  error  ", one)),
    ...notices.flatMap((one) => problemLines("  also   ", one)),
  ];
}

const readyLines = (host: HostStatus): readonly Line[] => [
  [["bold", `${called(host)}: `], ["green", "can be managed"]],
  ...host.notices.flatMap((one) => problemLines("  but    ", one)),
];

const problemLines = (head: string, { detail, unblock }: HostProblem): readonly Line[] => [
  ...hang(head, detail, "yellow"),
  ...hang("  fix    ", unblock, "bold"),
];

/** The closing advice: what to fix first, and why to run the command again afterwards. */
function nextLines(rest: readonly HostStatus[], isAll: boolean): readonly Line[] {
  const isSilent = isAll && rest.every(({ troubles: [first] }) => first?.code === "unreachable");
  const hides = rest.some((one) => placeOf(one) < ANSWERED);
  return [
    ...(isSilent ? [["No host answers: first check the network of this machine."]] : []),
    ["Fix the problems from top to bottom, then run `quorate hosts` again."],
    ...(hides ? [["Missing programs can only be reported once the login works."]] : []),
  ];
}
