# ZooKeeper's part of the node check: reads its files and queries the server, without starting Java; see check.ts.

# HOST PORT SECONDS BYTES…: says this to the server there, as printf has it, and prints what comes back until it hangs up.
zk_talk() {
	if zk_by_tls; then
		zk_patience "$@"
		printf "$4${5-}${6-}" | zk_reach_tls "$1" "$2" "$zk_seconds"
	else
		timeout -k 1 "$3" bash -c 'exec 3<>"/dev/tcp/$1/$2" && printf "$3" >&3 && cat <&3' - "$1" "$2" "$4${5-}${6-}"
	fi
}

# Servers take clients by TLS alone. Where that is so another function takes this one's place, and sets zk_tls to the zoo.cfg that
# names the keys (`shellOf`).
zk_by_tls() {
	return 1
}

# The same for servers that take only clients who log in. It sets zk_jaas to the file that says as whom.
zk_by_login() {
	return 1
}

# The same for servers whose client port is bound to one address.
zk_is_bound() {
	return 1
}

# The same for servers with local sessions.
zk_by_write() {
	return 1
}

# PORT: prints the address to which this port is bound; localhost if that is every address, or if nothing listens.
zk_listener() (
	hex=$(cat /proc/net/tcp /proc/net/tcp6 2>/dev/null | sed -nE "s/^ *[0-9]+: ([0-9A-F]+):$(printf %04X "$1") [0-9A-F]+:0000 0A .*/\1/p" | sed -n 1p)
	quorate_kernel_address "$hex" localhost
)

# HOST PORT SECONDS: sets zk_seconds to what a server gets for its answer. The first handshake or login takes Java seconds.
zk_patience() {
	zk_seconds=$3
	case ${zk_met-} in *" $1:$2 "*) return ;; esac
	zk_met="${zk_met-} $1:$2 " zk_seconds=$(($3 + 3))
}

# HOST PORT SECONDS: standard input goes to the server there, and what it says comes back.
zk_reach() {
	if zk_by_tls; then
		zk_reach_tls "$@"
	else
		timeout -k 1 "$3" bash -c 'exec 3<>"/dev/tcp/$1/$2" 4<&0 || exit
			cat <&4 >&3 2>/dev/null &
			cat <&3
			code=$?
			kill $! 2>/dev/null
			exit $code' - "$1" "$2"
	fi
}

# BYTES: prints them as printf does: once, or zk_rounds times with zk_pause seconds in between.
zk_send() {
	zk_sent=0
	while [ "$zk_sent" -lt "${zk_rounds:-1}" ]; do
		printf "$1"
		zk_sent=$((zk_sent + 1))
		[ -z "${zk_pause-}" ] || sleep "$zk_pause"
	done
}

# HOST PORT SECONDS: standard input goes to the server there, with the key and the CA of this node's own server, and what it says
# comes back. After a session it hangs up in a way that openssl takes for an error. zoo.cfg names these files, so the server's user
# opens them.
zk_reach_tls() (
	quorate_unit_user
	zk_credentials_for_tls && zk_lend_stores || exit 3
	case $1 in *:*) set -- "[$1]" "$2" "$3" ;; esac
	quorate_find_chain "$zk_key"
	set -- quorate_exec_timeout -k 1 "$3" $quorate_become openssl s_client -quiet -verify_quiet -verify_return_error -partial_chain \
		-connect "$1:$2" -CAfile "$zk_ca" ${zk_key:+-cert "$zk_key" -key "$zk_key"} ${quorate_chain:+-cert_chain "$zk_key"}
	{ zk_why=$(zk_with_trusted "$@" 2>&1 >&3); } 3>&1
	zk_code=$?
	case $zk_code/$zk_why in 0/* | 1/*'unexpected eof'*) exit 0 ;; esac
	printf '%s\n' "$zk_why" >&2
	exit "$zk_code"
)

# After zk_credentials_for_tls: lets the chosen user read zk_key and zk_ca.
zk_lend_stores() {
	[ -n "$quorate_become" ] || return 0
	[ -z "$zk_key" ] || { quorate_lend 7 "$zk_key" "$zk_tls" && zk_key=$quorate_lent; } || return
	if [ -z "$zk_trusted" ]; then
		quorate_lend 4 "$zk_ca" "$zk_tls"
	else
		quorate_lend_text 4 <<EOF
$zk_trusted
EOF
	fi && zk_ca=$quorate_lent zk_trusted=''
}

# KEY FILE: what a file says of this key; the last time counts.
zk_key() {
	sed -nE "s/^[[:space:]]*$1([[:space:]]*[=:]|[[:space:]])[[:space:]]*([^[:space:]]*).*/\2/p" "$2" | sed -n '$p'
}

