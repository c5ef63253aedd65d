# Starts a service on a copy of a member's data, to learn whether that data can be loaded. This happens before an unattended rebuild
# (S15; see src/plan/damage_tests.ts) and before a recovery (S19). The copy runs confined, through the runner (runner.sh).
#
# The first three functions are called by steps. Each sets the variables service, unit and dir, and calls a plugin's test as COMMAND.
# That test uses the quorate_test_* functions below.

# SERVICE NODE UNIT DIR COMMAND…: refuses unless COMMAND proves that the data is damaged. COMMAND exits with 3 for damaged data, and
# with 0 for intact data. The last line of its output is the reason.
quorate_prove_damage() (
	service=$1 node=$2 unit=$3 dir=$4
	shift 4
	output=$("$@" 2>&1)
	status=$?
	reason=$(printf '%s\n' "$output" | tail -n 1 | cut -c 1-400)
	case $status in
	3) printf '%s\n' "the data is damaged: $reason" ;;
	0) quorate_refuse "a copy of the data is intact when it is tested outside the limits of $unit" "find the cause on $node" ;;
	*) quorate_refuse "the test of the data could not run: ${reason:-exit code $status}" "correct that on $node" ;;
	esac
)

# SERVICE NODE UNIT DIR COMMAND…: refuses unless COMMAND, a preflight, has seen the service start on empty data. A preflight that
# could not test this succeeds with a warning, which is not enough here.
quorate_prove_empty_start() (
	service=$1 node=$2 unit=$3 dir=$4
	shift 4
	if output=$("$@" 2>&1); then
		reason=$(printf '%s\n' "$output" | sed -n 's/^warning: //p' | tail -n 1)
		if [ -z "$reason" ]; then exit 0; fi
	else
		# quorate_refuse prints its reason after the line `quorate-refuses`.
		reason=$(printf '%s\n' "$output" | sed -n '/^quorate-refuses$/{n;p;}' | tail -n 1)
		if [ -z "$reason" ]; then reason=$(printf '%s\n' "$output" | tail -n 1); fi
	fi
	quorate_refuse "the data is damaged, but a test start on empty data has not succeeded either: $reason" "correct that on $node"
)

# SERVICE UNIT DIR COMMAND…: runs COMMAND, the test before a recovery.
quorate_load_copy() (
	service=$1 unit=$2 dir=$3
	shift 3
	# The runner reads this variable.
	quorate_recovers=yes
	if ! quorate_can_confine; then
		quorate_warn "the data was not tested, because this host cannot run a copy in a private network"
		exit 0
	fi
	# The test folder is beside DIR. A node that restores a snapshot may never have had data, and so may lack the parent of DIR.
	parent=$(quorate_real_path "${dir%/*}/") || exit
	(umask 022 && mkdir -p -- "$parent") || exit
	"$@"
)

# Creates the test folder on the disk of the data, and opens it as descriptor 6. The copy belongs in its empty subfolder
# /proc/self/fd/6/data. The test folder is deleted when this shell exits.
# Sets quorate_test_dir to its path, and quorate_test_unit and quorate_test_log for the instance that will run in it.
# Reads: dir, service (from the caller); quorate_next (from quorate_next).
quorate_test_folder() {
	quorate_next "$dir" || return
	quorate_test_dir=${quorate_next%next}test
	quorate_test_unit=quorate-test-$service
	quorate_test_log=/run/quorate-test-$service.log
	# A run that was killed may have left a test.
	quorate_test_end
	trap quorate_test_end EXIT
	trap 'exit 1' HUP INT PIPE TERM
	quorate_private_dir "$quorate_test_dir" && mkdir /proc/self/fd/6/data
}

# Stops the instance, and deletes the test folder and the log.
# Reads: quorate_test_dir, quorate_test_log, quorate_test_unit (from quorate_test_folder).
quorate_test_end() {
	quorate_runner_stop "$quorate_test_unit"
	rm -rf --one-file-system -- "$quorate_test_dir" "$quorate_test_log"
}

# LISTFN KIB: creates the test folder, and copies the member's files into it. It fails unless KIB stay free after that.
# LISTFN is a function that prints a line `FOLDER PATH` for each file: PATH is copied into the subfolder FOLDER of the copy.
# Reads: quorate_test_dir (from quorate_test_folder).
quorate_test_copy() {
	copy_list_files=$1 copy_spare_kib=$2
	quorate_test_folder || return
	copy_list=$("$copy_list_files") || return
	copy_kib=$(printf '%s\n' "$copy_list" | cut -d ' ' -f 2- | tr '\n' '\000' | du -ckD --files0-from=- 2>/dev/null | sed -n '$s/[^0-9].*//p')
	quorate_runner_room "$quorate_test_dir" $((${copy_kib:-0} + copy_spare_kib)) || return

	# A unit that keeps restarting may write to the files meanwhile, and a torn copy would look like damage. So a copy counts
	# only if the files are the same before and after it.
	for _ in 1 2 3 4 5; do
		copy_stamps_before=$(quorate_test_stamps "$copy_list_files")
		rm -rf /proc/self/fd/6/data || return
		mkdir /proc/self/fd/6/data || return
		copy_error=$("$copy_list_files" | quorate_copy_listed /proc/self/fd/6/data)
		copy_status=$?
		if [ "$(quorate_test_stamps "$copy_list_files")" != "$copy_stamps_before" ]; then continue; fi

		if [ "$copy_status" != 0 ]; then
			quorate_fail "the data cannot be copied: $copy_error"
			return
		fi
		chmod -R u+rwX /proc/self/fd/6/data
		return
	done
	quorate_fail "the data keeps changing while it is copied"
}

