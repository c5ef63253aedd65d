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

/** Tells the shell tests that the quorum is static. A unit may then run `format` without a flag for the voters. */
const staticQuorumPrefix = (seen: Observation): Command => isStatic(seen) ? sh`kafka_static=yes && ` : sh``;

/** The readiness requirements of a healthy controller. */
export const memberNeeds = (options: KafkaKraftOptions): TestOn<"member"> => (_node, seen) => [{
  id: "tools",
  neededFor: ["repair"],
  test: sh`${staticQuorumPrefix(seen)}kafka_needs_tools ${options.home}`,
}];

/** The readiness requirements of a joining node. */
export const joinNeeds = (options: KafkaKraftOptions): TestOn<"join"> => ({ name }, seen) => {
  const joins = { neededFor: ["replace", "repair"], atBootstrap: true } as const;
  // Testing the release starts a JVM. A repair skips that if the node has a unit, because the `format` of its preflight
  // then tests the release before anything is written.
  const release = seen.nodes[name]?.unit.load === "not-found" ? joins : { neededFor: ["replace"] } as const;
  return [
    { id: "tools", ...joins, test: sh`kafka_find_tool ${options.home} kafka-storage >/dev/null` },
    { id: "java", ...joins, test: sh`kafka_needs_java` },
    { id: "release", ...release, test: sh`kafka_needs_release ${options.home}` },
    { id: "unit", ...joins, test: sh`${staticQuorumPrefix(seen)}kafka_needs_unit` },
    { id: "data-dir", ...joins, test: sh`quorate_needs_data_dir ${options.user}` },
    { id: "ports", ...joins, test: sh`called=Kafka && quorate_ports_free java ${options.port}` },
    ...hasLogin(name, seen, options)
      ? [{ id: "login", neededFor: joins.neededFor, test: sh`kafka_can_log_in ${derived("leader")}` }]
      : [],
  ];
};

/** Whether a controller uses TLS, and what it would do if it started on an empty disk. */
export const controllerOutlook: TestOn<"audit"> = (_node, _seen, facts) => {
  const { settings = {} } = facts;
  const usesTls = hasTlsListener(settings);
  const { format } = detailsOf(facts);
  if (format === undefined) return { usesTls };
  const hasVoterList = Boolean(settings["controller.quorum.voters"]);
  return { usesTls, emptyStart: emptyStart(format === "none" ? undefined : format, hasVoterList) };
};

/** An entry of listener.security.protocol.map with TLS, such as `CONTROLLER:SASL_SSL`. */
const TLS_MAPPING = /([\w-]+)\s*:\s*(?:SASL_)?SSL/g;

/** The name in `CONTROLLER://:9093`. */
const LISTENER_NAME = /[\w-]+(?=:\/\/)/g;

/**
 * Whether any listener uses TLS. The protocol map alone does not show that, because its default names every
 * protocol, even those that no listener uses.
 */
function hasTlsListener(settings: Settings): boolean {
  const protocols = `${settings["listener.security.protocol.map"]},SSL:SSL,SASL_SSL:SASL_SSL`.toUpperCase();
  const tlsNames = [...protocols.matchAll(TLS_MAPPING)].map(([, name]) => name);
  const listeners = settings.listeners?.toUpperCase().match(LISTENER_NAME) ?? [];
  return listeners.some((listener) => tlsNames.includes(listener));
}
