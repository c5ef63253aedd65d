/**
 * The shell functions that etcd's steps can call. Each is documented at its definition.
 *
 * @module
 */
import { diskIdShell } from "./check/disk_identity.ts";
import binary from "./binary.sh" with { type: "text" };
import check from "./check/check.sh" with { type: "text" };
import listeners from "./check/listeners.sh" with { type: "text" };
import readSettings from "./check/read_settings.sh" with { type: "text" };
import crl from "./versions/crl.sh" with { type: "text" };
import damageTests from "./check/damage_tests.sh" with { type: "text" };
import { configFileShell } from "./settings/config_file/shell.ts";
import joinWrapper from "./settings/join_wrapper.sh" with { type: "text" };
import sources from "./settings/sources.sh" with { type: "text" };
import knownObstacles from "./preflight/known_obstacles.sh" with { type: "text" };
import tokenKey from "./settings/token_key.sh" with { type: "text" };
import logFiles from "./preflight/log_files.sh" with { type: "text" };
import peerTrust from "./certs/peer_trust.sh" with { type: "text" };
import restartPreflight from "./preflight/restart.sh" with { type: "text" };
import preflight from "./preflight/preflight.sh" with { type: "text" };
import binaries from "./upgrade/binaries.sh" with { type: "text" };
import install from "./upgrade/install.sh" with { type: "text" };
import rollback from "./upgrade/rollback.sh" with { type: "text" };
import v2Check from "./upgrade/v2_check.sh" with { type: "text" };
import survey from "./recovery/survey.sh" with { type: "text" };
import recovery from "./recovery/recovery.sh" with { type: "text" };
import replay from "./recovery/replay.sh" with { type: "text" };
import clients from "./recovery/clients.sh" with { type: "text" };
import load from "./recovery/load.sh" with { type: "text" };
import leases from "./recovery/leases.sh" with { type: "text" };
import logRecords from "./recovery/log_records.sh" with { type: "text" };
import revision from "./recovery/revision.sh" with { type: "text" };
import learner from "./learner_start.sh" with { type: "text" };
import steps from "./steps.sh" with { type: "text" };
import tools from "./tools.sh" with { type: "text" };
import tls from "./settings/tls_transition.sh" with { type: "text" };

export const etcdShell: string = [
  binary,
  check,
  listeners,
  readSettings,
  crl,
  tokenKey,
  diskIdShell,
  sources,
  configFileShell,
  joinWrapper,
  knownObstacles,
  logFiles,
  peerTrust,
  preflight,
  restartPreflight,
  steps,
  learner,
  survey,
  recovery,
  replay,
  clients,
  load,
  leases,
  logRecords,
  revision,
  binaries,
  install,
  rollback,
  v2Check,
  tls,
  tools,
  damageTests,
].join("\n");
