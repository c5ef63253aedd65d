/**
 * Tests the readers of a plugin with failed answers. A reader that throws blocks every change, just when a member needs
 * a repair. A reader that mistakes a failure for a fact can cost a member its data.
 *
 * @module
 */
import { parse, type SyntaxNode } from "unbash";
import type { HostNode } from "../../model/facts/node.ts";
import { sampleCluster } from "../../plan/sample.ts";
import { settingsTestsOf } from "../../playbook/contract/node_tests.ts";
import type { Asked, Asks, NodeReading } from "../../playbook/contract/plugin.ts";
import { isPromise } from "../../playbook/dsl/malformed.ts";
import { nodesIn } from "../load/shell_functions.ts";
import type { AuthoringFinding, ServiceUnderCheck } from "./finding.ts";
import type { Script } from "./scripts.ts";
import { commandsIn } from "./shell_calls.ts";

interface Failure {
  readonly when: string;
  readonly answer: Asked;
  /** This answer proves neither yes nor no. */
  readonly provesNothing?: true;
  /** The questions that depend on `$pid` were not asked. */
  readonly isStopped?: true;
}

const FAILED: Asked = { code: 1, out: "", err: "a sample error\n" };
const FAILURES: readonly Failure[] = [
  { when: "its commands fail", answer: FAILED },
  { when: "its commands are not found", answer: { ...FAILED, code: 127 }, provesNothing: true },
  { when: "its commands time out", answer: { code: "timedOut", out: '{"', err: "" }, provesNothing: true },
  { when: "the service is stopped, and is not asked", answer: FAILED, isStopped: true },
  { when: "its commands succeed without output", answer: { code: 0, out: "", err: "" } },
];

interface Reader {
  readonly name: string;
  /** The name of the script whose answers it reads. */
  readonly script: string;
  /** Calls the plugin, and returns what is wrong with its result. */
  readonly flaw: (asks: Asks, failure: Failure) => string | undefined;
}

function reader<Result>(
  name: string,
  script: string,
  read: (asks: Asks) => Result,
  flawOf?: (result: Result, failure: Failure) => string | undefined,
): Reader {
  return {
    name,
    script,
    flaw(asks, failure) {
      const result = read(asks);
      return isPromise(result) ? "returns a promise instead of its result" : flawOf?.(result, failure);
    },
  };
}

function readersOf({ service, target, plugin }: ServiceUnderCheck, node: HostNode): readonly Reader[] {
  const { members } = sampleCluster(target, target.desired);
  const host = (asks: Asks) => ({ name: node.name, asks, member: undefined });
  return [
    reader("read", "check", (asks) => service.read(asks, node), flawOfReading),
    reader(
      "readPeers",
      "askPeers",
      (asks) => service.readPeers(asks, members),
      (peers, { provesNothing }) =>
        provesNothing && Object.values(peers).includes("yes") ? "reports a member as alive" : undefined,
    ),
    reader("survey.read", "survey.ask", (asks) => service.survey?.read(asks, target.desired.slice(1))),
    reader("comparison.read", "comparison.ask", (asks) => service.comparison?.read(asks, node)),
    reader("diagnostics.read", "diagnostics.ask", (asks) => service.diagnostics?.read(asks)),
    reader("effective.read", "effective.ask", (asks) => service.effective?.read(asks)),
    reader("adopt.runs", "adopt.probe", (asks) => plugin?.adopt?.runs(asks)),
    reader("adopt.read", "adopt.probe", (asks) => plugin?.adopt?.read([host(asks)], {}, () => undefined)),
    reader("fatalLine", "check", () => service.fatalLine?.(FAILED.err)),
    ...settingsTestsOf(service).map((test) =>
      reader(`the test of ${test.option}`, `the test of ${test.option}`, (asks) => test.read(asks, {}))
    ),
  ];
}

