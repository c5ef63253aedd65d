/**
 * The steps that bring new files to one node: a request and a signature for each certificate, and then one command that
 * replaces the files and verifies them.
 *
 * @module
 */
import type { Execution } from "../../engine/steps/step_context.ts";
import { advise } from "../../model/advice/advise.ts";
import type { NodeFacts } from "../../model/facts/node.ts";
import type { CertificateStep } from "../../playbook/standard/host_cases.ts";
import { certificateStep, endpointOf, inTurn, proofOf } from "../../playbook/certificates.ts";
import type { Leaf } from "../../playbook/contract/capabilities/certificates.ts";
import { type Command, derived, sh } from "../../playbook/dsl/command.ts";
import { refuse, step } from "../../playbook/dsl/step.ts";
import { type Certificate, endOf, isIssuedBy, pemOf, rootsOf, timeText } from "./certificate.ts";
import { type CertificateSituation, hasLoaded, type NodeWork, rotationOf } from "./work.ts";
import { renewalTime } from "./due_files.ts";
import { CertificateError, refusalOf } from "./error.ts";
import { loadedUntil, pathOn, rotationMark } from "./inventory.ts";
import { peerAddressesOf } from "./peer_addresses.ts";
import { filesOn, type ManagedRun } from "./situation.ts";
import { identityOf } from "./subject_and_names.ts";

/** The tolerance for a node's clock, whose offset is only measured over the network. */
const CLOCK_TOLERANCE_MS = 1_500;

const NO_CA = new CertificateError(
  "no node has a valid CA file, and the signer has printed no CA certificate",
  advise({ set: "the path of the signer's CA certificate in options.tls.issue.caFile" }),
);

interface Clocks {
  readonly nodes: Readonly<Record<string, Pick<NodeFacts, "clockOffsetMs">>>;
}

/** The key under which a step looks up the new content of a certificate file. */
const contentOf = (path: string): string => `new ${path}`;

export async function installation(
  run: ManagedRun,
  situation: CertificateSituation,
  work: NodeWork,
  seen: Clocks,
): Promise<{ readonly steps: readonly CertificateStep[] } & Pick<Execution, "sign" | "values">> {
  const { on, bundles, renewals } = work;
  const { node } = on;
  const values = new Map(
    bundles.flatMap(({ path, cas }) => cas.length > 0 ? [[contentOf(path), pemOf(cas)]] : []),
  );
  const withoutCa = () => bundles.filter(({ path }) => !values.has(contentOf(path)));
  if (renewals.length === 0 && withoutCa().length > 0) {
    return { steps: [step(`install:${node.name}`, refuse(refusalOf(NO_CA)))] };
  }
  const peerAddresses = situation.certificates.peersVerifyIp && renewals.length > 0
    ? await peerAddressesOf(run.outside.fleet, node, situation.inventories.map((one) => one.node))
    : [];
  const requests = await Promise.all(renewals.map(async ({ leaf, why }) => {
    const identity = identityOf(situation, on, leaf, peerAddresses);
    const subject = await situation.signer.subject(identity);
    const command = sh`certs_request ${
      pathOn(on, leaf.key)
    } ${identity.keyType} ${subject} ${identity.names.join()}`;
    const action = { do: "run", command, signs: leaf.cert } as const;
    const title = `issue ${pathOn(on, leaf.cert)}: ${why}`;
    return certificateStep(`sign-${leaf.use}:${node.name}`, node, title, action);
  }));
  const files = [...bundles.map(({ path }) => path), ...renewals.map(({ leaf }) => leaf.cert)];
  const command = sh`${filesOn(run, node).files} && ${installCommand(situation, work)}${
    noteFormer(situation, work)
  }`;
  const sign: Execution["sign"] = async (file, request) => {
    try {
      const leaf = renewals.find((one) => one.leaf.cert === file)?.leaf;
      if (leaf === undefined) {
        throw new CertificateError(`no certificate is due for ${file}`, advise({ correct: "the playbook" }));
      }
      const wall = () => run.outside.clock.wall();
      const chain = await issueFor(situation, work, leaf, request, seen, wall, peerAddresses);
      values.set(contentOf(file), pemOf(chain.filter((one, at) => at === 0 || !isIssuedBy(one, one))));
      for (const { path } of withoutCa()) {
        if (chain.length < 2) throw NO_CA;
        values.set(contentOf(path), pemOf(chain.slice(-1)));
      }
      const caEnd = endOf([...situation.signer.cas, ...chain.slice(1)]);
      return endOf(chain) < caEnd
        ? ""
        : `the new certificate is valid only until its CA expires on ${timeText(caEnd)}`;
    } catch (error) {
      const { evidence, unblock } = refusalOf(error);
      return { what: evidence, next: unblock };
    }
  };
  const title = `install ${files.map((path) => pathOn(on, path)).join(", ")} on ${node.name}`;
  return {
    steps: [...requests, certificateStep(`install:${node.name}`, node, title, { do: "run", command })],
    values,
    sign,
  };
}

