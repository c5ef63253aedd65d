/**
 * Checks authentication between monitors: a key that they reject, and a node that would use a different
 * method.
 *
 * @module
 */
import {
  advise,
  type Asked,
  type HostNode,
  NEXT_RUN,
  NO_RESTART,
  type Notice,
  type Objection,
  type Observation,
  type Settings,
} from "quorate";
import { placeOf } from "../options.ts";
import { healthyNodes } from "./effective.ts";
import { namesWith } from "./table.ts";
import { itemsOf } from "./values.ts";
import { detailsOf } from "../details.ts";

/** The `ceph` program names errno 13 for a wrong key, and 95 if cephx is required and it has found no key. */
export const isLoginRefused = (asked: Asked | undefined): boolean =>
  asked !== undefined && asked.code !== 0 && /\[errno (13|95)\]/.test(asked.err);

/**
 * The command that writes the key. It avoids `ceph auth get -o FILE`, which would empty the file on a
 * failure.
 */
export const keyCommand = (dataDir: string): string =>
  `\`key=$(ceph auth get mon.) && echo "$key" >${dataDir}/keyring\``;

/** The monitors serve, but Quorate cannot send them a command from this monitor's host. */
export function keyNotice(id: string): Notice {
  const { dataDir } = placeOf(id);
  return {
    code: "tool",
    certainty: "probable",
    text:
      `the key in ${dataDir}/keyring is missing or not valid, for example after \`ceph auth rotate mon.\`. Write the current key ` +
      `into that file on the host of each monitor; no restart is needed. On this host, run: ${
        keyCommand(dataDir)
      }`,
  };
}

/** Monitors that only reject Quorate's key have lost nothing, so no recovery may stop them. */
export function onlyKeyRejected({ nodes }: Observation): Objection | undefined {
  const found = Object.values(nodes).find((facts) => detailsOf(facts).keyRejected !== undefined);
  const id = found?.view?.identity?.memberId;
  return found === undefined || id === undefined ? undefined : {
    rule: "S24",
    evidence:
      `the monitor on ${found.node} reports a quorum, but rejects the key that Quorate needs to verify the quorum`,
    unblock: advise(
      {
        note: `the key in ${
          placeOf(id).dataDir
        }/keyring on ${found.node} is missing or not valid, for example after \`ceph auth rotate mon.\``,
      },
      {
        write: ["the current key", "that file"],
        on: found.node,
        with: keyCommand(placeOf(id).dataDir),
      },
      "and",
      { likewise: "the host of each other monitor" },
      NO_RESTART,
    ),
    reason: { kind: "quorumUnknown", nodes: [found.node] },
    preconditions: [{ kind: "hostSetting", node: found.node, setting: "keyring" }],
  };
}

/**
 * A monitor that shares no authentication method or connection mode with the others never joins them, or rejects their clients.
 * `written` are its settings after the corrections of the join.
 */
export function otherAuth({ name }: HostNode, seen: Observation, written: Settings): Objection | undefined {
  const members = healthyNodes(seen).filter((facts) => facts.node !== name);
  for (const setting of namesWith("mustOverlap")) {
    const own = itemsOf(written[setting] ?? seen.nodes[name]?.settings?.[setting]);
    const other = members.find((facts) => {
      const methods = itemsOf(facts.settings?.[setting]);
      return own.length > 0 && methods.length > 0 && !methods.some((method) => own.includes(method));
    });
    if (other === undefined) continue;
    return {
      rule: "S22",
      evidence:
        `a monitor on ${name} would start with ${setting} = ${
          own.join(", ")
        }, but the monitor on ${other.node} ` +
        `runs with ${other.settings?.[setting]}`,
      unblock: advise(
        { use: `the same ${setting} as on ${other.node}`, in: "/etc/ceph/ceph.conf", on: name },
        NEXT_RUN,
      ),
      reason: { kind: "unsupported", what: "otherAuth", node: name, setting },
      preconditions: [{
        kind: "hostSetting",
        node: name,
        setting,
        value: other.settings?.[setting],
        file: "/etc/ceph/ceph.conf",
      }],
    };
  }
  return undefined;
}

/** A monitor that finds no file for the setting `keyring` turns cephx off, and then cannot log in to the others. */
export function lacksKeyring(
  { name }: HostNode,
  seen: Observation,
  written: Settings,
): Objection | undefined {
  const files = detailsOf(seen.nodes[name]).lostKeyring;
  const settings = { ...seen.nodes[name]?.settings, ...written };
  const usesCephx = itemsOf(settings["auth_cluster_required"]).includes("cephx");
  if (files === undefined || !usesCephx) return undefined;
  return {
    rule: "S22",
    evidence: `ceph.conf on ${name} sets keyring = ${files} for the monitor, but there is no such file`,
    unblock: advise(
      { set: "that keyring only in the section [client] of /etc/ceph/ceph.conf", on: name },
      "or",
      { give: [name, "a copy of a member's file"] },
    ),
    reason: { kind: "unsupported", what: "lostKeyring", node: name },
    preconditions: [{ kind: "hostSetting", node: name, setting: "keyring", file: "/etc/ceph/ceph.conf" }],
  };
}
