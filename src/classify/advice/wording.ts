/**
 * Writes the text of the repair options (ways out). Each has a full text, and a short form for the first screen of a
 * report. No code parses either.
 *
 * @module
 */
import { type AdviceText, asAdvice } from "../../model/advice/advice_text.ts";
import { causesIn, isCause } from "../../model/problems/causes.ts";
import { type Change, changeTitle, namedChange, stoppedIn } from "../../model/runs/change.ts";
import { commandText } from "../../model/advice/command_line.ts";
import { findCause } from "../../model/problems/diagnosis.ts";
import { durationText } from "../../model/text/duration.ts";
import { ONLY_ON_OWN_DATA } from "../../model/advice/manual_work.ts";
import { hasExitedSilently, movedText } from "../../model/facts/member_process.ts";
import type { NodeFacts } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { FailedTest } from "../../model/problems/problem.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import type { ClosedWay, Way } from "../../model/advice/way.ts";
import { testByStartText } from "../../rules/recovery/s19_suspected_damage.ts";
import { stopText } from "../../rules/recovery/s19_unqueried.ts";
import type { Input } from "../input.ts";
import { configUpdateText } from "../assessment/outdated_config.ts";
import { type Actions, type CandidateWay, firstStepOf } from "./candidate.ts";
import { fitted } from "./host_state.ts";
import { mayCarryQuorum } from "./manual_advice.ts";
import { obstacleStep, obstacleSteps, stepsWithCures } from "./obstacle_wording.ts";
import { failedAmong, ownErrorOf } from "./own_errors.ts";
import { copyBackText } from "./set_aside_wording.ts";
import { bringClusterBackText, listClusterText, listVotersText } from "./unlisted_wording.ts";

type Words = Pick<Way, "text" | "instruction" | "effect" | "condition">;

export function worded(input: Input, candidate: CandidateWay): Way {
  const { action: _action, toStop = [], toCure, unlessOthersServe, ...way } = candidate;
  const usual = afterStops(toStop, withoutRestarts(input, candidate, wordsOf(input, candidate)));
  const cured = toCure === undefined ? usual : { ...usual, ...afterCures(toCure, way.command) };
  const fit = (text: string): string => fitted(input.seen, text, way.preconditions);
  const words = cured.instruction === undefined
    ? cured
    : { ...cured, text: fit(cured.text), instruction: fit(cured.instruction) };
  if (!unlessOthersServe) return { ...way, ...words };
  const caution = "if no other host serves this cluster,";
  const { text, instruction = text } = words;
  return { ...way, ...words, text: `${caution} ${text}`, instruction: `${caution} ${instruction}` };
}

function afterStops(toStop: readonly NodeFacts[], words: Words): Words {
  if (toStop.length === 0) return words;
  const stopFirst = (next: string | undefined): string =>
    next === undefined ? stopText(toStop) : `${stopText(toStop)}. Then ${next}`;
  return { ...words, text: stopFirst(words.text), instruction: stopFirst(words.instruction) };
}

function afterCures(tests: readonly FailedTest[], command: Way["command"]): Words {
  const instruction = curesText(tests);
  if (command === undefined) return byHand(`${instruction}. Then restart the service there`);
  return { instruction, text: `${instruction}. Then run ${commandText(command)}` };
}

const curesText = (tests: Actions["cure"]["tests"]): string =>
  tests.map(({ unblock }) => unblock).join("; and ");

/**
 * Adds a warning not to restart a member on which the quorum may depend, because an operator who is asked to repair it
 * is likely to do that.
 */
function withoutRestarts({ seen }: Input, { preconditions }: CandidateWay, words: Words): Words {
  const isAtStake = preconditions.some((one) =>
    one.kind === "serviceWorks" && mayCarryQuorum(seen, one.node)
  );
  if (!isAtStake || words.instruction === undefined) return words;
  return {
    ...words,
    instruction:
      `${words.instruction}. Restart no member: the quorum may depend on the vote of an unhealthy one`,
  };
}

