/**
 * Notes for an operator who adopts an ensemble: the limits of the config that manages it.
 *
 * @module
 */
import { CHANGING_MEMBERS, type SetupProblem, type Wishes } from "quorate";
import { WORDS } from "../manual_advice.ts";
import { SAMPLE } from "../settings/drift.ts";
import {
  type FoundServer,
  hasDynamicList,
  hasOwnWildcard,
  needsLogin,
  onlyByTls,
  ownLogDir,
} from "./server.ts";
import { isTrue } from "../check/member_list.ts";
import { FORCE_SNAPSHOTS, FORCED_SNAPSHOTS_HARM } from "../settings/forced_snapshots.ts";

const OPTIONAL = { actionable: false } as const;
const RESTARTS = { effect: { does: "restarts" } } as const;

interface NamedServer {
  readonly name: string;
  readonly zk: FoundServer;
}

/** Collects notes about the servers of an ensemble. */
class Notes {
  readonly all: SetupProblem[] = [];

  constructor(readonly servers: readonly NamedServer[]) {}

  /** The hosts whose servers match, such as "n1, n2". */
  namesWhere(matches: (zk: FoundServer) => boolean): string {
    return this.servers.filter(({ zk }) => matches(zk)).map(({ name }) => name).join(", ");
  }

  add(
    evidence: string,
    unblock: string,
    more?: Partial<Omit<SetupProblem, "kind">> & { readonly kind?: "readOnly" },
  ): void {
    this.all.push({ kind: "note", evidence, unblock, ...more });
  }

  /** Adds one note about all matching servers, if there are any. */
  addWhere(
    matches: (zk: FoundServer) => boolean,
    evidence: (names: string) => string,
    unblock: string,
    more?: Partial<Omit<SetupProblem, "kind">> & { readonly kind?: "readOnly" },
  ): void {
    const names = this.namesWhere(matches);
    if (names !== "") this.add(evidence(names), unblock, more);
  }
}

/** `name` is the proposed name of the ensemble, if it has none yet. */
export function notesOf(
  hosts: readonly { readonly name: string; readonly zk: FoundServer | undefined }[],
  name: string | undefined,
  wishes: Wishes,
): readonly SetupProblem[] {
  const notes = new Notes(hosts.flatMap(({ name, zk }) => zk === undefined ? [] : [{ name, zk }]));
  noteNameAndUnit(notes, name);
  noteServerList(notes, name, wishes);
  noteMissingRights(notes, wishes);
  noteSettings(notes);
  noteObservers(notes);
  return notes.all;
}

function noteNameAndUnit(notes: Notes, name: string | undefined): void {
  if (name !== undefined) {
    notes.add(
      `the first apply names the ensemble in the znode /quorate. Server ids up to ${
        name.split(" ")[1]
      } are then never used again`,
      "if a former server had a higher id, first put that id at the end of `ensemble`",
    );
  }
  notes.addWhere(
    (zk) => zk.script !== undefined,
    (names) =>
      `an init script starts ZooKeeper on ${names}. Quorate cannot test new settings there before a restart, and may not see why a ` +
      "start has failed",
    "to lift these limits, replace the script with a systemd unit, as docs/zookeeper.md says",
    OPTIONAL,
  );
}

function noteServerList(notes: Notes, name: string | undefined, wishes: Wishes): void {
  const wildcards = notes.namesWhere(hasOwnWildcard);
  const withStaticList = notes.namesWhere((zk) => !hasDynamicList(zk));
  if (withStaticList !== "") {
    notes.add(
      `the list of servers is in the config files of ${withStaticList} (reconfigEnabled is not true). Quorate ` +
        "changes the list in those files, and restarts the servers one at a time",
      wildcards === ""
        ? "to change members without restarts, set reconfigEnabled=true, which needs a restart. Then run init again"
        : `leave reconfigEnabled off while ${wildcards} use a wildcard address in their own server.N lines. ` +
          "Otherwise ZooKeeper would give that address to all servers as the address of the leader",
      { ...OPTIONAL, ...wildcards === "" && RESTARTS },
    );
    if (wishes.auth === undefined && name !== undefined && !notes.servers.some(({ zk }) => needsLogin(zk))) {
      notes.add(
        "without the auth option, every client may write to /quorate, from which the list of servers goes into each zoo.cfg",
        "before the first apply, put `digest NAME:PASSWORD`, with a new name and password, into a file that only root can read, " +
          "on every member. Pass it with --option auth=/PATH",
      );
    }
  }
  if (withStaticList === "" && wildcards !== "") {
    notes.add(
      `the server.N line of ${wildcards} has a wildcard address. A dynamic ensemble has one list for all servers, so Quorate ` +
        "replaces each wildcard with the node's address before changing the members",
      "if a node's host name resolves to 127.0.1.1 on the node itself, set that node's `address` in the config to its IP address",
    );
  }
}

