/**
 * What each option of `ceph-mon` and each field of the monmap means for Quorate. The names and defaults are those of
 * Ceph 16.2, 18.2 and 20.2. An option has the same row in ceph.conf, in a flag, and in the config database.
 *
 * @module
 */
import { type SettingRow, settingsTable } from "quorate";
import { equalRows, type OptionTrait } from "./equal_rows.ts";
import { harmlessRows } from "./harmless_rows.ts";

const FIRST_START_TEST = "test/lab/ceph_first_start_test.ts";
const LEADERS_TEST = "test/unit/ceph-mon/leaders_test.ts";
const READ_TEST = "test/unit/ceph-mon/read_test.ts";

const limits: readonly SettingRow<OptionTrait>[] = [
  {
    names: ["monmap.disallowed_leaders"],
    kind: "forbids",
    changes: "the removal, stop, restart, rebuild or upgrade of the last healthy monitor that may lead",
    why: "a majority of disallowed monitors elects no leader",
    test: LEADERS_TEST,
  },
  {
    names: ["monmap.tiebreaker_mon"],
    kind: "forbids",
    changes: "the removal or replacement of the tiebreaker",
    why: "Ceph rejects its removal",
    test: LEADERS_TEST,
  },
  {
    names: ["monmap.stretch_mode"],
    kind: "forbids",
    changes: "a new monitor, a new name for a reinstalled one, and the removal of a site's last monitor",
    why: "a monitor without a location cannot join, and a site that has failed may not lead",
    test: READ_TEST,
  },
  {
    names: ["monmap.min_mon_release", "monmap.features"],
    kind: "forbids",
    changes: "a join with a release that is too old, or lacks a feature",
    why: "the other monitors would never accept it",
    test: READ_TEST,
  },
  {
    names: ["mon_data_avail_crit"],
    kind: "forbids",
    changes: "a start or restart with less free space",
    why: "the monitor would exit",
    test: "test/unit/ceph-mon/start_refusals_test.ts",
  },
  {
    names: ["public_network"],
    kind: "forbids",
    changes: "a new monitor at an address outside that network",
    why: "OSDs and clients may not reach it",
    test: "test/local/ceph-mon/network_test.ts",
  },
];

const handled: readonly SettingRow<OptionTrait>[] = [
  {
    names: ["mon_initial_members"],
    kind: "handled",
    traits: ["unusedWithStore"],
    why: "a new store could elect itself, so a drop-in overrides it until the monitor has joined",
    test: FIRST_START_TEST,
  },
  {
    names: ["mon_host"],
    kind: "handled",
    traits: ["unusedWithStore"],
    why: "clients need it to find the monitors, so it is compared with the monmap",
    test: FIRST_START_TEST,
  },
  {
    names: ["fsid"],
    kind: "handled",
    why: "a store is created without ceph.conf, so the monmap decides",
    test: FIRST_START_TEST,
  },
  {
    names: ["mon_force_quorum_join"],
    kind: "handled",
    why: "it lets a removed monitor start, which the fence prevents",
    test: FIRST_START_TEST,
  },
  {
    names: ["keyring"],
    kind: "handled",
    why: "a monitor turns cephx off without that file, so the file is checked before a join",
    test: FIRST_START_TEST,
  },
  {
    names: ["auth_supported"],
    kind: "handled",
    why: "it overrides auth_cluster_required and auth_service_required, and is compared as those",
    test: "test/unit/ceph-mon/joiner_test.ts",
  },
  {
    names: ["mon_accept_timeout_factor"],
    kind: "handled",
    traits: ["timeout"],
    why: "only the leader uses it, and the time limits of a removal and an election follow it",
    test: LEADERS_TEST,
  },
  {
    names: ["monmap.election_strategy"],
    kind: "handled",
    why: "it decides who leads, and whether disallowed_leaders counts",
    test: LEADERS_TEST,
  },
  {
    names: ["monmap.mons.priority", "monmap.mons.weight", "monmap.mons.crush_location"],
    kind: "handled",
    why: "a removal drops them, so the next monitor of that node gets them again, or a warning",
    test: LEADERS_TEST,
  },
  {
    names: ["monmap.fsid", "monmap.created", "monmap.epoch"],
    kind: "handled",
    why: "they identify the cluster and the version of its map",
    test: READ_TEST,
  },
  {
    names: ["monmap.auth_allowed_ciphers", "monmap.auth_service_cipher", "monmap.auth_preferred_cipher"],
    kind: "handled",
    why: "a new map would lock older keys out, so a recovery copies them",
    test: "test/local/ceph-mon/shell_test.ts",
  },
];

