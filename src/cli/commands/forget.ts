/**
 * `quorate forget` deletes the records of a cluster that was destroyed.
 *
 * @module
 */
import { forgetCluster, type Forgotten, type Remains } from "../../engine/recovery/forget.ts";
import { CHECK_MS } from "../../engine/locks/lock_wait.ts";
import { refusalBlock } from "../../report/refusal_text.ts";
import type { Line } from "../../report/lines.ts";
import {
  type Cli,
  errorLine,
  EXIT,
  Exit,
  type GlobalFlags,
  print,
  say,
  stateDir,
  UsageError,
  viaSsh,
  warningLine,
} from "../cli.ts";
import { confirmed } from "../confirm.ts";
import { clock, compose, type Composition } from "../../manager/compose.ts";
import { managerOf } from "../session.ts";
import { selectServices } from "../config.ts";
import { theService, toggle } from "../flags.ts";
import { command } from "../command.ts";
import { configOfCluster, forgetHosts, hostsOfReplaced } from "../forget_hosts.ts";

type ForgetFlags = GlobalFlags & { readonly clusterId: string; readonly yes: boolean };

export default command("forget", forget, {
  flags: {
    clusterId: {
      kind: "parsed",
      parse: String,
      placeholder: "ID",
      brief: "The id of the destroyed cluster; refusal messages show this id",
    },
    yes: toggle("Do not ask for confirmation"),
  },
  positional: theService,
});

const POLL_MS = 100;

async function forget(cli: Cli, flags: ForgetFlags, name: string): Promise<number> {
  const { clusterId } = flags;
  if (!/^[\w.-]{1,128}$/.test(clusterId)) {
    throw new UsageError(
      `${clusterId} is not a cluster id: copy the id from a refusal or from \`quorate status\``,
    );
  }
  const asks = cli.ask !== undefined && !flags.noInput;
  if (!flags.yes && !asks) {
    throw new UsageError("forget asks for confirmation on a terminal; without a terminal, add --yes");
  }
  const read = await selectServices(cli, flags, [name], false);
  const dir = stateDir(cli, flags);
  await using composed = compose(read.services, dir, cli, viaSsh(cli, flags));
  const [presumed] = composed.runs();
  const otherConfig = presumed && configOfCluster(presumed, clusterId);
  if (otherConfig !== undefined) {
    throw new Exit(
      EXIT.refused,
      `cluster ${clusterId} is that of ${otherConfig}. To forget it, run this command with that config. ` +
        "For a second cluster beside it, give the service another name, or use another --state",
    );
  }
  if (presumed !== undefined && hostsOfReplaced(presumed, clusterId).length > 0) {
    return await forgetReplaced(cli, flags, presumed);
  }
  let asked = false;
  const confirm = (remains: Remains): Promise<boolean> => {
    asked = true;
    say(cli, flags, [[`to delete: ${remainsText(name, remains)}`]]);
    return Promise.resolve(flags.yes || confirmed(cli, "forget the cluster for good", clusterId));
  };
  const warn = (text: string): void => say(cli, flags, [warningLine(text)]);
  const { signal: stop } = new AbortController();
  return await managerOf(composed, dir, { onEvent: () => {}, warn }).pass(async (run, emit) => {
    // Retry while a scheduled run holds the lock for its check, so that the command does not fail because of that.
    for (const began = clock.now();; await clock.sleep(POLL_MS)) {
      const end = await forgetCluster(run, clusterId, confirm, emit, stop);
      const ms = clock.now() - began;
      if (end.kind === "busy" && !asked && ms <= CHECK_MS) continue;
      if (end.kind === "forgotten") {
        await forgetHosts(run, clusterId);
        emit({ event: "runEnded", outcome: "converged", changed: end.remains.nodes.length, ms });
      }
      if (end.kind === "failed") {
        emit({ event: "runEnded", outcome: "failed", changed: end.gone.length, ms, why: end.why });
      }
      return report(cli, flags, name, end);
    }
  }, { stop });
}

/**
 * Forgets this manager's record of a replaced cluster. The present members' latches still name that cluster, so its
 * hosts are still fenced if they are under `nodes:`.
 */
async function forgetReplaced(cli: Cli, flags: ForgetFlags, run: Composition): Promise<number> {
  const { clusterId } = flags;
  const hosts = hostsOfReplaced(run, clusterId).map(({ name, host }) => `${name} (${host})`).join(", ");
  say(cli, flags, [[
    `to delete: this management node's record of ${hosts}. Quorate will then neither check nor fence those hosts`,
  ]]);
  if (!flags.yes && !confirmed(cli, "forget those hosts", clusterId)) {
    return report(cli, flags, run.service.name, { kind: "declined" });
  }
  await forgetHosts(run, clusterId);
  if (!flags.quiet) print(cli, flags, [[["green", `the hosts of cluster ${clusterId} are forgotten`]]]);
  return EXIT.ok;
}

const remainsText = (service: string, { nodes, memory }: Remains): string =>
  [
    ...(nodes.length === 0
      ? []
      : [`the files latch, started and intent in /var/lib/quorate/${service} on ${nodes.join(", ")}`]),
    ...(memory ? ["this management node's memory of the cluster"] : []),
  ].join("; ") || "nothing";

function report(cli: Cli, flags: ForgetFlags, service: string, end: Forgotten): number {
  const id = flags.clusterId;
  const bad = (lines: readonly Line[], code: number): number => {
    say(cli, flags, lines);
    return code;
  };
  const good = (line: Line): number => {
    if (!flags.quiet) print(cli, flags, [line]);
    return EXIT.ok;
  };
  switch (end.kind) {
    case "forgotten":
      return good([
        ["green", `cluster ${id} is forgotten: `],
        `deleted: ${remainsText(service, end.remains)}`,
      ]);
    case "nothing": {
      const others = end.others.length === 0
        ? "no node has an identity record"
        : `the nodes' identity records are of ${end.others.join(", ")}`;
      return good([`there is no record of cluster ${id}: ${others}`]);
    }
    case "refused":
      return bad(
        [[["yellow", `${service}: nothing was deleted`]], ...refusalBlock(end.refusals)],
        EXIT.refused,
      );
    case "busy":
      return bad([errorLine(`another run is in progress (${end.holder}): try again`)], EXIT.failed);
    case "declined":
      return bad([["nothing was deleted"]], EXIT.failed);
    case "failed":
      return bad([
        [["red", `quorate: ${end.node}: `], end.why],
        [`the cluster's records were deleted on ${
          end.gone.join(", ") || "no node"
        }; run the same command again to continue`],
      ], EXIT.failed);
  }
}