# keyStore or trustStore: the file of ZooKeeper's that openssl reads, too.
zk_pem() {
	zk_store=$(sed -nE -e "s/^[[:blank:]]*ssl\.$1\.location[[:blank:]]*[=:][[:blank:]]*([^[:blank:]]*).*/\1/;T last" -e 'h;:last' -e '${g;p;}' "$zk_tls")
	grep -qs -e '-----BEGIN' -- "$zk_store" || { echo "ssl.$1.location in $zk_tls names no PEM file: ${zk_store:-it is not set}" >&2; return 1; }
	printf '%s\n' "$zk_store"
}

# Sets zk_key and zk_ca to PEM files for a client. zk_key is empty if the server asks for no certificate. If the trust store has
# another format, zk_trusted holds its certificates, and zk_ca can be read only under `zk_with_trusted`.
zk_credentials_for_tls() {
	zk_key='' zk_trusted=''
	grep -qisE '^[[:blank:]]*ssl\.clientAuth[[:blank:]=:]+none[[:space:]]*$' -- "$zk_tls" || zk_key=$(zk_pem keyStore) || return
	zk_ca=$(zk_pem trustStore 2>/dev/null) && return
	zk_ca=$(zk_key 'ssl\.trustStore\.location' "$zk_tls")
	zk_trusted=$(zk_certificates_in "$zk_ca")
	[ -n "$zk_trusted" ] ||
		{ echo "ssl.trustStore.location in $zk_tls names no PEM, JKS or PKCS12 file with readable certificates: ${zk_ca:-it is not set}" >&2; return 1; }
	zk_ca=/dev/fd/4
}

# COMMAND…: runs it with zk_trusted on descriptor 4.
zk_with_trusted() {
	[ -n "${zk_trusted-}" ] || { "$@"; return; }
	"$@" 4<<EOF
$zk_trusted
EOF
}

# FILE: prints the certificates of the trust store as PEM. JKS has each in the clear, after "X.509" and its length. PKCS12 encrypts
# them, and older releases of Java do so with a legacy cipher.
zk_certificates_in() (
	store=$1
	[ -r "$store" ] || exit
	if [ "$(od -An -N 4 -tx1 -- "$store")" = ' fe ed fe ed' ]; then
		LC_ALL=C grep -aboF X.509 -- "$store" | while IFS=: read -r at _; do
			# shellcheck disable=SC2046
			set -- $(od -An -j $((at + 5)) -N 6 -tu1 -- "$store")
			[ "$1 $2 $5 $6" = '0 0 48 130' ] || continue
			echo '-----BEGIN CERTIFICATE-----'
			tail -c +$((at + 10)) -- "$store" | head -c $(($3 * 256 + $4)) | base64 -w 64
			echo '-----END CERTIFICATE-----'
		done
		exit
	fi
	file=$(zk_key 'ssl\.trustStore\.passwordPath' "$zk_tls")
	for legacy in '' -legacy; do
		if [ -n "$file" ]; then cat -- "$file"; else printf '%s\n' "$(zk_key 'ssl\.trustStore\.password' "$zk_tls")"; fi |
			openssl pkcs12 -in "$store" -nokeys -passin stdin $legacy 2>/dev/null && exit
	done
)

# HOST PORT WORD: the server's answer to a four-letter word.
zk_word() {
	zk_talk "$1" "$2" 2 "$3"
}

# HOST PORT: opens a session, reads /quorate and /zookeeper/config, and ends the session, all in one go; prints what comes
# back byte for byte. Each packet has its length before it; 4 is getData.
zk_session() {
	zk_packets
	if zk_by_login; then zk_by=zk_login; else zk_by=zk_talk; fi
	if zk_by_write; then set -- zk_after_write "$zk_by" "$1" "$2"; else set -- "$zk_by" "$1" "$2"; fi
	"$@" 3 "$zk_hello" '\0\0\0\025\0\0\0\001\0\0\0\004\0\0\0\010/quorate\0\0\0\0\036\0\0\0\002\0\0\0\004\0\0\0\021/zookeeper/config\0' "$zk_close"
}