const byHand = (text: string): Words => ({ text, instruction: text });
const listed = (nodes: readonly string[]): string => nodes.join(", ");
const objectionsText = (objections: readonly Refusal[]): string =>
  objections.map(({ evidence, unblock }) => `${evidence}: ${unblock}`).join("; and ");

function wordsOf(input: Input, way: CandidateWay): Words {
  const { seen, target: { service } } = input;
  const { action } = way;
  switch (action.kind) {
    case "apply":
      return applyWords(input, action);
    case "wait":
      return byHand(`wait: ${action.why}`);
    case "follow":
      return byHand(firstStepOf(action.refusal));
    case "copyBack":
      return byHand(copyBackText(input, action));
    case "listVoters":
      return byHand(listVotersText(action));
    case "listCluster":
      return byHand(listClusterText(action));
    case "bringClusterBack":
      return byHand(bringClusterBackText(service, action));
    case "updateConfig":
      return byHand(configUpdateText(action.replacement));
    case "readLog": {
      const words = errorWords(seen, action.nodes);
      return action.refusal === undefined ? words : { ...words, text: firstStepOf(action.refusal) };
    }
    case "explain":
      return byHand(findCause(action.node));
    case "waitingEdit":
      return byHand(`an edit of the config that takes ${action.node} out waits: ${action.hold.unblock}`);
    case "liftObjections":
      if (way.rung === "correct") return byHand(objectionsText(action.objections));
      // Name the refused command, because the advice of these objections refers to its flags.
      return byHand(
        `a new cluster is needed, but ${commandText([way.rung, service])} would be refused: ${
          objectionsText(action.objections)
        }`,
      );
    case "removeObstacles":
      return byHand(obstacleSteps(seen, action.obstacles).join("; "));
    case "cure":
      return byHand(curesText(action.tests));
    case "searchWider":
      return byHand(
        "look for the other members first: they may still serve, and a new cluster would then be a second one. " +
          "If no other host is left, continue with the config that init writes. " +
          "Otherwise give one --from for each reachable host that may be a member",
      );
    case "claimData": {
      const instruction = action.members === undefined
        ? `if this is the data of ${service}, set \`existing: true\` for the service`
        : `if this is the data of ${service}, list ${listed(action.members)} under \`members:\``;
      return { instruction, text: `${instruction}, and run \`quorate apply\`` };
    }
    case "startByHand":
      return startByHandWords(seen, action.nodes);
    case "bringBack":
      return bringBackWords(seen, action);
    case "enableElection":
      return electionWords(seen, action);
    case "rebuild":
      return rebuildWords(service, action);
    case "rejoin":
      return byHand(`remove ${action.node} from \`members:\`, apply, and add it again`);
    case "replace": {
      const instruction = `put another node in the place of ${action.node} under \`members:\``;
      if (seen.nodes[action.node]?.reached) return byHand(instruction);
      return { instruction, text: "put another node in its place under `members:`" };
    }
    case "newCluster":
      return afterLifting(action.toLift, {
        text: `start a new cluster from ${sourceText(way)}: ${commandText(action.args)}`,
        ...way.source === "snapshot" && !hasBackup(input) && { instruction: findSnapshot(service) },
        effect: way.command?.[0] === "audit"
          ? "This reads the disks, and names the one from which a new cluster can start"
          : `This waits ${
            outageWait(input)
          }, tests whether the service can load the data, which is still unchecked, ` +
            `and starts a new cluster from ${sourceText(way)}`,
      });
    case "finishRecovery":
      return afterLifting(action.toLift, {
        text: action.isSurveyed
          ? `finish the interrupted recovery on ${way.node}: ${commandText(action.args)}`
          : `a recovery on ${way.node} was interrupted, or that node lost its data after the recovery: see ${
            commandText(action.args)
          }`,
        effect: action.isSurveyed ? `This finishes the interrupted recovery on ${way.node}` : undefined,
      });
    case "awaitDisk": {
      const instruction = action.obstacles.map((obstacle) => obstacleStep(seen, obstacle, [obstacle.node]))
        .join(" or ");
      return {
        instruction,
        text: `${instruction}, and start a new cluster from that disk: ${commandText(action.args)}`,
      };
    }
    case "testDisks": {
      const instruction = testByStartText(action.suspects);
      const text = `${instruction}. If its process keeps running, start a new cluster from that disk: ${
        commandText(action.args)
      }`;
      return { instruction, text };
    }
    case "surveyDisks": {
      const shows = `shows whether the damaged data on ${
        listed(action.nodes)
      } can be recovered, or a snapshot is needed`;
      return { text: `run ${commandText(action.args)}, which ${shows}`, effect: `This ${shows}` };
    }
    case "findSnapshot":
      return {
        text: `find a snapshot, and pass it to \`quorate restore ${service}\` with --snapshot`,
        instruction: findSnapshot(service),
      };
  }
}

