/**
 * The survey of one host: its client units, their state, and the addresses with which they start (client_units.sh).
 *
 * @module
 */
import type { ClientUnit, StartList } from "../model/clients.ts";
import type { HostNode } from "../model/node.ts";
import { outputOf } from "../playbook/checks/answers.ts";
import type { Asks, Service } from "../playbook/contract/plugin.ts";
import { quote, terse } from "../playbook/dsl/render.ts";
import { canonicalIp, isLoopbackAddress } from "../playbook/formats/ip_address.ts";
import shell from "./client_units.sh" with { type: "text" };

interface UnitQuery {
  /** The units that are known to be clients. */
  readonly units: readonly string[];
  readonly ports: readonly number[];
  /** The host names of the nodes, which a list may have as IP addresses. */
  readonly names: readonly string[];
}

export function askClientUnits(
  { clientConfig }: Pick<Service, "clientConfig">,
  { units, ports, names }: UnitQuery,
): string {
  const { units: pattern = "", file = "", key = "" } = clientConfig ?? {};
  return [
    terse(shell),
    `client_ports=${quote(ports.join("|") || "0")} client_pattern=${quote(pattern)}`,
    `client_file=${quote(file)} client_key=${quote(key)}`,
    `ask client-units 0 client_units ${units.map(quote).join(" ")}`,
    `ask client-names 0 client_resolve ${names.map(quote).join(" ")}`,
  ].join("\n");
}

/** One spelling for each host. */
export const canonicalHost = (host: string): string => canonicalIp(host) ?? host.toLowerCase();

/** What the host resolves one of the query's names to. */
export function resolvedIn(asks: Asks, name: string): readonly string[] {
  const lines = (outputOf(asks["client-names"]) ?? "").split("\n").map((line) => line.split(" "));
  return lines.find(([first]) => first === name)?.slice(1).map(canonicalHost) ?? [];
}

export interface SurveyedUnit extends ClientUnit {
  /** The plugin or a systemd dependency says that it needs the service. */
  readonly isDependent: boolean;
}

/** Undefined if systemd did not answer. `memberUnit` is the service's unit as systemd calls it. */
export function readClientUnits(
  asks: Asks,
  node: HostNode,
  memberUnit: string,
): readonly SurveyedUnit[] | undefined {
  return outputOf(asks["client-units"])?.split("\n\n").flatMap((block) => {
    const values = (key: string): readonly string[] =>
      block.split("\n").filter((line) => line.startsWith(`${key}=`)).map((line) =>
        line.slice(key.length + 1)
      );
    const [unit] = values("Unit");
    if (unit === undefined || /^quorate\b/.test(unit) || templateOf(unit) === templateOf(memberUnit)) {
      return [];
    }
    const needs = ["Requires", "BindsTo", "PartOf", "Wants", "After"].flatMap(values).join(" ").split(" ");
    return {
      unit,
      state: stateOf((key) => values(key)[0]),
      list: listOf(values("Host"), node),
      isDependent: values("Declared").length > 0 || needs.includes(memberUnit),
    };
  });
}

/** Another instance of the member's unit is a former member, or one of another cluster. */
const templateOf = (unit: string): string => unit.replace(/@.*|\.service$/, "");

function stateOf(value: (key: string) => string | undefined): ClientUnit["state"] {
  // A job such as a nightly snapshot comes and goes.
  if (value("Type") === "oneshot") return "retired";
  const state = value("ActiveState");
  const keepsFailing = value("SubState") === "auto-restart" && value("Result") !== "success";
  // A JVM exits with 143 when an operator stops it.
  if ((state === "failed" || keepsFailing) && value("ExecMainStatus") !== "143") return "failed";
  if (state !== "failed" && state !== "inactive") return "running";
  return value("UnitFileState")?.startsWith("enabled") ? "stopped" : "retired";
}

function listOf(lines: readonly string[], node: HostNode): StartList | undefined {
  if (lines.length === 0) return undefined;
  const entries = lines.map((line) => line.split("\t"));
  const hosts = entries.flatMap(([names = ""]) => names.split(" "))
    .map((host) => canonicalHost(isLoopbackAddress(host) ? node.address : host));
  return {
    origin: "read",
    hosts: [...new Set(hosts)].sort(),
    files: [...new Set(entries.flatMap(([, file]) => file?.replace(/\p{Cc}/gu, "?") ?? []))],
  };
}
