# Creates data directories, and sets their data aside. Setting data aside renames it: only prune.sh deletes data.
#
# IDFN is the name of a plugin's function. `IDFN DIR` prints `CLUSTER MEMBER`, followed by `pristine` for a package's unused default.
# Its exit status is 1 if there is no data, and 3 if the data is too damaged to name its member. Any other failure means "unknown".
# It may assign any variable, so it is always called in a subshell.
#
# Two variables describe a service's layout. If $quorate_log_dir is set, the log has its own directory. If $quorate_only_file is
# set, the data is the file of that name, and the rest of its directory belongs to others.

# UNIT DIR: creates DIR for the unit's user. If DIR is the top directory of a new, empty disk, that user becomes its owner.
# Reads: quorate_user (from quorate_unit_fits).
quorate_data_dir() {
	data_dir_unit=$1 data_dir_path=$2
	quorate_check_links "$data_dir_path" || return
	if [ -d "$data_dir_path" ] && ! quorate_is_new_disk "$data_dir_path"; then
		quorate_label_new_disk "$data_dir_path"
		return 0
	fi

	# A preflight may have read the unit's user already.
	data_dir_user=${quorate_user-$(sv_value "$data_dir_unit" User)}
	data_dir_user=${data_dir_user:-root}
	data_dir_group=$(id -gn "$data_dir_user") || return 1
	quorate_make_dir "$data_dir_path" 700 "$data_dir_user:$data_dir_group" || return
	quorate_label_new_disk "$data_dir_path"
	quorate_sync "$data_dir_path" "${data_dir_path%/*}/"
}

# DIR: a newly formatted disk has no SELinux label, so a confined service cannot use it. This gives DIR, and each directory above it, the
# label that the host's policy has for its path. An existing label stays, because an operator may have chosen it.
# It never fails, and prints no warning, which would make a preflight inconclusive. The service may well start without the label.
quorate_label_new_disk() (
	[ -e /sys/fs/selinux/enforce ] || exit 0
	path=$(quorate_real_path "$1" 2>/dev/null) || exit 0
	while [ -n "${path#/}" ]; do
		case $(stat -c %C -- "$path" 2>/dev/null) in
		*:unlabeled_t | *:unlabeled_t:*)
			timeout 10 restorecon -- "$path" >/dev/null 2>&1 || echo "note: $path has no SELinux label, and restorecon has failed"
			;;
		esac
		path=${path%/*}
	done
)

# DIR: succeeds if DIR is a mount point that belongs to root, and has nothing but lost+found in it.
quorate_is_new_disk() {
	[ -O "$1" ] || return
	mountpoint -q -- "$1" || return
	for new_disk_entry in "$1"/* "$1"/.[!.]*; do
		if [ "${new_disk_entry##*/}" != lost+found ] && [ -e "$new_disk_entry" ]; then return 1; fi
	done
}

# DIR WHOSE IDFN UNIT PROCESS [unreadable]: renames the data to DIR.quorate-TIME-CLUSTER-MEMBER, and leaves an empty directory.
# It fails if a process of the service runs, or if the data does not belong to WHOSE: a member id, or `pristine` (S14–S16).
# With `unreadable`, an operator has asked for this although the data cannot be read.
# Reads: quorate_log_dir (from src/node/shell.ts).
quorate_set_aside() (
	expected_member=$2 id_function=$3 unit=$4 process=$5 permission=${6-}
	dir=$(quorate_real_path "$1") || exit 1
	log=''
	if [ -n "${quorate_log_dir-}" ]; then
		log=$(quorate_real_path "$quorate_log_dir") || exit 1
		quorate_put_empty "$log" || exit 1
	fi

	ids=$("$id_function" "$dir")
	case $? in
	0) ;;
	1)
		quorate_put_empty "$dir" || exit
		if quorate_is_bare "$dir" && quorate_is_bare "${log:-$dir}"; then exit 0; fi
		# There are files without any member's data in them, such as a torn database.
		ids='none none' expected_member=none
		;;
	2)
		[ "$permission" = unreadable ] || exit 1
		ids="$(quorate_latched_cluster "$dir" "$expected_member") $expected_member" || exit 1
		;;
	3)
		# The data is too damaged to name its member, so the latch supplies the cluster's id.
		ids="$(quorate_latched_cluster "$dir" "$expected_member") $expected_member"
		;;
	*) exit 1 ;;
	esac

	cluster=${ids%% *}
	member=${ids#* }
	member=${member%% *}
	if [ -z "$member" ]; then
		quorate_fail "$id_function does not say whose data $dir holds"
		exit
	fi
	case "$expected_member $ids" in
	"$member $ids" | "pristine "*" pristine"*) ;;
	*)
		quorate_fail "$dir holds the data of member $member, not of $expected_member"
		exit
		;;
	esac

	quorate_stopped "$unit" "$process" "$dir" || exit
	# A member id that is a name may contain the separators of the directory's name.
	label=$(printf %s "$cluster" | tr -d /)-$(printf %s "$member" | tr -dc '[:alnum:]')
	quorate_rename_data_and_log "$dir" "$log" "$label"
)

