# The runner starts every temporary instance of a service: for a damage test, the verification of a backup, and the load and the replay
# of a recovery. Such a copy has the member's identity, and shares its host. So it runs in a transient unit with a private network and
# a private /tmp, can write only to its own folder, and is the first process that the kernel kills if memory is short.
# The limits of the member's unit do not apply, because they may be the fault that is being tested.
#
# A recovery sets quorate_recovers. No member serves then, so the instance may use swap, and read what its command names in /tmp.

# NAME FOLDER LOG [OPTION…] COMMAND…: starts COMMAND as the unit NAME, if the disk and the memory suffice. COMMAND reaches FOLDER as
# /proc/self/cwd, and begins with $quorate_become to run as another user. The caller has to call quorate_runner_stop.
#   --room=KIB      what COMMAND will write
#   --memory=KIB    what it needs for the data, besides 128 MiB for the program
#   --seconds=N     its time limit, by default an hour
#   --replay        its result is used: it is stopped with SIGTERM, and also runs on a host that cannot confine it
#   --expand        systemd expands the variables in COMMAND
#   --report-exit   COMMAND sees no other process, and its exit status is logged; for quorate_runner_run
# Any other option is passed to systemd-run.
# Sets: quorate_runner_pid, and the other quorate_runner_* variables for the functions below.
# Reads: quorate_holder (from quorate_scratch_network).
# Reads: quorate_runner_memory_kib, quorate_runner_replays, quorate_runner_room_kib, quorate_runner_seconds (from quorate_runner_options).
quorate_runner_start() {
	quorate_runner_unit=$1 quorate_runner_folder=$2 quorate_runner_log=$3
	shift 3
	quorate_runner_options "$@"
	quorate_runner_stop "$quorate_runner_unit" || return
	(umask 077 && : >"$quorate_runner_log") || return
	quorate_runner_room "$quorate_runner_folder" "$quorate_runner_room_kib" || return
	quorate_runner_memory "$quorate_runner_memory_kib" || return
	if ! quorate_scratch_network && [ -z "$quorate_runner_replays" ]; then return 1; fi

	quorate_runner_deadline=$(($(quorate_uptime_seconds) + quorate_runner_seconds))
	quorate_runner_kills=$(quorate_oom_kills)
	quorate_runner_launch "$@"
	runner_launch_status=$?
	quorate_runner_pid=$(timeout 10 systemctl show -p MainPID --value -- "$quorate_runner_unit.service")
	quorate_runner_pid=${quorate_runner_pid:-0}

	# A query for the instance must never reach the member. So wait until the process has entered its own network, or has exited.
	if [ -z "$quorate_runner_replays" ] || [ -n "$quorate_holder" ]; then
		while [ "/proc/$quorate_runner_pid/ns/net" -ef /proc/self/ns/net ]; do sleep 0.05; done
	fi
	if [ -n "$quorate_holder" ]; then kill "$quorate_holder" 2>/dev/null; fi

	# A process that has written to its log did start. quorate_runner_wait reports its exit.
	if [ "$runner_launch_status" != 0 ] && [ ! -s "$quorate_runner_log" ]; then
		quorate_fail "systemd cannot start the temporary instance: see \`journalctl -u $quorate_runner_unit\`"
	fi
}

