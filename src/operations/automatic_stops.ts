/**
 * Finds the jobs on a host that reboot it or restart a member on their own. They run at the same time on all hosts, and know
 * nothing of a quorum.
 *
 * @module
 */
import type { Fleet } from "../model/fleet.ts";
import { quote } from "../playbook/render.ts";
import shell from "./host.sh" with { type: "text" };

interface AutomaticStop {
  readonly code: "automaticReboot" | "automaticRestart";
  readonly detail: string;
  readonly unblock: string;
}

const INSTEAD = "and use `quorate reboot --if-needed` or `policy.reboot` instead";

const reboots = (job: string, setting: string): AutomaticStop => ({
  code: "automaticReboot",
  detail:
    `${job} reboots this host automatically, and may reboot the hosts of other members at the same time`,
  unblock: `set ${setting}, ${INSTEAD}`,
});

export async function automaticStops(
  fleet: Fleet,
  node: string,
  units: readonly string[],
): Promise<readonly AutomaticStop[]> {
  const script = `${shell}\nhost_automatic_stops ${units.map(quote).join(" ")}\n`;
  const reply = await fleet.run(node, script, { timeoutMs: 10_000 });
  const lines = reply.kind === "exited" ? new TextDecoder().decode(reply.stdout).split("\n") : [];
  return lines.flatMap((line): readonly AutomaticStop[] => {
    const [job = "", unit = ""] = line.split(" ");
    switch (job) {
      case "unattended-upgrades":
        return [reboots(job, '`Unattended-Upgrade::Automatic-Reboot "false";` in /etc/apt/apt.conf.d')];
      case "dnf-automatic":
        return [reboots(job, "`reboot = never` in /etc/dnf/automatic.conf")];
      case "needrestart":
        return [{
          code: "automaticRestart",
          detail:
            `needrestart restarts ${unit} after updates, and may restart other members at the same time`,
          unblock:
            `add \`$nrconf{override_rc}{qr(^${unit})} = 0;\` to /etc/needrestart/conf.d/quorate.conf, ` +
            "and use `quorate restart` instead",
        }];
      default:
        return [];
    }
  });
}
