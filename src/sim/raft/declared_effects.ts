/**
 * Fits a plugin's service to the default model. The simulator cannot run the plugin's commands, so it replaces each with one
 * that does what the step declares. Steps keep their order, guards, retries and late values.
 *
 * Only commands that consist of `quorate_*` functions really run, and probes that run a command pass. The model supplies
 * the facts, so it does not call the plugin's `check`, `read`, `claims`, `caughtUp` or `forbids`. Steps that
 * need `settings` or `details` get them from `sampleSettings` or `sampleDetails`.
 *
 * If the plugin declares the config's settings with `configured`, they are simulated too. A step that configures a node
 * writes what `writes` returns, and the next start runs with that.
 *
 * @module
 */
import type { Case, Change } from "../../model/runs/change.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { formerClusters, type Observation, type Target } from "../../model/facts/observation.ts";
import type { Settings } from "../../model/settings/settings.ts";
import { sampleCase } from "../../plan/sample.ts";
import type { Service } from "../../playbook/contract/plugin.ts";
import type { ServiceLayout } from "../../playbook/contract/service_layout.ts";
import { type Command, type Late, latesOf, sh } from "../../playbook/dsl/command.ts";
import { type Effect, preflightNodeOf } from "../../playbook/dsl/effect.ts";
import { changesRecord, hostOf } from "../../playbook/dsl/effect_traits.ts";
import { commandsOf } from "../../playbook/dsl/evaluate.ts";
import type { Probe } from "../../playbook/dsl/probe.ts";
import { run, type Step } from "../../playbook/dsl/step.ts";
import { anyVoter } from "../../playbook/dsl/where.ts";
import * as shared from "../../playbook/standard/fence_latch_steps.ts";
import * as starting from "../../playbook/standard/start_steps.ts";
import type { Feature, Model } from "../model.ts";
import type { SimulatedService } from "../scenario.ts";
import { defaultModel, type FileDetails, urlOf } from "./model.ts";

/** The service on the default model. The plugin's node check is not run, so its versions and URLs are unknown. */
export function onDefaultModel(plugin: Service, target: Target, fileDetails?: FileDetails): SimulatedService {
  const { placeOn: _placeOn, prelude: _prelude, recordIn: _recordIn, ...rest } = plugin;
  const layout = { ...rest, service: plugin.name, diskId: "disk_id" };
  const service: Service = {
    ...rest,
    shell: "",
    claims: (member, node) => member.peerUrls.includes(urlOf(node)),
    caughtUp: (learner, leader) => learner.term === leader.term ? learner.local : "no",
    drift: configuredDrift(plugin),
    forbids: () => undefined,
    steps: (change, context) => {
      const all = plugin.steps(change, context);
      const writes = (node: HostNode): Settings => writtenBy(plugin, change, node, context.seen);
      return all.flatMap((step) =>
        simulated(step, { kind: change.case, all, seen: context.seen, nodes: target.nodes, layout, writes })
      );
    },
  };
  return { service, target, model: modelFor(plugin, target, fileDetails) };
}

/** The plugin's drift in the config's settings. Any other drift depends on facts that only its node check has. */
const configuredDrift = (plugin: Service): Service["drift"] => (facts, node, member, seen) => {
  const keys = Object.keys(plugin.configured?.(node) ?? {});
  if (keys.length === 0) return { settings: {} };
  const differing = Object.entries(plugin.drift(facts, node, member, seen).settings)
    .filter(([key, value]) => keys.includes(key) && facts.settings?.[key] !== value);
  return { settings: Object.fromEntries(differing) };
};

const CONFIGURING_CASES: readonly Case[] = [
  "bootstrap",
  "add",
  "replace",
  "repairWiped",
  "repairCrashed",
  "rebuild",
];

/** The settings that a change writes on a node. */
function writtenBy(plugin: Service, change: Change, node: HostNode, seen: Observation): Settings {
  if (plugin.configured === undefined) return {};
  if (change.case === "repairConfig") return { ...change.settings, ...plugin.writes?.(change, node, seen) };
  if (!CONFIGURING_CASES.includes(change.case)) return {};
  return plugin.writes?.(change, node, seen) ?? plugin.configured(node);
}