# [OPTION…] COMMAND…: sets a variable for each option of quorate_runner_start, and counts the words before COMMAND.
quorate_runner_options() {
	quorate_runner_room_kib=0 quorate_runner_memory_kib=0 quorate_runner_seconds=3600
	quorate_runner_replays='' quorate_runner_expands='' quorate_runner_reports='' quorate_runner_option_count=$#
	while [ $# -gt 0 ]; do
		case $1 in
		--room=*) quorate_runner_room_kib=${1#*=} ;;
		--memory=*) quorate_runner_memory_kib=${1#*=} ;;
		--seconds=*) quorate_runner_seconds=${1#*=} ;;
		--replay) quorate_runner_replays=yes ;;
		--expand) quorate_runner_expands=yes ;;
		--report-exit) quorate_runner_reports=yes ;;
		-p | -E | --property | --setenv | --uid | --gid) shift ;;
		-*) ;;
		*) break ;;
		esac
		shift
	done
	quorate_runner_option_count=$((quorate_runner_option_count - $#))
}

# [OPTION…] COMMAND…: builds the arguments of systemd-run, and starts the unit. They are: the options that are meant for
# systemd-run, then a short script that prepares the instance, and then COMMAND, which that script runs.
# Reads: quorate_holder (from quorate_scratch_network); quorate_runner_log (from quorate_runner_start).
# Reads: quorate_runner_expands, quorate_runner_option_count, quorate_runner_replays, quorate_runner_reports (from quorate_runner_options).
# shellcheck disable=SC2016 # systemd turns $$ into $.
quorate_runner_launch() (
	script='exec "$$@"'
	if [ -n "$quorate_runner_reports" ]; then script='"$$@"; printf "\nquorate-exit %s\n" $$? >&2'; fi

	# The script gets script_argument as its $0.
	script_argument=sh is_confined=yes
	if [ -z "$quorate_runner_replays" ]; then
		# Without the privilege for a private network, systemd silently uses the host's network. So the script compares the two.
		script='readlink /proc/self/ns/net | grep -vqF "$$0" || { echo there is no private network >&2; exit 1; }; '$script
		script_argument=$(readlink /proc/self/ns/net)
	elif ! quorate_can_isolate; then
		# This systemd cannot append to the log, so the script does that.
		script=$script' >>"$$0" 2>&1'
		script_argument=$quorate_runner_log is_confined=''
	fi

	# Each turn takes one word from the front of the arguments, and appends what replaces it.
	position=0
	for word; do
		shift
		position=$((position + 1))
		if [ "$position" -le "$quorate_runner_option_count" ]; then
			case $word in
			--room=* | --memory=* | --seconds=* | --replay | --expand | --report-exit) ;;
			*) set -- "$@" "$word" ;;
			esac
			continue
		fi
		if [ "$position" -eq $((quorate_runner_option_count + 1)) ]; then
			set -- "$@" ${quorate_holder:+nsenter -n -t "$quorate_holder" --} \
				${quorate_runner_reports:+unshare --pid --fork --mount-proc} /bin/sh -c "$script" "$script_argument"
			# The unit has another PATH than this shell.
			word=$(command -v -- "$word" || printf %s "$word")
		fi
		if [ -z "$quorate_runner_expands" ]; then
			# Double each $. The final dot keeps the shell from dropping line breaks at the end of the word.
			case $word in *\$*) word=$(printf %s. "$word" | sed 's/\$/$$/g') && word=${word%.} ;; esac
		fi
		set -- "$@" "$word"
	done
	quorate_runner_create_unit "$is_confined" "$@"
)