# FUNCTION HOST PORT SECONDS HELLO QUESTIONS END: the same, with a write before the questions, because a server opens a local session
# without the others. The write deletes a znode that does not exist: its error is answered only after a majority has logged it. Without
# that answer nothing is printed, and the answer itself is left out.
zk_after_write() (
	hex=$({
		"$1" "$2" "$3" "$4" "$5" '\0\0\0\035\0\0\0\010\0\0\0\002\0\0\0\015/quorate/no/x\177\377\377\377'"$6" "$7"
		zk_bytes "$(printf %02x $?)"
	} | od -An -v -tx1 | tr -d ' \n')
	code=$((0x${hex#"${hex%??}"})) hex=${hex%??}
	# 41 bytes open the session. Then come the length, the number of the request, a zxid, and "no node" or "no permission".
	hex=$(printf '%s\n' "$hex" | sed -nE 's/^(00000025.{74})0000001000000008.{16}ffffff9[ab]/\1/p')
	[ -z "$hex" ] || zk_bytes "$hex"
	exit "$code"
)

# Sets zk_hello to the packet that opens a session of 4 s, and zk_close to the one that closes it.
zk_packets() {
	zk_hello='\0\0\0\055\0\0\0\0\0\0\0\0\0\0\0\0\0\0\017\240\0\0\0\0\0\0\0\0\0\0\0\020\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0'
	zk_close='\0\0\0\010\0\0\0\003\377\377\377\365'
}

# HEX: the bytes that these digits are.
zk_bytes() {
	printf "$(printf '\\%03o' $(printf %s "$1" | sed 's/../ 0x&/g'))"
}

# HOST PORT: what `zk_session` prints, as hexadecimal digits. Nothing, and no error, means that the server finds no majority: it hangs
# up on a session then, and says so when it is asked. It also hangs up on too many clients, and on a certificate.
zk_read() {
	zk_session "$1" "$2" >"$asking.bytes" 2>"$asking.why"
	zk_code=$?
	if [ ! -s "$asking.bytes" ] && { [ "$zk_code" = 0 ] || grep -q 'reset by peer' -- "$asking.why"; }; then
		case $(zk_word "$1" "$2" srvr 2>/dev/null) in
		*'not currently serving'* | *'Mode: read-only'*) zk_code=0 ;;
		*) zk_code=1 && echo "the server hung up without an answer: it may have reached maxClientCnxns or connection_throttle_tokens, or rejected the certificate" >"$asking.why" ;;
		esac
	fi
	od -An -v -tx1 -- "$asking.bytes" | tr -d ' \n'
	[ ! -s "$asking.why" ] || cat -- "$asking.why" >&2
	# Emptied and not deleted, which would cost a process.
	true >"$asking.bytes" 2>"$asking.why"
	return "$zk_code"
}

# HOST PORT: `zk_read`, unless the server runs standalone (6). A session is a write, which such a server would add to a history of its own.
# Prints `unused` for a standalone server without any write.
zk_read_member() {
	zk_stat=$(zk_talk "$1" "$2" 3 srvr) || return
	case $zk_stat in *'Zxid: 0x0'?'Mode: standalone'*) echo unused ;; esac
	case $zk_stat in *'Mode: standalone'*) echo 'it runs as a standalone server' >&2 && return 6 ;; esac
	zk_read "$1" "$2"
}

# DIR: prints the epoch that the server has accepted, and the one that it has synchronized with. A standalone server writes neither.
zk_epochs() {
	zk_accepted='' zk_current=''
	read -r zk_accepted <"$1/version-2/acceptedEpoch"
	read -r zk_current <"$1/version-2/currentEpoch"
	[ -n "$zk_current" ] && printf '%.20s %.20s\n' "$zk_accepted" "$zk_current"
}

# FILE: prints the seconds since it was written.
zk_file_age() {
	zk_written=$(stat -c %Y -- "$1") && echo $(($(date +%s) - zk_written))
}

# PORT: to which addresses this host has connections at this port, as the kernel writes them: a follower's to its leader.
zk_follows() {
	sed -nE "s/^ *[0-9]+: [0-9A-F]+:[0-9A-F]{4} ([0-9A-F]+):$(printf %04X "$1") 01 .*/\1/p" /proc/net/tcp /proc/net/tcp6 2>/dev/null || :
}

