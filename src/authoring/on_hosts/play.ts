/**
 * Plays the scenarios on reserved hosts, and collects the evidence for each failure.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { Plugin } from "../../playbook/contract/define_plugin.ts";
import { hang, type Line } from "../../report/lines.ts";
import { failureBlock, refusalBlock } from "../../report/refusal_text.ts";
import { messageOf } from "../../state/state_error.ts";
import type { Difference } from "../conformance/differences.ts";
import { Suite } from "../conformance/scene.ts";
import { type Scenario, writes, WrongResult } from "../conformance/steps.ts";
import { answerLines } from "./answers.ts";
import { growsFromOne } from "./founder.ts";
import { HostTestbed, type Invoked, type TestSite, WrongEffect } from "./host_testbed.ts";
import { lackingFor, type Selected } from "./selection.ts";
import { HostFailure } from "./test_host.ts";

export interface Played {
  readonly key: string;
  readonly result: "passed" | "failed" | "skipped" | "not run";
  /** What the scenario tests, or why it was left out. */
  readonly text: string;
  /** The number of commands that had their declared effect. */
  readonly compared?: number;
  /** The number of writes that were acknowledged during the scenario, and were found afterwards. */
  readonly concurrentWrites?: number;
  readonly ms?: number;
  readonly evidence?: readonly Line[];
}

/** After a failure, the next scenario begins with a new cluster. */
export async function* play(
  site: TestSite,
  plugin: Plugin,
  scenarios: readonly Selected[],
): AsyncGenerator<Played> {
  const { run, stop } = site;
  const { clock } = run.outside;
  const bed = new HostTestbed(site);
  const hasTasks = (run.service.tasks ?? []).length > 0;
  const suite = new Suite({ lacks: {}, hasTasks, growsFromOne: growsFromOne(run.service, run.target) }, bed);
  let canBootstrap = true;

  async function playOne({ key, title, scenario }: Selected): Promise<Played> {
    const lacking = lackingFor(key, plugin, run);
    if (lacking !== undefined) return { key, result: "skipped", text: `optional for a plugin; ${lacking}` };
    if (!canBootstrap) return { key, result: "not run", text: "it needs the bootstrap" };
    const startedAt = clock.now();
    bed.compared = 0;
    bed.concurrentWrites = 0;
    // After `recover`, the state directory has backups of two clusters, and Quorate may ask which to restore. A new state
    // directory gets only backups of the new cluster.
    if (key === "restore") bed.switchManager();
    try {
      stop.throwIfAborted();
      await suite.playOne(withClient(scenario, bed));
      const { compared, concurrentWrites } = bed;
      return { key, result: "passed", text: title, compared, concurrentWrites, ms: clock.now() - startedAt };
    } catch (error) {
      if (stop.aborted) return { key, result: "not run", text: "the check was interrupted" };
      canBootstrap = key !== "bootstrap";
      return {
        key,
        result: "failed",
        text: title,
        compared: bed.compared,
        ms: clock.now() - startedAt,
        evidence: await evidenceOf(error, bed),
      };
    }
  }
  for (const scenario of scenarios) yield await playOne(scenario);
}

/** The client writes throughout each scenario that begins with a cluster, and must keep all writes. */
function withClient(scenario: Scenario, bed: HostTestbed): Scenario {
  const { steps, empty, losesWrites } = scenario;
  if (losesWrites) return scenario;
  // A faulty --write or --read fails the bootstrap. It would otherwise fail each later scenario, after a long wait.
  return { ...scenario, steps: empty ? [...steps, writes] : [() => bed.startWriting(), ...steps] };
}

/** The clean-up deletes the cluster, so the answers of the host in question are read now. */
async function evidenceOf(error: unknown, { lastRun, site: { run } }: HostTestbed): Promise<readonly Line[]> {
  const { lines, host } = explain(error, lastRun);
  const node = run.target.nodes.find(({ name }) => name === host) ?? run.target.nodes[0];
  return node === undefined ? lines : [...lines, ...(await answerLines(run, node)).lines];
}

function explain(
  error: unknown,
  lastRun: HostTestbed["lastRun"],
): { readonly lines: readonly Line[]; readonly host: string | undefined } {
  if (error instanceof WrongEffect) {
    const { step, differences } = error.watched;
    const started = lastRun?.events.filter((event) => event.event === "stepStarted").findLast((event) =>
      event.step.id === step
    );
    return {
      host: started?.on,
      lines: [
        ...hang("  error  ", error.message, "red"),
        ...started === undefined
          ? []
          : [...hang("  where  ", started.on), ...hang("  ran    ", started.command ?? "")],
        ...hang("  found  ", differenceText(differences)),
      ],
    };
  }
  if (error instanceof WrongResult && lastRun !== undefined) {
    return {
      host: lastRun.events.find((event) => event.event === "stepFailed")?.failure.on,
      lines: [
        ...hang("  ", `\`quorate ${lastRun.args.join(" ")}\` ${error.what}`, "red"),
        ...problemsOf(lastRun),
      ],
    };
  }
  return {
    lines: hang("  error  ", messageOf(error), "red"),
    host: error instanceof HostFailure ? error.host : undefined,
  };
}

/** If a member is missing or surplus, its other differences only follow from that. */
function differenceText(differences: readonly Difference[]): string {
  const listed = differences.filter(({ fact }) => fact === "recorded");
  const others = differences.filter(({ about, name }) =>
    about !== "member" || listed.every((one) => one.name !== name)
  );
  return [
    ...listed.map(({ name, observed }) =>
      observed === "no"
        ? `${name} is missing from the member list`
        : `${name} is in the member list, but should not be`
    ),
    ...others.map(({ field, observed, predicted }) =>
      `${field} is ${observed ?? "missing"}, but should be ${predicted ?? "missing"}`
    ),
  ].join("\n");
}

function problemsOf({ events, text }: Invoked): readonly Line[] {
  const failed = events.find((event) => event.event === "stepFailed");
  if (failed !== undefined) {
    // The failure's own advice is replaced, because it is about a cluster that no longer exists.
    const next = advise(
      { check: "the answers below" },
      "and",
      { correct: "the plugin or the host" },
      { note: "the flag -v prints each command" },
    );
    return [[`  step   ${failed.step.id}`], ...failureBlock({ ...failed.failure, next })];
  }
  const problems = events.flatMap((event): readonly Line[] => {
    if (event.event === "refused") return refusalBlock(event.refusals);
    return event.event === "quorumLost" ? refusalBlock([event.refusal]) : [];
  });
  return problems.length > 0 ? problems : hang("  output ", text.trimEnd().split("\n").slice(-20).join("\n"));
}
