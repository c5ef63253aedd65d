/**
 * Runs the unchanged Quorate, and records everything that it waits for: scripts and locks on nodes, files and pauses. Only
 * the timeline uses it: `deno run -A --config TREE/deno.json scripts/bench/traced.ts TREE OUT ARGUMENT…`.
 *
 * @module
 */

/** One thing that was waited for. */
export interface Span {
  /** When it began and ended, milliseconds since 1970. */
  readonly from: number;
  readonly to: number;
  readonly on: string;
  readonly what: string;
}

type Method = (...args: readonly unknown[]) => unknown;

/** Wraps a method of a class, so that each of its calls is recorded. */
function wrap(
  proto: object,
  name: string,
  say: (args: readonly unknown[]) => Pick<Span, "on" | "what">,
): void {
  const own: unknown = Reflect.get(proto, name);
  if (typeof own !== "function") throw new TypeError(`There is no method ${name}`);
  Reflect.set(proto, name, async function (this: object, ...args: readonly unknown[]): Promise<unknown> {
    const from = Date.now();
    const said = say.call(this, args);
    try {
      return await Reflect.apply(own, this, args);
    } finally {
      spans.push({ from, to: Date.now(), ...said });
    }
  });
}

const spans: Span[] = [];
/** Names a script by its questions, or by its last line. */
function scriptText(script: unknown): string {
  const text = String(script);
  // In a check script, the questions come first. The functions after them are the same in every check.
  const [own = ""] = text.split("\n) >/dev/null 2>&1 &\n");
  const questions = new Set([...own.matchAll(/^\s*ask ([\w-]+)/gm)].map(([, name]) => name));
  if (questions.size > 0) return `ask ${[...questions].slice(-5).join(" ")}`;
  return (text.trimEnd().split("\n").at(-1) ?? "").slice(0, 100);
}

if (import.meta.main) {
  const [tree = "", out = "", ...args] = Deno.args;
  const { sshFleet } = await import(`${tree}/src/ssh/fleet.ts`);
  const { clock } = await import(`${tree}/src/manager/compose.ts`);
  const fleet: object = Object.getPrototypeOf(sshFleet([]));
  wrap(fleet, "run", ([node, script]) => ({ on: String(node), what: scriptText(script) }));
  wrap(fleet, "fetch", ([node, path]) => ({ on: String(node), what: `fetch ${path}` }));
  let session: object | undefined;
  const lock: Method = Reflect.get(fleet, "lock");
  Reflect.set(fleet, "lock", async function (this: object, ...asked: readonly unknown[]): Promise<unknown> {
    const from = Date.now();
    const reply: unknown = await Reflect.apply(lock, this, asked);
    spans.push({ from, to: Date.now(), on: String(asked[0]), what: "lock" });
    const held: unknown = typeof reply === "object" && reply !== null && "session" in reply
      ? reply.session
      : undefined;
    if (session === undefined && typeof held === "object" && held !== null) {
      session = Object.getPrototypeOf(held) as object;
      const node = (one: object): string => String(Reflect.get(one, "node"));
      wrap(session, "run", function (this: object, [script]) {
        return { on: node(this), what: `> ${scriptText(script)}` };
      });
      wrap(session, "alive", function (this: object) {
        return { on: node(this), what: "still locked?" };
      });
      wrap(session, "close", function (this: object) {
        return { on: node(this), what: "unlock" };
      });
    }
    return reply;
  });
  wrap(clock, "sleep", ([ms]) => ({ on: "", what: `pause ${ms}` }));
  const { main } = await import(`${tree}/src/cli/main.ts`);
  const started = Date.now();
  const code = await main(args);
  const ended = { from: started, to: Date.now(), on: "", what: "the program itself" };
  await Deno.writeTextFile(out, JSON.stringify([...spans, ended]));
  Deno.exit(code);
}
