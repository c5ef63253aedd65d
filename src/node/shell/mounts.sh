# Finds the mount and the file system of a directory, and its free space.

# DIR: sets quorate_path (links resolved) and quorate_near (the nearest that exists).
quorate_near() {
	# The directory usually exists, and then no process is needed.
	quorate_here=$PWD
	if cd -P -- "$1" 2>/dev/null; then
		quorate_path=$PWD quorate_near=$PWD
		cd -- "$quorate_here" 2>/dev/null || cd /
		return
	fi
	quorate_path=$(readlink -m -- "$1") || return
	quorate_near=$quorate_path
	until [ -e "$quorate_near" ]; do
		quorate_near=${quorate_near%/*}
		quorate_near=${quorate_near:-/}
	done
}

# DIR: sets quorate_lines, the lines of a mark that say where DIR is, and the log if it has its own directory.
# Reads: quorate_log_dir (from src/node/shell.ts).
quorate_place() {
	quorate_place_of "$1" || return
	[ -n "${quorate_log_dir-}" ] || return 0
	quorate_place=$quorate_lines
	quorate_place_of "$quorate_log_dir" || return
	quorate_lines="$quorate_place
$(printf '%s\n' "$quorate_lines" | sed 's/^/log./')"
}

# DIR: the same for one directory. If a disk is mounted while this runs, the lines fit no real place: the mark proves nothing.
# Reads: quorate_mount, quorate_source (from quorate_mount); quorate_near, quorate_path (from quorate_near).
# Reads: quorate_uuid (from quorate_uuid).
quorate_place_of() {
	quorate_near "$1" && quorate_lines=$(stat -f -c %i -- "$quorate_near") || return
	quorate_mounted "$quorate_near"
	quorate_mount
	quorate_uuid "$quorate_source"
	quorate_lines="mount=${quorate_mount:-?}
${quorate_uuid:+fsUuid=$quorate_uuid
}dataPath=$quorate_path
fsId=$quorate_lines"
}

# PATH, which exists: sets quorate_mounted to the id of its mount. Every check needs this, so it starts no process.
quorate_mounted() {
	# Open PATH as descriptor 9, and read the mount id from what the kernel reports about that descriptor.
	quorate_mounted=''
	{
		while read -r quorate_key quorate_value; do
			[ "$quorate_key" != mnt_id: ] || { quorate_mounted=$quorate_value; return; }
		done </proc/self/fdinfo/9
	} 2>/dev/null 9<"$1"
	return 1
}

# Sets quorate_mount, `ROOT POINT` of the mount quorate_mounted, and quorate_source, its device.
# Reads: quorate_mounted (from quorate_mounted).
quorate_mount() {
	quorate_mount='' quorate_source=''
	while read -r quorate_key _ _ quorate_root quorate_point quorate_value; do
		[ "$quorate_key" = "$quorate_mounted" ] || continue
		quorate_mount="$quorate_root $quorate_point"
		# A line of mountinfo ends with " - TYPE DEVICE OPTIONS".
		quorate_value=${quorate_value#* - } quorate_value=${quorate_value#* }
		quorate_source=${quorate_value%% *}
		return
	done </proc/self/mountinfo
	return 1
}

# DEVICE: sets quorate_uuid, that of its file system, or nothing. Many nodes have no udev, and containers see no device.
quorate_uuid() {
	quorate_uuid=''
	case $1 in /*) ;; *) return 0 ;; esac
	for quorate_link in /dev/disk/by-uuid/*; do
		[ "$quorate_link" -ef "$1" ] && quorate_uuid=${quorate_link##*/} && return
	done
	quorate_uuid=$(timeout 2 blkid -p -s UUID -o value -- "$1" 2>/dev/null) || return 0
}

# NODE DIR: refuses (S12) if DIR or /var/lib/quorate has no room for a new version beside the present one.
# Reads: quorate_near (from quorate_near).
quorate_room() {
	for quorate_folder in "$2" /var/lib/quorate; do
		quorate_near "$quorate_folder" && quorate_free=$(stat -f -c '%a %S' -- "$quorate_near") || return
		# Available blocks times the block size, in MiB.
		quorate_free=$((${quorate_free% *} * ${quorate_free#* } / 1048576))
		[ "$quorate_free" -ge 200 ] || {
			quorate_refuse "$1 has $quorate_free MB free in $quorate_folder, and a new version beside the present one may need 200 MB" \
				"free some space on $1; the next run continues"
			return
		}
	done
}

# PATH: prints a mount point above PATH that /etc/fstab or a mount unit names, and where nothing is mounted.
quorate_unmounted() {
	# sed prints the mount points: the Where= of each mount unit, and the second field of each line of fstab.
	sed -snE 's/^Where=//p;s/^[[:space:]]*[^#[:space:]=]+(=[^[:space:]]+)?[[:space:]]+(\/[^[:space:]]+)[[:space:]].*/\2/p' \
		/etc/fstab /etc/systemd/system/*.mount 2>/dev/null | while read -r point; do
		point=${point%/}
		case $1/ in "$(readlink -m -- "$(printf %b "${point:-/}")")"/*) ;; *) continue ;; esac
		cut -d ' ' -f 5 /proc/self/mountinfo | grep -qxF -e "$point" -e "$(readlink -m -- "$point")" || printf '%s\n' "$point"
	done
}
