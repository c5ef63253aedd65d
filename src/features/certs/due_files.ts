/**
 * Decides which files each node needs. Pure: everything follows from the inventories, so any manager can resume the work.
 *
 * @module
 */
import type { HostNode } from "../../model/facts/node.ts";
import type { Certificates, Issue, Leaf } from "../../playbook/contract/capabilities/certificates.ts";
import { bundlesOf, leavesOf } from "../../playbook/certificates.ts";
import { covers, nameFor } from "../../playbook/formats/certificate.ts";
import { type Certificate, distinct, endOf, has, pathOf, rootsOf, timeText } from "./certificate.ts";
import { type Inventory, issuersOf, pathOn, type Rotation } from "./inventory.ts";
import {
  type Bundle,
  type CertificateSituation,
  type FileWork,
  isPastTrustPhase,
  isUrgent,
  type LeafRenewal,
  nextCas,
  type NodeWork,
  rotationOf,
} from "./work.ts";
import {
  differentSharing,
  limitedBySigner,
  newCaNotLoaded,
  recentFailure,
  refusedWork,
  revertedByOtherTool,
  unknownTrust,
  untrustedSigner,
  wrongConfig,
} from "./work_refusals.ts";

export const renewalTime = ({ from, until }: Certificate, { renewBefore }: Issue): number =>
  until - (renewBefore ?? (until - from) / 3);

/**
 * The CAs that most members have at this path. A single node cannot add a CA to this list. Spares count only if no
 * member runs.
 */
export function agreedCas(inventories: readonly Inventory[], path: string): readonly Certificate[] {
  const holders = inventories.filter(({ files }) => files.get(path)?.length);
  const running = holders.filter((one) => one.running);
  const all = (running.length > 0 ? running : holders).map(({ files }) => files.get(path) ?? []);
  return distinct(all.flat()).filter((ca) => 2 * all.filter((bundle) => has(bundle, ca)).length > all.length);
}

/** The names that a server certificate must have. */
export const requiredNames = ({ use }: Leaf, node: HostNode, { names = [] }: Issue): readonly string[] =>
  use === "server" ? [node.address, ...names].map(nameFor) : [];

export function workOf(situation: CertificateSituation): FileWork {
  const wrong = wrongConfig(situation);
  if (wrong !== undefined) return { nodes: [], refusals: [wrong] };
  const found = situation.inventories.map((on) => workOn(situation, on));
  const refused = found.flatMap(({ on, refusal }) => refusal === undefined ? [] : [{ on, ...refusal }]);
  return {
    nodes: found.filter(({ bundles, renewals }) => bundles.length + renewals.length > 0),
    refusals: [...Map.groupBy(refused, ({ evidence }) => evidence).values()].flatMap((same) =>
      same.slice(0, 1).map(({ on: _, evidence, ...refusal }) => ({
        ...refusal,
        evidence: `no certificate can be issued for ${
          same.map(({ on }) => on.node.name).join(", ")
        }: ${evidence}`,
      }))
    ),
  };
}

function workOn(situation: CertificateSituation, on: Inventory): NodeWork {
  const { certificates } = situation;
  const rotation = rotationOf(situation);
  const bundles = bundlesOf(certificates).flatMap((path) => bundleOn(situation, on, path, rotation) ?? []);
  const obstacle = differentSharing(situation, on) ?? unknownTrust(situation) ??
    untrustedSigner(situation, { on, bundles });
  if (obstacle !== undefined) return refusedWork(on, obstacle);

  const renewals = leavesOf(certificates).flatMap((leaf) =>
    renewalOf(situation, on, leaf, nextCas({ on, bundles }, leaf.ca)) ?? []
  );
  const work = { on, bundles, renewals };
  const notLoaded = newCaNotLoaded(situation, work);
  if (notLoaded !== undefined) return { ...work, renewals: [], refusal: notLoaded };
  if (isUrgent(work)) return work;

  const isUnattended = situation.request === undefined;
  const setback = isUnattended
    ? revertedByOtherTool(situation, work) ?? recentFailure(situation, work)
    : undefined;
  return setback === undefined ? limitedBySigner(situation, work) : refusedWork(on, setback);
}