/** The advice to find a snapshot. Most commands do not search the backups, so they cannot promise that one exists. */
const findSnapshot = (service: string): string =>
  `find a snapshot. If \`quorate snapshots ${service}\` lists none, add --snapshot FILE to the restore`;

const hasBackup = ({ seen: { backups, storedBackups } }: Input): boolean =>
  (storedBackups?.found.length ?? 0) > 0 || backups !== undefined &&
    (backups.newestMs !== undefined || backups.copies.some(({ takenMs }) => takenMs !== undefined));

const outageWait = ({ target }: Input): string =>
  `${durationText(target.policy.deadAfterMs)} (policy.deadAfter)`;

function sourceText({ source, node }: CandidateWay): string {
  if (source === "snapshot") return "the newest snapshot";
  if (source === "database") return `the database on ${node}`;
  return node === undefined ? "the newest disk" : `the disk of ${node}`;
}

function afterLifting(objections: readonly Refusal[], words: Words): Words {
  if (objections.length === 0) return words;
  const instruction = objectionsText(objections);
  return { ...words, instruction, text: `${words.text}. But ${instruction}` };
}

function applyWords({ seen, target }: Input, { change, failed, frozen, moved }: Actions["apply"]): Words {
  const run = `run \`quorate apply ${target.service}\` to ${changeTitle(namedChange(change))}`;
  if (moved.length > 0) {
    const steps = moved.map(({ node, staleAddress }) =>
      target.nodes.some(({ name, address }) => name === node && address === staleAddress)
        ? `give ${node} its former address ${staleAddress}`
        : `give ${node} its former address ${staleAddress}, also in the config`
    );
    const instruction = steps.join("; ");
    return { instruction, text: `${moved.map(movedText).join("; ")}. First ${instruction}. Then ${run}` };
  }
  const steps = obstacleSteps(seen, frozen.map((node) => ({ kind: "frozen", node }))).map(byHand);
  if (failed.length > 0) steps.unshift(errorWords(seen, failed));
  if (steps.length === 0) return { text: run, effect: effectOf(change, target) };
  return {
    text: [...steps.map(({ text }) => text), run].join(". Then "),
    instruction: steps.map(({ instruction }) => instruction).join("; "),
    ...change.case === "rebuild" && { effect: effectOf(change, target) },
  };
}

