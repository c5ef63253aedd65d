# Prepares and configures a server, changes the members of a dynamic ensemble, and takes backups.

# UNIT USER CONTENT: writes the unit, and creates its user.
zk_unit() {
	systemd_write_unit "$1" "$2" "$3" /var/lib/zookeeper
}

# UNIT: enables the unit before its file is written. In the other order, a crash in between would leave a unit that an operator
# seems to have disabled.
zk_wanted() {
	zk_wants=/etc/systemd/system/multi-user.target.wants
	mkdir -p -- "$zk_wants" && ln -sfn -- "$(systemd_unit_folder)/$1" "$zk_wants/$1" && quorate_sync "$zk_wants/"
}

# SERVICE UNIT DIR CONFIG JAVA CLASSPATH MEMBERSHIP [AUTH]: prepares the node, so that a failure comes before any change of the
# ensemble.
zk_stage() {
	zk_native "$2" && zk_can_run "$5" "$6" || return
	[ ! -d "$3/version-2" ] || { quorate_clear_remains "$3" zk_disk_id "$2" java 'version-2/*' && zk_version_2 "$3"; } || return
	# The next start reads zoo.cfg.
	zk_super "$1" ${8:+"$8"} && quorate_stage "$1" "$2" "$3" && quorate_unmark "$1" restart || return
	[ "$7" != dynamic ] || zk_owned "$2" "${4%/*}"
}

# JAVA CLASSPATH: both are installed.
zk_can_run() {
	command -v "$1" >/dev/null || { quorate_fail "there is no $1 here: install a Java runtime, 9 or later (17 for ZooKeeper 3.10)"; return 1; }
	zk_has_server "$2" || quorate_fail "ZooKeeper is not in the class path $2: install it"
}

