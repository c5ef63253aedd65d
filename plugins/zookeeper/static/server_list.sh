# Changes the server list of a static ensemble, which is in each server's zoo.cfg. A list is given as
# words `server.N=ADDRESS:QUORUMPORT:ELECTIONPORT:ROLE;CLIENTADDRESS`, SERVERS being all of them with blanks between.

# CONFIG SERVERS [MYID]: writes these servers to zoo.cfg. An equivalent line keeps its spelling, and other settings stay. Without
# MYID, the server's id is read from the data directory that zoo.cfg names.
# shellcheck disable=SC2046,SC2086 # Each server is a word.
zk_servers() (
	file=$1 servers=$2 myid=${3-}
	set -f
	set -- $servers
	if [ $# = 0 ]; then
		quorate_fail "no list of servers was given"
		exit
	fi
	if [ ! -e "$file" ]; then quorate_replace "$file" 644 </dev/null || exit; fi
	if [ -z "$myid" ]; then myid=$(zk_number "$(zk_key dataDir "$file")/myid"); fi

	# A server whose list shrinks to one voter would serve standalone, so turn that mode off.
	new_voter_count=$(printf '%s\n' "$@" | grep -vc :observer)
	if [ "$new_voter_count" -le 1 ]; then
		old_server_count=$(grep -c '^[[:blank:]]*server\.' -- "$file")
		if [ "$old_server_count" -gt 1 ]; then zk_set_keys "$file" standaloneEnabled=false || exit; fi
	fi

	quorate_open "$file" || exit
	opened_file=/proc/self/fd/8
	# The appended dot keeps the shell from stripping the final line breaks.
	text=$(
		zk_lines_for "$opened_file" $(zk_own_list "$file" "$myid" "$@") || exit
		echo .
	) || exit
	text=${text%.}
	# The comparison ignores final line breaks, because the file's last line may lack one.
	if [ "$(printf %s "$text")" != "$(cat "$opened_file")" ]; then
		printf %s "$text" | quorate_write "$file" 644
	fi
)

# CONFIG LINE…: the text of the file, with these servers. A new line goes among the others in the order of the ids, and is written
# like them. So the file is what a template makes of the new list, and the tool that owns it finds nothing to change.
# Reads: key, value (from zk_split_line).
zk_lines_for() (
	file=$1 cr=$(printf '\r') like='' had=' ' left=0
	shift
	# First pass: `had` collects the keys of the servers in the file, and `left` counts their lines. The second pass prints the file.
	while IFS= read -r line || [ -n "$line" ]; do
		zk_split_line "$line" || continue
		had="$had$key " left=$((left + 1))
	done <"$file"
	while IFS= read -r line || [ -n "$line" ]; do
		zk_split_line "$line" || { printf '%s\n' "$line"; continue; }
		# Insert the new servers with a lower id before this line, in its style.
		like=$line
		for want; do
			id=${want%%=*}
			[ "${id#server.}" -ge "${key#server.}" ] || zk_add_lines "$want"
		done
		for want; do
			case $want in "$key="*) plain=$(zk_plain "${want#*=}") ;; *) continue ;; esac
			# This server stays. Keep its line if the address and the role are the same, and otherwise rewrite it.
			case $(zk_plain "$value") in
			"$plain" | "$plain"[!0-9:]*) printf '%s\n' "$line" ;;
			*) zk_line_like "$line" "$want" ;;
			esac
		done
		left=$((left - 1))
		# The remaining new servers follow the last server line.
		[ "$left" -gt 0 ] || zk_add_lines "$@"
	done <"$file"
	zk_add_lines "$@"
)

# LINE: sets key, value, and what surrounds the value (before, ending). spelled is the key as the line has it, such as server.001.
# 1: it names no server.
# Reads: cr (from zk_lines_for); zk_plain_number (from zk_parse_number).
zk_split_line() {
	key=${1#"${1%%[! 	]*}"}
	case $key in server.[0-9]*) spelled=${key%%[!a-z0-9.]*} ;; *) return 1 ;; esac
	zk_parse_number "${spelled#server.}"
	key=server.$zk_plain_number value=${1#*"$spelled"} ending=''
	value=${value#"${value%%[!= 	]*}"} before=${1%"$value"}
	case $value in *"$cr") value=${value%"$cr"} ending=$cr ;; esac
}

