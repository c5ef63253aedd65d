/**
 * Finds the jobs on a host that reboot it or restart a member on their own. They run at the same time on all hosts, and know
 * nothing of a quorum.
 *
 * @module
 */
import type { Fleet } from "../../model/io/fleet.ts";
import { shellFor } from "../../node/shell.ts";
import { quote } from "../../playbook/dsl/render.ts";
import shell from "./host.sh" with { type: "text" };

interface AutomaticStop {
  readonly code: "automaticReboot" | "automaticRestart" | "rebootPending" | "rebootUnknown";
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

const PENDING: AutomaticStop = {
  code: "rebootPending",
  detail: "an update requires a reboot of this host",
  unblock: "run `quorate reboot --if-needed`, or set `policy.reboot`",
};

const UNKNOWN: AutomaticStop = {
  code: "rebootUnknown",
  detail:
    "`policy.reboot` cannot tell whether this host needs a reboot, because it has no kernel in /boot and no needs-restarting",
  unblock: "let your update job create /run/reboot-required",
};

/** Like `askAutomaticStops`, for warnings. A host that does not answer gets no warning. */
export const automaticStops = async (
  ...args: Parameters<typeof askAutomaticStops>
): Promise<readonly AutomaticStop[]> => await askAutomaticStops(...args) ?? [];

/**
 * Asks a host for its automatic reboots and restarts, and whether an update requires a reboot. `hasPolicy`:
 * `policy.reboot` applies to the node. Undefined if the host does not answer.
 */
export async function askAutomaticStops(
  fleet: Fleet,
  node: string,
  units: readonly string[],
  hasPolicy: boolean,
): Promise<readonly AutomaticStop[] | undefined> {
  const script = `${shellFor("quorate_boot_id", "")}${shell}\nhost_automatic_stops ${
    units.map(quote).join(" ")
  }\necho needs-reboot "$(host_needs_reboot)"\n`;
  const reply = await fleet.run(node, script, { timeoutMs: 10_000 });
  if (reply.kind !== "exited") return undefined;
  const lines = new TextDecoder().decode(reply.stdout).split("\n");
  return lines.flatMap((line): readonly AutomaticStop[] => {
    const [job = "", value = ""] = line.split(" ");
    switch (job) {
      case "unattended-upgrades":
        return [reboots(job, '`Unattended-Upgrade::Automatic-Reboot "false";` in /etc/apt/apt.conf.d')];
      case "dnf-automatic":
        return [reboots(job, "`reboot = never` in /etc/dnf/automatic.conf")];
      case "kured":
        return [{
          code: "automaticReboot",
          detail: "kured reboots this host under its own lock, and may do so while another member is down",
          unblock: `keep kured's pods off the hosts of members, ${INSTEAD}`,
        }];
      case "needs-reboot":
        if (value === "yes") return [PENDING];
        return value === "unknown" && hasPolicy ? [UNKNOWN] : [];
      case "needrestart":
        return [{
          code: "automaticRestart",
          detail:
            `needrestart restarts ${value} after updates, and may restart other members at the same time`,
          unblock:
            `add \`$nrconf{override_rc}{qr(^${value})} = 0;\` to /etc/needrestart/conf.d/quorate.conf, ` +
            "and use `quorate restart` instead",
        }];
      default:
        return [];
    }
  });
}
