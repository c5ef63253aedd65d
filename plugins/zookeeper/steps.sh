# Queries a server and changes the members of a dynamic ensemble through it, tests its TLS files, and takes backups.

# Prints the credentials for ZooKeeper's shell. JLine 3, which Apache's releases have since 3.8.6 and 3.9.5, removes one level of
# backslashes.
# Reads: zk_auth (from zk_replay); zk_classes (from zk_near).
zk_credentials() {
	if zk_find_jar "$zk_classes" 'jline-3*.jar' >/dev/null; then quorate_read "$zk_auth" | sed 's/\\/&&/g'; else quorate_read "$zk_auth"; fi
}

# JAVA CLASSPATH [WORD…]: chooses the user that runs Java. The class path usually begins with the folder of zoo.cfg, which the server
# writes. The words are flags or files from which Java loads more.
# Reads: quorate_tool (from quorate_find_tool).
zk_java_user() {
	if quorate_unit_user || [ $? = 2 ]; then return 0; fi
	quorate_find_tool "$1"
	zk_runtime=$(readlink -m -- "$quorate_tool") zk_places=$2:
	shift 2
	# Replace the arguments by the paths from which Java loads code: first those in the words, then those in the class path.
	for zk_loaded; do
		shift
		case $zk_loaded in /*) ;; -javaagent:/* | -agentpath:/* | -Xbootclasspath*:/*) zk_loaded=${zk_loaded#*:} ;; *) continue ;; esac
		set -- "$@" "${zk_loaded%%=*}"
	done
	while [ -n "$zk_places" ]; do
		zk_loaded=${zk_places%%:*} zk_places=${zk_places#*:}
		case $zk_loaded in /*) set -- "$@" "${zk_loaded%/\*}" ;; esac
	done
	quorate_user_for "$quorate_tool" "${zk_runtime%/*/*}/lib" "$@"
}

# UNIT FILE…: fails unless the running server has Netty, which TLS needs (`X509Util`), and can read these key files. Otherwise it
# would silently drop out of all elections.
zk_can_tls() {
	zk_pid=$(sv_value "$1" MainPID) zk_unit=$1
	shift
	[ "${zk_pid:-0}" -gt 0 ] && [ -d "/proc/$zk_pid" ] || return 0
	for zk_file; do
		zk_reads "$zk_pid" "$zk_file" ||
			{ quorate_fail "the user $(stat -c %U "/proc/$zk_pid") cannot read $zk_file, which ZooKeeper needs for TLS: correct that, and apply again"; return; }
	done
	zk_path=$(quorate_class_path "$zk_pid")
	# The main process may be a start script, whose CLASSPATH is not complete yet.
	if quorate_is_shell "$zk_pid" && ! quorate_process_mentions "$zk_pid" org.apache.zookeeper.server.; then return 0; fi
	[ -z "$zk_path" ] || zk_has_netty "$zk_path" "$zk_unit"
}

# PID FILE: the process can read the file, now or after a restart. Also succeeds if that cannot be tested.
# shellcheck disable=SC2016,SC2086 # The flags are words, and the inner shell expands $0.
zk_reads() (
	case $2 in /*) ;; *) exit 0 ;; esac
	[ -e "/proc/$1/root$2" ] || exit 1
	[ -e "$2" ] || exit 0
	# Test with the user and the groups that the process has now, and then with the groups that a restart would give it.
	groups=$(sed -n 's/^Groups:[[:space:]]*//p' "/proc/$1/status" | tr -s '[:space:]' , | sed 's/,$//')
	rights="--reuid $(stat -c %u "/proc/$1") --regid $(stat -c %g "/proc/$1")"
	if [ -n "$groups" ]; then rights="$rights --groups $groups"; else rights="$rights --clear-groups"; fi
	! setpriv $rights true 2>/dev/null || setpriv $rights sh -c 'test -r "$0"' "$2" ||
		runuser -u "$(stat -c %U "/proc/$1")" -- sh -c 'test -r "$0"' "$2" 2>/dev/null
)

# CLASSPATH WHERE: Netty is there.
zk_has_netty() {
	zk_find_jar "$1" 'netty-handler*.jar' >/dev/null ||
		quorate_fail "the class path in $2 has no netty-handler*.jar, which ZooKeeper needs for TLS: add Netty there (if ZooKeeper runs, restart it with \`quorate restart\`), and apply again"
}

