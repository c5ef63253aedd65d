/**
 * The tests before an unattended rebuild of an etcd member.
 *
 * @module
 */
import { sh, type TestOn } from "quorate";
import { clientUrl, type EtcdOptions, memberName, peerUrl } from "../options.ts";
import { inTransition } from "../settings/tls_transition.ts";
import { acknowledgedIn, DAMAGED_COPY, FATAL_OUTPUT } from "./damage.ts";

export const damageTestsOf = (options: EtcdOptions): TestOn<"rebuild"> => (node, seen, error) => {
  const current = inTransition(options, seen);
  return {
    data: sh`etcd_test_data ${options.binary} ${FATAL_OUTPUT} ${DAMAGED_COPY} ${acknowledgedIn(error)}`,
    emptyStart: options.manifest !== undefined || options.container
      ? sh`etcd_image_starts_empty ${options.binary}`
      : sh`etcd_starts_empty ${options.envFile} ${memberName(node.name, options)} ${peerUrl(node, current)} ${
        clientUrl(node, current)
      }`,
  };
};
