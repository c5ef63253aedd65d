/**
 * `quorate watch` keeps its connections open, and runs the same pass as `apply` whenever something happens.
 *
 * @module
 */
import { join, resolve } from "node:path";
import type { Config } from "../../config/config.ts";
import { applyWithJobs } from "../../manager/jobs.ts";
import { inTurn } from "../../engine/lock_wait.ts";
import { exitCodeOf } from "../../model/exit_codes.ts";
import type { Refusal } from "../../model/refusal.ts";
import { clock, compose } from "../../manager/compose.ts";
import type { Work } from "../../features/job.ts";
import { stampOf } from "../../state/file_stamp.ts";
import { type Address, addressOf } from "../../manager/watch/http.ts";
import { runPasses } from "../../manager/watch/passes.ts";
import { watchdog } from "../../manager/watch/watchdog.ts";
import { type Cli, EXIT, Exit, stateDir, viaSsh } from "../cli.ts";
import { command, orExitCode } from "../command.ts";
import { selectServices } from "../config.ts";
import { output, services, time } from "../flags.ts";
import type { RunFlags } from "../reporter.ts";
import { hostJobsFor, managerOf, openSession } from "../session.ts";
import { type Served, serveStatus, withMetrics } from "../watch_server.ts";

type WatchFlags = RunFlags & { readonly every?: number; readonly listen?: Address };

export default command("watch", watch, {
  flags: {
    output: output(["text", "json"]),
    every: { ...time, brief: "Check each service at least this often [default: 1m]" },
    listen: {
      kind: "parsed",
      parse: addressOf,
      optional: true,
      placeholder: "ADDRESS",
      brief: "Serve the status page, /metrics and /healthz; a port without a host listens on loopback",
    },
  },
  positional: services,
});

async function watch(cli: Cli, flags: WatchFlags, ...names: string[]): Promise<number> {
  let read = await selectServices(cli, flags, names);
  const dir = stateDir(cli, flags);
  const state: Served = { isValid: true, configs: read.configs, dir };
  const server = flags.listen && serveStatus(flags.listen, state);
  if (server instanceof Error) {
    throw new Exit(EXIT.failed, `cannot listen there: ${server.message}; name another address`);
  }
  await using _server = server;
  using session = openSession(cli, flags);
  const { report, stop } = session;
  using _watchdog = watchdog();
  const intervalMs = flags.every ?? 60_000;
  let hasChangedSinceRead = false;
  if (!flags.quiet && flags.output === "text") {
    report.say([[`quorate: watching the services in ${read.path}; only changes and problems are printed`]]);
  }
  for (;;) {
    const { path, broken } = read;
    const configs = state.configs = flags.listen
      ? read.configs.map((one) => withMetrics(one, dir))
      : read.configs;
    const files = await filesOf(cli, path, configs);
    const stamp = stampOf(files);
    // The error may be in a file that only the new config names, so its correction changes none of `files`.
    const rereadAt = state.isValid ? Infinity : clock.now() + intervalMs;
    const work = state.isValid ? apply : refuse(path);
    await using composed = compose(read.services, dir, cli, viaSsh(cli, flags));
    state.composed = composed;
    await runPasses(managerOf(composed, dir, report, { configs, broken }), work, {
      intervalMs,
      stop: stop.signal,
      goesOn: () => !hasChangedSinceRead && stampOf(files) === stamp && clock.now() < rereadAt,
      regularly: state.isValid ? hostJobsFor(read) : undefined,
    });
    if (stop.signal.aborted) return EXIT.ok;
    // An editor may still be writing.
    await clock.sleep(200);
    const { modules } = (await import("../../authoring/extensions.ts")).own;
    const before = stampOf(files);
    if (hasChangedSinceRead || before !== stamp || modules.isOutdated()) modules.reload();
    const next = await orExitCode(cli, flags, () => selectServices(cli, flags, names));
    hasChangedSinceRead = stampOf(files) !== before;
    state.isValid = typeof next !== "number" && next.broken <= broken;
    if (typeof next !== "number" && state.isValid) read = next;
    if (!flags.quiet && state.isValid) report.say([[`quorate: read ${path} again`]]);
  }
}

/** A pass never waits for another run: it comes again soon. */
const apply = (stop: AbortSignal): Work => async (run, emit) => {
  const impatient = { waits: () => false, why: () => undefined };
  const { outcome } = await inTurn(run, impatient, emit, stop, (emit) => applyWithJobs(run, emit, stop));
  return exitCodeOf[outcome === "yielded" ? "unfinished" : outcome];
};

/** While the config has errors, the last valid one is only used to send the alert. */
const refuse = (path: string) => (): Work => (_run, emit) => {
  const refusal: Refusal = {
    rule: "config",
    evidence: `${path} has errors, so Quorate changes and repairs nothing`,
    unblock: "run `quorate validate`, and correct the file; `watch` reloads the file automatically",
    remedies: [{ do: "quorate", args: ["validate"] }],
  };
  emit({ event: "refused", refusals: [refusal] });
  emit({ event: "runEnded", outcome: "refused", changed: 0, ms: 0, why: refusal.evidence });
  return Promise.resolve(exitCodeOf.refused);
};

/** The files whose change makes `watch` reload. known_hosts is read again in every pass. */
async function filesOf(
  { cwd, env }: Cli,
  path: string,
  configs: readonly Config[],
): Promise<readonly string[]> {
  const home = env["HOME"] ?? "";
  const custom = configs.flatMap((c) =>
    c.services.flatMap((s) => [s.own?.path, s.playbook?.path].flatMap((p) => p ?? []))
  );
  const keys = configs.flatMap((c) => c.nodes.flatMap((n) => n.ssh.identityFiles ?? []));
  const { modules } = custom.length === 0 ? {} : (await import("../../authoring/extensions.ts")).own;
  const imported = custom.flatMap((one) => [...modules?.reach(one) ?? []]).filter((one) =>
    one.endsWith(".ts")
  );
  const defaults = ["config", "id_ed25519", "id_ecdsa", "id_rsa"].map((name) => join(home, ".ssh", name));
  return [...new Set([path, ...imported, ...keys.map((key) => key.replace(/^~/, home)), ...defaults])].map((
    one,
  ) => resolve(cwd, one));
}
