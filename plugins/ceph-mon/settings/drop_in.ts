/**
 * Reads the drop-in that a join has written (joiner.sh), and reports the options that a running monitor gets from it. The
 * drop-in outlasts the reason for its values, and an operator who edits ceph.conf or the config database does not see it.
 *
 * @module
 */
import { type Asks, type GivenSettings, type Notice, outputOf, type Settings } from "quorate";
import { SOURCES } from "./running.ts";

/** A flag in the drop-in, such as `--default-mon-lease=30`. */
const WRITTEN_FLAG = /--(default-)?([-a-z]+)=(\S+)/g;

interface WrittenFlag {
  readonly name: string;
  readonly value: string;
  /** It has the lowest precedence. Any other flag overrides ceph.conf and the config database. */
  readonly isDefault: boolean;
}

const flagsIn = (text: string): readonly WrittenFlag[] =>
  [...text.matchAll(WRITTEN_FLAG)].map(([, prefix, name = "", value = ""]) => ({
    name: name.replaceAll("-", "_"),
    value,
    isDefault: prefix !== undefined,
  }));

/** The options that these flags set. */
export const writtenSettingsIn = (text: string): Settings =>
  Object.fromEntries(flagsIn(text).map(({ name, value }) => [name, value]));

/** The notices about the flags of the drop-in that decide a value of the running monitor `id`. */
export function dropInNotices(asks: Asks, running: GivenSettings | undefined, id: string): readonly Notice[] {
  const file = `/etc/systemd/system/ceph-mon@${id}.service.d/zz-quorate-settings.conf`;
  const deciding = flagsIn(outputOf(asks.written) ?? "").filter(({ name, isDefault }) => {
    const levels = isDefault ? [SOURCES.default] : [SOURCES.env, SOURCES.cmdline];
    return levels.includes(running?.[name]?.source);
  });
  return [...Map.groupBy(deciding, ({ isDefault }) => isDefault)].map(([isDefault, flags]) => {
    const options = flags.map(({ name, value }) => `${name}=${value}`).join(", ");
    const consequence = isDefault
      ? "Deleting an option from ceph.conf or the config database does not reset it there"
      : "That overrides ceph.conf and the config database";
    return {
      code: "setting",
      certainty: "proven",
      text: `the monitor gets ${options} from ${file}, which Quorate wrote for its join. ${consequence}. ` +
        "Once ceph.conf or the database has the values that you want, delete that file, and run `systemctl daemon-reload`",
      effect: { does: "restarts" },
      ...isDefault && { minor: true },
    };
  });
}