# LINE…: prints those of these servers that are not in $had yet, like the line $like.
# Reads: like (from zk_lines_for).
zk_add_lines() {
	for added; do
		case $had in *" ${added%%=*} "*) ;; *) zk_line_like "$like" "$added" && had="$had${added%%=*} " ;; esac
	done
}

# MODEL LINE: prints LINE with the spacing and the leading zeros of MODEL, and with a role and a client port only if MODEL has them.
# Reads: before, ending, spelled, value (from zk_split_line).
zk_line_like() (
	new=$(zk_plain "${2#*=}") client=''
	zk_split_line "$1" || { printf '%s\n' "${2%%=*}=$new"; exit; }
	# Each case tests the model before the slash, and the new line after it. They add `:participant` if the model has it, add
	# the client address if both have one, and shorten `;0.0.0.0:2181` to `;2181` if the model has only a port.
	case ${value%%;*}/$new in */*:observer) ;; *:participant/*) new=$new:participant ;; esac
	case $value/$2 in *\;*/*\;*) client=\;${2#*;} ;; esac
	case ${value#*;}/$client in *:*/*) ;; */\;0.0.0.0:*) client=\;${client##*:} ;; esac
	id=${2%%=*} digits=1
	case $spelled in server.0?*) digits=$((${#spelled} - 7)) ;; esac
	printf "%sserver.%0${digits}d%s\n" "${before%%"$spelled"*}" "${id#server.}" "${before#*"$spelled"}$new$client$ending"
)

# VALUE: prints a server in the short form of 3.4, without the client address and the default role.
zk_plain() {
	zk_value=${1%%;*}
	printf '%s\n' "${zk_value%:participant}"
}

# CONFIG [KEY=VALUE…]: replaces the groups and weights of an existing zoo.cfg. It is one write, because the host may reboot and
# start the server at any moment.
zk_weigh() (
	config=$1
	shift
	if [ ! -e "$config" ]; then exit 0; fi
	# This opens the file as descriptor 8.
	quorate_open "$config" || exit
	current_lines=$(sed -nE '/^[[:blank:]]*(group|weight)\./{s/[[:space:]]//g;p;}' /proc/self/fd/8 | sort)
	wanted_lines=$(printf '%s\n' "$@" | sort)
	if [ "$current_lines" = "$wanted_lines" ]; then exit 0; fi
	{
		grep -vE '^[[:blank:]]*(group|weight)\.' <&8
		if [ $# -gt 0 ]; then printf '%s\n' "$@"; fi
	} | quorate_write "$config" 644
)

# SERVICE UNIT DIR CONFIG MYID ENSEMBLE SERVERS KEY=VALUE…: writes the settings and the ids that a server needs for its first start.
zk_configure_static() (
	dir=$3 config=$4 myid=$5 ensemble=$6 servers=$7
	shift 7
	mkdir -p -- "${config%/*}" || exit
	zk_servers "$config" "$servers" "$myid" || exit
	if [ $# -gt 0 ]; then quorate_set_keys "$config" "$@" || exit; fi
	zk_is "$dir" "$myid" "$ensemble"
)

# HOST PORT: prints the id of the server if it serves; opening a session is a write. The reply has its length, the protocol
# version, the timeout (0 for a refusal), and the session id, whose first byte is the server's id.
zk_serving() {
	zk_hex=$(zk_session "$1" "$2" 2>/dev/null | od -An -v -tx1 -N 24 | tr -d ' \n')
	case $zk_hex in '' | ????????????????00000000*) return 1 ;; esac
	# Skip the 24 digits before the session id, and print the next two in decimal.
	zk_hex=${zk_hex#????????????????????????}
	printf '%d\n' "0x${zk_hex%"${zk_hex#??}"}"
}

# HOST PORT: prints the version of /quorate. In the second packet, it follows a header of 16 bytes, the data, two zxids and two
# times. Fails if the znode is missing or the reply is incomplete.
zk_version() {
	zk_hex=$(zk_session "$1" "$2" 2>/dev/null | od -An -v -tx1 | tr -d ' \n')
	[ ${#zk_hex} -gt 8 ] || return
	# The position counts hexadecimal digits. It moves to the end of the data's length field, and then to the end of the version.
	zk_at=$((56 + 2 * 0x$(printf %s "$zk_hex" | cut -c 1-8)))
	[ ${#zk_hex} -ge "$zk_at" ] || return
	zk_at=$((zk_at + 72 + 2 * 0x$(printf %s "$zk_hex" | cut -c "$((zk_at - 7))-$zk_at")))
	[ ${#zk_hex} -ge "$zk_at" ] || return
	printf '%d\n' "0x$(printf %s "$zk_hex" | cut -c "$((zk_at - 7))-$zk_at")"
}

# NAME HOST PORT: prints the content of /quorate, one word a line: NAME, the highest id, and the servers. If it has no servers
# yet, those of the server's own list are printed.
zk_listed() {
	zk_reply=$(zk_session "$2" "$3" 2>/dev/null | tr -c '[:print:]' '\n')
	zk_entry=$(printf '%s\n' "$zk_reply" | grep -oE -m 1 "$1 [0-9]+( server[.][^ ]+)*") || return
	printf '%s\n' "$zk_entry" | tr ' ' '\n'
	case $zk_entry in *server.*) return ;; esac
	printf '%s\n' "$zk_reply" | grep -oE 'server\.[0-9]+=[^ ]+' | zk_addressed "$2"
}

# SPEC [ID]: adds a server to the output of zk_listed on standard input. It gets ID, or else the next free id.
# shellcheck disable=SC2046 # Each server is a word.
zk_registering() {
	set -- "$1" "${2:-}" $(cat)
	zk_spec=$1 zk_id=$2 zk_name=$3 zk_highest=$4
	shift 4
	for zk_line; do
		zk_line=${zk_line#server.}
		case ${zk_line%%=*} in '' | *[!0-9]*) continue ;; esac
		[ "${zk_line%%=*}" -le "$zk_highest" ] || zk_highest=${zk_line%%=*}
	done
	[ -n "$zk_id" ] || zk_id=$((zk_highest + 1)) zk_highest=$((zk_highest + 1))
	echo "$zk_name $zk_highest $* server.$zk_id=$zk_spec"
}

# HOST PORT ADDRESS: the voters of the leader at HOST, and the server of ADDRESS as an observer if it is none of them. Standard
# input is from `zk_listed`. Its addresses take precedence, because another host may have taken an id over.
zk_leaders_list() {
	# Without conf, a leader may report an old list.
	zk_word "$1" "$2" conf </dev/null | grep '^server[.]' >/dev/null ||
		{ quorate_fail "the leader at $1 does not answer conf, so its list of servers is unknown"; return; }
	awk -F = -v own="$3:" -v running="$(zk_running "$1" "$2" </dev/null | grep -v :observer | tr '\n' ' ')" '
		{ recorded[$1] = $0 }
		index($2, own) == 1 { observer = $0 }
		END {
			count = split(running, lines, " ")
			if (!NR || !count) exit 1
			for (i = 1; i <= count; i++) {
				split(lines[i], parts, "=")
				line = (parts[1] in recorded) ? recorded[parts[1]] : lines[i]
				if (line == observer) observer = ""
				sub(/:observer/, ":participant", line)
				printf "%s ", line
			}
			sub(/:participant/, ":observer", observer)
			print observer
		}'
}

# VERSION TEXT: writes /quorate if it still has this version, and reads it back.
# Reads: zk_text (from zk_record).
zk_note() {
	note_version=$1 note_text=$2
	zk_said=$(printf 'set -v %s /quorate "%s"\n' "$note_version" "$note_text" | zk_cli)
	zk_await_record || return
	case $zk_text in *"$note_text
"*) return 0 ;; esac
	zk_complain
}

# SERVICE UNIT: prints the default ACL of /quorate. If the unit reads the file of `zk_super`, only that super user may write.
# Otherwise no super user is known, so anyone may.
zk_writers() {
	zk_files=$(start_files_of "$2") || { quorate_fail "cannot read the variables of $2"; return 1; }
	case $zk_files in
	*"/var/lib/quorate/$1/java.env"*) echo world:anyone:r ;;
	*) echo world:anyone:rw ;;
	esac
}

# ENSEMBLE SERVICE UNIT [ACL]: gives the ensemble its name, once, and writes down the list with which it was formed.
# Reads: zk_here (from zk_near); zk_intended (from plugins/zookeeper/bootstrap.ts); zk_port (from the caller).
zk_name_static() {
	static_ensemble=$1 static_service=$2 static_unit=$3
	static_acl=${4:-$(zk_writers "$static_service" "$static_unit")} || return
	if [ -z "$static_acl" ]; then return 1; fi
	static_servers=$(zk_running "${zk_here:-localhost}" "$zk_port")
	if [ -z "$static_servers" ]; then
		quorate_fail "the server here does not report its list of servers"
		return
	fi
	static_highest_id=0
	for static_line in $static_servers; do
		static_key=${static_line%%=*}
		static_id=${static_key#server.}
		if [ "$static_id" -gt "$static_highest_id" ]; then static_highest_id=$static_id; fi
		# The record needs the address that the other servers use, so a list with a wildcard is replaced by the planned one.
		if zk_is_wildcard "$static_line"; then static_servers=${zk_intended:?}; fi
	done
	zk_name "$static_ensemble" "$static_highest_id $(printf '%s' "$static_servers" | tr '\n' ' ')" "$static_acl"
}

# LINE: splits it into zk_id, zk_host, zk_quorum_port and zk_client, the port of its clients; 1: it does not vote.
# Reads: zk_port (from zk_ask_others or zk_place).
zk_server() {
	zk_id=${1#server.}
	zk_id=${zk_id%%=*} zk_host=${1#*=} zk_client=$zk_port
	# A TLS port may follow a second semicolon.
	case $zk_host in *\;*\;*) zk_host=${zk_host%;*} && zk_host=${zk_host%;} ;; esac
	case $zk_host in *\;*) zk_client=${zk_host##*[;:]} zk_host=${zk_host%%;*} ;; esac
	case $zk_host in *:observer) return 1 ;; esac
	zk_host=${zk_host%%|*}
	zk_quorum_port=${zk_host%:participant}
	zk_quorum_port=${zk_quorum_port%:*}
	zk_quorum_port=${zk_quorum_port##*:}
	case $zk_host in \[*) zk_host=${zk_host#\[} zk_host=${zk_host%%\]*} ;; *) zk_host=${zk_host%%:*} ;; esac
}

# HOST PORT: prints the list that the server uses. If `conf` is not permitted, /zookeeper/config usually has the same list
# (`readLists`). It has one server on each line, unlike /quorate. The length byte before the first server may look like a space.
zk_running() {
	zk_reply=$(zk_word "$1" "$2" conf)
	case $zk_reply in
	*'not in the whitelist'*)
		zk_reply=$(zk_session "$1" "$2" 2>/dev/null | tr -c '[:print:]' '\n' |
			sed -n 's/^[^ ]* \{0,1\}\(server\.[0-9]*=[^ ]*\)$/\1/p')
		;;
	*) zk_reply=$(printf '%s\n' "$zk_reply" | sed -n 's/^\(server\.[0-9]*=[^ ]*\).*/\1/p') ;;
	esac
	[ -z "$zk_reply" ] || printf '%s\n' "$zk_reply" | zk_addressed "$1"
}

# ID LINE…: fails unless this node's server can be restarted with this new list. The other serving voters must be a majority of
# the new list, and of the list that each remaining one uses now. The leader must be in the new list, or a restarted server would
# not follow it. A server that does not report its list makes this fail, except a leader that takes no clients. Quorate begins no
# change of the list under such a leader, so it counts with the list of its follower.
# Reads: zk_client, zk_host, zk_id, zk_quorum_port (from zk_server); zk_here (from zk_near); zk_port (from the caller).
# shellcheck disable=SC2086 # Each server is a word.
zk_spared() (
	own=$1
	shift
	old=$(zk_running "${zk_here:-localhost}" "$zk_port")
	[ -n "$old" ] || { quorate_fail "server $own does not report its list of servers: not yet spared"; exit; }
	# `up` collects the ids of the other serving voters, and `others` the lines of those that are also in the new list.
	up=' ' others='' dedicated=''
	for line in $old "$@"; do
		zk_server "$line" || continue
		case $up in *" $zk_id "*) continue ;; esac
		[ "$zk_id" != "$own" ] || continue
		if [ "$(zk_serving "$zk_host" "$zk_client")" = "$zk_id" ]; then
			report=$(zk_word "$zk_host" "$zk_client" srvr)
		elif zk_is_followed "$zk_host" "$zk_quorum_port" "$zk_port" &&
			zk_word "$zk_host" "$zk_client" srvr | grep -q 'not currently serving'; then
			report='Mode: leader' dedicated=$zk_id
		else
			continue
		fi
		# An observer has no vote, even if these lists give it one. A server that does not answer may be an observer.
		case $report in *'Mode: follower'* | *'Mode: leader'*) ;; *) continue ;; esac
		up="$up$zk_id "
		case " $* " in *" server.$zk_id="*) others="$others $line"; continue ;; esac
		case $report in *'Mode: leader'*) quorate_fail "server $zk_id leads, but is no longer a member: not yet spared"; exit ;; esac
	done
	for line in $others; do
		zk_server "$line"
		if [ "$zk_id" = "$dedicated" ]; then list=$old; else list=$(zk_running "$zk_host" "$zk_client"); fi
		[ -n "$list" ] || { quorate_fail "server $zk_id does not report its list of servers: not yet spared"; exit; }
		zk_majority "$up" $list || { quorate_fail "server $own is not yet spared: without it serve$up"; exit; }
	done
	zk_majority "$up" "$@" || quorate_fail "server $own is not yet spared: without it serve$up"
)

# ID LINE…: before the leader ID restarts, fails unless all other serving voters use this list. With different lists they may vote
# for a server that some do not know, and elect no leader.
# Reads: zk_client, zk_host, zk_id (from zk_server).
# shellcheck disable=SC2046 # Each server is a word.
zk_alike() (
	own=$1
	shift
	for line; do
		zk_server "$line" || continue
		[ "$zk_id" != "$own" ] && [ "$(zk_serving "$zk_host" "$zk_client")" = "$zk_id" ] || continue
		other=$zk_id
		[ "$(zk_ids $(zk_running "$zk_host" "$zk_client"))" = "$(zk_ids "$@")" ] ||
			{ quorate_fail "server $own leads, and server $other has another list of servers: not yet spared"; exit; }
	done
)

# LINE…: the ids of those that vote.
# Reads: zk_id (from zk_server).
zk_ids() (
	for line; do zk_server "$line" && echo "$zk_id"; done | sort
)

# IDS LINE…: these are more than half of the voters in a list.
# Reads: zk_id (from zk_server).
zk_majority() (
	up=$1 all=0 have=0
	shift
	for line; do
		zk_server "$line" || continue
		all=$((all + 1))
		case $up in *" $zk_id "*) have=$((have + 1)) ;; esac
	done
	[ "$((2 * have))" -gt "$all" ]
)

# ID SERVERS: fails if the quorum needs this server. A server that does not serve may always be stopped.
# Reads: zk_here (from zk_near); zk_port (from the caller).
# shellcheck disable=SC2086 # Each server is a word.
zk_may_stop() {
	zk_keeps_log || return
	case $(zk_word "${zk_here:-localhost}" "$zk_port" srvr 2>&1) in
	*'Mode: read-only'*) ;;
	*'Mode: '*) zk_spared "$1" $2 ;;
	*'not currently serving'*) zk_spared_if_followed "$1" $2 ;;
	esac
}

# ID LINE…: `zk_spared` and `zk_alike` for a server that answers no client, if it leads all the same (leaderServes=no). The list of
# a follower stands in for its own.
# Reads: zk_id, zk_quorum_port (from zk_server); zk_port (from the caller).
zk_spared_if_followed() (
	for line; do
		case $line in "server.$1="*) zk_server "$line" || exit 0 ;; *) continue ;; esac
		zk_here=$(zk_find_follower "$zk_port" "$zk_quorum_port")
		case $? in
		0) zk_spared "$@" && zk_alike "$@" ;;
		2) quorate_fail "server $zk_id may lead, and its followers do not answer on port $zk_port: not yet spared" ;;
		esac
		exit
	done
)