# UNIT SERVICE PROCESS DIR: renames the data of a joiner's own cluster to DIR.quorate-TIME-own_cluster, and records that path in
# the mark `witnesses`. Clients may have written to that cluster.
# The name has no ids, so no release of Quorate prunes or restores the directory.
# Reads: quorate_log_dir (from src/node/shell.ts).
quorate_keep_own_cluster() (
	unit=$1 service=$2 process=$3
	mark=/var/lib/quorate/$service/witnesses
	dir=$(quorate_real_path "$4") || exit
	log=''
	if [ -n "${quorate_log_dir-}" ]; then
		log=$(quorate_real_path "$quorate_log_dir") || exit
		quorate_put_empty "$log" || exit
	fi
	quorate_put_empty "$dir" || exit
	if ! grep -qsx servedAlone=yes "$mark"; then
		quorate_fail "nothing on this node says that it has served a cluster of its own"
		exit
	fi
	# An earlier call has finished.
	if grep -q '^keptIn=' "$mark"; then exit 0; fi

	quorate_stopped "$unit" "$process" "$dir" || exit
	if ! quorate_is_bare "$dir" || ! quorate_is_bare "${log:-$dir}"; then
		quorate_rename_data_and_log "$dir" "$log" own_cluster || exit
	fi
	# The names sort by time. There is none if an operator has already moved the data.
	kept=$dir
	for path in "$dir"/.quorate-*-own_cluster "$dir".quorate-*-own_cluster; do
		if [ -d "$path" ]; then kept=$path; fi
	done
	text=$(cat -- "$mark") || exit
	quorate_replace "$mark" 644 "$text
keptIn=$kept" || exit
	echo "note: the data is kept in $kept"
)

