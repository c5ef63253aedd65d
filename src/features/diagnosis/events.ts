/**
 * What has happened on the host of a member: how it exited, where its start hangs, a boot, and changes of packages.
 *
 * @module
 */
import { duration } from "../../model/text/duration.ts";
import { exitText } from "../../supervisors/systemd/exit.ts";
import type { ProcessState, Ranked } from "./ranking.ts";
import { isoTime } from "./fact.ts";
import { statsOf } from "./file_facts.ts";
import { type Gathered, linesOf, propertiesOf, sectionsOf, startedMsOf } from "./gather.ts";
import { processesOf } from "./processes.ts";
import type { Secrets } from "./secrets.ts";

/** CLD_KILLED and CLD_DUMPED, as systemd reports them in ExecMainCode. */
const KILLED = [2, 3];

/**
 * Whether the member's process is running, failed or stopped. A process in a crash loop counts as failed, even while it
 * runs.
 */
export function processStateOf({ asks, pid, facts }: Gathered): ProcessState {
  const { ActiveState, Result } = propertiesOf(linesOf(asks.state?.out));
  if (facts.activity?.crashLoop !== undefined) return "failed";
  if (pid !== undefined) return "running";
  return ActiveState === "inactive" && Result === "success" ? "stopped" : "failed";
}

/** What the supervisor says about the member. */
export function stateOf(host: Gathered, secrets: Secrets): readonly Ranked[] {
  const state = propertiesOf(linesOf(host.asks.state?.out));
  const { ActiveState = "", SubState = "", Result = "success", NRestarts = "0" } = state;
  const sinceMs = Date.parse(state.StateChangeTimestamp ?? "");
  // The name of a unit may differ between hosts, so the brief form leaves it out.
  const says = (predicate: string, score: number): readonly Ranked[] => [
    {
      kind: "says",
      topic: "state",
      text: `${host.unit} ${predicate}`,
      brief: `the service ${predicate}`,
      ...sinceMs > 0 && { time: isoTime(sinceMs) },
      score,
    },
  ];
  const exit = exitText(Number(state.ExecMainCode), Number(state.ExecMainStatus), Result);
  const restarts = NRestarts === "0"
    ? ""
    : `; systemd has restarted it ${NRestarts === "1" ? "once" : `${NRestarts} times`}`;
  if (/^(de)?activating$/.test(ActiveState) && /^(start|stop|condition|final)/.test(SubState)) {
    const processes = processesOf(host, "unit", secrets).map(({ text }) => text).slice(0, 3).join(", ");
    const running = processes === "" && host.asks.holders?.code !== 0
      ? ""
      : `, running ${processes || "nothing"}`;
    const age = sinceMs > 0 ? ` for ${duration(Math.max(0, host.nowMs - sinceMs))}` : "";
    // The phase `start` gets a lower score, because the service itself is running then, and its log is more
    // informative.
    return says(
      `has been in the phase ${SubState}${age}${running}${restarts}`,
      SubState === "start" ? 45 : 85,
    );
  }
  // Each restart of a crash loop has a job for a moment.
  if (state.Job && Result === "success" && NRestarts === "0") {
    return says(`has a queued job that waits for another unit`, 80);
  }
  if (Result !== "success" || SubState === "auto-restart") {
    return says(
      `has failed: ${exit ?? Result}${restarts}`,
      KILLED.includes(Number(state.ExecMainCode)) || Result === "oom-kill" ? 72 : 48,
    );
  }
  if (ActiveState === "inactive") {
    const unmet = ["Condition", "Assert"].find((kind) =>
      state[`${kind}Result`] === "no" && state[`${kind}Timestamp`]
    );
    return unmet === undefined
      ? says(`is stopped, and has not failed`, 65)
      : says(`was not started, because one of its ${unmet}… settings is not met`, 70);
  }
  if (host.pid === undefined) {
    // An unreadable state is no evidence, so it gets the lowest score.
    return says(
      `is ${ActiveState || "in an unknown state"}, and has no process`,
      ActiveState ? 48 : 0,
    );
  }
  return restarts === "" ? [] : says(`runs${restarts}`, 30);
}

/**
 * The settings files that were written after the process had started. A service may itself rewrite a file that its user
 * owns.
 */
export function laterEditsOf(host: Gathered): readonly Ranked[] {
  const files = sectionsOf(host.asks, "settings");
  const startedMs = startedMsOf(host) ?? Infinity;
  const { User } = propertiesOf(linesOf(host.asks.state?.out));
  return statsOf(host, "named").flatMap(({ path, owner, writtenMs = 0 }): readonly Ranked[] =>
    writtenMs <= startedMs || !files.has(path) || path.startsWith(`${host.dataDir}/`) ? [] : [{
      kind: "differs",
      topic: "content",
      text: `${path} was written after the process started; an edit takes effect only at a restart`,
      time: isoTime(writtenMs),
      score: owner === User ? 44 : 50,
    }]
  );
}

const DAY_MS = 86_400_000;
const MOST_PACKAGES = 4;

/** A boot and changes of packages since the member was last healthy, or else in the last day. */
export function changesOf(
  host: Gathered,
  peers: readonly Gathered[],
  healthyMs: number | undefined,
): readonly Ranked[] {
  const sinceMs = healthyMs ?? host.nowMs - DAY_MS;
  const hasRecord = healthyMs !== undefined;
  const findings: Ranked[] = [];

  const bootMs = bootTimeOf(host);
  if (bootMs > sinceMs && (hasRecord || hasBootedAlone(host, peers))) {
    findings.push(changeFinding("boot", `the host was booted ${duration(host.nowMs - bootMs)} ago`, bootMs));
  }

  const onPeers = new Set(peers.flatMap(packageChangesOf).map(({ text }) => text));
  const packages = packageChangesOf(host).filter(({ ms, text }) =>
    ms > sinceMs && (hasRecord || !onPeers.has(text))
  );
  const newest = packages.at(-1);
  if (newest !== undefined) {
    const listed = packages.slice(-MOST_PACKAGES).map(({ text }) => text).join(", ");
    const more = packages.length > MOST_PACKAGES ? `, and ${packages.length - MOST_PACKAGES} more` : "";
    findings.push(changeFinding("package", `packages have changed: ${listed}${more}`, newest.ms));
  }
  return findings;
}

const changeFinding = (topic: string, text: string, ms: number): Ranked => ({
  kind: "differs",
  topic,
  text,
  time: isoTime(ms),
  score: 38,
});

const bootTimeOf = ({ asks }: Gathered): number =>
  Number(/^btime (\d+)/m.exec(asks.system?.out ?? "")?.[1]) * 1000;

/** Whether the host booted more than ten minutes after its peers or, if there are no peers, within the last hour. */
function hasBootedAlone(host: Gathered, peers: readonly Gathered[]): boolean {
  const bootMs = bootTimeOf(host);
  if (peers.length === 0) return host.nowMs - bootMs < 3_600_000;
  return peers.every((peer) => bootTimeOf(peer) < bootMs - 600_000);
}

const packageChangesOf = ({ asks }: Gathered): readonly { readonly ms: number; readonly text: string }[] =>
  linesOf(asks.packages?.out).map((line) => {
    const [seconds, action, name, ...versions] = line.split(" ");
    const change = versions.filter((version) => version !== "<none>").join(" → ");
    return { ms: Number(seconds) * 1000, text: `${action} ${name} ${change}` };
  });