# SERVICE UNIT ID SERVERS: restarts the server with its current zoo.cfg, if the quorum does not need it. A server that gives no
# clear answer may be the leader, and is treated as one.
# Reads: zk_here (from zk_near); zk_port (from the caller).
# shellcheck disable=SC2086 # Each server is a word.
zk_reload() {
	reload_service=$1 reload_unit=$2 reload_id=$3 reload_servers=$4
	if ! quorate_is_first_call; then
		# The restart is already in progress, and was checked when it began.
		zk_restart "$reload_service" "$reload_unit"
		return
	fi
	zk_not_stopped "$reload_unit" || return
	case $(zk_word "${zk_here:-localhost}" "$zk_port" srvr 2>&1) in
	*'not currently serving'*) zk_spared_if_followed "$reload_id" $reload_servers || return ;;
	*'Mode: read-only'*) ;;
	*'Connection refused'*)
		# The server may listen on another address than localhost.
		if quorate_listening "$zk_port"; then
			zk_spared "$reload_id" $reload_servers || return
			zk_alike "$reload_id" $reload_servers || return
		fi
		;;
	*'Mode: follower'* | *'Mode: observer'*) zk_spared "$reload_id" $reload_servers || return ;;
	*)
		zk_spared "$reload_id" $reload_servers || return
		zk_alike "$reload_id" $reload_servers || return
		;;
	esac
	zk_restart "$reload_service" "$reload_unit" "${zk_here:-localhost}:$zk_port"
}