# DIR LOG LABEL: renames the log, and then the data, to names that end with quorate-TIME-LABEL. LOG is empty if the log is in DIR.
quorate_rename_data_and_log() (
	dir=$1 log=$2 label=$3
	new_name=quorate-$(date -u +%Y%m%dT%H%M%SZ)-$label
	if [ -z "$log" ]; then
		quorate_rename_aside "$dir" "$new_name" || exit
	else
		if quorate_is_bare "$log"; then
			# An interrupted call may have renamed only the log. The data then gets the name that this log has.
			for renamed_log in "$log".quorate-*-"$label" "$log"/.quorate-*-"$label"; do
				name=quorate-${renamed_log##*.quorate-}
				if [ -d "$renamed_log" ] && [ ! -d "$dir.$name" ] && [ ! -d "$dir/.$name" ]; then new_name=$name; fi
			done
		else
			quorate_rename_aside "$log" "$new_name" || exit
		fi
		if ! quorate_is_bare "$dir"; then
			quorate_rename_aside "$dir" "$new_name" || exit
		fi
	fi
	if quorate_is_bare "$dir" && quorate_is_bare "${log:-$dir}"; then exit 0; fi
	quorate_fail "$dir${log:+ or $log} is not empty after its data was set aside"
)

# DIR IDFN UNIT PROCESS PATTERN: before a join, sets aside the files that a failed first start has left. Those files match PATTERN,
# but hold no member's data. The unit is stopped first, because it may keep failing on them.
# Reads: quorate_log_dir (from src/node/shell.ts).
quorate_clear_remains() (
	dir=$1 id_function=$2 unit=$3 process=$4 pattern=$5
	remains=''
	# shellcheck disable=SC2231 # The pattern is expanded.
	for entry in "$dir"/$pattern ${quorate_log_dir:+"$quorate_log_dir"/$pattern}; do
		if [ -e "$entry" ]; then remains=$entry; fi
	done
	[ -n "$remains" ] || exit 0
	# Only exit status 1 proves that there is no data.
	("$id_function" "$dir") >/dev/null 2>&1
	[ $? = 1 ] || exit 0

	if ! quorate_stopped "$unit" "$process" "$dir" 2>/dev/null; then (sv_stop "$unit" 60); fi
	quorate_set_aside "$dir" none "$id_function" "$unit" "$process" || exit
	echo "note: $remains holds no member's data, and was set aside"
)

# DIR: finishes a quorate_rename_aside that was interrupted between its two renames, so that DIR exists again.
quorate_put_empty() {
	if [ ! -e "$1" ] && [ -d "$1.quorate-new" ]; then
		mv -T -- "$1.quorate-new" "$1"
	fi
}

# DIR: succeeds if DIR has no data. Data that was set aside inside DIR has a hidden name, and does not count.
# Reads: quorate_only_file (from src/node/shell.ts).
quorate_is_bare() {
	if [ -n "${quorate_only_file-}" ]; then
		[ ! -e "$1/$quorate_only_file" ]
		return
	fi
	for bare_entry in "$1"/*; do
		if [ "${bare_entry##*/}" != lost+found ] && [ -e "$bare_entry" ]; then return 1; fi
	done
}

# DIR NAME: renames DIR to DIR.NAME, and puts an empty directory with the same owner, mode and SELinux label in its place.
# Reads: quorate_only_file (from src/node/shell.ts).
quorate_rename_aside() (
	dir=$1 suffix=$2
	# Neither a mount point nor a directory that is shared with others can be renamed.
	if [ -n "${quorate_only_file-}" ] || mountpoint -q -- "$dir"; then
		quorate_move_aside_inside "$dir" "$suffix"
		exit
	fi

	# quorate_private_dir opens the new directory as descriptor 6, so that the service's user cannot replace it meanwhile.
	name=./${dir##*/} empty_dir=/proc/self/fd/6/.
	quorate_enter "${dir%/*}/" &&
		rm -rf --one-file-system -- "$name.quorate-new" &&
		quorate_private_dir "$dir.quorate-new" &&
		quorate_label "$dir" "$empty_dir" &&
		chown --reference="$name" -- "$empty_dir" &&
		chmod --reference="$name" -- "$empty_dir" &&
		mv -T -- "$name" "$name.$suffix" &&
		mv -T -- "$name.quorate-new" "$name" &&
		quorate_sync .
)

# DIR NAME: moves the data in DIR into the new directory DIR/.NAME.
# Reads: quorate_only_file (from src/node/shell.ts).
quorate_move_aside_inside() (
	dir=$1 name=$2
	# quorate_private_dir opens the new directory as descriptor 6.
	target=/proc/self/fd/6/
	quorate_enter "$dir" || exit
	quorate_private_dir "$dir/.$name" || exit
	if [ -n "${quorate_only_file-}" ]; then
		set -- "./$quorate_only_file" "./.$quorate_only_file".*
	else
		set -- ./* ./.[!.]* ./..?*
	fi
	for entry; do
		# These entries belong to Quorate or to the file system.
		case ${entry#./} in .quorate-* | lost+found | .snapshot | .snapshots | .zfs) continue ;; esac
		if [ -e "$entry" ] || [ -L "$entry" ]; then
			mv -- "$entry" "$target" || exit
		fi
	done
	quorate_sync "$target" .
)
