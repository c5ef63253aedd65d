/**
 * Shared wording for the manual instructions in several refusals and notes.
 *
 * @module
 */

/** The key of zoo.cfg that lists the allowed "four-letter words", ZooKeeper's admin commands. The default is only `srvr`. */
export const WORDS = "4lw.commands.whitelist";

export const allowsConf = (words: string | undefined): boolean =>
  (words ?? "").split(",").some((word) => ["conf", "*"].includes(word.trim()));

/** Merges comma-separated lists of commands, and adds `srvr` and `conf`. It drops none, because monitoring may use them. */
export function withConf(found: readonly (string | undefined)[]): string {
  const words = found.flatMap((list) => (list ?? "").split(",")).map((word) => word.trim());
  return words.includes("*")
    ? "*"
    : [...new Set([...words, "srvr", "conf"])].filter((w) => w !== "").join(",");
}

/** Advice to run a command such as `set /quorate …`, which needs a login because not everybody may write that znode. */
export const inShell = (command: string): string =>
  "open ZooKeeper's shell on a member, and enter `addauth` with the credentials from " +
  `options.auth or /var/lib/quorate/SERVICE/super. Then ${command}`;

const SET_SUPER_USER = "set superUser to the name of that user in zoo.cfg";
const USE_SUPER_DIGEST =
  "put `digest super:PASSWORD`, for a super user (superDigest), into a file on each host. Then set options.auth to the path of that file";

/** Advice for a SASL user that may not change the members. */
export const giveRights = (): string => `${SET_SUPER_USER}, which needs a restart. Or ${USE_SUPER_DIGEST}`;
