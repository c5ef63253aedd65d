/**
 * Keeps a member's own attributes, such as its priority, through its repair. The repair first removes the member from the
 * list, and may be interrupted then. So a mark on its node stores the attributes until the new member is latched.
 *
 * @module
 */
import type { HostNode, NodeFacts } from "../../model/facts/node.ts";
import { type Member, memberOn, type Observation } from "../../model/facts/observation.ts";
import { outputOf } from "../checks/answers.ts";
import type { Asks } from "../contract/plugin.ts";
import { type Command, sh } from "../dsl/command.ts";
import { nothing } from "../dsl/effect.ts";
import { run, type Step, step } from "../dsl/step.ts";
import { node as stepOn } from "../dsl/where.ts";
import type { PlanContext } from "../standard/steps.ts";
import type { Attributes, BaseOptions, ListedMember } from "./spec.ts";

/** Two lines of the mark: `clusterId=7f3a`, and `attributes={"priority":"2"}`. */
const SAVED_ATTRIBUTES = /^clusterId=(.+)\nattributes=(\{[^\n]*\})$/m;

type Context = PlanContext<BaseOptions>;

/** The `details` of a node. */
interface AttributeFacts {
  /** By member id, from this node's member list. */
  readonly listed?: Readonly<Record<string, Attributes>>;
  /** From this node's mark. */
  readonly saved?: { readonly clusterId: string; readonly attributes: Attributes };
}

const MARK = "attributes";
const MARK_PATH = `"/var/lib/quorate/$service/${MARK}"`;

export const askAttributes: string = `[ ! -e ${MARK_PATH} ] || ask attributes 2 cat -- ${MARK_PATH}`;

export function readAttributes(asks: Asks, members: readonly ListedMember[]): AttributeFacts {
  const entries = members.flatMap(({ id, attributes }) => attributes ? [[id, attributes]] : []);
  const listed: Record<string, Attributes> = Object.fromEntries(entries);
  const [, clusterId, json] = SAVED_ATTRIBUTES.exec(outputOf(asks.attributes) ?? "") ?? [];
  if (clusterId === undefined || json === undefined) return { listed };
  try {
    return { listed, saved: { clusterId, attributes: JSON.parse(json) } };
  } catch {
    // The mark is not valid JSON. Quorate writes marks atomically, so it has not written this one.
    return { listed };
  }
}

const factsOf = (facts: NodeFacts | undefined): AttributeFacts => facts?.details ?? {};

/** Whether any node lists a member with attributes. */
export const hasAttributes = ({ nodes }: Observation): boolean =>
  Object.values(nodes).some((facts) => Object.keys(factsOf(facts).listed ?? {}).length > 0);

/** The attributes with which this node joins. The entry of a learner may lack those that `promote` sets. */
export function attributesOn(seen: Observation, node: string): Attributes | undefined {
  const member = memberOn(seen, node);
  const trusted = Object.values(seen.nodes).find(({ view }) =>
    view?.linearizable === "yes" && view.identity?.clusterId === seen.clusterId
  );
  const listed = member && factsOf(trusted).listed?.[member.id];
  const { saved } = factsOf(seen.nodes[node]);
  const isRepairUnfinished = saved !== undefined && saved.clusterId === seen.clusterId &&
    member?.role !== "voter";
  return isRepairUnfinished ? saved.attributes : listed;
}

/** The step that stores the attributes on the node, before the removal of a member whose node is going to join again. */
export function saveAttributes(member: Member, { service, seen, desired }: Context): readonly Step[] {
  const node = desired.find(({ name }) => name === member.node);
  const attributes = node && attributesOn(seen, node.name);
  if (node === undefined || attributes === undefined || !seen.nodes[node.name]?.reached) return [];
  // A learner may be removed because its disk is full. If it is part of a repair, its node has the mark already.
  if (member.role !== "voter") return [];
  const lines = [`clusterId=${seen.clusterId}`, `attributes=${JSON.stringify(attributes)}`];
  return [step(`save-attributes:${node.name}`, run(sh`quorate_mark ${service} ${MARK} ${lines}`), {
    title: `save the attributes of ${node.name} for its join`,
    on: stepOn(node),
    effect: nothing,
    idempotent: true,
  })];
}

/** Deletes the stored attributes. It runs with the latch, because the member list has the attributes again by then. */
export function dropSavedAttributes({ name }: HostNode, { service, seen }: Context): Command | undefined {
  const mayHaveMark = hasAttributes(seen) || factsOf(seen.nodes[name]).saved !== undefined;
  return mayHaveMark ? sh`quorate_unmark ${service} ${MARK}` : undefined;
}
