/**
 * The shell functions that ZooKeeper's steps can call. Each is documented at its definition.
 *
 * @module
 */
import { quote } from "quorate";
import { checkShell } from "./check/check.ts";
import type { ZooKeeperOptions } from "./options.ts";
import { loginShell } from "./check/sasl_login.ts";
import { sessionsAreLocal } from "./check/read.ts";
import recovery from "./recovery/recovery.sh" with { type: "text" };
import comparison from "./check/comparison.sh" with { type: "text" };
import position from "./check/position.sh" with { type: "text" };
import failure from "./check/damage.sh" with { type: "text" };
import damageTests from "./check/damage_tests.sh" with { type: "text" };
import ownFile from "./settings/own_file.sh" with { type: "text" };
import ownLine from "./settings/wildcard_address.sh" with { type: "text" };
import txnLog from "./recovery/txn_log.sh" with { type: "text" };
import list from "./static/server_list.sh" with { type: "text" };
import restart from "./restart.sh" with { type: "text" };
import steps from "./steps.sh" with { type: "text" };
import upgrade from "./upgrade/install.sh" with { type: "text" };
import restartPreflight from "./preflight/restart.sh" with { type: "text" };
import preflight from "./preflight/preflight.sh" with { type: "text" };
import copyNeeds from "./recovery/copy_needs.sh" with { type: "text" };
import load from "./recovery/load.sh" with { type: "text" };
import sessions from "./recovery/sessions.sh" with { type: "text" };
import fallback from "./recovery/snapshot_fallback.sh" with { type: "text" };

export const zookeeperShell: string = [
  checkShell,
  failure,
  damageTests,
  comparison,
  position,
  steps,
  restart,
  preflight,
  restartPreflight,
  list,
  ownFile,
  ownLine,
  txnLog,
  recovery,
  fallback,
  copyNeeds,
  load,
  sessions,
  upgrade,
].join("\n");

/** The functions for a service with these options; a replay has a port of its own, without TLS and logins. */
export const shellOf = (
  { clientTls, clientSasl, config, clientPortBound, initScript, settings }:
    & Pick<ZooKeeperOptions, "clientTls" | "clientSasl" | "config">
    & Partial<ZooKeeperOptions>,
): string =>
  [
    zookeeperShell,
    ...(clientPortBound ? [always("zk_is_bound")] : []),
    ...(sessionsAreLocal(settings) ? [always("zk_by_write")] : []),
    ...(initScript ? [always("zk_native")] : []),
    ...(clientTls ? [unlessReplaying("zk_by_tls", `zk_tls=${quote(config)}`)] : []),
    ...(clientSasl === undefined
      ? []
      : [loginShell, unlessReplaying("zk_by_login", `zk_jaas=${quote(clientSasl)}`)]),
  ].join("\n");
const unlessReplaying = (name: string, sets: string): string =>
  `${name}() {\n\t${sets}\n\t[ -z "\${zk_replaying-}" ]\n}\n`;
const always = (name: string): string => `${name}() {\n\t:\n}\n`;
