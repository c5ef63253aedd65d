/**
 * What a later repair or recovery needs of a host. `init --from` reports what is missing, so that it does not first show during
 * an outage.
 *
 * @module
 */
import type { Remark } from "quorate";
import { ONE_AT_A_TIME_BY_HAND } from "../restart_advice.ts";
import type { Found, Running } from "./discovery.ts";
import { needsMore } from "../settings/join_wrapper.ts";
import { configFileOf, isOn } from "../settings/sources.ts";

/** One note for each obstacle, with all hosts that have it. `withCredentials`: the config names a `ctlEnv`. */
export function repairNotes(hosts: readonly Running[], withCredentials: boolean): readonly Remark[] {
  const found = hosts.flatMap(({ name, etcd }) =>
    obstaclesOf(etcd, withCredentials).map((one) => ({ name, ...one }))
  );
  return [...Map.groupBy(found, ({ what, now }) => `${what}\n${now}`).values()].flatMap((same) =>
    same.slice(0, 1).map(({ what, now }): Remark => ({
      kind: "note",
      what: `${same.map((one) => one.name).join(", ")}: ${what}`,
      now,
    }))
  );
}

function obstaclesOf(etcd: Found, withCredentials: boolean): readonly Pick<Remark, "what" | "now">[] {
  const { settings, told, next, unit, envFile, foreign, lacks, cannotAmend } = etcd;
  const place = configFileOf(told) ?? `${unit} and the files that it reads`;
  const noRepair = "Quorate would not be able to repair a wiped or damaged member";
  const discovery = ["ETCD_DISCOVERY", "ETCD_DISCOVERY_SRV"].find((key) => next[key]);
  const hasGateway = isOn(settings.ETCD_ENABLE_GRPC_GATEWAY ?? "true");
  return [
    discovery !== undefined && {
      what:
        `${noRepair}, because etcd cannot join with an explicit member list while it uses discovery (${discovery})`,
      now:
        `remove that setting from ${place}. etcd uses the setting only at the first start of a cluster, so no restart is needed`,
    },
    foreign !== undefined && {
      what:
        `a wiped member would not be repaired while its data directory holds files that are not etcd's: ${foreign}`,
      now: `move them out of ${etcd.dataDir ?? "the data directory"}`,
    },
    cannotAmend !== undefined && (envFile === undefined || needsMore(told)) && {
      what: `${noRepair}, because ${unit} must be started once with different settings, and ${cannotAmend}`,
      now: `install what is missing, or let ${unit} read all settings from an environment file`,
    },
    !hasGateway && withCredentials && !isOn(settings.ETCD_CLIENT_CERT_AUTH) && {
      what:
        `on etcd 3.6 or later, ${noRepair}. With password authentication, a learner reports its status only over HTTP`,
      now: `remove enable-grpc-gateway from ${place}, and restart etcd, ${ONE_AT_A_TIME_BY_HAND}`,
    },
    lacks.length > 0 && {
      what: `\`quorate recover\` needs ${lacks.join(" and ")}, which the host does not have`,
      now: `install ${lacks.join(" and ")}`,
    },
  ].filter((one) => one !== false);
}
