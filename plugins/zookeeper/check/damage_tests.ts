/**
 * The tests before an unattended rebuild of a ZooKeeper server.
 *
 * @module
 */
import { sh, type TestOn } from "quorate";
import { serverSpec, type ZooKeeperOptions } from "../options.ts";
import { DAMAGED_COPY } from "./damage.ts";

export const damageTestsOf = (options: ZooKeeperOptions): TestOn<"rebuild"> => (node) => {
  const javaArguments = [options.java, options.classPath, options.jvm];
  const onlyServer = `server.1=${serverSpec(node, "participant", options)}`;
  const startArguments = [options.config, options.quorumPort, onlyServer];
  // An init script cannot be started in isolation, so the test then starts Java itself.
  if (options.initScript) startArguments.push(...javaArguments);
  return {
    data: sh`zk_test_data ${javaArguments} ${DAMAGED_COPY} ${options.config}`,
    emptyStart: sh`zk_starts_empty ${startArguments}`,
  };
};
