/**
 * Shell functions of earlier releases, which custom steps may still call.
 *
 * @module
 */
import kept from "./shell_functions.sh" with { type: "text" };

/** The functions that have no successor, but still work. */
export const keptFunctions: string = kept;

/** Maps the former name of a function to the function that takes the same arguments today. */
export const renamedFunctions: ReadonlyMap<string, string> = new Map([
  ["ceph_connects", "quorate_is_open"],
  ["container_try", "container_preflight"],
  ["etcd_trial", "etcd_preflight_start"],
  ["etcd_trial_files", "etcd_preflight_files"],
  ["etcd_untried", "etcd_preflight_skipped"],
  ["kafka_connects", "quorate_is_open"],
  ["zk_answers", "quorate_is_open"],
  ["zk_trial", "zk_preflight_start"],
  ["zk_trial_files", "zk_preflight_files"],
  ["zk_untried", "zk_preflight_skipped"],
]);

const LEASES = "delete the call: `recover` and `restore` revoke the expired leases";
const REPLICAS = "delete the call: Quorate checks the replicas before a broker stops or joins";
const KAFKA_TOOLS = "use Kafka's own tools, such as kafka-topics.sh or kafka-metadata-quorum.sh";

/** The functions that were removed without a successor, each with the advice of `quorate check`. */
export const removedFunctions: ReadonlyMap<string, string> = new Map([
  ["ceph_is_same", "compare `sv_value UNIT MainPID` with its earlier value"],
  ["etcd_end_lease", LEASES],
  ["etcd_end_leases", LEASES],
  ["kafka_ask_broker", KAFKA_TOOLS],
  ["kafka_check_replicas", REPLICAS],
  ["kafka_decode", KAFKA_TOOLS],
  ["kafka_judge_replicas", REPLICAS],
  ["kafka_lives_on", "delete the call: every node check tests whether the process has exited"],
  ["kafka_minimums", KAFKA_TOOLS],
  ["kafka_replica_facts", KAFKA_TOOLS],
  ["kafka_voter_result", KAFKA_TOOLS],
  ["zk_listens_on_loopback", "use `ss -Hltn src 127.0.0.0/8 sport = :PORT`"],
]);
