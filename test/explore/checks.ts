/**
 * The checks of `explore`. They are the same for every service, and take the state of the cluster only from
 * the service's own client. Each throws a `Violation`. No check concludes anything from a single call that
 * timed out.
 *
 * @module
 */
import type { Message } from "../../src/alerts/message.ts";
import { Violation } from "./findings.ts";
import { judge } from "./linear.ts";
import type { Stage } from "./stage.ts";
import { eventually, type Survey, surveyText } from "./witness.ts";

/** If writes stop for longer than this, the quorum counts as lost. An election takes less time. */
const STALL_S = 12;
/** Matches the ids of steps that can interrupt a voter. */
const INTERRUPTS = /stop|restart|fence|remove|reboot|promote|defrag|kill/;

/**
 * The pairs of hosts that belong to different clusters. After a recovery, the cluster id may be the same, and
 * the former members still list the recovered member. Then only the two leaders show the split.
 */
const splitsIn = (survey: Survey): readonly string[] =>
  [...survey].flatMap(([a, ofA]) =>
    [...survey].filter(([b, ofB]) =>
      a < b && (
        ofA.cluster !== ofB.cluster || ofA.leads && ofB.leads ||
        !ofA.members.some(({ host }) => host === b) && !ofB.members.some(({ host }) => host === a)
      )
    ).map(([b]) => `${a} ${b}`)
  );

/** Asks all hosts, and fails if two clusters serve. */
export async function surveyed({ witness }: Stage): Promise<Survey> {
  const first = await witness.survey();
  const splits = splitsIn(first);
  if (splits.length === 0) return first;
  // The hosts do not answer at the same moment, and a change or an election may have happened in between.
  const second = await witness.survey();
  if (!splitsIn(second).some((pair) => splits.includes(pair))) return second;
  throw new Violation("second-cluster", `two clusters serve: ${surveyText(second)}`);
}

/** Whether every voter serves, and there are no other members. */
const allServe = (survey: Survey): boolean =>
  survey.size > 0 &&
  [...survey.values()].every(({ members }) =>
    members.length === survey.size && members.every(({ host, voter }) => voter && survey.has(host))
  );

/** Whether the members are those of the config or their spares, all of them serve, and writes continue. */
export async function isHealthy(stage: Stage): Promise<boolean> {
  const began = Date.now();
  const survey = await surveyed(stage);
  const allowed = [...stage.members(), ...stage.spares()];
  return allServe(survey) && survey.size === stage.members().length &&
    [...survey.keys()].every((host) => allowed.includes(host)) &&
    await stage.witness.writesContinue(stage.patience(10), began);
}

/** Checks that each of these members has every acknowledged write of which a copy has survived. */
export async function noWriteIsLost(stage: Stage, hosts: Iterable<string>): Promise<void> {
  const { witness, cluster } = stage;
  await Promise.all([...hosts].map(async (host) => {
    let lost = await witness.lostOn(host);
    if (lost?.length === 0) return;
    const isDecided = async () =>
      (lost = await witness.lostOn(host)) !== undefined || await cluster.ask(host) === undefined;
    if (!await eventually(isDecided, stage.patience(30))) {
      throw new Error(`${host} serves, but the client cannot read its keys`);
    }
    if (lost === undefined) return void stage.notes.add(`${host} stopped serving before its keys were read`);
    if (lost.length === 0) return;
    const range = `${lost[0]?.key} to ${lost.at(-1)?.key}`;
    throw new Violation("lost-write", `${host} lacks ${lost.length} acknowledged writes, from ${range}`);
  }));
}

export function historyIsLinearizable({ cluster, witness, notes }: Stage): void {
  if (witness.mayHaveLostWrites) return;
  const judgement = judge(cluster.history?.(witness.writer) ?? []);
  if (judgement.is === "undecided") notes.add("the history was too long to test whether it is linearizable");
  if (judgement.is !== "not linearizable") return;
  throw new Violation(
    "second-cluster",
    `the history is not linearizable at ${JSON.stringify(judgement.stuck)}`,
  );
}

