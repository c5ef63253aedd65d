# Prepares the data of a new cluster from one member's disk or from a snapshot (S19); see steps.ts.

# UNIT DIR BINARY NODE URL TOKEN: beside the data of this member lies then, ready to take its place, all that its log holds,
# as a cluster of this node alone with ids of its own.
# Reads: quorate_next (from quorate_next).
etcd_ready_disk() (
	dir=$(quorate_real_path "$2") && quorate_next "$dir" && quorate_stopped "$1" etcd "$dir" || exit
	if [ -e "$quorate_next/.made-of" ] && {
		etcd_made_of "$dir" "$@" | cmp -s - "$quorate_next/.made-of" || etcd_made_of_log "$dir" "$@" | cmp -s - "$quorate_next/.made-of"
	}; then
		quorate_enter "$quorate_next" && rm ./.made-of && quorate_sync .
		exit
	fi
	etcd_make_ready "$@"
)

# UNIT DIR BINARY NODE URL TOKEN: the same before anything is fenced, so that it is known to work. Its member may still run:
# without a quorum it applies nothing, so its database can be copied. That copy is kept only if nothing was committed meanwhile.
# Reads: quorate_next (from quorate_next).
etcd_rehearse() (
	dir=$(quorate_real_path "$2") && quorate_next "$dir" || exit
	commits=$(etcd_database_commits "$dir/member/snap/db" 2>/dev/null) || commits=unknown
	if quorate_stopped "$1" etcd "$dir" 2>/dev/null; then
		commits=''
		made_of=$(etcd_made_of "$dir" "$@") || exit
	else
		made_of=$(etcd_made_of_log "$dir" "$@") || made_of=''
	fi
	etcd_make_ready "$@" || { rm -rf --one-file-system -- "$quorate_next"; exit 1; }
	[ -z "$commits" ] || [ "$(etcd_database_commits "$dir/member/snap/db" 2>/dev/null)" = "$commits" ] || made_of=''
	[ -z "$made_of" ] || quorate_replace "$quorate_next/.made-of" 600 "$made_of"
)

# DIR WORD…: the same as etcd_made_of for a member that runs, whose votes change its files. In Raft, two logs whose last entries
# have the same term and index are equal. A leader's snapshot adds no entry, but a file that is named after its term and index.
# Reads: etcd_end_index, etcd_end_term (from etcd_read_end).
etcd_made_of_log() {
	etcd_read_end "$1" 2>/dev/null && printf '%s\n' "$*" "log $etcd_end_term $etcd_end_index" "$1"/member/snap/*.snap
}

# DIR WORD…: what a cluster is made of: these words, and the data as it is on the disk now.
# Reads: quorate_log_dir (from src/node/shell.ts).
etcd_made_of() {
	(cd -- "$1" && shift && printf '%s\n' "$*" && stat -c '%n %s %.9Y %i' -- member/*/* ${quorate_log_dir:+"$quorate_log_dir"/*.wal}) ||
		quorate_fail "cannot read the data in $1"
}

# UNIT DIR BINARY NODE URL TOKEN: the data itself is only read: etcd replays a copy of it, where nobody can reach it and it can
# reach nobody.
etcd_make_ready() (
	dir=$(quorate_real_path "$2") && quorate_next "$dir" || exit
	etcd_disk_id "$dir" >/dev/null || { quorate_fail "there is no data in $dir"; exit; }
	copy=/proc/self/fd/6/replay
	etcd_restorer && etcd_next_empty || exit
	etcd_copy_for_replay "$dir" "$copy" "$(quorate_used_kib "$dir/member/snap/db")" &&
		(quorate_log_dir='' && etcd_commit_all "$copy") || exit
	damaged_revision=''
	[ -e "$copy/member/snap/db" ] || damaged_revision=$(etcd_database_revision "$dir/member/snap/db" 2>/dev/null)
	etcd_replay_without_expired "$1" "$copy" "$3" || exit
	# An operator may have copied a database into this member, or deleted its .snap files.
	if [ -n "$damaged_revision" ] && ! [ "$(etcd_database_revision "$copy/member/snap/db")" -ge "$damaged_revision" ]; then
		quorate_fail "the log lacks writes of the damaged database, which has revision $damaged_revision: use \`quorate restore\`"
		exit
	fi
	etcd_ready "$dir" "$copy/member/snap/db" "$4" "$5" "$6" --skip-hash-check
)

# DIR COPY: copies the files that etcd reads at its start. The copy has its log inside.
# Reads: etcd_wal (from etcd_find_log).
etcd_copy_data() {
	mkdir -p -- "$2/member/snap" "$2/member/wal" && etcd_find_log "$1" || return
	for etcd_file in "$1"/member/snap/db "$1"/member/snap/*.snap "$1"/member/snap/*.snap.db "$etcd_wal"/*.wal; do
		case $etcd_file in *.wal) etcd_copy=$2/member/wal ;; *) etcd_copy=$2/member/snap ;; esac
		[ ! -e "$etcd_file" ] || quorate_copy "$etcd_file" "$etcd_copy/${etcd_file##*/}" || return
	done
}

