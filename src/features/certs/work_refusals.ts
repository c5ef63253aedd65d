/**
 * The reasons why certificates that are due are not issued, and the warnings about their signer. Pure.
 *
 * @module
 */
import { EXPIRY_WARNING_MS } from "../../model/node.ts";
import type { Refusal } from "../../model/refusal.ts";
import { bundlesOf } from "../../playbook/certificates.ts";
import type { Certificates, Issue, Leaf } from "../../playbook/contract/capabilities/certificates.ts";
import { type Certificate, endOf, pathOf, rootsOf, timeText } from "./certificate.ts";
import { type Inventory, loadedUntil, pathOn, type Rotation } from "./inventory.ts";
import { sharesAlike } from "./node_paths.ts";
import {
  type BundleWork,
  type CertificateSituation,
  hasLoaded,
  isPastTrustPhase,
  isUrgent,
  nextCas,
  type NodeWork,
  rotationOf,
} from "./work.ts";

/** After new files were rolled back, they are not tried again for this long, unless the old certificates have expired. */
const HOLD_MS = 3_600_000;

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

export const wrongConfig = (
  { certificates, issue, signer, nowMs }: CertificateSituation,
): Refusal | undefined =>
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

export const refusedWork = (on: Inventory, refusal: Refusal): NodeWork => ({
  on,
  bundles: [],
  renewals: [],
  refusal,
});

/** The valid CAs through which a CA file will trust the signer after this work. */
const signerRoots = (
  { signer, nowMs }: CertificateSituation,
  work: BundleWork,
  path: string,
): readonly Certificate[] => rootsOf(signer.cas, nextCas(work, path)).filter(({ until }) => until > nowMs);

export function differentSharing(
  { certificates }: CertificateSituation,
  { own }: Inventory,
): Refusal | undefined {
  if (own === undefined || sharesAlike(certificates, own.certificates)) return undefined;
  return configRefusal(
    "two TLS options share one file on some nodes, but name separate files on other nodes",
    "make those options share a file either on all nodes or on none; the file names may differ between nodes",
  );
}

export function unknownTrust(
  { certificates, inventories, unreadNodes }: CertificateSituation,
): Refusal | undefined {
  const unseen = bundlesOf(certificates).find((path) => !inventories.some(({ files }) => files.has(path)));
  if (unseen === undefined || unreadNodes.length === 0) return undefined;
  return configRefusal(
    `it is unknown which CAs the cluster trusts: ${unseen} cannot be read on ${unreadNodes.join(", ")}`,
    "see `quorate hosts`; the next run continues",
  );
}

export function untrustedSigner(situation: CertificateSituation, work: BundleWork): Refusal | undefined {
  const { service, certificates, signer } = situation;
  if (signer.cas.length === 0) return undefined;
  const file = bundlesOf(certificates).find((path) => signerRoots(situation, work, path).length === 0);
  if (file === undefined) return undefined;
  return configRefusal(
    `the CA file ${file} does not trust ${signer.name}`,
    `set the cluster's current CA in options.tls.issue, or start a CA rotation: ${rotate(service)}`,
  );
}

export function newCaNotLoaded(situation: CertificateSituation, work: NodeWork): Refusal | undefined {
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

export function revertedByOtherTool(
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

export function recentFailure(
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
export function limitedBySigner(situation: CertificateSituation, work: NodeWork): NodeWork {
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
