# Reserves an empty host for a check, and restores it afterwards. The reservation is the folder /var/lib/quorate/.check. It records the
# former state, and only the paths that it lists are ever deleted, whatever the plugin says later.

# TOKEN UNIT PROCESS PORTS FILES DIR…: FILES are the settings files, one a line.
# Reads: item, path (from reservation_note); quorate_name (from quorate_name); quorate_only_file (from src/node/shell.ts).
reservation_make() (
	token=$1 unit=$2 process=$3 ports=$4 files=$5 record=/var/lib/quorate/.check
	shift 5
	[ "$(cat "$record/token" 2>/dev/null)" != "$token" ] || exit 0
	[ ! -e "$record" ] || { quorate_fail 'another check has reserved this host'; exit; }
	objections=$(empty_objections "$unit" "$process" "$ports" "$@") || exit
	[ -z "$objections" ] || { quorate_fail "$objections"; exit; }
	[ -e /var/lib/quorate ] && is_first='' || is_first=yes
	(umask 022 && mkdir -p /var/lib/quorate) && rm -rf "$record.new" && mkdir -m 700 "$record.new" && cd "$record.new" || exit
	trap 'rm -rf "$record.new"; [ -z "$is_first" ] || rmdir /var/lib/quorate 2>/dev/null' EXIT
	quorate_name "$unit"
	unit=$quorate_name
	printf '%s\n' "$unit" "$process" "$(sv_value "$unit" UnitFileState)" "$is_first" "${quorate_only_file-}" >service || exit
	[ ! -d "/etc/systemd/system/$unit.d" ] || : >had-drop-ins
	for dir; do
		reservation_note dir "$dir" && reservation_mounts "$path" >"$item/mounts" || exit
		[ ! -d "$path" ] || stat -c '%u:%g %a' -- "$path" >"$item/former" || exit
	done
	{ printf '%s\n' "$files" "/etc/systemd/system/$unit"; start_files_of "$unit"; } | sort -u | while IFS= read -r file; do
		[ -n "$file" ] && { [ -f "$file" ] || [ ! -e "$file" ]; } || continue
		reservation_note file "$file" && printf '%s\n' "$path".quorate-* >"$item/copies" || exit
		[ ! -e "$path" ] || quorate_copy "$path" "$item/former" || exit
	done || exit
	printf '%s\n' "$token" >token && quorate_sync ./*/* ./* . && mv -T "$record.new" "$record" && quorate_sync /var/lib/quorate
)

# KIND PATH: creates the folder $item. A file in it records PATH with its links resolved, and the longest part of that path
# that exists.
reservation_note() {
	path=$(quorate_real_path "$2") && item=$(mktemp -d "$PWD/$1.XXXXXX") || return
	existing=$path
	while [ ! -e "$existing/." ]; do existing=${existing%/*}; done
	printf '%s\n' "$path" "$existing" >"$item/path"
}

# ITEM: sets $path and $existing.
reservation_read() {
	{ IFS= read -r path && IFS= read -r existing; } <"$1/path" && [ -n "${path#/}" ]
}

# DIR: prints the mounts above it, in it, and in its data that is set aside.
reservation_mounts() {
	dir=$1 awk '{ point = $5; gsub(/\\040/, " ", point); dir = ENVIRON["dir"] }
		index(dir "/", point "/") == 1 || index(point, dir "/") == 1 || index(point, dir ".quorate-") == 1 { print $3, $4, $5 }' /proc/self/mountinfo
}

# TOKEN: fails unless this check has reserved the host, and no real service or other disk has appeared since. Every command
# that stops or deletes something begins with this function. Sets $record, $unit and $process.
# Reads: path (from reservation_read).
reservation_holds() {
	record=/var/lib/quorate/.check
	[ -n "$1" ] && [ "$(cat "$record/token" 2>/dev/null)" = "$1" ] || { quorate_fail 'this check has not reserved the host'; return; }
	{ read -r unit && read -r process && read -r was_enabled && read -r is_first && read -r quorate_only_file; } <"$record/service" || return
	for item in "$record"/dir.*; do
		reservation_read "$item" && objections=$(empty_marks "$path") || return
		[ -z "$objections" ] || { quorate_fail "$objections"; return; }
		[ "$(reservation_mounts "$path")" = "$(cat "$item/mounts")" ] || { quorate_fail "the mounts at $path have changed since the check began"; return; }
	done
}

# Kills the service, and proves that it has stopped.
# Reads: path (from reservation_read); process, record, unit (from reservation_holds).
reservation_kill() {
	sv_kill "$unit"
	sv_stop "$unit" 60 2>/dev/null
	for item in "$record"/dir.*; do reservation_read "$item" && quorate_stopped "$unit" "$process" "$path" || return; done
}

# NAME…: deletes these entries of the current directory, which belong to $path. With $keep, it moves them into the folder $path.$keep.
# Reads: keep (from reservation_restore).
reservation_discard() {
	for entry; do
		[ "$entry" != ./lost+found ] && { [ -e "$entry" ] || [ -L "$entry" ]; } || continue
		if [ -z "${keep-}" ]; then rm -rf --one-file-system -- "$entry"; else reservation_keep "$entry"; fi || return
	done
}

# Reads: keep (from reservation_restore); path (from reservation_read or reservation_restore).
reservation_keep() (
	[ -e "$path.$keep" ] || quorate_private_dir "$path.$keep" || exit
	quorate_open "$path.$keep" && [ -O /proc/self/fd/8 ] && mv -- "$1" /proc/self/fd/8/
)

# Empties the data directories. In a shared directory, another service may have created files meanwhile, and those stay.
# Reads: path (from reservation_read); quorate_only_file (from src/node/shell.ts); record (from reservation_holds).
reservation_wipe() (
	for item in "$record"/dir.*; do
		reservation_read "$item" || exit
		[ -d "$path" ] || continue
		quorate_enter_real "$path" || exit
		set -- ./* ./.[!.]* ./..?*
		[ -z "$quorate_only_file" ] || set -- "./$quorate_only_file" "./.$quorate_only_file".* ./.quorate-*
		reservation_discard "$@" || exit
	done
)

# TOKEN [KEEP]: returns the host to its recorded state. It stays reserved.
# Reads: existing (from reservation_read); record, unit, was_enabled (from reservation_holds).
reservation_restore() (
	reservation_holds "$1" && client_stop && reservation_kill || exit
	keep=${2-}
	[ "$(sv_value "$unit" UnitFileState)" = "$was_enabled" ] || if [ "$was_enabled" = enabled ]; then quorate_enable "$unit"; else quorate_disable "$unit"; fi || exit
	reservation_wipe || exit
	for item in "$record"/file.* "$record"/dir.*; do
		[ -e "$item" ] || continue
		reservation_read "$item" || exit
		[ ! -d "${path%/*}/" ] || {
			quorate_enter_real "$(dirname -- "$path")" || exit
			name=./${path##*/}
			case ${item##*/} in dir.*) reservation_restore_dir ;; *) reservation_restore_file ;; esac || exit
		}
		[ -z "$keep" ] || [ ! -e "$path.$keep" ] || echo "note: kept $path.$keep"
		[ -e "$item/former" ] || while path=${path%/*} && [ ${#path} -gt ${#existing} ]; do rmdir -- "$path" 2>/dev/null; done
	done
	# An interrupted backup leaves a timer.
	quorate_scratch_remove /var/lib/quorate/quorate-check/backup || exit
	cd / && rm -rf --one-file-system /var/lib/quorate/quorate-check "/var/lib/quorate/.trial/$unit" &&
		rm -f -- "/etc/systemd/system/$unit.d"/*quorate* "/run/systemd/system/$unit.d"/*quorate* || exit
	[ -e "$record/had-drop-ins" ] || rmdir -- "/etc/systemd/system/$unit.d" 2>/dev/null
	rmdir -- "/run/systemd/system/$unit.d" /var/lib/quorate/.trial 2>/dev/null
	sv_reset "$unit"
	systemd_reload
)

# Reads: item, name, path (from reservation_restore).
reservation_restore_dir() (
	reservation_discard "$name".quorate-* || exit
	others=$(find "$path" -mindepth 1 -maxdepth 1 ! -name lost+found -printf 'note: left %p, which the plugin does not name as its data\n' 2>/dev/null)
	[ -z "$others" ] || { printf '%s\n' "$others"; exit; }
	[ -e "$item/former" ] || { [ ! -e "$name" ] || rmdir -- "$name"; exit; }
	read -r owner mode <"$item/former" && { [ -d "$name" ] || mkdir -- "$name"; } &&
		quorate_enter_real "$path" && chown -- "$owner" . && chmod -- "$mode" .
)

# Reads: item, name, path (from reservation_restore).
reservation_restore_file() {
	for copy in "$name".quorate-*; do
		grep -qxF -- "${path%/*}/${copy#./}" "$item/copies" || [ ! -f "$copy" ] || reservation_discard "$copy" || return
	done
	[ -e "$item/former" ] || { [ ! -f "$name" ] || reservation_discard "$name"; return; }
	[ ! -f "$name" ] || [ "$(sha256sum <"$name")" != "$(sha256sum <"$item/former")" ] || return 0
	reservation_discard "$name" && cp -pT --remove-destination -- "$item/former" "$name"
}

# TOKEN [KEEP]: restores the host, and ends the reservation. A host that this check has not reserved stays as it is.
# Reads: is_first (from reservation_holds).
reservation_end() (
	record=/var/lib/quorate/.check
	[ -e "$record" ] || exit 0
	token=$(cat "$record/token") || exit
	[ "$token" = "$1" ] || exit 0
	reservation_restore "$@" && reservation_holds "$1" || exit
	# A plugin's commands can write anywhere, but so can an operator. So other new files are only reported.
	timeout 10 find /etc -xdev -type f -newer "$record/token" ${2:+! -path "*.$2/*"} 2>/dev/null | head -n 10 | sed 's/.*/note: left &, which has changed since the check began/'
	rm -rf "$record.new" && mv -T "$record" "$record.new" && rm -rf "$record.new" || exit
	[ -z "$is_first" ] || rmdir /var/lib/quorate 2>/dev/null || :
)