/**
 * Checks that no step has cost the quorum. A stall is blamed on Quorate if writes continued after the
 * scenario's last fault, and stopped during a step. If the faults alone could have cost the quorum later, the
 * step must also interrupt a member. `voters` are the voters before the steps. A cluster of one or two voters
 * is exempt, because it cannot be changed without a pause.
 */
export async function noStepCostTheQuorum(stage: Stage, voters: readonly string[]): Promise<void> {
  const { witness, manager } = stage;
  const limit = stage.patience(STALL_S);
  if (voters.length < 3 || manager.get("options.allowPause") === true) return;
  const hasMajority = voters.filter((host) => !stage.isHurt(host)).length > voters.length / 2;
  const events = manager.events();
  const stepAt = (at: number): string | undefined =>
    events.flatMap((event, index) => {
      if (event.event !== "stepStarted" || Date.parse(event.time) > at + 1_000) return [];
      const end = events.slice(index).find((later) =>
        later.run === event.run && (later.event === "stepDone" || later.event === "stepFailed") &&
        later.step.id === event.step.id
      );
      const isRecent = Date.parse((end ?? event).time) > at - 5_000;
      return isRecent && (hasMajority || INTERRUPTS.test(event.step.id)) ? [event.step.id] : [];
    }).at(-1);
  // `recover` and `restore` start a new cluster with one voter, so stalls are expected until it has grown.
  const isSmall = (at: number): boolean =>
    events.some((event) =>
      event.event === "stepStarted" && event.step.id.startsWith("succeed:") && Date.parse(event.time) < at &&
      !witness.threeVotersAt.some((seen) => Date.parse(event.time) < seen && seen < at)
    );
  const times = () => witness.writes().map(({ at }) => at).filter((at) => at > stage.quietSince + 500);
  const last = times().at(-1);
  if (last !== undefined && stepAt(last) !== undefined) {
    await witness.writesContinue(last + limit + 500 - Date.now());
  }
  // Read the clock and the writes only once. No new write is seen while this loop runs, so its own duration
  // would count as a stall.
  const now = Date.now();
  const written = times();
  for (const [index, at] of written.entries()) {
    const ms = (written[index + 1] ?? now) - at;
    const step = ms > limit && !isSmall(at) ? stepAt(at) : undefined;
    if (step === undefined) continue;
    throw new Violation(
      "quorum-cost",
      `writes stopped for ${Math.round(ms / 1000)} s or more at the step ${step}`,
    );
  }
}

/**
 * Checks that as many voters serve as `status` says. If `status` claims to tolerate a failure, writes must
 * continue when a healthy voter is stopped.
 */
export async function statusIsTrue(stage: Stage): Promise<void> {
  const { lab, cluster, manager, witness } = stage;
  const claim = async () => {
    const [text = "", healthy = 0, tolerated = 0] =
      /(\d+) of \d+ voters healthy\. It tolerates (?:(\d+)|no) failures?/
        .exec((await manager.run("status")).out) ?? [];
    return { text, healthy: Number(healthy), tolerated: Number(tolerated) };
  };
  const { text, healthy, tolerated } = await claim();
  let survey = witness.lastSurvey;
  const hasFault = stage.faults.some((f) => f.remove !== undefined && !f.isRemoved);
  if (text === "" && !hasFault && await isHealthy(stage) && (await claim()).text === "") {
    throw new Violation(
      "request",
      "the cluster is healthy, but status does not say how many failures it tolerates",
    );
  }
  const enoughServe = async () => (survey = await surveyed(stage)).size >= healthy;
  if (survey.size < healthy && !await eventually(enoughServe, stage.patience(20))) {
    if ((await claim()).healthy < healthy || await enoughServe()) return;
    throw new Violation("false-status", `status says "${text}", but ${surveyText(survey)}`);
  }
  // Prefer a healthy follower as the victim. Stopping a follower needs no election, and a voter with a fault
  // is the one that `status` may count wrongly.
  const rank = ([host, { leads }]: readonly [string, { readonly leads: boolean }]) =>
    2 * Number(stage.isHurt(host)) + Number(leads);
  const [victim] = [...survey].toSorted((a, b) => rank(a) - rank(b))[0] ?? [];
  if (tolerated === 0 || victim === undefined) return;
  const continued = await stage.unwatched(async () => {
    stage.log(`check: ${victim} fails`);
    // The member is stopped rather than killed, because its unit would restart it.
    const { code } = await lab.on(victim, `pkill -STOP -x ${cluster.process}`);
    if (code !== 0 && await cluster.ask(victim) !== undefined) {
      throw new Error(`${victim} serves, but has no process ${cluster.process}`);
    }
    try {
      if (await witness.writesContinue(stage.patience(30))) return true;
      // Successful reads prove nothing, because a voter that cannot write to its disk may still confirm the
      // leader. But they suggest that writes are only slow, so wait longer.
      return (await surveyed(stage)).size > 0 && await witness.writesContinue(stage.patience(60));
    } finally {
      await lab.on(victim, `pkill -CONT -x ${cluster.process}`);
      stage.quietSince = Date.now();
    }
  });
  if (!continued) {
    throw new Violation("false-status", `status says "${text}", but writes stop without ${victim}`);
  }
}

