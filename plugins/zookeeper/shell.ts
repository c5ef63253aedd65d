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
import failure from "./check/damage.sh" with { type: "text" };
import damageTests from "./check/damage_tests.sh" with { type: "text" };
import ownFile from "./settings/own_file.sh" with { type: "text" };
import javaFlags from "./settings/java_flags.sh" with { type: "text" };
import ownLine from "./settings/wildcard_address.sh" with { type: "text" };
import historyFiles from "./history/files.sh" with { type: "text" };
import list from "./static/server_list.sh" with { type: "text" };
import restart from "./restart.sh" with { type: "text" };
import configFile from "./settings/config_file.sh" with { type: "text" };
import stage from "./stage.sh" with { type: "text" };
import superUser from "./super_user.sh" with { type: "text" };
import steps from "./steps.sh" with { type: "text" };
import upgrade from "./upgrade/install.sh" with { type: "text" };
import restartPreflight from "./preflight/restart.sh" with { type: "text" };
import preflight from "./preflight/preflight.sh" with { type: "text" };
import nameTests from "./certs/name_tests.sh" with { type: "text" };
import copyNeeds from "./recovery/copy_needs.sh" with { type: "text" };
import load from "./recovery/load.sh" with { type: "text" };
import sessions from "./recovery/sessions.sh" with { type: "text" };
import fallback from "./check/snapshot_fallback.sh" with { type: "text" };

export const zookeeperShell: string = [
  checkShell,
  failure,
  damageTests,
  comparison,
  stage,
  superUser,
  configFile,
  steps,
  restart,
  preflight,
  restartPreflight,
  list,
  javaFlags,
  ownFile,
  ownLine,
  historyFiles,
  recovery,
  fallback,
  copyNeeds,
  load,
  sessions,
  upgrade,
  nameTests,
].join("\n");

type ShellOptions = Pick<ZooKeeperOptions, "clientTls" | "clientSasl" | "config"> & Partial<ZooKeeperOptions>;

/** The functions for a service with these options. An option takes effect by redefining the shell function that tests for it. */
export function shellOf(
  { clientTls, clientSasl, config, clientPortBound, initScript, settings }: ShellOptions,
): string {
  const parts = [zookeeperShell];
  if (clientPortBound) parts.push(alwaysTrue("zk_is_bound"));
  if (sessionsAreLocal(settings)) parts.push(alwaysTrue("zk_by_write"));
  if (initScript) parts.push(alwaysTrue("zk_native"));
  if (clientTls) parts.push(trueUnlessReplaying("zk_by_tls", `zk_tls=${quote(config)}`));
  if (clientSasl !== undefined) {
    parts.push(loginShell, trueUnlessReplaying("zk_by_login", `zk_jaas=${quote(clientSasl)}`));
  }
  return parts.join("\n");
}

/** A recovery replays the data in a temporary server, whose port needs neither TLS nor a login. */
const trueUnlessReplaying = (name: string, assignment: string): string =>
  `${name}() {\n\t${assignment}\n\t[ -z "\${zk_replaying-}" ]\n}\n`;
const alwaysTrue = (name: string): string => `${name}() {\n\t:\n}\n`;
