/**
 * Reads whether a server says that it has no leader (S19), and what Quorate needs in order to query it.
 *
 * @module
 */
import {
  type AdviceText,
  advise,
  type Asks,
  oneAtATime,
  outputOf,
  type ServiceView,
  type Tri,
} from "quorate";
import type { ZooKeeperOptions } from "../options.ts";
import { runningSettings } from "../settings/given.ts";
import { isTrue, readProperties } from "./member_list.ts";
import { NO_LOGIN } from "./sasl_login.ts";
import { isNotServing } from "./srvr.ts";

/** Exit codes of the shell. */
const NOT_EXECUTABLE = 126;
const COMMAND_NOT_FOUND = 127;

/** A line in the answer to `srvr`, ZooKeeper's status command. */
const ACCEPTS_WRITES = /^Mode: (leader|follower|observer|standalone)$/m;

export function accessOf(asks: Asks, options: ZooKeeperOptions): Pick<ServiceView, "leaderless" | "toQuery"> {
  const toQuery = toQueryOf(asks, options);
  return { leaderless: leaderlessOf(asks), ...toQuery !== undefined && { toQuery } };
}

/** Whether the server has no leader. A read-only server has none, but a standalone server accepts writes. */
function leaderlessOf(asks: Asks): Tri {
  const answer = asks["other-srvr"] ?? asks.srvr;
  if (isNotServing(answer)) return "yes";
  return ACCEPTS_WRITES.test(outputOf(answer) ?? "") ? "no" : "unknown";
}

/** The server's client port, if it differs from the port in the config. */
export const otherPortIn = (asks: Asks): string | undefined =>
  asks["other-srvr"] && /:(\d+) /.exec(outputOf(asks["other-endpoint"]) ?? "")?.[1];

const setAdvice = (option: string, value: string): AdviceText =>
  advise({ set: `options.${option} to ${value} (with --from: --option ${option}=${value})` });

/** What the operator must do so that Quorate can query the server. Undefined if the server answers, or may hang. */
function toQueryOf(asks: Asks, options: ZooKeeperOptions): AdviceText | undefined {
  const { clientTls, clientSasl, config } = options;
  const { srvr, read } = asks;
  const port = otherPortIn(asks);
  if (port !== undefined) return setAdvice("clientPort", port);
  if (srvr === undefined || srvr.code === "timedOut") return undefined;
  if (srvr.code === NOT_EXECUTABLE || srvr.code === COMMAND_NOT_FOUND) {
    return advise({ install: clientTls ? "openssl" : "bash" });
  }
  if (srvr.out.includes("not in the whitelist")) {
    return advise({ add: ["srvr", "4lw.commands.whitelist"], in: config }, "and", { restart: oneAtATime() });
  }
  if (read?.code === NO_LOGIN) {
    return advise({ add: ["a login that the servers accept", `the Client section of ${clientSasl}`] });
  }
  const settings = outputOf(asks.config) ?? "";
  const hasAnswered = read !== undefined && read.code !== "timedOut";
  if (hasAnswered && clientSasl === undefined && needsLogin(asks, options)) {
    return advise(
      { give: ["each host", "a JAAS file with a Client section"] },
      "and",
      setAdvice("clientSasl", "/PATH"),
    );
  }
  if (leaderlessOf(asks) !== "unknown") return undefined;
  // The port has a listener, and the kernel accepts connections even for a server that hangs. So a refused
  // connection points to a firewall.
  if (srvr.err.includes("Connection refused")) {
    return advise({ open: "the client port in the host's firewall for its own connections" });
  }
  if (clientTls) {
    return advise({
      check:
        `options.clientTls, and that ssl.trustStore.location and ssl.keyStore.location in ${config} name ` +
        "the server's CA, and a certificate that the server accepts",
    });
  }
  return /^\s*secureClientPort\b/m.test(settings)
    ? advise({
      if: "options.clientPort is the server's secureClientPort",
      do: setAdvice("clientTls", "true"),
    })
    : undefined;
}

function needsLogin(asks: Asks, options: ZooKeeperOptions): boolean {
  const running = runningSettings(asks, options);
  const keys = readProperties(outputOf(asks.config) ?? "");
  return ["sessionRequireClientSASLAuth", "enforce.auth.enabled"].some((key) =>
    isTrue(running?.[key]?.value ?? keys[key])
  );
}
