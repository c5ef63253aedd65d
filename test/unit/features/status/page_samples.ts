/** A service with a night of incidents, and a fleet of such services, for the status page. */
import type {
  History,
  Incident,
  Lane,
  MemberSpan,
  TimelineEntry,
} from "../../../../src/features/history/types.ts";
import type { CheckedService } from "../../../../src/features/status/json_and_exit_code.ts";
import type { StatusPage } from "../../../../src/features/status/page.ts";
import type { PathMatrix } from "../../../../src/model/network/path_matrix.ts";
import { samplePolicy } from "../../../../src/plan/sample.ts";
import { fiveMembers, hostilePage } from "../../report/fleet_samples.ts";
import { assessed } from "../../report/assessed.ts";

/** A time of day in the night before `NOW`. */
export const at = (clock: string): number => Date.parse(`2026-01-0${clock > "12" ? 1 : 2}T${clock}Z`);
const NOW = "07:30:00";
const START = "20:00:00";

/** Each state lasts until the next one. */
const spansOf = <T>(changes: readonly (readonly [string, T])[], end = NOW) =>
  changes.map(([clock, state], i) => ({ ...state, fromMs: at(clock), toMs: at(changes[i + 1]?.[0] ?? end) }));

type Member = Pick<MemberSpan, "health" | "role">;
const voter: Member = { health: "healthy", role: "voter" };
const leader: Member = { ...voter, role: "leader" };
const down: Member = { health: "unhealthy" };
const unknown: Member = { health: "unknown" };

/** A crash of 8 s, a quorum lost for 47 s, a dead host with a spare, and an hour without checks. `said` is text from a host. */
export function night(service: string, said = "it exited with code 2: SIGQUIT: quit"): History {
  const lane = (member: string, changes: readonly (readonly [string, Member])[], end?: string): Lane => ({
    member,
    spans: spansOf(changes, end).map((span) =>
      span.health === "unhealthy" ? { ...span, evidence: said } : span
    ),
  });
  const entry = (clock: string, kind: TimelineEntry["kind"], text: string): TimelineEntry => ({
    atMs: at(clock),
    kind,
    text,
  });
  const entries = [
    ...["21:00:00", "22:00:00", "23:00:00"].map((clock) => entry(clock, "backup", "backup: done in 1.2s")),
    entry("23:12:04", "member", `n2 is unhealthy: ${said}`),
    entry("23:12:06", "change", "restart n2: done in 6.0s"),
    entry("23:12:12", "quorum", "all 3 voters are healthy"),
    entry("01:40:10", "member", "n1 and n2 are unhealthy: their units are stopped"),
    entry("01:40:10", "quorum", "the quorum is lost: 1 of 3 voters healthy"),
    entry("01:40:45", "change", "restart n1, n2: done in 17 s"),
    entry("01:40:57", "quorum", "the quorum is back: 2 of 3 voters healthy"),
    entry("01:41:02", "quorum", "all 3 voters are healthy"),
    entry("02:05:00", "member", "n3 is unreachable: no route to host"),
    entry("02:05:03", "refusal", "waits 5 min before it replaces n3"),
    entry("02:10:00", "change", "replace n3 with n4: done in 1m 30s"),
    entry("02:11:30", "quorum", "all 3 voters are healthy"),
    entry("04:00:00", "unchecked", "no check until 05:00:00"),
    entry("06:15:00", "config", "the config changed: policy.replaceAfter"),
  ];
  const incident = (from: string, to: string, cause: string, lostMs = 0): Incident => ({
    id: new Date(at(from)).toISOString().slice(0, 19).replaceAll(/[-:]/g, "").replace("T", "-"),
    service,
    fromMs: at(from),
    toMs: at(to),
    lastHealthyMs: at(from) - 2000,
    ongoing: false,
    planned: false,
    cause,
    members: [],
    lostMs,
    reducedMs: at(to) - at(from) - lostMs,
    unknownMs: 0,
    entries: entries.filter(({ atMs }) => atMs >= at(from) && atMs <= at(to)),
  });
  const gap = (after: Member) => [["04:00:00", unknown], ["05:00:00", after]] as const;
  return {
    service,
    fromMs: at(START),
    toMs: at(NOW),
    lanes: [
      lane("n1", [
        [START, leader],
        ["01:40:10", down],
        ["01:40:57", voter],
        ["02:05:00", leader],
        ...gap(leader),
      ]),
      lane("n2", [[START, voter], ["23:12:04", down], ["23:12:12", voter], ["01:40:10", down], [
        "01:41:02",
        voter,
      ], ...gap(voter)]),
      lane("n3", [[START, voter], ["01:40:10", { health: "noQuorum" }], ["01:40:57", leader], ["02:05:00", {
        health: "unreachable",
      }]], "02:10:05"),
      lane("n4", [["02:10:10", { ...voter, role: "learner" }], ["02:11:30", voter], ...gap(voter)]),
    ],
    quorum: spansOf(([
      [START, "full"],
      ["23:12:04", "reduced"],
      ["23:12:12", "full"],
      ["01:40:10", "lost"],
      ["01:40:57", "reduced"],
      ["01:41:02", "full"],
      ["02:05:00", "reduced"],
      ["02:11:30", "full"],
      ["04:00:00", "unknown"],
      ["05:00:00", "full"],
    ] as const).map(([clock, state]) => [clock, { state }] as const)),
    marks: entries.flatMap(({ kind, ...mark }) =>
      kind === "member" || kind === "quorum" || kind === "unchecked" ? [] : [{ kind, ...mark }]
    ),
    incidents: [
      incident("23:12:04", "23:12:12", `n2: ${said}`),
      incident("01:40:10", "01:41:02", "n1, n2: their units are stopped", 47_000),
      incident("02:05:00", "02:11:30", "n3: no route to host"),
    ],
    entries,
  };
}

