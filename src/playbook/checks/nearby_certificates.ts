/**
 * Finds certificates that the service's CA has issued, and that are stored beside the member's own files. Installers put the
 * clients' certificates there. Such a file may also be a leftover, so it causes only a warning, and no decision depends on it.
 *
 * @module
 */
import { type Fields, fieldsIn, isSelfIssued, namesIssuer } from "../formats/certificate.ts";
import { EXPIRY_WARNING_MS, type Notice } from "../../model/facts/node.ts";
import { quote } from "../dsl/render.ts";

/** These limits keep the check small in a folder that the whole host shares. */
const MAX_FILES = 32;
const MAX_LINES = 150;
/** A sed address for the lines of a PEM certificate. */
const PEM_BLOCK = "/^-----BEGIN CERTIFICATE-----/,/^-----END CERTIFICATE-----/";
/** A sed program that prints the name of each file (`1F`), and then the certificates in its first lines. */
const PRINT_CERTIFICATES = `1F;1,${MAX_LINES}{${PEM_BLOCK}p}`;
/** The start of a line such as `/etc/ssl/client.crt`. A line of base64 may start with a slash too, but has no dot. */
const BEFORE_FILE_NAME = /^(?=\/.*\.(?:crt|pem)$)/m;

/** The part of the node check that prints the other PEM certificates in the folders of `own`. It prints no key. */
export function askNearby(own: readonly string[]): string {
  if (own.length === 0) return "";
  const folders = [...new Set(own.map((path) => path.slice(0, path.lastIndexOf("/") + 1)))];
  const globs = folders.flatMap((folder) => [`${quote(folder)}*.crt`, `${quote(folder)}*.pem`]).join(" ");
  const isOwnFile = own.map((path) => `[ "$nearby" -ef ${quote(path)} ]`).join(" || ");
  // The function collects the files in its argument list. It skips keys, symbolic links and the member's own files.
  return `nearby_certificates() {
	set --
	for nearby in ${globs}; do
		case $nearby in *key.pem) continue ;; esac
		[ $# -lt ${MAX_FILES} ] && [ -f "$nearby" ] && [ ! -L "$nearby" ] || continue
		${isOwnFile} || set -- "$@" "$nearby"
	done
	[ $# = 0 ] || ask nearby-expiry 0 sed -n -s -e ${quote(PRINT_CERTIFICATES)} -- "$@"
}
nearby_certificates
`;
}

/** One notice for all files in the output of `askNearby` that one of `cas` has issued, except for the `watched` paths. */
export function nearbyNotices(
  output: string,
  cas: readonly Fields[],
  nowMs: number,
  watched: readonly string[],
): readonly Notice[] {
  const nearby = output.split(BEFORE_FILE_NAME).flatMap((file) => {
    const [first] = fieldsIn(file);
    const isIssued = first !== undefined && !isSelfIssued(first) &&
      cas.some((ca) => namesIssuer(first, ca));
    return isIssued ? [{ path: file.slice(0, file.indexOf("\n")), untilMs: first.until }] : [];
  }).filter(({ path }) => !watched.includes(path));
  if (nearby.length === 0) return [];
  const within = (fromMs: number, toMs: number, what: string): readonly string[] => {
    const paths = nearby.filter(({ untilMs }) => untilMs >= fromMs && untilMs < toMs).map(({ path }) => path);
    return paths.length === 0 ? [] : [`${what}: ${paths.join(", ")}`];
  };
  const due = [
    ...within(-Infinity, nowMs, "expired"),
    ...within(nowMs, nowMs + EXPIRY_WARNING_MS, "expiring within 30 days"),
  ];
  const text = "Quorate does not renew the other certificates from the service's CA";
  if (due.length === 0) return [{ code: "certificate", certainty: "proven", text, minor: true, nearby }];
  const advice = "Replace each file that a client uses, and delete the rest. " +
    "With options.tls.issue, `quorate certs client` issues a new key and certificate";
  return [{
    code: "certificate",
    certainty: "proven",
    text: `${text} (${due.join("; ")}). ${advice}`,
    nearby,
  }];
}
