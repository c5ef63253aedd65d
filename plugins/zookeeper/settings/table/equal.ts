/**
 * The settings that must be equal on all servers.
 *
 * @module
 */
import { decoded, exactly, javaBoolean, type ZooKeeperRow } from "./row.ts";

const off = { kind: "equal", default: "false", type: javaBoolean } as const;
const MAX_BUFFER = String(0xfffff);

/** ZooKeeper's `tickTime` if zoo.cfg has none. */
export const DEFAULT_TICK_MS = "3000";

export const EQUAL_ROWS: readonly ZooKeeperRow[] = [
  // Data
  {
    names: ["extendedTypesEnabled"],
    ...off,
    why: "a leader without it deletes the znodes that have a TTL",
  },
  {
    names: ["emulate353TTLNodes"],
    ...off,
    why: "a leader without it deletes the znodes that got their TTL from ZooKeeper 3.5.3",
  },
  {
    names: ["-Dznode.container.maxNeverUsedIntervalMs"],
    kind: "equal",
    // The default is 0 before 3.10, and five minutes since.
    default: "",
    type: decoded("", 64),
    why: "the leader deletes unused container znodes after this time",
  },
  {
    names: ["-Djute.maxbuffer"],
    kind: "equal",
    default: MAX_BUFFER,
    type: decoded(MAX_BUFFER),
    traits: ["highest"],
    why: "a server with a lower limit cannot read a large znode that another server has accepted",
  },
  {
    names: ["jute.maxbuffer.extrasize"],
    kind: "equal",
    default: "",
    type: decoded(""),
    why: "a server with a lower limit cannot read a large transaction that another server has accepted",
  },
  {
    names: ["closeSessionTxn.enabled"],
    kind: "equal",
    default: "true",
    type: javaBoolean,
    why: "a server without it misreads the transactions with which the leader ends sessions",
  },
  {
    names: ["forceSync"],
    kind: "equal",
    default: "yes",
    type: exactly("no"),
    traits: ["highest"],
    why: "a server with `no` acknowledges writes that a power cut can lose",
  },
  {
    names: ["enforceQuota"],
    ...off,
    traits: ["highest"],
    why: "a leader without it accepts writes beyond a hard quota",
  },

  // The connections between servers
  {
    names: ["tickTime"],
    kind: "equal",
    default: DEFAULT_TICK_MS,
    type: "integer",
    traits: ["onlyInFile", "milliseconds", "highest"],
    why: "a server with a shorter tick abandons a working leader, and grants shorter sessions",
  },
  {
    names: ["initLimit", "syncLimit"],
    kind: "equal",
    default: "",
    type: "integer",
    traits: ["onlyInFile", "ticks", "highest"],
    why: "a leader with a lower limit drops followers that need the time",
  },
  {
    names: ["multiAddress.enabled"],
    ...off,
    why: "a server without it rejects a list in which a server has several addresses",
  },

  // Clients
  {
    names: ["minSessionTimeout", "maxSessionTimeout"],
    kind: "equal",
    default: "-1",
    type: "integer",
    traits: ["onlyInFile", "milliseconds", "highest"],
    why: "a server with a lower limit shortens sessions, so that clients lose their ephemeral znodes",
  },
  {
    names: ["localSessionsUpgradingEnabled"],
    ...off,
    traits: ["onlyInFile", "highest"],
    why: "with local sessions, a server without it rejects ephemeral znodes",
  },
  {
    names: ["skipACL"],
    kind: "equal",
    default: "no",
    type: exactly("yes"),
    why: "a server with it admits clients that the others reject",
  },
  {
    names: ["sessionRequireClientSASLAuth", "enforce.auth.enabled"],
    ...off,
    why: "a server without it serves clients that have not logged in",
  },
  {
    names: ["enforce.auth.schemes"],
    kind: "equal",
    default: "",
    type: "set",
    why: "a server with other schemes admits other clients",
  },
  {
    names: ["DigestAuthenticationProvider.digestAlg"],
    kind: "equal",
    default: "SHA1",
    // Java's names of algorithms ignore case, and SHA-1 has three.
    type: (text) => text.toUpperCase().replace(/^SHA(-1)?$/, "SHA1"),
    why: "with another algorithm, no password matches the stored ACLs",
  },
  {
    names: ["kerberos.removeHostFromPrincipal", "kerberos.removeRealmFromPrincipal"],
    kind: "equal",
    default: "false",
    type: exactly("true"),
    why: "it changes the names of clients, which then do not match the stored ACLs",
  },
  {
    names: ["security.auth_to_local"],
    kind: "equal",
    default: "DEFAULT",
    why: "it changes the names of clients, which then do not match the stored ACLs",
  },
];