# ---- the ensemble, through this node's own server ----------------------------------------------------------------

# SERVICE PORT JAVA CLASSPATH [AUTH]: sets the variables with which the functions below reach this node's server. The credentials
# are optional, because a static ensemble may let anyone write /quorate.
zk_near() {
	zk_here=localhost
	! zk_is_bound || zk_here=$(zk_listener "$2")
	zk_service=$1 zk_host=$zk_here zk_port=$2 zk_java=$3 zk_classes=$4 zk_auth=${5:-/var/lib/quorate/$1/super}
}

# The same for a step that needs the super user. A SASL login may be that user.
# Reads: zk_auth (from zk_near).
zk_with() {
	zk_near "$@"
	[ -r "$zk_auth" ] || zk_by_login || quorate_fail "cannot read $zk_auth, the credentials for changing members: put SCHEME CREDENTIALS of the servers' super user into a file on each host, and set options.auth to its path"
}

# ZooKeeper's shell takes commands, and the credentials, on its standard input; its exit code says nothing.
# Reads: quorate_become (from quorate_user_for or quorate_unit_user); quorate_lent (from quorate_lend); zk_auth (from zk_replay).
# Reads: zk_classes, zk_java, zk_port (from zk_near); zk_host (from zk_replay_start); zk_jaas (from the caller).
# shellcheck disable=SC2046,SC2086 # The flags and quorate_become are lists of words.
zk_cli() (
	exec 2>&1
	# The arguments collect Java's flags for the login and for TLS.
	set --
	case $zk_host in
	# The client picks one address of a name at random. A server with java.net.preferIPv4Stack does not listen on ::1.
	localhost) zk_address=127.0.0.1 ;;
	*:*) zk_address=[$zk_host] ;;
	*) zk_address=$zk_host ;;
	esac
	if zk_by_login; then
		zk_java_user "$zk_java" "$zk_classes" "$zk_jaas"
		quorate_lend 5 "$zk_jaas" || exit
		# From 3.9.4 on Java logs in with a password only outside of FIPS mode (ZOOKEEPER-4889).
		set -- "-Djava.security.auth.login.config=$quorate_lent" -Dzookeeper.fips-mode=false
	else
		zk_java_user "$zk_java" "$zk_classes"
	fi
	if zk_by_tls; then
		zk_credentials_for_tls || exit
		zk_lend_stores || exit
		set -- $(zk_tls_flags) "$@"
	fi
	if [ -n "$quorate_become" ]; then cd / || exit; fi
	{
		if [ -r "$zk_auth" ]; then printf 'addauth %s\n' "$(zk_credentials)"; fi
		cat
		printf 'quit\n'
	} | zk_with_trusted timeout -k 1 40 \
		$quorate_become "$zk_java" -Xmx64m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Dorg.slf4j.simpleLogger.defaultLogLevel=off "$@" \
		-cp "$zk_classes" org.apache.zookeeper.ZooKeeperMain -timeout 10000 -server "$zk_address:$zk_port"
)

# Prints Java's flags for a TLS client. The server is on this node, so the name in its certificate is not verified.
# Reads: zk_ca, zk_key (from zk_credentials_for_tls).
zk_tls_flags() {
	zk_by_tls && { [ -n "${zk_ca-}" ] || zk_credentials_for_tls; } || return 0
	printf -- '-Dzookeeper.%s ' client.secure=true clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty ssl.hostnameVerification=false \
		${zk_key:+"ssl.keyStore.location=$zk_key" ssl.keyStore.type=PEM} "ssl.trustStore.location=$zk_ca" ssl.trustStore.type=PEM
}

# The lines of the configuration in a session's bytes.
zk_lines() {
	tr -c '[:print:]\n' '\n' | grep -oE '(server|group|weight)\.[0-9]+=[^ ]+|version=[0-9a-f]+'
}

# Reads the member list and /quorate into zk_text. Opening the session is a write, so it needs a quorum.
# Reads: zk_host (from zk_replay_start); zk_port (from zk_near).
zk_record() {
	zk_text=$(zk_session "$zk_host" "$zk_port" 2>/dev/null | tr -c '[:print:]\n' '\n')
	case $zk_text in *version=*) ;; *[0-9]' server.'*) zk_config_is_empty ;; *) return 1 ;; esac
}

