/**
 * The definition of a secret, for the manager and for the nodes. Each pattern is in lower case, is matched without regard to case,
 * and is valid in JavaScript, `sed -E` and awk.
 *
 * There are two degrees. A name that ends in one of the words is a secret everywhere. A name that only contains one may be a
 * secret: its value is hidden where Quorate copies settings that it does not know, as in a diagnosis or in `init --from`.
 *
 * @module
 */

export const HIDDEN_VALUE = "(secret)";

/** Words that mark a secret, both in names and in running text. */
export const SECRET_WORD =
  "passwd|password|passphrase|passcode|secret|token|digest|api[_-]?key|credentials?|license|jaas[._]config|user[._]info";
/**
 * Short words that mark a secret. They also occur in sentences and inside other words, so they count only as the whole
 * last part of a name.
 */
export const SHORT_WORD = "key|pass|pwd?|pin|salt";
/** In JAAS, the value of `user_NAME` is that user's password. */
export const JAAS_USER = "user_[a-z0-9_.@-]+";

/** Matches the end of a setting's name if the setting is a secret. */
export const SECRET_KEY = `(${SECRET_WORD}|(^|[._/-])(${SHORT_WORD})|(^|/)${JAAS_USER})`;
/** Matches the name of a secret inside a value, such as a command-line flag or a JAAS option. */
export const INNER_KEY = `(${SECRET_WORD}|[._](${SHORT_WORD})| ${JAAS_USER})`;
/** A value that contains an assignment of a secret, or a URL with a login. */
export const SECRET_VALUE = `${INNER_KEY} *=|://[^/ ]*@`;

/** A name whose value may be a secret. */
export const SUSPECT_NAME = `${SECRET_WORD}|pass([^a-z]|$)|pwd|salt|(${SECRET_KEY}|key|jaas|(^|[._-])auth)$`;
/** A name for the location, algorithm or lifetime of a secret, rather than for the secret itself. */
export const ABOUT_SECRET = "(path|file|dir|location|ttl|timeout|alg(orithm)?|[._]ms)$";
export const SWITCH = "^(true|false|0|1|none|required|requested|need|want)$";
/**
 * A value that is clearly a path: it has a well-known first directory, or an extension. A leading slash is not enough,
 * because one in 64 base64 secrets has one too.
 */
export const USUAL_PATH = "^/(etc|var|usr|opt|srv|run|home|root|mnt|data|tmp|lib)/|^/[a-z0-9_./-]+[.][a-z]+$";

function matcher(pattern: string): (text: string) => boolean {
  const expression = new RegExp(pattern, "i");
  return (text) => expression.test(text);
}

export const isSecretName = matcher(`${SECRET_KEY}$`);
export const isSuspectName = matcher(SUSPECT_NAME);
export const isUsualPath = matcher(USUAL_PATH);
const containsSecret = matcher(SECRET_VALUE);
const isAboutSecret = matcher(ABOUT_SECRET);
const isSwitch = matcher(SWITCH);

export const isSecret = (key: string, value = ""): boolean =>
  value === HIDDEN_VALUE || isSecretName(key) || containsSecret(value);

/** Stands for a secret in a record. Its 16-bit checksum is enough to show a change, and too little to identify the secret. */
export const withChecksum = (secret: string): string =>
  HIDDEN_VALUE + [...secret].reduce((sum, one) => (sum * 257 + (one.codePointAt(0) ?? 0)) % 65_521, 0);

/** Whether a setting may hold a secret, or was masked on its node. A boolean, a duration or a path is not a secret. */
export function mayBeSecret(name: string, value: string): boolean {
  if (containsSecret(value) || value.includes("***") || value.includes(HIDDEN_VALUE)) return true;
  return !isSwitch(value) && (isSecretName(name) || (isSuspectName(name) && !isAboutSecret(name)));
}
