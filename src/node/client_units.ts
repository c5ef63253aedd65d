/**
 * The survey of one host: its client units, their state, and the addresses with which they start (client_units.sh).
 *
 * @module
 */
import type { ClientUnit, ProcessReading } from "../model/network/clients.ts";
import type { HostNode } from "../model/facts/node.ts";
import { outputOf } from "../playbook/checks/answers.ts";
import type { Asks, Service } from "../playbook/contract/plugin.ts";
import { quote, terse } from "../playbook/dsl/render.ts";
import { canonicalHost, listIn, processIn, valuesIn } from "./client_lists.ts";
import shell from "./client_units.sh" with { type: "text" };

/** A JVM exits with this status when an operator stops it, which is not a failure. */
const JVM_STOPPED_STATUS = "143";

interface UnitQuery {
  /** The units that are known to be clients. */
  readonly units: readonly string[];
  /** The pids of the clients that have no unit. */
  readonly pids?: readonly number[];
  readonly ports: readonly number[];
  /** The host names of the nodes. The host resolves them, because a client's list may contain their IP addresses. */
  readonly names: readonly string[];
}

export function askClientUnits(
  { clientConfig }: Pick<Service, "clientConfig">,
  { units, pids = [], ports, names }: UnitQuery,
): string {
  const { units: pattern = "", file = "", key = "" } = clientConfig ?? {};
  return [
    terse(shell),
    `client_ports=${quote(ports.join("|") || "0")} client_pattern=${quote(pattern)}`,
    `client_file=${quote(file)} client_key=${quote(key)}`,
    `ask client-units 0 client_units ${units.map(quote).join(" ")}`,
    ...pids.map((pid) => `ask client-pid.${pid} 0 client_process ${pid}`),
    `ask client-names 0 client_resolve ${names.map(quote).join(" ")}`,
  ].join("\n");
}

export const readClientProcess = (asks: Asks, node: HostNode, pid: number): ProcessReading | undefined =>
  processIn(outputOf(asks[`client-pid.${pid}`]) ?? "", node);

/** The IP addresses to which the host resolves `name`, one of the names in the query. */
export function resolvedIn(asks: Asks, name: string): readonly string[] {
  const lines = (outputOf(asks["client-names"]) ?? "").split("\n").map((line) => line.split(" "));
  return lines.find(([first]) => first === name)?.slice(1).map(canonicalHost) ?? [];
}

export interface SurveyedUnit extends ClientUnit {
  /** The plugin or a systemd dependency says that this unit needs the service. */
  readonly isDependent: boolean;
  /** The unit matches the plugin's `clientConfig`. */
  readonly isDeclared?: boolean;
}

/**
 * Parses the client units from a survey. Undefined if systemd did not answer. `memberUnit` is systemd's name for the
 * service's unit.
 */
export function readClientUnits(
  asks: Asks,
  node: HostNode,
  memberUnit: string,
): readonly SurveyedUnit[] | undefined {
  return outputOf(asks["client-units"])?.split("\n\n").flatMap((block) => {
    const values = (key: string): readonly string[] => valuesIn(block, key);
    const [unit] = values("Unit");
    if (unit === undefined || /^quorate\b/.test(unit) || templateOf(unit) === templateOf(memberUnit)) {
      return [];
    }
    const dependencies = ["Requires", "BindsTo", "PartOf", "Wants", "After"].flatMap(values).join(" ").split(
      " ",
    );
    return {
      unit,
      state: stateOf((key) => values(key)[0]),
      list: listIn(block, node),
      process: processIn(block, node),
      isDeclared: values("Declared").length > 0,
      isDependent: values("Declared").length > 0 || dependencies.includes(memberUnit),
    };
  });
}

/**
 * The unit name without its instance. Other instances of the member's unit are not clients: they are former members, or
 * members of another cluster.
 */
const templateOf = (unit: string): string => unit.replace(/@.*|\.service$/, "");

function stateOf(value: (key: string) => string | undefined): ClientUnit["state"] {
  // A one-shot job, such as a nightly snapshot, is not expected to stay connected.
  if (value("Type") === "oneshot") return "retired";
  const state = value("ActiveState");
  const keepsFailing = value("SubState") === "auto-restart" && value("Result") !== "success";
  if ((state === "failed" || keepsFailing) && value("ExecMainStatus") !== JVM_STOPPED_STATUS) return "failed";
  if (state !== "failed" && state !== "inactive") return "running";
  return value("UnitFileState")?.startsWith("enabled") ? "stopped" : "retired";
}
