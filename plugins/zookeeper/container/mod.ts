/**
 * ZooKeeper in a container that a systemd unit runs.
 *
 * @module
 */
import {
  type Adopt,
  advise,
  alsoInContainers,
  type Binding,
  type Change,
  CHANGING_MEMBERS,
  type Described,
  inContainer,
  inImage,
  oneAtATime,
  RECOVERING_BY_HAND,
  type Refusal,
} from "quorate";
import { isStatic, type ZooKeeperOptions } from "../options.ts";
import overrides from "./overrides.sh" with { type: "text" };
import probe from "./probe.sh" with { type: "text" };

type Describe<B> = (binding: Binding<ZooKeeperOptions>) => Described<B>;

/** Extends the plugin's description by the option `container`. */
export const orInContainer = <B>(describe: Describe<B>): Describe<B> => (binding) => {
  const { options } = binding;
  if (!options.container) return describe(binding);
  const java = inImage(options.unit, options.java);
  const classPath = options.classPath.split(":").map((entry) => inImage(options.unit, entry)).join(":");
  const { archives, installCommands, initScript, clientSasl } = options;
  const plain = describe({ ...binding, options: { ...options, java, classPath } });
  return inContainer({
    ...plain,
    forbids: (change, seen) => unverified(change) ?? plain.forbids?.(change, seen),
  }, {
    tools: [options.java],
    overrides,
    afterCheck: "container_translate config.out\ncontainer_translate used.out",
    provided: [java],
    unsupported: Object.entries({
      archives,
      installCommands,
      initScript,
      clientSasl,
      clientTls: options.clientTls,
      "tls.issue": options.tls?.issue,
      "membership: dynamic": !isStatic(options),
    }).flatMap(([name, value]) => value ? name : []),
  });
};

/**
 * In a container, refuses every change except latches, starts, repairs of wiped servers and backups. Only
 * those are tested, by `test/fleets/zookeeper-podman`.
 */
function unverified(change: Change): Refusal | undefined {
  const onlyLatches = change.case === "repairConfig" && change.latchOnly;
  if (onlyLatches || ["restart", "repairCrashed", "repairWiped", "task"].includes(change.case)) {
    return undefined;
  }
  const refusal = {
    rule: "S22",
    evidence: `this kind of change (${change.case}) is not verified for ZooKeeper in containers: ${LIMIT}`,
    reason: { kind: "unsupported", what: "container" },
    preconditions: [{ kind: "changedByHand", what: "container" }],
  } as const;
  if (change.case === "recover" || change.case === "restore") {
    return { ...refusal, unblock: RECOVERING_BY_HAND };
  }
  return {
    ...refusal,
    unblock: advise(
      { note: "this change has to be made by hand" },
      "then",
      { correct: "the config to match" },
      { restart: oneAtATime() },
      CHANGING_MEMBERS,
    ),
    effect: { does: "restarts" },
  };
}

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