# PID: the data directory that a running server has its log in.
zk_used() {
	zk_open_log "$1" && printf '%s\n' "${zk_open%/version-2/log.*}"
}

# PID: sets zk_open to the transaction log that the server writes, and zk_fd to its descriptor. A leader also opens older logs,
# to read from them for a follower.
zk_open_log() {
	# One process for all of its files: a server has one for each of its clients.
	# shellcheck disable=SC2012 # The names are numbers.
	zk_open=$(QUOTING_STYLE=literal ls -l "/proc/$1/fd" 2>/dev/null | sed -n 's|^l.w[^>]* \([0-9][0-9]*\) -> \(.*/version-2/log\..*\)|\1 \2|;T;p;q')
	zk_fd=${zk_open%% *} zk_open=${zk_open#* }
	[ -n "$zk_fd" ]
}

# PID: sets zk_position to how far the server has written that log.
zk_position() {
	zk_position=''
	[ -z "$zk_fd" ] || { read -r _ zk_position <"/proc/$1/fdinfo/$zk_fd"; } 2>/dev/null
	zk_position=$zk_open:$zk_position
}

# PID POSITION: the server has logged something since. The other servers can commit a write without it, so it may answer before it logs.
zk_has_logged() {
	for zk_pause_for in 0 0.05 0.2 0.5 1 1; do
		[ "$zk_pause_for" = 0 ] || { sleep "$zk_pause_for"; zk_open_log "$1"; }
		zk_position "$1"
		# After a failed write, the server closes its log, or opens one that stays empty.
		case $zk_position in "$2" | *: | *:0) ;; *) return 0 ;; esac
	done
	return 1
}

# DIR: the ensemble and the id of the data that lies there, by what Quorate wrote beside it. 1: there is no data. 2: it
# cannot be read. 3: only the latch still names its owner. 4: no name of an ensemble is written beside it. What a server
# without data leaves is none: myid, the name of the ensemble that it is to be of, and the epochs that it has heard of.
zk_disk_id() {
	zk_scan "$1" || return
	if [ -n "${quorate_log_dir-}" ] && [ -z "$zk_log" ]; then
		zk_split_id "$1" "$zk_data"
		return
	fi
	[ -n "$zk_data" ] || return 1
	zk_written_id "$1"
}

# DIR SNAPSHOTS: the same of a server with a log directory, with `blank` behind it where one of the two has lost its part.
#
# Snapshots without their log are behind what the server has acknowledged: it would elect somebody who lacks it. A log without
# snapshots cannot be read. What a log directory holds is known by its own `quorate-log`, because either disk can be lost. A
# server of a bootstrap has no log before the first write; `quorate-first` says so until it is latched.
zk_split_id() {
	zk_scan "$quorate_log_dir" || return
	[ -n "$2$zk_log" ] || return 1
	zk_logged=''
	[ ! -e "$quorate_log_dir/quorate-log" ] || read -r zk_logged <"$quorate_log_dir/quorate-log"
	case ${2:+snapshots}/${zk_log:+log} in
	snapshots/)
		zk_owner=$(zk_written_id "$1") || return
		[ -e "$quorate_log_dir/quorate-first" ] || zk_owner="$zk_owner blank"
		echo "$zk_owner"
		;;
	/log)
		[ -n "$zk_logged" ] || { echo "$quorate_log_dir holds a log, and $1 no snapshot: is a disk not mounted?" >&2; return 2; }
		echo "$zk_logged blank"
		;;
	*)
		zk_owner=$(zk_written_id "$1") || return
		case $zk_logged in
		'' | "$zk_owner") echo "$zk_owner" ;;
		*) echo "$1 holds the data of server ${zk_owner#* } of ${zk_owner% *}, and $quorate_log_dir the log of server ${zk_logged#* } of ${zk_logged% *}" >&2; return 2 ;;
		esac
		;;
	esac
}

