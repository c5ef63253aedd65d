# Prepares the data of a new ensemble from one server's disk or from a snapshot (S19).

# log or snapshot: these files of the working directory, the newest first.
zk_newest() {
	for file in "$1".*; do
		case $file in *[!a-z0-9.]*) continue ;; esac
		zxid=$(zk_zxid "$file") && printf '%s %s\n' "$zxid" "$file"
	done | sort -rn | cut -d ' ' -f 2
}

# FILE: a snapshot is whole: the last thing in it is the text `/`, with its length before it. Snappy stores the last bytes of a
# block uncompressed. If a block ends within these five, the snapshot before this one is used, with more logs.
zk_whole() {
	[ "$(case $1 in *.gz) gzip -dc -- "$1" 2>/dev/null | tail -c 5 ;; *) tail -c 5 -- "$1" ;; esac | od -An -v -tx1 | tr -d ' \n')" = 000000012f ]
}

# [SKIP]: the newest whole snapshot in the working directory, after so many others. 1: there is none.
zk_snapshot() {
	zk_skip=${1:-0}
	for file in $(zk_newest snapshot); do
		zk_whole "$file" || continue
		[ "$zk_skip" -gt 0 ] || { printf '%s\n' "$file"; return; }
		zk_skip=$((zk_skip - 1))
	done
	return 1
}

# DIR: the directory with the logs of the data there, with its links resolved.
zk_logs_of() {
	for zk_one in "$1"/version-2/log.*; do
		[ -e "$zk_one" ] || set -- "${quorate_log_dir:-$1}"
		readlink -m -- "$1"
		return
	done
}

# DIR [SKIP]: that snapshot, and the logs since, which ZooKeeper replays; paths in DIR, or in that of its logs.
zk_needed() (
	newest=-1
	[ -d "$1/version-2" ] || exit
	if file=$(cd -- "$1/version-2" && zk_snapshot "${2-}"); then
		newest=$(zk_zxid "$file")
		printf 'version-2/%s\n' "$file"
	fi
	zk_logs_since "$1" "$newest"
)

# DIR ZXID: the logs that may have transactions after this zxid, which is decimal, the newest first.
zk_logs_since() (
	logs=$(zk_logs_of "$1") && cd -- "$logs/version-2" || exit
	# The log that was begun last before the snapshot may go on after it.
	for file in $(zk_newest log); do
		printf 'version-2/%s\n' "$file"
		[ "$(zk_zxid "$file")" -gt "$(($2 + 1))" ] || break
	done
)

# DIR: the highest epoch that the server has recorded, or that is in the name of one of its files, or 0.
zk_epoch() (
	highest=$(zk_number "$1/version-2/currentEpoch")
	for file in "$1"/version-2/snapshot.* "$(zk_logs_of "$1")"/version-2/log.*; do
		zxid=$(zk_zxid "$file") || continue
		[ "$((zxid >> 32))" -le "$highest" ] || highest=$((zxid >> 32))
	done
	echo "$highest"
)

# CONFIG: the version of the list of servers that zoo.cfg names, in decimal, or 0.
zk_list_version() {
	zk_digits=$(sed -n 's/^dynamicConfigFile=.*\.dynamic\.\([0-9a-f]*\)$/\1/p' "$1" 2>/dev/null)
	echo $((0x${zk_digits:-0}))
}

# FILE: the number in it, or 0.
zk_number() (
	zk_read_id "$1"
	echo "${zk_myid:-0}"
)