const closes = ({ kind, remaining }: Message): boolean => kind === "recovery" && remaining === undefined;
/** `recover` and `restore` end the incident of the lost cluster, before the new one has all its members. */
const isOfNewCluster = ({ changes }: Message): boolean =>
  changes.some((change) => change.case === "recover" || change.case === "restore");

/** The last alert about the service itself. Each protection, such as the spares, has incidents of its own. */
const lastAlert = ({ manager }: Stage): Message | undefined =>
  manager.alerts().findLast(({ kind, protection }) => kind !== "change" && protection === undefined);

/** Checks that every voter serves if a run since `sinceMs` has closed the incident. */
export async function noIncidentClosedEarly(stage: Stage, sinceMs: number): Promise<void> {
  const alert = lastAlert(stage);
  if (alert === undefined || !closes(alert) || isOfNewCluster(alert)) return;
  const began = stage.manager.events().find(({ run }) => run === alert.run)?.time ?? alert.time;
  if (Date.parse(began) < Math.max(sinceMs, stage.quietSince)) return;
  let survey: Survey = new Map();
  if (await eventually(async () => allServe(survey = await surveyed(stage)), stage.patience(20))) return;
  throw new Violation("incident", `the alert says "${alert.text}", but ${surveyText(survey)}`);
}

/**
 * Checks that no incident is open. A lost quorum must also have opened an incident, because the other alert
 * checks would pass without any alert.
 */
export async function incidentsAreClosed(stage: Stage): Promise<void> {
  const hasLostQuorum = stage.manager.processes.some(({ args, running }) =>
    ["apply", "watch"].includes(args[0] ?? "") && running.stdout().includes('"outcome":"quorumLost"')
  );
  if (hasLostQuorum && lastAlert(stage) === undefined) {
    throw new Violation("incident", "a run has ended with a lost quorum, but no alert was sent");
  }
  const open = () => {
    const alert = lastAlert(stage);
    if (alert === undefined || Date.parse(alert.time) < stage.manager.stateSince) return undefined;
    return closes(alert) ? undefined : alert;
  };
  for (let runs = 0; open() !== undefined && runs < 3; runs++) await stage.runOnce();
  const alert = open();
  if (alert !== undefined && !isOnlyUnstable(stage)) {
    throw new Violation("incident", `the cluster is healthy, but this stays open: ${alert.text}`);
  }
}

/**
 * Whether the only open problem is instability. After many faults, that incident stays open for longer than a
 * scenario lasts (S30).
 */
function isOnlyUnstable({ manager }: Stage): boolean {
  const check = manager.events().findLast((event) => event.event === "observed");
  return check?.case === "steady" && check.troubles?.map(({ rule }) => rule).join() === "S30";
}

/**
 * Checks that no process of Quorate has crashed. It looks for the messages of
 * src/cli/process/uncaught_errors.ts, and of Deno itself.
 */
export function nothingCrashed({ manager }: Stage): void {
  for (const { args, running } of manager.processes) {
    const [said] = /.*(this should not have happened|Uncaught |Deno has panicked).*/.exec(running.stderr()) ??
      [];
    if (said !== undefined) throw new Violation("crash", `quorate ${args.join(" ")}: ${said}`);
  }
}
