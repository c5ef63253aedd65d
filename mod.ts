/**
 * What a playbook or a plugin imports as `"quorate"`. Every name here is a released interface.
 *
 * @module
 */

// The short form of a plugin.
export { raftService } from "./src/playbook/short/raft_service.ts";
export type { FirstStart, RaftService, RaftStatus } from "./src/playbook/short/spec.ts";

// The standard playbook, and its steps.
export { fullBackupTitles } from "./src/playbook/standard/backup.ts";
export { notNow } from "./src/playbook/dsl/not_now.ts";
export {
  backupSource,
  clearLatch,
  decommission,
  discardData,
  discardPackageData,
  eachInLane,
  fence,
  fenceFor,
  healthyMembers,
  holdsItsData,
  inLane,
  latch,
  nodesToLatch,
  prune,
  setAside,
  setRestAside,
  waitSettled,
} from "./src/playbook/standard/fence_latch_steps.ts";
export {
  activateNewCluster,
  clearIntent,
  stageNode,
  startAlone,
  startExisting,
  startNew,
  startOwn,
  writeIntent,
} from "./src/playbook/standard/start_steps.ts";
export {
  bringFile,
  bringPackages,
  broughtVersions,
  checksumLine,
  howToInstall,
  isProgram,
  type ProgramFile,
  programFiles,
  programFolder,
  programId,
  type Programmed,
  type ProgramSource,
  type ProgramSources,
  roomFor,
  sourceOf,
  waitServed,
} from "./src/playbook/standard/install_source.ts";
export {
  configureNewStep,
  configureStep,
  promoteStep,
  registerStep,
  removeStep,
  type StepOptions,
  transferSteps,
  waitInSync,
} from "./src/playbook/standard/membership_steps.ts";
export { withTable } from "./src/playbook/standard/named_table.ts";
export { nextLeader } from "./src/playbook/standard/next_leader.ts";
export { type Upgrades, upgradesBy } from "./src/playbook/standard/next_member_to_upgrade.ts";
export type { ChangeOf, JoinCase, Operations } from "./src/playbook/standard/operations.ts";
export {
  endUpgradeStep,
  installForJoin,
  packageOptions,
  type PackageUpgrade,
  packageUpgrade,
  upgradePhases,
} from "./src/playbook/standard/package_upgrade.ts";
export { standardPhases } from "./src/playbook/standard/phases.ts";
export { type StandardPlaybook, standardPlaybook } from "./src/playbook/standard/playbook.ts";
export {
  loadSnapshot,
  type NewCluster,
  prepareNewCluster,
  putSnapshot,
  readyIn,
  recoveryPhases,
  recoverySteps,
} from "./src/playbook/standard/recovery.ts";
export {
  enableFormed,
  mustBeEmpty,
  mustHaveQuorum,
  type PlanContext,
  planContext,
  restartStep,
  snapshotSteps,
  stopStep,
  waitFormed,
  waitQuorum,
} from "./src/playbook/standard/steps.ts";
export {
  bySetUp,
  defineTable,
  type Phase,
  type PhaseFacts,
  type SetUp,
  type Table,
  type TableCase,
  type TableSpec,
} from "./src/playbook/standard/table.ts";

// Steps, commands, probes and effects; `extend`, hooks and tasks.
export {
  type Arg,
  type Command,
  derived,
  judged,
  type Late,
  memberId,
  type Secret,
  type SecretSource,
  sh,
  type Subject,
  type Text,
  text,
} from "./src/playbook/dsl/command.ts";
export { local, webhook } from "./src/playbook/dsl/management_steps.ts";
export { secret } from "./src/playbook/dsl/secret.ts";
export {
  configures,
  type Effect,
  effect,
  installs,
  type Join,
  movesLeaderFrom,
  nothing,
  pauses,
  preflightOn,
  reboots,
  removes,
  restarts,
  setsAside,
  starts,
} from "./src/playbook/dsl/effect.ts";
export { writes } from "./src/playbook/dsl/effect_traits.ts";
export {
  type Amendment,
  type CaseContext,
  type Cases,
  type CaseSteps,
  extend,
  type Facts,
  overrideIf,
  playbook,
  stepsOf,
} from "./src/playbook/dsl/playbook.ts";
export { type Hooks, withHooks } from "./src/playbook/dsl/hooks.ts";
export type { JoinFacts, LeaveFacts } from "./src/playbook/dsl/case_context.ts";
export {
  all,
  answers,
  any,
  caughtUp,
  dataBlank,
  dataEmpty,
  dataPristine,
  enabled,
  type FactName,
  fenced,
  healthy,
  intended,
  joinedWithData,
  latched,
  leader,
  learner,
  markedStarted,
  member,
  not,
  type Probe,
  quorumHeld,
  recorded,
  running,
  setting,
  settled,
  started,
  subject,
  up,
  voter,
} from "./src/playbook/dsl/probe.ts";
export { type LateText, quote, renderCommand, terse } from "./src/playbook/dsl/render.ts";
export {
  fetch,
  given,
  must,
  put,
  refuse,
  type Retry,
  run,
  runProven,
  type Safe,
  type Step,
  step,
  type StepInput,
  wait,
} from "./src/playbook/dsl/step.ts";
export type { BackupCommands, BackupFacts, Task, TaskFacts } from "./src/playbook/dsl/task.ts";
export { withTasks } from "./src/playbook/dsl/with_tasks.ts";
export { anyVoter, management, node, onLeader, type Where } from "./src/playbook/dsl/where.ts";