/** Full-size packets to n3 are lost. */
function paths(nodes: readonly string[]): PathMatrix {
  const cells = nodes.flatMap((from) =>
    nodes.map((to) => ({
      from,
      to,
      address: to,
      resolved: `192.168.100.${100 + Number(to.slice(1))}`,
      ports: [{ port: 2380, use: "peer", state: "open" } as const],
      fullSize: { state: to === "n3" ? "lost" : "ok", bytes: 1500 } as const,
    }))
  );
  return { nodes, cells };
}

/** A status page with one service, whose member n3 is down after the incidents of `night`. */
export function troubledPage(said?: string): StatusPage {
  const locks = hostilePage.services[1];
  if (locks === undefined || "failed" in locks) throw new Error("the sample has no second service");
  const findings = [
    {
      kind: "differs",
      topic: "unit",
      text: "LimitNOFILE is 20 on n3, and 65536 on n1, n2",
      time: "2026-01-02T07:21:09Z",
    },
    { kind: "says", topic: "log", text: said ?? "file descriptor limit of etcd process is too low" },
  ] as const;
  return {
    ...hostilePage,
    time: new Date(at(NOW)).toISOString(),
    services: [{
      ...locks,
      diagnoses: [{ node: "n3", findings, peers: ["n1", "n2"], gaps: said === undefined ? [] : [said] }],
      paths: paths(["n1", "n2", "n3", "n4", "n10"]),
    }],
    histories: [night("locks", said)],
  };
}

/**
 * A status page with many services in sync, followed by the service of `troubledPage`. `service-7` has had
 * the same incidents.
 */
export function fleetPage(services: number): StatusPage {
  const page = troubledPage();
  const others = Array.from({ length: services - 1 }, (_, index): CheckedService => (assessed({
    ...fiveMembers,
    unsent: [],
    target: { ...fiveMembers.target, policy: samplePolicy },
    seen: {
      ...fiveMembers.seen,
      service: index === 3 ? `service-with-a-${"very".repeat(9)}-long-name` : `service-${index}`,
    },
  })));
  const period = { fromMs: at(NOW) - 2 * 86_400_000, toMs: at(NOW) };
  const steady = (service: string): History => ({
    service,
    ...period,
    lanes: ["n1", "n2", "n3"].map((member) => ({
      member,
      spans: [{ ...period, ...member === "n1" ? leader : voter }],
    })),
    quorum: [{ ...period, state: "full" }],
    marks: [],
    incidents: [],
    entries: [],
  });
  const histories = others.map(({ seen: { service } }) =>
    service === "service-7" ? night(service) : steady(service)
  );
  return {
    ...page,
    services: [...others, ...page.services],
    histories: [...histories, ...page.histories ?? []],
  };
}
