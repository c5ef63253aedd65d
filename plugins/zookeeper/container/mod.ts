/**
 * ZooKeeper in a container that a systemd unit runs.
 *
 * @module
 */
import {
  type Adopt,
  alsoInContainers,
  type Binding,
  type Change,
  CHANGING_MEMBERS,
  type Described,
  inContainer,
  inImage,
  oneAtATime,
  type Refusal,
} from "quorate";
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
  const plain = describe({ ...to, options: { ...o, java, classPath } });
  return inContainer({
    ...plain,
    forbids: (change, seen) => unverified(change) ?? plain.forbids?.(change, seen),
  }, {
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

/** Refuses all but latches, starts, repairs of wiped servers and backups, which `test/fleets/zookeeper-podman` shows to work. */
const unverified = (change: Change): Refusal | undefined =>
  ["restart", "repairCrashed", "repairWiped", "task"].includes(change.case) ||
    (change.case === "repairConfig" && change.latchOnly)
    ? undefined
    : {
      rule: "S22",
      evidence: `this kind of change (${change.case}) is not verified for ZooKeeper in containers: ${LIMIT}`,
      unblock:
        `make this change by hand, then update the config to match. Restart ${oneAtATime()}. ${CHANGING_MEMBERS}`,
      effect: { does: "restarts" },
      reason: { kind: "unsupported", what: "container" },
      preconditions: [{ kind: "changedByHand", what: "container" }],
    };

const LIMIT = "Quorate only starts the servers, repairs wiped ones, and takes backups";

/** Extends the plugin's adoption to containers. */
export const adoptContainers = (plain: Adopt): Adopt =>
  alsoInContainers(plain, {
    called: "ZooKeeper",
    note: {
      what: `in containers, ${LIMIT}`,
      now: `change the members and the settings by hand. ${CHANGING_MEMBERS}`,
    },
    probe,
    options: ({ user: _root, ...found }) => found,
  });
