/**
 * Reads the credentials for an S3 target, from a file or from the environment.
 *
 * @module
 */
import type { CopyTarget } from "../../model/policy/backup_policy.ts";
import { reasonOf } from "../../state/state_error.ts";

interface Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
}

/** A line `NAME=VALUE`. `profile` is undefined above the first `[PROFILE]`. */
interface Assignment {
  readonly profile: string | undefined;
  readonly name: string;
  readonly written: string;
  readonly line: number;
}

const PROFILE = /^\[\s*(?:profile\s+)?([^\]]*?)\s*\]/;
const ASSIGNMENT = /^(?:export\s+)?(AWS_(?:ACCESS_KEY_ID|SECRET_ACCESS_KEY|SESSION_TOKEN))\s*=\s*(.*)$/i;
/** A value, in quotes or without, and then at most a comment. */
const VALUE = /^(?:"([^"]*)"|'([^']*)'|([^\s"']*))(?:\s+[#;].*)?$/;

/** Reads a file that a target names. */
export const readTargetFile = (path: string): Promise<string> =>
  Deno.readTextFile(path.replace(/^~(?=\/)/, Deno.env.get("HOME") ?? "~")).catch((error) => {
    throw new Error(`cannot read ${path}: ${reasonOf(error, "read")}`);
  });

/** Throws if they are missing or ambiguous. No error quotes a value. */
export async function credentialsOf({ credentialsFile }: CopyTarget): Promise<Credentials> {
  const value = credentialsFile === undefined
    ? (name: string) => Deno.env.get(name)?.trim()
    : variablesIn(await readTargetFile(credentialsFile), credentialsFile);
  const accessKeyId = value("AWS_ACCESS_KEY_ID");
  const secretAccessKey = value("AWS_SECRET_ACCESS_KEY");
  const sessionToken = value("AWS_SESSION_TOKEN");
  // Reject invalid characters here, because the error about an invalid HTTP header would quote the secret.
  if (!accessKeyId || !secretAccessKey || /[^!-~]/.test(`${accessKeyId}${sessionToken ?? ""}`)) {
    const place = credentialsFile ?? "the environment, or in a credentialsFile";
    throw new Error(`no valid credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY in ${place}`);
  }
  return { accessKeyId, secretAccessKey, ...sessionToken && { sessionToken } };
}

/** Looks up the variables of the default profile, or of the only one. As in a shell, the last line of a name counts. */
function variablesIn(text: string, path: string): (name: string) => string | undefined {
  const all = [...assignmentsIn(text)];
  const profiles = Map.groupBy(all, ({ profile }) => profile);
  // A default profile without keys still shows that the other profiles are not meant.
  const hasDefault = /^\s*\[default\]/m.test(text);
  const chosen = profiles.get("default") ?? profiles.get(undefined) ?? (hasDefault ? [] : undefined);
  if (chosen === undefined && profiles.size > 1) {
    const found = [...profiles].map(([profile, [first]]) => `[${profile}] in line ${first?.line}`).join(", ");
    throw new Error(
      `${path} has keys for ${found}, but none for [default]: rename the right profile to [default]`,
    );
  }
  return (name) => {
    const last = (chosen ?? all).findLast((assignment) => assignment.name === name);
    if (last === undefined) return undefined;
    const value = VALUE.exec(last.written);
    if (value === null) {
      throw new Error(`${path}, line ${last.line}: the value of ${name} has a space or an unmatched quote`);
    }
    return value[1] ?? value[2] ?? value[3];
  };
}

function* assignmentsIn(text: string): Generator<Assignment> {
  let profile: string | undefined;
  for (const [index, line] of text.split(/\r\n?|\n/).map((one) => one.trim()).entries()) {
    profile = PROFILE.exec(line)?.[1] ?? profile;
    const [, name, written = ""] = ASSIGNMENT.exec(line) ?? [];
    if (name !== undefined) yield { profile, name: name.toUpperCase(), written, line: index + 1 };
  }
}
