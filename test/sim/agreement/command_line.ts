/**
 * A management node that runs command lines against a simulated cluster. Import it after `load.ts`.
 *
 * @module
 */
import assert from "node:assert/strict";
import { setImmediate } from "node:timers/promises";
import type { Message } from "../../../src/alerts/message.ts";
import { runLine } from "../../../src/cli/main.ts";
import { parseConfig } from "../../../src/config/read.ts";
import type { Outside } from "../../../src/engine/outside.ts";
import { configFormat, loadPlugins } from "../../../src/manager/registry.ts";
import { simulationFor } from "../../../src/manager/simulator_models.ts";
import type { Event } from "../../../src/model/runs/event.ts";
import { valuesOf } from "../../../src/sim/command_line.ts";
import { Run, SimulatedManager } from "../../../src/sim/manager.ts";
import type { Random } from "../../../src/sim/random.ts";
import type { SimulatedService } from "../../../src/sim/scenario.ts";
import type { World } from "../../../src/sim/world.ts";
import { enter } from "./doubles/current.ts";

await loadPlugins();

export interface Output {
  readonly code: number;
  /** Both streams, as a terminal shows them. */
  readonly text: string;
  readonly events: readonly Event[];
  readonly alerts: readonly Message[];
}

const subjects = new Map<string, SimulatedService>();

/** The first service of a config, on its model. */
export function subjectOf(text: string): SimulatedService {
  const known = subjects.get(text);
  if (known !== undefined) return known;
  const { config, problems } = parseConfig(text, "quorate.yaml", configFormat);
  const [service] = config?.services ?? [];
  assert.ok(config && service, JSON.stringify(problems));
  const { subject } = simulationFor({ config, service });
  subjects.set(text, subject);
  return subject;
}

/** A command also waits for real files. Simulated time may pass only while it waits for something simulated. */
class Process extends Run {
  #waits = 0;

  override move<T>(answer: Promise<T>): Promise<T> {
    this.#waits++;
    return super.move(answer).finally(() => this.#waits--);
  }

  async complete(command: Promise<number>): Promise<number> {
    let code: number | undefined;
    command.then((exitCode) => code = exitCode);
    const { time } = this.world;
    const deadline = time.now + 3_600_000;
    while (code === undefined) {
      await setImmediate();
      assert.ok(
        await time.pass(() => code !== undefined || this.#waits === 0, deadline),
        "the command hangs",
      );
    }
    return code;
  }
}

export class ManagementNode implements Disposable {
  readonly manager = new SimulatedManager("manager");
  readonly #dir = Deno.makeTempDirSync({ prefix: "quorate-agreement-" });
  #commands = 0;

  /** `adapt` changes what a command finds on the hosts. */
  constructor(
    readonly world: World,
    readonly random: Random,
    public subject: SimulatedService,
    public config: string,
    readonly adapt: (outside: Outside) => Outside,
  ) {}

  saveConfig(): void {
    Deno.writeTextFileSync(`${this.#dir}/quorate.yaml`, this.config, { mode: 0o600 });
  }

  /** Runs `quorate` with these arguments, and confirms whatever it asks. */
  async quorate(...args: readonly string[]): Promise<Output> {
    const { service, target } = this.subject;
    const id = `${++this.#commands}`;
    const process = new Process(this.world, this.manager, this.random.fork(), id, target, () => true);
    process.history.gone = valuesOf(args, "--gone");
    if (args[0] === "rebuild") process.history.rebuilds = args[2];
    const events: Event[] = [];
    const alerts: Message[] = [];
    const printed: string[] = [];
    using _environment = enter({
      service,
      config: this.config,
      outside: this.adapt(process.outside()),
      onAlert: (message) => alerts.push(message),
      onEvent(event) {
        process.follow(event);
        events.push(event);
      },
    });
    const stream = {
      write: (text: string) => printed.push(text),
      terminal: false,
      size: () => ({ columns: 110, rows: 40 }),
    };
    const code = await process.complete(runLine(args, {
      out: stream,
      err: stream,
      cwd: this.#dir,
      env: { HOME: this.#dir, QUORATE_STATE: `${this.#dir}/state` },
      signals: { on: () => () => {}, leave: () => assert.fail("no signal was sent") },
      ask: (question) => /, type (.+) \(Enter/.exec(question)?.[1] ?? null,
    }));
    return { code, text: printed.join(""), events, alerts };
  }

  [Symbol.dispose](): void {
    Deno.removeSync(this.#dir, { recursive: true });
  }
}
