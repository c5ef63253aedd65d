/**
 * Starts a quorum of one voter from the log of a surviving controller (S19). Apache Kafka has no official way to do so.
 *
 * A copy of the log gets one more record, which makes its controller the only voter, in a much higher epoch. Kafka's cluster id has
 * to stay for the brokers. So a file beside the log names that epoch, and Quorate's cluster id is `CLUSTER.EPOCH` from then on.
 * Controllers that join get the same file. The given-up voters lack it, so they are fenced when they return.
 *
 * Kafka itself cannot tell the two quorums apart. A given-up voter that reaches the new leader follows it. But a majority of them
 * that has learned the new epoch without the new record can elect a leader above it. So lost hosts have to stay powered off.
 *
 * @module
 */
import * as q from "quorate";
import { advise, type Change, type Changes, type Objection, type Observation, sh } from "quorate";
import { hasAutoJoin } from "../auto_join/setting.ts";
import { isBroker } from "../broker/broker.ts";
import { type Context, layout } from "../context.ts";
import { detailsOf } from "../details.ts";
import { endpoint, type KafkaKraftOptions } from "../options.ts";

/**
 * The releases on which a recovery is allowed. test/lab/kafka_recovery_test.ts must pass with each, because
 * the method depends on internals that any release may change.
 */
const VERIFIED: readonly string[] = ["3.9.2", "4.4.0"];

const NOT_OFFICIAL = "Apache Kafka has no official recovery from a lost majority";
/** The advice for a lost quorum. `init` and `status` also print it for a healthy cluster. */
const BRING_BACK = advise(
  { if: "the quorum is lost", bringBack: "a majority of the controllers", with: "their disks" },
  "and",
  { doNot: ["format", "any of them"] },
);

function prepare({ node, former }: Changes["recover"], context: Context) {
  const { unit, dataDir, home, listener, port } = context.options;
  const lastRecoveryEpoch = Math.max(0, ...former.map((id) => Number(id.split(".")[1] ?? 0)));
  return q.prepareNewCluster(
    node,
    sh`kafka_prepare_recovery ${[unit, dataDir, home, listener, node.address, port, lastRecoveryEpoch]}`,
    `copy the metadata log of ${node.name}, make ${node.name} the only voter in the copy, and verify its checksums`,
  );
}

/** Whether this recovery makes a copy of a cluster. A later recovery of that copy only inherits the marker. */
function makesCopy({ node, former }: Changes["recover"], { seen }: Context): boolean {
  const latch = seen.nodes[node.name]?.latch;
  const inherited = typeof latch === "object" ? latch.former ?? [] : [];
  return former.some((id) => id.startsWith("copy-of:") && !inherited.includes(id));
}

/** Only a copy of a cluster needs this step, because its original may still serve; see first_snapshot.sh. */
function addFirstSnapshot(change: Changes["recover"], context: Context) {
  const { unit, dataDir, port } = context.options;
  const { node } = change;
  const addSnapshot = sh`kafka_add_first_snapshot ${endpoint(node.address, port)}`;
  const onCopyOfData = sh`quorate_load_copy ${[context.service, unit, dataDir]} ${addSnapshot}`;
  return q.given(makesCopy(change, context), () => [
    q.step(
      `first-snapshot:${node.name}`,
      q.run(sh`kafka_needs_private_network ${node.name} && ${onCopyOfData}`),
      {
        title: `write a snapshot without the original's voters on ${node.name}`,
        on: q.node(node),
        effect: q.nothing,
        idempotent: true,
        timeoutMs: prepare(change, context).timeoutMs,
      },
    ),
  ]);
}

function checkLog(change: Changes["recover"], context: Context) {
  const { unit, dataDir, home } = context.options;
  const node = change.node;
  const checkHost = makesCopy(change, context) ? sh`kafka_needs_private_network ${node.name} && ` : sh``;
  return q.given(!change.decided, () => [
    q.step(
      `check-log:${node.name}`,
      q.run(sh`${checkHost}kafka_needs_dedicated_voters ${[unit, home, dataDir, BRING_BACK]}`),
      {
        title: `check in the log of ${node.name} that the quorum is dynamic, and that no voter is a broker`,
        on: q.node(node),
        effect: q.nothing,
        idempotent: true,
        timeoutMs: prepare(change, context).timeoutMs,
      },
    ),
  ]);
}

