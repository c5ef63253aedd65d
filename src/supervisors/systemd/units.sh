# Enables and disables units, writes unit files and drop-ins, and reloads systemd when it needs that.

# UNIT: sets quorate_name to the unit's real name. systemd is queried only if the unit or its template is a link, as an alias is.
quorate_name() {
	quorate_name=$1
	for quorate_folder in /etc/systemd/system /run/systemd/system /usr/local/lib/systemd/system /usr/lib/systemd/system /lib/systemd/system; do
		[ -L "$quorate_folder/$1" ] || [ -L "$quorate_folder/${1%%@*}@.service" ] || continue
		quorate_name=$(sv_value "$1" Id 2>/dev/null)
		quorate_name=${quorate_name:-$1}
		return
	done
}

# enable|disable UNIT: changes the unit's links on the disk, without a reload of systemd, and flushes them.
# Reads: quorate_name (from quorate_name).
quorate_boot() {
	boot_verb=$1 boot_unit=$2
	# systemd does not enable an alias, so the unit's real name is needed.
	quorate_name "$boot_unit"
	if [ "$boot_verb" = disable ] && [ -L "/etc/systemd/system/$boot_unit" ]; then
		# That link is an alias, or leads to a unit file elsewhere. `systemctl disable` would delete it too.
		for boot_folder in /etc/systemd/system/*.wants /etc/systemd/system/*.requires; do
			rm -f -- "$boot_folder/$quorate_name" "$boot_folder/$boot_unit" || return
		done
	else
		systemd_change_links "$boot_verb" "$quorate_name" || return
	fi

	# systemctl does not flush its links. If a power cut left a member disabled, it would count as stopped by an operator.
	set -- /etc/systemd/system
	for boot_folder in /etc/systemd/system/*.wants /etc/systemd/system/*.requires; do
		if [ -d "$boot_folder" ]; then set -- "$@" "$boot_folder"; fi
	done
	quorate_sync "$@"
}

# enable|disable UNIT: runs that systemctl command. The first try skips the SysV links, which take half a second on Debian, and
# which systemd ignores if there is a unit.
systemd_change_links() {
	links_verb=$1 links_unit=$2
	set -- /etc/systemd/system/*.service
	links_files_before=" $* "
	if ! SYSTEMCTL_SKIP_SYSV=1 timeout 30 systemctl "$links_verb" -q --no-reload -- "$links_unit" 2>/dev/null; then
		timeout 30 systemctl "$links_verb" -q --no-reload -- "$links_unit" || return
	fi
	if [ "$links_verb" = enable ]; then
		systemd_check_new_aliases "$links_unit" "$links_files_before"
	fi
}

# UNIT FILES_BEFORE: handles the aliases that enabling UNIT has created. FILES_BEFORE lists the earlier unit files, between spaces.
# Another unit may already name such an alias, as Debian's ovn-northd does, so that systemd has loaded it as a missing unit. At the
# next reload, systemd 252 may then give a running unit the state of the missing one, and later crash. So the alias of a running
# unit is deleted, and for a stopped unit systemd is reloaded at once.
systemd_check_new_aliases() {
	alias_unit=$1 alias_files_before=$2
	for alias_link in /etc/systemd/system/*.service; do
		case $alias_files_before in *" $alias_link "*) continue ;; esac
		[ -L "$alias_link" ] || continue
		[ -n "$(timeout 10 systemctl list-units --all --no-legend --state=not-found -- "${alias_link##*/}")" ] || continue
		case $(sv_state "$alias_unit") in
		inactive | failed) systemd_reload || return ;;
		*) rm -f -- "$alias_link" || return ;;
		esac
	done
}

# UNIT: succeeds if a .wants directory links to the unit. A unit that is enabled in another way is enabled again, which is harmless.
quorate_linked() {
	for wants_link in /etc/systemd/system/*.wants/"$1"; do
		if [ -e "$wants_link" ]; then return 0; fi
	done
	return 1
}

# UNIT PROPERTY PATTERN: reloads systemd, unless the unit's property already matches the pattern. A reload takes an eighth of a
# second. It is often needless, because systemd reads the current files of a unit that it has not loaded yet.
quorate_knows() {
	knows_unit=$1 knows_property=$2 knows_pattern=$3
	# shellcheck disable=SC2254 # The pattern is meant as one.
	case $(sv_value "$knows_unit" "$knows_property" 2>/dev/null) in
	$knows_pattern) ;;
	*) systemd_reload ;;
	esac
}

# UNIT: reloads systemd if the removal of a fence was interrupted. The mark `fenced` is then still there, and systemd may still
# have the deleted drop-in loaded, which would fail every start.
quorate_forgets_fence() {
	for fence_mark in /var/lib/quorate/*/fenced; do
		if [ -e "$fence_mark" ]; then
			quorate_knows "$1" NeedDaemonReload no || return
		fi
	done
}