# DIR: sets zk_data where a server has left data there, and zk_log where logs are among it. 2: it cannot be told.
zk_scan() {
	zk_data='' zk_log='' zk_foreign=''
	[ -e "$1" ] || return 0
	[ -d "$1" ] && ls -A -- "$1" >/dev/null || { echo "$1 is no directory that can be read" >&2; return 2; }
	for entry in "$1"/* "$1"/.[!.]* "$1"/version-2/*; do
		[ -e "$entry" ] || continue
		# A read-only service may have one of its directories inside the other.
		[ -z "${quorate_log_dir-}" ] || case :$quorate_log_dir/:${dir-}/ in *:"$entry"/*) continue ;; esac
		case ${entry#"$1"/} in
		version-2/acceptedEpoch* | version-2/currentEpoch*) ;;
		version-2/log.*) zk_data=yes zk_log=yes ;;
		version-2/*) zk_data=yes ;;
		lost+found | .quorate-* | version-2 | initialize | myid | quorate-ensemble | quorate-ensemble.quorate-* | quorate-log | quorate-first | quorate-begin) ;;
		# Files that Java leaves after a crash; they are not data.
		java_pid*.hprof | java_pid*.hprof.* | hs_err_pid*.log | replay_pid*.log | core | core.[0-9]*) ;;
		# Start scripts and deployment tools leave these: placeholders, backups of myid, process ids, logs and lists of servers.
		.keep* | .gitkeep | .placeholder | .initialized | myid[.~]* | *.pid | zookeeper*.out* | zookeeper*.log* | gc.log* | *.dynamic | *.dynamic.*) ;;
		# The data directory is often the home of the service's user. File systems show their snapshots in it.
		.bash* | .profile | .ansible* | .cache | .java | .oracle_jre_usage | .snapshot | .zfs) ;;
		*) zk_foreign="${zk_foreign:+$zk_foreign, }${entry##*/}" ;;
		esac
	done
	[ -z "$zk_foreign" ] || { printf '%s holds what is not ZooKeeper'\''s: %.300s; follow `quorate explain move-file-aside`\n' "$1" "$zk_foreign" >&2; return 2; }
}

# DIR LOG_DIR: they have at most the snapshot of the empty tree, which a standalone server writes at its first start.
zk_is_unwritten() (
	for file in "$1"/version-2/* "$2"/version-2/*; do
		if [ -e "$file" ] && [ "$file" != "$1/version-2/snapshot.0" ]; then exit 1; fi
	done
	[ ! -e "$1/version-2/snapshot.0" ] || [ "$(wc -c <"$1/version-2/snapshot.0")" -le 1024 ]
)

# DIR: prints the ids of a package's unused server. Other data without ids fails with 4.
zk_data_without_ids() {
	if zk_is_unwritten "$1" "${quorate_log_dir:-$1}"; then echo standalone 0 pristine; return; fi
	if [ -e "$1/version-2/currentEpoch" ]; then
		echo "there is data in $1, and no myid"
	else
		echo "the data in $1 has no server id, like that of a standalone server: stop any such server before you move its data"
	fi >&2
	return 4
}

# TEXT: sets zk_plain_number to the number as ZooKeeper reads it (`Long.parseLong`): 001 and +1 are 1. It is empty for other text.
zk_parse_number() {
	zk_plain_number=${1#+}
	case $zk_plain_number in *[!0-9]*) zk_plain_number='' ;; esac
	while :; do
		case $zk_plain_number in 0?*) zk_plain_number=${zk_plain_number#0} ;; *) return 0 ;; esac
	done
}

# FILE: sets zk_myid to the server id in its first line, or to nothing. Java also ends a line at a carriage return.
zk_read_id() {
	zk_myid=''
	[ ! -e "$1" ] || read -r zk_myid <"$1"
	zk_parse_number "${zk_myid%[[:cntrl:]]}"
	zk_myid=$zk_plain_number
}

# DIR: what is written beside the data there. $zk_given is a name and server ids: their data has that name until one is written.
zk_written_id() {
	zk_ensemble=''
	[ ! -e "$1/quorate-ensemble" ] || read -r zk_ensemble <"$1/quorate-ensemble"
	zk_read_id "$1/myid"
	case $zk_ensemble in *[!0-9A-Za-z]*) zk_ensemble='' ;; esac
	[ -e "$1/quorate-ensemble" ] || case ${zk_given-} in
	*" ${zk_myid:-none} "*) zk_is_latched "$1" || zk_ensemble=${zk_given%% *} ;;
	esac
	if [ -z "$zk_ensemble$zk_myid" ] && ! zk_is_latched "$1"; then
		zk_data_without_ids "$1"
		return
	elif [ -z "$zk_ensemble" ]; then
		echo "the file quorate-ensemble in $1 is missing or damaged, so the ensemble of the data is unknown" >&2
		zk_is_latched "$1" || return 4
		return 3
	elif [ -z "$zk_myid" ]; then
		echo "there is data in $1, and no myid" >&2
		zk_is_latched "$1" || return 2
		return 3
	fi
	echo "$zk_ensemble $zk_myid"
}

# DIR: a latch names this directory, and contradicts neither zk_ensemble nor zk_myid.
zk_is_latched() {
	for zk_latch in /var/lib/quorate/*/latch; do
		grep -qsxF -- "dataPath=$(readlink -m -- "$1")" "$zk_latch" &&
			grep -qsx -- "clusterId=${zk_ensemble:-.*}" "$zk_latch" && grep -qsx -- "memberId=${zk_myid:-.*}" "$zk_latch" && return
	done
	return 1
}

