/**
 * The options that must be equal on all monitors. Each can refuse a join, so each names its harm.
 *
 * @module
 */
import type { SettingRow, ValueType } from "quorate";
import { asChoices, asNumber, asSwitch } from "./values.ts";

/**
 * - `beforeSync`: a new monitor needs it to reach the others, so the config database comes too late.
 * - `mustOverlap`: a monitor whose list shares no item with the others' cannot join at all.
 * - `timeout`: it decides how long the monitors take to form a quorum without one of them.
 * - `unusedWithStore`: a monitor that has a store does not use it.
 */
export type OptionTrait = "beforeSync" | "mustOverlap" | "timeout" | "unusedWithStore";

/** Makes one row for each option, from the options' defaults. */
const equal = (
  defaults: Readonly<Record<string, string>>,
  type: ValueType,
  why: string,
  ...traits: readonly OptionTrait[]
): readonly SettingRow<OptionTrait>[] =>
  Object.entries(defaults).map(([name, value]) => ({
    names: [name],
    kind: "equal",
    default: value,
    type,
    why,
    traits,
  }));

const LEASE = "a monitor whose lease expires before the leader renews it calls one election after another";
const CLIENTS = "a monitor would reject clients that the others accept, or accept those that they reject";
const OUT = "the leader's value decides when OSDs are marked out, and their data is moved";
const DOWN = "the leader's value decides when an OSD is marked down";

export const equalRows: readonly SettingRow<OptionTrait>[] = [
  // Elections: Paxos.cc and Elector.cc.
  ...equal({ mon_lease: "5", mon_lease_ack_timeout_factor: "2" }, asNumber, LEASE, "timeout"),
  ...equal({ mon_lease_renew_interval_factor: "0.6" }, asNumber, LEASE),
  ...equal(
    { mon_election_timeout: "5" },
    asNumber,
    "while one monitor is down, a monitor with a shorter timeout restarts each election before it ends",
    "timeout",
  ),

  // Connections: AuthRegistry.cc, AuthMonitor.cc and the messenger's protocols.
  ...equal(
    { auth_cluster_required: "cephx", auth_service_required: "cephx" },
    asChoices,
    "a monitor with other methods cannot log in to the others, or serves other clients than they do",
    "beforeSync",
    "mustOverlap",
  ),
  ...equal(
    { ms_mon_cluster_mode: "secure,crc" },
    asChoices,
    "a monitor with other modes cannot connect to the others, or allows unencrypted connections",
    "beforeSync",
    "mustOverlap",
  ),
  ...equal({ ms_mon_service_mode: "secure,crc" }, asChoices, CLIENTS, "beforeSync"),
  ...equal(
    { ms_crc_data: "true", ms_crc_header: "true", cephx_sign_messages: "true" },
    asSwitch,
    "a daemon drops messages that lack the checksum or signature that it expects",
    "beforeSync",
  ),
  ...equal(
    {
      cephx_require_signatures: "false",
      cephx_cluster_require_signatures: "false",
      cephx_service_require_signatures: "false",
      auth_allow_insecure_global_id_reclaim: "true",
    },
    asSwitch,
    CLIENTS,
  ),
  ...equal(
    { cephx_require_version: "2", cephx_cluster_require_version: "2", cephx_service_require_version: "2" },
    asNumber,
    CLIENTS,
  ),

  // What the leader does to other daemons and to data: OSDMonitor.cc and MDSMonitor.cc.
  ...equal({ mon_osd_down_out_interval: "600" }, asNumber, OUT),
  ...equal({ mon_osd_down_out_subtree_limit: "rack" }, "text", OUT),
  ...equal(
    { mon_osd_auto_mark_new_in: "true" },
    asSwitch,
    "the leader's value decides whether data is moved to a new OSD at once",
  ),
  ...equal(
    { osd_heartbeat_grace: "20", mon_osd_report_timeout: "900", mon_osd_min_down_reporters: "2" },
    asNumber,
    DOWN,
  ),
  ...equal({ mon_osd_reporter_subtree_level: "host" }, "text", DOWN),
  ...equal(
    { mds_beacon_grace: "15" },
    asNumber,
    "the leader's value decides when a busy metadata server is replaced",
  ),
  ...equal(
    { osd_pool_default_size: "3", osd_pool_default_min_size: "0" },
    asNumber,
    "the leader's value decides how many copies of its data a new pool keeps, and needs for a write",
  ),
  {
    names: ["mon_fake_pool_delete", "osd_pool_default_flag_nodelete"],
    kind: "equal",
    default: "false",
    type: asSwitch,
    yieldsToRepair: true,
    why: "a leader without it lets a pool be deleted that the others would only rename, or would protect",
  },
];