function noteMissingRights(notes: Notes, wishes: Wishes): void {
  const chownFor = ({ user = "USER", config }: FoundServer): string =>
    `chown ${user} ${config.replace(/\/[^/]*$/, "")}`;
  const closed = notes.servers.filter(({ zk }) => hasDynamicList(zk) && zk.readOnlyFolder);
  for (const [command, same] of Map.groupBy(closed, ({ zk }) => chownFor(zk))) {
    const readOnly = same.map(({ name }) => name).join(", ");
    notes.add(
      `the user that runs ZooKeeper cannot write to the folder of zoo.cfg on ${readOnly}. ZooKeeper stores its list of servers ` +
        "there, so Quorate cannot repair these servers or change the members",
      `run \`${command}\` on ${readOnly}`,
    );
  }
  notes.addWhere(
    (zk) => !/(^|,)\s*(\*|hash)\s*(,|$)/.test(zk.words ?? ""),
    (names) =>
      `the four-letter command 'hash' is not allowed on ${names}, so Quorate compares only the number of znodes between the ` +
      "servers, not their contents",
    `to compare digests, add hash to ${WORDS} under options.settings; an apply then changes that setting on one server at a time`,
    OPTIONAL,
  );
  const mayReconfigure = notes.servers.every(({ zk }) => zk.session?.mayReconfigure === "yes");
  const skipsAcls = notes.servers.every(({ zk }) => zk.superUser === "anybody");
  const lacksRights = wishes.auth === undefined && notes.servers.every(({ zk }) => hasDynamicList(zk)) &&
    !mayReconfigure && !skipsAcls;
  if (lacksRights && notes.servers.some(({ zk }) => needsLogin(zk))) {
    notes.add(
      "Quorate's ZooKeeper user is not allowed to add or remove members. The first apply does not need this permission",
      "put `digest super:PASSWORD`, for a super user (superDigest), into a file on each host, and set options.auth to its path. " +
        "Or set superUser to the name of Quorate's user in zoo.cfg, which needs a restart",
      RESTARTS,
    );
  } else if (lacksRights) {
    const superUser = notes.servers.some(({ zk }) => zk.superUser === "digest");
    const how = superUser
      ? "a super user may change the members, but Quorate cannot read that user's password"
      : "no user may change the members, because no server has a super user (superDigest)";
    const first = !superUser
      ? "give each server a superDigest in its unit, which needs a restart. Then "
      : "";
    notes.add(
      `Quorate cannot add or remove members until it has the necessary credentials: ${how}`,
      first +
        "put `digest super:PASSWORD` into a file that only root can read, on every current and future " +
        "member. Pass the file with --option auth=/PATH. The first apply works without this file",
      superUser ? {} : RESTARTS,
    );
  }
}

function noteSettings(notes: Notes): void {
  notes.addWhere(
    (zk) => zk.property("db.autocreate")?.toLowerCase() !== "false",
    (names) =>
      `db.autocreate=false is not set on ${names}. If such a server loses its disk and is then started outside its unit, the server ` +
      "could vote before it has the data",
    "to close this gap, set db.autocreate=false in zoo.cfg before the next restart",
    OPTIONAL,
  );
  notes.addWhere(
    (zk) => zk.list.some((line) => /^(group|weight)\./.test(line)),
    (names) =>
      `${names} counts votes by groups and weights. Quorate starts and repairs the servers of such an ensemble, but does not ` +
      "change its members",
    `if you need other members, change them by hand, then update \`members\` in this config. ${CHANGING_MEMBERS}`,
    OPTIONAL,
  );
  notes.addWhere(
    (zk) =>
      onlyByTls(zk) || needsLogin(zk) || isTrue(zk.settings.sslQuorum) ||
      isTrue(zk.settings["quorum.auth.enableSasl"]),
    (names) =>
      `TLS or SASL is in use on ${names}. Passwords and keys stay on the hosts: neither this config nor Quorate has them`,
    "before a node joins, copy the keys, the certificates and the JAAS file " +
      "to that node. Also copy any ssl.quorum.*.password lines into that node's zoo.cfg",
  );
  notes.addWhere(
    (zk) => ownLogDir(zk) !== undefined && zk.property("datadir.autocreate")?.toLowerCase() !== "false",
    (names) =>
      `datadir.autocreate=false is not set on ${names}. If ZooKeeper is started outside Quorate while the log disk is lost or ` +
      "unmounted, the server votes although it lacks the writes in its transaction log",
    "to close this gap, set datadir.autocreate=false in zoo.cfg before the next restart",
    OPTIONAL,
  );
  notes.addWhere(
    (zk) => !(Number.parseInt(zk.settings["autopurge.purgeInterval"] ?? "0") > 0),
    (names) => `autopurge is off on ${names}, so transaction logs and snapshots will fill the disk`,
    'unless a job runs zkCleanup.sh there, set autopurge.purgeInterval: "1" under options.settings after the first apply',
  );
  notes.addWhere(
    (zk) => isTrue(zk.property("forceSnapshotSync")),
    (names) => `Java runs with ${FORCE_SNAPSHOTS} on ${names}, ${FORCED_SNAPSHOTS_HARM}`,
    "restart no server by hand. After the first apply, `quorate status` shows the way out",
  );
  if (notes.namesWhere((zk) => zk.settings.tickTime === undefined) !== "") {
    notes.add(
      `tickTime is not set, so these servers use 3000; nodes that join would get ${SAMPLE.tickTime}`,
      "set tickTime in zoo.cfg on all servers, and under options.settings",
    );
  }
}

function noteObservers(notes: Notes): void {
  const lines = notes.servers.flatMap(({ zk }) => zk.list);
  const observers = new Set(lines.flatMap((line) => /^(server\.\d+)=.*:observer(;|$)/.exec(line)?.[1] ?? []));
  if (observers.size > 0) {
    notes.add(
      `Quorate does not manage observers, and leaves these observers unchanged: ${[...observers].join(", ")}`,
      (notes.servers.every(({ zk }) => hasDynamicList(zk)) ? "do" : CARRY_LIST) +
        " not put their hosts under nodes: Quorate would mistake them for servers that are joining as voters",
    );
  }
}

const CARRY_LIST =
  "after each change of the members, write the new list of servers into each observer's zoo.cfg, and restart the observers. With an outdated list they " +
  "may not find the leader. Do";
