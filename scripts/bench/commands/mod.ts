/**
 * The time and the peak memory of the executable's commands, each on a small and on a large input.
 * The CPU time and the memory are those of the management node. The test hosts share its cores, so they lengthen the elapsed time.
 *
 * @module
 */
import { must } from "../../../test/hosts/process.ts";
import { provide } from "../../../test/hosts/setup.ts";
import { markdown, type Row } from "../rows.ts";
import { configs } from "./configs.ts";
import { databases } from "./databases.ts";
import { manyHosts } from "./hosts.ts";
import { journals } from "./journals.ts";
import { executable, type Series } from "./series.ts";
import { manyServices } from "./services.ts";
import { transactionLogs } from "./transaction_logs.ts";

interface CommandsOptions {
  /** A comma-separated list. By default, all parts run. */
  readonly parts?: string | undefined;
  readonly rounds?: number | undefined;
  readonly hosts?: number | undefined;
  readonly megabytes?: number | undefined;
}

/** `dir` is a temporary folder. All parts but `config` and `journal` start test hosts. */
type Part = (dir: string, rounds: number, options: CommandsOptions) => Promise<readonly Series[]>;

const PARTS: Readonly<Record<string, Part>> = {
  config: configs,
  journal: journals,
  hosts: (_, rounds, { hosts = 100 }) => manyHosts(hosts, rounds),
  services: (_, rounds) => manyServices(rounds),
  logs: (_, rounds) => transactionLogs(rounds),
  database: (_, rounds, { megabytes = 350 }) => databases(megabytes, rounds),
};

export async function commands(options: CommandsOptions): Promise<readonly Row[]> {
  const names = options.parts?.split(",") ?? Object.keys(PARTS);
  if (!names.every((name) => Object.hasOwn(PARTS, name))) {
    throw new Error(`--part takes any of ${Object.keys(PARTS).join(",")}`);
  }
  await provide({ time: "measures the peak memory of a command" });
  // The first start unpacks the executable.
  await must(executable("--version"));
  await using cleanUp = new AsyncDisposableStack();
  const tables: string[] = [];
  for (const [name, part] of Object.entries(PARTS).filter(([name]) => names.includes(name))) {
    const dir = await Deno.makeTempDir({ prefix: "quorate-bench-" });
    cleanUp.defer(() => Deno.remove(dir, { recursive: true }));
    tables.push(tableOf(name, await part(dir, options.rounds ?? 3, options)));
  }
  const legend =
    "Each cell has the median and range of the elapsed time and of the CPU time, and the peak memory.";
  console.log(["", legend, ...tables].join("\n\n"));
  return [];
}

function tableOf(part: string, all: readonly Series[]): string {
  const titles = new Set(all.flatMap(({ cells }) => [...cells.keys()]));
  return markdown(
    [part, ...all.map(({ input }) => input.title)],
    [...titles].map((title) => [title, ...all.map(({ cells }) => cells.get(title) ?? "")]),
  );
}
