/**
 * Runs a command line of a scenario within this process, through the same code as an operator's.
 *
 * @module
 */
import type { Invoked, TestInvocation } from "../../authoring/on_hosts/host_testbed.ts";
import type { Event } from "../../model/runs/event.ts";
import type { Cli, Stream } from "../cli.ts";
import { runLine } from "../main.ts";
import type { ProcessSignals } from "../process/process_env.ts";

/** Runs one command of a scenario. `folder` is a temporary folder for the config and the state directories. */
export async function invoke(
  cli: Cli,
  { args, manager, fleet, stop }: TestInvocation,
  { folder, config, onEvent }: {
    readonly folder: string;
    readonly config: string;
    onEvent(event: Event): void;
  },
): Promise<Invoked> {
  const path = `${folder}/quorate.yaml`;
  await Deno.writeTextFile(path, config, { mode: 0o600 });
  const events: Event[] = [];
  let text = "";
  const stream: Stream = {
    terminal: false,
    size: () => ({ columns: 200, rows: 50 }),
    write(written) {
      text += written;
      for (const line of written.split("\n").filter((one) => one.startsWith('{"time"'))) {
        const event: Event = JSON.parse(line);
        events.push(event);
        onEvent(event);
      }
    },
  };
  const format = args[0] === "status" || args[0] === "wait" ? [] : ["-o", "json"];
  const line = [...args, "-c", path, "--state", `${folder}/state-${manager}`, ...format];
  const code = await runLine(line, {
    out: stream,
    err: stream,
    env: cli.env,
    cwd: cli.cwd,
    signals: signalsOf(stop),
    ask: undefined,
    fleet,
    secretsFolder: cli.secretsFolder,
  });
  return { code, events, text };
}

/** Signals for the command. It gets SIGTERM when `stop` aborts, and so ends after its current step. */
const signalsOf = (stop: AbortSignal): ProcessSignals => ({
  on(signal, listener) {
    if (signal !== "SIGTERM") return () => {};
    if (stop.aborted) queueMicrotask(listener);
    stop.addEventListener("abort", listener);
    return () => stop.removeEventListener("abort", listener);
  },
  leave() {},
});
