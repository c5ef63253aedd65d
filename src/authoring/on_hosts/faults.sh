# The faults of the scenarios. Each runs after reservation_holds, which sets $unit.

# Kills the process, and keeps systemd from starting it again.
# Reads: unit (from the caller).
fault_crash() {
	crash_drop_in=/run/systemd/system/$unit.d/zz-quorate-crash.conf
	mkdir -p -- "${crash_drop_in%/*}" || return
	printf '[Service]\nRestart=no\n' >"$crash_drop_in" || return
	systemd_reload || return
	sv_kill "$unit"
	if ! fault_await_exit "$unit"; then
		quorate_fail "$unit is still active after its processes were killed"
		return
	fi
	rm -- "$crash_drop_in" || return
	systemd_reload
}

# UNIT: waits at most 20 s until the unit's process has exited.
fault_await_exit() {
	for _ in $(seq 100); do
		case $(sv_value "$1" SubState) in dead | failed | auto-restart) return 0 ;; esac
		sleep 0.2
	done
	return 1
}

# Starts the unit if a boot would. A fence makes that start fail.
# Reads: unit (from the caller).
fault_boot() {
	sv_reset "$unit"
	if [ "$(sv_value "$unit" UnitFileState)" = enabled ]; then timeout 5 systemctl start -- "$unit"; fi
	return 0
}

# Deletes the data, and starts the unit. Fails if the service then keeps running.
# Reads: unit (from the caller).
fault_start_empty() {
	reservation_kill || return
	reservation_wipe || return
	timeout 5 systemctl start -- "$unit" 2>/dev/null
	if ! fault_await_exit "$unit"; then
		quorate_fail "$unit runs on an empty disk, where it may vote without its data. Name the data in the plugin's dataFiles, so that Quorate guards the start"
	fi
}

# DIR: adds two old directories of data that was set aside.
# Reads: quorate_only_file (from src/node/shell.ts).
fault_old_data() (
	dir=$(quorate_real_path "$1") || exit
	quorate_enter "${dir%/*}/" || exit
	# With this option, a redirection only creates new files.
	set -C
	for day in 1 2; do
		old=./${dir##*/}.quorate-2020010${day}T000000Z-c1-m1
		mkdir -p -- "$old" || exit
		# In a shared directory, old data counts as the service's only if it has the service's file.
		if [ -n "$quorate_only_file" ] && [ ! -e "$old/$quorate_only_file" ]; then
			: >"$old/$quorate_only_file" || exit
		fi
	done
)