# UNIT: fails if systemd has generated it from an init script, as for Debian's zookeeperd. Such a unit stays active after Java has
# exited, so a start would do nothing. It also has its own zoo.cfg and variables.
zk_native() {
	zk_script=$(sv_value "$1" SourcePath) || { quorate_fail "systemd does not say where $1 comes from"; return; }
	case $zk_script in
	*/init.d/*) quorate_fail "systemd generated $1 from the init script $zk_script, and such a unit does not show whether ZooKeeper runs: set options.initScript to true; or stop and disable it (systemctl disable --now $1), and set options.unit to another name, for which Quorate writes a unit; or write a unit of this name in /etc/systemd/system that starts Java itself" ;;
	esac
}

# CLASSPATH: it has a jar of ZooKeeper.
zk_has_server() {
	zk_find_jar "$1" 'zookeeper*.jar' >/dev/null
}

# Prints the credentials for ZooKeeper's shell. JLine 3, which Apache's releases have since 3.8.6 and 3.9.5, removes one level of
# backslashes.
# Reads: zk_auth (from zk_replay); zk_classes (from zk_near).
zk_credentials() {
	if zk_find_jar "$zk_classes" 'jline-3*.jar' >/dev/null; then quorate_read "$zk_auth" | sed 's/\\/&&/g'; else quorate_read "$zk_auth"; fi
}

# UNIT DIR: creates the folder in which the server writes its lists. An existing folder keeps its owner, because it may be /etc.
zk_owned() {
	zk_user=$(sv_value "$1" User)
	zk_user=${zk_user:-root}
	if [ -d "$2" ]; then
		zk_may_write "$zk_user" "$2" || quorate_fail "$2 does not belong to $zk_user, and ZooKeeper has to write there: set options.config to a file in a folder of its own, or change the owner"
		return
	fi
	zk_group=$(id -gn "$zk_user") && quorate_make_dir "$2" 755 "$zk_user:$zk_group"
}

# DIR NAME…: gives these files to the owner of their directory.
zk_give() (
	quorate_enter "$1/" && shift && chown -h --reference=. -- "$@"
)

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

# SERVICE [AUTH]: configures the super user of this node's server: the one in AUTH, or else a new one. Only root can read its
# password. The unit gets the hash from a file, because every user can read a command line.
zk_super() (
	dir=/var/lib/quorate/$1
	if [ -n "$2" ]; then
		quorate_open "$2" 2>/dev/null && { read -r scheme credentials || [ -n "$credentials" ]; } <&8 || { quorate_fail "cannot read $2, the credentials for changing members: copy that file from a member"; exit; }
		# The operator configures any other scheme in the unit.
		[ "$scheme" = digest ] || exit 0
	else
		[ ! -e "$dir/super" ] || [ ! -e "$dir/java.env" ] || exit 0
		credentials=$(zk_new_super)
	fi
	umask 022
	mkdir -p -- "$dir" && zk_super_env "$dir" "$credentials" || exit
	umask 077
	[ -n "$2" ] || printf 'digest %s\n' "$credentials" | quorate_replace "$dir/super" 600
)

# Prints `super:PASSWORD` with a random password.
zk_new_super() {
	printf 'super:%s' "$(od -An -N 24 -tx1 /dev/urandom | tr -d ' \n')"
}

# USER:PASSWORD: its digest as hexadecimal digits, by the algorithm that the servers use.
# Reads: zk_algorithm (from plugins/zookeeper/configure_steps.ts).
zk_digest() {
	case ${zk_algorithm:-SHA1} in
	SHA1) printf %s "$1" | sha1sum ;;
	SHA-224 | SHA-256 | SHA-384 | SHA-512) printf %s "$1" | "sha${zk_algorithm#SHA-}sum" ;;
	*) printf %s "$1" | openssl dgst -r "-$(printf %s "$zk_algorithm" | tr '[:upper:]' '[:lower:]')" ;;
	esac | cut -d ' ' -f 1 | grep . || quorate_fail "cannot make a digest by $zk_algorithm: install openssl"
}

# DIR USER:PASSWORD: writes the super user's digest to DIR/java.env.
zk_super_env() (
	umask 077
	# The hash is base64 of the bytes that sha1sum prints in hexadecimal.
	hash=$(zk_digest "$2") || exit
	printf 'JDK_JAVA_OPTIONS=-Dzookeeper.DigestAuthenticationProvider.superDigest=%s:%s\n' \
		"${2%%:*}" "$(zk_bytes "$hash" | base64 -w 0)" | quorate_replace "$1/java.env" 600
)

# SERVICE UNIT DIR CONFIG MYID ENSEMBLE SERVERS KEY=VALUE…: what a server needs for its first start. SERVERS are the lines
# of the list, with blanks between. Where servers have a wildcard in their own lines, zk_wildcard is that address, and
# zk_versioned the version of the list: with an older version the server would take over another server's list and wildcard.
# Reads: zk_versioned, zk_wildcard (from plugins/zookeeper/configure_steps.ts).
# shellcheck disable=SC2086 # Each server is a word.
zk_configure() (
	unit=$2 dir=$3 config=$4 myid=$5 ensemble=$6 servers=$7
	shift 7
	case $myid in '' | *[!0-9]*) quorate_fail "no id was given to this server"; exit ;; esac
	# The leader's list may lack this server's client port, so copy the port from its own line into zoo.cfg.
	zk_client=$(printf '%s\n' $servers | sed -n "s/^server\.$myid=.*;.*:/clientPort=/p")
	zk_owned "$unit" "${config%/*}" && zk_without_list "$config" || exit
	zk_drop_lists "$config"
	# The list goes first: a zoo.cfg that names dataDir counts as complete.
	list=$config.dynamic${zk_versioned:+.$zk_versioned}
	zk_with_wildcard "$myid" "${zk_wildcard-}" $servers | quorate_write "$list" 644 &&
		zk_give "${config%/*}" "${list##*/}" &&
		zk_set_keys "$config" "$@" ${zk_client:+"$zk_client"} "dynamicConfigFile=$list" &&
		zk_is "$dir" "$myid" "$ensemble"
)

# CONFIG: deletes the servers and the client port from zoo.cfg. ZooKeeper does not start if they conflict with its dynamic file. A
# running server deletes them itself, but a new host may have a prepared zoo.cfg.
zk_without_list() {
	zk_listed='^[[:blank:]]*((server|group|weight)\.|clientPort(Address)?[[:blank:]=:])'
	! grep -qsE "$zk_listed" -- "$1" || quorate_edit "$1" sed -E "/$zk_listed/d"
}

# CONFIG KEY=VALUE…: sets keys. An existing file keeps its owner and mode, and a new one gets the owner of its folder.
zk_set_keys() {
	[ ! -e "$1" ] || { zk_respell "$@" && quorate_set_keys "$@"; return; }
	quorate_set_keys "$@" && zk_give "${1%/*}" "${1##*/}"
}

# CONFIG KEY=VALUE…: writes these keys as `KEY=` wherever they stand as `KEY = `, `KEY: ` or `KEY `. Of two lines with one key
# Java takes the last, however it is written.
zk_respell() {
	zk_file=$1 zk_script=''
	shift
	for zk_pair; do
		zk_script="$zk_script;s/^[[:blank:]]*${zk_pair%%=*}([[:blank:]]*[=:]|[[:blank:]])[[:blank:]]*/${zk_pair%%=*}=/"
	done
	quorate_edit "$zk_file" sed -E "$zk_script"
}

