/**
 * Runs commands of the executable on one input, and records what each costs.
 *
 * @module
 */
import { quorateCommand } from "../../../test/hosts/executable.ts";
import type { Lab } from "../../../test/hosts/mod.ts";
import { run } from "../../../test/hosts/process.ts";
import { seconds } from "../rows.ts";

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
}

interface Expectation {
  /** The heading of the command's row. @default the command */
  readonly title?: string;
  /** @default 0 */
  readonly code?: number;
}

/** The executable that `QUORATE` names, or else the one that is built from this tree. */
export function executable(...args: readonly string[]): readonly string[] {
  const named = Deno.env.get("QUORATE");
  return named === undefined ? quorateCommand(args) : [named, ...args];
}

export class Series {
  /** The table's cell for each command. */
  readonly cells = new Map<string, string>();

  constructor(readonly input: Input) {}

  /** Runs a command, which is split at its spaces. A wrong exit code fails the benchmark, but the other commands still run. */
  async measure(command: string, { title = command, code = 0 }: Expectation = {}): Promise<void> {
    const { config, state, lab } = this.input;
    const quorate = executable(...command.split(" "));
    const timed = ["time", "-f", COST_FORMAT, ...quorate];
    const argv = ["sh", "-c", 'exec "$@" >/dev/null', "sh", ...timed];
    // `--from` refuses the flag `-c`, and logs in with the ssh_config in the lab's folder.
    const env = { QUORATE_CONFIG: config, QUORATE_STATE: state, ...lab && { HOME: lab.dir } };
    const options = { timeoutMs: LIMIT_MS, env };
    const ran = await (lab === undefined ? run(argv, options) : lab.exec(argv, options));
    const [elapsed = NaN, user = NaN, system = NaN, peakKb = NaN] =
      COST_LINE.exec(ran.stderr)?.slice(1).map(Number) ?? [];
    const cost = [
      seconds(1000 * elapsed),
      seconds(1000 * (user + system)),
      `${Math.round(peakKb / 1024)} MB`,
    ];
    const cell = ran.code === code ? cost.join(", ") : `FAILED with exit code ${ran.code}`;
    this.cells.set(title, cell);
    console.log(`${this.input.title}: ${title}: ${cell}`);
    if (ran.code === code) return;
    console.log(ran.stderr.slice(-2_000));
    Deno.exitCode = 1;
  }
}