const own: readonly SettingRow<OptionTrait>[] = [
  {
    kind: "own",
    why: "it is part of the monitor's identity",
    names: [
      "name",
      "cluster",
      "host",
      "crush_location",
      "crush_location_hook",
      "crush_location_hook_timeout",
      "service_unique_id",
      "setuser",
      "setgroup",
      "setuser_match_path",
      "set_keepcaps",
      "monmap.mons.name",
      "monmap.mons.rank",
      "monmap.mons.time_added",
    ],
  },
  {
    kind: "own",
    why: "it concerns the host's network, and a monitor listens at its address in the monmap",
    names: [
      "public_addr",
      "public_addrv",
      "public_bind_addr",
      "public_network_interface",
      "ms_bind_*",
      "ms_type",
      "ms_public_type",
      "ms_async_rdma_*",
      "ms_dpdk_*",
      "monmap.mons.addr",
      "monmap.mons.public_addr",
      "monmap.mons.public_addrs",
    ],
  },
  {
    kind: "own",
    why: "it concerns the host's files or the process",
    names: [
      "mon_data",
      "mon_rocksdb_options",
      "admin_socket",
      "admin_socket_mode",
      "run_dir",
      "pid_file",
      "chdir",
      "daemonize",
      "no_config_file",
      "crash_dir",
      "tmp_dir",
      "tmp_file_template",
      "plugin_dir",
      "erasure_code_dir",
      "heartbeat_file",
      "openssl_engine_opts",
    ],
  },
  { kind: "own", why: "it is a secret, or the path of one", names: ["key", "keyfile", "gss_*"] },
  {
    kind: "own",
    why: "only the first start of a store or of a cluster uses it",
    names: [
      "monmap",
      "mon_host_override",
      "mon_dns_srv_name",
      "mon_keyvaluedb",
      "mon_election_default_strategy",
      "mon_osd_initial_require_min_compat_client",
      "mon_osd_full_ratio",
      "mon_osd_nearfull_ratio",
      "mon_osd_backfillfull_ratio",
    ],
  },
  {
    kind: "own",
    why: "it serves a recovery by hand, and must not spread",
    names: [
      "mon_auth_emergency_allowed_ciphers",
      "mon_osd_force_trim_to",
      "mon_mds_force_trim_to",
      "mon_mds_skip_sanity",
    ],
  },
  {
    kind: "own",
    why: "it causes faults for Ceph's own tests, and must not spread",
    names: [
      "mon_debug_*",
      "mon_inject_*",
      "mon_scrub_inject_*",
      "mon_sync_debug",
      "mon_sync_provider_kill_at",
      "mon_sync_requester_kill_at",
      "paxos_kill_at",
      "ms_blackhole_*",
      "ms_die_on_*",
      "ms_inject_*",
      "auth_exit_on_failure",
      "heartbeat_inject_failure",
      "inject_early_sigterm",
      "fake_statfs_for_testing",
      "enable_experimental_unrecoverable_data_corrupting_features",
    ],
  },
];

/** The settings of Ceph's monitors. A field of the monmap has the prefix `monmap.`. */
export const cephMonSettings = settingsTable([...equalRows, ...limits, ...handled, ...own, ...harmlessRows]);

export const namesWith = (trait: OptionTrait): readonly string[] =>
  cephMonSettings.rows.flatMap(({ names, traits }) => traits?.includes(trait) ? names : []);

/** The options that must be equal on all monitors. */
export const EQUAL_NAMES: readonly string[] = equalRows.flatMap(({ names }) => names);

/** The shell function `ceph_equal_names`, which prints those options as a regular expression. */
export const equalNamesShell: string = `ceph_equal_names() {
	echo '${EQUAL_NAMES.join("|")}'
}
`;
