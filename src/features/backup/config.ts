/**
 * The schemas of `policy.backup` and `policy.defrag`, and their checks.
 *
 * @module
 */
import * as v from "valibot";
import {
  type BackupPolicy,
  type CopyTarget,
  RETENTION_DEFAULTS,
  undecidedTargets,
} from "../../model/policy/backup_policy.ts";
import { A_DURATION, durationText } from "../../model/text/duration.ts";
import type { PolicySection } from "../../config/format.ts";
import type { ServiceConfig } from "../../config/config.ts";
import { file, flag, integer, interval, path, setting, text } from "../../config/value_types.ts";
import { AS_WRITTEN } from "../../config/pasted_characters.ts";
import { isMap, keyProblems } from "../../config/unknown_keys.ts";
import type { ConfigFinding, Place } from "../../config/source_positions.ts";

const description = v.description;
const optional = v.exactOptional;

const HOST = String.raw`(?:[A-Za-z0-9_][A-Za-z0-9_.-]*|\[[0-9A-Fa-f:.]+\])(?::[0-9]{1,5})?`;
const SLASH = String.raw`/(?!\.\.?(?:/|$))`;
const FOLDER = String.raw`${AS_WRITTEN}(?:${SLASH}[^/\x00-\x1f\x7f]+)+/?`;
/** One part of the path of a URL. It is taken literally, so characters such as `%`, `?` and `#` would be ambiguous. */
const PATH = String.raw`(?:${SLASH}[A-Za-z0-9 _.=+@\u00a1-\uffff-]+)`;
const S3 = `s3://[a-z0-9][a-z0-9._-]+${PATH}*/?`;
const SSH = `ssh://(?:[A-Za-z0-9_][A-Za-z0-9_.-]*@)?${HOST}${PATH}+/?`;
const TARGET = "an absolute path, ssh://USER@HOST/PATH, s3://BUCKET/PREFIX, or a map with the key url";

/** The schema of a destination. Its error is more specific if only the path is invalid. */
const targetText = (expected: string, pattern: string) =>
  v.pipe(
    v.string(expected),
    v.regex(new RegExp(`^(?:${pattern})$`), ({ input }) => {
      if (/^(?:\/|\w+:\/\/).*(?:\/\/|\/\.\.?(?:\/|$))/.test(input)) return "a path without //, . and ..";
      return /^(?:ssh|s3):\/\/[^/]+\/.*[^\w /.=+@\u00a1-\uffff-]/.test(input)
        ? "a URL whose path has only letters, digits, spaces and _.=+@-, without percent-encoding"
        : expected;
    }),
  );

const bucketSchema = v.strictObject({
  url: targetText("s3://BUCKET or s3://BUCKET/PREFIX", S3),
  endpoint: optional(text("a URL such as https://s3.example.org:9000", new RegExp(`^https?://${HOST}/?$`))),
  region: optional(text("a region such as eu-central-1", /^[A-Za-z0-9_-]+$/)),
  pathStyle: optional(flag),
  ca: optional(file),
  credentialsFile: optional(file),
}, "a map of url, endpoint, region, pathStyle, ca and credentialsFile");

const recipientsSchema = v.pipe(
  v.array(text("an age public key, which starts with age1", /^age1[a-z0-9]{58,}$/)),
  v.minLength(1, "a list of at least one age public key, or none"),
);

const count = (doc: string, min: number, fallback: number) => setting(integer(min, 10_000), doc, fallback);
const BACKUP = "false, or a map with the keys dir, keep, every, verify, retain, copyTo and encryptTo";

const backupSchema = v.union([
  v.pipe(v.literal(false), description("false: no backups, and no snapshot before a change.")),
  v.pipe(
    v.strictObject({
      dir: setting(path, "A folder on the management node."),
      keep: setting(
        integer(1, 1_000_000),
        "How many pre-change snapshots to keep, and how many old data directories to keep on each node.",
        10,
      ),
      every: optional(v.pipe(
        v.union([interval("An interval.", 1_000), v.literal(false)], `${A_DURATION}, or false`),
        description(
          "Take, verify and copy a backup this often, such as `6h`. `false`: only on request. Default: one a day, which is neither verified nor copied.",
        ),
      )),
      verify: setting(flag, "Restore each backup on a follower as a test. Default: true."),
      retain: setting(
        v.strictObject({
          last: count("Keep this many of the newest backups.", 1, RETENTION_DEFAULTS.last),
          daily: count(
            "Also keep the newest backup of each day, for this many days.",
            0,
            RETENTION_DEFAULTS.daily,
          ),
          weekly: count(
            "Also keep the newest backup of each week, for this many weeks.",
            0,
            RETENTION_DEFAULTS.weekly,
          ),
        }, "a map with the keys last, daily and weekly"),
        "How many scheduled backups are kept, locally and at each copy destination.",
      ),
      copyTo: setting(
        v.array(
          v.union([targetText(TARGET, `${FOLDER}|${SSH}|${S3}`), bucketSchema], TARGET),
          "a list of directories, ssh:// URLs or s3:// URLs",
        ),
        "Where each backup is copied to: directories, `ssh://` and `s3://` URLs. An S3 destination can also be written as a map with the keys url, endpoint, region, pathStyle, ca and credentialsFile. Its region defaults to $AWS_REGION or us-east-1, pathStyle is true with an endpoint or a dot in the bucket's name, and ca is a PEM file with an additional CA.",
      ),
      encryptTo: optional(v.pipe(
        v.union(
          [recipientsSchema, v.literal("none")],
          "a list of age public keys, which start with age1, or none",
        ),
        description(
          "Encrypt the copies with age, for these recipients (age public keys), or `none`. Without this key, nothing is copied to `ssh://` or `s3://`.",
        ),
      )),
    }, BACKUP),
    description("Settings for scheduled backups, and for the snapshot before each membership change."),
  ),
], BACKUP);

