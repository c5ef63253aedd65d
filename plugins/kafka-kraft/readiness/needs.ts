/**
 * What repairs and joins need on a node, and what `quorate audit` needs to know about a controller.
 *
 * @module
 */
import { type Command, derived, type Observation, type Settings, sh, type TestOn } from "quorate";
import { detailsOf } from "../details.ts";
import type { KafkaKraftOptions } from "../options.ts";
import { emptyStart } from "../adopt/start.ts";
import { hasLogin } from "../security/security.ts";
import { isStatic } from "../static/ids.ts";

export { default as readinessShell } from "./tests.sh" with { type: "text" };

const setQuorumKind = (seen: Observation): Command => isStatic(seen) ? sh`kafka_static=yes && ` : sh``;

/** The needs of a healthy controller. */
export const memberNeeds = (options: KafkaKraftOptions): TestOn<"member"> => (_node, seen) => [{
  id: "tools",
  neededFor: ["repair"],
  test: sh`${setQuorumKind(seen)}kafka_needs_tools ${options.home}`,
}];

/** The needs of a node that joins. */
export const joinNeeds = (options: KafkaKraftOptions): TestOn<"join"> => ({ name }, seen) => {
  const joins = { neededFor: ["replace", "repair"], atBootstrap: true } as const;
  // Where there is a unit, the preflight's `format` tests the release before anything is written, and a repair saves a JVM.
  const release = seen.nodes[name]?.unit.load === "not-found" ? joins : { neededFor: ["replace"] } as const;
  return [
    { id: "tools", ...joins, test: sh`kafka_find_tool ${options.home} kafka-storage >/dev/null` },
    { id: "java", ...joins, test: sh`kafka_needs_java` },
    { id: "release", ...release, test: sh`kafka_needs_release ${options.home}` },
    { id: "unit", ...joins, test: sh`${setQuorumKind(seen)}kafka_needs_unit` },
    { id: "data-dir", ...joins, test: sh`quorate_needs_data_dir ${options.user}` },
    { id: "ports", ...joins, test: sh`called=Kafka && quorate_ports_free java ${options.port}` },
    ...hasLogin(name, seen, options)
      ? [{ id: "login", neededFor: joins.neededFor, test: sh`kafka_can_log_in ${derived("leader")}` }]
      : [],
  ];
};

export const controllerOutlook: TestOn<"audit"> = (_node, _seen, facts) => {
  const { settings = {} } = facts;
  const usesTls = hasTlsListener(settings);
  const { format } = detailsOf(facts);
  if (format === undefined) return { usesTls };
  const hasVoterList = Boolean(settings["controller.quorum.voters"]);
  return { usesTls, emptyStart: emptyStart(format === "none" ? undefined : format, hasVoterList) };
};

/** The protocol map alone does not show this: its default names every protocol, also those that no listener has. */
function hasTlsListener(settings: Settings): boolean {
  const protocols = `${settings["listener.security.protocol.map"]},SSL:SSL,SASL_SSL:SASL_SSL`.toUpperCase();
  const tlsNames = [...protocols.matchAll(/([\w-]+)\s*:\s*(?:SASL_)?SSL/g)].map(([, name]) => name);
  const listeners = settings.listeners?.toUpperCase().match(/[\w-]+(?=:\/\/)/g) ?? [];
  return listeners.some((listener) => tlsNames.includes(listener));
}