// The plugin contract.
export { issueOption } from "./src/playbook/certificates.ts";
export type {
  Adopt,
  Adopted,
  Discovered,
  Discovery,
  FoundHost,
  Remark,
  SetupFinding,
  SetupObstacle,
  SetupProblem,
  Wishes,
  WrittenOptions,
} from "./src/playbook/contract/adopt.ts";
export type {
  Certificates,
  CertificatesCapability,
  Issue,
  Leaf,
  TlsPort,
} from "./src/playbook/contract/capabilities/certificates.ts";
export type {
  ConfigurationCapability,
  Drift,
  Forecast,
  NeededSettings,
  PlannedStart,
} from "./src/playbook/contract/capabilities/configuration.ts";
export type {
  Comparison,
  Diagnostics,
  FatalLine,
  InspectionCapability,
  Judgement,
  LogSearch,
  NamedMember,
  NewClient,
  ServicePort,
  ServingQuorum,
} from "./src/playbook/contract/capabilities/inspection.ts";
export type { MembershipCapability } from "./src/playbook/contract/capabilities/membership.ts";
export type { Need, NodeTest, Outlook, TestOn } from "./src/playbook/contract/node_tests.ts";
export type {
  Consequences,
  DiskLoad,
  LogEnd,
  RecoveryCapability,
  RecoverySource,
  Survey,
  Surveyed,
} from "./src/playbook/contract/capabilities/recovery.ts";
export type { RunbookCapability } from "./src/playbook/contract/capabilities/runbook.ts";
export type { Upgrade, UpgradeCapability } from "./src/playbook/contract/capabilities/upgrade.ts";
export {
  type Binding,
  type Capabilities,
  definePlugin,
  type Described,
  type Plugin,
} from "./src/playbook/contract/define_plugin.ts";
export {
  type DetailsOf,
  type PluginDetails,
  type UpgradeMarks,
  upgradeMarksIn,
} from "./src/playbook/contract/details.ts";
export { commonOptions, type FoundOptions } from "./src/playbook/contract/node_options.ts";
export type {
  Options,
  OptionsOf,
  OptionSpec,
  OptionsSpec,
  OptionValue,
} from "./src/playbook/contract/options.ts";
export type {
  Asked,
  Asks,
  EffectiveSettingsReader,
  NodeReading,
  Placement,
  Service,
  ServiceCore,
  SettingsAnswer,
  SettingsFile,
  SettingsTest,
  StepContext,
} from "./src/playbook/contract/plugin.ts";
export {
  canonicalIp,
  isAnyAddress,
  isLoopbackAddress,
  readKernelAddress,
} from "./src/playbook/formats/ip_address.ts";
export type { GivenSetting, GivenSettings, Settings } from "./src/model/settings/settings.ts";
export {
  type SettingRow,
  type SettingsTable,
  settingsTable,
  type ValueType,
} from "./src/model/settings/settings_table.ts";
export { isOrdered, type Joiner, settingsLikePeers } from "./src/model/settings/joiner_settings.ts";
export type { Generated, OwnerDetails } from "./src/model/facts/owner.ts";
export { hostLike, type Peer, peersOf, sharedSettings } from "./src/playbook/checks/peer_settings.ts";
export { askUnusedSample, isUnusedSample } from "./src/playbook/checks/sample_settings.ts";
export { mayBeSecret } from "./src/playbook/checks/secret_settings.ts";
export { askSettings, JAVA_FLAGS, propertiesOf, settingsOf } from "./src/playbook/checks/setting_lines.ts";
export type { ServiceLayout } from "./src/playbook/contract/service_layout.ts";
export type { SnapshotSight } from "./src/playbook/contract/snapshot.ts";
export type { SnapshotBytes } from "./src/model/io/store.ts";
export type { Supervisor, SupervisorCapabilities, UnitReading } from "./src/playbook/contract/supervisor.ts";

