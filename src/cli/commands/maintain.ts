/**
 * `quorate maintain` takes a node out of service without risking a quorum, and brings it back. With `--pause` and
 * `--resume`, it pauses the changes of a whole service instead.
 *
 * @module
 */
import { MaintainedHost, whyNot, withRequest } from "../../features/maintenance/host.ts";
import { pauseCommand, resumeCommand } from "../../model/policy/pause.ts";
import type { HostWork } from "../../model/runs/request.ts";
import { quote } from "../../playbook/dsl/render.ts";
import { duration } from "../../model/text/duration.ts";
import { type Cli, EXIT, UsageError } from "../cli.ts";
import { command } from "../command.ts";
import {
  allServices,
  hostNamed,
  newToken,
  nodeArgument,
  operatorOf,
  type RiskyFlags,
  riskyFlags,
  withRequester,
} from "../request_run.ts";
import { anyText, time, toggle } from "../flags.ts";
import { showRuns } from "./plan.ts";

type MaintainFlags = RiskyFlags & {
  readonly done: boolean;
  readonly extend: boolean;
  readonly pause: boolean;
  readonly resume: boolean;
  readonly for?: number;
  readonly reason?: string;
};

const DEFAULT_MS = 7_200_000;
const LONGEST_REASON = 200;

const nodeOrService = {
  ...nodeArgument,
  brief: "A node of the config; with --pause or --resume, a service",
  async proposeCompletions(this: Cli, partial: string): Promise<readonly string[]> {
    if (partial.startsWith("-")) return [];
    const { nodes, services } = await this.names();
    return [...nodes, ...services];
  },
} as const;

export default command<MaintainFlags, string[]>("maintain", maintain, {
  flags: {
    done: toggle("End the maintenance: start the members, and wait until they are healthy"),
    for: {
      ...time,
      brief:
        "End the maintenance automatically after this time, with an alert [default: 2h with a command; otherwise no end, and an alert after 2h]. With --pause: only send the alert",
    },
    reason: {
      ...anyText,
      placeholder: "TEXT",
      brief: "The reason for the maintenance or the pause, shown in status and in refusals",
    },
    extend: toggle("Set a new time for the end or the alert, for a node that is already in maintenance"),
    pause: toggle("Pause all automatic changes of SERVICE, like policy.paused; needs --for and --reason"),
    resume: toggle("End the pause of SERVICE"),
    ...riskyFlags,
  },
  positional: { kind: "array", minimum: 1, parameter: nodeOrService },
});

async function maintain(cli: Cli, flags: MaintainFlags, name = "", ...words: string[]): Promise<number> {
  if ((flags.reason?.length ?? 0) > LONGEST_REASON) {
    throw new UsageError(`--reason takes at most ${LONGEST_REASON} characters`);
  }
  if (flags.pause || flags.resume) {
    const stated = statedPause(flags, name, words);
    return await (await import("../pause.ts")).pauseOrResume(cli, flags, name, stated);
  }
  const mistake = mistakeIn(flags, words, cli.escaped ?? 0);
  if (mistake !== undefined) throw new UsageError(mistake);
  const selection = await allServices(cli, flags);
  const isNode = selection.configs.some(({ nodes }) => nodes.some((node) => node.name === name));
  if (!isNode && selection.services.some(({ service }) => service.name === name)) {
    const advice = flags.done ? `end its pause: ${resumeCommand(name)}` : `pause it: ${pauseCommand(name)}`;
    throw new UsageError(`${name} is a service, not a node. To ${advice}`);
  }
  const node = hostNamed(selection, name);
  return await withRequester(cli, flags, selection.services, async (requester) => {
    const host = new MaintainedHost(requester, node);
    if (flags.done && !flags.dryRun) return await endMaintenance(host);
    if (flags.done) {
      const runs = host.services().map(({ run, node }) => withRequest(run, { do: "resume", node }));
      return await showRuns(cli, flags, selection.services, runs);
    }
    const { for: forMs = DEFAULT_MS, reason: why = "", extend } = flags;
    const boot = words.length === 0 ? undefined : await host.boot();
    if (typeof boot === "string") {
      requester.warn(`nothing was done, because ${name} cannot be reached: ${boot}`);
      return EXIT.refused;
    }
    // A single argument is passed to the shell as it is. Several arguments are quoted.
    const command = words.length === 1 ? words.join("") : words.map(quote).join(" ");
    const work = { do: "runOnHost", command, timeoutMs: forMs } as const;
    const token = newToken();
    const isOpenEnded = flags.for === undefined && words.length === 0;
    const request = {
      token,
      by: operatorOf(cli),
      why,
      forMs,
      extend,
      work: boot && work,
      ...isOpenEnded && { isOpenEnded },
    };
    if (flags.dryRun) return await showRuns(cli, flags, selection.services, host.maintenanceRuns(request));
    const code = await host.maintain(request);
    if (code !== 0) return code;
    if (boot !== undefined) {
      return await runDuringMaintenance(cli, flags, host, work, { boot: boot.id, token });
    }
    const period = isOpenEnded
      ? `until you end it, with an alert after ${duration(forMs)}`
      : `for ${duration(forMs)}`;
    requester.note(`${name} is in maintenance ${period}. To end it: quorate maintain ${name} --done`);
    return EXIT.ok;
  });
}

