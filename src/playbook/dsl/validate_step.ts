/**
 * Validates the form of a step. The compiler finds all of these errors, but a playbook may run without a compiler.
 *
 * @module
 */
import { effectTraits } from "./effect_traits.ts";
import { lacks, WHERE } from "./malformed.ts";
import type { Probe } from "./probe.ts";
import type { Acting, Asking } from "./step.ts";
import type { Where } from "./where.ts";

const EFFECTS = "nothing, starts(n, …), restarts(n), configures(n, …), removes(m), …";

/** The required fields of each kind of action, place and probe. */
const actions: Readonly<Record<(Acting | Asking)["do"], readonly string[]>> = {
  run: ["command"],
  fetch: ["from", "kind"],
  put: ["from", "to", "sha256"],
  wait: ["until"],
  must: ["hold", "why", "unblock"],
  refuse: ["rule", "why", "unblock"],
};
const places: Readonly<Record<Where["on"], readonly string[]>> = {
  node: ["node"],
  voter: [],
  leader: [],
  management: [],
};
const questions: Readonly<Record<Probe["ask"], readonly string[]>> = {
  fact: ["fact", "of"],
  setting: ["node", "key", "is"],
  quorum: [],
  settled: ["well", "before"],
  command: ["command", "on"],
  not: ["probe"],
  all: ["probes"],
  any: ["probes"],
};

type Fields = Readonly<Record<string, unknown>>;
const fieldsOf = (value: unknown): Fields | undefined =>
  typeof value === "object" && value !== null && !Array.isArray(value) ? { ...value } : undefined;

/** Undefined if the table has no such kind. */
const requiredFields = (
  table: Readonly<Record<string, readonly string[]>>,
  kind: unknown,
): readonly string[] | undefined =>
  typeof kind === "string" && Object.hasOwn(table, kind) ? table[kind] : undefined;

/** Names a wrong value for its author. */
function describe(value: unknown): string {
  if (typeof value === "string") return `the text "${value}"`;
  if (typeof value === "function") return "a function";
  if (Array.isArray(value)) return "a list";
  return typeof value === "object" && value !== null ? "an object" : String(value);
}

/** What is wrong with a step, whatever made it; undefined if nothing is. */
export function flawOf(step: unknown): string | undefined {
  const fields = fieldsOf(step);
  if (fields === undefined) return `it is ${describe(step)}, not a step: create steps with step(…)`;
  const { id, action, on, effect, timeoutMs } = fields;
  if (typeof id !== "string" || !/^[^\s:]+(:[^\n]+)?$/.test(id)) return "its id must be a single word";
  const actionFields = fieldsOf(action);
  const needed = requiredFields(actions, actionFields?.do);
  if (actionFields === undefined || needed === undefined) {
    return `its action is ${describe(action)}: use run(…), fetch(…), put(…), wait(…), must(…) or refuse(…)`;
  }
  const absent = needed.find((name) => actionFields[name] === undefined);
  if (absent !== undefined) return `its action ${actionFields.do}(…) has no ${absent}`;
  // A limit of 0 is valid: the time for a join may be used up, and a plan does not wait.
  if (typeof timeoutMs !== "number" || !(timeoutMs >= 0)) return "timeoutMs must be a number of milliseconds";
  const misuse = wrongOptional(fields) ?? wrongHookEffect(fields);
  if (misuse !== undefined) return misuse;
  if (actionFields.do === "wait") return wrongProbe("wait(…)", actionFields.until);
  if (actionFields.do === "must") return wrongProbe("must(…)", actionFields.hold);
  if (actionFields.do === "refuse") return undefined;
  if (actionFields.alongside !== undefined && fieldsOf(effect)?.jointly === undefined) {
    return "only the joint restart runs on several nodes: write one step for each node";
  }
  const onlyFetches = fieldsOf(effect)?.does === "nothing" && fieldsOf(on)?.on !== "management" &&
    !actionFields.input;
  if (fieldsOf(actionFields.command)?.judged !== undefined && !onlyFetches) {
    return "a judged command only fetches facts: run it on a node, without input, and with the effect nothing or preflightOn(n)";
  }
  return lacks(fields) ?? wrongPlace(on) ?? wrongEffect(effect) ?? wrongGuard(fields) ??
    (actionFields.do === "run" ? wrongCommand(actionFields.command) : undefined);
}

