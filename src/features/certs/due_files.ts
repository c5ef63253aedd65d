/**
 * Decides which files each node needs. Pure: everything follows from the inventories, so any manager can resume the work.
 *
 * @module
 */
import { EXPIRY_WARNING_MS, type HostNode } from "../../model/node.ts";
import type { Refusal } from "../../model/refusal.ts";
import type { Certificates, Issue, Leaf } from "../../playbook/contract/capabilities/certificates.ts";
import { bundlesOf, leavesOf } from "../../playbook/certificates.ts";
import {
  type Certificate,
  covers,
  distinct,
  endOf,
  has,
  nameFor,
  pathOf,
  rootsOf,
  timeText,
} from "./certificate.ts";
import {
  type Inventory,
  issuersOf,
  loadedUntil,
  pathOn,
  PHASES,
  type Rotation,
  type RotationPhase,
} from "./inventory.ts";
import { sharesAlike } from "./node_paths.ts";
import type { Authority } from "./authority.ts";

/** After new files were rolled back, they are not tried again for this long, unless the old certificates have expired. */
const HOLD_MS = 3_600_000;

export interface CertificateSituation {
  readonly service: string;
  readonly certificates: Certificates;
  readonly issue: Issue;
  readonly signer: Authority;
  readonly inventories: readonly Inventory[];
  /** Members that may serve, and desired nodes, whose files could not be read. */
  readonly unreadMembers: readonly string[];
  readonly unreadNodes: readonly string[];
  readonly nowMs: number;
  /** Set if an operator has requested this run. `renew` asks for new certificates on all nodes. */
  readonly request?: "renew" | RotationPhase | undefined;
}

interface Bundle {
  readonly path: string;
  /**
   * The CA certificates that the file will contain. Empty if only the chain that the signing command prints can supply
   * the CA.
   */
  readonly cas: readonly Certificate[];
  readonly why: string;
}

interface Renewal {
  readonly leaf: Leaf;
  readonly why: string;
  /** The node cannot work with the current file. */
  readonly urgent: boolean;
}

export interface NodeWork {
  readonly on: Inventory;
  readonly bundles: readonly Bundle[];
  readonly renewals: readonly Renewal[];
  /** The reason why further files are not written. */
  readonly refusal?: Refusal;
}

interface Work {
  readonly nodes: readonly NodeWork[];
  readonly refusals: readonly Refusal[];
}

export const isUrgent = ({ renewals }: NodeWork): boolean => renewals.some(({ urgent }) => urgent);

/** The latest phase that any node has recorded for this signer. */
export const rotationOf = ({ inventories, signer }: CertificateSituation): Rotation | undefined =>
  inventories.flatMap(({ rotation }) => rotation && rotation.to === signer.anchors[0]?.id ? rotation : [])
    .toSorted((a, b) => PHASES.indexOf(b.phase) - PHASES.indexOf(a.phase))[0];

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

/** Whether the process on a node trusts this CA: its files have it, and had it when the process started. */
export const hasLoaded = (certificates: Certificates, on: Inventory, ca: Certificate): boolean =>
  bundlesOf(certificates).every((path) => has(on.files.get(path) ?? [], ca)) &&
  (on.restart === undefined || on.loaded.includes(ca.id));

/** The names that a server certificate must have. */
export const requiredNames = ({ use }: Leaf, node: HostNode, { names = [] }: Issue): readonly string[] =>
  use === "server" ? [node.address, ...names].map(nameFor) : [];

