/**
 * Collects the shell text that a service would run.
 *
 * @module
 */
import { checkScript } from "../../node/check.ts";
import { sampleCluster } from "../../plan/sample.ts";
import { settingsTestsOf, testsFor } from "../../playbook/contract/node_tests.ts";
import { placedOn } from "../../playbook/contract/placement.ts";
import type { Command } from "../../playbook/dsl/command.ts";
import { renderCommand } from "../../playbook/dsl/render.ts";
import { baseId } from "../../playbook/dsl/step.ts";
import type { Where } from "../../playbook/dsl/where.ts";
import { definitionsIn } from "../load/shell_functions.ts";
import type { AuthoringFinding, ServiceUnderCheck } from "./finding.ts";

export interface Script {
  /** Its name in messages: a function of the plugin, or a step. */
  readonly name: string;
  readonly text: string;
  /** Decides which functions it can call. A `probe` runs before the plugin's `shell` is known. */
  readonly kind: "function" | "questions" | "probe" | "command" | "management" | "inner";
}

interface Collected {
  /** No text is listed twice. */
  readonly scripts: readonly Script[];
  readonly findings: readonly AuthoringFinding[];
}

export function collectScripts(subject: ServiceUnderCheck): Collected {
  const { service, target, variants, plugin } = subject;
  const ofSteps = variants.flatMap(({ steps }) => steps)
    .flatMap((step) => commandsIn(step, `the step ${baseId(step.id)}`));
  const ofTasks = (service.tasks ?? []).flatMap(({ name, check }) =>
    target.desired.map((node) => textOf(`the check of the task ${name}`, "command", () => check?.(node)))
  );
  const { shell, supervisor } = service;
  const ofPlugin = plugin === undefined ? [] : [
    ...[shell, supervisor?.shell, supervisor?.overrides].map((text) => functionsIn(String(text ?? ""))),
    ...Object.entries(service.innerScripts ?? {}).map(([name, text]) => textOf(name, "inner", () => text)),
    ...hooksOf(subject),
  ];
  const all = [...ofPlugin, ...ofTasks];
  const scripts = [...all.flatMap((one) => one.scripts), ...ofSteps].filter(({ text }) => text.trim() !== "");
  return {
    scripts: [...new Map(scripts.map((one) => [`${one.name} ${one.kind} ${one.text}`, one])).values()],
    findings: all.flatMap((one) => one.findings),
  };
}

/**
 * Finds all commands in a value, such as a step with its guards, its input and its undo. The nearest field `on` says where
 * each command runs.
 */
function commandsIn(value: unknown, name: string, outer?: Where): readonly Script[] {
  if (typeof value !== "object" || value === null) return [];
  if (isCommand(value)) {
    const kind = outer?.on === "management" ? "management" : "command";
    return [{ name, kind, text: renderCommand(value, () => '"$late"') }];
  }
  const on: Where | undefined = Reflect.get(value, "on") ?? outer;
  return Object.values(value).flatMap((inner) => commandsIn(inner, name, on));
}

const isCommand = (value: object): value is Command => "sh" in value && "args" in value;

function functionsIn(shell: string): Collected {
  const definitions = definitionsIn(shell);
  if (definitions === undefined) {
    return { scripts: [{ name: "shell", kind: "function", text: shell }], findings: [] };
  }
  return {
    scripts: definitions.functions.map(({ name, body }) => ({
      name,
      kind: "function",
      text: `${name}() ${body}`,
    })),
    findings: definitions.others.map((text): AuthoringFinding => {
      const [line = ""] = text.split("\n");
      return {
        severity: "warning",
        message: `\`${line}\` never runs: nodes get only the functions of \`shell\``,
        hint: "move it into the functions that need it",
        near: [line],
      };
    }),
  };
}

function attempt(name: string, build: () => readonly Script[]): Collected {
  try {
    return { scripts: build(), findings: [] };
  } catch (thrown) {
    // Only the node check is built from the config alone. The other scripts may need the ids, URLs or facts of the real
    // service.
    const finding: AuthoringFinding = name === "check"
      ? { severity: "error", message: "the node check cannot be built" }
      : { severity: "warning", message: `${name} is not checked, because it fails with sample members` };
    return { scripts: [], findings: [{ ...finding, thrown, near: [`${name}:`] }] };
  }
}

const textOf = (name: string, kind: Script["kind"], build: () => unknown): Collected =>
  attempt(name, () => {
    const text = build() ?? "";
    if (typeof text !== "string") throw new Error("it must return shell text as a string");
    return [{ name, kind, text }];
  });

function hooksOf({ service, target, plugin }: ServiceUnderCheck): readonly Collected[] {
  const seen = sampleCluster(target, target.desired);
  const questions = (name: string, build: () => unknown): Collected => textOf(name, "questions", build);
  const commands = (name: string, build: () => unknown): Collected =>
    attempt(name, () => commandsIn(build(), name));
  return target.desired.flatMap((node) => {
    const others = target.desired.filter((one) => one !== node);
    return [
      ...[false, true].flatMap((flag) => [
        questions("check", () => service.check(node, flag)),
        questions("survey.ask", () => service.survey?.ask(node, others, flag)),
        textOf("prelude", "command", () => placedOn(service, node).prelude?.("true", flag)),
      ]),
      // This builds the complete check script, which also needs the plugin's `programs` and its supervisor.
      questions("check", () => void checkScript([service], node)),
      questions("askPeers", () => service.askPeers(seen.members, node)),
      questions("comparison.ask", () => service.comparison?.ask(node, seen)),
      questions("diagnostics.ask", () => service.diagnostics?.ask(node)),
      questions("effective.ask", () => service.effective?.ask(node)),
      ...settingsTestsOf(service).map((test) =>
        questions(`the test of ${test.option}`, () => test.ask(node, {}))
      ),
      textOf("adopt.probe", "probe", () => plugin?.adopt?.probe),
      commands("survey.load", () => service.survey?.load?.command(node, seen)),
      commands("nodeTests", () => [
        testsFor(service, "member", node, seen),
        testsFor(service, "join", node, seen),
        testsFor(service, "restart", node, seen, {}),
        testsFor(service, "stop", node, seen),
        testsFor(service, "rebuild", node, seen, "a sample error"),
      ]),
    ];
  });
}
