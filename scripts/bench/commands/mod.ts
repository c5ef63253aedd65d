/**
 * The time and the peak memory of the executable's commands, each on a small and on a large input. Each figure is from one run.
 * The CPU time and the memory are those of the management node. The test hosts share its cores, so they lengthen the elapsed time.
 *
 * @module
 */
import { must } from "../../../test/hosts/process.ts";
import { provide } from "../../../test/hosts/setup.ts";
import { markdown, type Row } from "../rows.ts";
import { configs } from "./configs.ts";
import { databases } from "./databases.ts";
import { fleets } from "./fleets.ts";
import { journals } from "./journals.ts";
import { executable, type Series } from "./series.ts";

interface CommandsOptions {
  /** A comma-separated list. By default, all parts run. */
  readonly parts?: string | undefined;
  readonly hosts?: number | undefined;
  readonly megabytes?: number | undefined;
}

/** `dir` is a temporary folder. Only `hosts` and `database` start test hosts. */
type Part = (dir: string, options: CommandsOptions) => Promise<readonly Series[]>;

const PARTS: Readonly<Record<string, Part>> = {
  config: configs,
  journal: journals,
  hosts: (_, { hosts = 300 }) => fleets(hosts),
  database: (_, { megabytes = 350 }) => databases(megabytes),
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
    tables.push(tableOf(name, await part(dir, options)));
  }
  console.log(
    ["\nEach cell has the elapsed time, the CPU time and the peak memory.", ...tables].join("\n\n"),
  );
  return [];
}

function tableOf(part: string, all: readonly Series[]): string {
  const titles = new Set(all.flatMap(({ cells }) => [...cells.keys()]));
  return markdown(
    [part, ...all.map(({ input }) => input.title)],
    [...titles].map((title) => [title, ...all.map(({ cells }) => cells.get(title) ?? "")]),
  );
}
