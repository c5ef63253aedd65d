/**
 * `quorate recover` starts a new cluster from the newest disk of one that has lost its quorum.
 *
 * @module
 */
import { chooseRecovery } from "../../classify/no_quorum/recovery.ts";
import { backupsForPrompt } from "../../engine/recovery/newest_backup.ts";
import { recoveryChange } from "../../engine/recovery/recovery_proposal.ts";
import { recoveryObstacles } from "../../features/readiness/before_recovery.ts";
import { type Cli, EXIT, Exit, say, warningLine } from "../cli.ts";
import { missingFor } from "../../playbook/contract/missing_functions.ts";
import { command } from "../command.ts";
import { oneNode, theService } from "../flags.ts";
import { confirmAndRun, type Prepared, type RecoveryFlags, recoveryFlags } from "../recovery_confirmation.ts";

export default command("recover", recover, {
  flags: {
    ...recoveryFlags,
    from: { ...oneNode, brief: "Use the disk of this node [default: the node with the newest data]" },
  },
  positional: theService,
});

function recover(cli: Cli, flags: RecoveryFlags, name: string): Promise<number> {
  return confirmAndRun(cli, flags, name, async ({ service, target, outside }) => {
    const missing = missingFor("recover", service);
    if (missing !== undefined) {
      throw new Exit(EXIT.failed, `the plugin ${service.plugin} cannot recover a service: ${missing}`);
    }
    const stored = await backupsForPrompt({ service, target, outside });
    if (stored.storedBackups?.isComplete === false) {
      say(cli, flags, [
        warningLine(
          "not all backups can be listed, so one may be newer than the disks. `quorate snapshots` shows why",
        ),
      ]);
    }
    const how: Prepared["how"] = {
      obstacles: (seen, on) => recoveryObstacles({ service, target, outside }, "recover", seen, on),
      judge: (seen, surveyed, wishes) =>
        chooseRecovery({ target, service }, { ...seen, ...stored }, surveyed, wishes),
      change: (begins, token) => {
        if (begins.kind === "snapshot") throw new TypeError("Cannot recover from a snapshot");
        return recoveryChange(begins, token);
      },
    };
    return { how };
  });
}