/** Loads a copy of the log before a recovery; see load.sh. */
export const controllerLoad = (service: string, options: KafkaKraftOptions): q.DiskLoad => ({
  command: () => sh`quorate_load_copy ${[service, options.unit, options.dataDir]} kafka_load ${BRING_BACK}`,
  read(line) {
    const [called, epoch = "", offset = ""] = /epoch (\d+), offset (\d+)$/.exec(line) ?? [];
    return called === undefined ? {} : { log: { term: BigInt(epoch), index: BigInt(offset), called } };
  },
});

export const recoveryPhases = {
  ...q.recoveryPhases(
    (context: Context) => ({ ...layout(context), diskId: "kafka_recovery_id" }),
    (change: Changes["recover"], context: Context) => ({
      whose: change.memberId,
      unit: [],
      steps: [prepare(change, context), ...addFirstSnapshot(change, context)],
    }),
  ),
  checkLog,
  /**
   * `forbids` gives the same refusal with more advice. This step exists because `simulate` reads from the
   * steps whether a service can be recovered.
   */
  refuseRecovery: () => [q.step("refuse", q.refuse("playbook", NOT_OFFICIAL, BRING_BACK))],
};

/** With `what: "recover"`, a dry run still ranks the logs. */
const refusal = (evidence: string, unblock = BRING_BACK): Objection => ({
  rule: "S22",
  evidence,
  unblock,
  reason: { kind: "unsupported", what: "recover" },
  preconditions: [{ kind: "changedByHand", what: "recover" }],
});

/** Why the recovery must not run (S22), or undefined. */
export function forbidsRecovery(
  change: Extract<Change, { case: "recover" }>,
  seen: Observation,
  options: KafkaKraftOptions,
): Objection | undefined {
  const limit = limitOfMethod(change, seen);
  if (limit !== undefined) return refusal(`${NOT_OFFICIAL}, and Quorate's own does not apply: ${limit}`);
  if (options.unofficialRecovery === true) return undefined;
  return {
    ...refusal(
      `${NOT_OFFICIAL}, and the config does not allow Quorate's own`,
      advise(
        BRING_BACK,
        { if: "that is impossible", manual: ["kafka-kraft.md", "A lost majority"] },
        "and",
        { set: "`unofficialRecovery: true` under `options:`" },
      ),
    ),
    preconditions: [{ kind: "configured", key: "options.unofficialRecovery" }],
    remedies: [{ do: "set", key: "options.unofficialRecovery", value: true }],
  };
}

function limitOfMethod(
  { node: { name }, decided }: Changes["recover"],
  seen: Observation,
): string | undefined {
  const nodes = Object.values(seen.nodes);
  const broker = nodes.find(({ settings }) => isBroker(settings));
  if (broker) return `${broker.node} is a broker too, and the method supports only dedicated controllers`;

  const source = seen.nodes[name];
  if (source?.settings?.["controller.quorum.voters"]) {
    return `${name} has controller.quorum.voters, so the quorum may be static. If it was made dynamic, delete that line`;
  }
  const joiner = nodes.find(({ settings }) => hasAutoJoin(settings));
  if (joiner) {
    return `${joiner.node} enables auto-join, with which the given-up voters could add themselves again`;
  }
  if (detailsOf(source).confluent) return `${name} has Confluent's packages, which are not verified`;

  // An interrupted recovery has already edited the log, so the release no longer matters.
  if (decided || VERIFIED.includes(source?.installed ?? "")) return undefined;
  const release = source?.installed ?? "of an unknown release";
  return `${name} has Kafka ${release}, and the method is verified only with ${VERIFIED.join(" and ")}`;
}

/**
 * Refuses a broker's join after a recovery. Its directory has no mark of the recovery, so it would look like
 * data of the abandoned quorum.
 */
export function forbidsBrokerAfterRecovery(node: string, seen: Observation): Objection | undefined {
  const wasRecovered = seen.clusterId?.includes(".");
  if (!wasRecovered || !isBroker(seen.nodes[node]?.settings)) return undefined;
  return {
    rule: "S22",
    evidence: `${node} is a broker, which cannot become a voter of a quorum that \`recover\` has started`,
    unblock: advise({ use: "a dedicated controller" }),
    reason: { kind: "unsupported", what: "broker", node },
    preconditions: [{ kind: "configured", key: "members" }],
  };
}
