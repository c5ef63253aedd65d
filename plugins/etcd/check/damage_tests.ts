/**
 * The tests before an unattended rebuild of an etcd member.
 *
 * @module
 */
import { sh, type TestOn } from "quorate";
import { clientUrl, type EtcdOptions, memberName, peerUrl } from "../options.ts";
import { inTransition } from "../settings/tls_transition.ts";
import { acknowledgedIn, DAMAGED_COPY, FATAL_OUTPUT } from "./damage.ts";

/** `data` proves that the member's data is damaged. `emptyStart` proves that etcd would start without that data. */
export const damageTestsOf = (options: EtcdOptions): TestOn<"rebuild"> => (node, seen, error) => {
  const current = inTransition(options, seen);
  const testData = sh`etcd_test_data ${options.binary} ${FATAL_OUTPUT} ${DAMAGED_COPY} ${
    acknowledgedIn(error)
  }`;
  const runsFromImage = options.manifest !== undefined || options.container;
  if (runsFromImage) return { data: testData, emptyStart: sh`etcd_image_starts_empty ${options.binary}` };

  const name = memberName(node.name, options);
  const peer = peerUrl(node, current);
  const client = clientUrl(node, current);
  return { data: testData, emptyStart: sh`etcd_starts_empty ${options.envFile} ${name} ${peer} ${client}` };
};
