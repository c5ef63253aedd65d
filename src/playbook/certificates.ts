/**
 * The parts of certificate management that belong to a playbook: the option, the commands on a node, and the task that restarts a
 * member after its files have changed. `src/features/certs` signs and installs the certificates.
 *
 * @module
 */
import type { HostNode } from "../model/facts/node.ts";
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
import { node as onNode } from "./dsl/where.ts";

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
        "A folder on the management node that contains ca.crt and ca.key, or Kubespray's ca.pem and ca-key.pem. The path is relative to the config file.",
      example: "pki",
    },
    command: {
      kind: "list",
      doc:
        "A command on the management node that reads a certificate signing request and prints the certificate chain as PEM. " +
        "It runs in the config file's folder for at most 30 s, with QUORATE_LIFETIME (such as 31536000s) and QUORATE_USAGE (server or client).",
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

/** The certificates, without repetitions of the same file. */
export const leavesOf = ({ leaves }: Certificates): readonly Leaf[] =>
  leaves.filter((leaf, index) => leaves.findIndex(({ cert }) => cert === leaf.cert) === index);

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
  node: HostNode,
  title: string,
  action: Acting,
): Step<Id> =>
  step(id, action, {
    title,
    on: onNode(node),
    effect: { does: "configures", node: node.name, join: "unchanged", certificates: true },
    idempotent: true,
    timeoutMs: 120_000,
  });

/** The command that must precede any other function of certificates.sh. */
export const withFiles = (certificates: Certificates, service: string, unit: string): Command =>
  sh`certs_with ${service} ${unit} ${filesOf(certificates)}`;

export const inTurn = (commands: readonly Command[]): Command =>
  commands.length === 0 ? sh`:` : commands.reduce((all, next) => sh`${all} && ${next}`);

export const endpointOf = ({ address }: HostNode, port: number): string =>
  `${address.includes(":") ? `[${address}]` : address}:${port}`;

/** Connects to each TLS port of a node. */
export const proofOf = ({ ports }: Certificates, node: HostNode): Command =>
  inTurn(
    ports.map(({ port, presents, accepts, http }) => {
      const words = [endpointOf(node, port), presents.cert, presents.ca, accepts.cert, accepts.key];
      if (http) words.push("http");
      return sh`certs_prove ${words}`;
    }),
  );

const MARK_LINES = "/^\\(restart\\|loaded\\|failed\\|former\\|rotation\\)=/p";
/** A sed script that prints the name of each file, its certificates, and the word `key` for a private key. */
const INVENTORY = [
  "1F",
  "/^-----BEGIN CERTIFICATE-----/,/^-----END CERTIFICATE-----/p",
  "s/^-----BEGIN .*PRIVATE KEY-----.*/key/p",
].join(";");

/** Prints the PEM files and the marks of a node. Of a key it prints only that it exists. `src/features/certs/inventory.ts` reads the output. */
export function listFiles(certificates: Certificates, service: string, unit: string): Command {
  const folder = `/var/lib/quorate/${service}`;
  const files = withFiles(certificates, service, unit);
  const paths = sh`${folder}/certificates-* ${filesOf(certificates)}`;
  const printFiles = sh`sed -n -s -e ${INVENTORY} -e ${MARK_LINES} -- ${paths} 2>/dev/null`;
  const restartMark = `${folder}/certificates-restart`;
  const printRestart =
    sh`[ ! -e ${restartMark} ] || { ${files} && certs_restarted && echo restarted=yes; } 2>/dev/null`;
  return sh`echo "pid=$pid"; ${printFiles}; ${printRestart}; :`;
}

/** The task that restarts a member whose TLS files were replaced while it was running. Its check lists the files of each node. */
export function certificateTask<O>(
  certificates: Certificates,
  service: string,
  unit: string,
  restartMember?: Cases<O>["restartMember"],
): Task<O> {
  const files = withFiles(certificates, service, unit);
  const isRestarted = (output = ""): boolean => /^restarted=/m.test(output);
  const prove = (node: HostNode): Step =>
    step(`prove:${node.name}`, run(sh`${files} && ${proofOf(certificates, node)} && certs_loaded`), {
      title: `test a new TLS connection to each port of ${node.name}`,
      on: onNode(node),
      effect: configures(node, "unchanged"),
      idempotent: true,
    });
  return {
    name: CERTIFICATES,
    every: "1ms",
    check: () => listFiles(certificates, service, unit),
    due({ output = "" }) {
      if (!/^restart=/m.test(output)) return undefined;
      return isRestarted(output)
        ? "its new TLS files have not been tested"
        : "it has not loaded its new TLS files";
    },
    steps(facts) {
      const { node, seen } = facts;
      if (isRestarted(seen.nodes[node.name]?.tasks?.[CERTIFICATES])) return [prove(node)];
      const undo = {
        command: sh`${files} && certs_undo && ${certificates.restart(node)} && certs_loaded`,
        if: answers(sh`test -e ${`/var/lib/quorate/${service}/certificates-restart`}`, onNode(node)),
        effect: restarts(node, { elects: true }),
      };
      const restart = restartMember?.(facts) ??
        [{ ...restartStep(node, { service, unit }), action: run(certificates.restart(node)) }];
      return [
        ...restart.map((part) => part.effect.does === "restarts" ? { ...part, undo } : part),
        waitSettled(`wait-rejoined:${node.name}`, [node], seen),
        prove(node),
      ];
    },
  };
}
