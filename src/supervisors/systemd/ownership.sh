# Proves that a unit is the service's: it starts the service, and does not exist for something else. A member that sshd, cron or
# supervisord has started is in their unit, and a guard, a fence or a stop there would hit them.
# Reads: the quorate_launch_* variables (src/playbook/contract/launch.ts).

# PID: it is a process of the service.
# Reads: quorate_launch_marker, quorate_launch_process (from src/playbook/contract/launch.ts).
systemd_is_member() {
	read -r systemd_text 2>/dev/null <"/proc/$1/comm" && [ "$systemd_text" = "${quorate_launch_process-}" ] && ! quorate_is_shell "$1" || return
	[ -z "${quorate_launch_marker-}" ] || quorate_process_mentions "$1" "$quorate_launch_marker"
}

# PID: prints its ancestors, the parent first.
systemd_ancestors() {
	while read -r systemd_text <"/proc/$1/stat"; do
		systemd_text=${systemd_text##*) ? }
		set -- "${systemd_text%% *}"
		[ "$1" -gt 1 ] || break
		printf '%s ' "$1"
	done
}

# MAIN MEMBER: only shells lead from the main process to the member.
systemd_wraps() {
	for systemd_parent in $(systemd_ancestors "$2"); do
		quorate_is_shell "$systemd_parent" || return
		[ "$systemd_parent" != "$1" ] || return 0
	done
	return 1
}

# TEXT: a word in it begins with a name of the service.
# Reads: quorate_launch_names (from src/playbook/contract/launch.ts).
systemd_names_service() {
	printf '%s\n' "$1" | grep -qiE "(^|[^a-z])($quorate_launch_names)"
}

# MEMBER SCOPE PID…: prints the name of a process that does other work, or fails. SCOPE says what counts: `servers`; `twins`, which are
# servers with the member's binary; or `all`, which adds lasting processes beside the member, unless they read a pipe as a logger does.
# Reads: quorate_launch_process (from src/playbook/contract/launch.ts).
systemd_other_work() (
	member=$1 scope=$2
	shift 2
	family=" $member $(systemd_ancestors "${member:-0}")"
	for other; do
		# Skip the member, its ancestors and its descendants.
		case $family in *" $other "*) continue ;; esac
		case " $(systemd_ancestors "$other")" in *" ${member:-none} "*) continue ;; esac
		read -r name <"/proc/$other/comm" && ! quorate_is_shell "$other" || continue
		[ "$scope" != twins ] || [ "$name" = "$quorate_launch_process" ] || continue
		# A sidecar such as etcd-exporter exists for this service.
		if [ -n "$member" ] && [ "$name" != "$quorate_launch_process" ] && systemd_names_service "$name"; then continue; fi
		if [ -z "$(quorate_listeners "$other")" ]; then
			case $name in sleep | tail) continue ;; esac
			[ -n "$member" ] && [ "$scope" = all ] && [ ! -p "/proc/$other/fd/0" ] && [ "$(quorate_age "$other")" -ge 30 ] || continue
		fi
		printf '%s\n' "$name"
		exit
	done
	exit 1
)

