/**
 * etcd's alarms. While one is raised, all members refuse writes, and etcd never clears it automatically.
 *
 * Source: etcd's operations guide, "Space quota" and "Data corruption"; `server/etcdserver/apply` (`applierV3Capped`,
 * `applierV3Corrupt`). Changes of members go through all the same.
 *
 * @module
 */
import { advise, type HostNode, type Notice, renderCommand } from "quorate";
import { etcdctl } from "../etcdctl.ts";
import { type JsonObject, textsOf } from "./json.ts";
import { clientUrl, type EtcdOptions } from "../options.ts";

interface RaisedAlarm {
  readonly name: string;
  /** The member id in lower-case hex, or undefined if etcd does not name the member. */
  readonly member: string | undefined;
}

/** Parses the alarms among the errors of a status, such as `memberID:14139728114674954106 alarm:NOSPACE `. */
const raisedIn = (status: JsonObject | undefined): readonly RaisedAlarm[] =>
  textsOf(status?.errors).flatMap((error) => {
    const [, member, name] = /(?:memberID:(\d+)\s+)?alarm:([A-Z]+)/.exec(error) ?? [];
    return name === undefined ? [] : [{ name, member: member && BigInt(member).toString(16) }];
  });

/** The names of the alarms in a status. */
export const alarmsOf = (status: JsonObject | undefined): readonly string[] => [
  ...new Set(raisedIn(status).map(({ name }) => name)),
];

/** One notice for each alarm, with the commands that clear it. */
export function alarmNotices(
  status: JsonObject | undefined,
  node: HostNode,
  options: EtcdOptions,
  service: string,
): readonly Notice[] {
  const raised = raisedIn(status);
  const names = alarmsOf(status);
  // etcdctl clears all alarms at once, so diverged data must be repaired first.
  const isCorrupt = names.includes("CORRUPT");
  return names.map((name) => {
    const members = raised.flatMap((alarm) => alarm.name === name ? alarm.member ?? [] : []);
    const by = members.length === 0 ? "" : ` by member ${members.join(", ")}`;
    const meaning = name === "NOSPACE" ? "its database is full, so " : "";
    return {
      code: "alarm",
      certainty: "proven",
      text: `etcd refuses every write: ${meaning}the alarm ${name} is raised${by}`,
      alarm: { name, ...adviceFor(isCorrupt ? "CORRUPT" : name, node, options, service) },
    };
  });
}

/**
 * Shell text that runs `command` once for each member. The loop sets `$at` to the member's first client URL (column 5 of
 * `member list`), which directs the function of `defineCtl` to that member. `$at` is cleared afterwards.
 *
 * etcdctl's own `--cluster` fails with passwords ("invalid auth token"): it logs in at one member, and the others may not
 * know its token yet (seen on 3.5.30).
 */
function onEachMember(command: string): string {
  const listClientUrls = `ctl member list | awk -F ', ' '{ sub(/,.*/, "", $5); print $5 }'`;
  return `for at in $(${listClientUrls}); do ${command}; done; at=`;
}

/** Shell text that defines `ctl` for an operator: etcdctl with its credentials, for the URL in `$at`, or else for this node. */
function defineCtl(node: HostNode, options: EtcdOptions): string {
  const forNode = renderCommand(etcdctl(options, [clientUrl(node, options)]), () => "");
  // `--endpoints=URL` becomes `--endpoints=${at:-URL}`.
  const forAnyMember = forNode.replace(/(ETCDCTL_ENDPOINTS|--endpoints)=(\S+)/, "$1=${at:-$2}");
  // An operator's shell lacks Quorate's functions, so it sources the file of credentials itself.
  const standalone = forAnyMember.replace(
    /quorate_load_variables (.*?) ETCDCTL_ /,
    "set -a && . $1 && set +a ",
  );
  return `ctl() { ${standalone} "$@"; }`;
}

function adviceFor(
  name: string,
  node: HostNode,
  options: EtcdOptions,
  service: string,
): Pick<NonNullable<Notice["alarm"]>, "unblock" | "script"> {
  const ctl = defineCtl(node, options);
  switch (name) {
    case "NOSPACE": {
      const script = [
        ctl,
        `ctl compact "$(ctl endpoint status -w json | grep -o '"revision":[0-9]*' | cut -d : -f 2)"`,
        onEachMember("ctl defrag --command-timeout=5m || break"),
        `alarms=$(ctl alarm list) && ! echo "$alarms" | grep CORRUPT && ctl alarm disarm`,
      ].join("\n");
      const unblock = advise({
        if: "clients can do without the history of all keys",
        procedure: ["compact-history", `on ${node.name}, with`],
        lines: [ctl],
      });
      return { unblock, script };
    }
    case "CORRUPT":
      return {
        unblock: advise(
          {
            findOut: `which member's data differs, as root on ${node.name}`,
            lines: [ctl, onEachMember("ctl endpoint hashkv")],
          },
          {
            if: "a majority has the same hash",
            repair:
              `each member with a different hash, one at a time, with \`quorate rebuild ${service} NODE\`; then`,
            lines: ["ctl alarm disarm"],
          },
        ),
      };
    default:
      return {
        unblock: advise(
          { findCause: node.name },
          "and",
          { fix: "it" },
          "then",
          { disable: "the alarm", on: node.name, lines: [ctl, "ctl alarm disarm"] },
        ),
      };
  }
}
