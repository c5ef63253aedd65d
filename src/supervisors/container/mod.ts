/**
 * systemd as the supervisor of a service that runs in a container: the unit's command is `podman run`, `docker run` or `ctr run`.
 * The options of such a service name paths of the host, except for binaries, which are paths in the image.
 *
 * The host needs neither the service's tools nor Java: they run from an unpacked copy of the image. So they must be
 * statically linked, or compatible with the host's C library. The image's version is not checked.
 *
 * @module
 */
import { type AdviceText, asAdvice } from "../../model/advice/advice_text.ts";
import { advise } from "../../model/advice/advise.ts";
import { oneAtATime } from "../../model/advice/manual_work.ts";
import type { Change } from "../../model/runs/change.ts";
import type { HostNode } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import type { OptionSpec } from "../../playbook/contract/options.ts";
import type { Described } from "../../playbook/contract/define_plugin.ts";
import type { NodeReading } from "../../playbook/contract/plugin.ts";
import { quote } from "../../playbook/dsl/render.ts";
import type { Supervisor } from "../../playbook/contract/supervisor.ts";
import { withOverrides } from "../overrides.ts";
import { systemd } from "../systemd/mod.ts";
import command from "./command.sh" with { type: "text" };
import overrides from "./overrides.sh" with { type: "text" };
import runtime from "./runtime.sh" with { type: "text" };

/** The option `container` of a plugin. */
export const containerOption = {
  kind: "boolean",
  doc:
    "true: the unit runs the service in a container, with podman, Docker or ctr. The paths of binaries then refer to the container image. Default: false.",
} as const satisfies OptionSpec;

const IMAGES = "/var/cache/quorate/images/";

/** The host path of a file from the unit's image, in the copy that `container_tools` makes. */
export const inImage = (unit: string, path: string): string => `${IMAGES}${unit}/root${path}`;

const byTools = new Map<string, Supervisor>();

/** The supervisor for a service in a container. `tools` are the paths of the service's tools in the image. */
function containerSupervisor(tools: readonly string[]): Supervisor {
  const paths = tools.map(quote).join(" ");
  const supervisor = byTools.get(paths) ?? {
    ...systemd,
    programs: [...systemd.programs, "awk", "find", "tar"],
    shell: `${systemd.shell}\n${command}\n${runtime}\ncontainer_tool_paths() {\n\techo ${paths}\n}\n`,
    overrides,
  };
  byTools.set(paths, supervisor);
  return supervisor;
}

/** What a plugin supplies so that its service can run in a container. */
export interface Contained {
  /** The paths in the image of the tools that commands call by name. */
  readonly tools: readonly string[];
  /** Functions that replace the plugin's own; see {@linkcode withOverrides}. */
  readonly overrides: string;
  /** Shell text that runs after the plugin's check. It may write further obstacles to `container.out`. */
  readonly afterCheck: string;
  /** The programs of the plugin that the image has, so the host does not need them. */
  readonly provided: readonly string[];
  /** Options that are set, and that Quorate does not support for containers. */
  readonly unsupported: readonly string[];
}

/** Adapts a service so that it runs in a container. */
export function inContainer<B>(plain: Described<B>, contained: Contained): Described<B> {
  const { brings: _brings, certificates: _certificates, ...rest } = plain;
  const names = [IMAGES, ...contained.tools.map((path) => path.slice(path.lastIndexOf("/") + 1))];
  const prelude = (text: string): string =>
    `container_unit=${quote(plain.unit)}\n${
      names.some((name) => text.includes(name)) ? 'container_tools "$container_unit" || exit\n' : ""
    }`;
  return {
    ...rest,
    prelude,
    // The prelude names the unit, which may differ between nodes, so it is part of each node's placement.
    placeOn: () => ({ unit: plain.unit, dataDir: plain.dataDir, logDir: plain.logDir, prelude }),
    supervisor: containerSupervisor(contained.tools),
    programs: (plain.programs ?? []).filter((one) => !contained.provided.includes(one)),
    shell: withOverrides(plain.shell ?? "", contained.overrides),
    check: (node, reads) => `${plain.check(node, reads)}\n${contained.afterCheck}\n`,
    read(asks, node) {
      const reading: NodeReading = { ...plain.read(asks, node), ...asks.unpacking && { toolsPending: true } };
      const [what, now, dataVisibility] = asks.container?.out.split("\n") ?? [];
      if (!what || !now) return reading;
      const details = { ...reading.details, container: `${what}\n${now}` };
      // If the data path is a host path, the service does use a volume, and the config only names the wrong directory.
      const usesHostPath = /^\/(?!\(container\))/.test(reading.dataPath ?? "");
      if (dataVisibility === "volatile" && !usesHostPath) {
        return { ...reading, details, volatile: { what, now: asAdvice(now) } };
      }
      // If only part of the data is visible from the host, it proves neither a wipe nor damage.
      return dataVisibility === "unseen"
        ? { ...reading, details, disk: "unknown", damage: undefined, blank: false }
        : { ...reading, details };
    },
    forbids: (change, seen) =>
      unsupported(change, contained.unsupported) ?? obstacle(change, seen) ?? plain.forbids?.(change, seen),
  };
}

function unsupported(change: Change, [option]: readonly string[]): Refusal | undefined {
  const refusal = (evidence: string, unblock: AdviceText): Refusal => ({
    rule: "S22",
    evidence,
    unblock,
    reason: { kind: "unsupported", what: "container" },
    preconditions: [{ kind: "changedByHand", what: "container" }],
  });
  if (option !== undefined) {
    const key = `options.${option}`;
    return {
      ...refusal(`${key} is not supported for a service in containers`, advise({ removeKey: key })),
      preconditions: [{ kind: "configured", key }],
    };
  }
  if (change.case === "bootstrap") {
    return refusal(
      "Quorate does not form a cluster in containers",
      advise({ start: "the containers from their units" }, "then", { run: "quorate init --from HOST" }),
    );
  }
  return change.case === "upgrade" || change.case === "downgrade"
    ? {
      ...refusal(
        "Quorate does not change the image of a container",
        advise(
          { removeKey: "the version key" },
          { set: "the new image", in: "each unit" },
          "and",
          { restart: oneAtATime() },
        ),
      ),
      effect: { does: "restarts" },
    }
    : undefined;
}

function nodesOf(change: Change): readonly (HostNode | undefined)[] {
  if ("node" in change) return [change.node];
  return "nodes" in change ? change.nodes : [];
}

/** Refuses a change that starts or configures a node whose unit Quorate cannot work with. */
function obstacle(change: Change, { nodes }: Observation): Refusal | undefined {
  if (change.case === "remove" || change.case === "retire") return undefined;
  return nodesOf(change).flatMap((node): readonly Refusal[] => {
    const details = nodes[node?.name ?? ""]?.details ?? {};
    const [what, now] = "container" in details ? String(details.container).split("\n") : [];
    return node === undefined || what === undefined || now === undefined ? [] : [{
      rule: "node",
      evidence: `${node.name}: ${what}`,
      unblock: asAdvice(now),
      reason: { kind: "unsupported", what: "container", node: node.name },
      preconditions: [{ kind: "hostSetting", node: node.name }],
    }];
  })[0];
}