# TARGET: copies the files that the lines `FOLDER PATH` on stdin name into TARGET/FOLDER. The error of a copy goes to stdout.
quorate_copy_listed() (
	target=$1
	while read -r folder file; do
		case $file in /*) ;; *) continue ;; esac
		# The list may have a pattern that matches no file.
		if [ ! -f "$file" ] && [ ! -L "$file" ]; then continue; fi
		mkdir -p -- "$target/$folder" || exit
		quorate_copy "$file" "$target/$folder/${file##*/}" 2>&1 || exit
	done
)

# LISTFN: prints the name, size, time and inode of each listed file.
quorate_test_stamps() {
	"$1" | cut -d ' ' -f 2- | tr '\n' '\000' | xargs -0 stat -L -c '%n %s %y %i' -- 2>&1
}

# READYFN FATAL DAMAGE [OPTION…] COMMAND…: runs COMMAND on the copy, as the user that users.sh has chosen, until the function READYFN
# succeeds for its process id. The options are those of quorate_runner_start. FATAL and DAMAGE are regular expressions. It returns:
#   0   READYFN has succeeded
#   1   the service has exited without a sign of damage
#   2   the test could not run to its end
#   3   the service has exited, and its output matches DAMAGE in or after the first line that matches FATAL
# With 3, it sets quorate_why to that match.
# Reads: quorate_become (from the caller); quorate_runner_pid (from quorate_runner_start).
# Reads: quorate_test_dir, quorate_test_log, quorate_test_unit (from quorate_test_folder).
quorate_test_run() {
	run_is_ready=$1 run_fatal_pattern=$2 run_damage_pattern=$3
	shift 3
	run_options=--seconds=900
	while [ "${1#--}" != "$1" ]; do
		run_options="$run_options $1"
		shift
	done

	quorate_give /proc/self/fd/6/data || return 2
	# shellcheck disable=SC2086 # These variables are lists of words.
	quorate_runner_start "$quorate_test_unit" "$quorate_test_dir/data" "$quorate_test_log" \
		--expand $run_options $quorate_become "$@" || return 2
	quorate_runner_wait "$run_is_ready" "$quorate_runner_pid"
	case $? in
	0)
		quorate_runner_stop "$quorate_test_unit"
		return
		;;
	124 | 125) return 2 ;;
	esac

	quorate_why=$(sed -nE "/$run_fatal_pattern/,\$p" "$quorate_test_log" | grep -aoE -m 1 "($run_damage_pattern)[^\"]*" | head -n 1)
	if [ -n "$quorate_why" ]; then
		quorate_fail "$quorate_why"
		return 3
	fi
	quorate_fail "the service has exited without a sign of damage: $(quorate_runner_last_lines 1)"
}

# PORT: starts the unit of a preflight (src/supervisors/systemd/preflight.sh). It refuses unless the unit's process listens on PORT,
# and still runs a second later. If the host cannot isolate that unit, the service was never started, so this only warns.
# Reads: called (from the caller); node, unit (from the caller).
# Reads: trial_dir, trial_unit (from quorate_trial); trial_said, trial_why (from quorate_trial_tells).
quorate_preflight_listens() {
	preflight_port=$1
	quorate_trial_start
	preflight_pid=$(sv_value "$trial_unit" MainPID)
	while [ -e "$trial_dir" ] && [ -e "/proc/${preflight_pid:-0}" ]; do
		# Until the process has entered its own network, the listener on that port could be the real member.
		if [ ! "/proc/$preflight_pid/ns/net" -ef /proc/self/ns/net ] && quorate_listens "$preflight_pid" '' "$preflight_port"; then
			if sleep 1 && [ -e "/proc/$preflight_pid" ] && quorate_trial_over; then return 0; fi
		fi
		sleep 0.25
	done

	# This sets trial_said to the unit's output.
	quorate_trial_tells 1 .
	case $trial_said in *quorate-shared-network*) quorate_cannot=$trial_why ;; esac
	if [ -n "$quorate_cannot" ]; then
		quorate_warn "$unit cannot be tested: $quorate_cannot"
		return
	fi
	preflight_error=$(printf '%s\n' "$trial_said" | grep -av '^[[:space:]]' | tail -n 2 | tr '\n' ' ' | cut -c 1-400)
	quorate_refuse "$called does not start when $unit starts it: $preflight_error" "correct that on $node"
}
