# Restarts a server, and transfers leadership first if it is the leader.

# SERVICE UNIT [ADDRESS:PORT]: restarts the server, which takes clients there. If it leads, it starts again once another server does:
# its start and its vote would delay their election.
zk_restart() (
	zk_keeps_log || exit
	zk_service=$1
	if [ -n "${3-}" ] && [ "${quorate_waited:-0}" -eq 0 ]; then
		zk_place "$3"
		others=$(zk_electors "$2") && zk_depose "$2" 10 $others
	fi
	zk_usual_stop "$2"
	quorate_restart "$2" && quorate_unmark "$1" restart && quorate_start_dependents "$1"
)

# The disk of the log may have been lost since it was looked at, and a server that runs does not miss it at once.
zk_keeps_log() {
	[ -n "${quorate_log_dir-}" ] && [ ! -e "$quorate_log_dir/quorate-first" ] || return 0
	for zk_one in "$quorate_log_dir"/version-2/log.*; do
		[ -e "$zk_one" ] || quorate_fail "there is no log in $quorate_log_dir any more: the next run repairs this server"
		return
	done
}

# ADDRESS:PORT: sets zk_host and zk_port.
zk_place() {
	quorate_endpoint "$1" && zk_host=$quorate_host zk_port=$quorate_port
}

# HOST PORT MODE: the server there says that it is a leader, or a follower.
zk_has_mode() {
	case $(zk_word "$1" "$2" srvr 2>/dev/null) in *"Mode: $3"*) ;; *) return 1 ;; esac
}

# UNIT: prints those that follow the server at zk_host and zk_port, if it leads and they can elect another. A disabled unit that is
# stopped would pass for stopped by a person.
zk_electors() (
	zk_has_mode "$zk_host" "$zk_port" leader &&
		[ "$(sv_value "$1" UnitFileState)" != disabled ] || exit
	all=$(zk_running "$zk_host" "$zk_port") up=' ' others=''
	for line in $all; do
		zk_server "$line" && zk_has_mode "$zk_host" "$zk_client" follower && up="$up$zk_id " others="$others $line"
	done
	zk_majority "$up" $all && echo "$others"
)

# UNIT TRIES LINE…: stops the server here, which leads, until another of these does; they are asked so often at most. 1: none does. The
# caller starts it again, and no signal ends this shell before.
#
# After SIGTERM a leader acknowledges nothing, but Java keeps its connections for 0.3 s and more (`VM_Exit` in HotSpot), and only then
# the others elect. SIGKILL loses nothing: a majority has each acknowledged write on disk.
zk_depose() {
	trap : HUP INT TERM
	zk_drop=/run/systemd/system/$1.d/quorate-leader.conf
	quorate_note_dependents "$zk_service" "$1" && mkdir -p -- "${zk_drop%/*}" &&
		printf '%s\n' '[Service]' ExecStop= KillMode=control-group KillSignal=SIGKILL SuccessExitStatus=SIGKILL >"$zk_drop" &&
		systemd_reload && sv_stop "$1" 60 || return
	zk_tries=$2
	shift 2
	until [ "$zk_tries" -eq 0 ]; do
		zk_tries=$((zk_tries - 1))
		sleep 0.3
		for zk_line; do ! zk_server "$zk_line" || ! zk_has_mode "$zk_host" "$zk_client" leader || return 0; done
	done
	return 1
}

# UNIT: systemd stops it as its own files say again, also after a shell was killed in `zk_depose`.
zk_usual_stop() {
	systemd_remove_drop_in "/run/systemd/system/$1.d/quorate-leader.conf"
}

# UNIT: another server leads after this; the one here is to go, and nobody with a list without it would follow it. It has
# to be away for as long as the others need, or they might elect it again; and they have to hold a majority without it.
zk_yield() (
	zk_has_mode "${zk_here:-localhost}" "$zk_port" leader || exit 0
	others=$(zk_running "${zk_here:-localhost}" "$zk_port")
	own=$(zk_serving "${zk_here:-localhost}" "$zk_port") || { quorate_fail "the server here opens no session: not yet spared"; exit; }
	zk_spared "$own" $others && zk_keeps_log || exit
	zk_depose "$1" 50 $others
	led=$?
	zk_usual_stop "$1"
	unset quorate_waited
	sv_start "$1" && quorate_start_dependents "$zk_service" || exit
	[ "$led" = 0 ] || quorate_fail "no other server became the leader"
)