# SERVICE UNIT CONFIG: restarts the server with its zoo.cfg, unless it already uses the voters of that file.
# Reads: zk_here (from zk_near); zk_port (from the caller).
# shellcheck disable=SC2086 # Each server is a word.
zk_renew() {
	renew_service=$1 renew_unit=$2 renew_config=$3
	if quorate_is_first_call; then
		zk_not_stopped "$renew_unit" || return
		renew_written=$(sed -nE 's/^[[:blank:]]*server\.0*([0-9]+)[[:blank:]=]+([^[:space:]]*).*/server.\1=\2/p' "$renew_config") || return
		renew_in_use=$(zk_running "${zk_here:-localhost}" "$zk_port")
		if [ "$(zk_ids $renew_in_use)" = "$(zk_ids $renew_written)" ]; then
			quorate_unmark "$renew_service" restart
			return
		fi
	fi
	zk_restart "$renew_service" "$renew_unit"
}

# SERVICE UNIT [SECONDS]: restarts the server, unless it serves after that time.
# Reads: zk_here (from zk_near); zk_port (from the caller).
zk_anew() {
	anew_service=$1 anew_unit=$2 anew_seconds=${3:-0}
	if quorate_is_first_call; then
		sleep "$anew_seconds"
		case $(zk_word "${zk_here:-localhost}" "$zk_port" srvr 2>/dev/null) in *'Mode: read-only'*) ;; *'Mode: '*) return ;; esac
	fi
	zk_restart "$anew_service" "$anew_unit"
}

# UNIT: a server that was stopped meanwhile, maybe by an operator, stays stopped.
zk_not_stopped() {
	case $(sv_state "$1") in inactive | failed) quorate_fail "$1 was stopped meanwhile" ;; esac
}
