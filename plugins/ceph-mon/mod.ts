/**
 * The plugin for Ceph's monitors.
 *
 * @module
 */
import { definePlugin, type HostNode, type Objection, type Observation, sh } from "quorate";
import { adoptMonitors } from "./adopt/adopt.ts";
import { namedMonitors } from "./adopt/named_monitors.ts";
import { mayNotCreate } from "./bootstrap.ts";
import { askPeers, monitorCheck, rareFunctions } from "./check/check.ts";
import { storeComparison } from "./check/comparison.ts";
import { fatalLine } from "./check/damage.ts";
import { compareClusterIds } from "./check/mon_status.ts";
import { monitorForbids } from "./forbids.ts";
import { nameTwice, noSuchNode } from "./settings/monitor_names.ts";
import { monitorEffective } from "./settings/running.ts";
import { monitorJoiner } from "./settings/joiner.ts";
import { cephMonSettings } from "./settings/table.ts";
import { badAddress } from "./settings/public_network.ts";
import { addressesOf, type CephMonOptions, hostOf, monitorOn, placeOf, portsOf } from "./options.ts";
import cephMonPlaybook from "./playbook.ts";
import { electionOf, readMonitor, readPeers } from "./check/read.ts";
import backupShell from "./tasks/backup.sh" with { type: "text" };
import { monitorBackup } from "./tasks/backup.ts";
import { cephMonShell } from "./shell.ts";
import { cannotRestore, readSnapshot } from "./recovery/snapshot.ts";
import { osdsInSnapshot, REBUILD_FROM_OSDS } from "./recovery/osds.ts";
import { monitorSurvey } from "./recovery/survey.ts";
import { cephMonOptions } from "./options_spec.ts";
import { joinNeeds, memberNeeds, readinessShell } from "./readiness/needs.ts";
import { oldestPeer, upgradeForbids, upgradesOf } from "./upgrade/path.ts";
import { joinerVersionOf } from "./upgrade/steps.ts";
import { monitorLoad } from "./recovery/load.ts";
import { monitorConsequences } from "./recovery/osd_maps.ts";
import newClientShell from "./check/new_client.sh" with { type: "text" };
import { clientConfig, newClient } from "./settings/mon_host.ts";
import { newNameIn, renamingOf, withNewNames } from "./settings/new_name.ts";
import { electionMs } from "./settings/timeouts.ts";

export { cephMonPhases, cephMonTable } from "./operations.ts";
export { default as cephMonPlaybook } from "./playbook.ts";
export type { CephMonOptions } from "./options.ts";

const shell = `${cephMonShell}\n${backupShell}\n${readinessShell}\n${newClientShell}`;