/** The model for this plugin. Its features follow from the plans for sample changes. */
function modelFor(plugin: Service, target: Target, fileDetails?: FileDetails): Model {
  const stepsOf = (kind: Case): readonly Step[] => {
    const { seen, change } = sampleCase({ ...target, desired: target.nodes }, kind);
    return plugin.steps(change, { seen, desired: target.nodes, backup: false, joinTimeoutMs: 0 });
  };
  const isRefused = (kind: Case): boolean => stepsOf(kind).some(({ action }) => action.do === "refuse");
  const lacking: readonly (Feature | false)[] = [
    !stepsOf("add").some(({ effect }) => preflightNodeOf(effect) !== undefined) && "preflight",
    plugin.ports === undefined && "ports",
    plugin.comparison === undefined && "comparison",
    isRefused("rebuild") && "rebuild",
    (plugin.survey === undefined || isRefused("recover")) && "recover",
  ];
  const handsOver = !stepsOf("remove").some(({ effect }) => "elects" in effect);
  const registers = stepsOf("add").some(({ effect }) => effect.does === "registersLearner");
  return defaultModel(
    plugin,
    { handsOver, registers },
    lacking.filter((feature) => feature !== false),
    fileDetails,
  );
}

/** The change that a step belongs to. */
interface Context {
  readonly kind: Case;
  readonly all: readonly Step[];
  readonly seen: Observation;
  readonly nodes: readonly HostNode[];
  readonly layout: ServiceLayout;
  readonly writes: (node: HostNode) => Settings;
}

/** The model cannot answer a probe that runs a command. Such a guard never skips its step, and such a check always passes. */
const isAnswerable = (probe: Probe | undefined): probe is Probe =>
  probe !== undefined && commandsOf(probe).length === 0;

/**
 * Where the step runs in the simulator. The model's commands act on the host that runs them, and the management node runs no
 * command.
 */
function placeOf({ effect, on }: Step): Step["on"] {
  const host = hostOf(effect);
  if (host !== undefined) return { on: "node", node: host };
  return on.on === "management" && changesRecord(effect) ? anyVoter() : on;
}

function guardOf(
  unless: Probe | undefined,
  onlyIf: Probe | undefined,
): Pick<Step, "unless" | "onlyIf" | "idempotent"> {
  if (isAnswerable(unless)) return { unless };
  return isAnswerable(onlyIf) ? { onlyIf } : { idempotent: true };
}

function simulated(step: Step, context: Context): readonly Step[] {
  const { unless, onlyIf, verify, undo, ...rest } = step;
  const { action, effect } = step;
  if (action.do === "wait") return isAnswerable(action.until) ? [step] : [];
  if (action.do === "must") return isAnswerable(action.hold) ? [step] : [];
  if (action.do !== "run") return [step];
  const command = commandFor(action.command, effect, context);
  return [{
    ...rest,
    action: run(withSettings(command, effect, context)),
    on: placeOf(step),
    ...guardOf(unless, onlyIf),
    ...isAnswerable(verify) && { verify },
    ...undo && {
      undo: {
        ...undo,
        // No effect can name a learner that has no id yet, so this undo declares none.
        command: effect.does === "registersLearner"
          ? sh`raft_unregister ${effect.node}`
          : commandFor(undo.command, undo.effect, context),
      },
    },
  }];
}

function withSettings(command: Command, effect: Effect, { nodes, writes }: Context): Command {
  if (effect.does !== "configures" || effect.program !== undefined) return command;
  const node = nodes.find(({ name }) => name === effect.node);
  const lines = Object.entries(node === undefined ? {} : writes(node)).map(([key, value]) =>
    `${key}=${value}`
  );
  return lines.length === 0 ? command : sh`raft_set ${lines} && ${command}`;
}

/** The text of a command without its arguments. */
const outline = ({ sh: parts, args }: Command): string =>
  parts.map((part, index) => {
    const arg = args[index];
    return typeof arg === "object" && "sh" in arg ? part + outline(arg) : part;
  }).join("");

/** The command only calls Quorate's shell functions, which the simulated hosts have. */
const isBuiltIn = (command: Command): boolean =>
  outline(command).split("&&").every((call) => /^ *(quorate|sv)_\w+( [\w =]*)?$/.test(call));

