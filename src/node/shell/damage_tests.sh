# Tests on a copy of a member's data, before an unattended rebuild (S15; see src/plan/damage_tests.ts) and before a recovery (S19).

# SERVICE NODE UNIT DIR COMMAND…: refuses unless COMMAND returns 3, for damaged data. It returns 0 for intact data.
quorate_prove_damage() (
	service=$1 node=$2 unit=$3 dir=$4
	shift 4
	said=$("$@" 2>&1)
	code=$? why=$(printf '%s\n' "$said" | tail -n 1 | cut -c 1-400)
	case $code in
	3) printf '%s\n' "the data is damaged: $why" ;;
	0) quorate_refuse "a copy of the data is intact when it is tested outside the limits of $unit" "find the cause on $node" ;;
	*) quorate_refuse "the test of the data could not run: ${why:-exit code $code}" "correct that on $node" ;;
	esac
)

# SERVICE NODE UNIT DIR COMMAND…: refuses unless COMMAND has seen the service start on empty data. A warning says that it has not.
quorate_prove_empty_start() (
	service=$1 node=$2 unit=$3 dir=$4
	shift 4
	if said=$("$@" 2>&1); then
		why=$(printf '%s\n' "$said" | sed -n 's/^warning: //p' | tail -n 1)
		[ -n "$why" ] || exit 0
	else
		why=$(printf '%s\n' "$said" | sed -n '/^quorate-refuses$/{n;p;}' | tail -n 1)
		[ -n "$why" ] || why=$(printf '%s\n' "$said" | tail -n 1)
	fi
	quorate_refuse "the data is damaged, but a test start on empty data has not succeeded either: $why" "correct that on $node"
)

# SERVICE UNIT DIR COMMAND…: runs the test before a recovery. A node that restores a snapshot may never have had data.
quorate_load_copy() (
	service=$1 unit=$2 dir=$3 quorate_recovers=yes
	shift 3
	quorate_can_confine || { quorate_warn "the data was not tested, because this host cannot run a copy in a private network"; exit 0; }
	parent=$(quorate_real_path "${dir%/*}/") && (umask 022 && mkdir -p -- "$parent") && "$@"
)

# Creates the empty folder /proc/self/fd/6/data on the disk of the data. It is deleted when this shell exits.
# Reads: dir, service (from etcd_load); quorate_next (from quorate_next).
quorate_test_folder() {
	quorate_next "$dir" || return
	quorate_test_dir=${quorate_next%next}test quorate_test_unit=quorate-test-$service quorate_test_log=/run/quorate-test-$service.log
	quorate_test_end
	trap quorate_test_end EXIT
	trap 'exit 1' HUP INT PIPE TERM
	quorate_private_dir "$quorate_test_dir" && mkdir /proc/self/fd/6/data
}

# Removes a test, also that of a run which was killed.
# Reads: quorate_test_dir, quorate_test_log, quorate_test_unit (from quorate_test_folder).
quorate_test_end() {
	quorate_runner_stop "$quorate_test_unit"
	rm -rf --one-file-system -- "$quorate_test_dir" "$quorate_test_log"
}

