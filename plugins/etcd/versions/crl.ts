/**
 * etcd 3.4 and 3.5 read every certificate revocation list (CRL). 3.6 and later read only version 2, and only in DER format
 * (`checkCRL` in client/pkg/transport/listener_tls.go; seen on 3.6.17). The file is read at each handshake, so a member with
 * another file starts, and then rejects every connection. It may still look healthy, because it connects to the older members
 * itself: then the last restart ends the quorum.
 *
 * @module
 */
import {
  type AdviceText,
  advise,
  adviseOn,
  type Change,
  minorOf,
  NO_RESTART,
  type NodeFacts,
  type Observation,
  parseVersion,
  type Problem,
  quote,
  type Refusal,
} from "quorate";
import { type EtcdSettings, OLD_CRL } from "../settings/sources.ts";
import { startOf } from "./rules.ts";

const isStrict = (version: string | undefined): boolean => minorOf(parseVersion(version) ?? [3, 0, 0]) >= 306;

/**
 * Describes a revocation list that 3.6 cannot read. Without `node`, the text is worded as a warning on the
 * affected node.
 */
function crlProblem(
  settings: EtcdSettings | undefined,
  node?: string,
): Problem & { readonly unblock: AdviceText; readonly file: string } | undefined {
  const [, kind, file] = /^(pem|v1) (.*)$/.exec(settings?.[OLD_CRL] ?? "") ?? [];
  if (file === undefined) return undefined;
  const subject = node === undefined ? file : `${file} on ${node}`;
  if (kind === "v1") {
    return {
      file,
      evidence: `${subject} is of version 1`,
      unblock: advise({
        renew: "the revocation list as version 2 (for `openssl ca`, set crlnumber), in DER format",
      }),
    };
  }
  // Replaces the file in one step, with its owner and mode. All versions read DER.
  const [pem, der] = [quote(file), quote(`${file}.der`)];
  const command =
    `cp -p ${pem} ${der} && openssl crl -in ${pem} -outform DER -out ${der} && mv ${der} ${pem}`;
  return {
    file,
    evidence: `${subject} is in PEM format`,
    unblock: advise({ to: `convert ${file} to DER, now and after each renewal`, shell: command }),
    ...node !== undefined && { remedies: [{ do: "run", node, command }] },
  };
}

/** Refuses to start 3.6 or later with such a file. An upgrade does not begin while any member has one. */
export function unreadableCrl(change: Change, seen: Observation): Refusal | undefined {
  const start = startOf(change);
  const version = seen.nodes[start?.node.name ?? ""]?.installed;
  // A plain start is allowed, because it cannot make a stopped member any worse.
  if (start === undefined || start.how === "start" || !isStrict(version)) return undefined;
  const isConcerned = ({ node }: NodeFacts): boolean =>
    node === start.node.name || (change.case === "upgrade" && seen.members.some((m) => m.node === node));
  const found = Object.values(seen.nodes).filter(isConcerned).flatMap(({ node, settings }) => {
    const problem = crlProblem(settings, node);
    return problem === undefined ? [] : [{ node, ...problem }];
  });
  const [first] = found;
  return first && {
    rule: "S22",
    evidence:
      `etcd ${version} would reject every TLS connection, because it reads only revocation lists of version 2 in DER ` +
      `format: ${found.map(({ evidence }) => evidence).join(", ")}`,
    unblock: advise({ correct: "each revocation list" }, NO_RESTART, adviseOn(first.node, first.unblock)),
    reason: { kind: "unsupported", what: "revocationList", node: first.node },
    ...first.remedies && { remedies: first.remedies },
    preconditions: [{ kind: "certificateValid", node: first.node, paths: [first.file] }],
  };
}

/** The warning for a node that already has 3.6 or later. */
export function crlWarnings(version: string | undefined, settings: EtcdSettings): readonly string[] {
  const problem = isStrict(version) ? crlProblem(settings) : undefined;
  return problem === undefined ? [] : [
    `etcd ${version} rejects TLS connections, because the revocation list ${problem.evidence}; ${problem.unblock}`,
  ];
}