/** A preflight is a test on which a rule relies, so it counts as an effect here. An unknown effect has its own message. */
function hasEffect(step: Fields): boolean {
  const effect = fieldsOf(step.effect);
  return effect !== undefined && (effect.does !== "nothing" || effect.tries !== undefined);
}

/** Later steps and the rules rely on every effect, download and required condition. */
function wrongOptional(step: Fields): string | undefined {
  if (step.optional === undefined || step.optional === false) return undefined;
  if (step.optional !== true) return `optional is ${describe(step.optional)}: use true or false`;
  const action = fieldsOf(step.action)?.do;
  const mayBeSkipped = (action === "run" || action === "wait") && !hasEffect(step);
  return mayBeSkipped ? undefined : "only wait(…), and run(…) with the effect nothing, can be optional";
}

/** These hooks are inserted into every kind of change, and may run alone, so no order of effects could be checked for them. */
function wrongHookEffect(step: Fields): string | undefined {
  const hook = fieldsOf(step.hook)?.hook;
  if (hook === "beforeChange" && !["must", "refuse"].includes(String(fieldsOf(step.action)?.do))) {
    return "a step of the hook beforeChange can only refuse: use notNow(…), must(…) or refuse(…)";
  }
  if (hook !== "beforeStop" && hook !== "afterStart" && hook !== "afterChange") return undefined;
  return hasEffect(step) ? `a step of the hook ${hook} needs the effect nothing` : undefined;
}

function wrongPlace(on: unknown): string | undefined {
  const where = fieldsOf(on);
  const needed = requiredFields(places, where?.on);
  if (where === undefined || needed === undefined) return `on is ${describe(on)}: use ${WHERE}`;
  return needed.some((name) => typeof where[name] !== "string")
    ? "node(…) takes a node, such as f.node"
    : undefined;
}

function wrongEffect(effect: unknown): string | undefined {
  const fields = fieldsOf(effect);
  const needed = effectTraits(String(fields?.does))?.fields;
  if (fields === undefined || needed === undefined) {
    const isQuotedName = typeof effect === "string" && effectTraits(effect) !== undefined;
    return `its effect is ${describe(effect)}: ${isQuotedName ? "write it without quotes: " : ""}${EFFECTS}`;
  }
  const missing = needed.find((name) => fields[name] === undefined);
  if (missing === undefined) return undefined;
  if (missing === "member") {
    return `its effect ${fields.does}(…) takes a member, such as f.member; a node has no member id`;
  }
  if (missing === "node") return `its effect ${fields.does}(…) takes a node, such as f.node`;
  return `its effect ${fields.does} has no ${missing}`;
}

function wrongGuard({ unless, onlyIf, idempotent, verify }: Fields): string | undefined {
  if (idempotent !== undefined && idempotent !== true) {
    return `idempotent is ${describe(idempotent)}: the only valid value is true`;
  }
  return Object.entries({ unless, onlyIf, verify }).filter(([, probe]) => probe !== undefined)
    .map(([name, probe]) => wrongProbe(name, probe)).find((wrong) => wrong !== undefined);
}

function wrongProbe(where: string, probe: unknown): string | undefined {
  const fields = fieldsOf(probe) ?? {};
  const isComplete = requiredFields(questions, fields.ask)?.every((name) => fields[name] !== undefined);
  if (isComplete) return undefined;
  const examples = "healthy(f.node) or answers(sh`…`, node(f.node))";
  return `${where} takes a probe, such as ${examples}, and got ${describe(probe)}`;
}

/** A plain string is rejected, because the values in it would reach the shell without quotes. */
function wrongCommand(command: unknown): string | undefined {
  if (fieldsOf(command) !== undefined && Array.isArray(fieldsOf(command)?.sh)) return wrongArg(command);
  return typeof command === "string"
    ? `run(…) takes a command, not a text: write run(sh\`${command}\`)`
    : `run(…) takes a command such as sh\`…\`, and got ${describe(command)}`;
}

/** A value in a command that cannot become a shell word. */
function wrongArg(arg: unknown): string | undefined {
  if (typeof arg === "string" || typeof arg === "number") return undefined;
  if (Array.isArray(arg)) return arg.map(wrongArg).find((flaw) => flaw !== undefined);
  const fields = fieldsOf(arg);
  if (fields !== undefined && "late" in fields) return undefined;
  if (fields !== undefined && Array.isArray(fields.sh)) return wrongArg(fields.args);
  if (fields !== undefined && Array.isArray(fields.plain)) return wrongArg(fields.with);
  return `its command contains ${describe(arg)}, which is neither a string nor a number`;
}