/** Signs a request, and checks that the members would accept the result. Throws CertificateError. */
export async function issueFor(
  situation: CertificateSituation,
  { on, bundles }: NodeWork,
  leaf: Leaf,
  request: string,
  seen: Clocks,
  wall: () => number,
  peerAddresses: readonly string[] = [],
): Promise<readonly Certificate[]> {
  const { signer } = situation;
  const order = {
    identity: identityOf(situation, on, leaf, peerAddresses),
    lifetimeMs: situation.issue.lifetime,
    nowMs: wall(),
  };
  const chain = await signer.certify(order, request);
  const nowMs = wall();
  const own = bundles.find(({ path }) => path === leaf.ca)?.cas ?? on.files.get(leaf.ca) ?? [];
  const isValid = ({ until }: Certificate) => until > nowMs;
  const others = situation.inventories.filter((one) => one !== on && one.running);
  for (const one of [on, ...others]) {
    const { node, files } = one;
    const cas = (one === on ? own : files.get(leaf.ca) ?? []).filter(isValid);
    // Skip other members that run with expired certificates. They get a new CA file in this pass, and are restarted.
    const counts = one === on || loadedUntil(situation.certificates, one) > nowMs;
    if (counts && cas.length > 0 && rootsOf(chain, cas).length === 0) {
      throw new CertificateError(
        `the CA file ${leaf.ca} on ${node.name} does not trust the certificate from ${signer.name}`,
        advise(
          { correct: "the signing command", soThat: "it also prints its intermediate CA certificates" },
          "or",
          { use: "the cluster's CA" },
        ),
      );
    }
    const clockMs = nowMs + (seen.nodes[node.name]?.clockOffsetMs ?? 0);
    const from = Math.max(...chain.map((cert) => cert.from));
    if (clockMs + CLOCK_TOLERANCE_MS < from || clockMs > endOf(chain)) {
      throw new CertificateError(
        `the clock of ${node.name} says ${timeText(clockMs)}, but the new certificate is valid only from ${
          timeText(from)
        } to ${timeText(endOf(chain))}`,
        advise({ correct: `the clock of ${node.name}, or the clock of the signer` }),
      );
    }
  }
  const [cert] = chain;
  if (cert !== undefined && renewalTime(cert, situation.issue) <= nowMs && cert.until !== endOf(signer.cas)) {
    throw new CertificateError(
      `the new certificate expires on ${timeText(cert.until)}, so it would be due for renewal at once`,
      advise({ set: "a shorter options.tls.issue.renewBefore, or a longer lifetime in the signer" }),
    );
  }
  return chain;
}

/** How many replaced certificates are remembered: enough for the three certificates of a node, each replaced twice. */
const FORMER_KEPT = 6;

/** Records which certificates were replaced, to notice if another tool keeps putting them back. */
function noteFormer({ service }: CertificateSituation, { on, renewals }: NodeWork): Command {
  const replaced = renewals.flatMap(({ leaf }) => on.files.get(leaf.cert)?.[0]?.id ?? []);
  const all = [...on.former, ...new Set(replaced)].slice(-FORMER_KEPT);
  return replaced.length === 0
    ? sh``
    : sh` && quorate_mark ${service} certificates-former ${`former=${all.join(" ")}`}`;
}

/** The command that replaces the files. */
function installCommand(situation: CertificateSituation, { on, bundles, renewals }: NodeWork): Command {
  const { certificates, service } = situation;
  const own = on.own?.certificates ?? certificates;
  const rotation = rotationOf(situation);
  const stage = (path: string, mode: number): Command =>
    sh`certs_stage ${pathOn(on, path)} ${mode} ${derived(contentOf(path))}`;
  const begin = inTurn([
    sh`certs_begin ${own.user}`,
    ...rotation ? [rotationMark(service, rotation)] : [],
    ...bundles.map(({ path }) => stage(path, 644)),
    ...renewals.flatMap(({ leaf: { cert, key } }) => [
      stage(cert, cert === key ? 600 : 644),
      ...cert === key || on.keys.has(key) ? [] : [sh`certs_stage ${pathOn(on, key)} 600`],
    ]),
  ]);
  const loaded = situation.signer.anchors.filter((ca) => hasLoaded(certificates, on, ca)).map(({ id }) => id)
    .join(" ");
  const pending = [String(loadedUntil(certificates, on)), loaded];
  // Record a pending restart even for a stopped member, because it may have been started since the check.
  if (!on.running) return sh`${begin} && certs_commit ${on.files.size === 0 ? [] : pending} && certs_tidy`;
  if (!certificates.reloads || bundles.length > 0) return sh`${begin} && certs_commit ${pending}`;
  const noted = inTurn(own.ports.map(({ port }) => sh`certs_note_port ${endpointOf(on.node, port)}`));
  return sh`${begin} && ${noted} && { certs_commit && ${
    proofOf(own, on.node)
  } || certs_take_back; } && certs_tidy`;
}