# CONFIG KEY=VALUE…: sets only the keys that zoo.cfg lacks.
zk_defaults() {
	zk_file=$1
	shift
	# Keep only the arguments whose key is not in the file.
	for zk_pair; do
		shift
		grep -qs "^[[:blank:]]*${zk_pair%%=*}[[:blank:]=:]" -- "$zk_file" || set -- "$@" "$zk_pair"
	done
	[ $# -eq 0 ] || { mkdir -p -- "${zk_file%/*}" && zk_set_keys "$zk_file" "$@"; }
}

# CONFIG: deletes the dynamic files of an earlier membership, which could seem newer. Their names end with a hexadecimal version;
# other files are the operator's.
zk_drop_lists() {
	rm -f -- "$1.dynamic.next"
	for zk_list in "$1.dynamic".*; do
		case ${zk_list#"$1.dynamic."} in *[!0-9a-f]*) ;; *) rm -f -- "$zk_list" ;; esac
	done
}

# DIR MYID ENSEMBLE: records in the data directory which server and ensemble it belongs to.
# Reads: quorate_log_dir (from src/node/shell.ts).
zk_is() {
	quorate_check_links "$1" && quorate_check_links "${quorate_log_dir:-$1}" || return
	rm -f -- "$1/initialize" "$1/quorate-begin" ${quorate_log_dir:+"$quorate_log_dir/initialize" "$quorate_log_dir/quorate-first"}
	printf '%s\n' "$3" | quorate_replace "$1/quorate-ensemble" 644 &&
		zk_give "$1" quorate-ensemble || return
	# An installer may have written the same id in its own way.
	[ "$(quorate_read "$1/myid" 2>/dev/null)" = "$2" ] || printf '%s\n' "$2" | quorate_replace "$1/myid" 644 || return
	zk_give "$1" myid || return
	[ -z "${quorate_log_dir-}" ] || { zk_version_2 "$1" && zk_log_is "$quorate_log_dir" "$3" "$2"; }
}

# DIR ENSEMBLE MYID: the same for a separate log directory.
zk_log_is() {
	zk_version_2 "$1" && printf '%s %s\n' "$2" "$3" | quorate_replace "$1/quorate-log" 644 &&
		zk_give "$1" quorate-log
}

# DIR: creates version-2. With datadir.autocreate=false, a server does not start without it.
zk_version_2() {
	[ -d "$1/version-2" ] || (quorate_enter "$1" && mkdir -m 755 version-2 && chown -h --reference=. version-2)
}

# SERVICE UNIT DIR: the first start in a new ensemble. With db.autocreate=false, an empty server votes only if the file
# `initialize` exists. The server deletes it.
# Reads: quorate_log_dir (from src/node/shell.ts).
zk_start_new() {
	# FileTxnSnapLog looks for it where the log is.
	zk_first=${quorate_log_dir:-$3}
	[ -z "${quorate_log_dir-}" ] || quorate_create "$quorate_log_dir/quorate-first" : || return
	quorate_create "$zk_first/initialize" : && zk_give "$zk_first" initialize || return
	quorate_start_new "$1" "$2" "$3" zk_disk_id java && return
	rm -f -- "$zk_first/initialize"
	return 1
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

# SERVICE CONFIG KEY=VALUE…: sets keys. The mark comes first, so that the restart stays due after a crash.
zk_set() {
	quorate_mark "$1" restart && zk_kept=$2 || return
	shift 2
	[ $# -eq 0 ] || zk_set_keys "$zk_kept" "$@"
}

# CONFIG WORD…: KEY=VALUE sets a key, and KEY alone deletes one that `zk_set_keys` has added.
zk_take_back() (
	config=$1 added=''
	shift
	# The KEY=VALUE words stay as arguments. Each bare KEY adds a command to the sed script in `added`, which deletes its line.
	for word; do
		shift
		case $word in
		*=*) set -- "$@" "$word" ;;
		*) added="$added;/^$(printf %s "$word" | sed 's/[.]/[.]/g')=/d" ;;
		esac
	done
	quorate_edit "$config" sed "$added" || exit
	[ $# -eq 0 ] || zk_set_keys "$config" "$@"
)

# DIR ENSEMBLE MYID: records the name of an adopted ensemble in the data directory.
# Reads: quorate_log_dir (from src/node/shell.ts).
zk_named() {
	[ -z "${quorate_log_dir-}" ] || zk_log_named "$2" "$3" || return
	[ ! -e "$1/quorate-ensemble" ] || return 0
	[ "$(cat -- "$1/myid")" = "$3" ] || { quorate_fail "$1 holds the data of another server than $3"; return 1; }
	printf '%s\n' "$2" | quorate_replace "$1/quorate-ensemble" 644
}

# ENSEMBLE MYID: the same for a log directory. A server that has just been brought up to date has no log before the next write.
# Reads: quorate_log_dir (from src/node/shell.ts).
zk_log_named() {
	[ -e "$quorate_log_dir/quorate-log" ] || zk_log_is "$quorate_log_dir" "$1" "$2" || return
	for zk_attempt in 1 2 3 4 5 6 7 8 9 10; do
		for zk_log_file in "$quorate_log_dir"/version-2/log.*; do
			[ ! -e "$zk_log_file" ] || { rm -f -- "$quorate_log_dir/quorate-first"; return; }
		done
		sleep 0.5
	done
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
	set --
	case $zk_host in *:*) zk_address=[$zk_host] ;; *) zk_address=$zk_host ;; esac
	if zk_by_login; then
		zk_java_user "$zk_java" "$zk_classes" "$zk_jaas"
		quorate_lend 5 "$zk_jaas" || exit
		# From 3.9.4 on Java logs in with a password only outside of FIPS mode (ZOOKEEPER-4889).
		set -- "-Djava.security.auth.login.config=$quorate_lent" -Dzookeeper.fips-mode=false
	else
		zk_java_user "$zk_java" "$zk_classes"
	fi
	! zk_by_tls || { zk_credentials_for_tls && zk_lend_stores && set -- $(zk_tls_flags) "$@"; } || exit
	[ -z "$quorate_become" ] || cd / || exit
	{ [ ! -r "$zk_auth" ] || printf 'addauth %s\n' "$(zk_credentials)"; cat; printf 'quit\n'; } | zk_with_trusted timeout -k 1 40 \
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
# lost (S13). The read is retried, because the removal of the leader causes an election.
# Callers pass the ID 0 and discard the output when they only need that read.
zk_role() {
	zk_tries=0
	until zk_record; do
		zk_tries=$((zk_tries + 1))
		[ "$zk_tries" -lt 60 ] || { quorate_fail "the record cannot be read back"; return 1; }
		sleep 0.25
	done
	zk_config_text | sed -n "s/.*server\\.$1=[^;]*:\\([a-z]*\\).*/\\1/p"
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
	zk_said=$(printf 'create /quorate "%s %s" %s\n' "$1" "$2" "${3:-world:anyone:r}" | zk_cli)
	zk_role 0 >/dev/null || return
	case $zk_text in *"$1 "*) ;; *) zk_complain ;; esac
}

