/**
 * `quorate alert` sends a test alert.
 *
 * @module
 */
import { resolve } from "node:path";
import { type CommandWrapper, deliver, hostOf, placeOf } from "../../alerts/delivery.ts";
import { sendHeartbeat } from "../../alerts/heartbeat.ts";
import { testMessage } from "../../alerts/message.ts";
import { destinationOf, receiversOf } from "../../config/receivers.ts";
import { type Cli, EXIT, type GlobalFlags, print, say, stateDir, UsageError, warningLine } from "../cli.ts";
import { readConfigs, withBroken } from "../config.ts";
import { toggle } from "../flags.ts";
import { timerOf, underLimits } from "../installed_timer.ts";
import { command } from "../command.ts";

type AlertFlags = GlobalFlags & { readonly test: boolean };

export default command("alert", alert, {
  flags: {
    test: toggle(
      "Send a test alert to each receiver in the config, and request the heartbeat",
    ),
  },
});

async function alert(cli: Cli, flags: AlertFlags): Promise<number> {
  if (!flags.test) {
    throw new UsageError("a flag is required: `quorate alert --test` sends a test message");
  }
  const read = await readConfigs(cli, flags);
  if (read === undefined) return EXIT.config;
  const dir = stateDir(cli, flags);
  const named = read.configs.flatMap(({ alerts, services }) =>
    receiversOf(alerts).map((receiver) => ({ receiver, services }))
  );
  // Send only one test to each receiver, because the configs in a folder often name the same one.
  const receivers = Map.groupBy(named, ({ receiver }) => destinationOf(receiver));
  const heartbeats = new Map(
    read.configs.flatMap(({ alerts }) =>
      alerts?.heartbeat === undefined ? [] : [[alerts.heartbeat, alerts.timeoutMs]]
    ),
  );
  if (receivers.size + heartbeats.size === 0) {
    say(cli, flags, [warningLine(`${read.path} has no alerts: add a webhook or a command under alerts`)]);
    return EXIT.config;
  }
  await Deno.mkdir(dir, { recursive: true, mode: 0o700 }).catch(() => {});
  const commands = named.flatMap(({ receiver }) => receiver.command ? receiver.timeoutMs : []);
  const launch = commands.length === 0
    ? undefined
    : await launcher(cli, flags, read.path, Math.max(...commands));
  const sent = await Promise.all([...receivers.values()].flatMap((same) => {
    const names = same.flatMap(({ services }) => services.map((one) => one.name));
    return same.slice(0, 1).map(async ({ receiver }) => {
      const message = testMessage(names, Deno.hostname(), new Date().toISOString());
      return {
        place: placeOf(receiver),
        trouble: await deliver(receiver, message, dir, launch),
      };
    });
  }));
  for (const [url, timeoutMs] of heartbeats) {
    sent.push({
      place: `the heartbeat monitor at ${hostOf(url)}`,
      trouble: await sendHeartbeat(url, timeoutMs),
    });
  }
  for (const { place, trouble } of sent) {
    print(cli, flags, [
      trouble === undefined ? [["green", "sent    "], place] : [["red", "failed  "], trouble],
    ]);
  }
  return withBroken(read, sent.some((one) => one.trouble !== undefined) ? EXIT.failed : EXIT.ok);
}

/**
 * Runs an alert command under the timer's restrictions. A command that works in a shell can fail there, because the
 * timer may write to only a few folders.
 */
export async function launcher(
  cli: Cli,
  flags: GlobalFlags,
  config: string,
  timeoutMs: number,
): Promise<CommandWrapper | undefined> {
  if (timerOf(resolve(cli.cwd, config))?.kind !== "systemd") return undefined;
  const launch = Deno.uid() === 0 ? await underLimits(timeoutMs) : "only root can apply those restrictions";
  if (typeof launch !== "string") return launch;
  say(cli, flags, [[
    ["yellow", "quorate: "],
    `the alert command is tested without the restrictions that the scheduler's systemd unit sets: ${launch}`,
  ]]);
  return undefined;
}
