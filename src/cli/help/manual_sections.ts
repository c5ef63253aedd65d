/**
 * The contents that the man page and docs/commands.md share.
 *
 * @module
 */
import { appFor, isName } from "../app.ts";
import { type HelpRow, partsOf } from "./layout.ts";

/** Every command, with the parts of its help. */
export async function allCommands(): Promise<
  readonly (ReturnType<typeof partsOf> & { readonly name: string })[]
> {
  const { root } = await appFor();
  const entries = "getAllEntries" in root ? root.getAllEntries() : [];
  return entries.flatMap(({ name: { original }, target }) =>
    isName(original) && "parameters" in target ? [{ name: original, ...partsOf(original, target) }] : []
  );
}

export const exits: readonly HelpRow[] = [
  ["0", "The members are as the config says."],
  ["1", "A step failed, or the state directory cannot be used. The next run continues."],
  [
    "2",
    "There are changes to make (only plan --detailed-exitcode and init --from), or audit has found an unprotected failure.",
  ],
  [
    "3",
    "A safety rule refused a change, or the hosts command found a host that cannot be managed. The output says why, and what to do.",
  ],
  ["4", "The quorum is lost. The output says which members are missing, and what to do."],
  [
    "5",
    "A change is not finished, waits for its time, or is left to another run that holds the lock of the service. The next run continues.",
  ],
  ["64", "The command line is wrong."],
  ["70", "Quorate has a defect."],
  [
    "78",
    "The config has an error, or the plan needs an archive that is missing or damaged. With a folder of configs, the exit codes 4, 3 and 1 take precedence over 78.",
  ],
];

export const variables: readonly HelpRow[] = [
  ["QUORATE_CONFIG", "The config, if there is no -c."],
  ["QUORATE_STATE", "The state directory, unless --state is given."],
  [
    "QUORATE_CACHE",
    "The folder where the executable unpacks itself. The folder needs 110 MB of space, must belong to you, and must not be writable by others.",
  ],
  ["QUORATE_SSH_PASSPHRASE", "The passphrase of encrypted key files, or the PIN of a PKCS#11 token."],
  ["SSH_AUTH_SOCK", "The socket of the SSH agent."],
  [
    "KRB5CCNAME",
    "The Kerberos tickets to log in with. Quorate also detects tickets in /tmp/krb5cc_UID. For any other place, set ssh.client: openssh.",
  ],
  [
    "LD_LIBRARY_PATH",
    "Programs that Quorate starts do not inherit it. If your own command needs it, set it in that command.",
  ],
  ["VISUAL, EDITOR", "The editor of quorate edit."],
  ["NO_COLOR", "Turns colours off."],
];

export const files: readonly HelpRow[] = [
  ["/etc/quorate/quorate.yaml", "The config."],
  ["/etc/quorate/conf.d", "A folder of configs, which is used if /etc/quorate/quorate.yaml does not exist."],
  [
    "/var/lib/quorate",
    "Root's state directory, with the journal, locks and snapshots. On a node, this folder stores the identity of the member.",
  ],
  ["~/.local/state/quorate", "The state directory of non-root users."],
  [
    "/var/cache/quorate, ~/.cache/quorate",
    "The unpacked executable. If these cannot be used, it is in /var/tmp/quorate-UID or /tmp/quorate-UID.",
  ],
];
