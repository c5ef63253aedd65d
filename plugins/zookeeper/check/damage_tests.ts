/**
 * The tests before an unattended rebuild of a ZooKeeper server.
 *
 * @module
 */
import { sh, type TestOn } from "quorate";
import { serverSpec, type ZooKeeperOptions } from "../options.ts";
import { DAMAGED_COPY } from "./damage.ts";

export const damageTestsOf = (o: ZooKeeperOptions): TestOn<"rebuild"> => (n) => {
  const java = [o.java, o.classPath, o.jvm];
  const alone = [o.config, o.quorumPort, `server.1=${serverSpec(n, "participant", o)}`];
  return {
    data: sh`zk_test_data ${java} ${DAMAGED_COPY} ${o.config}`,
    emptyStart: sh`zk_starts_empty ${o.initScript ? [...alone, ...java] : alone}`,
  };
};