# A leader that has loaded the snapshot of a standalone server has an empty /zookeeper/config (3.8.0). A static ensemble needs only
# /quorate. The answer has its length, the number of the request, a zxid, no error, and no data.
# Reads: zk_host (from zk_replay_start); zk_port (from zk_near).
zk_config_is_empty() {
	zk_session "$zk_host" "$zk_port" 2>/dev/null | od -An -v -tx1 | tr -d ' \n' | grep -qE '0000005800000002.{16}0{16}'
}

# The record that was read, without /quorate: that still has a list of servers where the ensemble was static once.
# Reads: zk_text (from zk_record).
zk_config_text() {
	printf '%s\n' "$zk_text" | grep -vE '[0-9A-Za-z] [0-9]+ server\.'
}

# ID: prints the server's role in the current list: participant, observer, or nothing. A change may succeed although its reply is
# lost (S13).
zk_role() {
	zk_await_record || return
	zk_config_text | sed -n "s/.*server\\.$1=[^;]*:\\([a-z]*\\).*/\\1/p"
}

# The same through a follower, if this node's server has become a leader that takes no clients. Only this read goes there, so the
# super user's credentials stay on the node.
# Reads: zk_port (from zk_near).
zk_record_at_follower() {
	zk_own_host=$zk_host
	zk_host=$(zk_find_follower "$zk_port" "$(zk_own_quorum_port)") && zk_record
	zk_was_read=$? zk_host=$zk_own_host
	return "$zk_was_read"
}

# Reads the member list and /quorate into zk_text. The read is retried, because a change of the members can cause an election.
zk_await_record() {
	zk_tries=0
	until zk_record || zk_record_at_follower; do
		zk_tries=$((zk_tries + 1))
		if [ "$zk_tries" -ge 60 ]; then
			quorate_fail "the record cannot be read back"
			return
		fi
		sleep 0.25
	done
}

# [NAME]: prints the highest id that was ever assigned, from /quorate in zk_text. The protocol's bytes around it may look like
# text, so only the ensemble's NAME identifies it reliably.
# Reads: zk_text (from zk_replay_record or zk_record).
zk_given_id() {
	printf '%s\n' "$zk_text" | sed -nE "s/^.*${1:-[0-9A-Za-z]} ([0-9]{1,3})( server\\..*)? *\$/\\1/p" | head -n 1
}

# Fails with the output of ZooKeeper's shell in zk_said, and explains a denied permission.
# Reads: zk_auth (from zk_replay); zk_jaas, zk_said (from the caller).
zk_complain() {
	zk_why=$(printf '%s\n' "$zk_said" | grep -vE '^($|Connecting to|Welcome|JLine|SLF4J|WATCHER|WatchedEvent)' | tail -n 4)
	printf '%s\n' "${zk_why:-"ZooKeeper's own client gives no reason: perhaps it did not reach the server within 10 seconds"}" >&2
	case $zk_said in
	*'Insufficient permission'* | *NoAuth*)
		if [ ! -r "$zk_auth" ] && zk_by_login; then
			quorate_fail "the user that $zk_jaas names may not do that: set superUser to that name in zoo.cfg of every server, and run \`quorate restart\`; or name a file with a super user: options.auth"
			return
		fi
		quorate_fail "the server here refuses the credentials in $zk_auth: they have to be those of its super user (superDigest, which it reads when it starts), or of the user who created /quorate"
		;;
	esac
	return 1
}

# ENSEMBLE HIGHEST [ACL]: gives the ensemble its name, once.
# Reads: zk_text (from zk_record).
zk_name() {
	naming_ensemble=$1 naming_highest_id=$2 naming_acl=${3:-world:anyone:r}
	zk_said=$(printf 'create /quorate "%s %s" %s\n' "$naming_ensemble" "$naming_highest_id" "$naming_acl" | zk_cli)
	zk_await_record || return
	case $zk_text in *"$naming_ensemble "*) return 0 ;; esac
	zk_complain
}