# LISTFN KIB: copies files into that folder, if KIB stay free. LISTFN prints a line `FOLDER PATH` for each. A unit that keeps
# restarting may write to them meanwhile, and a torn copy would pass for damage.
# Reads: quorate_test_dir (from quorate_test_folder).
quorate_test_copy() {
	quorate_test_folder && quorate_files=$("$1") || return
	quorate_used=$(printf '%s\n' "$quorate_files" | cut -d ' ' -f 2- | tr '\n' '\000' | du -ckD --files0-from=- 2>/dev/null | sed -n '$s/[^0-9].*//p')
	quorate_runner_room "$quorate_test_dir" $((${quorate_used:-0} + $2)) || return
	for _ in 1 2 3 4 5; do
		quorate_before=$(quorate_test_stamps "$1")
		rm -rf /proc/self/fd/6/data && mkdir /proc/self/fd/6/data || return
		quorate_why=$("$1" | while read -r folder file; do
			case $file in /*) [ -f "$file" ] || [ -L "$file" ] || continue ;; *) continue ;; esac
			mkdir -p -- "/proc/self/fd/6/data/$folder" && quorate_copy "$file" "/proc/self/fd/6/data/$folder/${file##*/}" 2>&1 || exit
		done)
		set -- "$1" $?
		[ "$(quorate_test_stamps "$1")" = "$quorate_before" ] || continue
		[ "$2" = 0 ] || { quorate_fail "the data cannot be copied: $quorate_why"; return; }
		chmod -R u+rwX /proc/self/fd/6/data
		return
	done
	quorate_fail "the data keeps changing while it is copied"
}

# LISTFN: prints the sizes and times of these files.
quorate_test_stamps() {
	"$1" | cut -d ' ' -f 2- | tr '\n' '\000' | xargs -0 stat -L -c '%n %s %y %i' -- 2>&1
}

# READYFN FATAL DAMAGE [OPTION…] COMMAND…: runs the service in that folder with quorate_runner_start, as the chosen user. 0: READYFN has
# succeeded for its process id. 3: it has exited, and from a line that matches FATAL on, its output matches DAMAGE.
# 2: the test could not run to its end.
# Reads: quorate_become (from the caller); quorate_runner_pid (from quorate_runner_start).
# Reads: quorate_test_dir, quorate_test_log, quorate_test_unit (from quorate_test_folder).
quorate_test_run() {
	quorate_is_ready=$1 quorate_fatal=$2 quorate_damage=$3 quorate_test_options=--seconds=900
	shift 3
	while [ "${1#--}" != "$1" ]; do quorate_test_options="$quorate_test_options $1" && shift; done
	# shellcheck disable=SC2086
	quorate_give /proc/self/fd/6/data &&
		quorate_runner_start "$quorate_test_unit" "$quorate_test_dir/data" "$quorate_test_log" --expand $quorate_test_options $quorate_become "$@" || return 2
	quorate_test_pid=$quorate_runner_pid
	quorate_runner_wait "$quorate_is_ready" "$quorate_test_pid"
	case $? in
	0) quorate_runner_stop "$quorate_test_unit"; return ;;
	124 | 125) return 2 ;;
	esac
	quorate_why=$(sed -nE "/$quorate_fatal/,\$p" "$quorate_test_log" | grep -aoE -m 1 "($quorate_damage)[^\"]*" | head -n 1)
	[ -z "$quorate_why" ] || { quorate_fail "$quorate_why"; return 3; }
	quorate_fail "the service has exited without a sign of damage: $(quorate_runner_last_lines 1)"
}

# PORT: starts the unit of a preflight, and refuses unless its process listens on PORT and still runs a second later.
# Reads: called (from ceph_starts_empty or kafka_starts_empty); node, unit (from the caller).
# Reads: trial_dir, trial_unit (from quorate_trial); trial_said (from quorate_trial_tells).
quorate_preflight_listens() {
	quorate_trial_start
	preflight_pid=$(sv_value "$trial_unit" MainPID)
	while [ -e "$trial_dir" ] && [ -e "/proc/${preflight_pid:-0}" ]; do
		[ "/proc/$preflight_pid/ns/net" -ef /proc/self/ns/net ] || ! quorate_listens "$preflight_pid" '' "$1" ||
			{ sleep 1 && [ -e "/proc/$preflight_pid" ] && quorate_trial_over && return; }
		sleep 0.25
	done
	quorate_trial_tells 1 .
	quorate_refuse "$called does not start when $unit starts it: $(printf '%s\n' "$trial_said" | grep -av '^[[:space:]]' | tail -n 2 | tr '\n' ' ' | cut -c 1-400)" \
		"correct that on $node"
}
