/**
 * Validates the form of a step. The compiler finds all of these errors, but a playbook may run without a compiler.
 *
 * @module
 */
import { effectTraits } from "./effect_traits.ts";
import type { Probe } from "./probe.ts";
import type { Acting, Asking, Safe } from "./step.ts";
import type { Where } from "./where.ts";

const NO_GUARD =
  "it has no guard: a step that changes something must be safe to run twice. Add one of these fields: unless, onlyIf or idempotent: true";
const WHERE = "node(n), anyVoter(), onLeader or management";
const EFFECTS = "nothing, starts(n, …), restarts(n), configures(n, …), removes(m), …";

/** What a step that changes something lacks: where it runs, what it does, and its guard. */
export function lacks(options: { readonly [K in keyof Safe]?: unknown }): string | undefined {
  if (options.on === undefined) return `it does not say where it runs: add on: ${WHERE}`;
  if (options.effect === undefined) {
    return "it has no effect: add effect: nothing, or what it changes, such as effect: restarts(n)";
  }
  const guards = [options.unless, options.onlyIf, options.idempotent].filter((one) => one !== undefined);
  if (guards.length === 0) return NO_GUARD;
  return guards.length > 1
    ? "it has more than one guard: use only one of the fields unless, onlyIf and idempotent"
    : undefined;
}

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

/** A value as an author wrote it. */
const written = (value: unknown): string =>
  typeof value === "string"
    ? `the text "${value}"`
    : typeof value === "function"
    ? "a function"
    : Array.isArray(value)
    ? "a list"
    : typeof value === "object" && value !== null
    ? "an object"
    : String(value);

/** What is wrong with a step, whatever made it; undefined if nothing is. */
export function flawOf(step: unknown): string | undefined {
  const fields = fieldsOf(step);
  if (fields === undefined) return `it is ${written(step)}, not a step: create steps with step(…)`;
  const { id, action, on, effect, timeoutMs } = fields;
  if (typeof id !== "string" || !/^[^\s:]+(:[^\n]+)?$/.test(id)) return "its id must be a single word";
  const act = fieldsOf(action);
  const needed = Object.entries(actions).find(([word]) => word === act?.do)?.[1];
  if (act === undefined || needed === undefined) {
    return `its action is ${written(action)}: use run(…), fetch(…), put(…), wait(…), must(…) or refuse(…)`;
  }
  const absent = needed.find((name) => act[name] === undefined);
  if (absent !== undefined) return `its action ${act.do}(…) has no ${absent}`;
  // 0: the time to join is over, or a plan does not wait.
  if (typeof timeoutMs !== "number" || !(timeoutMs >= 0)) return "timeoutMs must be a number of milliseconds";
  if (act.do === "wait") return wrongProbe("wait(…)", act.until);
  if (act.do === "must") return wrongProbe("must(…)", act.hold);
  if (act.do === "refuse") return undefined;
  if (act.alongside !== undefined && fieldsOf(effect)?.jointly === undefined) {
    return "only the joint restart runs on several nodes: write one step for each node";
  }
  const onlyFetches = fieldsOf(effect)?.does === "nothing" && fieldsOf(on)?.on !== "management" && !act.input;
  if (fieldsOf(act.command)?.judged !== undefined && !onlyFetches) {
    return "a judged command only fetches facts: run it on a node, without input, and with the effect nothing or preflightOn(n)";
  }
  return lacks(fields) ?? wrongPlace(on) ?? wrongEffect(effect) ?? wrongGuard(fields) ??
    (act.do === "run" ? wrongCommand(act.command) : undefined);
}

function wrongPlace(on: unknown): string | undefined {
  const where = fieldsOf(on);
  const needed = Object.entries(places).find(([word]) => word === where?.on)?.[1];
  if (where === undefined || needed === undefined) return `on is ${written(on)}: use ${WHERE}`;
  return needed.some((name) => typeof where[name] !== "string")
    ? "node(…) takes a node, such as f.node"
    : undefined;
}

function wrongEffect(effect: unknown): string | undefined {
  const does = fieldsOf(effect);
  const needed = effectTraits(String(does?.does))?.fields;
  if (does === undefined || needed === undefined) {
    const isWord = typeof effect === "string" && effectTraits(effect) !== undefined;
    return `its effect is ${written(effect)}: ${isWord ? "write it without quotes: " : ""}${EFFECTS}`;
  }
  const missing = needed.find((name) => does[name] === undefined);
  if (missing === undefined) return undefined;
  return missing === "member"
    ? `its effect ${does.does}(…) takes a member, such as f.member; a node has no member id`
    : missing === "node"
    ? `its effect ${does.does}(…) takes a node, such as f.node`
    : `its effect ${does.does} has no ${missing}`;
}

function wrongGuard({ unless, onlyIf, idempotent, verify }: Fields): string | undefined {
  if (idempotent !== undefined && idempotent !== true) {
    return `idempotent is ${written(idempotent)}: the only valid value is true`;
  }
  return Object.entries({ unless, onlyIf, verify }).filter(([, probe]) => probe !== undefined)
    .map(([name, probe]) => wrongProbe(name, probe)).find((wrong) => wrong !== undefined);
}

function wrongProbe(where: string, probe: unknown): string | undefined {
  const asked = fieldsOf(probe);
  const needed = Object.entries(questions).find(([word]) => word === asked?.ask)?.[1];
  return asked === undefined || needed === undefined || needed.some((name) => asked[name] === undefined)
    ? `${where} takes a probe, such as healthy(f.node) or answers(sh\`…\`, node(f.node)), and got ${
      written(probe)
    }`
    : undefined;
}

/** A plain text would reach the shell without quotes, so it is no command. */
function wrongCommand(command: unknown): string | undefined {
  if (fieldsOf(command) !== undefined && Array.isArray(fieldsOf(command)?.sh)) return wrongArg(command);
  return typeof command === "string"
    ? `run(…) takes a command, not a text: write run(sh\`${command}\`)`
    : `run(…) takes a command such as sh\`…\`, and got ${written(command)}`;
}

/** A value in a command that cannot become a shell word. */
function wrongArg(arg: unknown): string | undefined {
  if (typeof arg === "string" || typeof arg === "number") return undefined;
  if (Array.isArray(arg)) return arg.map(wrongArg).find((one) => one !== undefined);
  const fields = fieldsOf(arg);
  if (fields !== undefined && "late" in fields) return undefined;
  if (fields !== undefined && Array.isArray(fields.sh)) return wrongArg(fields.args);
  if (fields !== undefined && Array.isArray(fields.plain)) return wrongArg(fields.with);
  return `its command contains ${written(arg)}, which is neither a string nor a number`;
}
