/**
 * A scenario as one line of text, and its values in the tables.
 *
 * @module
 */
import { conditions } from "./conditions.ts";
import { copyMistakes } from "./copy_mistakes.ts";
import { events } from "./events.ts";
import { machineLife } from "./machine_life.ts";
import { services } from "./services.ts";
import type { Choice, Role, Scenario, Service, Table, Value } from "./types.ts";
import { tools, viewFaults } from "./view_faults.ts";

export const ROLES: readonly Role[] = ["leader", "follower", "other"];

export const nameOf = (choice: Choice): string => choice.replace(/@.*/, "");
export const roleOf = (choice: Choice): Role | undefined => ROLES.find((role) => choice.endsWith(`@${role}`));

function lookUp<T>(kind: string, table: Readonly<Record<string, T>>, name: string): T {
  const found = Object.hasOwn(table, name) ? table[name] : undefined;
  if (found !== undefined) return found;
  throw new RangeError(`There is no ${kind} "${name}". Use one of: ${Object.keys(table).join(", ")}`);
}

export const serviceOf = (name: string): Service => lookUp("service", services, name);
export const eventsOf = (service: string): Table => ({
  ...events,
  ...machineLife,
  ...copyMistakes,
  ...serviceOf(service).events,
});

/** The condition, if there is one, and the events, in their order. Throws RangeError for an unknown name. */
export const valuesOf = (scenario: Scenario): readonly (readonly [Choice, Value])[] => [
  ...scenario.condition === "none"
    ? []
    : [[scenario.condition, lookUp("condition", conditions, nameOf(scenario.condition))] as const],
  ...scenario.events.map((one) => [one, lookUp("event", eventsOf(scenario.service), nameOf(one))] as const),
];

/** How many of the first values a scenario can play before it adopts the cluster. Overlapping events need Quorate. */
export function faultsBeforeAdoption(scenario: Scenario): number {
  const values = valuesOf(scenario).slice(0, scenario.overlap === undefined ? undefined : -2);
  const first = values.findIndex(([, { managed, afterAdoption }]) => managed || afterAdoption);
  return first < 0 ? values.length : first;
}

/** Why the values of the scenario cannot be combined; undefined if they can. */
export function conflictIn(scenario: Scenario): string | undefined {
  const service = serviceOf(scenario.service);
  const traits = service.traits(scenario.setUp);
  if (service.allows?.(scenario.setUp) === false) return "the values of the set-up cannot be combined";
  for (const [choice, { aimed, needs = [], fits, fourthHost }] of valuesOf(scenario)) {
    if (aimed && roleOf(choice) === undefined) return `${choice} needs one of @${ROLES.join(", @")}`;
    if (!aimed && choice.includes("@")) return `${nameOf(choice)} is not aimed at a member`;
    if (fourthHost === "spare" && !scenario.spare) return `${choice} needs spare=yes`;
    if (needs.some((trait) => !traits.includes(trait)) || fits?.(scenario) === false) {
      return `${choice} does not fit the other values`;
    }
  }
  if (scenario.adopt && faultsBeforeAdoption(scenario) === 0) {
    return "adopt=after needs a condition or a fault to begin with";
  }
  const conflict = conflictInView(scenario) ?? conflictInBystander(scenario);
  if (conflict !== undefined || scenario.overlap === undefined) return conflict;
  if (scenario.events.length < 2) return "overlap needs two events";
  const [alone] = valuesOf(scenario).slice(-2).find(([, value]) => value.alone) ?? [];
  return alone && `${alone} cannot overlap with another event`;
}

/** The set-up that can be cloned. In others, a clone would need its own certificates, names or disks. */
export function cloneableSetUp({ service, setUp }: Scenario): Scenario["setUp"] {
  const kept = Object.entries(setUp).filter(([key]) => key === "version" || key === "snapshots");
  return {
    ...simplest(service).setUp,
    ...Object.fromEntries(kept),
    ...setUp.membership && { membership: "dynamic" },
  };
}

function conflictInBystander(scenario: Scenario): string | undefined {
  if (scenario.bystander === undefined) return scenario.manager && "manager=shared needs a bystander";
  if (scenario.bystander !== "clone") return undefined;
  const needed = Object.entries(cloneableSetUp(scenario)).find(([key, value]) =>
    scenario.setUp[key] !== value
  );
  if (needed !== undefined) return `bystander=clone needs ${needed.join("=")}`;
  const [prepared] = valuesOf(scenario).find(([, { prepare }]) => prepare !== undefined) ?? [];
  const obstacle = scenario.adopt ? "adopt=after" : prepared;
  return obstacle && `bystander=clone cannot be combined with ${obstacle}`;
}

