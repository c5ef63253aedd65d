/**
 * A service whose options differ between nodes. The plugin is bound once for each node, with that node's options, and each
 * question goes to the binding of the node that it is about. So a plugin, and an operator's playbook, need no code for this,
 * except where they name a port of another node (`Binding.optionsOn`).
 *
 * @module
 */
import type { Change } from "../../model/runs/change.ts";
import { type AllOptions, differsByNode, optionsOn } from "./node_options.ts";
import type { Options } from "./options.ts";
import type { Binding, Plugin } from "./define_plugin.ts";
import type { Cases } from "../dsl/playbook.ts";
import type { Service } from "./plugin.ts";
import type { ServiceTask } from "../dsl/task.ts";
import { placedSteps, subjectNodeOf } from "./per_node_steps.ts";

type ByNode<T> = (node: string) => T;
type Survey = NonNullable<Service["survey"]>;

/** The node name for the binding that has only the common options. */
const NO_NODE = "";

function cached<T>(make: ByNode<T>): ByNode<T> {
  const known = new Map<string, T>();
  return (node) => {
    const value = known.get(node) ?? make(node);
    known.set(node, value);
    return value;
  };
}

function bindingOn(plugin: Plugin, to: Binding & AllOptions): ByNode<Binding> {
  const on = cached((node): Options => optionsOn(plugin.options, to, node));
  return (node) => ({ ...to, options: on(node), optionsOn: on });
}

/** Like `plugin.bind`. Texts that name no node show the common options, with `{node}` in them. */
export function bindPerNode(plugin: Plugin, to: Binding & AllOptions, playbook?: Cases<unknown>): Service {
  if (!differsByNode(plugin.options, to)) return plugin.bind(to, playbook);
  const binding = bindingOn(plugin, to);
  const common = plugin.bind({ ...binding(NO_NODE), options: to.options }, playbook);
  const serviceOn = cached((node) => plugin.bind(binding(node), playbook));
  const serviceFor = (change: Change): Service => {
    const node = subjectNodeOf(change);
    return node === undefined ? common : serviceOn(node);
  };
  const { comparison, diagnostics, survey, ports, effective, joiner, joinerVersion } = common;
  // An optional function, such as `writes`, is wrapped only if the plugin has it.
  return {
    ...common,
    placeOn(node) {
      const own = serviceOn(node.name);
      const { unit, dataDir, logDir, dataFiles, programs, brings, certificates } = own;
      return {
        unit,
        dataDir,
        logDir,
        dataFiles,
        programs,
        ...brings && { brings },
        certificates,
        nodeTests: own.nodeTests ?? [],
        ...own.placeOn?.(node),
      };
    },
    check: (node, reads) => serviceOn(node.name).check(node, reads),
    read: (asks, node) => serviceOn(node.name).read(asks, node),
    claims: (member, node) => serviceOn(node.name).claims(member, node),
    askPeers: (members, from) => serviceOn(from.name).askPeers(members, from),
    drift: (facts, node, member, seen) => serviceOn(node.name).drift(facts, node, member, seen),
    ...common.configured && { configured: (node) => serviceOn(node.name).configured?.(node) ?? {} },
    ...joiner && { joiner: (node, seen) => (serviceOn(node.name).joiner ?? joiner)(node, seen) },
    ...joinerVersion && {
      joinerVersion: {
        ...joinerVersion,
        install: (node, version, seen) =>
          serviceOn(node.name).joinerVersion?.install(node, version, seen) ?? [],
      },
    },
    forecast: (start) => serviceOn(start.node.name).forecast?.(start),
    ...common.writes &&
      { writes: (change, node, seen) => serviceOn(node.name).writes?.(change, node, seen) ?? {} },
    leaderPorts: (node) => serviceOn(node.name).leaderPorts?.(node) ?? [],
    ...effective &&
      { effective: { ...effective, ask: (node) => serviceOn(node.name).effective?.ask(node) ?? "" } },
    forbids: (change, seen) => serviceFor(change).forbids(change, seen),
    ...common.backupData && { backupData: (source) => serviceOn(source.node.name).backupData?.(source) },
    ...common.backupReadBack &&
      {
        backupReadBack: (source, revision) => serviceOn(source.node.name).backupReadBack?.(source, revision),
      },
    ...common.newClient && { newClient: (node) => serviceOn(node.name).newClient?.(node) },
    ...ports && { ports: (node) => serviceOn(node.name).ports?.(node) ?? [] },
    ...comparison && {
      comparison: {
        ask: (node, seen) => serviceOn(node.name).comparison?.ask(node, seen) ?? "",
        read: (asks, node) => serviceOn(node.name).comparison?.read(asks, node) ?? [],
      },
    },
    ...diagnostics && {
      diagnostics: { ...diagnostics, ask: (node) => serviceOn(node.name).diagnostics?.ask(node) ?? "" },
    },
    survey: survey && surveyPerNode(survey, serviceOn),
    consequences: (source) => serviceOn(source.node.name).consequences?.(source) ?? {},
    tasks: (common.tasks ?? []).map((task) => taskPerNode(task, serviceOn)),
    steps(change, context) {
      const stepsOn = cached((node) => serviceOn(node).steps(change, context));
      const subject = subjectNodeOf(change);
      const steps = subject === undefined ? common.steps(change, context) : stepsOn(subject);
      return placedSteps(steps, stepsOn, change, context.seen);
    },
  };
}

/** The survey, with each command built from the options of the node that runs it. */
function surveyPerNode(survey: Survey, serviceOn: ByNode<Service>): Survey {
  const { load } = survey;
  return {
    ...survey,
    ask: (node, silent, isConfirmed) => serviceOn(node.name).survey?.ask(node, silent, isConfirmed) ?? "",
    ...load && {
      load: {
        ...load,
        command: (node, ...rest) => (serviceOn(node.name).survey?.load ?? load).command(node, ...rest),
      },
    },
  };
}

/** The task, with each call passed to the task of the same name on the node concerned. */
function taskPerNode(task: ServiceTask, serviceOn: ByNode<Service>): ServiceTask {
  const taskOn = (node: string): ServiceTask =>
    serviceOn(node).tasks?.find(({ name }) => name === task.name) ?? task;
  return {
    ...task,
    check: task.check && ((node) => taskOn(node.name).check?.(node)),
    due: (facts) => taskOn(facts.node.name).due(facts),
    steps: (due, context) => taskOn(due.node.name).steps(due, context),
  };
}
