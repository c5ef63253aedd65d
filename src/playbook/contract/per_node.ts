/**
 * A service whose options differ between nodes. The plugin is bound once for each node, with that node's options, and each
 * question goes to the binding of the node that it is about. So a plugin, and an operator's playbook, need no code for this,
 * except where they name a port of another node (`Binding.optionsOn`).
 *
 * @module
 */
import type { Change } from "../../model/change.ts";
import type { Observation } from "../../model/observation.ts";
import { type AllOptions, differsByNode, optionsOn } from "./node_options.ts";
import type { Options } from "./options.ts";
import type { Binding, Plugin } from "./define_plugin.ts";
import type { Cases } from "../dsl/playbook.ts";
import type { Service } from "./plugin.ts";
import { refuse, type Step, step } from "../dsl/step.ts";
import type { ServiceTask } from "../dsl/task.ts";

type On<T> = (node: string) => T;

function cached<T>(make: On<T>): On<T> {
  const known = new Map<string, T>();
  return (node) => {
    const one = known.get(node) ?? make(node);
    known.set(node, one);
    return one;
  };
}

function bindingOn(plugin: Plugin, to: Binding & AllOptions): On<Binding> {
  const on = cached((node): Options => optionsOn(plugin.options, to, node));
  return (node) => ({ ...to, options: on(node), optionsOn: on });
}

