/**
 * Says what Quorate needs in order to query a running member.
 *
 * @module
 */
import { type AdviceStep, type AdviceText, advise, type Asks, type Tri } from "quorate";
import type { EtcdOptions } from "../options.ts";
import { COMMAND_NOT_EXECUTABLE, COMMAND_NOT_FOUND } from "./exit_codes.ts";

const setOption = (option: string, value: string): AdviceStep => ({
  set: `options.${option} (with --from: --option ${option}=/PATH) to ${value}`,
});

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
): AdviceText | undefined {
  const failed = [status, get, members].find((asked) => asked !== undefined && asked.code !== 0);
  if (failed === undefined) return undefined;
  // A user may lack the right to read the key, and the read still counts.
  if (failed === get && failed.err.includes("permission denied")) return undefined;
  if (failed.code === COMMAND_NOT_EXECUTABLE || failed.code === COMMAND_NOT_FOUND) {
    return advise({ install: "etcdctl" }, "or", setOption("toolsDir", "its folder"));
  }
  if (LOGIN_ERROR.test(failed.err) || (ctlEnv !== undefined && failed.err.includes(ctlEnv))) {
    const login = "ETCDCTL_USER=NAME:PASSWORD of a user with the role root";
    return advise(
      { add: [login, ctlEnv ?? "a file"], on: "each host" },
      "and",
      ctlEnv === undefined && setOption("ctlEnv", "that file"),
    );
  }
  if (failed !== status) return undefined;
  if (hasOtherScheme) {
    return advise({
      correct: "options.tls",
      soThat: "it matches the member's client URLs, as `quorate init --from HOST` writes it",
    });
  }
  if (CERTIFICATE_ERROR.test(failed.err)) {
    return advise(
      {
        if: "the error is about etcd's certificate",
        ...setOption("tls.ca", "the CA of that certificate, which must name the member's address"),
      },
      "otherwise",
      { set: "tls.clientCert and tls.clientKey to a certificate that etcd accepts" },
    );
  }
  // The port has a listener, and the kernel accepts connections even for a member that hangs. So a refused
  // connection points to a firewall.
  if (failed.err.includes("connection refused") && !failed.err.includes("learner")) {
    return advise({ open: "the client port in the host's firewall for its own connections" });
  }
  // A member that hangs may still serve its metrics, but then etcdctl runs into its deadline.
  const mayHang = failed.code === "timedOut" || /deadline|timed out|learner/i.test(failed.err);
  return leaderless === "no" && !mayHang
    ? advise({
      findOut: "why `etcdctl endpoint status` fails on the host with options.tls and options.ctlEnv",
    })
    : undefined;
}

/** etcd asks for a login, and the config has none. */
export const lacksLogin = ({ status, get, members }: Asks, { ctlEnv }: EtcdOptions): boolean =>
  ctlEnv === undefined && [status, get, members].some((asked) => asked?.err.includes("user name is empty"));
