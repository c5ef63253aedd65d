# The start guard (S3): a latched member does not start without its data, whatever its settings say. On an empty disk it could vote
# under its former id, without the writes that it has acknowledged. $quorate_guarded is the unit, and $quorate_data_files and
# $quorate_log_files are the patterns of Service.dataFiles. Without them, these functions do nothing.

# DIR: the files that the guard requires exist.
# Reads: quorate_data_files, quorate_log_dir, quorate_log_files (from src/node/shell.ts).
# shellcheck disable=SC2086 # The patterns are expanded.
quorate_has_data() {
	set -- "$1"/${quorate_data_files-}
	[ -e "$1" ] || return
	[ -z "${quorate_log_dir-}" ] || { set -- "$quorate_log_dir"/${quorate_log_files-} && [ -e "$1" ]; }
}

# DIR: installs the guard. It is left out if it would keep the member from starting on the data that it has now.
# Reads: quorate_data_files, quorate_guarded, quorate_log_dir, quorate_log_files (from src/node/shell.ts).
quorate_guard() {
	[ -n "${quorate_guarded-}" ] && quorate_has_data "$1" || return 0
	sv_guard "$quorate_guarded" "$1" "${quorate_data_files-}" ${quorate_log_dir:+"$quorate_log_dir" "${quorate_log_files-}"}
}

# Before a start on the member's own data, which an operator may have moved: an existing guard follows it to $quorate_guarded_dir.
# Reads: quorate_guarded, quorate_guarded_dir (from src/node/shell.ts).
quorate_move_guard() {
	[ -z "${quorate_guarded_dir-}" ] || ! sv_has_guard "${quorate_guarded-}" || quorate_guard "$quorate_guarded_dir"
}

# Removes the guard, right before a start on an empty disk that the rules have allowed.
# Reads: quorate_guarded (from src/node/shell.ts).
quorate_unguard() {
	[ -z "${quorate_guarded-}" ] || (sv_unguard "$quorate_guarded")
}

# Part of the node check. Answers `guard` for a latched member with data, unless its guard is in effect.
# Reads: dir (from the caller); quorate_guarded, quorate_log_dir (from src/node/shell.ts).
quorate_check_guard() {
	[ -n "${quorate_guarded-}" ] && [ -s latch.out ] && quorate_has_data "$dir" || return 0
	sv_check_guard "$dir" ${quorate_log_dir:+"$quorate_log_dir"}
}