/** Like `plugin.bind`. Texts that name no node show the common options, with `{node}` in them. */
export function bindPerNode(plugin: Plugin, to: Binding & AllOptions, playbook?: Cases<unknown>): Service {
  if (!differsByNode(plugin.options, to)) return plugin.bind(to, playbook);
  const binding = bindingOn(plugin, to);
  const common = plugin.bind({ ...binding(""), options: to.options }, playbook);
  const on = cached((node) => plugin.bind(binding(node), playbook));
  const about = (change: Change): Service => {
    const node = subjectOf(change);
    return node === undefined ? common : on(node);
  };
  const { comparison, diagnostics, survey, ports, effective } = common;
  const load = survey?.load;
  return {
    ...common,
    placeOn(node) {
      const own = on(node.name);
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
    check: (node, reads) => on(node.name).check(node, reads),
    read: (asks, node) => on(node.name).read(asks, node),
    claims: (member, node) => on(node.name).claims(member, node),
    askPeers: (members, from) => on(from.name).askPeers(members, from),
    drift: (facts, node, member, seen) => on(node.name).drift(facts, node, member, seen),
    forecast: (start) => on(start.node.name).forecast?.(start),
    ...common.writes && { writes: (change, node, seen) => on(node.name).writes?.(change, node, seen) ?? {} },
    leaderPorts: (node) => on(node.name).leaderPorts?.(node) ?? [],
    ...effective && { effective: { ...effective, ask: (node) => on(node.name).effective?.ask(node) ?? "" } },
    forbids: (change, seen) => about(change).forbids(change, seen),
    ...common.backupData && { backupData: (source) => on(source.node.name).backupData?.(source) },
    ...common.backupReadBack &&
      { backupReadBack: (source, revision) => on(source.node.name).backupReadBack?.(source, revision) },
    ...common.newClient && { newClient: (node) => on(node.name).newClient?.(node) },
    ...ports && { ports: (node) => on(node.name).ports?.(node) ?? [] },
    ...comparison && {
      comparison: {
        ask: (node, seen) => on(node.name).comparison?.ask(node, seen) ?? "",
        read: (asks, node) => on(node.name).comparison?.read(asks, node) ?? [],
      },
    },
    ...diagnostics && {
      diagnostics: { ...diagnostics, ask: (node) => on(node.name).diagnostics?.ask(node) ?? "" },
    },
    survey: survey &&
      {
        ...survey,
        ask: (node, silent, isConfirmed) => on(node.name).survey?.ask(node, silent, isConfirmed) ?? "",
        ...load && {
          load: {
            ...load,
            command: (node, seen) => (on(node.name).survey?.load ?? load).command(node, seen),
          },
        },
      },
    consequences: (source) => on(source.node.name).consequences?.(source) ?? {},
    tasks: (common.tasks ?? []).map((task): ServiceTask => {
      const own = (node: string): ServiceTask =>
        on(node).tasks?.find(({ name }) => name === task.name) ?? task;
      return {
        ...task,
        check: task.check && ((node) => own(node.name).check?.(node)),
        due: (facts) => own(facts.node.name).due(facts),
        steps: (due, context) => own(due.node.name).steps(due, context),
      };
    }),
    steps(change, context) {
      const stepsOn = cached((node) => on(node).steps(change, context));
      const subject = subjectOf(change);
      const steps = subject === undefined ? common.steps(change, context) : stepsOn(subject);
      return placedSteps(steps, stepsOn, possibleVoters(change, context.seen));
    },
  };
}

function subjectOf(change: Change): string | undefined {
  if ("node" in change) return change.node?.name;
  return "nodes" in change ? change.nodes[0]?.name : undefined;
}

interface Voter {
  readonly node: string;
  readonly id: string | undefined;
}

/** The nodes on which a step for any voter may run, the safest first: those that the change does not touch. */
function possibleVoters(change: Change, seen: Observation): readonly Voter[] {
  const subject = subjectOf(change);
  const touched = "member" in change ? change.member.id : undefined;
  const healthy = seen.members.flatMap(({ id, node, role, health }) =>
    role === "voter" && health === "healthy" && node !== undefined && seen.nodes[node]?.reached
      ? [{ id, node }]
      : []
  ).toSorted((a, b) => Number(a.id === touched) - Number(b.id === touched));
  const joins = subject !== undefined && healthy.every(({ node }) => node !== subject);
  return joins ? [...healthy, { node: subject, id: undefined }] : healthy;
}

/** Takes each step from the binding of the node on which it runs. A step for any voter is pinned to one if it differs between them. */
function placedSteps(
  steps: readonly Step[],
  stepsOn: On<readonly Step[]>,
  voters: readonly Voter[],
): readonly Step[] {
  const version = (of: Step, node: string): Step | undefined => stepsOn(node).find(({ id }) => id === of.id);
  const place = (one: Step): Step | undefined => {
    const { on } = one;
    if (on.on === "management") return one;
    if (on.on === "node") return version(one, on.node);
    const able = voters.filter(({ id }) => on.on === "leader" || on.not === undefined || id !== on.not);
    const versions = able.map(({ node }) => version(one, node));
    const [first] = versions;
    const node = able[0]?.node;
    if (node === undefined) return one;
    if (new Set(versions.map((each) => JSON.stringify(each))).size === 1) return first;
    // The leader is only known when the step starts.
    return on.on === "leader" ? undefined : first && { ...first, on: { on: "node", node } };
  };
  const withInput = (one: Step | undefined): Step | undefined => {
    if (one?.action.do !== "run" || one.action.input?.on.on !== "node") return one;
    const source = version(one, one.action.input.on.node)?.action;
    return source?.do === "run" && source.input
      ? { ...one, action: { ...one.action, input: source.input } }
      : undefined;
  };
  const placed = steps.map((one) => withInput(place(one)));
  const nodes = new Set(steps.flatMap(({ on }) => on.on === "node" ? on.node : []));
  const unplaced = steps.find((_, at) => placed[at] === undefined) ??
    [...nodes].flatMap((node) => stepsOn(node).filter(({ on }) => on.on === "node" && on.node === node))
      .find(({ id }) => steps.every((one) => one.id !== id));
  return unplaced === undefined ? placed.flatMap((one) => one ?? []) : [
    step(
      "refuse",
      refuse({
        rule: "playbook",
        evidence: `the step ${unplaced.id} cannot be planned, because the options differ between the nodes`,
        unblock:
          "change the playbook to run that step on a specific node, or use the same options on all nodes",
        reason: { kind: "wrongStep", step: unplaced.id },
      }),
    ),
  ];
}
