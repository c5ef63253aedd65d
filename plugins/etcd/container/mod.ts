/**
 * etcd in a container that a systemd unit runs.
 *
 * @module
 */
import {
  type Binding,
  type Described,
  discoverInContainers,
  type Discovery,
  inContainer,
  inImage,
} from "quorate";
import type { EtcdOptions } from "../options.ts";
import obstacles from "./obstacles.sh" with { type: "text" };
import overrides from "./overrides.sh" with { type: "text" };
import probe from "./probe.sh" with { type: "text" };

type Describe<B> = (binding: Binding<EtcdOptions>) => Described<B>;

/** The last part of a path: `etcd` in `/usr/local/bin/etcd`. */
const FILE_NAME = /[^/]*$/;

/** Extends the plugin's description by the option `container`. */
export const orInContainer = <B>(describe: Describe<B>): Describe<B> => (binding) => {
  const { container, unit, binary: binaryInImage, archives, installCommands, tls } = binding.options;
  if (!container) return describe(binding);
  const binary = inImage(unit, binaryInImage);
  return inContainer(describe({ ...binding, options: { ...binding.options, binary } }), {
    tools: ["etcdctl", "etcdutl"].map((name) => binaryInImage.replace(FILE_NAME, name)),
    overrides: `${overrides}\n${obstacles}`,
    afterCheck: "container_translate env.out\netcd_container_obstacle >>container.out",
    provided: ["etcdctl", binary],
    unsupported: Object.entries({ archives, installCommands, "tls.issue": tls?.issue })
      .flatMap(([name, value]) => value === undefined ? [] : name),
  });
};

/** Extends the plugin's adoption to containers. */
export const adoptContainers = (plain: Discovery): Discovery =>
  discoverInContainers(plain, {
    called: "etcd",
    probe: `${obstacles}\n${probe}`,
    // Without --env-file, a file of the usual name may hold variables of the unit's command, which Quorate must not change.
    options: ({ user: _root, ...found }, asks, pid) => {
      const hasEnvFile = Boolean(asks[`names.${pid}`]?.out);
      if (hasEnvFile) return found;
      return { ...found, envFile: String(found.envFile).replace(FILE_NAME, (name) => `quorate-${name}`) };
    },
  });
