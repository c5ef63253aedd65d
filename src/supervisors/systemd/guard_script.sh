# The part of the start guard that finds the directories of a start. guard.sh stores it on the node, after ../start/command.sh.
# Reads: guard_unit, guard_command, guard_dir, guard_files, guard_log_dir, guard_log_files; and what guard_calibrate has printed.

# Prints as NAME=VALUE all that may name the data directory of a service whose plugin does not say what does.
# Reads: guard_files (from src/supervisors/systemd/guard.sh); start_text (from start_read).
guard_candidates() {
	case $start_text in container*)
		start_flags | sed -nE 's/^(v|volume)=(\/[^:]*):([^:]*).*/volume:\3=\2/p'
		return
		;;
	esac
	start_flags | sed 's/^/flag:/'
	start_words | while IFS= read -r word; do
		case $word in
		*/"$guard_files") word=${word#-*=} && printf 'file=%s\n' "${word%/"$guard_files"}" ;;
		*.conf | *.cfg | *.properties | *.yml | *.yaml | *.toml | *.ini | *.json | *.hcl) start_settings "${word#-*=}" | sed 's/^/setting:/' ;;
		esac
	done
	start_variables | sed '/^HOME=/d;s/^/variable:/'
}

# Prints NAME=REST for the candidates that name the data directory now. REST is its path inside a container's volume.
# Reads: guard_dir (from src/supervisors/systemd/guard.sh).
guard_find_sources() {
	guard_candidates | while IFS='=' read -r name value; do
		value=$(start_path "${value%/}") || continue
		if [ "$value" = "$guard_dir" ] || [ "$value" -ef "$guard_dir" ]; then
			printf '%s=\n' "$name"
		else
			case $name=$guard_dir in volume:*="$value"/*) printf '%s=%s\n' "$name" "${guard_dir#"$value"}" ;; esac
		fi
	done
}

# Prints the directory that guard_sources name. One of them may be for other files, so the data has moved only if all say so.
# Reads: guard_dir (from src/supervisors/systemd/guard.sh); guard_sources (from guard_calibrate or guard_judge).
guard_follow_sources() {
	candidates=$(guard_candidates)
	printf '%s\n' "$guard_sources" | {
		path=''
		while IFS='=' read -r name rest; do
			path=$(start_path "$(printf '%s\n' "$candidates" | start_value "$name")") || exit
			path=${path%/}$rest
			[ ! "$path" -ef "$guard_dir" ] || break
		done
		printf '%s\n' "$path"
	}
}

# Sets start_data and start_log, each to a directory or to nothing if that is unknown.
# Reads: start_text (from start_read).
guard_find_directories() {
	start_data='' start_log=''
	if [ "${start_text#host}" != "$start_text" ] && command -v start_directories >/dev/null; then
		start_directories || start_data='' start_log=''
	else
		start_data=$(guard_follow_sources)
	fi
	# An unknown path, which has the byte 1, is not judged at all. So it is no guess.
	for path in "$start_data" "${start_log:-/}"; do
		case $path in *[[:cntrl:]]*) ;; [!/]* | *[!A-Za-z0-9/._@-]*) start_is_guess=yes ;; esac
	done
	start_data=$(start_path "$start_data")
	start_log=$(start_path "$start_log")
}

# The reading cannot be wrong: all paths are plain, and none is a default.
# Reads: guard_dir, guard_log_dir (from src/supervisors/systemd/guard.sh); guard_unit (from sv_check_guard).
# Reads: start_is_guess (from guard_find_directories).
guard_reads_exactly() {
	case $guard_dir$guard_log_dir in *[!A-Za-z0-9/._@-]*) return 1 ;; esac
	[ -z "${start_is_guess-}" ] && start_is_exact "$guard_unit"
}

# Prints what the unit seems to use while the guard is installed: a line for each directory, and then the sources.
# Reads: guard_command, guard_dir (from src/supervisors/systemd/guard.sh); guard_unit (from sv_check_guard).
guard_calibrate() {
	start_read "$guard_unit" "$guard_command" || { [ $? = 1 ]; return; }
	guard_sources=$(guard_find_sources)
	guard_find_directories
	# Settings that already name another directory are wrong, and get no exception.
	if [ -n "$start_data" ] && guard_reads_exactly; then start_data=$guard_dir start_log=''; fi
	printf '%s\n' "$start_data" "$start_log" "$guard_sources"
}

# DIR PATTERN: prints when the newest such file was written, or nothing.
guard_last_write() {
	# shellcheck disable=SC2086 # The pattern is expanded.
	stat -L -c %Y -- "$1"/$2 2>/dev/null | sort -n | tail -n 1
}

# USED CALIBRATED LATCHED PATTERN: exits with 3 if the start must not use the directory USED.
# The reader may misread a script, and that must not keep a member down. So only a change since the calibration counts.
guard_judge_directory() {
	if [ -z "$1" ] || [ "$1" = "$2" ] || [ "$1" -ef "$3" ]; then return; fi
	written=$(guard_last_write "$1" "$4")
	latched=$(guard_last_write "$3" "$4")
	if [ -z "$written" ]; then
		flaw='has no data'
	elif [ "$written" -lt "${latched:-0}" ]; then
		flaw='has older data'
	else
		return 0
	fi
	printf '%s\n' "error: this start would use $1, which $flaw, so this member must not start. Its data is in $3: correct the service's settings" >&2
	exit 3
}

# Reads: guard_calibration, guard_command, guard_dir, guard_files, guard_log_dir (from src/supervisors/systemd/guard.sh).
# Reads: guard_log_files, start_log_inside (from start_directories); guard_unit (from sv_check_guard).
# Reads: start_data, start_log (from guard_find_directories).
guard_judge() {
	start_read "$guard_unit" "$guard_command" || return 0
	guard_sources=$(printf '%s\n' "$guard_calibration" | sed 1,2d)
	guard_find_directories
	guard_judge_directory "$start_data" "$(printf '%s\n' "$guard_calibration" | sed -n 1p)" "$guard_dir" "$guard_files"
	guard_judge_directory "$start_log" "$(printf '%s\n' "$guard_calibration" | sed -n 2p)" \
		"${guard_log_dir:-$guard_dir${start_log_inside-}}" "${guard_log_files:-$guard_files}"
}
