/**
 * The phases of a CA rotation: trust both CAs, reissue all certificates, drop the old CA. An operator allows each phase, because
 * clients have to follow in between and Quorate cannot see them.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { Observation } from "../../model/facts/observation.ts";
import { memberText } from "../../model/facts/observation.ts";
import { bundlesOf, leavesOf } from "../../playbook/certificates.ts";
import { type Certificate, has, pathOf, rootsOf } from "./certificate.ts";
import { CertificateError, NEW_CA } from "./error.ts";
import { type Inventory, issuersOf, PHASES, type Rotation, type RotationPhase } from "./inventory.ts";
import { type CertificateSituation, rotationOf } from "./work.ts";

/** The nodes that have not completed the allowed phase. */
function behind(situation: CertificateSituation, { phase, from }: Rotation): readonly string[] {
  const { certificates, signer: { anchors } } = situation;
  const isDone = ({ files, restart, running }: Inventory): boolean => {
    if (running && restart !== undefined) return false;
    const bundles = bundlesOf(certificates).map((path) => files.get(path) ?? []);
    const trustsNewCa = bundles.every((bundle) => anchors.every((ca) => has(bundle, ca)));
    if (!trustsNewCa) return false;
    if (phase === "trust") return true;
    const trustsOldCa = bundles.flat().some(({ id }) => from.includes(id));
    if (phase === "drop" && trustsOldCa) return false;
    return leavesOf(certificates).every(({ cert }) =>
      rootsOf(pathOf(files.get(cert) ?? []), anchors).length > 0
    );
  };
  return situation.inventories.filter((one) => !isDone(one)).map(({ node }) => node.name);
}

/**
 * The rotation state to record on the nodes to allow this phase. Throws CertificateError if it is too early for the
 * phase.
 */
export function allow(situation: CertificateSituation, phase: RotationPhase, seen: Observation): Rotation {
  const { service, signer } = situation;
  const current = rotationOf(situation);
  const [anchor] = signer.anchors;
  if (anchor === undefined) {
    throw new CertificateError(
      `the CA of ${signer.name} is unknown`,
      advise({ set: "options.tls.issue.caFile to the path of that CA's certificate" }),
    );
  }
  const reached = current ? PHASES.indexOf(current.phase) : -1;
  const wanted = PHASES.indexOf(phase);
  if (current !== undefined && reached >= wanted) return current;
  const late = current === undefined ? [] : behind(situation, current);
  if (wanted > reached + 1 || late.length > 0) {
    const first = PHASES[late.length > 0 ? reached : reached + 1];
    throw new CertificateError(
      `the ${first} phase of the CA rotation is not complete${
        late.length > 0 ? ` on ${late.join(", ")}` : ""
      }`,
      advise({ run: commandOf(service, first) }),
    );
  }
  const absent = seen.members.filter((member) =>
    member.health !== "healthy" || !situation.inventories.some(({ node }) => node.name === member.node)
  );
  if (seen.state !== "held" || absent.length > 0) {
    throw new CertificateError(
      `a CA rotation restarts each member, but ${
        absent.map(memberText).join(", ") || "the service"
      } is not healthy`,
      advise({ see: `quorate status ${service}` }, "and", { repair: "what it reports" }),
    );
  }
  if (current !== undefined) return { ...current, phase };
  return { phase, to: anchor.id, from: casToReplace(situation) };
}

/** The ids of the CAs that a new rotation replaces. Throws CertificateError if that would be useless or unsafe. */
function casToReplace(situation: CertificateSituation): readonly string[] {
  const { service, signer, certificates } = situation;
  // Replace only the CAs that have signed the members' certificates. Other CAs in the same files, such as one for
  // clients, stay.
  const issuers = certificates.leaves.map((leaf) => [
    ...new Set(
      situation.inventories.flatMap((one) => issuersOf(one, leaf))
        .filter((one) => !has(signer.cas, one)).map(({ id }) => id),
    ),
  ]);
  const from = [...new Set(issuers.flat())];
  if (from.length === 0) {
    throw new CertificateError(
      `${signer.name} has already signed all certificates`,
      NEW_CA,
    );
  }
  if (bundlesOf(certificates).length > 1 && issuers.some((ids) => ids.length < from.length)) {
    throw new CertificateError(
      "peers and clients have different CAs, but a rotation would replace both with one CA. Any client could then act as a peer",
      advise(
        { removeKey: "options.tls.issue" },
        "and",
        { renew: "these certificates", with: "another tool" },
      ),
    );
  }
  const twin = certificates.oneCaPerSubject && twinOf(situation);
  if (twin) {
    throw new CertificateError(
      `the new CA has the same subject as a CA that the members trust (${twin.subject}), and ${service} loads only one CA for each subject`,
      advise(
        { to: "create a CA with another name", run: "quorate ca init DIR --name NAME" },
        "and",
        { set: "that CA in options.tls.issue" },
      ),
    );
  }
  // Also replace the CAs of an abandoned earlier rotation, which would otherwise stay trusted forever.
  const abandoned = situation.inventories.flatMap(({ rotation }) =>
    rotation === undefined ? [] : [rotation.to, ...rotation.from]
  ).filter((id) =>
    !signer.cas.some((ca) => ca.id === id) &&
    situation.inventories.some(({ files }) =>
      bundlesOf(certificates).some((path) => files.get(path)?.some((ca) => ca.id === id))
    )
  );
  return [...new Set([...from, ...abandoned])];
}

/**
 * Finds a trusted CA that has the same subject as a new CA, but another key. Subjects are compared without case, as
 * Java does with the aliases of a key store.
 */
const twinOf = (
  { inventories, certificates, signer: { anchors } }: CertificateSituation,
): Certificate | undefined =>
  inventories.flatMap(({ files }) => bundlesOf(certificates).flatMap((path) => files.get(path) ?? [])).find((
    old,
  ) =>
    anchors.some(({ subject, x509 }) =>
      subject.toLowerCase() === old.subject.toLowerCase() && !x509.publicKey.equals(old.x509.publicKey)
    )
  );

const commandOf = (service: string, phase: RotationPhase | undefined): `quorate ${string}` =>
  `quorate certs rotate ${service} ${phase}${phase === "trust" ? "" : " --clients-ready"}`;

/** What clients need before a phase. */
export const CLIENTS_NEED = {
  reissue: "all clients must trust both the old and the new CA",
  drop: "all clients must have certificates from the new CA (`quorate certs client`)",
} as const;

export interface RotationProgress {
  readonly phase: RotationPhase;
  /** The nodes that have not completed the current phase. */
  readonly behind: readonly string[];
  readonly text: string;
}

/** Undefined if no rotation to this signer has begun. */
export function progressOf(situation: CertificateSituation): RotationProgress | undefined {
  const rotation = rotationOf(situation);
  if (rotation === undefined) return undefined;
  const { phase } = rotation;
  const late = behind(situation, rotation);
  return { phase, behind: late, text: progressText(situation.service, phase, late) };
}

function progressText(service: string, phase: RotationPhase, late: readonly string[]): string {
  const subject = `the ${phase} phase of the CA rotation`;
  if (late.length > 0) {
    return `${subject} is not complete on ${late.join(", ")}; \`quorate apply\` continues it`;
  }
  if (phase === "drop") return "the CA rotation is complete";
  const next = phase === "trust" ? "reissue" : "drop";
  const command = commandOf(service, next);
  return `${subject} is complete. Before the next phase, ${CLIENTS_NEED[next]}; then run ${command}`;
}
