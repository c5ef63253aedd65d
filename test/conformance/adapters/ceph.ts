/**
 * Ceph monitors in the conformance suite.
 *
 * @module
 */
import type { LabOptions } from "../../hosts/mod.ts";
import { cephMon } from "../../../plugins/ceph-mon/mod.ts";
import { Monitors } from "../../lab/ceph_kit.ts";
import { cephOptions } from "../../sim/subject.ts";
import type { Adapter } from "../adapter.ts";

export const cephAdapter = (hosts: Pick<LabOptions, "base"> = {}, monitors = Monitors): Adapter => ({
  name: hosts.base === undefined ? "Ceph" : `Ceph of ${hosts.base}`,
  lacks: {
    certs: [78, "has no signer"],
    defrag: [64, "has no defragmentation"],
    downgrade: [3, '"rule":"S22"'],
    moveLeader: [3, "no command that transfers leadership"],
  },
  neverDeclares: ["movesLeaderFrom", "promotes", "registersLearner", "unlatches", "updatesPeerUrl"],
  deviations: [
    // `ceph-mon --mkfs` creates a store that has no data yet.
    /make:n\d \(configures\): n\d\.data\.(state is "blank"|identity is "n\d")/,
    /(make:n\d \(configures\)|repairWiped, as planned): n\d\.started /,
    // The unit is enabled only after the monitor has joined.
    /(make|start|start-existing):n\d .*unit\.enabled is "disabled"/,
    // A monitor that learns of its removal forgets that it has ever joined.
    /\(removes\): n\d\.data\.state is "blank"/,
  ],
  keepsIds: true,
  scenarios: {},
  simulator: { plugin: cephMon, options: cephOptions, versions: ["16.2.15", "18.2.7", "20.2.4"] },
  up: (count) => monitors.up(`ceph${Deno.pid}`, count, hosts),
});
