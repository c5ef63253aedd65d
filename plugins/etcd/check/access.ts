/**
 * Says what Quorate needs in order to query a running member.
 *
 * @module
 */
import type { Asks, Tri } from "quorate";
import type { EtcdOptions } from "../options.ts";
import { COMMAND_NOT_EXECUTABLE, COMMAND_NOT_FOUND } from "./exit_codes.ts";

const setAdvice = (option: string): string => `set options.${option} (with --from: --option ${option}=/PATH)`;

export const LOGIN_ERROR = /user name is empty|authentication failed|invalid auth token|permission denied/;

/** Such as `x509: certificate signed by unknown authority`, or `open /etc/etcd/ca.pem: no such file`. */
const CERTIFICATE_ERROR = /x509: |tls: |open \S+: (no such file|permission denied)/;

/**
 * What an operator has to do so that Quorate can query the member. Undefined if the member answers, or may hang.
 * `hasOtherScheme`: the member and the config disagree about TLS.
 */
export function toQueryOf(
  { status, get, members }: Asks,
  { ctlEnv }: EtcdOptions,
  leaderless: Tri,
  hasOtherScheme: boolean,
): string | undefined {
  const failed = [status, get, members].find((asked) => asked !== undefined && asked.code !== 0);
  if (failed === undefined) return undefined;
  // A user may lack the right to read the key, and the read still counts.
  if (failed === get && failed.err.includes("permission denied")) return undefined;
  if (failed.code === COMMAND_NOT_EXECUTABLE || failed.code === COMMAND_NOT_FOUND) {
    return `install etcdctl, or ${setAdvice("toolsDir")} to its folder`;
  }
  if (LOGIN_ERROR.test(failed.err) || (ctlEnv !== undefined && failed.err.includes(ctlEnv))) {
    const login = "put ETCDCTL_USER=NAME:PASSWORD of a user with the role root into";
    return ctlEnv === undefined
      ? `${login} a file on each host, and ${setAdvice("ctlEnv")} to that file`
      : `${login} ${ctlEnv} on each host`;
  }
  if (failed !== status) return undefined;
  if (hasOtherScheme) {
    return "make options.tls match the member's client URLs, as `quorate init --from HOST` does";
  }
  if (CERTIFICATE_ERROR.test(failed.err)) {
    return `${setAdvice("tls.ca")} to the CA of etcd's certificate, which must name the member's address. ` +
      "Set tls.clientCert and tls.clientKey to a certificate that etcd accepts";
  }
  // The port has a listener, and the kernel accepts connections even for a member that hangs. So a refused
  // connection points to a firewall.
  if (failed.err.includes("connection refused") && !failed.err.includes("learner")) {
    return "let the host's firewall accept its own connections to the client port";
  }
  // A member that hangs may still serve its metrics, but then etcdctl runs into its deadline.
  const mayHang = failed.code === "timedOut" || /deadline|timed out|learner/i.test(failed.err);
  return leaderless === "no" && !mayHang
    ? "make `etcdctl endpoint status` work on the host with the credentials in options.tls and options.ctlEnv"
    : undefined;
}

/** etcd asks for a login, and the config has none. */
export const lacksLogin = ({ status, get, members }: Asks, { ctlEnv }: EtcdOptions): boolean =>
  ctlEnv === undefined && [status, get, members].some((asked) => asked?.err.includes("user name is empty"));
