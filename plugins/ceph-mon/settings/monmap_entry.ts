/**
 * Carries a monitor's entry of the monmap over to its successor on the same node. `mon remove` drops the entry, so the mark
 * `entry` on that node keeps it until the successor has joined. The join restores the entry before it deletes the mark,
 * so the next run finishes what a killed run has left.
 *
 * A new monitor can be disallowed as a leader only after it has joined. That is safe if another monitor that may lead
 * is in the same quorum, which a write proves.
 *
 * @module
 */
import {
  type Asked,
  type Command,
  configures,
  type HostNode,
  type Member,
  node,
  nothing,
  type Observation,
  outputOf,
  run,
  sh,
  type Step,
  step,
} from "quorate";
import type { MonmapEntry } from "../check/mon_status.ts";
import { type Context, duringElection, election, leaders, monitors } from "../context.ts";
import { detailsOf } from "../details.ts";
import { monitorOn } from "../options.ts";
import { healthyNodes } from "./effective.ts";
import { withoutGeneration } from "./new_name.ts";

/** Reads the mark `entry`, whose lines are those of `linesOf`. */
export function entryIn(mark: Asked | undefined): MonmapEntry | undefined {
  const lines = [...(outputOf(mark) ?? "").matchAll(/^(disallowed|priority|weight|location)=(.+)$/gm)];
  return lines.length === 0 ? undefined : Object.fromEntries(lines.map(([, key, value]) => [key, value]));
}

const linesOf = (entry: MonmapEntry): readonly string[] =>
  Object.entries(entry).map(([key, value]) => `${key}=${value}`);

/** What the quorum's monmap says of this monitor. Undefined if it has only the defaults. */
export const entryOf = (id: string, seen: Observation): MonmapEntry | undefined =>
  healthyNodes(seen).map((facts) => detailsOf(facts).entries).find((all) => all !== undefined)?.[id];

/** An entry in words, such as "disallowed_leaders, weight 10". */
const entryText = ({ disallowed, priority, weight, location }: MonmapEntry): string =>
  [
    disallowed && "disallowed_leaders",
    priority && `priority ${priority}`,
    weight && `weight ${weight}`,
    location && `location ${location}`,
  ].filter(Boolean).join(", ");

/** The words that the title of a removal adds if the monitor's entry has more than the defaults. */
export function entryRemark({ id }: Member, seen: Observation): string {
  const entry = entryOf(id, seen);
  return entry === undefined ? "" : `, with its entry in the monmap (${entryText(entry)})`;
}

/** The member on a former host of this node. A monitor of another node may be at another site, so it passes nothing on. */
export function predecessorOf(host: HostNode, { seen, options }: Context): Member | undefined {
  const name = withoutGeneration(monitorOn(host, options));
  return seen.members.find(({ id, node }) => node !== host.name && withoutGeneration(id) === name);
}

/** Records the member's entry on the host on which its successor will run. */
export function keepEntry(
  host: HostNode,
  member: Member | undefined,
  { seen, service }: Context,
  optional = false,
): readonly Step[] {
  if (member === undefined) return [];
  // Only a step without an effect on the service can be optional.
  const effect = optional ? nothing : configures(host, "unchanged");
  const mark = (command: Command, title: string): readonly Step[] => [
    step(`keep-entry:${host.name}`, run(command), {
      title,
      on: node(host),
      effect,
      idempotent: true,
      optional,
    }),
  ];
  const entry = entryOf(member.id, seen);
  if (entry !== undefined) {
    return mark(
      sh`quorate_mark ${service} entry ${linesOf(entry)}`,
      `record what the monmap says of ${member.id} (${
        entryText(entry)
      }), for the next monitor on ${host.name}`,
    );
  }
  // An earlier removal may have stopped after this step. In an unfinished join, the monitor still waits for the recorded entry.
  const facts = seen.nodes[host.name];
  if (detailsOf(facts).keptEntry === undefined || facts?.joining) return [];
  return mark(
    sh`quorate_unmark ${service} entry`,
    `delete the outdated record of a monmap entry on ${host.name}`,
  );
}

/** Gives a monitor that has just joined the entry of its predecessor. It omits what an interrupted run has already set. */
export function restoreEntry(host: HostNode, context: Context): readonly Step[] {
  const { seen, options } = context;
  const predecessor = predecessorOf(host, context);
  const wanted = predecessor ? entryOf(predecessor.id, seen) : detailsOf(seen.nodes[host.name]).keptEntry;
  if (wanted === undefined) return [];
  const id = monitorOn(host, options);
  const present = predecessor?.id === id ? undefined : entryOf(id, seen);
  const restore = (key: keyof MonmapEntry, title: string, command: Command): readonly Step[] =>
    wanted[key] === undefined || wanted[key] === present?.[key] ? [] : [
      step(`restore-${key}:${host.name}`, run(command), {
        title,
        on: node(host),
        effect: configures(host, "unchanged"),
        idempotent: true,
        retry: duringElection,
      }),
    ];

  const { priority = "", weight = "", location = "" } = wanted;
  const pause = "; writes pause for up to 5 s";
  const lostPriority =
    `${id} has the priority 0 instead of ${priority}, because Ceph has no command to set it`;
  return [
    ...restore(
      "disallowed",
      `add ${id} to disallowed_leaders, like its predecessor${pause}`,
      sh`ceph_disallow ${id} ${monitors} ${leaders} ${election}`,
    ),
    ...restore(
      "weight",
      `give ${id} the weight ${weight} of its predecessor${pause}`,
      sh`ceph_edit_map ${id} ${monitors} set-weight ${id} ${weight}`,
    ),
    ...restore(
      "location",
      `give ${id} the location ${location} of its predecessor${pause}`,
      sh`ceph_edit_map ${id} ${monitors} set_location ${id} ${location.split(" ")}`,
    ),
    ...restore(
      "priority",
      `report that ${id} lacks the priority of its predecessor`,
      sh`quorate_warn ${lostPriority}`,
    ),
  ];
}
