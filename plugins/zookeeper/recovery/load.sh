# Lets ZooKeeper load a copy of the data before a recovery stops anything; see load.ts.

# JAVA CLASSPATH JVM DAMAGE CONFIG AUTH [BACKUP]: prints the last zxid that ZooKeeper finds in the node's data, or in a backup.
zk_load() {
	# The file AUTH must hold a scheme and credentials, such as `digest super:PASSWORD`.
	[ -z "$6" ] || quorate_read "$6" 2>/dev/null | grep -q '. .' ||
		{ quorate_fail "cannot read $6, the credentials for changing members: copy that file from a member"; return; }
	zk_can_run "$1" "$2" && zk_with_fallback zk_load_once "$@"
}

# The same arguments: one try of zk_with_fallback.
# Reads: dir (from the caller); quorate_test_log (from quorate_test_folder); zk_login_flags (from zk_server_login).
# Reads: zk_refusal (from zk_answers_client).
zk_load_once() {
	# The private folder of the test is open as file descriptor 6. Fill it from BACKUP ($7), or else from the node's data.
	zk_copy=/proc/self/fd/6/data
	if [ $# -gt 6 ]; then
		quorate_test_folder && zk_unpack_backup "$7" "$zk_copy" || return
	else
		zk_next_snapshot "$dir" && quorate_test_copy zk_data_files 65536 && zk_cut_at_gap "$zk_copy" || return
	fi
	echo 1 >"$zk_copy/myid" && zk_server_login "$3" && zk_client_settings "$5" || return
	zk_test_start zk_answers_client "$1" "$2" "$3 $zk_login_flags" "$4" "$5" || {
		zk_outcome=$?
		# After 2, as from a lack of memory or disk space, an older snapshot would not help.
		[ "$zk_outcome" != 2 ] || return 1
		zk_explain_large_record
		# "NOP" means that ZooKeeper has no logging library, and cannot say why it exits. Return 4 to try an older snapshot.
		! grep -qs NOP -- "$quorate_test_log" || return 4
		return "$zk_outcome"
	}
	[ -z "$zk_refusal" ] || { quorate_fail "ZooKeeper has loaded a copy of the data, but Quorate cannot read from it: $zk_refusal"; return; }
	# A new leader writes a snapshot, and names it after the last transaction that it has loaded (ZooKeeperServer.loadData).
	quorate_reclaim "$zk_copy" && cd -- "$zk_copy/version-2" && zk_last=$(zk_zxid "$(zk_newest snapshot | head -n 1)") || return
	# After the fence, each further start writes a snapshot beside the last one. Only now is its size known.
	zk_drop_superseded "$zk_copy" && quorate_runner_room "$zk_copy" "$(zk_snapshot_kib "$zk_copy")" || return
	printf 'ZooKeeper serves the copy at zxid 0x%x\n' "$zk_last"
}

# JVM: sets zk_login_flags. The file with the server's users may be named only by its unit or its start script. A wrong password is
# rejected also where no login is required.
# Reads: dir, unit (from the caller).
zk_server_login() {
	zk_login_flags='-Dzookeeper.sessionRequireClientSASLAuth=false -Dzookeeper.enforce.auth.enabled=false'
	zk_by_login || return 0
	# Find the flag that names the file of users (JAAS): in JVM, in the running process, or in the unit, in this order.
	zk_users=$({
		printf '%s\n' "$1"
		quorate_java_process_words "$unit" "$dir" | tac
		start_awk "$(start_properties 5 "$unit")" 'BEGIN { print substitute(start); printVariables() }'
	} 2>/dev/null | grep -oE -e "-Djava\.security\.auth\.login\.config=/[^ \"';]+" | head -n 1)
	[ -z "$zk_users" ] || { zk_login_flags="$zk_login_flags -Dzookeeper.fips-mode=false $zk_users" && return; }
	quorate_warn "the login was not tested, because neither options.jvm nor $unit names the server's JAAS file"
	zk_by_login() { false; }
}

# CONFIG: gives the copy the settings that decide which clients are admitted, and sets zk_port.
# Reads: zk_copy (from zk_load_once).
zk_client_settings() {
	zk_port=2181 zk_keys=fips-mode
	! zk_by_login || zk_keys="$zk_keys|authProvider\\."
	if zk_by_tls && grep -qs '^[[:blank:]]*ssl\.trustStore\.location' -- "$1"; then
		zk_port=2281 zk_keys="$zk_keys|ssl\\."
	elif zk_by_tls; then
		quorate_warn "TLS for clients was not tested, because $1 does not configure it yet"
		zk_replaying=yes
		return 0
	fi
	{
		[ ! -e "$1" ] || quorate_read "$1" | grep -E "^[[:blank:]]*($zk_keys)"
		# The certificate does not name the loopback address.
		[ "$zk_port" = 2181 ] || printf '%s\n' secureClientPort=2281 ssl.hostnameVerification=false ssl.clientHostnameVerification=false \
			serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory
	} >"$zk_copy/zoo.cfg"
}

# PID: succeeds when the copy serves. Sets zk_refusal if it does not answer the session of a node check.
# Reads: zk_port (from zk_client_settings).
zk_answers_client() {
	quorate_listens "$1" '' 2888 && (zk_replaying=yes && quorate_runner_inside zk_word 127.0.0.1 2181 srvr) | grep -q '^Mode: leader' || return
	for _ in 1 2 3 4 5; do
		# The second answer has the number of its request, a zxid, and no error.
		zk_refusal=$({
			quorate_runner_inside zk_session 127.0.0.1 "$zk_port" | od -An -v -tx1 | tr -d '\n' | grep -qE ' 00 00 00 02( ..){8}( 00){4}'
		} 2>&1) && zk_refusal='' && return
		sleep 1
	done
	zk_refusal=${zk_refusal:-it gave no answer to a read}
}
