# The restart preflight (S12): tests that a running member could start again, after quorate_can_return.

# BINARY FILE NAME PEERURL CLIENTURL [KEY=VALUE…]: there is room for the log, and UNIT starts etcd once, alone, with these changes to FILE.
# There is no test start if BINARY is empty or `container`.
# Reads: dir, node (from the caller); quorate_log_dir (from src/node/shell.ts).
etcd_can_return() (
	binary=$1 file=$2 called=etcd name=$3 peer=$4 client=$5 wal=${quorate_log_dir:-$dir/member/wal}
	shift 5
	# etcd keeps the next segment of its log allocated, and frees it when it stops.
	[ -e "$wal/0.tmp" ] || [ -e "$wal/1.tmp" ] || quorate_has_room "$wal" 62500 "the next segment of etcd's log" || exit
	etcd_preflight_skipped() { quorate_warn "whether etcd would start again on $node is not known: $1"; }
	case $binary in
	'') exit 0 ;;
	container) etcd_preflight_skipped "it runs in a container, so its settings were not tested"; exit ;;
	esac
	said=$(etcd_version 10 "$binary" 2>&1) || { quorate_stays "$binary does not run: ${said##*: }" "install etcd again"; exit; }
	etcd_start_alone "$@"
)

# [KEY=VALUE…]: the unit of a member starts etcd once, alone, with these changes to `file`. The caller sets `name`, `peer` and `client`.
# Reads: client, peer (from etcd_starts_empty or etcd_can_return); nl (from etcd_read_unit); pid (from the caller).
# Reads: quorate_cannot (from etcd_preflight_files); quorate_host, quorate_port (from quorate_endpoint).
# Reads: trial_shown (from quorate_unit_show); trial_why (from quorate_has_spare_memory or quorate_can_try).
# Reads: value (from etcd_pick).
etcd_start_alone() (
	quorate_unit_show && quorate_unit_fits || exit
	etcd_shown=$trial_shown
	etcd_read_unit || exit
	etcd_list=$(etcd_words | tr '\000' '\n')
	etcd_flags=$nl$(printf '%s\n' "$etcd_list" | tr '\n' '\000' | etcd_told)$nl
	etcd_value ETCD_DISCOVERY_SRV
	# A member with data ignores discovery, and a cluster of one cannot have it.
	case $value$etcd_flags in "$nl"*ETCD_DISCOVERY_SRV=* | [!"$nl"]*) etcd_also=ETCD_DISCOVERY_SRV= ;; esac
	# It has to listen where the running process does, if there is one.
	etcd_hears() {
		etcd_deaf=''
		for etcd_url in "$peer" "$client"; do
			quorate_endpoint "$etcd_url" && etcd_at=$(quorate_address "$quorate_host")
			! quorate_listens "${pid:-self}" "$etcd_at" "$quorate_port" || quorate_listens "$1" "$etcd_at" "$quorate_port" || { etcd_deaf=$etcd_url; return 1; }
		done
	}
	quorate_trial || exit
	if { quorate_can_try && quorate_has_spare_memory 0 && etcd_preflight_files "$@"; } 2>/dev/null; then
		etcd_preflight_start && quorate_trial_over
	else
		etcd_preflight_skipped "${quorate_cannot:-${trial_why:-its files cannot be written}}"
	fi
)