# MAIN PID…: prints the member among the processes of a unit. A main process of another name counts if it has the data open.
# Reads: quorate_service_dir (from src/node/shell.ts).
systemd_member_among() {
	for systemd_pid; do
		if systemd_is_member "$systemd_pid"; then echo "$systemd_pid" && return; fi
	done
	[ -n "${quorate_service_dir-}" ] || return 0
	! readlink -- "/proc/$1"/fd/* | grep -qF -- "$(readlink -m -- "$quorate_service_dir")/" || echo "$1"
}

# UNIT: its command or its scripts start the service. A container must name the service, or mount its data. 2: unknown.
# Reads: quorate_launch_command, quorate_launch_names (from src/playbook/contract/launch.ts).
# Reads: quorate_service_dir (from src/node/shell.ts); start_text (from start_read).
systemd_starts_service() {
	start_read "$1" "$quorate_launch_command" "(^|[^a-z])($quorate_launch_names)" || return
	# An adoption knows no data directory yet, but has found the member in this very container.
	case ${quorate_service_dir:+$start_text} in container*) ;; *) return 0 ;; esac
	systemd_names_service "$(start_words)" || start_words | tr ':=,' '[\n*]' | grep -qxF -e "$quorate_service_dir" -e "${quorate_service_dir%/*}"
}

# UNIT [MEMBER]: prints why the unit is not the service's, as a clause. Prints nothing if it is, or if it does not exist.
# Fails if systemd does not answer.
# Reads: quorate_launch_command (from src/playbook/contract/launch.ts); start_file (from start_names_file).
# Reads: start_text (from start_read).
systemd_why_foreign() (
	exec 2>/dev/null
	shown=$(start_show 10 "$1" -p Id -p Description -p ExecStop -p User \
		-p MainPID -p ControlGroup -p Type -p RemainAfterExit -p ActiveState -p Transient) || exit
	definition='' binary='' main=0 group='' is_job='' forks='' remains='' has_stop='' is_active='' is_transient=''
	set -f
	IFS='
'
	for line in $shown; do
		case $line in
		ExecStart=?*) binary=${line#*path=} && binary=${binary%% ;*} definition="$definition $binary" ;;
		Id=* | Description=* | User=* | WorkingDirectory=*) definition="$definition ${line#*=}" ;;
		MainPID=*) main=${line#*=} ;;
		ControlGroup=*) group=${line#*=} ;;
		Type=oneshot) is_job=yes ;;
		Type=forking) forks=yes ;;
		RemainAfterExit=yes) remains=yes ;;
		ExecStop=?*) has_stop=yes ;;
		ActiveState=active) is_active=yes ;;
		Transient=yes) is_transient=yes ;;
		*) if start_names_file "$line"; then definition="$definition $start_file"; fi ;;
		esac
	done
	unset IFS
	set +f
	[ -n "$binary" ] || exit 0
	if [ -n "$is_transient" ]; then echo 'it is transient, so a stop deletes it' && exit; fi
	# systemd only guesses the main process of a boot script.
	if [ -n "$forks" ] && [ -n "$remains" ] && [ -z "$has_stop" ]; then main=0; fi
	if [ "$main" = "${2-}" ]; then exit 0; fi

	processes=$(grep -lsF -- ":${group:-none}" /proc/[0-9]*/cgroup | cut -d / -f 3)
	# shellcheck disable=SC2086 # The ids are words.
	member=${2:-$(systemd_member_among "$main" $processes)}
	if [ "$main" = "$member" ]; then exit 0; fi
	if [ -n "$is_job" ] && [ -z "$remains" ]; then echo "it runs $binary as a job, and keeps no service running" && exit; fi

	# The more the unit is named after the service, the fewer of its other processes count against it.
	scope=all
	if [ -n "$member" ] && systemd_names_service "$1"; then
		# A unit that is named after the service may have sidecars, such as a TLS proxy.
		scope=twins
	elif systemd_names_service "$definition"; then
		if [ "$main" = 0 ] || quorate_is_shell "$main"; then scope=servers; fi
	elif ! systemd_wraps "$main" "${member:-0}" && ! systemd_has_proven_guard "$1"; then
		systemd_starts_service "$1"
		# 0: the unit starts the service. 1: it does not, which is only certain if it is active or has the member. Else unknown.
		case $?/$is_active$member in
		0/*) ;;
		1/) echo "nothing shows that its command, $binary, starts this service" && exit ;;
		1/*) echo "it exists to run $binary" && exit ;;
		*) exit 1 ;;
		esac
		# Such a unit neither watches nor stops what its script has started. rc.local is one.
		if [ -n "$remains" ] && [ -z "$has_stop" ]; then
			[ -n "$is_active" ] && echo "it exists to run the boot script $binary" || echo "it may be a general boot script: $binary"
			exit
		fi
	fi

	# During a start or a stop, the unit's hooks run too. A container's runtime holds its published ports.
	[ -n "$is_active" ] || exit 0
	if [ -z "$member" ] && systemd_has_proven_guard "$1"; then exit 0; fi
	# shellcheck disable=SC2086
	other=$(systemd_other_work "$member" "$scope" $processes) || exit 0
	start_read "$1" "$quorate_launch_command"
	case $?/$start_text in 2/*) exit 1 ;; 0/container*) ;; *) echo "it runs another service, $other" ;; esac
)

# UNIT: fails if this is the unit in the config, and is not proven to be the service's. Every guard, fence and stop begins with it.
# Reads: quorate_launch_process (from src/playbook/contract/launch.ts); quorate_service_unit (from src/node/shell.ts).
systemd_require_own() {
	[ "$1" = "${quorate_service_unit-}" ] && [ -n "${quorate_launch_process-}" ] && [ "$1" != "${systemd_proven_unit-}" ] || return 0
	systemd_objection=$(systemd_why_foreign "$1") || { quorate_fail "systemd does not answer what $1 runs"; return; }
	[ -z "$systemd_objection" ] || { quorate_fail "$1 is not this service's own unit: $systemd_objection"; return; }
	systemd_proven_unit=$1
}

# UNIT MAIN DIR: part of the node check; see src/node/foreign_unit.ts. A healthy member costs no process here.
# Reads: quorate_launch_process (from src/playbook/contract/launch.ts); systemd_heading (from systemd_has_proven_guard).
systemd_check_owner() {
	[ -n "${quorate_launch_process-}" ] || return 0
	if [ -z "$2" ] || [ -e "/run/systemd/transient/$1" ] || ! { systemd_has_proven_guard "$1" || systemd_is_member "$2"; }; then
		ask foreign-unit 0 systemd_why_foreign "$1"
	fi
	# The config may name another unit by now.
	for systemd_file in /etc/systemd/system/*.d/zz-quorate-guard.conf; do
		systemd_unit=${systemd_file%.d/*} && systemd_unit=${systemd_unit##*/}
		[ "$systemd_unit" != "$1" ] || [ -s foreign-unit.out ] || continue
		[ -e "$systemd_file" ] && ! systemd_has_proven_guard "$systemd_unit" || continue
		case "$systemd_heading " in "# Quorate guards $3 "*) systemd_check_stray_guard "$systemd_unit" "$systemd_file" ;; esac
	done
}

