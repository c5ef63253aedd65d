/**
 * The parts of certificate management that belong to a playbook: the option, the commands on a node, and the task that restarts a
 * member after its files have changed. `src/features/certs` signs and installs the certificates.
 *
 * @module
 */
import type { HostNode } from "../model/node.ts";
import type { Certificates, Leaf } from "./contract/capabilities/certificates.ts";
import shell from "./certificates.sh" with { type: "text" };
import { type Command, sh } from "./dsl/command.ts";
import { configures, restarts } from "./dsl/effect.ts";
import { answers } from "./dsl/probe.ts";
import { waitSettled } from "./standard/fence_latch_steps.ts";
import { type Acting, run, type Step, step } from "./dsl/step.ts";
import type { Cases } from "./dsl/playbook.ts";
import { restartStep } from "./standard/steps.ts";
import type { Task } from "./dsl/task.ts";
import { node } from "./dsl/where.ts";

export const certificateShell: string = shell;

/** The name of the task, and of the change that installs certificates. */
export const CERTIFICATES = "certificates";

/** The spec of `options.tls.issue`. */
export const issueOption = {
  kind: "group",
  doc:
    "The CA or command that signs certificates. If this is set, Quorate issues and renews the certificates on the nodes.",
  oneOf: ["ca", "command"],
  options: {
    ca: {
      kind: "string",
      doc:
        "A folder on the management node that contains ca.crt and ca.key. The path is relative to the config file.",
      example: "pki",
    },
    command: {
      kind: "list",
      doc:
        "A command on the management node that reads a certificate signing request and prints the certificate chain as PEM.",
    },
    caFile: {
      kind: "string",
      doc:
        "The certificate of the CA that the command uses, as a PEM file on the management node. A CA rotation requires this option.",
      example: "root.crt",
      needs: "command",
    },
    lifetime: { kind: "duration", doc: "How long a new certificate is valid.", default: "365d" },
    renewBefore: {
      kind: "duration",
      example: "120d",
      doc: "Renew a certificate this long before it expires. Default: a third of the certificate's lifetime.",
    },
    names: { kind: "list", doc: "More DNS names and addresses for server certificates." },
  },
} as const;

/** Each certificate file once. */
export const leavesOf = ({ leaves }: Certificates): readonly Leaf[] =>
  leaves.filter((leaf, at) => leaves.findIndex(({ cert }) => cert === leaf.cert) === at);

export const bundlesOf = ({ leaves }: Certificates): readonly string[] => [
  ...new Set(leaves.map(({ ca }) => ca)),
];

/** All files, the keys last. */
export const filesOf = (certificates: Certificates): readonly string[] => [
  ...new Set([
    ...bundlesOf(certificates),
    ...certificates.leaves.map(({ cert }) => cert),
    ...certificates.leaves.map(({ key }) => key),
  ]),
];

/** A step that writes TLS files or their marks on a node. It needs no quorum. */
export const certificateStep = <const Id extends string>(
  id: Id,
  n: HostNode,
  title: string,
  action: Acting,
): Step<Id> =>
  step(id, action, {
    title,
    on: node(n),
    effect: { does: "configures", node: n.name, join: "unchanged", certificates: true },
    idempotent: true,
    timeoutMs: 120_000,
  });

/** Must precede the other functions of certificates.sh. */
export const withFiles = (certificates: Certificates, service: string, unit: string): Command =>
  sh`certs_with ${service} ${unit} ${filesOf(certificates)}`;

export const inTurn = (commands: readonly Command[]): Command =>
  commands.length === 0 ? sh`:` : commands.reduce((all, one) => sh`${all} && ${one}`);

export const endpointOf = ({ address }: HostNode, port: number): string =>
  `${address.includes(":") ? `[${address}]` : address}:${port}`;

/** Connects to each TLS port of a node. */
export const proofOf = ({ ports }: Certificates, node: HostNode): Command =>
  inTurn(
    ports.map(({ port, presents: { cert, ca }, accepts, http }) =>
      sh`certs_prove ${[
        endpointOf(node, port),
        cert,
        ca,
        accepts.cert,
        accepts.key,
        ...http ? ["http"] : [],
      ]}`
    ),
  );

const INVENTORY = [
  "1F",
  "/^-----BEGIN CERTIFICATE-----/,/^-----END CERTIFICATE-----/p",
  "s/^-----BEGIN .*PRIVATE KEY-----.*/key/p",
].join(";");

/** Prints the PEM files and the marks of a node. Of a key it prints only that it exists. `src/features/certs/inventory.ts` reads the output. */
export function listFiles(certificates: Certificates, service: string, unit: string): Command {
  const folder = `/var/lib/quorate/${service}`;
  const files = withFiles(certificates, service, unit);
  return sh`echo "pid=$pid"; sed -n -s -e ${INVENTORY} -e ${`/^\\(restart\\|loaded\\|failed\\|former\\|rotation\\)=/p`} -- ${folder}/certificates-* ${
    filesOf(certificates)
  } 2>/dev/null; [ ! -e ${`${folder}/certificates-restart`} ] || { ${files} && certs_restarted && echo restarted=yes; } 2>/dev/null; :`;
}

/** Its check lists the files of each node. It is due where files were replaced under a running process. */
export function certificateTask<O>(
  certificates: Certificates,
  service: string,
  unit: string,
  restartMember?: Cases<O>["restartMember"],
): Task<O> {
  const files = withFiles(certificates, service, unit);
  const isRestarted = (output = ""): boolean => /^restarted=/m.test(output);
  const prove = (n: HostNode): Step =>
    step(`prove:${n.name}`, run(sh`${files} && ${proofOf(certificates, n)} && certs_loaded`), {
      title: `test a new TLS connection to each port of ${n.name}`,
      on: node(n),
      effect: configures(n, "unchanged"),
      idempotent: true,
    });
  return {
    name: CERTIFICATES,
    every: "1ms",
    check: () => listFiles(certificates, service, unit),
    due: ({ output = "" }) =>
      !/^restart=/m.test(output)
        ? undefined
        : isRestarted(output)
        ? "its new TLS files have not been tested"
        : "it has not loaded its new TLS files",
    steps(f) {
      const { node: n, seen } = f;
      if (isRestarted(seen.nodes[n.name]?.tasks?.[CERTIFICATES])) return [prove(n)];
      const undo = {
        command: sh`${files} && certs_undo && ${certificates.restart(n)} && certs_loaded`,
        if: answers(sh`test -e ${`/var/lib/quorate/${service}/certificates-restart`}`, node(n)),
        effect: restarts(n, { elects: true }),
      };
      const restart = restartMember?.(f) ??
        [{ ...restartStep(n, { service, unit }), action: run(certificates.restart(n)) }];
      return [
        ...restart.map((one) => one.effect.does === "restarts" ? { ...one, undo } : one),
        waitSettled(`wait-rejoined:${n.name}`, [n], seen),
        prove(n),
      ];
    },
  };
}