/** Manages the monitors of Ceph 16 and later, installed from packages. cephadm and Rook manage their own. */
export const cephMon = definePlugin({
  name: "ceph-mon",
  options: cephMonOptions,
  playbook: cephMonPlaybook,
  adopt: adoptMonitors,
  readSnapshot,
  unsupportedOptions: ({ options, nodes }) =>
    Object.keys(options.ids).length === 0 ? undefined : nameTwice(options, nodes),
  backup: monitorBackup,
  describe({ name, options: configured, nodes }) {
    const { options, renaming } = renamingOf(name, configured);
    const listedNodes = nodes.filter(({ formerId }) => formerId === undefined);
    return {
      facts: { ceph: options, nodes },
      ...placeOf("ID"),
      placeOn: (node) => placeOf(monitorOn(node, options)),
      dataPattern: /^store\.db\/(CURRENT|.*\.sst)$/,
      process: "ceph-mon",
      testsWrites: true,
      electionMs,
      launch: { openFile: "store.db/LOCK" },
      programs: [
        ...["perl", "ceph", "ceph-mon", "ceph-kvstore-tool", "monmaptool", "tar", "gzip"],
        ...(options.createCluster ? ["ceph-authtool"] : []),
      ],
      shell,
      rareFunctions,
      check: (node, reads) => monitorCheck(options, node, reads),
      read: (asks, node) => ({
        ...readMonitor(asks, monitorOn(node, options), node.name),
        newName: newNameIn(asks, monitorOn(node, configured), monitorOn(node, options)),
      }),
      claims: (member, node) => member.peerUrls.some((url) => hostOf(url) === node.address),
      forbids(change, seen) {
        const duplicate = nameTwice(options, listedNodes);
        if (duplicate !== undefined) return duplicate;
        if (change.case === "bootstrap") {
          return noSuchNode(options, nodes) ?? bootstrapForbids(change.nodes, seen, options);
        }
        return upgradeForbids(change, seen, name) ??
          monitorForbids(change, seen, withNewNames(options, seen), nodes);
      },
      derived: derivedValue,
      membership: {
        joinsAs: "voter",
        namesMembers: true,
        newIds: () => "onJoin",
        renaming,
        compareClusterIds,
        diskId: "ceph_disk_id",
        installerIds: { of: (member) => member.id, toJoin: renaming.nameOn },
        askPeers: (members, from) => askPeers(options, members, from),
        readPeers,
      },
      configuration: {
        settingsTable: cephMonSettings,
        // The config has no options for Ceph itself.
        configured: () => ({}),
        joiner: (node, seen) => monitorJoiner(node, seen, withNewNames(options, seen)),
        effective: monitorEffective(options),
      },
      inspection: {
        ports: () => portsOf(options),
        clientConfig,
        newClient,
        namedMembers: namedMonitors(options),
        comparison: storeComparison,
        fatalLine,
        // The epoch is odd during an election, and even after it.
        elections: {
          termStep: 2,
          wonLine: "log_channel.* is new leader",
          lostLine: "calling (new|fresh|monitor) election|starting mon[.]",
        },
      },
      upgrade: {
        upgrades: upgradesOf(name, options, nodes),
        oldestPeer,
        joinerVersion: joinerVersionOf(name, options),
      },
      nodeTests: [
        { when: "member", on: memberNeeds(name, options) },
        { when: "join", on: joinNeeds(options) },
        { when: "restart", on: (node) => sh`ceph_can_return ${monitorOn(node, options)}` },
        {
          when: "rebuild",
          on: (node) => ({
            data: sh`ceph_test_data`,
            emptyStart: sh`ceph_starts_empty ${monitorOn(node, options)} ${
              addressesOf(node, options)
            } ${options.port}`,
          }),
        },
      ],
      recovery: {
        survey: { ...monitorSurvey(options), load: monitorLoad(name, options) },
        consequences: (source) => monitorConsequences(source, options),
        cannotRestore: (snapshot, on) => cannotRestore(snapshot, on) ?? osdsInSnapshot(snapshot, options),
        withoutData: REBUILD_FROM_OSDS,
      },
      runbook: {
        // An operator who follows a runbook checks the current quorum, so the runbook compares no election
        // epoch.
        lateShell: (late) => late.late === "derived" && late.key === "election" ? "echo" : undefined,
      },
    };
  },
});

function bootstrapForbids(
  members: readonly HostNode[],
  seen: Observation,
  options: CephMonOptions,
): Objection | undefined {
  return mayNotCreate(options, seen) ??
    members.map((node) => badAddress(node, seen, options)).find((objection) => objection !== undefined);
}

/** The late values of `context.ts`. */
function derivedValue(key: string, seen: Observation): string | undefined {
  if (seen.state !== "held") return undefined;
  if (key === "election") return electionOf(seen);
  if (key === "leaders") {
    const leaders = seen.members.filter(({ health, mayNotLead }) => health === "healthy" && !mayNotLead);
    return leaders.map(({ id }) => id).join();
  }
  if (key !== "monitors") return undefined;
  const addresses = seen.members.map(({ clientUrls }) => clientUrls).filter((urls) => urls.length > 0);
  return addresses.map((urls) => `[${urls.join(",")}]`).join(",");
}
