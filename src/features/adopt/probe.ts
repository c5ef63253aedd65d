/**
 * Probes hosts that are in no config yet.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { Fleet, Reply, Trouble } from "../../model/io/fleet.ts";
import type { RecordedMember } from "../../model/facts/node.ts";
import { timeoutText } from "../../node/parse.ts";
import { checkTimeoutMs, type ProbeOf, probeScript } from "../../node/check.ts";
import { readDocument } from "../../node/document.ts";
import type { SetupObstacle } from "../../playbook/contract/adopt.ts";
import type { Asks } from "../../playbook/contract/plugin.ts";
import type { SshTarget } from "../../ssh/config/settings.ts";
import { ASK_LATCHES } from "./latched_peers.ts";

/** The SSH login that `--from` specifies. ssh_config supplies the rest. */
export interface SshLogin {
  readonly user: string | undefined;
  readonly become: "sudo" | undefined;
}

/** The destination of an SSH connection. */
export interface SshDestination {
  readonly host: string;
  readonly user: string | undefined;
  readonly port: number | undefined;
}

/** A host with the answers of one probe, or with the reason why there are none. */
export interface ProbedHost {
  /** The host's name in messages. */
  readonly name: string;
  readonly place: SshDestination;
  readonly asks: Asks | undefined;
  readonly trouble: Trouble | undefined;
  /** The host's entry in the member list, once that is known. */
  readonly member?: RecordedMember;
  /** SSH reaches the host, but the service does not run there. */
  readonly isStopped?: true;
  /** The host's current address, if it no longer has its member's address. */
  readonly newAddress?: string;
  /** Other addresses under which a member list or a setting names this host. */
  readonly aliases?: readonly string[];
}

/** A host with the answers of several probes, by plugin. */
export interface Probed extends Pick<ProbedHost, "name" | "place" | "trouble"> {
  readonly answers: ReadonlyMap<string, Asks>;
}

/**
 * Wraps a plugin's probe so that it attributes a unit to a process only if that unit is proven to be the service's.
 * This also covers custom plugins.
 */
const provingUnits = ({ name, probe }: ProbeOf): ProbeOf => ({
  name,
  probe: `quorate_processes() {\n\tsystemd_proven_processes "$1"\n}\n${probe}\nsystemd_describe_unitless`,
});

const withLatches = ({ name, probe }: ProbeOf): ProbeOf => ({ name, probe: `${ASK_LATCHES}\n${probe}` });

/** Probes hosts in parallel. An incomplete answer is reported as `trouble`. */
export async function probeHosts(
  open: (targets: readonly SshTarget[]) => Fleet,
  probes: readonly ProbeOf[],
  { user, become }: SshLogin,
  hosts: readonly Pick<ProbedHost, "name" | "place">[],
): Promise<readonly Probed[]> {
  if (hosts.length === 0) return [];
  const fleet = open(hosts.map(({ name, place }) => {
    const loginUser = place.user ?? user;
    const ssh = {
      ...(loginUser === undefined ? {} : { user: loginUser }),
      ...(place.port === undefined ? {} : { port: place.port }),
      ...(become === undefined ? {} : { become }),
    };
    return { name, host: place.host, ssh };
  }));
  try {
    return await Promise.all(hosts.map(async ({ name, place }): Promise<Probed> => {
      const reply = await fleet.run(name, probeScript(probes.map(withLatches).map(provingUnits)), {
        timeoutMs: checkTimeoutMs,
      });
      const answers = reply.kind === "exited" ? readDocument(reply.stdout)?.services : undefined;
      return answers === undefined
        ? { name, place, answers: new Map(), trouble: troubleOf(reply) }
        : { name, place, answers, trouble: undefined };
    }));
  } finally {
    await fleet.close();
  }
}

/** Whether the login is not root, and so cannot inspect another user's process. */
export const needsRoot = ({ answers }: Probed): boolean =>
  [...answers.values()].some(({ uid }) => uid?.code === 0 && uid.out.trim() !== "0");

/** The host with the answers of one plugin's probe. */
export const hostForPlugin = (plugin: string, { answers, ...host }: Probed): ProbedHost => ({
  ...host,
  asks: answers.get(plugin),
});

function troubleOf(reply: Reply): Trouble {
  if (reply.kind === "unreachable") return reply.trouble;
  return {
    code: "unreachable",
    detail: reply.kind === "timedOut"
      ? timeoutText(checkTimeoutMs)
      : "the reply to the host check was incomplete",
    unblock: "check the load on the host, and any output of its login shell",
  };
}

export const notSeen = ({ name, trouble }: Pick<ProbedHost, "name" | "trouble">): readonly SetupObstacle[] =>
  trouble === undefined ? [] : [{
    kind: "stop",
    comesFirst: true,
    evidence: `${name} cannot be checked: ${trouble.detail}`,
    unblock: advise({ restoreAccess: trouble }),
  }];
