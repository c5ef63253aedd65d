/**
 * The facts of a host as a whole: its kernel, the service's account, sysctls, the clock and the load.
 *
 * @module
 */
import { duration } from "../../model/text/duration.ts";
import { bytes } from "../../report/format.ts";
import { type Fact, INSTALLED_VERSION, type Topic } from "./fact.ts";
import { type Gathered, propertiesOf, sectionsOf } from "./gather.ts";

/** The smallest clock offset that is reported. The SSH round trip makes smaller offsets uncertain. */
const LEAST_OFFSET_MS = 2_000;
const SCARCE_MEMORY = 0.03;
const STALLED_PERCENT = 60;

const fact = (topic: Topic, name: string, value: string, shown = value): Fact => ({
  topic,
  name,
  value,
  isOptional: true,
  ...shown !== value && { shown },
});

export function systemFacts({ asks, facts: { clockOffsetMs, installed } }: Gathered): readonly Fact[] {
  const sections = sectionsOf(asks, "system");
  const load = sections.get("load")?.join("\n") ?? "";
  const valuesIn = (section: string) => Object.entries(propertiesOf(sections.get(section) ?? []));
  return [
    ...valuesIn("host").map(([name, value]) => hostFact(name, value)),
    ...valuesIn("sysctl").map(([name, value]) => fact("sysctl", name, value.replaceAll(/\s+/g, " "))),
    ...installed === undefined ? [] : [fact("content", INSTALLED_VERSION, installed)],
    ...clockOffsetMs === undefined ? [] : [clockFact(clockOffsetMs)],
    ...memoryFacts(load),
    ...pressureFacts(load),
  ];
}

function hostFact(name: string, value: string): Fact {
  if (!name.startsWith("account ")) return fact("host", name, value);
  const user = name.slice("account ".length);
  if (value === "missing") return { ...fact("account", user, value), isAbnormal: true };
  return fact("account", user, `in the groups ${value}`);
}

function clockFact(offsetMs: number): Fact {
  if (Math.abs(offsetMs) < LEAST_OFFSET_MS) return fact("clock", "the time", "that of the management node");
  const direction = offsetMs > 0 ? "ahead" : "behind";
  return fact("clock", "the time", direction, `${duration(Math.abs(offsetMs))} ${direction}`);
}

function memoryFacts(load: string): readonly Fact[] {
  const lines = [...load.matchAll(/^Mem\w+: +(\d+)/gm)];
  const [total = 0, available = 0] = lines.map(([, kib]) => Number(kib) * 1024);
  if (total === 0) return [];
  const state = available < SCARCE_MEMORY * total ? "scarce" : "sufficient";
  return [fact("host", "available memory", state, bytes(available))];
}

const pressureFacts = (load: string): readonly Fact[] =>
  [...load.matchAll(/pressure\/(\w+):some avg10=\S+ avg60=([\d.]+)/g)].map(([, resource, percent]) => {
    const state = Number(percent) > STALLED_PERCENT ? "high" : "normal";
    return fact("host", `${resource} pressure`, state, `${percent}%`);
  });