/** The time and the reason of `--pause`, or undefined for `--resume`. Throws a usage error. */
function statedPause(flags: MaintainFlags, service: string, words: readonly string[]) {
  const { for: forMs, reason, resume } = flags;
  const flag = resume ? "--resume" : "--pause";
  if (words.length > 0) throw new UsageError(`${flag} takes one service, and no command`);
  if (flags.done || flags.extend || flags.accept?.length || (resume && flags.pause)) {
    throw new UsageError(
      `to begin or extend a pause: ${pauseCommand(service)}. To end it: ${resumeCommand(service)}`,
    );
  }
  if (resume) {
    if ((forMs ?? reason) === undefined) return undefined;
    throw new UsageError("--resume cannot be combined with --for or --reason");
  }
  if (forMs === undefined || !reason?.trim()) {
    throw new UsageError("--pause needs a time and a reason, such as --for 2h --reason restore");
  }
  if (/\p{Cc}/u.test(reason)) throw new UsageError("--reason takes one line, without control characters");
  return { forMs, reason: reason.trim() };
}

/** The usage error in the arguments, if any. `escaped` is the number of arguments after `--`. */
function mistakeIn(flags: MaintainFlags, words: readonly string[], escaped: number): string | undefined {
  if (words.length > escaped) {
    return "maintain takes one node; to run a command on that node, put -- before the command";
  }
  const startsMaintenance = words.length > 0 || flags.extend || (flags.for ?? flags.reason) !== undefined;
  if (flags.done && startsMaintenance) {
    return "--done cannot be combined with --for, --reason, --extend or a command";
  }
  return flags.extend && words.length > 0 ? "--extend cannot be combined with a command" : undefined;
}

async function endMaintenance(host: MaintainedHost, token?: string): Promise<number> {
  const code = await host.resume(token);
  if (code === 0) host.requester.note(`${host.node.name} is in service, and its members are healthy`);
  return code;
}

/** Runs the command, and ends the maintenance once the host is up. */
async function runDuringMaintenance(
  cli: Cli,
  flags: MaintainFlags,
  host: MaintainedHost,
  work: HostWork<"runOnHost">,
  { boot, token }: { readonly boot: string; readonly token: string },
): Promise<number> {
  const { requester, node: { name } } = host;
  const leaveInMaintenance = (why: string): number => {
    requester.warn(`${why}. ${name} stays in maintenance; to end it: quorate maintain ${name} --done`);
    return EXIT.failed;
  };
  if (requester.stop.aborted) return leaveInMaintenance("the command was not run");
  requester.note(`${name}: running ${work.command}`);
  const reply = await host.work(work);
  if (reply === undefined) return leaveInMaintenance("the command was not run");
  if ("stdout" in reply) {
    // With `-o json`, standard output is reserved for the events.
    (flags.output === "json" ? cli.err : cli.out).write(new TextDecoder().decode(reply.stdout));
    cli.err.write(new TextDecoder().decode(reply.stderr));
  }
  if (reply.kind === "timedOut") {
    requester.warn(
      `the command was killed after ${
        duration(work.timeoutMs)
      } (--for). The maintenance has expired, and the next run starts the members`,
    );
    return EXIT.failed;
  }
  const currentBoot = await host.untilBack();
  if (currentBoot === undefined) return leaveInMaintenance(`${name} has not come back`);
  const wasCutOff = reply.kind === "lost" || (reply.kind === "exited" && reply.code > 128);
  if (reply.kind === "lost" && currentBoot === boot) {
    return leaveInMaintenance(`the connection was lost, and the command may still be running`);
  }
  const succeeded = (reply.kind === "exited" && reply.code === 0) || (wasCutOff && currentBoot !== boot);
  if (!succeeded) {
    requester.warn(
      `the command failed on ${name}: ${reply.kind === "exited" ? `exit code ${reply.code}` : whyNot(reply)}`,
    );
  }
  return await endMaintenance(host, token) || (succeeded ? EXIT.ok : EXIT.failed);
}