function commandFor(original: Command, effect: Effect, context: Context): Command {
  const command = isBuiltIn(original) ? original : replacement(effect, context, latesOf(original));
  if (effect.does === "succeeds") return sh`raft_prepare_successor ${effect.former} && ${command}`;
  if (effect.does !== "starts") return command;
  const { kind, all, seen } = context;
  if (kind === "repairWiped" && all.every((step) => step.effect.does !== "removes")) {
    return sh`raft_first_start same && ${command}`;
  }
  if (effect.as === "itself") return command;
  const declares = (does: Effect["does"], name: string): boolean =>
    all.some(({ effect: other }) => other.does === does && "node" in other && other.node === name);
  if (effect.as === "existing") {
    // Where no step registers a learner, it becomes one by its start, as a controller of Kafka does.
    const roleWithoutVote = declares("registersLearner", effect.node) ? "registered" : "learner";
    return sh`raft_first_start ${effect.votes ? "voter" : roleWithoutVote} && ${command}`;
  }
  // A bootstrap may found the cluster on one node, and let the others join it.
  const intent = all.map((step) => step.effect).find((other) => other.does === "intends")?.intent ??
    seen.nodes[effect.node]?.intent;
  const joinsLater = (name: string): boolean => declares("intends", name) && !declares("starts", name);
  const founders = (typeof intent === "object" ? intent.members : []).filter((name) =>
    !declares("promotes", name) && !joinsLater(name)
  );
  return sh`raft_first_start new ${founders} && ${command}`;
}

/** The late values stay, because a step cannot run before they exist (S24). */
function replacement(effect: Effect, context: Context, lates: readonly Late[]): Command {
  const command = declared(effect, context);
  return command === undefined ? sh`true ${lates}` : sh`true ${lates} && ${command}`;
}

/** A command that has this effect; undefined where a simulated host needs none. */
function declared(effect: Effect, { seen, nodes, layout }: Context): Command | undefined {
  const commandOf = (build: (node: HostNode) => Step): Command | undefined => {
    const host = nodes.find(({ name }) => name === hostOf(effect));
    const action = host && build(host).action;
    return action?.do === "run" ? action.command : undefined;
  };
  switch (effect.does) {
    case "nothing":
      return effect.tries === undefined ? undefined : sh`raft_preflight`;
    case "intends":
      return commandOf((node) =>
        starting.writeIntent(
          node,
          nodes.filter((founder) => effect.intent.members.includes(founder.name)),
          effect.intent.token,
          layout,
        )
      );
    case "configures":
      return {
        new: sh`quorate_disable ${layout.unit}`,
        existing: sh`quorate_unmark ${layout.service} intent started && quorate_enable ${layout.unit}`,
        formed: sh`quorate_enable ${layout.unit}`,
        unchanged: effect.program === undefined ? undefined : sh`raft_install ${effect.program}`,
      }[effect.join];
    case "starts":
      if (effect.as === "itself") return commandOf((node) => starting.startOwn(node, seen, layout));
      if (effect.as === "new") return commandOf((node) => starting.startNew(node, layout));
      return commandOf((node) => starting.startExisting(node, layout));
    case "restarts":
      return sh`quorate_restart ${layout.unit}`;
    case "fences":
      return commandOf((node) => shared.fence(node, layout));
    case "unfences":
      return commandOf((node) => starting.stageNode(node, layout));
    case "setsAside":
      return effect.rebuilds
        ? sh`quorate_set_aside ${layout.dataDir} ${effect.whose} ${layout.diskId} ${layout.unit} ${layout.process} unreadable`
        : commandOf((node) => shared.setAside(node, effect.whose, layout));
    case "prunes":
      return commandOf((node) => shared.prune(node, effect.paths, layout));
    case "latches":
      return commandOf((node) => shared.latch(node, layout, [...formerClusters(seen.nodes)]));
    case "unlatches":
      return sh`quorate_unmark ${layout.service} latch`;
    case "forgets":
      return sh`quorate_forget ${layout.service} ${effect.cluster}`;
    case "succeeds": {
      const identity = seen.nodes[effect.node]?.data.identity;
      return commandOf((node) =>
        starting.activateNewCluster(
          node,
          typeof identity === "object" ? identity.memberId : "none",
          effect.former,
          layout,
        )
      );
    }
    case "formed":
      return commandOf((node) => starting.clearIntent(node, layout));
    case "registersLearner":
      return sh`raft_register ${effect.node}`;
    case "promotes":
      return sh`raft_promote ${effect.node}`;
    case "removes":
      return sh`raft_remove ${effect.member}`;
    case "movesLeaderFrom":
      return sh`raft_transfer ${effect.member}`;
    // `provisions` runs on the management node, and the rules refuse `tests`.
    case "provisions":
    case "tests":
      return undefined;
    // A simulated host applies the next three effects whatever the command is. No peer URL ever changes in this model.
    case "pauses":
    case "reboots":
    case "maintains":
    case "updatesPeerUrl":
      return undefined;
  }
}