# ENSEMBLE HIGHEST ACL: the same for an adopted ensemble, which another manager may have named meanwhile.
# Reads: zk_text (from zk_record).
zk_adopt() {
	zk_record || { quorate_fail "the server here serves no read"; return; }
	case $zk_text in *"$1 "*) return 0 ;; esac
	zk_name "$1" "$2" "$3" || quorate_fail "/quorate could not be created, or somebody else has just created it: the next run uses what it says"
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
	# There may be an election.
	zk_role 0 >/dev/null || return
	zk_written=$(zk_version "$zk_host" "$zk_port") && zk_record || { quorate_fail "/quorate cannot be read"; return; }
	zk_highest=$(zk_given_id "$1")
	[ "${zk_highest:-0}" -le "$2" ] || { quorate_fail "id $2 is no longer free: $zk_highest has been used since then"; return; }
	zk_said=$({ printf 'set -v %s /quorate "%s %s"\n' "$zk_written" "$1" "$2"; zk_add "$4" "$2" "$3"; } | zk_cli)
	[ "$(zk_role "$2")" = observer ] || { zk_complain; return; }
	zk_record
	case $zk_text in *"$1 $2"*) ;; *) zk_complain ;; esac
}

# ID SPEC VERSION: makes an observer a voter. The leader requires a majority of the new voters among its followers, and observers
# do not count. That fails when one voter becomes two. The observer is then removed first: a server that is in no list connects as
# a follower without a vote, which counts.
# Reads: zk_text (from zk_record).
zk_promote() {
	zk_said=$(zk_add "$3" "$1" "$2" | zk_cli)
	case $zk_said in
	*"No quorum of new config"*)
		zk_said=$(printf 'reconfig -v %s -remove %s\n' "$3" "$1" | zk_cli)
		# The version must be that of this removal, because another manager may remove the observer on purpose. If the reply is lost, the
		# list is read again.
		case $zk_said in
		*"Committed new configuration"*version=*) ;;
		*"is not valid"*) zk_complain; return ;;
		*) [ -z "$(zk_role "$1")" ] && zk_record && zk_said=$zk_text || { zk_complain; return; } ;;
		esac
		zk_new_version=${zk_said##*version=} zk_new_version=${zk_new_version%%[!0-9a-f]*}
		for zk_attempt in 1 2 3 4 5 6 7 8; do
			zk_said=$(zk_add "$zk_new_version" "$1" "$2" | zk_cli)
			[ "$(zk_role "$1")" != participant ] || return 0
			case $zk_said in *"is not valid"*) break ;; esac
			sleep 0.5
		done
		;;
	esac
	[ "$(zk_role "$1")" = participant ] || zk_complain
}