# CONFINED ARGUMENT…: calls systemd-run. CONFINED is empty for a systemd that lacks the settings for confinement. A later setting
# overrides an earlier one, so the defaults are put in front of the caller's arguments.
# Reads: quorate_network (from quorate_scratch_network); quorate_recovers (from the caller).
# Reads: quorate_runner_folder, quorate_runner_log, quorate_runner_unit (from quorate_runner_start).
# Reads: quorate_runner_replays, quorate_runner_seconds (from quorate_runner_options).
quorate_runner_create_unit() (
	is_confined=$1
	shift
	if [ -z "$quorate_runner_replays" ]; then
		# A test must not slow the member down, and its data is discarded.
		set -- -p Nice=10 -p KillSignal=SIGKILL -p SuccessExitStatus=SIGKILL "$@"
	fi

	if [ -n "$is_confined" ]; then
		# The unit has a private /tmp, /var/tmp and perhaps /run, so a folder in there has to be mounted into the unit. The sample
		# configs of ZooKeeper and Kafka keep the data in /tmp.
		case $quorate_runner_folder in
		/tmp/* | /var/tmp/* | /run/*) writable_setting=BindPaths ;;
		*) writable_setting=ReadWritePaths ;;
		esac
		if [ -n "${quorate_recovers-}" ]; then
			# Let a recovery read each entry of /tmp that its arguments name, also in a class path or after `=`.
			for path in $(printf '%s\n' "$@" | tr ':=' '[\n*]' | grep -oE '^(/var)?/tmp/[A-Za-z0-9_.+@-]+' | sort -u); do
				if [ "$path" != "$quorate_runner_folder" ]; then set -- -p "BindReadOnlyPaths=-$path" "$@"; fi
			done
		fi
		set -- --collect --service-type=exec \
			-p ProtectSystem=strict -p ProtectHome=read-only -p PrivateTmp=yes -p "$writable_setting=\"$quorate_runner_folder\"" \
			-p OOMScoreAdjust=1000 -p LimitFSIZE=infinity -p LimitAS=infinity -p LimitDATA=infinity -p LimitCORE=0 -p TasksMax=infinity \
			-p StandardOutput="append:$quorate_runner_log" -p StandardError=inherit "$@"
	fi

	timeout $((quorate_runner_seconds + 60)) systemd-run -q --unit="$quorate_runner_unit.service" \
		--description='Quorate: temporary instance' -p "$quorate_network" -p WorkingDirectory="$quorate_runner_folder" \
		-p LimitNOFILE=65536 -p TimeoutStartSec="$quorate_runner_seconds" -p RuntimeMaxSec="$quorate_runner_seconds" "$@"
)

# COMMAND…: repeats COMMAND until it succeeds, as long as the instance runs. It returns 1 if the instance has exited, 124 if its
# time limit is over, and 125 if the disk or the memory has run out.
# Reads: quorate_runner_deadline, quorate_runner_folder, quorate_runner_kills, quorate_runner_pid (from quorate_runner_start).
# Reads: quorate_runner_unit (from quorate_runner_start); quorate_runner_seconds (from quorate_runner_options).
quorate_runner_wait() {
	runner_looks=0
	while [ -e "/proc/$quorate_runner_pid" ]; do
		if "$@" 2>/dev/null; then return 0; fi
		# The member may share this disk, so 16 MiB have to stay free.
		if ! quorate_needs_room "$quorate_runner_folder" 0 16384 /dev/null 2>/dev/null; then
			quorate_runner_stop "$quorate_runner_unit"
			quorate_fail "the temporary instance was stopped, because the disk of $quorate_runner_folder is almost full: free some space there"
			return 125
		fi
		# Small data is loaded at once, so the first pauses are short.
		runner_looks=$((runner_looks + 1))
		if [ "$runner_looks" -le 8 ]; then sleep 0.03; else sleep 0.2; fi
	done
	if [ "$(quorate_oom_kills)" != "$quorate_runner_kills" ]; then
		quorate_fail "the temporary instance has exited while the kernel was killing processes for lack of memory: free some memory"
		return 125
	fi
	[ "$(quorate_uptime_seconds)" -ge "$quorate_runner_deadline" ] || return 1
	quorate_fail "the temporary instance has timed out after $quorate_runner_seconds s"
	return 124
}

# NAME FOLDER LOG [OPTION…] COMMAND…: runs COMMAND to its end, and passes on its output and its exit status. It exits with 124 if
# the time limit is over, and with 125 if COMMAND could not run.
# COMMAND sees no other process and no socket in /run, so a copied pid file cannot make it signal the member.
quorate_runner_run() (
	name=$1 folder=$2 log=$3
	shift 3
	trap 'quorate_runner_stop "$name"; rm -f -- "$log" "$log.out"' EXIT
	trap 'exit 125' HUP INT PIPE TERM
	(umask 077 && : >"$log.out") || exit 125
	quorate_runner_start "$name" "$folder" "$log" --report-exit --property=TemporaryFileSystem=/run:mode=1777 \
		--property=StandardOutput="append:$log.out" --property=StandardError="append:$log" "$@" || exit 125

	# `false` never succeeds, so this waits until the instance has exited.
	wait_error=$(quorate_runner_wait false 2>&1)
	wait_status=$?
	command_status=$(sed -n 's/^quorate-exit \([0-9]*\)$/\1/p' "$log" | tail -n 1)
	cat -- "$log.out"
	sed '/^quorate-exit /d;/^$/d' "$log" >&2
	if [ -n "$command_status" ]; then exit "$command_status"; fi

	quorate_fail "${wait_error:-the command was killed, or could not start}"
	if [ "$wait_status" = 124 ]; then exit 124; fi
	exit 125
)

# FUNCTION ARGUMENT…: runs a query in the network of the instance. A running shell cannot enter another network. But every query
# starts its client through one of the two timeout functions, so those are redefined here to enter it.
# Reads: quorate_runner_pid (from quorate_runner_start).
# shellcheck disable=SC2317 # FUNCTION calls these.
quorate_runner_inside() (
	if [ ! "/proc/$quorate_runner_pid/ns/net" -ef /proc/self/ns/net ]; then
		quorate_exec_timeout() { exec nsenter -n -t "$quorate_runner_pid" -- timeout "$@"; }
		timeout() { nsenter -n -t "$quorate_runner_pid" -- timeout "$@"; }
	fi
	"$@"
)

# NAME: stops that instance, also one that a killed run has left. systemctl exits with 5 if there is no such unit.
quorate_runner_stop() {
	timeout 120 systemctl stop -- "$1.service" 2>/dev/null
	case $? in
	0) timeout 10 systemctl reset-failed -- "$1.service" 2>/dev/null || : ;;
	5) ;;
	*) quorate_fail "$1.service cannot be stopped" ;;
	esac
}

# LINES: prints the end of the instance's output, without stack traces and secrets.
# Reads: quorate_runner_log (from quorate_runner_start).
quorate_runner_last_lines() {
	sed -e '/^goroutine [0-9].*\[/,$d' -e '/^[[:space:]]/d;/^$/d' -e 's/,"stacktrace".*//' "$quorate_runner_log" | tail -n "$1" |
		quorate_hide_secrets | cut -c 1-600
}

# Prints a time that no correction of the clock changes.
quorate_uptime_seconds() {
	cut -d . -f 1 /proc/uptime
}

# Prints how many processes the kernel has killed for lack of memory. Kernels before 4.13 do not count them.
quorate_oom_kills() {
	sed -n 's/^oom_kill //p' /proc/vmstat
}
