/**
 * The options of `ceph-mon` that do not affect Quorate's work. A pattern covers only a family whose future options will
 * be harmless too, so the options for elections, Paxos and authentication are listed by name.
 *
 * @module
 */
import type { SettingRow } from "quorate";

/** `names` are separated by white space. */
const harmless = (why: string, names: string): SettingRow<never> => ({
  kind: "harmless",
  why,
  names: names.split(/\s+/),
});

export const harmlessRows: readonly SettingRow<never>[] = [
  harmless(
    "it only changes how soon an election begins or whom it prefers, and each monitor may have its own value",
    `mon_probe_timeout mon_elector_ping_timeout mon_elector_ping_divisor mon_elector_ignore_propose_margin
    mon_con_tracker_score_halflife mon_tick_interval mon_use_min_delay_socket`,
  ),
  harmless(
    "it changes one of the two kinds of regular writes that prove a monitor, and the other kind is enough",
    "mon_con_tracker_persist_interval clog_to_monitors",
  ),
  harmless(
    "it only delays writes, and a command that times out is repeated",
    "paxos_propose_interval paxos_min_wait",
  ),
  harmless(
    "it only changes how long a start or a copy of the store takes, for which Quorate waits",
    `mon_sync_max_payload_keys mon_sync_max_payload_size mon_sync_timeout paxos_max_join_drift
    mon_compact_on_start mon_compact_on_bootstrap`,
  ),
  harmless(
    "it decides how much history the leader keeps, and a monitor that is further behind copies the whole store",
    `paxos_min paxos_trim_min paxos_trim_max paxos_service_trim_min paxos_service_trim_max
    paxos_service_trim_max_multiplier paxos_stash_full_interval mon_compact_on_trim mon_min_osdmap_epochs
    mon_max_log_epochs mon_max_mdsmap_epochs mon_max_mgrmap_epochs mon_max_nvmeof_epochs
    mon_max_snap_prune_per_epoch mon_fsmap_prune_threshold mon_osdmap_full_prune_*`,
  ),
  harmless(
    "it only affects Ceph's own health checks",
    `mon_warn_* mon_health_* mon_pg_warn_* mon_osd_warn_* mon_scrub_interval mon_scrub_max_keys
    mon_scrub_timeout mon_clock_drift_allowed mon_clock_drift_warn_backoff mon_timecheck_interval
    mon_timecheck_skew_interval mon_data_avail_warn mon_data_size_warn mon_down_added_grace
    mon_down_mkfs_grace mon_down_uptime_grace mon_netsplit_grace_period mon_cache_target_full_warn_ratio
    mon_crush_min_required_version mon_osd_err_op_age_ratio mon_osd_snap_trim_queue_warn_on
    mon_pg_check_down_all_threshold mon_pg_stuck_threshold mon_pool_quota_crit_threshold
    mon_pool_quota_warn_threshold mon_mgr_inactive_grace mon_mgr_mkfs_grace heartbeat_interval`,
  ),
  harmless(
    "it only affects logs and statistics",
    `debug_* log_* err_to_* clog_to_graylog* clog_to_syslog* mon_cluster_log_* mon_log_*
    mon_max_log_entries_per_event mon_op_* mon_delta_reset_interval mon_stat_smooth_intervals
    mon_smart_report_timeout mon_mgr_digest_period auth_debug ms_dump_* jaeger_* lockdep* event_tracing
    perf throttler_perf_counter mempool_debug fatal_signal_handlers ceph_assert_supresssions
    enable_availability_tracking pool_availability_update_interval`,
  ),
  harmless(
    "without it, Quorate does not see requests that hang in a monitor, but still tests its store",
    "mon_enable_op_tracker",
  ),
  harmless(
    "it only affects the memory and the speed of one monitor",
    `mon_memory_autotune mon_memory_target mon_cpu_threads mon_client_bytes mon_daemon_bytes
    mon_mgr_proxy_client_bytes_ratio mon_globalid_prealloc mon_clean_pg_upmaps_per_chunk
    mon_osd_cache_size mon_osd_cache_size_min mon_osd_mapping_pgs_per_chunk mon_osd_max_creating_pgs
    mon_osd_prime_pg_temp* rocksdb_* leveldb_* threadpool_* thp plugin_crypto_accelerator`,
  ),
  harmless(
    "it only affects how fast connections are made, used and closed",
    `ms_async_op_threads ms_async_reap_threshold ms_client_throttle_retry_time_interval
    ms_connection_idle_timeout ms_connection_ready_timeout ms_dispatch_throttle_bytes ms_initial_backoff
    ms_max_backoff ms_max_accept_failures ms_pq_* ms_shutdown_timeout ms_tcp_*
    ms_time_events_min_wait_interval mon_session_timeout mon_subscribe_interval`,
  ),
  harmless(
    "it is for clients, or for connections that do not lead to a monitor",
    `mon_client_* auth_client_required ms_mon_client_mode ms_client_mode ms_cluster_mode ms_service_mode
    ms_cluster_type ms_compress_secure ms_osd_compress* ms_learn_addr_from_peer cluster_addr
    cluster_network cluster_network_interface max_rotating_auth_attempts rotating_keys_*`,
  ),
  harmless(
    "a client renews its ticket in time, whichever monitor has issued it",
    "auth_mon_ticket_ttl auth_service_ticket_ttl auth_expose_insecure_global_id_reclaim",
  ),
  harmless(
    "it permits, limits or completes a command, whose result the operator sees",
    `mon_allow_pool_delete mon_allow_pool_size_one mon_auth_allow_insecure_key
    mon_auth_validate_all_caps mon_config_key_max_entry_size mon_max_osd mon_max_pg_per_osd
    mon_max_pool_pg_num mon_osd_crush_smoke_test mon_osd_max_initial_pgs mon_reweight_*
    mon_stretch_max_bucket_weight_delta mon_stretch_pool_min_size mon_stretch_pool_size`,
  ),
  harmless(
    "it adjusts the leader's treatment of other daemons that have failed or returned, and any value keeps their data",
    `mon_osd_adjust_down_out_interval mon_osd_adjust_heartbeat_grace mon_osd_laggy_* mon_osd_auto_mark_in
    mon_osd_auto_mark_auto_out_in mon_osd_min_in_ratio mon_osd_min_up_ratio mon_osd_destroyed_out_interval
    mon_osd_blocklist_default_expire mon_mds_blocklist_interval mon_mgr_beacon_grace
    mon_mgr_blocklist_interval mon_nvmeofgw_* mon_stretch_cluster_recovery_ratio
    mon_stretch_recovery_min_wait`,
  ),
  harmless(
    "it is for other daemons, or is a default for the pools that an operator creates",
    `osd_* mds_* mgr_* rgw_* rgwlc_* rbd_* client_* fuse_* bdev_* bluefs_* bluestore_* filestore_* kstore_*
    memstore_* seastore_* crimson_* journal_* journaler_* objectstore_* objecter_* osdc_* filer_* ec_*
    rados_* librados_* cephfs_mirror_* cephsqlite_* immutable_object_cache_* nvmeof_* exporter_* restapi_*
    compressor_* qat_* uadk_* d4n_* daos_* dbstore_* motr_* fio_dir cephadm_path container_image
    defer_client_eviction_on_laggy_osds device_failure_prediction_mode mon_target_pg_per_osd
    target_max_misplaced_ratio`,
  ),
  harmless(
    "Ceph maintains it",
    "monmap.modified monmap.min_mon_release_name monmap.removed_ranks monmap.auth_epoch",
  ),
];