# SERVICE UNIT DIR CONFIG JAVA CLASSPATH JVM SPEC TOKEN KNOWN KEY=VALUE…: beside the data of this server lies then, ready to
# take its place, all that ZooKeeper finds in it, as an ensemble of this server alone, with a name and an id of its own. The
# data itself is only read. zk_history says which files count; see zk_history_files. zk_age_ms is set if the data may be behind; see
# sessions.sh.
zk_ready_disk() (
	zk_update_age "$3"
	dir=$(quorate_real_path "$3") && quorate_check_links "${quorate_log_dir:-$dir}" || exit
	zk_replay_empty "$2" "$dir" || exit
	zk_disk_id "$dir" >/dev/null || { quorate_fail "there is no data in $dir"; exit; }
	files=$(zk_history_files "$dir") && logs=$(zk_logs_of "$dir") || exit
	for file in $files version-2/currentEpoch version-2/acceptedEpoch; do
		case $file in version-2/log.*) file=$logs/$file ;; *) file=$dir/$file ;; esac
		[ -e "$file" ] || continue
		quorate_real_path "$file" read >/dev/null && quorate_runner_room "$replay" "$(quorate_used_kib "$file")" || exit
		why=$(quorate_copy "$file" "$replay/version-2/${file##*/}" 2>&1) ||
			{ quorate_fail "cannot copy the data: ${why##*: }; a recovery needs room for two copies of it"; exit; }
	done
	zk_cut_copy "$replay" || exit
	zk_ready "$@"
)

# FILE, then the same words: the same from a snapshot.
zk_ready_snapshot() (
	zk_age_ms=${zk_age_ms:-0}
	file=$1
	shift
	quorate_data_dir "$2" "$3" && dir=$(quorate_real_path "$3") && zk_replay_empty "$2" "$dir" && zk_unpack_backup "$file" "$replay" || exit
	zk_update_age "$replay"
	(zk_ready "$@") && rm -f -- "$file"
)

# BACKUP DIR: unpacks a backup into the private directory DIR, and keeps only the history that zk_history names.
zk_unpack_backup() (
	backup=$1 target=$2
	# A backup has its logs beside its snapshots.
	quorate_log_dir=''
	quorate_runner_room_to_unpack "$target" "$backup" || exit
	if ! error=$(tar -xzf "$backup" -C "$target" 2>&1); then
		quorate_fail "cannot unpack the snapshot: ${error##*: }"
		exit
	fi
	# Debian's myid is a link, and a backup has it as one. quorate_reclaim accepts no link.
	rm -f -- "$target/myid" || exit
	quorate_reclaim "$target" || exit

	kept=$(zk_history_files "$target") || exit
	for file in "$target"/version-2/snapshot.* "$target"/version-2/log.*; do
		printf '%s\n' "$kept" | grep -qxF "version-2/${file##*/}" || rm -f -- "$file" || exit
	done
	zk_cut_copy "$target"
)

# UNIT DIR: creates quorate_next as the private directory /proc/self/fd/6, and sets replay to an empty folder in it.
zk_replay_empty() {
	quorate_next "$2" && quorate_stopped "$1" java "$2" && zk_replay_stop "$1" || return
	replay=/proc/self/fd/6/replay zk_replay_of=$1
	trap zk_replay_clean_up EXIT
	trap 'exit 1' HUP INT PIPE TERM
	rm -rf --one-file-system -- "$quorate_next" && quorate_private_dir "$quorate_next" && mkdir -p -- "$replay/version-2" ||
		quorate_fail "cannot make $quorate_next"
}

# Removes what a replay has left. After a success, its folder is already gone.
# Reads: zk_replay_of and replay (from zk_replay_empty).
zk_replay_clean_up() {
	zk_replay_stop "$zk_replay_of"
	rm -f -- "/run/quorate-replay-${zk_replay_of%.service}.log"
	[ ! -d "$replay" ] || rm -rf --one-file-system -- "$quorate_next"
}

