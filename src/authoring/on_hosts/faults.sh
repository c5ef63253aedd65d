# The faults of the scenarios. Each runs after reservation_holds, which sets $unit.

# Kills the process, and keeps systemd from starting it again.
# Reads: unit (from the caller).
fault_crash() {
	drop=/run/systemd/system/$unit.d/zz-quorate-crash.conf
	mkdir -p -- "${drop%/*}" && printf '[Service]\nRestart=no\n' >"$drop" && systemd_reload || return
	sv_kill "$unit"
	fault_await_exit || quorate_fail "$unit is still active after its processes were killed" || return
	rm -- "$drop" && systemd_reload
}

# Reads: unit (from the caller).
fault_await_exit() {
	for _ in $(seq 100); do
		case $(sv_value "$unit" SubState) in dead | failed | auto-restart) return 0 ;; esac
		sleep 0.2
	done
	return 1
}

# Starts the unit if a boot would. A fence makes that start fail.
# Reads: unit (from the caller).
fault_boot() {
	sv_reset "$unit"
	[ "$(sv_value "$unit" UnitFileState)" != enabled ] || timeout 5 systemctl start -- "$unit" || :
}

# Reads: unit (from the caller).
fault_start_empty() {
	reservation_kill && reservation_wipe || return
	timeout 5 systemctl start -- "$unit" 2>/dev/null
	fault_await_exit ||
		quorate_fail "$unit runs on an empty disk, where it may vote without its data. Name the data in the plugin's dataFiles, so that Quorate guards the start"
}

# DIR: adds two old directories of data that was set aside.
# Reads: quorate_only_file (from src/node/shell.ts).
fault_old_data() {
	dir=$(quorate_real_path "$1") && quorate_enter "${dir%/*}/" || return
	for day in 1 2; do
		old=./${dir##*/}.quorate-2020010${day}T000000Z-c1-m1
		mkdir -p -- "$old" || return
		# In a shared directory, old data counts as the service's only if it has the service's file.
		[ -z "$quorate_only_file" ] || [ -e "$old/$quorate_only_file" ] || (set -C && : >"$old/$quorate_only_file") || return
	done
}
