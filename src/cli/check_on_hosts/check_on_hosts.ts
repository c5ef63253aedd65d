/**
 * `quorate check FILE --on HOSTS` proves that the hosts are empty, asks for confirmation, reserves the hosts, plays the
 * scenarios, and cleans up.
 *
 * @module
 */
import { dirname } from "node:path";
import { answerLines } from "../../authoring/on_hosts/answers.ts";
import { WritingClient } from "../../authoring/on_hosts/client.ts";
import type { TestSite } from "../../authoring/on_hosts/host_testbed.ts";
import { play, type Played } from "../../authoring/on_hosts/play.ts";
import {
  failureLines,
  hostLine,
  proposalLines,
  refusalLines,
  summaryLines,
  TABLE_HEAD,
  tableRow,
} from "../../authoring/on_hosts/report.ts";
import { selected } from "../../authoring/on_hosts/selection.ts";
import { testConfig } from "../../authoring/on_hosts/test_config.ts";
import { HostFailure, TestHost } from "../../authoring/on_hosts/test_host.ts";
import type { Chosen, NodeConfig } from "../../config/config.ts";
import type { ServiceRun } from "../../engine/outside.ts";
import { compose } from "../../manager/compose.ts";
import type { Event, Happening } from "../../model/runs/event.ts";
import { plain } from "../../report/run_log_lines.ts";
import { messageOf } from "../../state/state_error.ts";
import {
  type Cli,
  errorLine,
  EXIT,
  Exit,
  isVerbose,
  print,
  say,
  UsageError,
  viaSsh,
  warningLine,
} from "../cli.ts";
import { selectService } from "../config.ts";
import { confirmed } from "../confirm.ts";
import { stopSignals } from "../process/signals.ts";
import { nodesOf, scenarioKeysOf } from "./arguments.ts";
import type { HostFlags } from "./flags.ts";
import { invoke } from "./invoke.ts";

interface Check extends Pick<TestSite, "run" | "hosts"> {
  readonly cli: Cli;
  readonly flags: HostFlags;
  readonly file: string;
  invokeIn(folder: string): TestSite["invoke"];
}

/** Runs `quorate check --on`. `chosen` is the author's service, or a sample service that uses the file. */
export async function checkOnHosts(
  cli: Cli,
  flags: HostFlags,
  file: string,
  chosen: Chosen,
): Promise<number> {
  const nodes = nodesOf(flags, chosen);
  const keys = scenarioKeysOf(flags);
  await using resources = new AsyncDisposableStack();
  // To read the answers of a real cluster, keep its service name, because its marks are stored under that name.
  const subject = flags.answers && flags.config !== undefined
    ? chosen
    : await testService(cli, flags, chosen, nodes);
  // Look for secrets next to the author's config, because the test cluster's config is in a temporary folder.
  const withSecrets: Cli = { ...cli, secretsFolder: dirname(chosen.config.path) };
  // The check must not use the state of a real service. The runs of its scenarios get another temporary directory.
  const state = resources.use(temporaryFolder());
  const [run] = resources.use(compose([subject], state.path, withSecrets, viaSsh(cli, flags))).runs();
  if (run === undefined) throw new TypeError("Cannot check on hosts: the config has no service");
  if (flags.answers) return await showAnswers(cli, flags, run, nodes);
  if (run.service.supervisor !== undefined) {
    throw new UsageError("--on supports only services that run as a systemd unit");
  }

  const linesOf = plain({ quiet: false, verbose: true });
  const onEvent = (event: Event): void => say(cli, flags, isVerbose(flags) ? linesOf(event) : []);
  const emitFor = ({ name }: NodeConfig) => (event: Happening): void =>
    onEvent({ time: new Date().toISOString(), run: name, service: run.service.name, ...event });
  const check: Check = {
    cli,
    flags,
    file,
    run,
    hosts: nodes.map((node) => resources.use(new TestHost(run, subject.service, node, emitFor(node)))),
    invokeIn: (folder) => (line) =>
      invoke(withSecrets, line, {
        folder,
        onEvent,
        config: testConfig(chosen, nodes, line.members, line.more),
      }),
  };
  try {
    return await (flags.cleanUp ? cleanUpRemains(check) : runScenarios(check, subject, keys));
  } catch (error) {
    throw error instanceof HostFailure ? new Exit(EXIT.refused, error.message) : error;
  }
}

function temporaryFolder(): Disposable & { readonly path: string } {
  const path = Deno.makeTempDirSync({ prefix: "quorate-check-" });
  return { path, [Symbol.dispose]: () => Deno.removeSync(path, { recursive: true }) };
}

async function testService(
  cli: Cli,
  flags: HostFlags,
  chosen: Chosen,
  nodes: readonly NodeConfig[],
): Promise<Chosen> {
  using folder = temporaryFolder();
  const path = `${folder.path}/quorate.yaml`;
  const members = nodes.slice(0, 3).map(({ name }) => name);
  await Deno.writeTextFile(path, testConfig(chosen, nodes, members, {}), { mode: 0o600 });
  const { config, service } = await selectService(cli, { ...flags, config: path });
  return { config: { ...config, nodes }, service };
}

