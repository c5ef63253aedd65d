/**
 * How an etcd member would behave after failures, according to its settings.
 *
 * @module
 */
import { advise, memberOn, type NodeFacts, type Observation, type Outlook } from "quorate";
import { startFaults } from "../check/warnings.ts";
import { forcesNewCluster } from "../kubeadm/manifest.ts";
import { podOf } from "../kubeadm/reading.ts";
import type { EtcdOptions } from "../options.ts";
import { INITIAL_CLUSTER, INITIAL_STATE } from "../settings/desired_settings.ts";
import { discoveryIn, inEffect } from "../settings/effective.ts";
import { type EtcdSettings, isOn } from "../settings/sources.ts";
import { spaceDetails } from "../tasks/space.ts";

const NO_FSYNC = "ETCD_UNSAFE_NO_FSYNC";

export function etcdOutlook(options: EtcdOptions, facts: NodeFacts, seen: Observation): Outlook {
  const { manifest } = podOf(facts) ?? {};
  const settings = manifest?.flags ?? facts.settings;
  const { peerUrls = [], clientUrls = [] } = memberOn(seen, facts.node) ?? {};
  const usesTls = [...peerUrls, ...clientUrls].some((url) => url.startsWith("https:"));
  if (settings === undefined) return { usesTls };
  const { space } = spaceDetails(facts);
  const noFsync = inEffect(settings, NO_FSYNC);
  const alarm = { name: "NOSPACE", unblock: advise({ see: "quorate status" }) };
  return {
    usesTls,
    emptyStart: emptyStart(settings, seen.members.length),
    startFaults: faultsAtNextStart(options, facts, settings),
    unflushed: isOn(noFsync?.value ?? options.env[NO_FSYNC]) ? noFsync?.name ?? "unsafe-no-fsync" : undefined,
    // What the check would report if the database had reached its quota.
    whenFull: space && {
      details: { ...facts.details, space: { ...space, size: space.quota } },
      notices: [{ code: "alarm", certainty: "proven", text: "the alarm NOSPACE is raised", alarm }],
    },
  };
}

function faultsAtNextStart(
  options: EtcdOptions,
  facts: NodeFacts,
  settings: EtcdSettings,
): readonly string[] {
  const { manifest } = podOf(facts) ?? {};
  if (manifest === undefined) return startFaults(facts.installed ?? facts.view?.version, settings, options);
  if (!forcesNewCluster(manifest)) return [];
  return [
    `at its next start etcd would remove all other members: remove --force-new-cluster from ${options.manifest}`,
  ];
}

/** Source: `bootstrapCluster` in etcd's server/etcdserver/bootstrap.go. Without a list, etcd lists only the member itself. */
function emptyStart(settings: EtcdSettings, members: number): NonNullable<Outlook["emptyStart"]> {
  const discovery = discoveryIn(settings);
  if (discovery !== undefined) {
    return { does: "unknown", why: `its member list comes from ${discovery.name}` };
  }
  const list = inEffect(settings, INITIAL_CLUSTER)?.value.split(",").filter((entry) => entry.includes("=")) ??
    [];
  const listed = new Set(list.map((entry) => entry.split("=")[0]?.trim())).size;
  const state = inEffect(settings, INITIAL_STATE)?.value ?? "new";
  const count = listed > 1 ? listed : "no other";
  const evidence = `initial-cluster-state is ${state}, and initial-cluster lists ${count} members`;
  if (state === "existing") {
    // If the list differs from the cluster's list, etcd exits with "member count is unequal".
    return listed > 1 && listed === members
      ? { does: "votes", why: `${evidence}: on an empty disk etcd starts under its former id` }
      : { does: "exits", why: `${evidence}: on an empty disk etcd exits` };
  }
  return listed > 1
    ? { does: "asksFirst", why: `${evidence}: on an empty disk etcd exits only if another member answers` }
    : { does: "foundsCluster", why: `${evidence}: on an empty disk etcd serves alone` };
}