# ENSEMBLE ID: records the id of a server that an operator has added. After its removal, only /quorate prevents the reuse of the
# id while its data still exists.
# Reads: zk_host, zk_port (from the caller).
zk_keep_id() {
	zk_role 0 >/dev/null || return
	zk_highest=$(zk_given_id "$1")
	[ "${zk_highest:-0}" -lt "$2" ] || return 0
	zk_written=$(zk_version "$zk_host" "$zk_port") && zk_record || { quorate_fail "/quorate cannot be read"; return; }
	zk_highest=$(zk_given_id "$1")
	[ "${zk_highest:-0}" -lt "$2" ] || return 0
	zk_said=$(printf 'set -v %s /quorate "%s %s"\n' "$zk_written" "$1" "$2" | zk_cli)
	zk_role 0 >/dev/null || return
	zk_highest=$(zk_given_id "$1")
	[ "${zk_highest:-0}" -ge "$2" ] || zk_complain
}

# ENSEMBLE ID VERSION: removes a server, and reads the list back in a new session. That is a write among the remaining members,
# which must succeed before the removed server is stopped.
zk_remove() {
	zk_keep_id "$1" "$2" || return
	zk_said=$(printf 'reconfig -v %s -remove %s\n' "$3" "$2" | zk_cli)
	zk_left=$(zk_role "$2") && [ -z "$zk_left" ] || zk_complain
}

# DIR FILE: packs the two newest snapshots, the logs since, and a description of the ensemble. A running server never reads its newest
# snapshot, which may therefore be damaged; ZooKeeper then loads the one before it.
# Reads: quorate_log_dir (from src/node/shell.ts); zk_host, zk_port (from the caller); zk_text (from zk_record).
# shellcheck disable=SC2046 # ZooKeeper's file names have no spaces.
zk_backup() (
	zk_record || { quorate_fail "the server here serves no read"; exit; }
	umask 077
	mkdir -p -- "${2%/*}" && cd -- "$1" || exit
	{
		zk_word "$zk_host" "$zk_port" srvr | sed -n 's/^Zookeeper version: \([0-9.]*\).*/zookeeper=\1/p'
		printf '%s\n' "$zk_text" | zk_lines
	} >"${2%/*}/quorate-snapshot" || exit
	quorate_check_links "$1/version-2" && quorate_check_links "${quorate_log_dir:-$1}/version-2" && needed=$(zk_needed .) && logs=$(zk_logs_of "$PWD") || exit
	older=$(zk_needed . 1) || exit
	case $older in */snapshot.*) needed=$(printf '%s\n' "$needed" "$older" | sort -u) ;; esac
	# tar exits with 1 if a log grew meanwhile, which is harmless. Its default format depends on how tar was built.
	tar --format=gnu -czSf "$2" -C "${2%/*}" quorate-snapshot -C "$PWD" $(printf '%s\n' "$needed" | grep /snapshot) myid \
		-C "$logs" $(printf '%s\n' "$needed" | grep /log) 2>/dev/null
	packed=$?
	rm -f -- "${2%/*}/quorate-snapshot"
	[ "$packed" -le 1 ] || quorate_fail "cannot write $2"
)

# FILE: prints the transaction id in the name of a log or a snapshot, in decimal: log.2a gives 42.
zk_zxid() {
	case $1 in *.gz | *.snappy) set -- "${1%.*}" ;; esac
	case ${1##*.} in *[!0-9a-f]* | '') return 1 ;; esac
	printf '%d\n' "0x${1##*.}"
}