# DIR UNIT: etcd took nothing off the log. A record that a power failure left torn, it takes off with all that follows: with
# it would go what says that all is committed, and with that acknowledged writes.
etcd_whole() {
	for etcd_broken in "$1"/member/wal/*.broken; do
		[ -e "$etcd_broken" ] || continue
		quorate_fail "the end of the log is torn: \`systemctl start --no-block $2\` repairs it, without a quorum too; then run this again"
		return
	done
}

# UNIT DIR FILE NODE URL TOKEN [BUMP]: the same from a snapshot, which $etcd_temporary_binary loads first.
# Reads: etcd_temporary_binary (from plugins/etcd/recovery/steps.ts); quorate_next (from quorate_next).
etcd_ready_snapshot() (
	etcd_bump=${7-}
	quorate_data_dir "$1" "$2" && dir=$(quorate_real_path "$2") && quorate_next "$dir" && etcd_restorer && etcd_next_empty || exit
	file=$3 unhashed=''
	# A copy of a member's database has no checksum at its end, so all its pages are checked.
	if [ $(($(stat -c %s -- "$file") % 512)) = 0 ]; then
		why=$(etcd_test_database 0 "$file" 2>&1) || case $? in
		125) quorate_fail "$why"; exit ;;
		*) quorate_fail "the database is damaged: $(echo "$why" | grep -m 1 -E '^(Error|panic)' | cut -c 1-300)"; exit ;;
		esac
		unhashed=yes
	fi
	database=$file copy=/proc/self/fd/6/replay
	if [ -n "${etcd_temporary_binary-}" ]; then
		etcd_restore_alone "$file" "$4" "$5" "$6" ${unhashed:+--skip-hash-check} && mv -T -- /proc/self/fd/6/restored/data "$copy" &&
			rm -r -- /proc/self/fd/6/restored && etcd_replay_without_expired "$1" "$copy" "$etcd_temporary_binary" snapshot ||
			{ rm -rf --one-file-system -- "$quorate_next"; exit 1; }
		database=$copy/member/snap/db unhashed=yes
		# No more than two copies exist at a time.
		rm -f -- "$file"
	fi
	etcd_ready "$dir" "$database" "$4" "$5" "$6" ${unhashed:+--skip-hash-check} || { rm -rf --one-file-system -- "$quorate_next"; exit 1; }
	rm -f -- "$file"
)

# DATABASE NODE URL TOKEN [FLAG…]: writes the data of a cluster of this node alone to /proc/self/fd/6/restored/data.
# Reads: etcd_tool (from etcd_restorer).
etcd_restore_alone() (
	db=$1 node=$2 url=$3 token=$4
	shift 4
	etcd_needs_room /proc/self/fd/6 "$(quorate_used_kib "$db")" || exit
	why=$(etcd_restore "$db" /proc/self/fd/6/restored --name "$node" --initial-cluster "$node=$url" --initial-advertise-peer-urls "$url" \
		--initial-cluster-token "$token" "$@" 2>&1) || quorate_fail "${etcd_tool##*/} cannot restore it: $(echo "$why" | tail -n 1)"
)

# Creates quorate_next as the private directory /proc/self/fd/6.
# Reads: quorate_next (from quorate_next).
etcd_next_empty() {
	rm -rf --one-file-system -- "$quorate_next" && quorate_private_dir "$quorate_next" || quorate_fail "cannot make $quorate_next"
}