// Facts about nodes, members and changes.
export type { Beginning, Case, Change, Changes, Due, KeptSnapshot } from "./src/model/runs/change.ts";
export type { DefragPolicy } from "./src/model/policy/defrag_thresholds.ts";
export type {
  DataFacts,
  DataPlace,
  Fingerprint,
  HostNode,
  Identity,
  Intent,
  Latch,
  NodeFacts,
  Notice,
  RecordedMember,
  ServiceView,
  UnitFacts,
  WriteFault,
} from "./src/model/facts/node.ts";
export type { Position } from "./src/model/history/position.ts";
export {
  formerClusters,
  type Member,
  memberById,
  memberOn,
  memberText,
  neverStarted,
  type Observation,
  takesPart,
  voters,
} from "./src/model/facts/observation.ts";
export {
  CHANGING_MEMBERS,
  type ManualEffect,
  movingDataAside,
  oneAtATime,
  ONLY_ON_OWN_DATA,
  RECOVERING_BY_HAND,
} from "./src/model/advice/manual_work.ts";
export type { AdviceText } from "./src/model/advice/advice_text.ts";
export { type AdviceStep, advise, adviseAll, adviseOn } from "./src/model/advice/advise.ts";
export { afterFailedUpgrade, NEXT_RUN, NO_RESTART } from "./src/model/advice/usual_advice.ts";
export { decide } from "./src/model/advice/decision.ts";
export { followProcedure } from "./src/model/advice/procedures.ts";
export { type Quorum, quorumOf } from "./src/model/quorum/quorum.ts";
export type { Emergency } from "./src/model/problems/readiness.ts";
export type { Reason, ReasonKind, Reasons } from "./src/model/problems/reason.ts";
export type { Objection, Refusal } from "./src/model/problems/refusal.ts";
export type { Certainty, Problem } from "./src/model/problems/problem.ts";
export { allObjections } from "./src/model/problems/refusal.ts";
export type { Precondition } from "./src/model/advice/precondition.ts";
export type { Remedy } from "./src/model/advice/remedy.ts";
export { inTimeWindow } from "./src/model/policy/time_window.ts";
export { allTri, anyTri, known, notTri, type Tri } from "./src/model/facts/tri.ts";

// Helpers for checks, and parsers of common formats.
export { namesInsteadOf, type Validity, validityOf } from "./src/playbook/formats/certificate_fields.ts";
export { gunzip, gunzipped, joinedBytes, unsnappied } from "./src/playbook/formats/compression.ts";
export type { NodeReader } from "./src/playbook/contract/node_reader.ts";
export { type TarBytes, tarEntries, type TarEntry } from "./src/playbook/formats/tar.ts";
export { unitCommand, unitFilePath, unitWord } from "./src/playbook/formats/unit_text.ts";
export {
  below,
  compareVersions,
  minorOf,
  parseVersion,
  type Version,
  versionsIn,
  versionText,
} from "./src/playbook/formats/version.ts";
export { type Fault, KnownFaults } from "./src/playbook/checks/advisories.ts";
export { lastErrorOf, outputOf } from "./src/playbook/checks/answers.ts";
export {
  findProcess,
  isNowhere,
  isPath,
  linesOf,
  obstacleOn,
  printable,
  processesOf,
  type Running,
  sameOn,
  type Sought,
} from "./src/playbook/checks/discovery.ts";
export { environmentFilesOf, type MemberStart, parseMemberStart } from "./src/playbook/checks/start.ts";
export { type Unitless, withoutOwnUnit } from "./src/playbook/checks/without_unit.ts";
export { type Launch, type Launched, launchVariables } from "./src/playbook/contract/launch.ts";
export { adoptWith, runningOn, type Stop, stopOn } from "./src/playbook/checks/remarks.ts";
export { answeringHosts, askHosts, askPorts, hostsProbed, noLogEnd } from "./src/playbook/checks/survey.ts";

// Supervisors other than systemd.
export {
  alsoInContainers,
  type ContainerDiscovery,
  discoverInContainers,
} from "./src/supervisors/container/adoption.ts";
export { type Contained, containerOption, inContainer, inImage } from "./src/supervisors/container/mod.ts";
export { initScriptSupervisor } from "./src/supervisors/init_script/mod.ts";
export {
  parkedManifest,
  podBinaries,
  type PodFacts,
  readPod,
  type StaticPod,
  staticPod,
} from "./src/supervisors/static_pod/mod.ts";
