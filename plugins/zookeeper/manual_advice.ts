/**
 * Shared wording for the manual instructions in several refusals and notes.
 *
 * @module
 */
import { type AdviceText, advise, CHANGING_MEMBERS } from "quorate";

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
export const inShell = (command: string): AdviceText =>
  advise(
    { start: "ZooKeeper's shell", on: "a member" },
    ",",
    { shell: "addauth", with: "the credentials from options.auth or /var/lib/quorate/SERVICE/super" },
    "and",
    { shell: command },
  );

export const CHANGE_BY_HAND: AdviceText = advise(
  { note: "the members of this ensemble have to be changed by hand" },
  CHANGING_MEMBERS,
);

/** Advice for a SASL user that may not change the members. */
export const giveRights = (): AdviceText =>
  advise(
    { set: "superUser to the name of that user", in: "zoo.cfg", which: "needs a restart" },
    "alternatively",
    { add: ["`digest super:PASSWORD`, for a super user (superDigest),", "a file"], on: "each host" },
    "then",
    { set: "options.auth to the path of that file" },
  );