# UNIT FILE: adds the unit to the answer `stray-guards` if FILE guards this service's data there, and the unit is seen
# to exist for something else. A lack of proof is not enough: the guard may be all that keeps a wiped member from starting.
# Reads: quorate_data_files (from src/node/shell.ts).
systemd_check_stray_guard() {
	grep -qF -- "/${quorate_data_files-};" "$2" || return 0
	case $(systemd_why_foreign "$1") in 'it exists to run '*) ;; *) return 0 ;; esac
	# An unknown binary may still be the member's own launcher.
	systemd_is_server "$(sv_value "$1" MainPID)" || systemd_is_packaged_launcher "$1" || return 0
	printf '%s\n' "$1" >>stray-guards.out
	echo 0 >stray-guards.code
}

# PID: it accepts connections, over TCP or at a Unix socket (whose flag for that is 00010000).
systemd_is_server() {
	[ -n "$(quorate_listeners "$1")" ] && return
	for systemd_inode in $(quorate_sockets "$1"); do
		if grep -qE " 00010000 [0-9]+ 01 +$systemd_inode( |\$)" "/proc/$1/net/unix"; then return 0; fi
	done
	return 1
}

# UNIT: a package has installed it with this command, and what it starts outlives its main process, as the jobs of cron do.
systemd_is_packaged_launcher() (
	shown=$(sv_show 10 "$1" FragmentPath ExecStart KillMode RemainAfterExit) || exit
	case $shown in *KillMode=process* | *RemainAfterExit=yes*) ;; *) exit 1 ;; esac
	file=$(printf '%s\n' "$shown" | sed -n 's/^FragmentPath=//p')
	case $file in /usr/lib/systemd/system/* | /lib/systemd/system/*) ;; *) exit 1 ;; esac
	binary=${shown#*path=}
	grep -qF -- "${binary%% ;*}" "$file"
)