# UNIT: succeeds if the unit's files differ from what systemd has loaded.
systemd_is_edited() (
	unit=$1
	if [ "$(sv_value "$unit" NeedDaemonReload 2>/dev/null)" = yes ]; then exit 0; fi

	# NeedDaemonReload misses the drop-ins of a new directory (seen on systemd 252), so the files are compared too.
	loaded_drop_ins=$(sv_value "$unit" DropInPaths 2>/dev/null)
	name=${unit%.service}
	for folder in "$name.service.d" "${name%%@*}@.service.d" service.d; do
		for file in /etc/systemd/system/"$folder"/*.conf /run/systemd/system/"$folder"/*.conf; do
			# Only the file's name is compared, because a drop-in hides others of the same name.
			case "$loaded_drop_ins " in *"/${file##*/} "*) continue ;; esac
			if [ -e "$file" ]; then exit 0; fi
		done
	done
	exit 1
)

# Makes systemd read its files again.
systemd_reload() {
	timeout 30 systemctl daemon-reload || quorate_fail "systemctl daemon-reload failed"
}

# FILE TEXT: writes a drop-in durably. It creates the directory if that is missing.
systemd_write_drop_in() {
	drop_in_file=$1 drop_in_text=$2
	drop_in_folder=${drop_in_file%/*}
	if [ ! -d "$drop_in_folder" ]; then
		mkdir -p -- "$drop_in_folder" || return
		quorate_sync "${drop_in_folder%/*}" || return
	fi
	quorate_replace "$drop_in_file" 644 "$drop_in_text"
}

# FILE: deletes a drop-in durably if it exists. Its directory is deleted if it has become empty.
systemd_delete_drop_in() {
	[ -e "$1" ] || return 0
	rm -f -- "$1" || return
	quorate_sync "${1%/*}" || return
	rmdir -- "${1%/*}" 2>/dev/null || :
}

# FILE: deletes a drop-in if it exists, and then reloads systemd.
systemd_remove_drop_in() {
	[ -e "$1" ] || return 0
	systemd_delete_drop_in "$1" && systemd_reload
}

# UNIT NAME: reloads systemd if it still has this deleted drop-in loaded, or does not answer. An earlier call may have been
# interrupted before its reload.
systemd_forget_drop_in() {
	case $(sv_value "$1" DropInPaths 2>/dev/null || echo "$2") in
	*"$2"*) systemd_reload ;;
	esac
}

# Prints the directory for a unit that Quorate writes: the one that systemd searches last. So a unit of the same name that a
# package or an installer adds later always wins. If /usr is read-only, /etc is used, and no package can add a unit either.
systemd_unit_folder() {
	for systemd_folder in /usr/lib/systemd/system /lib/systemd/system /etc/systemd/system; do
		if [ -w "$systemd_folder" ]; then break; fi
	done
	printf '%s\n' "$systemd_folder"
}

# UNIT USER CONTENT HOME: writes a unit file, and creates its user. If another tool has added that unit since the last check, its
# file stays.
systemd_write_unit() {
	new_unit_name=$1 new_unit_user=$2 new_unit_content=$3 new_unit_home=$4
	new_unit_file=$(systemd_unit_folder)/$new_unit_name
	for new_unit_other in "/etc/systemd/system/$new_unit_name" "/usr/local/lib/systemd/system/$new_unit_name" "$new_unit_file"; do
		if [ -f "$new_unit_other" ] && ! grep -qF '(kept by Quorate)' -- "$new_unit_other"; then
			quorate_knows "$new_unit_name" LoadState loaded
			return
		fi
	done

	if ! id -u "$new_unit_user" >/dev/null 2>&1; then
		useradd --system --user-group --home-dir "$new_unit_home" --no-create-home --shell /usr/sbin/nologin "$new_unit_user" || return 1
	fi
	printf '%s' "$new_unit_content" | quorate_write "$new_unit_file" 644 || return
	systemd_reload || return
	case $(sv_value "$new_unit_name" LoadState) in
	bad-setting | error | masked)
		quorate_fail "systemd does not load the unit that was written: see \`systemctl status $new_unit_name\`"
		;;
	esac
}
