/**
 * What a playbook or a plugin imports as `"quorate"`. Re-exports only.
 *
 * @module
 */
export type { Beginning, Case, Change, Changes, Due, KeptSnapshot } from "./src/model/change.ts";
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
} from "./src/model/node.ts";
export type { Member, Observation } from "./src/model/observation.ts";
export {
  formerClusters,
  memberById,
  memberOn,
  memberText,
  neverStarted,
  takesPart,
  voters,
} from "./src/model/observation.ts";
export { type Quorum, quorumOf, quorumText } from "./src/model/quorum.ts";
export type { Emergency } from "./src/model/readiness.ts";
export type { Reason, ReasonKind, Reasons } from "./src/model/reason.ts";
export type { Objection, Refusal } from "./src/model/refusal.ts";
export type { Remedy } from "./src/model/remedy.ts";
export { allTri, anyTri, known, notTri, type Tri } from "./src/model/tri.ts";
export type * from "./src/playbook/contract/adopt.ts";
export * from "./src/playbook/checks/answers.ts";
export { type Validity, validityOf } from "./src/formats/certificate_fields.ts";
export { issueOption } from "./src/playbook/certificates.ts";
export * from "./src/playbook/contract/details.ts";
export { commonOptions, type FoundOptions } from "./src/playbook/contract/node_options.ts";
export * from "./src/playbook/checks/discovery.ts";
export * from "./src/playbook/standard/recovery.ts";
export * from "./src/playbook/dsl/command.ts";
export { type LateText, quote, renderCommand, terse } from "./src/playbook/dsl/render.ts";
export * from "./src/playbook/dsl/effect.ts";
export * from "./src/playbook/dsl/effect_traits.ts";
export {
  type Binding,
  type Capabilities,
  definePlugin,
  type Described,
  type Plugin,
} from "./src/playbook/contract/define_plugin.ts";
export type {
  Options,
  OptionsOf,
  OptionSpec,
  OptionsSpec,
  OptionValue,
} from "./src/playbook/contract/options.ts";
export * from "./src/playbook/standard/fence_latch_steps.ts";
export type * from "./src/playbook/contract/service_layout.ts";
export * from "./src/playbook/dsl/playbook.ts";
export { type Fault, KnownFaults } from "./src/playbook/checks/advisories.ts";
export type * from "./src/playbook/contract/plugin.ts";
export * from "./src/playbook/dsl/probe.ts";
export * from "./src/playbook/standard/install_source.ts";
export type * from "./src/playbook/contract/snapshot.ts";
export * from "./src/playbook/standard/steps.ts";
export * from "./src/playbook/standard/membership_steps.ts";
export type { ChangeOf, JoinCase, Operations } from "./src/playbook/standard/operations.ts";
export { type StandardPlaybook, standardPlaybook } from "./src/playbook/standard/playbook.ts";
export * from "./src/playbook/deprecated.ts";
export * from "./src/playbook/dsl/step.ts";
export type * from "./src/playbook/contract/supervisor.ts";
export * from "./src/playbook/checks/survey.ts";
export { alsoInContainers, type ContainerDiscovery } from "./src/supervisors/container/adoption.ts";
export { type Contained, containerOption, inContainer, inImage } from "./src/supervisors/container/mod.ts";
export { initScriptSupervisor } from "./src/supervisors/init_script/mod.ts";
export type { DefragPolicy } from "./src/model/defrag_thresholds.ts";
export {
  type BackupCommands,
  type BackupFacts,
  type Task,
  type TaskFacts,
  withTasks,
} from "./src/playbook/dsl/task.ts";
export { type TarBytes, tarEntries, type TarEntry } from "./src/formats/tar.ts";
export * from "./src/formats/unit_text.ts";
export * from "./src/playbook/standard/next_member_to_upgrade.ts";
export * from "./src/formats/version.ts";
export * from "./src/playbook/dsl/where.ts";
export { inTimeWindow } from "./src/model/time_window.ts";
export type { Diagnostics } from "./src/playbook/contract/plugin.ts";
export {
  parkedManifest,
  podBinaries,
  type PodFacts,
  readPod,
  type StaticPod,
  staticPod,
} from "./src/supervisors/static_pod/mod.ts";
