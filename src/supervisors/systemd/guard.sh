# The start guard as a drop-in; see src/node/shell/guard.sh. It is the last ExecStartPre= and no assertion, because an earlier command
# of the unit may mount the disk, and because Restart= tries again only after a command has failed.

# UNIT DIR PATTERN [DIR PATTERN]: the unit starts only while each DIR has a file that matches its PATTERN. If the start would use
# another directory, that one is judged too (guard_script.sh).
# Reads: quorate_name (from quorate_name); systemd_heading (from systemd_has_proven_guard).
sv_guard() (
	[ -w /etc/systemd/system ] || exit 0
	systemd_require_own "$1" || exit
	quorate_name "$1"
	script=/var/lib/quorate/.guard/$quorate_name
	drop=/etc/systemd/system/$quorate_name.d/zz-quorate-guard.conf
	shift
	# The script keeps what it has learned about the unit for as long as the guarded directories stay the same.
	heading="# Quorate guards $1${3:+ and $3}"
	if ! systemd_has_proven_guard "$quorate_name" || [ "$systemd_heading" != "$heading" ] || [ ! -s "$script" ]; then
		systemd_write_guard_script calibrate "$script" "$quorate_name" "$@" || exit
	elif ! systemd_read_guard_script "$quorate_name"; then
		systemd_write_guard_script upgrade "$script" "$quorate_name" "$@" || exit
	fi
	as_root=$(systemd_root_prefix)
	text="$heading
# Format 2
# Without its data this member would vote under its former id, and acknowledged writes could be lost. \`quorate apply\` repairs
# such a member. To do that by hand, remove the member from its cluster first, and then delete this file.
# If you have moved the data, put its new path into Quorate's config, and run \`quorate apply\`."
	while [ $# -gt 0 ]; do
		text="$text
[Unit]
RequiresMountsFor=$(quorate_unit_word "$1") $(quorate_unit_word "$(readlink -m -- "$1")")
[Service]
ExecStartPre=$as_root/bin/sh -c 'set -- \"\$\$1\" \"\$\$1\"/$2; [ -e \"\$\$2\" ] || { echo \"\$\$1 has no data, so this member must not start: run quorate apply, or see \$\$0\" >&2; exit 1; }' $(quorate_unit_word "$drop") $(quorate_unit_word "$1" | sed 's/\$/$$/g')"
		shift 2
	done
	# Only the script's verdict prevents a start. Its own failure does not.
	text="$text
ExecStartPre=$as_root/bin/sh -c '/usr/bin/env -i PATH=/usr/bin:/bin timeout 30 sh \"\$\$0\"; [ \$\$? != 3 ]' $(quorate_unit_word "$script")"
	if [ "$(cat -- "$drop" 2>/dev/null)" = "$text" ]; then
		quorate_knows "$quorate_name" DropInPaths '*/zz-quorate-guard.conf*'
	else
		# The end of a first start or a hold reloads systemd anyway. Until then, systemd keeps what stands in for the guard.
		systemd_write_drop_in "$drop" "$text" && { systemd_awaits_first_start "$quorate_name" || systemd_reload; }
	fi && systemd_end_first_start "$quorate_name" && systemd_end_hold "$quorate_name"
)

# Prints the prefix that runs a command as root and outside the unit's sandbox. systemd has it since 231.
systemd_root_prefix() (
	version=$(systemctl --version) && version=${version#systemd } && version=${version%%[!0-9]*}
	if [ "${version:-0}" -ge 231 ]; then echo +; fi
)

# calibrate|upgrade FILE UNIT DIR PATTERN [DIR PATTERN]: writes the script that finds and judges the directories of each start.
# With `upgrade`, it replaces an outdated script.
# Reads: quorate_launch_command, quorate_launch_directories (from src/playbook/contract/launch.ts).
systemd_write_guard_script() (
	umask 022
	mode=$1
	shift
	text=$(
		echo '# Format 2'
		echo "# A part of Quorate's start guard. See zz-quorate-guard.conf."
		for pair in "unit=$2" "command=${quorate_launch_command:-^$}" "dir=$3" "files=$4" "log_dir=${5-}" "log_files=${6-}"; do
			printf 'guard_%s=%s\n' "${pair%%=*}" "$(quorate_script_word "${pair#*=}")"
		done
		printf '%b\n' "${quorate_launch_directories-}"
		systemd_print_guard_functions
	) || exit
	if [ "$mode" = upgrade ] && systemd_guard_script_refuses "$1"; then
		# A new calibration would permit the settings that the former script refuses. So print that script's calibration, in
		# place of its last line.
		# shellcheck disable=SC2016 # The script expands the variable.
		calibration=$(sed '$c printf %s "$guard_calibration"' "$1" | sh)
	else
		calibration=$(printf '%s\n' "$text" guard_calibrate | timeout 30 sh)
	fi || { quorate_fail "cannot read what $2 starts"; exit; }
	read_as=$(printf '%s\n' "$calibration" | head -n 1)
	# The node check reads the first line.
	if [ "$read_as" = "$3" ] || [ "$read_as" -ef "$3" ]; then read_as=''; else read_as=${read_as:-unknown}; fi
	log_read_as=$(printf '%s\n' "$calibration" | sed -n 2p)
	case $log_read_as/ in / | "$3"/*) ;; *) [ "$log_read_as" -ef "${5:-$3}" ] || read_as=${read_as:-$log_read_as} ;; esac
	systemd_write_drop_in "$1" "#${read_as:+ $read_as}
$text
guard_calibration=$(quorate_script_word "$calibration")
guard_judge"
)

# UNIT: succeeds if its guard has a script of the present format. Sets systemd_reading to the directory that the unit seemed to use
# when the script was written, if that is not the guarded one.
systemd_read_guard_script() {
	{ read -r _ systemd_reading && read -r systemd_text; } 2>/dev/null <"/var/lib/quorate/.guard/$1" && [ "$systemd_text" = '# Format 2' ]
}

# FILE: succeeds if this script of a guard would prevent the next start. Sets systemd_refusal to its message.
systemd_guard_script_refuses() {
	systemd_refusal=$(timeout 30 sh "$1" 2>&1)
	[ $? = 3 ]
}

# UNIT: before a planned stop, refuses with quorate_stays if the guard's script would prevent the next start.
# Reads: systemd_refusal (from systemd_guard_script_refuses).
systemd_passes_guard() {
	if systemd_has_proven_guard "$1" && systemd_guard_script_refuses "/var/lib/quorate/.guard/$1"; then
		quorate_stays "its start guard says: ${systemd_refusal#error: }" "correct the directory in the service's settings"
	fi
}

# UNIT: it has a guard of the format that is only written after systemd_require_own. Sets systemd_heading, the guard's first line.
systemd_has_proven_guard() {
	systemd_heading=''
	{ read -r systemd_heading && read -r systemd_text; } 2>/dev/null <"/etc/systemd/system/$1.d/zz-quorate-guard.conf" &&
		[ "$systemd_text" = '# Format 2' ]
}

# UNIT KEY=VALUE…: variables for a start on an empty disk. They win over the unit's own, also after a reboot, and no file of another
# tool is edited for them. They take the place of the guard, and end as soon as the guard is back.
# Reads: quorate_name (from quorate_name); quorate_written (from quorate_value).
systemd_first_start() (
	quorate_name "$1"
	first=/etc/systemd/system/$quorate_name.d/zz-quorate-first text=''
	shift
	for pair; do
		quorate_value "${pair#*=}" || exit
		text="$text
${pair%%=*}=$quorate_written"
	done
	# EnvironmentFile= takes a pattern, and the name of a unit may have a backslash.
	systemd_write_drop_in "$first.env" "# See zz-quorate-first.conf.$text" &&
		systemd_write_drop_in "$first.conf" "# Settings with which this member joins. Quorate deletes them when the member has its data.
[Service]
EnvironmentFile=$(printf '%s\n' "$first.env" | tr '\134' '?')" &&
		quorate_knows "$quorate_name" DropInPaths '*/zz-quorate-first.conf*'
)

# UNIT: deletes those variables. A process that runs keeps them.
# Reads: quorate_name (from quorate_name).
systemd_end_first_start() {
	quorate_name "$1"
	set -- "/etc/systemd/system/$quorate_name.d/zz-quorate-first"
	[ -e "$1.env" ] || return 0
	rm -f -- "$1.conf" && quorate_sync "${1%/*}" && systemd_reload && rm -f -- "$1.env" || return
	rmdir -- "${1%/*}" 2>/dev/null || :
}

# UNIT FILE: holds the unit: on an empty disk it starts only while FILE exists. That is for settings of a first start that are stored
# under /run, because after a boot the unit would start with its own. The hold takes the place of the guard, and ends as soon as the
# guard is back. The caller reloads systemd.
# Reads: quorate_data_files, quorate_guarded_dir, quorate_log_dir, quorate_log_files (from src/node/shell.ts).
# Reads: quorate_name (from quorate_name).
systemd_hold_without() (
	[ -n "${quorate_guarded_dir-}" ] && [ -w /etc/systemd/system ] || exit 0
	quorate_name "$1"
	drop=/etc/systemd/system/$quorate_name.d/zz-quorate-hold.conf
	# A failed first start may have created other files, but no log.
	dir=$quorate_guarded_dir files=${quorate_data_files-}
	if [ -n "${quorate_log_dir-}" ]; then dir=$quorate_log_dir files=${quorate_log_files-}; fi
	systemd_write_drop_in "$drop" "# This member is joining. Without Quorate's settings it could create a cluster of its own. \`quorate apply\` continues the join.
# To start the member by hand instead, delete this file.
[Service]
ExecStartPre=$(systemd_root_prefix)/bin/sh -c 'set -- \"\$\$1\" \"\$\$2\"/$files; [ -e \"\$\$1\" ] || [ -e \"\$\$2\" ] || { echo \"this member has not joined yet, so it must not start: run quorate apply, or see \$\$0\" >&2; exit 1; }' $(quorate_unit_word "$drop") $(quorate_unit_word "$2") $(quorate_unit_word "$dir" | sed 's/\$/$$/g')"
)

# UNIT: removes its hold, if it has one.
# Reads: quorate_name (from quorate_name).
systemd_end_hold() {
	quorate_name "$1"
	systemd_remove_drop_in "/etc/systemd/system/$quorate_name.d/zz-quorate-hold.conf"
}

# UNIT: succeeds if the variables of a first start, or a hold, take the place of its guard.
# Reads: quorate_name (from quorate_name).
systemd_awaits_first_start() {
	quorate_name "$1"
	[ -e "/etc/systemd/system/$quorate_name.d/zz-quorate-first.env" ] || [ -e "/etc/systemd/system/$quorate_name.d/zz-quorate-hold.conf" ]
}

# UNIT: installs the guard although the disk may be empty.
# Reads: quorate_data_files, quorate_guarded_dir, quorate_log_dir, quorate_log_files (from src/node/shell.ts).
systemd_guard_empty_disk() {
	[ -n "${quorate_guarded_dir-}" ] || return 0
	sv_guard "$1" "$quorate_guarded_dir" "${quorate_data_files-}" ${quorate_log_dir:+"$quorate_log_dir" "${quorate_log_files-}"}
}

# UNIT: a join has ended early. The guard takes over again, because a fence is removed before the next join writes its settings.
systemd_give_up_first_start() {
	if systemd_awaits_first_start "$1"; then systemd_guard_empty_disk "$1"; fi
}

# UNIT: it has a guard.
# Reads: quorate_name (from quorate_name).
sv_has_guard() {
	quorate_name "$1"
	[ -e "/etc/systemd/system/$quorate_name.d/zz-quorate-guard.conf" ]
}

# UNIT: removes its guard, if it has one.
# Reads: quorate_name (from quorate_name).
sv_unguard() {
	quorate_name "$1"
	systemd_delete_drop_in "/etc/systemd/system/$quorate_name.d/zz-quorate-guard.conf" || return
	systemd_forget_drop_in "$1" zz-quorate-guard.conf || return
	rm -f -- "/var/lib/quorate/.guard/$quorate_name" || return
	rmdir /var/lib/quorate/.guard 2>/dev/null || :
}

# DIR [LOGDIR]: after sv_check, answers `guard` with `missing` or `outdated` if sv_guard would help, or with the reason why it would not.
# Reads: systemd_heading (from systemd_has_proven_guard); unit (from the caller).
sv_check_guard() {
	guard_unit='' guard_runs='' systemd_reading=''
	while IFS='=' read -r key value; do
		case $key=$value in
		LoadState=loaded) ;;
		LoadState=*) return ;;
		Id=*) guard_unit=$value ;;
		DropInPaths=*zz-quorate-guard.conf*) guard_runs=${guard_runs:-listed} ;;
		ExecStartPre=*zz-quorate-guard.conf*) guard_runs=yes ;;
		esac
	done <unit.out
	[ -n "$guard_unit" ] && [ ! -s foreign-unit.out ] || return 0
	if [ "$guard_runs" = yes ] && ! systemd_read_guard_script "$guard_unit" && [ -w /etc/systemd/system ]; then
		tell guard outdated
	elif systemd_has_proven_guard "$guard_unit" && [ "$systemd_heading" = "# Quorate guards $1${2:+ and $2}" ] && [ -n "$guard_runs" ]; then
		[ "$guard_runs" = yes ] || tell guard "a later drop-in of $unit resets ExecStartPre="
		[ -z "$systemd_reading" ] || tell guard-reading "$systemd_reading"
	elif [ -w /etc/systemd/system ] || [ ! -O /proc/1 ]; then
		tell guard missing
	else
		tell guard '/etc/systemd/system is read-only'
	fi
}
