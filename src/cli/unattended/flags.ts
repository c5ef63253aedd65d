/**
 * The flags of `quorate init --unattended`. Each replaces a question.
 *
 * @module
 */
import { anyText } from "../flags.ts";

/** The answer that leaves a protection off. */
export const NONE = "none";

const textFlag = (placeholder: string, brief: string) => ({ ...anyText, placeholder, brief }) as const;
const listFlag = (placeholder: string, brief: string) =>
  ({ ...textFlag(placeholder, brief), variadic: true }) as const;

export const unattendedFlags = {
  spare: listFlag(
    "HOST",
    "A host that replaces a dead member, or none; HOST=ADDRESS also sets its address on the service's network",
  ),
  copyTo: listFlag(
    "TARGET",
    "Where backups are copied to: ssh://USER@HOST/PATH, s3://BUCKET/PREFIX, the path of a mounted share, or none",
  ),
  newKey: textFlag(
    "FILE",
    "Encrypt the backup copies with a new age key pair, and write the private key to FILE",
  ),
  encryptTo: listFlag("KEY", "Encrypt the backup copies for this age public key, or none"),
  alert: listFlag(
    "RECEIVER",
    "Where alerts go: the URL of a webhook, the absolute path of a program, or none",
  ),
  alertFormat: textFlag(
    "FORMAT",
    "The value of alerts.format [default: inferred from the URL, otherwise json]",
  ),
  routingKeyFile: textFlag("FILE", "For PagerDuty: the file that contains the integration key"),
  s3Credentials: textFlag(
    "FILE",
    "For S3: the file that contains AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY",
  ),
  s3Endpoint: textFlag("URL", "For S3: the server [default: AWS]"),
  s3Region: textFlag("REGION", "For S3: the region [default: us-east-1]"),
  backupEvery: textFlag("DURATION", "The interval of backups [default: 6h]"),
  drillEvery: textFlag("DURATION", "Run `quorate drill` this often [default: never]"),
  rebootWindow: textFlag(
    "WINDOW",
    "Reboot hosts after updates in a window such as 'Sun 02:00-05:00 Europe/Berlin' [default: never]",
  ),
  ca: textFlag(
    "FOLDER",
    "Renew the members' certificates with the CA and its key in FOLDER [default: never]",
  ),
  zone: listFlag("NODE=ZONE", "The zone of a node; give it for all nodes or for none"),
  metrics: textFlag(
    "FILE",
    "The file for node_exporter's textfile collector, or none [default: in its usual folder, if that exists]",
  ),
} as const;

export type FlagName = keyof typeof unattendedFlags;

export type UnattendedFlags = {
  readonly [K in FlagName]?: typeof unattendedFlags[K] extends { readonly variadic: true } ? readonly string[]
    : string;
};

/** The command-line spelling of a flag: `copyTo` becomes `--copy-to`. */
export const flagText = (name: string): string =>
  `--${name.replaceAll(/[A-Z]/g, (capital) => `-${capital.toLowerCase()}`)}`;

/** The values of a flag; undefined if it is not given. */
export function valuesOf(flags: UnattendedFlags, name: FlagName): readonly string[] | undefined {
  const values = [flags[name] ?? []].flat();
  return values.length === 0 ? undefined : [...new Set(values)];
}

/** The command-line spelling of the first of `names` that is given. */
export function firstGiven(
  flags: UnattendedFlags,
  names: readonly string[] = Object.keys(unattendedFlags),
): string | undefined {
  const given = new Map<string, string | readonly string[]>(Object.entries(flags));
  const name = names.find((flag) => [given.get(flag) ?? []].flat().length > 0);
  return name && flagText(name);
}

export const isBucket = (target: string): boolean => target.startsWith("s3://");

/** The alert format that a webhook's URL implies. Undefined for the default, plain JSON. */
export function formatOf(webhook: string): string | undefined {
  const { hostname = "", pathname = "" } = URL.parse(webhook) ?? {};
  if (hostname === "hooks.slack.com") return "slack";
  if (/^events\.(?:eu\.)?pagerduty\.com$/.test(hostname)) return "pagerduty";
  return pathname.endsWith("/api/v2/alerts") ? "alertmanager" : undefined;
}

/** The required flags that are not given. Their values have no default, and cannot be discovered. */
export function missingFlags(flags: UnattendedFlags): readonly FlagName[] {
  const { copyTo = [], alert = [], alertFormat, newKey } = flags;
  const needed: readonly (FlagName | false)[] = [
    "spare",
    "copyTo",
    copyTo.some(isBucket) && "s3Credentials",
    !copyTo.includes(NONE) && newKey === undefined && "encryptTo",
    "alert",
    alert.some((url) => (alertFormat ?? formatOf(url)) === "pagerduty") && "routingKeyFile",
  ];
  return needed.flatMap((name) => name && valuesOf(flags, name) === undefined ? [name] : []);
}