# ENSEMBLE HIGHEST ACL: the same for an adopted ensemble, which another manager may have named meanwhile.
# Reads: zk_text (from zk_record).
zk_adopt() {
	adopt_ensemble=$1 adopt_highest_id=$2 adopt_acl=$3
	if ! zk_record; then
		quorate_fail "the server here serves no read"
		return
	fi
	case $zk_text in *"$adopt_ensemble "*) return 0 ;; esac
	if ! zk_name "$adopt_ensemble" "$adopt_highest_id" "$adopt_acl"; then
		quorate_fail "/quorate could not be created, or somebody else has just created it: the next run uses what it says"
	fi
}

# VERSION ID SPEC: prints the command that adds this server. `reconfig -add` rejects a server without a plain client port ("3
# ports"), so with TLS the whole list is replaced. That list is at least as new as VERSION.
zk_add() {
	if zk_by_tls; then
		zk_record || return
		printf 'reconfig -v %s -members ' "$1"
		{ zk_config_text | zk_lines | grep '^server' | grep -v "^server\.$2="; echo "server.$2=$3"; } | paste -sd , -
	else
		printf 'reconfig -v %s -add server.%s=%s\n' "$1" "$2" "$3"
	fi
}

# ENSEMBLE ID SPEC VERSION: registers an observer. Its id is first recorded in /quorate with a conditional write, so that a
# delayed manager cannot lower the highest id.
# Reads: zk_host, zk_port (from the caller); zk_text (from zk_record).
zk_register() {
	register_ensemble=$1 register_id=$2 register_spec=$3 register_list_version=$4
	zk_await_record || return
	# The version is read before the content, so the write fails if that content is outdated.
	if ! register_znode_version=$(zk_version "$zk_host" "$zk_port") || ! zk_record; then
		quorate_fail "/quorate cannot be read"
		return
	fi
	register_highest_id=$(zk_given_id "$register_ensemble")
	if ! [ "${register_highest_id:-0}" -le "$register_id" ]; then
		quorate_fail "id $register_id is no longer free: $register_highest_id has been used since then"
		return
	fi

	zk_said=$({
		printf 'set -v %s /quorate "%s %s"\n' "$register_znode_version" "$register_ensemble" "$register_id"
		zk_add "$register_list_version" "$register_id" "$register_spec"
	} | zk_cli)

	# Read both writes back.
	if [ "$(zk_role "$register_id")" != observer ]; then
		zk_complain
		return
	fi
	zk_record
	case $zk_text in *"$register_ensemble $register_id"*) return 0 ;; esac
	zk_complain
}

# ID SPEC VERSION: makes an observer a voter. The leader requires a majority of the new voters among its followers, and observers
# do not count. That fails when one voter becomes two. The observer is then removed first: a server that is in no list connects as
# a follower without a vote, which counts.
# Reads: zk_text (from zk_record).
zk_promote() {
	promote_id=$1 promote_spec=$2 promote_version=$3
	zk_said=$(zk_add "$promote_version" "$promote_id" "$promote_spec" | zk_cli)
	case $zk_said in
	*"No quorum of new config"*)
		zk_said=$(printf 'reconfig -v %s -remove %s\n' "$promote_version" "$promote_id" | zk_cli)
		case $zk_said in
		*"Committed new configuration"*version=*) ;;
		*"is not valid"*)
			# The list has changed since the plan was made.
			zk_complain
			return
			;;
		*)
			# The reply was lost. If the observer is gone, the current list stands in for the reply.
			if [ -n "$(zk_role "$promote_id")" ] || ! zk_record; then
				zk_complain
				return
			fi
			zk_said=$zk_text
			;;
		esac
		# The version must be that of this removal, because another manager may remove the observer on purpose.
		promote_version=${zk_said##*version=}
		promote_version=${promote_version%%[!0-9a-f]*}
		for _ in 1 2 3 4 5 6 7 8; do
			zk_said=$(zk_add "$promote_version" "$promote_id" "$promote_spec" | zk_cli)
			if [ "$(zk_role "$promote_id")" = participant ]; then return 0; fi
			case $zk_said in *"is not valid"*) break ;; esac
			sleep 0.5
		done
		;;
	esac
	if [ "$(zk_role "$promote_id")" != participant ]; then zk_complain; fi
}

