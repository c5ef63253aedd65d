/**
 * Tests whether the running members accept each other's certificates and logins. Each one connects from its own host,
 * so no private key leaves a host.
 *
 * The test needs `openssl` and PEM files, or `python3` for Kafka. ZooKeeper's JKS and PKCS #12 stores are not tested.
 *
 * @module
 */
import { peerPathsOf } from "../../../engine/probes/path_matrix.ts";
import { askerOf } from "../../../engine/probes/port_probe.ts";
import type { ServiceRun } from "../../../engine/outside.ts";
import { advise } from "../../../model/advice/advise.ts";
import { hostAndPort } from "../../../model/network/endpoint.ts";
import type { Path } from "../../../model/network/network.ts";
import type { NodeFacts } from "../../../model/facts/node.ts";
import type { Observation } from "../../../model/facts/observation.ts";
import type { FailedTest } from "../../../model/problems/problem.ts";
import { shortened } from "../../../node/last_error.ts";
import { lastErrorOf } from "../../../playbook/checks/answers.ts";
import { placedOn } from "../../../playbook/contract/placement.ts";
import type { TlsPort } from "../../../playbook/contract/plugin.ts";
import { quote } from "../../../playbook/dsl/render.ts";
import shell from "./handshake.sh" with { type: "text" };

/** The exit code of a handshake that was rejected. Any other failure leaves the result unknown. */
const REJECTED = 1;

type Pair = Pick<Path, "from" | "to">;

/** A handshake whose result is known. */
interface Handshake extends Pair {
  /** Why it has failed. Omitted if it has passed. */
  readonly why?: string;
  /** The settings with which the peer restricts the certificates that it accepts. */
  readonly restrictions?: readonly string[];
}

/** Tests the handshakes between members. `isTested` selects the pairs of nodes. */
export async function testHandshakes(
  run: ServiceRun,
  seen: Observation,
  isTested: (pair: Pair) => boolean,
): Promise<readonly Handshake[]> {
  const { service, outside } = run;
  const tests = peerPathsOf(run, seen).filter(isTested).flatMap((path) => {
    const command = commandFor(run, seen, path);
    return command === undefined ? [] : [{ ...path, command }];
  });
  const ask = askerOf(outside.fleet, { ...service, shell: `${service.shell}\n${shell}` });
  const results = [...Map.groupBy(tests, ({ from }) => from)].map(async ([from, own]) => {
    const asks = await ask(from, [
      ...own.map(({ command }, index) => `ask tls.${index} 0 ${command} &`),
      "wait",
    ]);
    return own.flatMap(({ to, port }, index): readonly Handshake[] => {
      const asked = asks[`tls.${index}`];
      if (asked?.code === 0) return [{ from, to }];
      if (asked?.code !== REJECTED) return [];
      const tls = tlsPortsOn(run, to).find((candidate) => candidate.port === port);
      const restrictions = restrictionsOf(tls, seen.nodes[to]?.settings);
      return [{ from, to, why: shortened(lastErrorOf(asked) ?? ""), restrictions }];
    });
  });
  return (await Promise.all(results)).flat();
}

function commandFor(run: ServiceRun, seen: Observation, { from, address, port }: Path): string | undefined {
  const facts = seen.nodes[from];
  if (facts === undefined) return undefined;
  if (run.service.peerHandshake) return run.service.peerHandshake(facts, hostAndPort(address, port));
  const tls = tlsPortsOn(run, from).find((candidate) => candidate.port === port);
  if (tls === undefined) return undefined;
  const { ca, cert, key } = tls.accepts;
  const verifies = typeof tls.verifies === "function" ? tls.verifies(facts) : tls.verifies;
  return ["peer_handshake", address, String(port), ca, cert, key, verifies ?? ""].map(quote).join(" ");
}

function tlsPortsOn({ service, target }: ServiceRun, name: string): readonly TlsPort[] {
  const node = target.nodes.find((candidate) => candidate.name === name);
  return (node && placedOn(service, node).certificates?.ports) ?? [];
}

/** The names of those settings that restrict the certificates on this port. */
export function restrictionsOf(tls: TlsPort | undefined, settings: NodeFacts["settings"]): readonly string[] {
  const names = Object.entries(settings ?? {}).filter(([, value]) => value !== "")
    .flatMap(([key]) => tls?.restrictedBy?.exec(key)?.[0] ?? []);
  return [...new Set(names)];
}

/** What the members need, by the reason that OpenSSL or handshake.sh gives. */
const NEEDED: readonly (readonly [why: RegExp, needed: string])[] = [
  [/not for the address|(address|hostname) mismatch/i, "certificates for their own addresses"],
  [/expired|not yet valid/i, "valid certificates or correct clocks"],
  [/clientAuth|certificate purpose/, "certificates for both serverAuth and clientAuth"],
  [/issuer|unknown.ca|self.signed/i, "certificates from a CA that all members trust"],
];

const neededAfter = ({ why = "", restrictions = [] }: Handshake): string =>
  NEEDED.find(([reason]) => reason.test(why))?.[1] ??
    `credentials that the others accept, or correct ${
      restrictions.join(" or ") || "the settings that restrict them"
    }`;

const endsOf = ({ from, to }: Pair): readonly string[] => [from, to];

/** The node whose certificate was rejected. Both nodes, if the reason does not say which. */
function rejectedIn({ from, to, why = "" }: Handshake): readonly string[] {
  if (/^the peer rejects|rejects the node's certificate/.test(why)) return [from];
  return /peer's certificate|^the certificate of /.test(why) ? [to] : [from, to];
}

/**
 * Combines the failed handshakes into one cause, which quotes only one failure. A handshake that passes clears both its
 * nodes. If that does not tell the nodes apart, the cause names those whose certificates were rejected.
 */
export function handshakeProblems(handshakes: readonly Handshake[]): readonly FailedTest[] {
  const failures = handshakes.filter(({ why }) => why !== undefined);
  // A pair is cleared only if neither direction fails.
  const cleared = new Set(
    handshakes.filter(({ from, to }) =>
      !failures.some((one) => endsOf(one).every((end) => end === from || end === to))
    )
      .flatMap(endsOf),
  );
  const uncleared = new Set(failures.flatMap(endsOf)).difference(cleared);
  const isLocated = cleared.size > 0 && uncleared.size > 0;
  const nodes = [...isLocated ? uncleared : new Set(failures.flatMap(rejectedIn))].sort();
  // Such a node rejects a certificate that other members accept, so its own certificate is not the only fault.
  const distrust = failures.find((one) => !rejectedIn(one).some((node) => nodes.includes(node)));
  const first = distrust ?? failures[0];
  if (first === undefined) return [];

  const others = failures.length - 1;
  const alike = others === 1 ? ", as does one other" : `, as do ${others} others`;
  const cure = distrust === undefined ? advise({ give: [nodes.join(", "), neededAfter(first)] }) : advise({
    correct: "the TLS files, their settings or the clock",
    on: nodes.join(", "),
    soThat: `they agree with those of ${[...cleared].sort().join(", ")}`,
  });
  return [{
    nodes,
    certainty: "proven",
    evidence: `the TLS handshake or the login from ${first.from} to ${first.to} fails${
      others === 0 ? "" : alike
    }: ${first.why}`,
    unblock: advise(cure, "and", { restart: "there" }),
    preconditions: nodes.map((node) => ({ kind: "certificateValid", node })),
    effect: { does: "restarts", nodes },
  }];
}
