# Reserves an empty host for a check, and restores it afterwards. The reservation is the folder /var/lib/quorate/.check. It records the
# former state, and only the paths that it lists are ever deleted, whatever the plugin says later.

# TOKEN UNIT PROCESS PORTS FILES DIR…: reserves the host if it is empty, and records its state. FILES are the settings files, one a line.
# Reads: item, path (from reservation_note); quorate_name (from quorate_name); quorate_only_file (from src/node/shell.ts).
reservation_make() (
	token=$1 unit=$2 process=$3 ports=$4 files=$5
	shift 5
	record=/var/lib/quorate/.check
	if [ "$(cat "$record/token" 2>/dev/null)" = "$token" ]; then exit 0; fi
	if [ -e "$record" ]; then
		quorate_fail 'another check has reserved this host'
		exit
	fi
	objections=$(empty_objections "$unit" "$process" "$ports" "$@") || exit
	if [ -n "$objections" ]; then
		quorate_fail "$objections"
		exit
	fi

	# If this is Quorate's first use of the host, its folder is deleted again at the end.
	if [ -e /var/lib/quorate ]; then is_first=''; else is_first=yes; fi
	(umask 022 && mkdir -p /var/lib/quorate) || exit
	# The record is built under another name, so that it appears whole or not at all.
	rm -rf "$record.new" || exit
	mkdir -m 700 "$record.new" || exit
	cd "$record.new" || exit
	trap 'rm -rf "$record.new"; [ -z "$is_first" ] || rmdir /var/lib/quorate 2>/dev/null' EXIT

	quorate_name "$unit"
	unit=$quorate_name
	printf '%s\n' "$unit" "$process" "$(sv_value "$unit" UnitFileState)" "$is_first" "${quorate_only_file-}" >service || exit
	if [ -d "/etc/systemd/system/$unit.d" ]; then : >had-drop-ins; fi
	# Record the mounts, the owner and the mode of each data directory.
	for dir; do
		reservation_note dir "$dir" || exit
		reservation_mounts "$path" >"$item/mounts" || exit
		if [ -d "$path" ]; then stat -c '%u:%g %a' -- "$path" >"$item/former" || exit; fi
	done
	# Record the content of each settings file, and the names of its existing copies.
	{ printf '%s\n' "$files" "/etc/systemd/system/$unit"; start_files_of "$unit"; } | sort -u | while IFS= read -r file; do
		if [ -z "$file" ]; then continue; fi
		if [ -e "$file" ] && [ ! -f "$file" ]; then continue; fi
		reservation_note file "$file" || exit
		printf '%s\n' "$path".quorate-* >"$item/copies" || exit
		if [ -e "$path" ]; then quorate_copy "$path" "$item/former" || exit; fi
	done || exit

	printf '%s\n' "$token" >token || exit
	quorate_sync ./*/* ./* . || exit
	mv -T "$record.new" "$record" || exit
	quorate_sync /var/lib/quorate
)

# KIND PATH: adds a folder for PATH to the record in the current directory. Its file `path` has two lines: PATH with its links
# resolved, and the longest part of that path that exists.
# Sets: item, the new folder; path and existing, the two lines.
reservation_note() {
	note_kind=$1
	path=$(quorate_real_path "$2") || return
	item=$(mktemp -d "$PWD/$note_kind.XXXXXX") || return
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
	for item in "$record"/dir.*; do
		reservation_read "$item" || return
		quorate_stopped "$unit" "$process" "$path" || return
	done
}

# KEPT_DIR NAME…: moves these entries of the current directory into KEPT_DIR. If KEPT_DIR is '', it deletes them.
reservation_discard() (
	kept_dir=$1
	shift
	for entry; do
		if [ "$entry" = ./lost+found ]; then continue; fi
		if [ ! -e "$entry" ] && [ ! -L "$entry" ]; then continue; fi
		if [ -n "$kept_dir" ]; then
			reservation_keep "$kept_dir" "$entry" || exit
		else
			rm -rf --one-file-system -- "$entry" || exit
		fi
	done
)

# KEPT_DIR NAME: moves this entry into KEPT_DIR, which must belong to root.
reservation_keep() (
	kept_dir=$1 entry=$2
	if [ ! -e "$kept_dir" ]; then quorate_private_dir "$kept_dir" || exit; fi
	# This opens the directory as descriptor 8.
	quorate_open "$kept_dir" || exit
	[ -O /proc/self/fd/8 ] || exit
	mv -- "$entry" /proc/self/fd/8/
)

# [KEEP]: empties the data directories. With KEEP, the contents of each directory DIR move to DIR.KEEP.
# Reads: path (from reservation_read); quorate_only_file (from src/node/shell.ts); record (from reservation_holds).
reservation_wipe() (
	keep=${1-}
	for item in "$record"/dir.*; do
		reservation_read "$item" || exit
		if [ ! -d "$path" ]; then continue; fi
		quorate_enter_real "$path" || exit
		kept_dir=${keep:+$path.$keep}
		if [ -n "$quorate_only_file" ]; then
			# In a shared directory, another service may have created files meanwhile, and those stay.
			reservation_discard "$kept_dir" "./$quorate_only_file" "./.$quorate_only_file".* ./.quorate-* || exit
		else
			reservation_discard "$kept_dir" ./* ./.[!.]* ./..?* || exit
		fi
	done
)

# TOKEN [KEEP]: returns the host to its recorded state. It stays reserved. With KEEP, data and changed settings move to PATH.KEEP
# instead of being deleted.
# Reads: record, unit, was_enabled (from reservation_holds).
reservation_restore() (
	token=$1 keep=${2-}
	reservation_holds "$token" || exit
	client_stop || exit
	reservation_kill || exit
	if [ "$(sv_value "$unit" UnitFileState)" != "$was_enabled" ]; then
		if [ "$was_enabled" = enabled ]; then
			quorate_enable "$unit" || exit
		else
			quorate_disable "$unit" || exit
		fi
	fi
	reservation_wipe "$keep" || exit
	for item in "$record"/file.* "$record"/dir.*; do
		if [ -e "$item" ]; then reservation_restore_item "$item" "$keep" || exit; fi
	done

	# An interrupted backup leaves a timer.
	quorate_scratch_remove /var/lib/quorate/quorate-check/backup || exit
	cd / || exit
	rm -rf --one-file-system /var/lib/quorate/quorate-check "/var/lib/quorate/.trial/$unit" || exit
	rm -f -- "/etc/systemd/system/$unit.d"/*quorate* "/run/systemd/system/$unit.d"/*quorate* || exit
	sv_unguard "$unit" || exit
	if [ ! -e "$record/had-drop-ins" ]; then rmdir -- "/etc/systemd/system/$unit.d" 2>/dev/null; fi
	rmdir -- "/run/systemd/system/$unit.d" /var/lib/quorate/.trial 2>/dev/null
	sv_reset "$unit"
	systemd_reload
)

# ITEM KEEP: restores the file or directory that this folder of the record describes.
# Reads: existing, path (from reservation_read).
reservation_restore_item() (
	item=$1 keep=$2
	reservation_read "$item" || exit
	kept_dir=${keep:+$path.$keep} parent=${path%/*}
	if [ -d "$parent/" ]; then
		quorate_enter_real "$(dirname -- "$path")" || exit
		case ${item##*/} in
		dir.*) reservation_restore_dir "$item" "$path" "$kept_dir" || exit ;;
		*) reservation_restore_file "$item" "$path" "$kept_dir" || exit ;;
		esac
	fi
	if [ -e "$kept_dir" ]; then echo "note: kept $kept_dir"; fi
	if [ -e "$item/former" ]; then exit 0; fi
	# Remove the directories that the check has created above the path, if they are empty.
	while [ ${#parent} -gt ${#existing} ]; do
		rmdir -- "$parent" 2>/dev/null
		parent=${parent%/*}
	done
)

# ITEM PATH KEPT_DIR: gives an emptied data directory its former owner and mode, or removes it if it is new. Call it in the parent of PATH.
reservation_restore_dir() (
	item=$1 path=$2 kept_dir=$3
	name=./${path##*/}
	reservation_discard "$kept_dir" "$name".quorate-* || exit
	others=$(find "$path" -mindepth 1 -maxdepth 1 ! -name lost+found -printf 'note: left %p, which the plugin does not name as its data\n' 2>/dev/null)
	if [ -n "$others" ]; then
		printf '%s\n' "$others"
	elif [ -e "$item/former" ]; then
		read -r owner mode <"$item/former" || exit
		if [ ! -d "$name" ]; then mkdir -- "$name" || exit; fi
		quorate_enter_real "$path" || exit
		chown -- "$owner" . && chmod -- "$mode" .
	elif [ -e "$name" ]; then
		rmdir -- "$name"
	fi
)

# ITEM PATH KEPT_DIR: gives a settings file its former content, or discards it if it is new. Call it in the parent of PATH.
reservation_restore_file() (
	item=$1 path=$2 kept_dir=$3
	name=./${path##*/}
	# Discard the copies that Quorate has made since the reservation.
	for copy in "$name".quorate-*; do
		if grep -qxF -- "${path%/*}/${copy#./}" "$item/copies"; then continue; fi
		if [ -f "$copy" ]; then reservation_discard "$kept_dir" "$copy" || exit; fi
	done
	if [ -e "$item/former" ]; then
		if [ -f "$name" ] && [ "$(sha256sum <"$name")" = "$(sha256sum <"$item/former")" ]; then exit 0; fi
		reservation_discard "$kept_dir" "$name" || exit
		cp -pT --remove-destination -- "$item/former" "$name"
	elif [ -f "$name" ]; then
		reservation_discard "$kept_dir" "$name"
	fi
)

# TOKEN [KEEP]: restores the host, and ends the reservation. A host that this check has not reserved stays as it is.
# Reads: is_first (from reservation_holds).
reservation_end() (
	token=$1 keep=${2-}
	record=/var/lib/quorate/.check
	if [ ! -e "$record" ]; then exit 0; fi
	recorded_token=$(cat "$record/token") || exit
	if [ "$recorded_token" != "$token" ]; then exit 0; fi
	reservation_restore "$token" "$keep" || exit
	reservation_holds "$token" || exit
	# A plugin's commands can write anywhere, but so can an operator. So other new files are only reported.
	timeout 10 find /etc -xdev -type f -newer "$record/token" ${keep:+! -path "*.$keep/*"} 2>/dev/null | head -n 10 |
		sed 's/.*/note: left &, which has changed since the check began/'

	# The record is renamed before it is deleted, so that an interruption leaves no partial record.
	rm -rf "$record.new" || exit
	mv -T "$record" "$record.new" || exit
	rm -rf "$record.new" || exit
	if [ -n "$is_first" ]; then rmdir /var/lib/quorate 2>/dev/null; fi
	exit 0
)
