/**
 * Refuses a change if a setting in zoo.cfg would keep a server out, or would let a minority elect a leader (S22).
 *
 * @module
 */
import {
  type AdviceText,
  advise,
  type Change,
  type HostNode,
  memberOn,
  type Observation,
  type Refusal,
  voters,
} from "quorate";
import { isTrue } from "../check/member_list.ts";
import { detailsOf } from "../details.ts";
import { isStatic, type ZooKeeperOptions } from "../options.ts";
import { CHANGE_BY_HAND } from "../manual_advice.ts";
import { restartsByHand } from "../restart_advice.ts";
import { bySasl, cutOff } from "./quorum_tls.ts";
import { zookeeperWrites } from "./steps.ts";

const PRINCIPAL = "quorum.auth.kerberos.servicePrincipal";

export function joinSettingsForbid(
  options: ZooKeeperOptions,
  nodes: readonly HostNode[],
  change: Change,
  seen: Observation,
): Refusal | undefined {
  if (change.case === "repairCrashed") return ownListForbids(change.node.name, seen);
  if (change.case === "remove") return oracleForbids(change, seen);
  if (change.case !== "add" && change.case !== "replace" && change.case !== "repairWiped") return undefined;
  const { name } = change.node;
  const present = seen.nodes[name]?.settings;
  const ofEnsemble = change.case === "repairWiped"
    ? undefined
    : oracleForbids(change, seen) ?? kerberosForbids(name, seen);
  if (ofEnsemble !== undefined || present === undefined) return ofEnsemble;

  // ZooKeeper does not start with both this key and the lines `server.N`.
  if (isStatic(options) && present.dynamicConfigFile !== undefined) {
    const evidence =
      `zoo.cfg on ${name} has dynamicConfigFile, but a static ensemble lists its servers in zoo.cfg`;
    return refusal(
      name,
      "dynamicConfigFile",
      evidence,
      advise({ unset: ["that line", options.config], on: name }),
    );
  }
  const next = { ...present, ...zookeeperWrites(change, change.node, { seen, nodes, options }) };
  return mismatchForbids(name, next, seen);
}

const refusal = (node: string, setting: string, evidence: string, unblock: AdviceText): Refusal => ({
  rule: "S22",
  evidence,
  unblock,
  reason: { kind: "unsupported", what: "peerSetting", node, setting },
  preconditions: [{ kind: "hostSetting", node, setting }],
});

/**
 * Refuses to start a member whose list has no other server, because it would accept writes on its own. Quorate does not
 * correct that list: if the server has already run with it, ZooKeeper would not notice that its data has diverged.
 */
function ownListForbids(name: string, seen: Observation): Refusal | undefined {
  if (!detailsOf(seen.nodes[name]).listsOne || voters(seen).length < 3) return undefined;
  return refusal(
    name,
    "server.N",
    `the list of servers on ${name} has only one line server.N, so ${name} would accept writes on its own`,
    advise(
      {
        if: "ZooKeeper has never been started with that list",
        give: [name, "the list of the other servers"],
      },
      "otherwise",
      { run: `quorate rebuild ${seen.service} ${name}` },
    ),
  );
}

/** Refuses a server whose TLS or SASL settings would cut it off from a healthy voter. */
function mismatchForbids(
  name: string,
  next: Readonly<Record<string, string>>,
  seen: Observation,
): Refusal | undefined {
  // A member that only a plan expects has no id yet, and its zoo.cfg is not written yet.
  const members = voters(seen).filter(({ health, id }) => health === "healthy" && /^\d+$/.test(id))
    .filter(({ node = "" }) => seen.nodes[node]?.settings?.dataDir !== undefined);
  const byTls = cutOff(name, next, { ...seen, members });
  const other = byTls ?? cutOff(name, next, { ...seen, members }, bySasl);
  if (other === undefined) return undefined;
  const setting = byTls === undefined ? "quorum.auth.*" : "sslQuorum";
  return refusal(
    name,
    setting,
    `${name} could not talk to ${other}, because their settings ${setting} would differ`,
    advise({
      add: [`the settings for TLS and SASL between servers from ${other}`, "options.settings, or to zoo.cfg"],
      on: name,
    }),
  );
}

/**
 * In a list of two voters, an oracle lets one server be a quorum (`QuorumOracleMaj`). That quorum need not share a server
 * with a majority of the list before or after it.
 */
function oracleForbids(
  change: Extract<Change, { readonly case: "add" | "remove" | "replace" }>,
  seen: Observation,
): Refusal | undefined {
  if (change.case === "remove" && change.member.role !== "voter") return undefined;
  const shrinks = change.case === "remove" || (change.case === "replace" && change.dead);
  if (voters(seen).length - Number(shrinks) > 2) return undefined;
  const names = [...voters(seen).flatMap(({ node }) => node ?? []), ...change.node ? [change.node.name] : []];
  const node = names.find((name) => seen.nodes[name]?.settings?.oraclePath !== undefined);
  if (node === undefined) return undefined;
  const evidence =
    `${node} has oraclePath, with which one of two servers could become a second leader during this change`;
  const unblock = advise({ unset: ["oraclePath", "every zoo.cfg"], which: "needs a restart" });
  return { ...refusal(node, "oraclePath", evidence, unblock), effect: restartsByHand() };
}

/**
 * A server accepts the Kerberos principals only of the hosts that its list had when it started (`QuorumPeer.initialize`). A
 * new server is in no such list when it joins.
 */
function kerberosForbids(name: string, seen: Observation): Refusal | undefined {
  if (memberOn(seen, name) !== undefined) return undefined;
  const node = voters(seen).flatMap(({ node }) => node ?? []).find((other) => {
    const settings = seen.nodes[other]?.settings ?? {};
    return isTrue(settings["quorum.auth.learnerRequireSasl"]) && settings[PRINCIPAL]?.includes("_HOST");
  });
  return node === undefined ? undefined : refusal(
    node,
    PRINCIPAL,
    `${node} has a Kerberos principal for each host (${PRINCIPAL}), so it would reject ${name} until it is ` +
      `restarted with a list that has ${name}`,
    CHANGE_BY_HAND,
  );
}
