/**
 * The tests before an unattended rebuild of a ZooKeeper server.
 *
 * @module
 */
import { sh, type TestOn } from "quorate";
import { serverSpec, type ZooKeeperOptions } from "../options.ts";
import { DAMAGED_COPY } from "./damage.ts";

export const damageTestsOf = (options: ZooKeeperOptions): TestOn<"rebuild"> => (node) => {
  const java = [options.java, options.classPath, options.jvm];
  const alone = [options.config, options.quorumPort, `server.1=${serverSpec(node, "participant", options)}`];
  return {
    data: sh`zk_test_data ${java} ${DAMAGED_COPY} ${options.config}`,
    emptyStart: sh`zk_starts_empty ${options.initScript ? [...alone, ...java] : alone}`,
  };
};
