/**
 * Brings new files to one node: requests, signatures, checks, and then one command that replaces the files and proves them.
 *
 * @module
 */
import type { NodeFacts } from "../model/node.ts";
import { endpointOf, inTurn, proofOf } from "../playbook/certificates.ts";
import { type Command, sh } from "../playbook/dsl/command.ts";
import { type Certificate, endOf, isIssuedBy, pemOf, rootsOf, timeText } from "./certificate.ts";
import { CertificateError } from "./error.ts";
import { identityOf } from "./subject_and_names.ts";
import { loadedUntil, pathOn, rotationLine } from "./inventory.ts";
import {
  hasLoaded,
  type NodeWork,
  type Renewal,
  renewalTime,
  rotationOf,
  type Situation,
} from "./due_files.ts";

/** The offset of a node's clock is measured over the network. */
const CLOCK_TOLERANCE_MS = 1_500;

export interface Issued extends Renewal {
  readonly chain: readonly Certificate[];
}

/** `run` runs a command on the node, and returns its output. Throws CertificateError. */
export async function issueFor(
  s: Situation,
  { on, bundles }: NodeWork,
  renewal: Renewal,
  seen: { readonly nodes: Readonly<Record<string, Pick<NodeFacts, "clockOffsetMs">>> },
  run: (command: Command) => Promise<string>,
  wall: () => number,
): Promise<Issued> {
  const { leaf } = renewal, { signer } = s;
  const identity = identityOf(s, on, leaf);
  const chain = await signer.certify(
    { identity, lifetimeMs: s.issue.lifetime, nowMs: wall() },
    (subject) =>
      run(sh`certs_request ${pathOn(on, leaf.key)} ${identity.keyType} ${subject} ${identity.names.join()}`),
  );
  const nowMs = wall();
  const own = bundles.find(({ path }) => path === leaf.ca)?.cas ?? on.files.get(leaf.ca) ?? [];
  const isValid = ({ until }: Certificate) => until > nowMs;
  const others = s.inventories.filter((one) => one !== on && one.running);
  for (const one of [on, ...others]) {
    const { node, files } = one, cas = (one === on ? own : files.get(leaf.ca) ?? []).filter(isValid);
    // A member with expired files gets its own CA file in this pass, and is restarted.
    const counts = one === on || loadedUntil(s.certificates, one) > nowMs;
    if (counts && cas.length > 0 && rootsOf(chain, cas).length === 0) {
      throw new CertificateError(
        `the CA file ${leaf.ca} on ${node.name} does not trust the certificate from ${signer.name}`,
        "make the signing command also print its intermediate CA certificates, or use the cluster's CA",
      );
    }
    const clockMs = nowMs + (seen.nodes[node.name]?.clockOffsetMs ?? 0);
    const from = Math.max(...chain.map((cert) => cert.from));
    if (clockMs + CLOCK_TOLERANCE_MS < from || clockMs > endOf(chain)) {
      throw new CertificateError(
        `the clock of ${node.name} says ${timeText(clockMs)}, but the new certificate is valid only from ${
          timeText(from)
        } to ${timeText(endOf(chain))}`,
        `correct the clock of ${node.name}, or the clock of the signer`,
      );
    }
  }
  const [cert] = chain;
  if (cert !== undefined && renewalTime(cert, s.issue) <= nowMs && cert.until !== endOf(signer.cas)) {
    throw new CertificateError(
      `the new certificate expires on ${timeText(cert.until)}, so it would be due for renewal at once`,
      "shorten options.tls.issue.renewBefore, or let the signer grant a longer lifetime",
    );
  }
  return { ...renewal, chain };
}

/** The command that replaces the files. It must follow `withFiles`. */
export function installCommand(s: Situation, work: NodeWork, issued: readonly Issued[]): Command {
  const { certificates: c, service } = s, { on, bundles } = work;
  const own = on.own?.certificates ?? c;
  const staged = [
    ...bundles.map(({ path, cas }) =>
      sh`certs_stage ${pathOn(on, path)} 644 ${pemOf(cas.length > 0 ? cas : caOf(issued))}`
    ),
    ...issued.flatMap(({ leaf: { cert, key }, chain }) => [
      sh`certs_stage ${pathOn(on, cert)} ${cert === key ? 600 : 644} ${
        pemOf(chain.filter((one, at) => at === 0 || !isIssuedBy(one, one)))
      }`,
      ...cert === key || on.keys.has(key) ? [] : [sh`certs_stage ${pathOn(on, key)} 600`],
    ]),
  ];
  const rotation = rotationOf(s);
  const begin = inTurn([
    sh`certs_begin ${own.user}`,
    ...rotation ? [sh`quorate_mark ${service} certificates-rotation ${rotationLine(rotation)}`] : [],
    ...staged,
  ]);
  const loaded = s.signer.anchors.filter((ca) => hasLoaded(c, on, ca)).map(({ id }) => id).join(" ");
  const pending = [String(loadedUntil(c, on)), loaded];
  // A stopped member may have been started since the check.
  if (!on.running) return sh`${begin} && certs_commit ${on.files.size === 0 ? [] : pending} && certs_tidy`;
  if (!c.reloads || bundles.length > 0) return sh`${begin} && certs_commit ${pending}`;
  const noted = inTurn(own.ports.map(({ port }) => sh`certs_note_port ${endpointOf(on.node, port)}`));
  return sh`${begin} && ${noted} && { certs_commit && ${
    proofOf(own, on.node)
  } || certs_take_back; } && certs_tidy`;
}

/** The last CA of a chain that a command has printed. */
function caOf(issued: readonly Issued[]): readonly Certificate[] {
  const cas = issued[0]?.chain.slice(1).slice(-1) ?? [];
  if (cas.length > 0) return cas;
  throw new CertificateError(
    "no node has a valid CA file, and the signer has printed no CA certificate",
    "set the path of the signer's CA certificate in options.tls.issue.caFile",
  );
}