/** Also checks for missing fields, because a custom plugin may never have been type-checked. */
function flawOfReading(reading: Partial<NodeReading> | undefined, failure: Failure): string | undefined {
  if (reading?.disk === undefined) return "returns no `disk`";
  if (!Array.isArray(reading.notices)) return "returns no `notices`";
  if (!failure.provesNothing) return undefined;
  if (reading.disk === "none") return "reports an empty disk";
  return reading.view?.linearizable === "yes" ? "reports a linearizable read" : undefined;
}

/** At most one finding for each reader. */
export function readerFindings(
  subject: ServiceUnderCheck,
  scripts: readonly Script[],
): readonly AuthoringFinding[] {
  const [node] = subject.target.desired;
  if (subject.plugin === undefined || node === undefined) return [];
  const findings = readersOf(subject, node).flatMap((one) => {
    const script = scripts.find(({ name }) => name === one.script);
    return script === undefined ? [] : firstFinding(one, parse(script.text)) ?? [];
  });
  // The default `askPeers` has no parameters. An empty script alone does not identify it, because a plugin's own
  // function may ask nothing about the sample members.
  if (subject.service.askPeers.length > 0 || scripts.some(({ name }) => name === "askPeers")) return findings;
  return [...findings, {
    severity: "warning",
    message: "the plugin has no askPeers, so it may fail to replace a member whose host is down",
    hint: "add askPeers and readPeers, which ask a healthy member about the others",
  }];
}

function firstFinding({ name, flaw }: Reader, script: SyntaxNode): AuthoringFinding | undefined {
  for (const failure of FAILURES) {
    const about = {
      // The author may know that a command never succeeds without output.
      severity: failure.answer.code === 0 ? "warning" : "error",
      hint:
        'test the exit code first, and return "unknown" or undefined for what a failed or missing answer cannot show',
      near: [`${name}:`, `${name}(`],
    } as const;
    try {
      const wrong = flaw(answersTo(script, failure), failure);
      if (wrong !== undefined) return { ...about, message: `${name} ${wrong} if ${failure.when}` };
    } catch (thrown) {
      return { ...about, message: `${name} throws if ${failure.when}`, thrown };
    }
  }
  return undefined;
}

const questionsIn = (root: SyntaxNode): readonly string[] =>
  commandsIn(root).flatMap(([command, name]) => command === "ask" || command === "tell" ? name ?? [] : []);

function answersTo(script: SyntaxNode, { answer, isStopped }: Failure): Asks {
  const all = questionsIn(script);
  const skipped = isStopped ? nodesIn(script).flatMap(partsForProcess).flatMap(questionsIn) : [];
  const count = (names: readonly string[], name: string): number =>
    names.filter((one) => one === name).length;
  const missing = new Set<unknown>(all.filter((name) => count(skipped, name) >= count(all, name)));
  const listed = Object.fromEntries(all.filter((name) => !missing.has(name)).map((name) => [name, answer]));
  // Shell functions and Quorate's own part of the check ask further questions. Those get the same failed answer.
  return new Proxy(listed, {
    get: (_, name) =>
      typeof name === "symbol" || name in listed || missing.has(name) ? Reflect.get(listed, name) : answer,
  });
}

/** The parts of a command that run only if `$pid` is set. */
function partsForProcess(node: SyntaxNode): readonly SyntaxNode[] {
  if (node.type === "AndOr") {
    const holdsWithProcess = testOfProcess(node.commands[0]);
    return holdsWithProcess === (node.operators[0] === "&&") ? node.commands.slice(1, 2) : [];
  }
  if (node.type !== "If") return [];
  const holdsWithProcess = testOfProcess(node.clause.commands.at(-1)?.command);
  if (holdsWithProcess) return [node.then];
  return holdsWithProcess === false && node.else ? [node.else] : [];
}

/** The result of `[ -n "$pid" ]` or `[ -z "$pid" ]` while a process runs; undefined for any other command. */
function testOfProcess(node: SyntaxNode | undefined): boolean | undefined {
  if (node?.type !== "Command") return undefined;
  const words = [node.name, ...node.args].map((word) => word?.text).join(" ");
  const test = /^(?:\[|test) (-[nz] )?"\$\{?pid\}?"(?: \])?$/.exec(words);
  return test === null ? undefined : test[1] !== "-z ";
}
