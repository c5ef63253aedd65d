/**
 * The reasons why certificates that are due are not issued, and the warnings about their signer. Pure.
 *
 * @module
 */
import type { AdviceText } from "../../model/advice/advice_text.ts";
import { advise } from "../../model/advice/advise.ts";
import { EXPIRY_WARNING_MS } from "../../model/facts/node.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { NEXT_RUN } from "../../model/advice/usual_advice.ts";
import { bundlesOf } from "../../playbook/certificates.ts";
import type { Certificates, Issue, Leaf } from "../../playbook/contract/capabilities/certificates.ts";
import { type Certificate, endOf, pathOf, rootsOf, timeText } from "./certificate.ts";
import { type Inventory, loadedUntil, pathOn, type Rotation } from "./inventory.ts";
import { NEW_CA } from "./error.ts";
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

const configRefusal = (evidence: string, unblock: AdviceText): Refusal => ({
  rule: "config",
  evidence,
  unblock,
  preconditions: [{ kind: "configured", key: "options.tls.issue" }],
});
const rotate = (service: string): AdviceText => advise({ run: `quorate certs rotate ${service} trust` });

/** The refusal if these options can never produce a valid certificate. */
export function wrongOptions(certificates: Certificates, issue: Issue): Refusal | undefined {
  const shared = certificates.leaves.find(({ cert, key }) =>
    bundlesOf(certificates).some((path) => path === cert || path === key)
  );
  if (certificates.leaves.length === 0) {
    return configRefusal(
      "options.tls.issue is set, but the options name no certificate files",
      advise(
        { add: ["the absolute paths of the key and of the CA", "the options"] },
        { note: "the page docs/certificates.md has examples" },
      ),
    );
  }
  if (shared !== undefined) {
    return configRefusal(
      `${shared.cert} holds both a certificate and the trusted CAs`,
      advise({ give: ["the trusted CAs", "a separate file"] }),
    );
  }
  if ((issue.renewBefore ?? 0) >= issue.lifetime) {
    return configRefusal(
      "options.tls.issue.renewBefore must be shorter than options.tls.issue.lifetime",
      advise({ set: "a shorter renewBefore" }),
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
    advise(
      { correct: "those options", soThat: "they share a file either on all nodes or on none" },
      { note: "the file names may differ between nodes" },
    ),
  );
}

export function unknownTrust(
  { certificates, inventories, unreadNodes }: CertificateSituation,
): Refusal | undefined {
  const unseen = bundlesOf(certificates).find((path) => !inventories.some(({ files }) => files.has(path)));
  if (unseen === undefined || unreadNodes.length === 0) return undefined;
  return configRefusal(
    `it is unknown which CAs the cluster trusts: ${unseen} cannot be read on ${unreadNodes.join(", ")}`,
    advise({ see: "quorate hosts" }, NEXT_RUN),
  );
}

export function untrustedSigner(situation: CertificateSituation, work: BundleWork): Refusal | undefined {
  const { service, certificates, signer } = situation;
  if (signer.cas.length === 0) return undefined;
  const file = bundlesOf(certificates).find((path) => signerRoots(situation, work, path).length === 0);
  if (file === undefined) return undefined;
  return configRefusal(
    `the CA file ${file} does not trust ${signer.name}`,
    advise(
      { set: "the cluster's current CA in options.tls.issue" },
      "or",
      { to: "start a CA rotation", do: rotate(service) },
    ),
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
    advise(
      { once: "the members have restarted", run: "quorate apply" },
      ".",
      { note: "Quorate restarts them only while all members are healthy" },
      {
        if: "a member is unhealthy",
        set: "options.tls.issue back to the old CA until that member is repaired",
      },
    ),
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
    advise(
      { to: "let that tool issue the certificates", removeKey: "options.tls.issue" },
      "otherwise",
      { stop: "it from copying that file" },
      "and",
      { run: `quorate certs renew ${service}` },
    ),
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
    advise(
      { see: "quorate journal", which: "shows the cause" },
      { note: `\`quorate certs renew ${service}\` tries again now` },
      "otherwise",
      { note: "`quorate apply` tries again after an hour" },
    ),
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
        ? advise({ to: "begin to replace the CA", do: rotate(service) })
        : advise({
          once: "all clients trust that CA",
          run: `quorate certs rotate ${service} reissue --clients-ready`,
        });
      return refusedWork(on, configRefusal(evidence, unblock));
    }
    const signerEnd = endOf(signer.cas);
    const expiresWithSigner = rootsOf(chain, signer.anchors).length > 0 && endOf(chain) === signerEnd;
    if (expiresWithSigner && request === undefined) {
      const evidence = `${signer.name} expires on ${timeText(signerEnd)}, so ${leaf.cert} cannot be extended`;
      return refusedWork(on, configRefusal(evidence, advise(NEW_CA, "then", rotate(service))));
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
        advise(NEW_CA, "then", rotate(service)),
      ),
    ]
    : [];