# UNIT DIR BINARY [snapshot]: etcd applies the log to the database, in a private network, and is then queried (clients.sh). It
# reports READY when all is applied.
# Reads: etcd_short_count (from etcd_revoke_in_log).
# Reads: etcd_temporary_cert, etcd_temporary_client (from plugins/etcd/recovery/clients.ts).
# Reads: etcd_tls_flags (from etcd_temporary_tls); quorate_become (from quorate_user_for or quorate_unit_user).
# Reads: quorate_next (from quorate_next); quorate_runner_pid (from quorate_runner_start).
etcd_replay() {
	here=127.83.79.83 quorate_service_unit=$1 quorate_recovers=yes
	etcd_url=http${etcd_temporary_cert:+s}://$here:2379
	quorate_service_user "$3"
	etcd_temporary_tls "$2" && quorate_give "$2" || return
	etcd_replay_unit=quorate-replay-${1%.service} etcd_replay_log=/run/quorate-replay-${1%.service}.log
	trap 'quorate_runner_stop "$etcd_replay_unit"; rm -f -- "$etcd_replay_log"' EXIT
	trap 'exit 1' HUP INT PIPE TERM
	# etcd would flush its database after each revocation. etcd_ready flushes the result; an older etcd ignores that variable.
	etcd_flush_option=''
	[ "${etcd_short_count:-0}" = 0 ] || etcd_flush_option=--setenv=ETCD_UNSAFE_NO_FSYNC=true
	# shellcheck disable=SC2086
	quorate_runner_start "$etcd_replay_unit" "$quorate_next/${2##*/}" "$etcd_replay_log" --replay "$(etcd_memory_option "$2")" \
		--service-type=notify --property=TimeoutStartSec=900 --setenv=ETCD_UNSUPPORTED_ARCH=arm64 $etcd_flush_option \
		$quorate_become "$3" --log-outputs=stderr \
		--data-dir=/proc/self/cwd --force-new-cluster --quota-backend-bytes=-1 --listen-client-urls="$etcd_url" \
		--advertise-client-urls="$etcd_url" --listen-peer-urls=http://$here:2380 --heartbeat-interval=20 --election-timeout=100 $etcd_tls_flags || return
	quorate_runner_wait true || {
		[ $? = 1 ] || return 1
		quorate_runner_last_lines 8 >&2
		[ -z "${4-}" ] || { quorate_fail "etcd cannot load this snapshot: choose another one with --snapshot"; return; }
		quorate_fail "etcd cannot replay its log: try \`quorate restore\`, with a backup, or with a copy of the member's file member/snap/db as --snapshot"
		return
	}
	etcd_network=$quorate_runner_pid
	[ -z "${etcd_temporary_client-}" ] || etcd_query_temporary
	etcd_status=$? etcd_network=''
	# Only a regular stop writes the last changes to the database.
	quorate_runner_wait true || { quorate_fail "the temporary etcd has exited early: $(quorate_runner_last_lines 1)"; return; }
	quorate_runner_stop "$etcd_replay_unit" && return "$etcd_status"
}

# DIR DATABASE NODE URL TOKEN [FLAG]: ids of its own keep members of the cluster of then away, and clients that have seen
# more than is left must not take what comes now for what they know (revision.sh).
# Reads: etcd_loaded_revision (from etcd_replay_without_expired); quorate_log_dir (from src/node/shell.ts).
etcd_ready() (
	dir=$1 db=$2 node=$3 url=$4 token=$5
	shift 5
	last=$(etcd_database_revision "$db") && next=$(etcd_next_revision "$last") ||
		{ quorate_fail "the revision of the database cannot be read"; exit; }
	case $(etcd_restore_flags) in
	*--mark-compacted*) set -- "$@" --bump-revision $((next - last)) --mark-compacted ;;
	*)
		etcd_mark_compacted "$db" "$next" || { quorate_fail "the revision of the database cannot be raised"; exit; }
		set -- "$@" --skip-hash-check
		;;
	esac
	work=/proc/self/fd/6
	etcd_restore_alone "$db" "$node" "$url" "$token" "$@" || exit
	rm -rf --one-file-system -- "$work/replay"
	[ -z "${quorate_log_dir-}" ] || : >"$work/restored/data/member/wal/.quorate-move" || exit
	chown -R --reference="$dir" -- "$work/restored" && sync -f "$work/" || exit
	mv -T -- "$work/restored/data/member" "$work/member" && rm -r -- "$work/restored" && quorate_sync "$work/" || exit
	echo "its data ends at revision ${etcd_loaded_revision:-$last}; the new cluster starts at revision $next"
)
