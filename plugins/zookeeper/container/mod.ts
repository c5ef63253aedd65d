/**
 * ZooKeeper in a container that a systemd unit runs.
 *
 * @module
 */
import { type Adopt, alsoInContainers, type Binding, type Described, inContainer, inImage } from "quorate";
import { isStatic, type ZooKeeperOptions } from "../options.ts";
import overrides from "./overrides.sh" with { type: "text" };
import probe from "./probe.sh" with { type: "text" };

type Describe<B> = (to: Binding<ZooKeeperOptions>) => Described<B>;

/** Extends the plugin's description by the option `container`. */
export const orInContainer = <B>(describe: Describe<B>): Describe<B> => (to) => {
  const { options: o } = to;
  if (!o.container) return describe(to);
  const java = inImage(o.unit, o.java);
  const classPath = o.classPath.split(":").map((entry) => inImage(o.unit, entry)).join(":");
  const { archives, installCommands, initScript, clientSasl } = o;
  return inContainer(describe({ ...to, options: { ...o, java, classPath } }), {
    tools: [o.java],
    overrides,
    afterCheck: "container_translate config.out\ncontainer_translate used.out",
    provided: [java],
    unsupported: Object.entries({
      archives,
      installCommands,
      initScript,
      clientSasl,
      clientTls: o.clientTls,
      "tls.issue": o.tls?.issue,
      "membership: dynamic": !isStatic(o),
    }).flatMap(([name, value]) => value ? name : []),
  });
};

/** Extends the plugin's adoption to containers. */
export const adoptContainers = (plain: Adopt): Adopt =>
  alsoInContainers(plain, { called: "ZooKeeper", probe, options: ({ user: _root, ...found }) => found });