export function workOf(situation: CertificateSituation): Work {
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

const configRefusal = (evidence: string, unblock: string): Refusal => ({
  rule: "config",
  evidence,
  unblock,
  preconditions: [{ kind: "configured", key: "options.tls.issue" }],
});
const NEW_CA = "create a new CA with `quorate ca init DIR`, and set that CA in options.tls.issue";
const rotate = (service: string): string => `\`quorate certs rotate ${service} trust\``;

/** The refusal if these options can never produce a valid certificate. */
export function wrongOptions(certificates: Certificates, issue: Issue): Refusal | undefined {
  const shared = certificates.leaves.find(({ cert, key }) =>
    bundlesOf(certificates).some((path) => path === cert || path === key)
  );
  if (certificates.leaves.length === 0) {
    return configRefusal(
      "options.tls.issue is set, but the options name no certificate files",
      "add the absolute paths of the key and of the CA to the options; see docs/certificates.md",
    );
  }
  if (shared !== undefined) {
    return configRefusal(
      `${shared.cert} holds both a certificate and the trusted CAs`,
      "put the trusted CAs into a separate file",
    );
  }
  if ((issue.renewBefore ?? 0) >= issue.lifetime) {
    return configRefusal(
      "options.tls.issue.renewBefore must be shorter than options.tls.issue.lifetime",
      "shorten renewBefore",
    );
  }
  return undefined;
}

const wrongConfig = ({ certificates, issue, signer, nowMs }: CertificateSituation): Refusal | undefined =>
  wrongOptions(certificates, issue) ??
    (endOf(signer.cas) > nowMs
      ? undefined
      : configRefusal(`${signer.name} expired on ${timeText(endOf(signer.cas))}`, NEW_CA));

/** The members that would reject a certificate from the new CA. One that runs with expired files is restarted anyway. */
function lagging(situation: CertificateSituation, rotation: Rotation): readonly string[] {
  const { certificates, signer, inventories, nowMs } = situation;
  const late = inventories.filter((one) =>
    one.running && loadedUntil(certificates, one) > nowMs &&
    !signer.anchors.every((ca) => hasLoaded(certificates, one, ca))
  );
  // Members whose files could not be read block only the phase `trust`, because a later phase is allowed only after all
  // members have completed that one.
  return [...late.map(({ node }) => node.name), ...rotation.phase === "trust" ? situation.unreadMembers : []];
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

const refusedWork = (on: Inventory, refusal: Refusal): NodeWork => ({
  on,
  bundles: [],
  renewals: [],
  refusal,
});

type BundleWork = Pick<NodeWork, "on" | "bundles">;

/** The CAs that a file will have after this work. */
const nextCas = ({ on, bundles }: BundleWork, path: string): readonly Certificate[] =>
  bundles.find((bundle) => bundle.path === path)?.cas ?? on.files.get(path) ?? [];

/** The valid CAs through which a CA file will trust the signer after this work. */
const signerRoots = (
  { signer, nowMs }: CertificateSituation,
  work: BundleWork,
  path: string,
): readonly Certificate[] => rootsOf(signer.cas, nextCas(work, path)).filter(({ until }) => until > nowMs);

/** Whether an operator has confirmed that the clients trust the new CA. */
const isPastTrustPhase = (situation: CertificateSituation): boolean =>
  (rotationOf(situation)?.phase ?? "trust") !== "trust";

function differentSharing({ certificates }: CertificateSituation, { own }: Inventory): Refusal | undefined {
  if (own === undefined || sharesAlike(certificates, own.certificates)) return undefined;
  return configRefusal(
    "two TLS options share one file on some nodes, but name separate files on other nodes",
    "make those options share a file either on all nodes or on none; the file names may differ between nodes",
  );
}

function unknownTrust({ certificates, inventories, unreadNodes }: CertificateSituation): Refusal | undefined {
  const unseen = bundlesOf(certificates).find((path) => !inventories.some(({ files }) => files.has(path)));
  if (unseen === undefined || unreadNodes.length === 0) return undefined;
  return configRefusal(
    `it is unknown which CAs the cluster trusts: ${unseen} cannot be read on ${unreadNodes.join(", ")}`,
    "see `quorate hosts`; the next run continues",
  );
}

function untrustedSigner(situation: CertificateSituation, work: BundleWork): Refusal | undefined {
  const { service, certificates, signer } = situation;
  if (signer.cas.length === 0) return undefined;
  const file = bundlesOf(certificates).find((path) => signerRoots(situation, work, path).length === 0);
  if (file === undefined) return undefined;
  return configRefusal(
    `the CA file ${file} does not trust ${signer.name}`,
    `set the cluster's current CA in options.tls.issue, or start a CA rotation: ${rotate(service)}`,
  );
}

function newCaNotLoaded(situation: CertificateSituation, work: NodeWork): Refusal | undefined {
  const rotation = rotationOf(situation);
  const issuesNow = isUrgent(work) || (work.renewals.length > 0 && isPastTrustPhase(situation));
  if (rotation === undefined || !issuesNow) return undefined;
  const late = lagging(situation, rotation);
  if (late.length === 0) return undefined;
  const refusal = configRefusal(
    `${late.join(", ")} may not have loaded the new CA yet`,
    "run `quorate apply` again after the members have restarted. Quorate restarts them only while all members are healthy. If a member is unhealthy, set options.tls.issue back to the old CA until that member is repaired",
  );
  return { ...refusal, reason: { kind: "newCaNotLoaded" }, preconditions: [{ kind: "serviceWorks" }] };
}

function revertedByOtherTool(
  { service }: CertificateSituation,
  { on, renewals }: NodeWork,
): Refusal | undefined {
  const timesReplaced = ({ cert }: Leaf): number =>
    on.former.filter((id) => id === on.files.get(cert)?.[0]?.id).length;
  const reverted = renewals.find(({ leaf }) => timesReplaced(leaf) >= 2);
  if (reverted === undefined) return undefined;
  const path = pathOn(on, reverted.leaf.cert);
  return configRefusal(
    `Quorate has replaced ${path} twice, and another tool has put the former certificate back each time: ${reverted.why}`,
    `let that tool issue the certificates, and remove options.tls.issue; or stop it from copying that file, and run \`quorate certs renew ${service}\``,
  );
}

function recentFailure(
  { service, inventories, nowMs }: CertificateSituation,
  { bundles, renewals }: NodeWork,
): Refusal | undefined {
  const failed = inventories.find(({ failedMs = -Infinity }) => Math.abs(nowMs - failedMs) < HOLD_MS);
  if (failed === undefined || bundles.length + renewals.length === 0) return undefined;
  return configRefusal(
    `the new TLS files failed their test on ${failed.node.name}, and the old ones were put back`,
    `see \`quorate journal\` for the cause; \`quorate certs renew ${service}\` tries again now. Otherwise, \`quorate apply\` tries again after an hour`,
  );
}

/** Holds back renewals that clients might not trust yet, and those that the signer cannot extend. */
function limitedBySigner(situation: CertificateSituation, work: NodeWork): NodeWork {
  const { service, signer, request } = situation;
  const { on, bundles, renewals } = work;
  if (signer.cas.length === 0) return work;
  for (const { leaf } of renewals) {
    const chain = pathOf(on.files.get(leaf.cert) ?? []);
    const changesCa = rootsOf(chain, signerRoots(situation, work, leaf.ca)).length === 0;
    if (changesCa && !isPastTrustPhase(situation)) {
      const isPhaseRequested = request !== undefined && request !== "renew";
      // Add the new CA to the trusted CAs first, even if a certificate is due for renewal.
      if (bundles.length > 0 || isPhaseRequested) return { ...work, renewals: [] };
      const evidence =
        `${leaf.cert} was not signed by ${signer.name}, and clients might not trust that CA yet`;
      const unblock = rotationOf(situation) === undefined
        ? `begin to replace the CA: ${rotate(service)}`
        : `once all clients trust that CA, run \`quorate certs rotate ${service} reissue --clients-ready\``;
      return refusedWork(on, configRefusal(evidence, unblock));
    }
    const signerEnd = endOf(signer.cas);
    const expiresWithSigner = rootsOf(chain, signer.anchors).length > 0 && endOf(chain) === signerEnd;
    if (expiresWithSigner && request === undefined) {
      const evidence = `${signer.name} expires on ${timeText(signerEnd)}, so ${leaf.cert} cannot be extended`;
      return refusedWork(on, configRefusal(evidence, `${NEW_CA}; then run ${rotate(service)}`));
    }
  }
  return work;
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
): Renewal | undefined {
  const path = pathOf(on.files.get(leaf.cert) ?? []);
  const [own] = path;
  const due = (why: string, urgent = false): Renewal => ({ leaf, why, urgent });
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

/** Warnings about the signer, which apply even if no work is due. */
export const warningsOf = ({ signer, nowMs, service }: CertificateSituation): readonly Refusal[] =>
  endOf(signer.cas) > nowMs && endOf(signer.cas) - nowMs < EXPIRY_WARNING_MS
    ? [
      configRefusal(
        `${signer.name} expires on ${timeText(endOf(signer.cas))}`,
        `${NEW_CA}; then run ${rotate(service)}`,
      ),
    ]
    : [];

/** One line for each file that would be written. */
export const workText = ({ nodes }: Work): readonly string[] =>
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
