/**
 * Runs commands of the executable on one input, and records what each costs.
 *
 * @module
 */
import { quorateCommand } from "../../../test/hosts/executable.ts";
import type { Lab } from "../../../test/hosts/mod.ts";
import { run } from "../../../test/hosts/process.ts";
import { median, seconds } from "../rows.ts";

const LIMIT_MS = 600_000;
/** GNU time appends this line to the standard error: elapsed, user and system seconds, and the peak memory in kB. */
const COST_FORMAT = "cost %e %U %S %M";
const COST_LINE = /cost (\S+) (\S+) (\S+) (\d+)\n$/;

interface Input {
  /** The heading of the input's column. */
  readonly title: string;
  readonly config: string;
  readonly state: string;
  /** The commands run on its management side. */
  readonly lab?: Lab;
  /** The command line before a command's arguments. @default the executable */
  readonly program?: readonly string[];
}

interface Cost {
  readonly elapsedMs: number;
  readonly cpuMs: number;
  readonly peakMb: number;
}

interface Expectation {
  /** The heading of the command's row. @default the command */
  readonly title?: string;
  /** @default 0 */
  readonly code?: number;
  /** @default those of the series */
  readonly rounds?: number;
}

/** The executable that `QUORATE` names, or else the one that is built from this tree. */
export function executable(...args: readonly string[]): readonly string[] {
  const named = Deno.env.get("QUORATE");
  return named === undefined ? quorateCommand(args) : [named, ...args];
}

export class Series {
  /** The table's cell for each command. */
  readonly cells = new Map<string, string>();

  constructor(readonly input: Input, readonly rounds: number) {}

  /**
   * Runs a command once in each round. It is split at its spaces. A wrong exit code fails the benchmark, but the other commands still
   * run.
   */
  async measure(command: string, expectation: Expectation = {}): Promise<void> {
    const { title = command, code = 0, rounds = this.rounds } = expectation;
    const costs: Cost[] = [];
    while (costs.length < rounds) {
      const ran = await this.#run(command);
      if (ran.code !== code) {
        this.#note(title, `FAILED with exit code ${ran.code}`);
        console.log(ran.stderr.slice(-2_000));
        Deno.exitCode = 1;
        return;
      }
      costs.push(costOf(ran.stderr));
    }
    this.#note(title, cellOf(costs));
  }

  #run(command: string): ReturnType<typeof run> {
    const { config, state, lab, program = executable() } = this.input;
    const timed = ["time", "-f", COST_FORMAT, ...program, ...command.split(" ")];
    const argv = ["sh", "-c", 'exec "$@" >/dev/null', "sh", ...timed];
    const options = { timeoutMs: LIMIT_MS, env: { QUORATE_CONFIG: config, QUORATE_STATE: state } };
    return lab === undefined ? run(argv, options) : lab.exec(argv, options);
  }

  #note(title: string, cell: string): void {
    this.cells.set(title, cell);
    console.log(`${this.input.title}: ${title}: ${cell}`);
  }
}

function costOf(stderr: string): Cost {
  const [elapsed = NaN, user = NaN, system = NaN, peakKb = NaN] =
    COST_LINE.exec(stderr)?.slice(1).map(Number) ?? [];
  return { elapsedMs: 1000 * elapsed, cpuMs: 1000 * (user + system), peakMb: peakKb / 1024 };
}

function cellOf(costs: readonly Cost[]): string {
  const times = (ms: readonly number[]): string => {
    const range = [Math.min(...ms), Math.max(...ms)].map((end) => seconds(end).replace(" s", ""));
    return `${seconds(median(ms))} (${range.join("–")})`;
  };
  return [
    times(costs.map(({ elapsedMs }) => elapsedMs)),
    `CPU ${times(costs.map(({ cpuMs }) => cpuMs))}`,
    `${Math.round(Math.max(...costs.map(({ peakMb }) => peakMb)))} MB`,
  ].join(", ");
}
