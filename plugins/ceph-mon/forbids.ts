/**
 * What Ceph's monitors do not allow (S22).
 *
 * @module
 */
import type { Change, HostNode, NodeFacts, Objection, Observation, Remedy } from "quorate";
import { onlyKeyRejected, otherAuth } from "./settings/cephx.ts";
import { ipOf, lacksAddress, outsideNetwork } from "./settings/public_network.ts";
import { type CephMonOptions, hostOf, monitorOn, placeOf } from "./options.ts";
import { tooOld, unverified } from "./versions/rules.ts";
import { mayNotStartSecond } from "./second_monitor.ts";
import { detailsOf } from "./details.ts";

/** `mon_data_avail_crit`: a monitor that runs goes on below this, and one that is started refuses (exit code 28). */
const LEAST_FREE = 0.05;

/** `options.ids` gives two nodes one name: each would take the other's monitor for its own. */
export function nameTwice(o: CephMonOptions, nodes: readonly HostNode[]): Objection | undefined {
  const same = nodes.map((n) => nodes.filter((other) => monitorOn(other, o) === monitorOn(n, o)))
    .find((found) => found.length > 1);
  if (same === undefined) return undefined;
  const names = same.map((n) => n.name);
  return {
    rule: "S22",
    evidence: `${names.join(" and ")} have monitors of the same name`,
    unblock:
      "correct `ids:` under `options:`: for a node that is not listed there, the monitor is named after the node",
    reason: { kind: "unsupported", what: "nameTwice", nodes: names },
  };
}

/** `options.ids` names a node that is not there, which is then looked at as if its monitor had another name. */
export function noSuchNode(o: CephMonOptions, nodes: readonly HostNode[]): Objection | undefined {
  const name = Object.keys(o.ids).find((id) => nodes.every((n) => n.name !== id));
  return name === undefined ? undefined : {
    rule: "S22",
    evidence: `\`ids:\` names ${name}, and there is no such node`,
    unblock: `correct ${name} in \`ids:\` under \`options:\`, or delete it there`,
    reason: { kind: "unsupported", what: "noSuchNode", node: name },
  };
}

/** Why this change must not be made now, or undefined. */
export function monitorForbids(
  change: Change,
  seen: Observation,
  o: CephMonOptions,
  nodes: readonly HostNode[],
): Objection | undefined {
  switch (change.case) {
    case "add":
    case "replace":
      return hasNoLocation(change.node, seen) ?? cannotJoin(change.node, seen, o, nodes) ??
        outsideNetwork(change.node, seen, o);
    case "recover":
    case "restore":
      return change.decided ? undefined : onlyKeyRejected(seen) ?? unverified(change.node, seen, o) ??
        hasBadConfig(change.node, seen) ?? lacksAddress(change.node, seen) ??
        outsideNetwork(change.node, seen, o);
    case "repairWiped":
      return cannotJoin(change.node, seen, o, nodes);
    case "repairCrashed": {
      // systemd has tried it, too: a monitor with another address than the config says may be well where it is.
      const unit = seen.nodes[change.node.name]?.unit;
      const fails = unit?.active === "failed" || (unit?.restarts ?? 0) > 0;
      return noRoom(change.node, seen) ?? (fails ? hasMoved(change.node, seen, o) : undefined);
    }
    case "upgrade":
      return noRoom(change.node, seen);
    case "restart":
      return mayNotStartSecond(change, seen);
    case "retire":
      return joinsNow(seen.nodes[change.node.name]);
    default:
      return undefined;
  }
}

const cannotJoin = (n: HostNode, seen: Observation, o: CephMonOptions, nodes: readonly HostNode[]) =>
  noSuchNode(o, nodes) ?? hasMoved(n, seen, o) ?? noRoom(n, seen) ?? tooOld(n, seen) ??
    hasBadConfig(n, seen) ?? otherAuth(n, seen) ?? holdsStrangers(n, seen, o);

/** No monitor starts with such a file. */
function hasBadConfig({ name }: HostNode, seen: Observation): Objection | undefined {
  const error = detailsOf(seen.nodes[name]).badConfig;
  return error === undefined ? undefined : {
    rule: "S22",
    evidence: `Ceph cannot read its config file on ${name}: ${error}`,
    unblock: `correct ceph.conf on ${name}; its last line needs a line break, too`,
    reason: { kind: "unsupported", what: "badConfig", node: name },
  };
}

/** Nobody knows what these files are, so no store is created beside them. */
function holdsStrangers(n: HostNode, seen: Observation, o: CephMonOptions): Objection | undefined {
  const files = detailsOf(seen.nodes[n.name]).strangers;
  return files === undefined ? undefined : {
    rule: "S22",
    evidence: `${placeOf(monitorOn(n, o)).dataDir} on ${n.name} holds files that are not Ceph's: ${files}`,
    unblock: "move them out of that directory; the next run continues",
    reason: { kind: "unsupported", what: "strangeFiles", node: n.name },
  };
}

/** Who is in the list keeps its location there, also if it is made anew. */
const hasNoLocation = ({ name }: HostNode, seen: Observation): Objection | undefined =>
  Object.values(seen.nodes).every((f) => detailsOf(f).stretched === undefined) ? undefined : {
    rule: "S22",
    evidence: "the storage cluster is in stretch mode, where a new monitor needs a location",
    unblock: `add the monitor on ${name} by hand, with its location; Quorate manages it from then on`,
    reason: { kind: "unsupported", what: "stretchMode", node: name },
  };

/** A monitor listens on the address that its map has for its name, and Ceph never changes that. */
function hasMoved(n: HostNode, seen: Observation, o: CephMonOptions): Objection | undefined {
  const id = monitorOn(n, o);
  const recorded = (seen.members.find((m) => m.id === id)?.peerUrls ?? []).flatMap((url) =>
    ipOf(hostOf(url) ?? "") ?? []
  );
  const [at] = recorded, said = ipOf(n.address);
  if (at === undefined || said === undefined || recorded.includes(said)) return undefined;
  const keep: Remedy = { do: "set", key: `nodes.${n.name}.address`, value: at };
  const leave: Remedy = { do: "removeMember", node: n.name };
  return {
    rule: "S22",
    evidence: `the monitor ${id} is recorded at ${at}, and the config has ${n.name} at ${said}`,
    unblock:
      `if ${n.name} still has ${at}, write \`address: ${at}\` for it under \`nodes:\`; if it has moved, remove ` +
      `${n.name} from \`members:\`, apply, and add it again`,
    remedies: seen.nodes[n.name]?.staleAddress === undefined ? [keep, leave] : [leave],
    reason: { kind: "unsupported", what: "addressMoved", node: n.name, member: id },
  };
}

function noRoom({ name }: HostNode, seen: Observation): Objection | undefined {
  const disk = seen.nodes[name]?.disk;
  if (disk === undefined || disk.freeBytes >= LEAST_FREE * disk.totalBytes) return undefined;
  return {
    rule: "S22",
    evidence:
      `less than 5 % of the disk with the data directory of ${name} is free, so a monitor cannot start there`,
    unblock: `free some space on ${name}; the next run continues`,
    reason: { kind: "diskFull", node: name },
  };
}

/** Another run has started it, and it is a member in a moment. */
const joinsNow = (f: NodeFacts | undefined): Objection | undefined =>
  f !== undefined && ["synchronizing", "electing"].includes(detailsOf(f).state ?? "")
    ? {
      rule: "S8",
      evidence: `the monitor on ${f.node} is joining`,
      unblock: "nothing to do: the next run checks again",
      reason: { kind: "notServing", node: f.node },
      passes: true,
    }
    : undefined;