function conflictInView({ service, setUp, events, blind = [] }: Scenario): string | undefined {
  const hasTool = service in tools && !serviceOf(service).traits(setUp).includes("container");
  for (const choice of blind) {
    const { needsTool } = lookUp("fault of the view", viewFaults, nameOf(choice));
    if (choice.includes("@") && roleOf(choice) === undefined) {
      return `${choice} needs one of @${ROLES.join(", @")}`;
    }
    if ((needsTool && !hasTool) || events.includes("invalid-config")) {
      return `${choice} does not fit the other values`;
    }
  }
  const sources = new Set(blind.map((choice) => choice.split("-")[0]));
  return sources.size < blind.length
    ? "blind= takes at most one fault each of login, port and tool"
    : undefined;
}

/** The scenario of a service with the simplest value of everything. */
export const simplest = (service: string): Scenario => ({
  service,
  setUp: Object.fromEntries(
    Object.entries(serviceOf(service).dimensions).map(([name, [first = ""]]) => [name, first]),
  ),
  condition: "none",
  events: [],
  mode: "timer",
  spare: false,
  operator: "late",
});

/** Every value as `KEY=VALUE`, with one word for each event. */
export const wordsOf = (scenario: Scenario): readonly string[] => [
  ...Object.entries(scenario.setUp).map(([name, value]) => `${name}=${value}`),
  `condition=${scenario.condition}`,
  ...scenario.events.map((one) => `event=${one}`),
  ...(scenario.blind ?? []).map((one) => `blind=${one}`),
  ...scenario.bystander ? [`bystander=${scenario.bystander}`] : [],
  ...scenario.manager ? [`manager=${scenario.manager}`] : [],
  ...scenario.adopt ? [`adopt=${scenario.adopt}`] : [],
  ...scenario.overlap === undefined ? [] : [`overlap=${scenario.overlap}`],
  `step=${scenario.step ?? 1}`,
  `mode=${scenario.mode}`,
  `spare=${scenario.spare ? "yes" : "no"}`,
  `operator=${scenario.operator}`,
];

/** The service, and the values that are not the simplest: "etcd tls=mutual event=wipe@leader". */
export function lineOf(scenario: Scenario): string {
  const plain = wordsOf(simplest(scenario.service));
  return [scenario.service, ...wordsOf(scenario).filter((word) => !plain.includes(word))].join(" ");
}

/** Reads what `lineOf` writes. Throws RangeError with what is wrong. */
export function scenarioOf(line: string): Scenario {
  const [service = "", ...words] = line.trim().split(/\s+/);
  const scenario = words.reduce(withWord, simplest(service));
  const conflict = conflictIn(scenario);
  if (conflict !== undefined) throw new RangeError(`Cannot play "${line}": ${conflict}`);
  return scenario;
}

function withWord(scenario: Scenario, word: string): Scenario {
  const [key = "", value = ""] = word.split("=");
  const oneOf = <T extends string>(values: readonly T[]): T =>
    lookUp(key, Object.fromEntries(values.map((one) => [one, one])), value);
  switch (key) {
    case "condition":
      return { ...scenario, condition: value };
    case "event":
      return { ...scenario, events: [...scenario.events, value] };
    case "blind":
      return { ...scenario, blind: [...scenario.blind ?? [], value] };
    case "step":
      if (!/^[1-9]\d*$/.test(value)) {
        throw new RangeError(`step must be a whole number above 0: it is "${value}"`);
      }
      return { ...scenario, step: Number(value) };
    case "overlap":
      if (!/^([1-9]\d*|wait)$/.test(value)) {
        throw new RangeError(`overlap must be wait, or a whole number above 0: it is "${value}"`);
      }
      return { ...scenario, overlap: value === "wait" ? value : Number(value) };
    case "adopt":
      return { ...scenario, adopt: oneOf(["after"]) };
    case "bystander":
      return { ...scenario, bystander: oneOf(["unrelated", "clone"]) };
    case "manager":
      return { ...scenario, manager: oneOf(["shared"]) };
    case "mode":
      return { ...scenario, mode: oneOf(["timer", "watch"]) };
    case "spare":
      return { ...scenario, spare: oneOf(["yes", "no"]) === "yes" };
    case "operator":
      return { ...scenario, operator: oneOf(["prompt", "late"]) };
    default:
      return {
        ...scenario,
        setUp: {
          ...scenario.setUp,
          [key]: oneOf(lookUp("key", serviceOf(scenario.service).dimensions, key)),
        },
      };
  }
}
