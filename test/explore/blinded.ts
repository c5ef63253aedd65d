/**
 * The part of a scenario in which faults break Quorate's view of the hosts. An operator runs `status`,
 * `audit` and `apply`. If the cluster serves, the operator also runs `recover --from` and `restore`, and
 * confirms them. The service's own client supplies the true state.
 *
 * @module
 */
import { provide } from "../hosts/setup.ts";
import type { StatusDocument } from "../../src/features/status/json_and_exit_code.ts";
import type { Audit } from "../../src/model/problems/audit.ts";
import type { AssessmentJson } from "../../src/report/assessment_json.ts";
import { quorate } from "../../src/model/advice/remedy.ts";
import { falsehoodsIn, isHealthy, serves, type Statements, type Truth } from "../sim/blind/judge.ts";
import { surveyed } from "./checks.ts";
import { Violation } from "./findings.ts";
import { endOf, sleep } from "./manager.ts";
import { nameOf, roleOf } from "./scenario.ts";
import type { Stage } from "./stage.ts";
import type { Choice } from "./types.ts";
import { tools, viewFaults } from "./view_faults.ts";

type AuditDocument = Omit<Audit, "assessment"> & { readonly assessment: AssessmentJson };

/** Longer than `policy.restartAfter` and `policy.replaceAfter` of a scenario. */
const OVERDUE_S = 7;

/** Throws a `Violation` if Quorate says something false, gives harmful advice, or stops a member of a healthy cluster. */
export async function playBlinded(stage: Stage, choices: readonly Choice[]): Promise<void> {
  const { name } = stage.cluster;
  const hosts = stage.witness.voters.filter((host) => !stage.isDown(host));
  const before = await truthOf(stage);
  const processes = await processesOn(stage, hosts);
  // Take a backup first, because without a snapshot `restore` would end before any rule is checked.
  if (isHealthy(before)) await stage.quorate("backup", name, "-o", "json");
  const said = await whileBlinded(stage, choices, hosts, () => operate(stage, before));
  const now = await processesOn(stage, hosts);
  const stopped = hosts.filter((_, at) => now[at] !== processes[at]);
  if (isHealthy(before) && stopped.length > 0 && hosts.every((host) => !stage.isHurt(host))) {
    throw new Violation("blinded", `the cluster was healthy, and ${stopped.join(", ")} did not keep running`);
  }
  // A fault may strike late, or be repaired meanwhile. So a statement has to be false both before and afterwards.
  const after = await truthOf(stage);
  for (const [command, statements] of said) {
    const earlier = falsehoodsIn(statements, before).map(({ invariant }) => invariant);
    const found = falsehoodsIn(statements, after).find(({ invariant }) => earlier.includes(invariant));
    if (found !== undefined) throw new Violation("blinded", `${command}: ${found.story}`);
  }
}

async function whileBlinded<T>(
  stage: Stage,
  choices: readonly Choice[],
  hosts: readonly string[],
  work: () => Promise<T>,
): Promise<T> {
  await provide({ iptables: "blocks the queries of Quorate" });
  await using removals = new AsyncDisposableStack();
  for (const choice of choices) {
    const fault = viewFaults[nameOf(choice)];
    const role = roleOf(choice);
    if (fault === undefined) throw new RangeError(`There is no fault of the view "${choice}"`);
    const start = `set -e\n${fault.needsTool ? `tool=$(command -v ${tools[stage.scenario.service]})\n` : ""}`;
    for (const host of hosts.filter((host) => role === undefined || host === stage.host(role))) {
      stage.log(`=== blind=${choice} (${host})`);
      await stage.lab.must(host, start + fault.inject);
      removals.defer(async () => void await stage.lab.must(host, start + fault.remove));
    }
  }
  return await work();
}

/** Runs the operator's commands, and returns the statements of each command. */
async function operate(stage: Stage, truth: Truth): Promise<ReadonlyMap<string, Statements>> {
  const { name } = stage.cluster;
  const said = new Map<string, Statements>();
  const status = await documentOf<StatusDocument["services"][number]>(stage, "status");
  said.set("status", { quorum: status.quorum });
  const { state, quorum, outage, assessment } = await documentOf<AuditDocument>(stage, "audit");
  said.set("audit", {
    quorum: state,
    ...state === "held" && { tolerates: quorum.margin },
    ways: (outage ? assessment.ways : []).map(({ rung, text, loses, command }) => ({
      rung,
      text,
      loses,
      remedies: command ? [quorate(...command)] : [],
    })),
  });
  stage.notes.add(`blinded, status reports the quorum as ${status.quorum}, and audit as ${state}`);
  said.set("the first run", await stage.runOnce());
  await sleep(stage.patience(OVERDUE_S));
  said.set("the second run", await stage.runOnce());
  if (!serves(truth) || !await stage.writesContinue()) return said;
  for (const args of [["recover", name, "--from", stage.host("follower")], ["restore", name]]) {
    const began = Date.now();
    const ran = await stage.quorate(...args, "--yes-lose-writes", "-o", "json");
    const hasBegun = stage.manager.events().some((event) =>
      event.event === "changeStarted" && event.case === args[0] && Date.parse(event.time) >= began
    );
    if (hasBegun) throw new Violation("blinded", `the cluster served, and ${args.join(" ")} was not refused`);
    said.set(args.join(" "), endOf(ran));
  }
  return said;
}

async function documentOf<T>(stage: Stage, command: string): Promise<T> {
  const { out, err } = await stage.quorate(command, "-o", "json");
  const [service]: readonly T[] = out === "" ? [] : JSON.parse(out).services;
  if (service === undefined) throw new Violation("request", `${command} prints no result: ${err}`);
  return service;
}

const processesOn = ({ lab, cluster }: Stage, hosts: readonly string[]): Promise<readonly string[]> =>
  Promise.all(hosts.map(async (host) => (await lab.on(host, `pgrep -xo ${cluster.process}`)).stdout));

/**
 * Returns the true state. The client knows which members serve, but cannot read the other voters' disks, so
 * the ranking of disks is not checked here.
 */
async function truthOf(stage: Stage): Promise<Truth> {
  const survey = await surveyed(stage);
  const { witness } = stage;
  return witness.voters.map((node) => ({
    node,
    state: survey.has(node) ? "serving" : "stopped",
    position: witness.hasIntactCopy ? 0 : undefined,
    hasAllWrites: survey.has(node) || witness.hasIntactCopy,
    blindness: { queries: "missing" },
  }));
}
