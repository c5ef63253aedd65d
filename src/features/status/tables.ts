/**
 * The tables of `status`: the members of a service, and its nodes.
 *
 * @module
 */
import type { NodeFacts } from "../../model/facts/node.ts";
import { bytes } from "../../report/format.ts";
import type { Span, Style } from "../../report/lines.ts";
import { type CheckedService, membersOf, type MemberStatus, unitText } from "./json_and_exit_code.ts";

/** A table of text. Its first row is the heading. */
export type TextTable = readonly (readonly Span[])[];

const MEASURES = ["DB/QUOTA", "LAG", "UP"];
const dash: Span = ["dim", "-"];
export const head = (...names: readonly string[]): readonly Span[] => names.map((name) => ["dim", name]);
const healthStyle: Readonly<Record<MemberStatus["health"], Style>> = {
  healthy: "green",
  unhealthy: "red",
  unknown: "yellow",
};

/** The table of the members. `verbose` adds their ids. */
export function memberTable({ target, seen, uptimes }: CheckedService, verbose: boolean): TextTable {
  const isListKnown = seen.members.length > 0 || seen.state === "never-formed";
  const members = membersOf(target, seen, uptimes).toSorted((a, b) => compareNames(rowLabel(a), rowLabel(b)));
  return [
    head("MEMBER", ...(verbose ? ["ID"] : []), "ADDRESS", "ROLE", "HEALTH", "VERSION", ...MEASURES, ""),
    ...members.map((member) => memberRow(member, isListKnown, verbose)),
  ];
}

export const nodeTable = ({ target, seen }: CheckedService): TextTable => [
  head("NODE", "SSH", "UNIT", "DATA", "DISK FREE"),
  ...target.nodes.map(({ name }) => nodeRow(name, seen.nodes[name])),
];

function dataText(facts: NodeFacts | undefined): string {
  if (facts?.impostor === "joiner") return "own cluster";
  return facts?.data.suspected ? "damaged?" : facts?.data.state ?? "unknown";
}

const nodeRow = (name: string, facts: NodeFacts | undefined): readonly Span[] => [
  name,
  facts?.reached ? "ok" : ["red", facts?.trouble?.code ?? "unreachable"],
  unitText(facts),
  dataText(facts),
  facts?.disk === undefined ? dash : bytes(facts.disk.freeBytes),
];

function memberRow(member: MemberStatus, isListKnown: boolean, verbose: boolean): readonly Span[] {
  const sizes = [member.databaseBytes, member.quotaBytes].filter((size) => size !== undefined);
  return [
    rowLabel(member),
    ...verbose ? [idCell(member)] : [],
    member.address ?? dash,
    member.leader ? ["bold", "leader"] : member.role ?? dash,
    healthCell(member),
    member.version ?? dash,
    sizes.length === 0 ? dash : sizes.map(shortBytes).join("/"),
    member.lag === undefined ? dash : String(member.lag),
    member.uptimeSeconds === undefined ? dash : shortAge(member.uptimeSeconds),
    ["yellow", remarksOn(member, isListKnown).join(", ")],
  ];
}

function idCell(member: MemberStatus): Span {
  if (member.id === null) return dash;
  const hasOtherName = member.name !== "" && member.name !== rowLabel(member);
  return hasOtherName ? `${member.id} (${member.name})` : member.id;
}

function healthCell({ maintenance, recorded, health }: MemberStatus): Span {
  if (maintenance) return ["yellow", "maintenance"];
  return recorded ? [healthStyle[health], health] : dash;
}

function remarksOn(member: MemberStatus, isListKnown: boolean): readonly string[] {
  const remarks: string[] = [];
  if (member.recorded && member.name === "") remarks.push("never started");
  if (!member.recorded) remarks.push(isListKnown ? "not a member yet" : "unknown: no member list");
  if (member.node === undefined) remarks.push("not in the config");
  if (member.diverged) remarks.push("data has diverged");
  if (member.cannotWrite !== undefined) remarks.push("cannot write");
  if (member.unproven !== undefined) remarks.push(`unproven: ${member.unproven}`);
  const isUnlisted = member.node !== undefined && !member.desired && member.role !== "observer";
  // Do not say that the member will be removed, because a rule may refuse that.
  if (isUnlisted) remarks.push("not under members:");
  return remarks;
}

const rowLabel = ({ node, name, id }: MemberStatus): string => node ?? (name || (id ?? ""));

/** Compares names in natural order, so that n2 comes before n10. */
export function compareNames(left: string, right: string): number {
  const padded = (name: string): string => name.replaceAll(/\d+/g, (digits) => digits.padStart(20, "0"));
  if (padded(left) === padded(right)) return 0;
  return padded(left) < padded(right) ? -1 : 1;
}

/** Formats a size as Kubernetes does, such as "1.2Gi". */
const shortBytes = (size: number): string => bytes(size).replace(" ", "").replace("iB", "i");

/** Formats an age, such as "45s", "17m", "5h" or "120d". */
export function shortAge(seconds: number): string {
  const units = [["d", 86_400], ["h", 3600], ["m", 60]] as const;
  const [unit, size] = units.find(([, length]) => seconds >= 2 * length) ?? ["s", 1];
  return `${Math.floor(seconds / size)}${unit}`;
}