# ENSEMBLE ID: records the id of a server that an operator has added. After its removal, only /quorate prevents the reuse of the
# id while its data still exists.
# Reads: zk_host, zk_port (from the caller).
zk_keep_id() {
	keep_ensemble=$1 keep_id=$2
	zk_await_record || return
	if zk_is_id_recorded "$keep_ensemble" "$keep_id"; then return 0; fi
	# The content is read again after its version, so the write cannot lower an id that another manager has just recorded.
	if ! keep_znode_version=$(zk_version "$zk_host" "$zk_port") || ! zk_record; then
		quorate_fail "/quorate cannot be read"
		return
	fi
	if zk_is_id_recorded "$keep_ensemble" "$keep_id"; then return 0; fi

	zk_said=$(printf 'set -v %s /quorate "%s %s"\n' "$keep_znode_version" "$keep_ensemble" "$keep_id" | zk_cli)
	zk_await_record || return
	zk_is_id_recorded "$keep_ensemble" "$keep_id" || zk_complain
}

# ENSEMBLE ID: succeeds if /quorate, as it was last read, has this id or a higher one.
zk_is_id_recorded() {
	zk_highest=$(zk_given_id "$1")
	[ "${zk_highest:-0}" -ge "$2" ]
}

# ENSEMBLE ID VERSION: removes a server, and reads the list back in a new session. That is a write among the remaining members,
# which must succeed before the removed server is stopped.
zk_remove() {
	remove_ensemble=$1 remove_id=$2 remove_version=$3
	zk_keep_id "$remove_ensemble" "$remove_id" || return
	zk_said=$(printf 'reconfig -v %s -remove %s\n' "$remove_version" "$remove_id" | zk_cli)
	if remove_role=$(zk_role "$remove_id") && [ -z "$remove_role" ]; then return 0; fi
	zk_complain
}

# DIR FILE: packs the two newest snapshots, the logs since, and a description of the ensemble. A running server never reads its newest
# snapshot, which may therefore be damaged; ZooKeeper then loads the one before it.
# Reads: quorate_log_dir (from src/node/shell.ts); zk_host, zk_port (from the caller); zk_text (from zk_record).
# shellcheck disable=SC2046 # ZooKeeper's file names have no spaces.
zk_backup() (
	data_dir=$1 archive=$2
	folder=${archive%/*}
	if ! zk_record; then
		quorate_fail "the server here serves no read"
		exit
	fi
	umask 077
	mkdir -p -- "$folder" || exit
	cd -- "$data_dir" || exit
	{
		zk_word "$zk_host" "$zk_port" srvr | sed -n 's/^Zookeeper version: \([0-9.]*\).*/zookeeper=\1/p'
		printf '%s\n' "$zk_text" | zk_lines
	} >"$folder/quorate-snapshot" || exit

	quorate_check_links "$data_dir/version-2" || exit
	quorate_check_links "${quorate_log_dir:-$data_dir}/version-2" || exit
	needed=$(zk_needed .) || exit
	log_dir=$(zk_logs_of "$PWD") || exit
	# Add the files for a start from the snapshot before the newest, if there is one.
	older=$(zk_needed . 1) || exit
	case $older in */snapshot.*) needed=$(printf '%s\n' "$needed" "$older" | sort -u) ;; esac

	# The default format depends on how tar was built.
	tar --format=gnu -czSf "$archive" -C "$folder" quorate-snapshot \
		-C "$PWD" $(printf '%s\n' "$needed" | grep /snapshot) myid \
		-C "$log_dir" $(printf '%s\n' "$needed" | grep /log) 2>/dev/null
	tar_status=$?
	rm -f -- "$folder/quorate-snapshot"
	# tar exits with 1 if a log grew meanwhile, which is harmless.
	if [ "$tar_status" -gt 1 ]; then quorate_fail "cannot write $archive"; fi
)

# FILE: prints the transaction id in the name of a log or a snapshot, in decimal: log.2a gives 42.
zk_zxid() {
	case $1 in *.gz | *.snappy) set -- "${1%.*}" ;; esac
	case ${1##*.} in *[!0-9a-f]* | '') return 1 ;; esac
	printf '%d\n' "0x${1##*.}"
}
