/**
 * Writes the config of `quorate init --unattended` and the files that it needs, and says what comes next.
 *
 * @module
 */
import { resolve } from "node:path";
import type { Config } from "../../config/config.ts";
import { quote } from "../../playbook/dsl/render.ts";
import { hang, type Line } from "../../report/lines.ts";
import { crontabLine } from "../../features/schedule/cron.ts";
import { createFolders } from "../../features/schedule/missing_folders.ts";
import { messageOf } from "../../state/state_error.ts";
import { EXIT, Exit, stateDir } from "../cli.ts";
import { configFlag, writeNew } from "../commands/init.ts";
import { scheduleOf } from "../schedule_files.ts";
import type { Interview } from "./interview.ts";
import type { NewKey } from "./questions.ts";

/**
 * Writes the key and the config, and returns notes for the operator. Only the owner can read the key. The same applies
 * to a config that contains the URL of a webhook.
 */
export async function writeFiles(interview: Interview, key: NewKey | undefined): Promise<readonly Line[]> {
  const { cli, flags, file } = interview;
  const { config, text } = interview.config();
  // Write the key first, so that no config ever refers to a key that was not saved.
  if (key !== undefined) await writeNew(cli, key.path, key.text);
  try {
    const notes = await createFolders([config], stateDir(cli, flags)).catch((error) => {
      throw new Exit(EXIT.failed, `cannot create a folder, so no config was written: ${messageOf(error)}`);
    });
    await writeNew(cli, file, text);
    return notes.flatMap((note) => hang("  note    ", note, "yellow"));
  } catch (error) {
    if (key !== undefined) await Deno.remove(key.path);
    throw error;
  }
}

/** Where the secrets are, and how to keep them. */
export const secretLines = ({ alerts, services }: Config, key: NewKey | undefined): readonly Line[] => [
  ...key === undefined ? [] : hang(
    "  key     ",
    `${key.path} is the private key, without which the backup copies cannot be restored.\nStore it away from this machine now, ` +
      `for example in your password manager.\n${
        services[0]?.policy.drill === undefined
          ? "After the drill, delete it here"
          : "Scheduled drills also need it here"
      }`,
    "yellow",
  ),
  ...alerts?.webhook === undefined ? [] : hang(
    "  secret  ",
    "the config contains the URL of the webhook: keep the file out of version control",
    "yellow",
  ),
];

/** The remaining steps of the README's "Get started", and a drill of the new protections. */
export function nextCommands(interview: Interview, key: NewKey | undefined): readonly Line[] {
  const { cli, flags, file, choices } = interview;
  const isEncrypted = choices.encryptTo !== undefined && choices.drill?.identity === undefined;
  const commands = [
    "apply",
    `drill${isEncrypted ? ` --identity ${key === undefined ? "PRIVATE_KEY_FILE" : quote(key.path)}` : ""}`,
  ];
  const cache = cli.env["QUORATE_CACHE"];
  const settings = {
    config: file === "-" ? "FILE" : resolve(cli.cwd, file),
    state: stateDir(cli, flags),
    everyMs: 60_000,
    ...cache && { cache },
  };
  return [
    [`review the config and \`quorate plan${configFlag(cli, file)}\`, then run:`],
    ...commands.map((command) => [`  quorate ${command}${configFlag(cli, file)}`]),
    ["to repeat `apply` every minute, add this line with `crontab -e`:"],
    [`  ${crontabLine(scheduleOf(settings, [interview.config().config]))}`],
  ];
}
