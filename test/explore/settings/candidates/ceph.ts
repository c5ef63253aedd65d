/**
 * The settings of Ceph's monitors that the search draws. The fields of the monitor map begin with `monmap.`.
 *
 * @module
 */
import type { Candidate } from "../types.ts";
import { each } from "./lines.ts";

const IN_MAP = ["monmap"];
/** A monitor reads these options before it can read the config database. */
const AT_START = ["file", "variable"];
const CEPHX = { security: ["cephx"] };
const SITES = "monmap.crush_location=n1:datacenter=a,n2:datacenter=b,n3:datacenter=c";

export const candidates: readonly Candidate[] = [
  // The strategy comes first, because the classic one allows every leader.
  ...each(
    { risk: "limit", ways: IN_MAP },
    "monmap.election_strategy=disallow monmap.disallowed_leaders=n2,n3",
  ),
  ...each(
    { risk: "limit", ways: IN_MAP },
    `${SITES} monmap.election_strategy=connectivity monmap.stretch_mode=true monmap.tiebreaker_mon=n3`,
  ),
  ...each(
    { risk: "high", ways: IN_MAP },
    `monmap.election_strategy=connectivity
    monmap.weight=n1:10,n2:5
    ${SITES}`,
  ),
  ...each(
    { risk: "high" },
    `mon_lease=2
    mon_lease_ack_timeout_factor=3
    mon_lease_renew_interval_factor=0.3
    mon_accept_timeout_factor=3
    mon_election_timeout=2
    mon_elector_ping_timeout=1
    mon_probe_timeout=1
    mon_sync_max_payload_size=4096
    mon_sync_max_payload_keys=10
    mon_sync_timeout=20
    paxos_max_join_drift=2
    paxos_min=10 paxos_trim_min=5
    paxos_propose_interval=2
    mon_data_avail_crit=20
    mon_scrub_interval=20
    mon_config_key_max_entry_size=1024
    mon_osd_down_out_interval=1800
    mon_osd_down_out_subtree_limit=host
    mon_osd_auto_mark_new_in=false
    mon_osd_report_timeout=1800
    mon_osd_min_down_reporters=3
    mon_osd_reporter_subtree_level=rack
    osd_heartbeat_grace=40
    mds_beacon_grace=60
    osd_pool_default_size=2
    mon_clock_drift_allowed=1`,
  ),
  ...each({ risk: "high", ways: AT_START, when: "early", needs: CEPHX }, "ms_crc_data=false"),
  ...each(
    { risk: "high", ways: AT_START },
    `mon_initial_members=n1
    mon_compact_on_start=true
    mon_compact_on_bootstrap=true
    mon_rocksdb_options=write_buffer_size=1048576,compression=kSnappyCompression
    ms_bind_msgr1=false
    ms_mon_cluster_mode=crc
    log_to_file=false
    public_network=@ADDRESS1@/24`,
  ),
  ...each(
    { risk: "high", ways: AT_START, needs: CEPHX },
    `ms_mon_service_mode=secure
    ms_mon_client_mode=secure
    cephx_require_signatures=true
    cephx_cluster_require_signatures=true
    cephx_service_require_signatures=true
    cephx_require_version=1 cephx_cluster_require_version=1 cephx_service_require_version=1
    auth_mon_ticket_ttl=60`,
  ),
  ...each(
    { risk: "low" },
    `auth_allow_insecure_global_id_reclaim=false
    mon_compact_on_trim=false
    mon_allow_pool_delete=true
    mon_max_pg_per_osd=500
    mon_data_avail_warn=50
    mon_cluster_log_to_file=false
    mon_session_timeout=30
    mon_tick_interval=2
    mon_con_tracker_score_halflife=60`,
  ),
];
