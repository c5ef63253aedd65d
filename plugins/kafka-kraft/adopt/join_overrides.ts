/**
 * A join sets the keys that decide who votes in the properties file. An `--override` on the command line would take
 * precedence, so the node could vote, or lead a second cluster, before Quorate has added it.
 *
 * @module
 */
import { advise, type Asks, type HostNode, type Objection, type Observation } from "quorate";
import { detailsOf } from "../details.ts";
import type { KafkaKraftOptions } from "../options.ts";
import { namesAllVoters } from "../static/differing_lists.ts";
import { isStatic } from "../static/ids.ts";
import { VOTERS } from "../static/voter_list.ts";
import { AUTO_JOIN } from "../wire/requests.ts";
import { overridesIn, VARIABLE } from "./start.ts";

/** Undefined if the command line overrides neither key. */
export function votingOverridesIn(asks: Asks): Readonly<Record<string, string>> | undefined {
  const found = [...overridesIn(asks)]
    .flatMap(([key, value = ""]) => key === VOTERS || key === AUTO_JOIN ? [[key, value] as const] : []);
  return found.length === 0 ? undefined : Object.fromEntries(found);
}

/** The overridden key that would give the node a vote too early, and how. */
function harmOfOverrides(name: string, seen: Observation): readonly [key: string, harm: string] | undefined {
  const { [VOTERS]: list = "", [AUTO_JOIN]: autoJoin = "false" } =
    detailsOf(seen.nodes[name]).votingOverrides ?? {};
  if (isStatic(seen)) {
    const hasOtherVoters = list !== "" && !VARIABLE.test(list) && !namesAllVoters(list, seen);
    return hasOtherVoters ? [VOTERS, "which has other voters than the quorum"] : undefined;
  }
  if (list !== "") return [VOTERS, "with which it would vote with an empty log, or lead a second cluster"];
  return autoJoin.toLowerCase() === "false" ? undefined : [AUTO_JOIN, "with which it would add itself"];
}

export function overridingJoin(
  { name }: HostNode,
  seen: Observation,
  { unit }: KafkaKraftOptions,
): Objection | undefined {
  const [key, harm] = harmOfOverrides(name, seen) ?? [];
  return key === undefined ? undefined : {
    rule: "S22",
    evidence: `${unit} on ${name} starts Kafka with --override ${key}, ${harm}`,
    unblock: advise(
      { unset: ["that override", unit], on: name },
      "and",
      { shell: "systemctl daemon-reload" },
    ),
    reason: { kind: "unsupported", what: "commandLine", node: name },
    preconditions: [{ kind: "hostSetting", node: name }],
  };
}
