/**
 * Explains why a running member did not answer the node check.
 *
 * @module
 */
import type { Asks, NodeReading } from "quorate";
import { type EtcdOptions, scheme } from "../options.ts";
import { inEffect } from "../settings/effective.ts";
import { LOGIN_ERROR } from "./access.ts";
import { COMMAND_NOT_FOUND, NOT_LISTENING } from "./exit_codes.ts";

const MAX_ERROR_LENGTH = 300;

/** Reports that the config and the member disagree about TLS. etcdctl would only report a timeout. */
export function otherScheme(settings: NodeReading["settings"], options: EtcdOptions): string | undefined {
  const urls = inEffect(settings ?? {}, "ETCD_LISTEN_CLIENT_URLS")?.value;
  const wanted = scheme(options);
  if (!urls || urls.split(",").some((url) => url.trim().startsWith(`${wanted}:`))) return undefined;
  return wanted === "https"
    ? "it serves clients over http, but the config has options.tls. Quorate can turn TLS on only if it manages etcd's URLs in options.envFile"
    : "it serves clients over https, but the config has no options.tls";
}

/** Why the first failed query has no answer, in one line. */
export function troubleOf(
  asks: Asks,
  { ctlEnv, clientPort, peerPort, tls }: EtcdOptions,
): string | undefined {
  if (asks.port === undefined) {
    return `a process outside this service listens on port ${clientPort} or ${peerPort}`;
  }
  if (asks.port.code === NOT_LISTENING) return "etcd does not listen yet";
  const failed = [asks.status, asks.get, asks.members].find((a) => a !== undefined && a.code !== 0);
  if (failed === undefined) return undefined;
  if (failed.code === "timedOut") return "etcdctl did not answer in time";
  if (failed.code === COMMAND_NOT_FOUND) return "etcdctl was not found";
  const tlsError = tls && tlsTrouble(failed.err, tls.clientCert ?? tls.cert);
  if (tlsError !== undefined) return tlsError;
  const lines = failed.err.split("\n").filter((line) => line.trim() !== "");
  // etcdctl logs each attempt as a line of JSON, and its final error as plain text.
  const last = lines.findLast((line) => !line.startsWith("{")) ?? lines.at(-1) ?? "etcdctl failed";
  const error = last.replace(/^Error: /, "").slice(0, MAX_ERROR_LENGTH);
  if (failed === asks.status && failed.err.includes("etcdserver: permission denied")) {
    return `${error}: before versions 3.5.32 and 3.6.12, etcd reports its status only to a user with the role root`;
  }
  if (failed.err.includes("not supported for learner") && asks.gateway !== undefined) {
    const overHttp = asks.gateway.err.trim().split("\n").at(-1);
    const cause = asks.gateway.code === "timedOut" ? "no answer in time" : overHttp;
    return `the learner accepts no login, and its status could not be read over HTTP: ${cause}`;
  }
  if (ctlEnv !== undefined && failed.err.includes("invalid user ID or password")) {
    return `etcd does not accept the user and the password in ${ctlEnv}`;
  }
  const rejection = LOGIN_ERROR.exec(failed.err)?.[0];
  // "permission denied" can also mean that etcdctl cannot read a file, which is not a rejection by etcd.
  if (rejection === undefined || /open \S+: permission denied/.test(error)) return error;
  const lack = ctlEnv === undefined
    ? "options.ctlEnv is not set"
    : `${ctlEnv} must be a file with ETCDCTL_USER`;
  return `authentication is on ("${rejection}"), and ${lack}`;
}

/** Such as `remote error: tls: bad certificate`. A "preface" is the first message of an HTTP/2 connection. */
const CLOSED_BY_SERVER = /remote error: tls|client preface|server preface/;

/** Captures the cause in a JSON log line: `authentication handshake failed: x509: certificate has expired\""`. */
const HANDSHAKE_ERROR = /authentication handshake failed: ([^\n]*?)\\*"/;

/** Why the TLS connection failed. etcdctl has that only in its log, and exits with a timeout. */
function tlsTrouble(err: string, clientCert: string): string | undefined {
  if (CLOSED_BY_SERVER.test(err)) {
    return `etcd closes the TLS connection: it may not trust ${clientCert}. etcd reads a new CA only at startup`;
  }
  const error = HANDSHAKE_ERROR.exec(err)?.[1];
  return error === undefined ? undefined : `no TLS connection to etcd: ${error.slice(0, MAX_ERROR_LENGTH)}`;
}
