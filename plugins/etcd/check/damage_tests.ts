/**
 * The tests before an unattended rebuild of an etcd member.
 *
 * @module
 */
import { sh, type TestOn } from "quorate";
import { clientUrl, type EtcdOptions, memberName, peerUrl } from "../options.ts";
import { inTransition } from "../settings/tls_transition.ts";
import { acknowledgedIn, DAMAGED_COPY, FATAL_OUTPUT } from "./damage.ts";

export const damageTestsOf = (o: EtcdOptions): TestOn<"rebuild"> => (n, seen, error) => {
  const now = inTransition(o, seen);
  return {
    data: sh`etcd_test_data ${o.binary} ${FATAL_OUTPUT} ${DAMAGED_COPY} ${acknowledgedIn(error)}`,
    emptyStart: o.manifest !== undefined || o.container
      ? sh`etcd_image_starts_empty ${o.binary}`
      : sh`etcd_starts_empty ${o.envFile} ${memberName(n.name, o)} ${peerUrl(n, now)} ${clientUrl(n, now)}`,
  };
};
