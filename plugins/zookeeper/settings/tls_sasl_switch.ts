/**
 * Refuses to turn TLS or SASL between the servers on or off in one step, which would cut them off from each other (S22).
 *
 * @module
 */
import { advise, type Change, type Observation, type Refusal } from "quorate";
import { bySasl, cutOff, unseenVoter } from "./quorum_tls.ts";
import { detailsOf } from "../details.ts";

/**
 * Refuses a switch in one step. Each restarted server would lose its connections to the others, until no
 * server finds a majority.
 */
export function switchedAtOnce(
  { node, settings }: Extract<Change, { readonly case: "repairConfig" }>,
  seen: Observation,
): Refusal | undefined {
  const present = seen.nodes[node.name]?.settings;
  if (present === undefined) return undefined;
  const cutOffBySasl = Object.keys(settings).some((key) => key.startsWith("quorum.auth."))
    ? cutOff(node.name, { ...present, ...settings }, seen, bySasl)
    : undefined;
  if (cutOffBySasl !== undefined) {
    return {
      rule: "S22",
      evidence:
        `with these settings ${node.name} could not talk to ${cutOffBySasl}: only one of them would use SASL`,
      unblock: advise(
        {
          to: "turn SASL on",
          set: "one more of these settings to true in each of three applies, in this order: " +
            "quorum.auth.enableSasl, quorum.auth.learnerRequireSasl, quorum.auth.serverRequireSasl",
        },
        { to: "turn SASL off", use: "the opposite order" },
      ),
      reason: { kind: "unsupported", what: "saslAtOnce", node: node.name },
      preconditions: [{ kind: "configured", key: "options.settings" }],
    };
  }
  if ((settings.sslQuorum ?? settings.portUnification) === undefined) return undefined;
  const silent = unseenVoter(node.name, seen);
  if (silent !== undefined) {
    const name = silent.node ?? `server ${silent.id}`;
    if (detailsOf(seen.nodes[name]).noConfig !== undefined) {
      return {
        rule: "S22",
        evidence:
          `zoo.cfg on ${name} is missing or has no dataDir, so it is unknown whether ${name} uses TLS`,
        unblock: advise(
          { give: [name, "a zoo.cfg"], with: "the settings of the running server" },
          "and",
          { again: "apply" },
        ),
        reason: { kind: "unsupported", what: "configLost", node: name },
        preconditions: [{ kind: "hostSetting", node: name, setting: "dataDir" }],
      };
    }
    return {
      rule: "S24",
      evidence: `${name} cannot be asked whether it uses TLS, and all servers must switch together`,
      unblock: advise({ bringBack: name }, "or", { listHost: "its host" }),
      reason: { kind: "memberSilent", member: silent.id, node: silent.node },
    };
  }
  const cutOffByTls = cutOff(node.name, { ...present, ...settings }, seen);
  return cutOffByTls === undefined ? undefined : {
    rule: "S22",
    evidence:
      `with these settings ${node.name} could not talk to ${cutOffByTls}: one of them would use TLS, and the other would not`,
    unblock: advise(
      {
        set:
          'both sslQuorum: "true" and portUnification: "false" under options.settings (or both to "false" to turn TLS off)',
      },
      ".",
      { note: "Quorate then switches all servers over in rounds" },
    ),
    reason: { kind: "unsupported", what: "tlsAtOnce", node: node.name },
    ...(settings.sslQuorum !== undefined && settings.portUnification === undefined
      ? { remedies: [{ do: "set", key: "options.settings.portUnification", value: "false" }] }
      : {}),
    preconditions: [{ kind: "configured", key: "options.settings" }],
  };
}