# The same words: what lies in the folder to replay in becomes an ensemble of its own. Servers of the former one may come
# back at any time, with their lists and the id that this one had.
#
# - Its id is one that no list of theirs names, so that they neither ask this server nor count what it says. It may be one
#   that was given without this disk's knowledge, so some are left out.
# - Its list is newer than any of theirs, and its epoch higher, so that it takes neither from them. Nor does a client that has
#   seen more than is left find the server behind the times, and turn away. In a static ensemble no server takes a list from another.
zk_ready() {
	service=$1 unit=$2 dir=$(readlink -m -- "$3") config=$4 java=$5 classes=$6 jvm=$7 spec=$8 token=$9 highest=${10}
	shift 10
	zk_is_static "$@" || ! grep -qs '^[[:blank:]]*server\.' "$config" || grep -qiE '^[[:blank:]]*reconfigEnabled[[:blank:]=:]+true' "$config" ||
		{ quorate_fail "$config itself has the list of servers, as in a static ensemble: set options.membership to static"; return 1; }
	zk_has_server "$classes" || return
	quorate_service_unit=$unit zk_secrets=/var/lib/quorate/$service/replay zk_next_dir=${replay%/*}
	epoch=0
	for known in "$(quorate_log_dir='' && zk_epoch "$replay")" "$(zk_epoch "$dir")" "$(zk_number "$replay/version-2/acceptedEpoch")" \
		$(($(zk_list_version "$config") >> 32)) $((${quorate_highest:-0} >> 32)); do
		[ "$known" -le "$epoch" ] || epoch=$known
	done
	# Clients may have seen epochs of which no trace is left, so the epoch comes from the clock, unless that is behind.
	seconds=$(quorate_clock)
	echo $((seconds > epoch ? seconds : epoch + 1000)) >"$replay/version-2/acceptedEpoch" || return
	zk_replay "$@"
	zk_replayed=$?
	rm -rf -- "$zk_secrets"
	zk_replay_stop "$unit" || return
	[ "$zk_replayed" = 0 ] || return "$zk_replayed"
	quorate_reclaim "$replay" && zk_drop_superseded "$replay" || return
	printf '%s\n' "$zk_id" >"$zk_next_dir/myid" && printf '%s\n' "$token" >"$zk_next_dir/quorate-ensemble" &&
		printf '%s\n' "$zk_list" "$(zk_with_wildcard "$zk_id" "$(zk_wildcard_of "$config")" "server.$zk_id=$spec")" "$@" >"$zk_next_dir/quorate-begin" &&
		mv -- "$replay/version-2" "$zk_next_dir/" && rm -rf --one-file-system -- "$replay" &&
		chown -R --reference="$dir" -- "$zk_next_dir"/* && sync -f "$zk_next_dir/"
}

# KEY=VALUE…: with these settings of zoo.cfg an ensemble is static: its list of servers stands there.
zk_is_static() {
	case " $* " in *' reconfigEnabled=false '*) ;; *) return 1 ;; esac
}

# ZooKeeper itself replays the data, where nobody can reach it, as a server that knows nobody, at the ports of the one that is
# stopped; and is told what it is from now on. Sets zk_id, and zk_list, the version of its list. zk_own: the file with the
# credentials of who may write /quorate in a static ensemble, if there is one.
#
# Without extendedTypesEnabled it takes nodes that expire for those of sessions that have ended, and deletes them. With it only
# sessions of a server 255 are read otherwise (`EphemeralType`), and after that id there is none to begin again with.
zk_replay() {
	zk_replaying=yes quorate_recovers=yes
	# Where clients need TLS, a list has no port for them.
	case $spec in *\;*) zk_at=$spec ;; *) zk_at="$spec;0.0.0.0:$(printf '%s\n' "$@" | sed -n 's/^secureClientPort=//p')" ;; esac
	zk_replay_start && zk_has_confirmed || return
	[ -z "${zk_age_ms-}" ] || zk_end_sessions "$zk_age_ms" || return
	zk_given=$(zk_given_id)
	zk_verb=create zk_acl=world:anyone:r
	[ -z "$zk_given" ] || zk_verb='set' zk_acl=''
	[ "${zk_given:-0}" -le "$highest" ] || highest=$zk_given
	zk_id=$((highest + 10))
	[ "$zk_id" -le 254 ] || zk_id=254
	case "$highest $jvm $*" in 254*extendedTypesEnabled=[Tt]*) ;; 254*) zk_id=255 ;; esac
	[ "$zk_id" -gt "$highest" ] || { quorate_fail "all ids of servers were given"; return; }
	zk_more=''
	if zk_is_static "$@"; then
		zk_more=" server.$zk_id=$spec"
		[ -n "$zk_given" ] || zk_acl=$([ -n "${zk_own-}" ] && echo world:anyone:r,auth::rwa || zk_writers "$service" "$unit") || return
	fi
	zk_said=$({
		case $zk_acl in *auth::*) (zk_auth=$zk_own && printf 'addauth %s\n' "$(zk_credentials)") ;; esac
		printf '%s /quorate "%s %s%s" %s\n' "$zk_verb" "$token" "$zk_id" "$zk_more" "$zk_acl"
	} | quorate_runner_inside zk_cli)
	zk_replay_record || { quorate_fail "the replayed data cannot be read back"; return; }
	case $zk_text in *"$token $zk_id$zk_more"*) ;; *) zk_complain; return ;; esac
	zk_list=${zk_text##*version=} zk_list=${zk_list%%[!0-9a-f]*}
}

# Fails if the replay has loaded less than the operator has confirmed. A new leader writes a snapshot, and names it after the last
# transaction that it has loaded (ZooKeeperServer.loadData).
# Reads: replay (from zk_replay_empty); zk_confirmed (from the caller).
zk_has_confirmed() (
	[ -n "${zk_confirmed-}" ] || exit 0
	cd -- "$replay/version-2" && [ "$(zk_zxid "$(zk_newest snapshot | head -n 1)")" -ge "$zk_confirmed" ] ||
		quorate_fail "the copy of the data ends before the zxid that was confirmed"
)

# Starts the replay, and waits until it serves. Its snapshots are not compressed, for zk_expired_sessions.
zk_replay_start() {
	zk_flags=$(zk_copy_flags "$jvm" "$config" "$dir") && zk_kib=$(zk_snapshot_kib "$replay") || return
	rm -f -- "$replay"/zoo.cfg*
	printf '%s\n' tickTime=2000 initLimit=10 syncLimit=5 dataDir=/proc/self/cwd reconfigEnabled=true standaloneEnabled=false \
		admin.enableServer=false extendedTypesEnabled=true 4lw.commands.whitelist=mntr dynamicConfigFile=/proc/self/cwd/zoo.cfg.dynamic \
		${zk_algorithm:+"DigestAuthenticationProvider.digestAlg=$zk_algorithm"} >"$replay/zoo.cfg" &&
		printf '%s\n' "$zk_at" | sed -E 's/^.*:([0-9]+:[0-9]+:participant;).*:/server.1=127.83.79.83:\1127.83.79.83:/' >"$replay/zoo.cfg.dynamic" &&
		echo 1 >"$replay/myid" && zk_java_user "$java" "$classes" $jvm && quorate_give "$replay" || return
	# A super user of the replay alone: whom the members know may be written down where only they can use it.
	# With SELinux, systemd may read its variables in /var/lib, but not beside data in /data or /srv.
	zk_who=$(zk_new_super) && mkdir -p -- "$zk_secrets" && zk_super_env "$zk_secrets" "$zk_who" &&
		printf 'digest %s\n' "$zk_who" | quorate_replace "$zk_secrets/super" 600 || return
	set -- --replay --memory="$zk_kib" --room="$zk_kib" --property=SuccessExitStatus=143 --property=EnvironmentFile="$zk_secrets/java.env"
	# The replay knows no other server and has its own loopback address, so it can do without a private network.
	quorate_can_confine || set -- "$@" --property=PrivateNetwork=no
	# shellcheck disable=SC2086
	quorate_runner_start "quorate-replay-${unit%.service}" "$quorate_next/replay" "/run/quorate-replay-${unit%.service}.log" "$@" \
		$quorate_become "$java" $zk_flags -Dzookeeper.sessionRequireClientSASLAuth=false -Dzookeeper.enforce.auth.enabled=false \
		-Dzookeeper.snapshot.compression.method= -cp "$classes" org.apache.zookeeper.server.quorum.QuorumPeerMain /proc/self/cwd/zoo.cfg || return
	zk_with "$service" "${zk_at##*:}" "$java" "$classes" "$zk_secrets/super" && zk_host=127.83.79.83 || return
	quorate_runner_wait zk_replay_record && return
	[ $? = 1 ] && zk_had_resources "$zk_flags" || return 1
	quorate_runner_last_lines 8 >&2
	zk_explain_large_record
	quorate_fail "ZooKeeper cannot replay its data"
}

# As zk_record, in the network of the replay.
zk_replay_record() {
	zk_text=$(quorate_runner_inside zk_print_record)
}
zk_print_record() {
	zk_record && printf '%s\n' "$zk_text"
}

# UNIT: what was replayed is on disk when the process is gone.
zk_replay_stop() {
	quorate_runner_stop "quorate-replay-${1%.service}"
}

# UNIT DIR CONFIG: the list with which an ensemble begins again comes with its data, and is in force from its first start on.
zk_start() {
	zk_native "$1" && zk_begin "$@" && zk_keeps_log && zk_usual_stop "$1" && quorate_start_own "$1"
}
zk_begin() (
	unit=$1 begin=$2/quorate-begin config=$3
	[ -e "$begin" ] || exit 0
	zk_move_logs "$1" "$2" && quorate_open "$begin" && exec <&8 && read -r version && read -r server || exit
	# The server's user can write this file, and its words become parts of paths and of sed scripts.
	case $version in '' | *[!0-9a-f]*) quorate_fail "$begin is damaged: delete it"; exit ;; esac
	set --
	while IFS= read -r pair; do
		case ${pair%%=*} in '' | *[!A-Za-z0-9._-]*) quorate_fail "$begin is damaged: delete it"; exit ;; esac
		set -- "$@" "$pair"
	done
	if zk_is_static "$@"; then
		mkdir -p -- "${config%/*}" && quorate_set_keys "$config" "$@" &&
			zk_servers "$config" "$server" "$(zk_number "${begin%/*}/myid")" && rm -f -- "$begin" && quorate_sync "${begin%/*}"
		exit
	fi
	zk_owned "$unit" "${config%/*}" || exit
	# A list that is as new is that one, or has followed it: the last time was cut off behind its last move but one.
	if [ "$(zk_list_version "$config")" -lt "$((0x$version))" ]; then
		zk_drop_lists "$config"
		printf '%s\n' "$server" | quorate_replace "$config.dynamic.$version" 644 || exit
		zk_without_list "$config" && zk_set_keys "$config" "$@" "dynamicConfigFile=$config.dynamic.$version" &&
			zk_give "${config%/*}" "${config##*/}.dynamic.$version" || exit
	fi
	rm -f -- "$begin" && quorate_sync "${begin%/*}"
)

# UNIT DIR: logs came with the data, and the server looks for them in a directory of their own.
zk_move_logs() {
	[ -n "${quorate_log_dir-}" ] || return 0
	quorate_data_dir "$1" "$quorate_log_dir" && read -r zk_ensemble <"$2/quorate-ensemble" && read -r zk_myid <"$2/myid" &&
		zk_log_is "$quorate_log_dir" "$zk_ensemble" "$zk_myid" || return
	(
		quorate_open "$2/version-2" && quorate_enter "$quorate_log_dir/version-2" || exit
		for one in /proc/self/fd/8/log.*; do
			[ -e "$one" ] || exit 0
			why=$(cp -pP --remove-destination -- "$one" ./ 2>&1) || { quorate_fail "cannot copy the log: ${why##*: }"; exit; }
		done
		chown -h --reference=.. -- ./* && sync -f . && rm -f /proc/self/fd/8/log.*
	)
}