# CLASSPATH PATTERN…: prints the first jar with such a name, as Java finds it there.
zk_find_jar() (
	IFS=: places=$1
	shift
	set -f
	for place in $places; do
		set +f
		for jar in $place; do
			# shellcheck disable=SC2254
			for name; do case ${jar##*/} in $name) [ ! -e "$jar" ] || { printf '%s\n' "$jar"; exit; } ;; esac; done
		done
	done
	exit 1
)

# CLASSPATH: prints ZooKeeper's jar.
zk_jar() {
	zk_find_jar "$1" zookeeper.jar 'zookeeper-[0-9]*.jar'
}

# CLASSPATH: the version of ZooKeeper there, by the name of its jar, or by one with which that is the same file.
zk_installed() (
	jar=$(zk_jar "$1") || exit
	for name in "$jar" "${jar%/*}"/zookeeper-[0-9]*.jar ''; do
		[ -n "$name" ] || name=$(readlink -f -- "$jar")
		[ "$name" -ef "$jar" ] || continue
		case ${name##*/} in zookeeper-[0-9]*.jar) name=${name##*/zookeeper-} && printf '%s\n' "${name%.jar}" && exit ;; esac
	done
	exit 1
)

# USER DIR: the user owns the directory, or may write to it as a member of its group. Root must own it, because it may be /etc.
zk_may_write() {
	[ "$(stat -L -c %U -- "$2")" = "$1" ] || { [ "$1" != root ] && runuser -u "$1" -- sh -c 'test -w "$0"' "$2" 2>/dev/null; }
}

# PID: names a process. Another one that gets the same id later has another name.
zk_process() (
	read -r stat <"/proc/$1/stat" || exit
	set -- "$1" ${stat##*) }
	printf '%s %s\n' "$1" "${21}"
)

# SERVICE MAINPID PID: for how many seconds the server has run since its upgrade. 1: it has not restarted since the installation.
zk_age() {
	! grep -qsxF "process=$(zk_process "$2")" "/var/lib/quorate/$1/former" && quorate_age "$3"
}

# ADDRESS PORT CONFIG QUORUMPORT ELECTIONPORT CLASSPATH MEMBERSHIP [AUTH]: asks the server of this node.
zk_look() {
	ask config 0 zk_shown_config "$3"
	if [ -f "$dir/myid" ]; then ask myid 0 look_mark "$dir/myid"; else ask myid 0 cat -- "$dir/myid"; fi
	ask disk 0 zk_disk_id "$dir"
	ask list 0 zk_list_of "$3"
	zk_reader=$1
	zk_read_id myid.out
	if zk_find_wildcard "${zk_myid:-none}" <list.out; then
		# Only other hosts need to know its address.
		zk_reader=localhost
		[ "$7" != dynamic ] || { ask resolved 2 getent ahosts "$1"; ask addresses 0 zk_host_addresses; }
	elif [ -z "$pid" ] && [ "$7" = dynamic ]; then
		ask loopback 0 zk_is_loopback_name "$1"
	fi
	ask jar 0 zk_installed "$6"
	ask restart 0 test -e "/var/lib/quorate/$service/restart"
	if [ -e "/var/lib/quorate/$service/former" ]; then
		ask former 0 cat "/var/lib/quorate/$service/former"
		[ -z "$pid" ] || ask age 0 zk_age "$service" "${main:-$pid}" "$pid"
	fi
	[ ! -e "/var/lib/quorate/$service/failed" ] || ask failed 0 cat "/var/lib/quorate/$service/failed"
	# Who listens there while nothing of this service runs would be in its way, and may be what it once was (S1).
	if [ -z "$pid" ]; then
		ask taken 0 quorate_listening "$2" "$4" "$5"
		zk_check_failure "$unit" "$dir" "$6"
	else
		ask super 0 zk_super_scheme "${8:-/var/lib/quorate/$service/super}"
		ask used 0 zk_used "$pid"
		while read -r zk_one; do
			case $zk_one in quorum.auth.learnerRequireSasl*) ask peer-password 0 zk_has_peer_password "$pid" config.out ;; esac
		done <config.out
		! zk_is_bound || zk_reader=$(zk_listener "$2")
		zk_check_server "$zk_reader" "$2" "$4" "$7" && return
		if [ -s srvr.out ] && zk_await_election "$zk_reader" "$2" "$5"; then
			# Ask everything again, because a new leader brings a new log, and may bring another list.
			rm -f srvr.* follower* leader-* logs.*
			look_awaits_election=no
			zk_look "$@"
			return
		fi
		[ -s srvr.out ] || ! zk_check_elsewhere "$zk_reader" "$2" "$4" "$7" || return 0
		look_errors
		ask epoch-age 0 zk_file_age "$dir/version-2/acceptedEpoch"
	fi
	ask epochs 0 zk_epochs "$dir"
	ask_beside log-edges 0 zk_log_edges "$dir"
	# The host may have lost the address in the server's own line.
	[ ! -s list.out ] || ask addresses 0 zk_host_addresses
}

# CONFIG: prints it. check.ts masks the secrets in the answer.
zk_shown_config() (
	[ -e "$1" ] || exec sed '' -- "$1"
	quorate_open "$1" && exec sed '' <&8
)

# HOST PORT QUORUMPORT MEMBERSHIP: asks a running server. 1: it does not serve.
zk_check_server() {
	ask port 0 quorate_listening "$2"
	read -r code <port.code
	[ "$code" = 0 ] || return 1
	ask srvr 0 zk_word "$1" "$2" srvr
	zk_mode=''
	while read -r line; do case $line in 'Mode: '*) zk_mode=$line ;; esac; done <srvr.out
	case $zk_mode in
	# See zk_read_member.
	'Mode: standalone') return 1 ;;
	'Mode: read-only') return 1 ;;
	# Only a leader listens on the quorum port.
	'') grep -q 'not currently serving' srvr.out && quorate_listening "$3" && zk_check_unserving_leader "$@"; return ;;
	esac
	zk_position "$pid"
	ask read 0 zk_read "$1" "$2"
	[ ! -s read.out ] || [ ! -r "/proc/$pid/fd" ] || [ "$zk_mode" = 'Mode: observer' ] || ask logs 0 zk_has_logged "$pid" "$zk_position"
	[ -s read.out ] && [ "$asked" = 0 ] || look_errors
	[ "$zk_mode" = 'Mode: leader' ] || ask follows 0 zk_follows "$3"
	if [ "$4" != dynamic ]; then
		ask conf 0 zk_word "$1" "$2" conf
	elif [ -e resolved.code ]; then
		zk_ask_others "$2"
	fi
	return 0
}

# HOST PORT QUORUMPORT MEMBERSHIP: the same where the server really listens. At another port, it is asked only for its mode: no step
# could reach it there, so it must not count as healthy.
zk_check_elsewhere() {
	# shellcheck disable=SC2046
	quorate_listens_elsewhere "$1" "$2" $(sed -nE -e 's/^[[:space:]]*(secureC|c)lientPort[[:space:]=:]+([0-9]+).*/:\2/p' \
		-e "s/^server\.${zk_myid:-none}=.*;(.*:)?([0-9]+).*/:\2/p" config.out list.out) || return
	[ "$quorate_port" = "$2" ] || { ask other-srvr 0 zk_word "$quorate_host" "$quorate_port" srvr; return 1; }
	zk_check_server "$quorate_host" "$2" "$3" "$4"
}

# PORT: reads the lists of the other voters, because only they know the address of a server with a wildcard in its own line.
zk_ask_others() (
	zk_port=$1
	while read -r line; do
		zk_is_wildcard "$line" || ! zk_server "$line" || ask "other.$zk_id" 0 zk_read_member "$zk_host" "$zk_client" &
	done <list.out
	wait
)