function effectOf(change: Change, { desired }: Input["target"]): string {
  switch (change.case) {
    case "restart":
      return `This starts ${listed(stoppedIn(change))} with the existing data`;
    case "repairCrashed":
      if (change.stalled) {
        return `This or a later run restarts ${change.node.name}, once it has made no progress for policy.restartAfter`;
      }
      return `This starts ${change.node.name} with its existing data`;
    case "repairWiped":
      return `This gives ${change.node.name} a copy of the data from the other members`;
    case "rebuild":
      return `This tests the data. If it is damaged, ${change.node.name} gets a new copy from the other members`;
    case "retire": {
      const { name } = change.node;
      const effect = `This stops the service on ${name}, and sets its data aside`;
      return desired.some((node) => node.name === name) ? `${effect}. Then ${name} joins again` : effect;
    }
    case "remove": {
      const effect = `This will ${changeTitle(namedChange(change))}`;
      const name = change.node?.name;
      return desired.some((node) => node.name === name) ? `${effect}. Then ${name} joins again` : effect;
    }
    case "task":
      return `This runs ${change.task} on ${change.node.name}`;
    default:
      return `This will ${changeTitle(namedChange(change))}`;
  }
}

/**
 * The advice for members that have logged an error. The short form does not quote the error, because the first screen
 * already shows it.
 */
function errorWords({ nodes }: Observation, failed: readonly string[]): Words {
  const uncured = failed.filter((node) => !nodes[node]?.notices.some(isCause));
  const [first = ""] = [...uncured, ...failed];
  // Prefer the plugin's fix, because an error can mislead: Ceph reports an intact store as corrupt if it opens the
  // store with the wrong backend.
  const cure = causesIn({
    nodes: Object.fromEntries(Object.entries(nodes).filter(([node]) => failed.includes(node))),
  })?.cure;
  const error = `${first} has failed with "${ownErrorOf(nodes[first])}"`;
  if (uncured.length === 0) return { instruction: cure, text: `${error}. Fix ${cure}` };
  const search = hasExitedSilently(nodes[first])
    ? findCause(first)
    : `read the rest of the log with \`quorate explain ${first}\``;
  const read = `${search}, and fix the error on ${listed(uncured)}`;
  const instruction = cure === undefined ? read : `${read}; and ${cure}`;
  return { instruction, text: `${error}: ${instruction}` };
}

function startByHandWords(seen: Observation, nodes: readonly string[]): Words {
  const cure = causesIn(seen)?.cure;
  const failed = failedAmong(seen, nodes);
  const first = cure === undefined && failed.length > 0
    ? errorWords(seen, failed)
    : byHand(cure ?? findCause(nodes[0] ?? "NODE"));
  if (nodes.every((node) => seen.nodes[node]?.process === "yes") && failed.length === 0) return first;
  const start = `Then start the members by hand. ${ONLY_ON_OWN_DATA}`;
  return { text: `${first.text}. ${start}`, instruction: `${first.instruction}. ${start}` };
}

function bringBackWords(
  seen: Observation,
  { count, nodes, obstacles, unlistedUrls, objection }: Actions["bringBack"],
): Words {
  const areHostsDown = obstacles.every(({ kind, node }) => kind === "hostDown" && nodes.includes(node));
  const steps = stepsWithCures(seen, areHostsDown ? [] : obstacles);
  const goal = areHostsDown ? `bring ${someOf(count, nodes)} back` : `repair ${someOf(count, nodes)}`;
  const bring = steps.length === 0 ? goal : `${goal} (${steps.join("; ")})`;
  const additions = unlistedUrls.map((url) =>
    `Also add the host of ${url} under \`nodes:\`, so that Quorate can check it`
  );
  if (objection !== undefined) {
    return byHand(
      [bring, `Quorate does not start the members, because ${objection.evidence}`, ...additions].join(". "),
    );
  }
  const areHostsUp = obstacles.every(({ kind }) => kind !== "hostDown");
  return {
    text: [`${bring}: \`quorate apply\` does the rest`, ...additions].join(". "),
    instruction: [areHostsUp ? steps.join("; ") : bring, ...additions].join(". "),
  };
}

/** Formats a choice of `count` nodes, as "n2 and n3", "n2 or n3", or "2 of n2, n3, n4". */
function someOf(count: number, nodes: readonly string[]): string {
  if (count === nodes.length) return nodes.join(" and ");
  return count === 1 ? nodes.join(" or ") : `${count} of ${listed(nodes)}`;
}