/** Builds the backup policy from its YAML. `placed` resolves a path against the folder of the config. */
function backupOf(
  written: v.InferOutput<typeof backupSchema>,
  placed: (path: string) => string,
): BackupPolicy | false {
  if (written === false) return false;
  const { every, copyTo, encryptTo, ...unchanged } = written;
  const targets = copyTo?.map((entry) => {
    const target: CopyTarget = typeof entry === "string" ? { url: entry } : entry;
    const { url, ca, credentialsFile } = target;
    return {
      ...target,
      url: url.replace(/\/$/, ""),
      ...ca && { ca: placed(ca) },
      ...credentialsFile && { credentialsFile: placed(credentialsFile) },
    };
  });
  return {
    ...unchanged,
    ...every && { everyMs: every },
    ...every === false && { isUnscheduled: true },
    ...targets && { copyTo: targets },
    ...Array.isArray(encryptTo) && { encryptTo },
    ...encryptTo === "none" && { allowsUnencrypted: true },
  };
}

/**
 * Reports unknown and missing keys in the entries for S3 buckets, because `unknown_keys.ts` does not check the items of
 * lists.
 */
function* bucketProblems(written: unknown, place: Place): Generator<ConfigFinding> {
  const targets = isMap(written) ? written["copyTo"] : undefined;
  for (const [index, entry] of Array.isArray(targets) ? targets.entries() : []) {
    if (isMap(entry)) yield* keyProblems(bucketSchema, entry, [...place, "backup", "copyTo", index]);
  }
}

function* backupProblems({ plugin, policy }: ServiceConfig, place: Place): Generator<ConfigFinding> {
  const { everyMs, copyTo = [], encryptTo } = policy.backup || {};
  const warningAt = (keys: Place, message: string, hint: string): ConfigFinding => ({
    ...errorAt(keys, message, hint),
    severity: "warning",
  });
  const errorAt = (keys: Place, message: string, hint: string): ConfigFinding => (
    { place: [...place, ...keys], on: "key", said: { message, hint } }
  );
  if (everyMs !== undefined && plugin.backup === undefined) {
    yield errorAt(["backup", "every"], `the plugin ${plugin.name} does not support backups`, "remove every");
  }
  if (encryptTo !== undefined && copyTo.length === 0) {
    yield errorAt(
      ["backup", "encryptTo"],
      "only copies are encrypted, and no copies are configured",
      "add copyTo",
    );
  }
  if (new Set(copyTo.map(({ url }) => url)).size < copyTo.length) {
    yield errorAt(
      ["backup", "copyTo"],
      "copyTo has the same URL twice",
      "give each target its own path or prefix",
    );
  }
  const undecided = undecidedTargets(policy.backup || {}).map(({ url }) => url);
  if (undecided.length > 0) {
    yield warningAt(
      ["backup", "copyTo"],
      `nothing is copied to ${undecided.join(", ")}, because encryptTo is missing`,
      "add encryptTo: [age1…] with a public key from age-keygen, or encryptTo: none",
    );
  }
  if (everyMs === undefined && copyTo.length > 0) {
    yield warningAt(
      ["backup", "copyTo"],
      "every is not set to an interval, so copyTo applies only when you run `quorate backup`",
      "to copy backups regularly, add a key such as every: 6h",
    );
  }
  if (everyMs !== undefined && everyMs < 60_000) {
    yield warningAt(
      ["backup", "every"],
      `a backup every ${durationText(everyMs)} copies the whole database in almost every run`,
      "check the unit: an interval such as 1h or 6h is usual",
    );
  }
}

export const backupSection: PolicySection<v.InferOutput<typeof backupSchema>> = {
  key: "backup",
  schema: backupSchema,
  fallback: {},
  read: (written, placed) => ({ backup: backupOf(written, placed) }),
  keyProblems: bucketProblems,
  problems: backupProblems,
};