async function showAnswers(
  cli: Cli,
  flags: HostFlags,
  run: ServiceRun,
  nodes: readonly NodeConfig[],
): Promise<number> {
  const answers = await Promise.all(nodes.map((node) => answerLines(run, node)));
  print(cli, flags, answers.flatMap(({ lines }) => lines));
  return answers.every(({ reached }) => reached) ? EXIT.ok : EXIT.failed;
}

async function runScenarios(check: Check, { service }: Chosen, keys: readonly string[]): Promise<number> {
  const { cli, flags, file, hosts } = check;
  await requireEmpty(check);
  if (!flags.quiet || !flags.yesDestroyData) say(cli, flags, proposalLines(file, hosts));
  requireConsent(check, "start", "destroy");
  // Check again, because the hosts may have changed while the operator was answering.
  if (!flags.yesDestroyData) await requireEmpty(check);

  const { write, read } = flags;
  const client = write === undefined || read === undefined ? undefined : new WritingClient({ write, read });
  const stop = stopSignals(
    cli.signals,
    () =>
      say(cli, flags, [
        warningLine(
          "cleaning up after the current step. If you interrupt again, repeat this command with --clean-up",
        ),
      ]),
  );
  const played: Played[] = [];
  let isClean: boolean;
  try {
    using folder = temporaryFolder();
    const site = { run: check.run, hosts, client, stop: stop.signal, invoke: check.invokeIn(folder.path) };
    for (const host of hosts) if (!stop.signal.aborted) await host.reserve();
    if (!flags.quiet) print(cli, flags, [[], TABLE_HEAD]);
    for await (const result of play(site, service.plugin, selected(keys))) {
      played.push(result);
      if (!flags.quiet) print(cli, flags, [tableRow(result)]);
    }
    print(cli, flags, failureLines(played));
  } finally {
    isClean = await release(check, hosts);
    stop.close();
  }
  const hasPassed = played.every(({ result }) => result === "passed" || result === "skipped");
  if (!flags.quiet || !hasPassed) say(cli, flags, summaryLines(file, played, client !== undefined));
  if (!isClean) return EXIT.failed;
  if (stop.signal.aborted) return EXIT.interrupted;
  return hasPassed ? EXIT.ok : EXIT.failed;
}

async function requireEmpty({ cli, flags, hosts, run }: Check): Promise<void> {
  const unusable = (await Promise.all(hosts.map((host) => host.whyUnusable()))).filter((result) =>
    result !== undefined
  );
  if (unusable.length === 0) return;
  const misread = hosts.find(({ name }) =>
    unusable.some(({ host, source }) => host === name && source === "plugin")
  );
  if (misread !== undefined) say(cli, flags, [...(await answerLines(run, misread.node)).lines, []]);
  say(cli, flags, refusalLines(unusable));
  throw new Exit(EXIT.refused);
}

function requireConsent({ cli, flags }: Check, what: string, word: string): void {
  if (flags.yesDestroyData) return;
  if (flags.noInput || cli.ask === undefined) {
    throw new UsageError(`nothing was changed. To ${what} without a question, add --yes-destroy-data`);
  }
  if (!confirmed(cli, what, word)) throw new Exit(EXIT.refused, "nothing was changed");
}

/** Cleans up each host, whatever happens on the others. Returns whether all are clean. */
async function release({ cli, flags }: Check, hosts: readonly TestHost[], keepAs?: string): Promise<boolean> {
  const outcomes = await Promise.allSettled(
    hosts.map(async (host) => (await host.release(keepAs)).map((note) => `${host.name}: ${note}`)),
  );
  say(
    cli,
    flags,
    outcomes.flatMap((outcome) =>
      outcome.status === "fulfilled"
        ? outcome.value.map(warningLine)
        : [errorLine(`cannot clean up ${messageOf(outcome.reason)}`)]
    ),
  );
  const isClean = outcomes.every(({ status }) => status === "fulfilled");
  if (!isClean) {
    say(cli, flags, [[
      "The test cluster may still run there. Fix that cause, and repeat this command with --clean-up.",
    ]]);
  } else if (!flags.quiet) say(cli, flags, [[], ["The hosts are cleaned up."]]);
  return isClean;
}

/**
 * Cleans up after a check that was killed. It renames data instead of deleting it, because anything may have been
 * stored on the hosts since.
 */
async function cleanUpRemains(check: Check): Promise<number> {
  const { cli, flags } = check;
  const reserved = new Map<TestHost, readonly string[]>();
  for (const host of check.hosts) {
    const paths = await host.takeOver();
    if (paths !== undefined) reserved.set(host, paths);
  }
  if (reserved.size === 0) {
    if (!flags.quiet) say(cli, flags, [["No check has reserved these hosts. Nothing was changed."]]);
    return EXIT.ok;
  }
  say(cli, flags, [
    ["An interrupted check has reserved these hosts:"],
    ...[...reserved].map(([host, paths]) => hostLine(host, paths)),
    ["The clean-up kills the unit, moves its data aside, and restores its settings files."],
  ]);
  requireConsent(check, "clean up", "clean");
  const keepAs = `kept-${new Date().toISOString().replaceAll(/[-:]|\.\d+/g, "")}`;
  return await release(check, [...reserved.keys()], keepAs) ? EXIT.ok : EXIT.failed;
}