function electionWords(
  seen: Observation,
  { nodes, obstacles, isExplained }: Actions["enableElection"],
): Words {
  const steps = stepsWithCures(seen, obstacles.filter(({ kind }) => kind !== "hostDown"));
  if (isExplained) return byHand(steps.join("; "));
  const failed = failedAmong(seen, nodes);
  const { text, instruction } = failed.length > 0
    ? errorWords(seen, failed)
    : byHand(`unless the members are still loading data, ${findCause(nodes[0] ?? "NODE")}`);
  return { text: [text, ...steps].join("; "), instruction };
}

function rebuildWords(service: string, { node, isEmpty, toConfirm, toLift }: Actions["rebuild"]): Words {
  const command = commandText(["rebuild", service, node]);
  const condition = isEmpty ? "if the data is gone for good" : "if the data is unusable";
  const usual = isEmpty
    ? `${condition}, run ${command}`
    : `${condition}, run ${command}, which renames the data directory and copies the data from the other members`;
  if (toConfirm === undefined && toLift.length === 0) return { ...byHand(usual), condition };
  const text = toConfirm?.unblock ?? usual;
  if (toLift.length === 0) return byHand(text);
  return byHand(`${text}. Before that, ${toLift.map(({ unblock }) => unblock).join("; and ")}`);
}

/** What the `unblock` of a refusal says. */
export interface Advice {
  /** The recommended option, followed by its alternatives. */
  readonly ways: readonly [CandidateWay, ...CandidateWay[]];
  readonly hasNoUsableData: boolean;
  /** A kind of repair that the plugin does not support, with the manual steps that replace it. */
  readonly limit: { readonly rung: ClosedWay["rung"]; readonly objection: Refusal } | undefined;
}

export function adviceText(
  input: Input,
  { ways: [first, ...alternatives], hasNoUsableData, limit }: Advice,
): AdviceText {
  let text = recommendation(input, first, hasNoUsableData);
  for (const way of alternatives) text = withAlternative(input, text, first, way);
  return asAdvice(limit === undefined ? text : `${text}. ${limitText(limit)}`);
}

function limitText({ rung, objection: { evidence, unblock } }: NonNullable<Advice["limit"]>): string {
  const cannot = rung === "rebuild"
    ? "If the data is unusable, Quorate cannot rebuild it"
    : `Quorate cannot ${rung} it`;
  return `${cannot}: ${evidence}. What helps: ${unblock}`;
}

function textWithCost(input: Input, way: CandidateWay): string {
  const { text } = worded(input, way);
  return way.loses === null || way.source === undefined ? text : `${text}. That loses ${way.loses}`;
}

/** The text of the recommended option. If that is a new cluster, it also says why no cheaper option is left. */
function recommendation(input: Input, way: CandidateWay, hasNoUsableData: boolean): string {
  const text = textWithCost(input, way);
  const { withoutData } = input.judge;
  if (way.source === undefined || way.source === "awaited") return text;
  if (!hasNoUsableData) return `too many disks are gone or damaged, so ${text}`;
  if (withoutData !== undefined) return `no member has usable data. ${withoutData}. Otherwise ${text}`;
  return way.action.kind === "surveyDisks" ? text : `no member has usable data, so ${text}`;
}

function withAlternative(
  input: Input,
  advice: string,
  first: CandidateWay,
  alternative: CandidateWay,
): string {
  const text = textWithCost(input, alternative);
  switch (alternative.rung) {
    case "correct":
      return `${advice}. But ${text}`;
    case "rebuild":
      return `${advice}; ${text}`;
    case "replace":
      if (first.preconditions.length === 0) return `${advice}: ${text}`;
      if (first.preconditions[0]?.kind === "hostUp") return `${advice}, or ${text}`;
      return `${advice}; if that is impossible, ${text}`;
    default:
      return `${advice}. If that is impossible for good, ${text}`;
  }
}