function bundleOn(
  situation: CertificateSituation,
  on: Inventory,
  path: string,
  rotation?: Rotation,
): Bundle | undefined {
  const own = on.files.get(path) ?? [];
  const isValid = ({ until }: Certificate) => until > situation.nowMs;
  const leaves = situation.certificates.leaves.filter(({ ca }) => ca === path);
  const valid = own.filter(isValid);
  const issuers = leaves.flatMap((leaf) => issuersOf(on, leaf));
  // The file may have other CAs that are still valid, such as one for clients.
  const hasLapsed = issuers.length > 0 && !issuers.some(isValid) &&
    rootsOf(situation.signer.cas, valid).length === 0;
  const usable = valid.length > 0 && !hasLapsed
    ? own
    : distinct([...valid, ...agreedCas(situation.inventories, path).filter(isValid)]);
  const isInUse = (ca: Certificate): boolean =>
    situation.inventories.some((one) => leaves.some((leaf) => has(issuersOf(one, leaf), ca)));
  const needsSigner = rotation !== undefined || usable.length === 0 || (hasLapsed && !usable.some(isInUse));
  const added = needsSigner ? situation.signer.anchors.filter((ca) => !has(usable, ca)) : [];
  const cas = [
    ...usable.filter(({ id }) => rotation?.phase !== "drop" || !rotation.from.includes(id)),
    ...added,
  ];
  if (usable !== own) return { path, cas, why: own.length === 0 ? "it is missing" : "its CA has expired" };
  if (added.length > 0) return { path, cas, why: "it lacks the new CA" };
  return cas.length < own.length ? { path, cas, why: "it has the old CA" } : undefined;
}

function renewalOf(
  situation: CertificateSituation,
  on: Inventory,
  leaf: Leaf,
  next: readonly Certificate[],
): LeafRenewal | undefined {
  const path = pathOf(on.files.get(leaf.cert) ?? []);
  const [own] = path;
  const due = (why: string, urgent = false): LeafRenewal => ({ leaf, why, urgent });
  if (own === undefined) return due("it is missing", true);
  if (!on.keys.has(leaf.key)) return due("its key is missing", true);
  if (endOf(path) <= situation.nowMs) return due(`it expired on ${timeText(endOf(path))}`, true);
  if (!rootsOf(path, next).some(({ until }) => until > situation.nowMs)) {
    // A server certificate may come from another CA than the one that is trusted for clients. That is accepted if the
    // running members have the same set-up.
    const isUsual = situation.inventories.some((one) =>
      one.running && one.files.has(leaf.cert) && issuersOf(one, leaf).length === 0
    );
    if (issuersOf(on, leaf).length > 0 || !isUsual) {
      return due(`no valid CA in ${leaf.ca} has signed it`, true);
    }
  }
  if (isPastTrustPhase(situation) && rootsOf(path, situation.signer.anchors).length === 0) {
    return due("it was signed by the old CA");
  }
  const lacking = requiredNames(leaf, on.node, situation.issue).find((name) => !covers(own.names, name));
  if (lacking !== undefined) return due(`it lacks the name ${lacking}`);
  return situation.request === "renew" || renewalTime(own, situation.issue) <= situation.nowMs
    ? due(`it expires on ${timeText(own.until)}`)
    : undefined;
}

/** One line for each file that would be written. */
export const workText = ({ nodes }: FileWork): readonly string[] =>
  nodes.flatMap(({ on, bundles, renewals }) => [
    ...bundles.map(({ path, why }) => `write ${pathOn(on, path)} on ${on.node.name}: ${why}`),
    ...renewals.map(({ leaf, why }) => `issue ${pathOn(on, leaf.cert)} on ${on.node.name}: ${why}`),
  ]);

/** Whether a running member will have files after this work that it has not loaded. */
export const needsRestart = (
  certificates: Certificates,
  work: readonly NodeWork[],
  one: Inventory,
): boolean =>
  one.running &&
  (one.restart !== undefined ||
    work.some(({ on, bundles }) => on === one && (bundles.length > 0 || !certificates.reloads)));
