/**
 * A session on a simulated host: the lock that it holds, and the scripts that run under it.
 *
 * @module
 */
import type { About, Reply, Session } from "../model/io/fleet.ts";
import type { Effect } from "../playbook/dsl/effect.ts";
import { programs } from "./commands.ts";
import { judgeProgress } from "./checks/hazards.ts";
import type { Host } from "./host.ts";
import { acts, known, type RunHistory } from "./checks/invariants.ts";
import type { Run } from "./manager.ts";
import { runShell } from "./shell.ts";

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
export const exited = (code: number, out = "", err = ""): Reply => ({
  kind: "exited",
  code,
  stdout: bytes(out),
  stderr: bytes(err),
});
export const unreachable = (node: string, detail: string): Extract<Reply, { kind: "unreachable" }> => ({
  kind: "unreachable",
  trouble: { code: "unreachable", detail, unblock: `make ${node} reachable over SSH` },
});
const GONE_MS = 20_000;
/** The agent on a node releases its lock after this time without contact with its manager. */
const PATIENCE_MS = 45_000;

type RunOptions = Parameters<Session["run"]>[1];

export class SimSession implements Session {
  readonly node: string;
  readonly holder: string;
  readonly by: RunHistory;
  held = true;
  #running = 0;

  constructor(readonly run_: Run, readonly host: Host, readonly found: string, readonly hasLock = true) {
    this.node = host.name;
    this.by = run_.history;
    this.holder = run_.history.who;
  }

  /** The manager has lost the session. The agent releases the lock when it has noticed that, and its script has ended. */
  abandon(): void {
    if (!this.held) return;
    this.held = false;
    const { world, manager } = this.run_;
    const noticed = world.linked(manager.name, this.node) && this.run_.dead ? 50 : PATIENCE_MS;
    world.time.after(noticed, () => this.#release());
  }
  #release(): void {
    if (this.#running > 0) this.run_.world.time.after(500, () => this.#release());
    else if (this.host.lock === this) {
      this.host.lock = undefined;
      this.host.lockLine = `free ${this.run_.world.time.now} ${this.holder}`;
    }
  }
  close(): Promise<void> {
    this.held = false;
    const { world, manager } = this.run_;
    world.time.after(world.linked(manager.name, this.node) ? 5 : PATIENCE_MS, () => this.#release());
    return this.run_.move(Promise.resolve());
  }

  async alive(): Promise<boolean> {
    const reply = await this.run("true", { timeoutMs: 5_000 });
    return reply.kind === "exited";
  }
  run(script: string, options: RunOptions): Promise<Reply> {
    return this.run_.move(this.#run(script, options));
  }

  async #run(script: string, { timeoutMs, notAfterMs = 10_000, about }: RunOptions): Promise<Reply> {
    const { world, manager } = this.run_;
    const { time } = world;
    if (!this.held) return unreachable(this.node, "the session that held the lock is over");
    const lost = (): Reply => {
      this.abandon();
      return { kind: "lost", detail: "the connection went away" };
    };
    // A step can only declare an `Effect`, so the cast is safe.
    const effect = about?.effect as Effect | undefined;
    const step = about?.step ?? "";
    if (effect !== undefined && known(world)) this.by.checks.beforeStep(world, step, effect, this.by.missed);
    const luck = this.run_.bad();
    const notAfter = time.now + notAfterMs;
    if (luck === "before" || !await this.run_.way(manager.name, this.node, GONE_MS)) return lost();
    // A host that was powered off meanwhile has lost the agent with the lock.
    if (this.hasLock && this.host.lock !== this) return lost();
    const late = time.now > notAfter;
    let end = late ? undefined : await this.#execute(script, time.now + timeoutMs, about, luck === "during");
    // The command runs twice, which every step must tolerate.
    if (luck === "twice" && !late) {
      end = await this.#execute(script, time.now + timeoutMs, about, false, true);
    } else if (luck !== undefined) return lost();
    if (!await this.run_.way(this.node, manager.name, GONE_MS)) return lost();
    if (late || end === undefined) return { kind: "timedOut", stdout: bytes(""), stderr: bytes("") };
    if (effect !== undefined && end.kind === "exited" && end.code === 0) {
      this.by.checks.afterStep(world, step, effect);
    }
    return end;
  }

  /** A script continues without its manager, and the agent holds the lock until it ends. */
  async #execute(
    script: string,
    deadline: number,
    about: About | undefined,
    broken: boolean,
    again = false,
  ): Promise<Reply | undefined> {
    const { world } = this.run_;
    const { host } = this;
    const turn = host.boots;
    if (about !== undefined) {
      world.tell(this.node, `${about.step} (${about.effect.does})`);
      if (!this.run_.mayTouch(host)) {
        world.violate("only nodes that have to do with it are touched", `${about.step} on ${host.name}`);
      }
    }
    // A step can only declare an `Effect`, so the cast is safe.
    const effect = about?.effect as Effect | undefined;
    // A command that runs twice is judged only the first time, because its first execution has changed the state.
    if (about !== undefined && effect !== undefined && !again) {
      acts(world, this.by, about.step, effect);
      world.begins?.(host, effect);
    }
    let steps = broken ? this.run_.random.int(0, 3) : Infinity;
    const stop = () => !host.up || host.boots !== turn || world.time.now > deadline || steps-- <= 0;
    this.#running++;
    const said = await runShell(script, programs(world, host, this.by, effect), stop);
    this.#running--;
    if (about !== undefined) judgeProgress(world, this.by, about.step);
    if (host.boots !== turn || !host.up) return { kind: "lost", detail: "the host went away" };
    if (world.time.now > deadline) return undefined;
    if (said.code !== 0) world.tell(this.node, `exit code ${said.code} ${said.err ?? ""}`);
    return exited(said.code, said.out, said.err);
  }
}
