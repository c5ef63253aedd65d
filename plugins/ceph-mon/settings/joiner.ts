/**
 * Predicts the options with which a monitor would join, and gives it those of its peers. Quorate does not own ceph.conf, so it
 * writes them as flags into a drop-in of the unit (docs/design/services.md).
 *
 * @module
 */
import {
  advise,
  configures,
  type GivenSettings,
  type HostNode,
  type Joiner,
  node,
  type Objection,
  type Observation,
  run,
  running,
  type Settings,
  settingsLikePeers,
  sh,
  type Step,
  step,
} from "quorate";
import type { Context } from "../context.ts";
import { detailsOf } from "../details.ts";
import { type CephMonOptions, monitorOn } from "../options.ts";
import { healthyNodes } from "./effective.ts";
import { CONFIG_FILE, DATABASE, withLegacyAuth } from "./running.ts";
import { cephMonSettings } from "./table.ts";
import { itemsOf } from "./values.ts";

const DROP_IN = "Quorate's drop-in";

const withSource = (values: Settings | undefined, source: string, isFixed = false): GivenSettings =>
  Object.fromEntries(
    Object.entries(values ?? {}).map(([name, value]) => [name, { value, source, ...isFixed && { isFixed } }]),
  );

/** The entries of the config database that apply to this monitor. One for its own name is the operator's decision. */
function storedFor(id: string, seen: Observation): GivenSettings {
  const sections = Object.assign({}, ...healthyNodes(seen).map((facts) => detailsOf(facts).storedSettings));
  return {
    ...withSource({ ...sections["global"], ...sections["mon"] }, DATABASE),
    ...withSource(sections[`mon.${id}`], `${DATABASE} (mon.${id})`, true),
  };
}

/** The settings with which the monitor on this node would join. */
export function monitorJoiner(host: HostNode, seen: Observation, options: CephMonOptions): Joiner {
  const facts = seen.nodes[host.name];
  const { hostSettings = {}, writtenSettings, hasCephArgs } = detailsOf(facts);
  const peers = healthyNodes(seen);
  // A monitor gets the database only with its copy of the store. So it needs a flag for what the others require before that.
  const stored = Object.entries(storedFor(monitorOn(host, options), seen)).filter(([name, { value }]) =>
    !cephMonSettings.hasTrait(name, "beforeSync") ||
    !peers.some(({ running }) => running && cephMonSettings.isSame(name, running[name]?.value, value))
  );
  return {
    node: host,
    configured: {},
    found: {
      ...withSource(writtenSettings, DROP_IN),
      ...Object.fromEntries(stored),
      ...withLegacyAuth(withSource(hostSettings, `${CONFIG_FILE} or the unit`, true)),
    },
    // A monitor needs no ceph.conf, so the host of a member has its settings even without that file.
    hasOwnFile: typeof facts?.latch === "object" || Object.keys(hostSettings).length > 0,
    // The drop-in would either hide the operator's variable, or have no effect.
    unwritable: hasCephArgs && CONFIG_FILE,
  };
}

/** The options that the drop-in of this node needs: the corrections, and its present options that nothing else replaces. */
function optionsToWrite(host: HostNode, seen: Observation, options: CephMonOptions): Settings {
  const joiner = monitorJoiner(host, seen, options);
  const kept = Object.entries(detailsOf(seen.nodes[host.name]).writtenSettings ?? {})
    .filter(([name]) => joiner.found[name]?.source === DROP_IN);
  return { ...Object.fromEntries(kept), ...settingsLikePeers(cephMonSettings, joiner, seen) };
}

/** The settings that must be equal, as the joiner will have them. One that keeps its default is omitted. */
export function correctedSettings(host: HostNode, seen: Observation, options: CephMonOptions): Settings {
  const found = Object.entries(monitorJoiner(host, seen, options).found).map((
    [name, { value }],
  ) => [name, value]);
  return { ...Object.fromEntries(found), ...optionsToWrite(host, seen, options) };
}

/**
 * The drop-in's options as flags. `--default-NAME` has the lowest precedence, so a later entry in ceph.conf or in the config database
 * still takes effect. Only a value that has to override the database gets an ordinary flag.
 */
export function flagsLikePeers(
  host: HostNode,
  { seen, options }: Pick<Context, "seen" | "options">,
): readonly string[] {
  const joiner = monitorJoiner(host, seen, options);
  return Object.entries(optionsToWrite(host, seen, options)).flatMap(([name, value]) => {
    // CEPH_ARGS is split at spaces.
    const assignment = `${name.replaceAll("_", "-")}=${itemsOf(value).join()}`;
    if (joiner.found[name]?.source === DATABASE) return [`--${assignment}`];
    return cephMonSettings.isSame(name, value, undefined) ? [] : [`--default-${assignment}`];
  });
}

/** Writes the drop-in before the store is created, or deletes one that is no longer needed. */
export function writeSettings(host: HostNode, context: Context): readonly Step[] {
  const flags = flagsLikePeers(host, context);
  if (flags.length === 0 && detailsOf(context.seen.nodes[host.name]).writtenSettings === undefined) return [];
  return [
    step(`settings:${host.name}`, run(sh`ceph_set_flags ${monitorOn(host, context.options)} ${flags}`), {
      title: flags.length === 0
        ? `delete the settings that Quorate gave an earlier monitor on ${host.name}`
        : `give the monitor on ${host.name} the settings of the others: ${flags.join(" ")}`,
      on: node(host),
      effect: configures(host, "unchanged"),
      unless: running(host),
    }),
  ];
}

/** A monitor votes from its first start, so it waits until its host's settings have been read. */
export function hasUnreadSettings({ name }: HostNode, seen: Observation): Objection | undefined {
  return detailsOf(seen.nodes[name]).isConfigUnread && {
    rule: "S12",
    evidence:
      `ceph-conf timed out on ${name}, so it is unknown whether a monitor there would have the settings of the others`,
    unblock: advise({ nothing: "the next run checks again" }),
    reason: { kind: "notServing", node: name },
    passes: true,
  };
}
