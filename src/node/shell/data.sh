# Creates, sets aside, prunes and replaces data directories. IDFN is a function of the plugin: `IDFN DIR` prints `CLUSTER MEMBER`,
# then `pristine` for the ids of a package's default. It returns 1 if there is no data, 3 if the data is too damaged to name its
# member, and another code if it cannot tell, with the reason on standard error.
#
# If $quorate_only_file is set, the data is the file of that name, and the rest of its directory belongs to others.

# UNIT DIR: creates DIR for the unit's user. The top folder of a new disk is root's, and is given to that user while it is empty.
# Reads: quorate_user (from quorate_unit_fits).
quorate_data_dir() {
	quorate_check_links "$2" || return
	if [ -d "$2" ]; then
		[ -O "$2" ] && mountpoint -q -- "$2" || return 0
		for quorate_entry in "$2"/* "$2"/.[!.]*; do
			case ${quorate_entry##*/} in lost+found) ;; *) [ ! -e "$quorate_entry" ] || return 0 ;; esac
		done
	fi
	user=${quorate_user-$(sv_value "$1" User)}
	[ -n "$user" ] || user=root
	group=$(id -gn "$user") || return 1
	quorate_make_dir "$2" 700 "$user:$group" && quorate_sync "$2" "${2%/*}/"
}

# DIR WHOSE IDFN UNIT PROCESS [unreadable]: renames the data to DIR.quorate-TIME-CLUSTER-MEMBER and leaves an empty directory, if
# nothing runs and the data belongs to WHOSE: a member id, or `pristine` (S14–S16). With `unreadable`, an operator has asked for it
# although the data cannot be read. Files without any data in them, such as a torn database, are renamed with the ids `none`.
# Reads: quorate_log_dir (from src/node/shell.ts).
quorate_set_aside() (
	dir=$(quorate_real_path "$1") || exit 1
	log=''
	[ -z "${quorate_log_dir-}" ] || { log=$(quorate_real_path "$quorate_log_dir") && quorate_put_empty "$log"; } || exit 1
	ids=$("$3" "$dir")
	case $? in
	0) ;;
	1)
		quorate_put_empty "$dir" || exit
		! { quorate_is_bare "$dir" && quorate_is_bare "${log:-$dir}"; } || exit 0
		ids='none none'
		# Replace the argument WHOSE: these files belong to no member.
		set -- "$1" none "$3" "$4" "$5"
		;;
	# The data is too damaged to say whose it is, so it is named after the latch.
	3) ids="$(quorate_latched_cluster "$dir" "$2") $2" ;;
	2) [ "${6-}" = unreadable ] && ids="$(quorate_latched_cluster "$dir" "$2") $2" || exit 1 ;;
	*) exit 1 ;;
	esac
	id=${ids#* } id=${id%% *}
	[ -n "$id" ] || { quorate_fail "$3 does not say whose data $dir holds"; exit; }
	case "$2 $ids" in
	"$id $ids" | "pristine "*" pristine"*) ;;
	*) quorate_fail "$dir holds the data of member $id, not of $2"; exit ;;
	esac
	quorate_stopped "$4" "$5" "$dir" || exit
	# A member id that is a name may contain the separators of the directory's name.
	whose=$(printf %s "${ids%% *}" | tr -d /)-$(printf %s "$id" | tr -dc '[:alnum:]')
	aside=quorate-$(date -u +%Y%m%dT%H%M%SZ)-$whose
	if [ -n "$log" ]; then
		# Data and log get the same name, also if a crash came between the two renames.
		if quorate_is_bare "$log"; then
			for entry in "$log".quorate-*-"$whose" "$log"/.quorate-*-"$whose"; do
				name=quorate-${entry##*.quorate-}
				[ ! -d "$entry" ] || [ -d "$dir.$name" ] || [ -d "$dir/.$name" ] || aside=$name
			done
		else
			quorate_rename_aside "$log" "$aside" || exit
		fi
	fi
	{ [ -n "$log" ] && quorate_is_bare "$dir"; } || quorate_rename_aside "$dir" "$aside" || exit
	quorate_is_bare "$dir" && quorate_is_bare "${log:-$dir}" || quorate_fail "$dir${log:+ or $log} is not empty after its data was set aside"
)

# DIR IDFN UNIT PROCESS PATTERN: a join starts on a bare directory. If files of the service match PATTERN although there is no data,
# as after a first start that failed, they are set aside. The unit may be failing on them again and again.
# Reads: quorate_log_dir (from src/node/shell.ts).
quorate_clear_remains() (
	remains=''
	# shellcheck disable=SC2231 # The pattern is expanded.
	for entry in "$1"/$5 ${quorate_log_dir:+"$quorate_log_dir"/$5}; do [ ! -e "$entry" ] || remains=$entry; done
	[ -n "$remains" ] || exit 0
	"$2" "$1" >/dev/null 2>&1
	[ $? = 1 ] || exit 0
	quorate_stopped "$3" "$4" "$1" 2>/dev/null || sv_stop "$3" 60
	quorate_set_aside "$1" none "$2" "$3" "$4" && echo "note: $remains holds no member's data, and was set aside"
)

# DIR: a crash may have come between the two renames.
quorate_put_empty() {
	[ -e "$1" ] || [ ! -d "$1.quorate-new" ] || mv -T -- "$1.quorate-new" "$1"
}

# DIR: true if it is empty, apart from data that was set aside.
# Reads: quorate_only_file (from src/node/shell.ts).
quorate_is_bare() {
	[ -z "${quorate_only_file-}" ] || { [ ! -e "$1/$quorate_only_file" ]; return; }
	for quorate_entry in "$1"/*; do
		case ${quorate_entry##*/} in lost+found) ;; *) [ ! -e "$quorate_entry" ] || return ;; esac
	done
}

# DIR NAME: renames DIR to DIR.NAME, and puts an empty directory with the same owner, mode and label in its place.
# Reads: quorate_only_file (from src/node/shell.ts).
quorate_rename_aside() (
	if [ -n "${quorate_only_file-}" ] || mountpoint -q -- "$1"; then
		# A mount point or a shared directory cannot be renamed: the data moves into a folder inside.
		quorate_enter "$1" && quorate_private_dir "$1/.$2" || exit
		set -- ./* ./.[!.]* ./..?*
		[ -z "${quorate_only_file-}" ] || set -- "./$quorate_only_file" "./.$quorate_only_file".*
		for entry; do
			# These belong to Quorate or to the file system.
			case ${entry#./} in .quorate-* | lost+found | .snapshot | .snapshots | .zfs) continue ;; esac
			{ [ ! -e "$entry" ] && [ ! -L "$entry" ]; } || mv -- "$entry" /proc/self/fd/6/ || exit
		done
		quorate_sync /proc/self/fd/6/ .
		exit
	fi
	name=./${1##*/} new=/proc/self/fd/6/.
	quorate_enter "${1%/*}/" && rm -rf --one-file-system -- "$name.quorate-new" && quorate_private_dir "$1.quorate-new" &&
		quorate_label "$1" "$new" && chown --reference="$name" -- "$new" && chmod --reference="$name" -- "$new" &&
		mv -T -- "$name" "$name.$2" && mv -T -- "$name.quorate-new" "$name" && quorate_sync .
)

# PATH: prints the copies of this data directory that were set aside, one path a line. PATH has no symbolic links. A log that
# was set aside is only printed if the data of the same name is missing.
# Reads: quorate_log_dir, quorate_only_file (from src/node/shell.ts).
quorate_asides() {
	for quorate_aside in "$1".quorate-*-*-* "$1"/.quorate-*-*-*; do
		[ -z "${quorate_only_file-}" ] || [ -e "$quorate_aside/$quorate_only_file" ] || continue
		[ ! -d "$quorate_aside" ] || [ -L "$quorate_aside" ] || printf '%s\n' "$quorate_aside"
	done
	[ -n "${quorate_log_dir-}" ] && quorate_log=$(readlink -m -- "$quorate_log_dir") || return 0
	for quorate_aside in "$quorate_log".quorate-*-*-* "$quorate_log"/.quorate-*-*-*; do
		quorate_name=quorate-${quorate_aside##*.quorate-}
		[ ! -d "$quorate_aside" ] || [ -L "$quorate_aside" ] || [ -d "$1.$quorate_name" ] || [ -d "$1/.$quorate_name" ] ||
			printf '%s\n' "$quorate_aside"
	done
}

# DIR PROCESS PATH…: deletes data that was set aside, if newer data of its cluster is there and no process uses it (S14).
quorate_prune() (
	dir=$(quorate_real_path "$1") || exit
	process=$2 log=''
	[ -z "${quorate_log_dir-}" ] || log=$(quorate_real_path "$quorate_log_dir") || exit
	# Else quorate_pids would also find the processes that use the current log directory.
	quorate_log_dir=''
	shift 2
	for path; do
		name=${path#"$dir"} cluster=${path%-*} cluster=${cluster##*-}
		[ -z "$log" ] || case $path in "$log"[./]*) name=${path#"$log"} ;; esac
		case ${name#/} in
		*/*) quorate_fail "$path was not set aside of $dir"; exit ;;
		.quorate-*-*-*) ;;
		*) quorate_fail "$path was not set aside of $dir"; exit ;;
		esac
		[ -d "$path" ] && [ ! -L "$path" ] || continue
		newer=''
		for other in "$dir".quorate-*-"$cluster"-* "$dir"/.quorate-*-"$cluster"-* \
			${log:+"$log".quorate-*-"$cluster"-* "$log"/.quorate-*-"$cluster"-*}; do
			[ -d "$other" ] && [ "$(quorate_aside_time "$other")" -gt "$(quorate_aside_time "$path")" ] && newer=yes
		done
		[ -n "$newer" ] || { quorate_fail "$path is the newest data of cluster $cluster here"; exit; }
		# The log is deleted first: it is found by the name of the data.
		for part in ${log:+"$log${name#/}" "$log/${name#/}"} "$path"; do
			[ -d "$part" ] || continue
			pids=$(quorate_pids "$process" - "$part" none) || { quorate_fail "cannot tell who uses $part"; exit; }
			[ -z "$pids" ] || { quorate_fail "process $(echo "$pids" | tr '\n' ' ')uses $part"; exit; }
			why=$(rm -rf --one-file-system -- "$part" 2>&1) || { quorate_fail "cannot delete $part: ${why##*: }"; exit; }
		done
	done
)

# PATH: when it was set aside, as a number.
quorate_aside_time() {
	quorate_when=${1##*.quorate-}
	quorate_when=${quorate_when%%Z-*}
	printf '%s\n' "${quorate_when%T*}${quorate_when#*T}"
}

# DIR: sets quorate_next, the directory on the same disk in which data is prepared to replace that of DIR.
# Reads: quorate_only_file (from src/node/shell.ts).
quorate_next() {
	quorate_next=$(quorate_real_path "$1") || return
	if [ -n "${quorate_only_file-}" ]; then
		quorate_next=$quorate_next/.quorate-next.$quorate_only_file
	elif mountpoint -q -- "$quorate_next"; then
		# The place beside a mount point is on another disk.
		quorate_next=$quorate_next/.quorate-next
	else
		quorate_next=$quorate_next.quorate-next
	fi
}

# DIR [PATH…]: prints when the data and these paths were changed, one time a line. A mount point itself is left out: a recovery
# prepares its data in there, which changes none of the member's.
quorate_change_times() (
	data=$1
	[ -L "$data" ] || ! timeout 1 mountpoint -q -- "$data" || shift
	timeout 1 stat -c %Z -- "$@" "$data"/* "$data"/*/* "$data"/*/*/* 2>/dev/null
)

# Prints the seconds since 2020, by this node's clock or by the manager's ($quorate_now), whichever is later and fits into 31 bits;
# otherwise 0. A new cluster takes its revision or epoch from them, and so is ahead of every earlier one, known or not.
# Reads: quorate_now (from the caller).
quorate_clock() (
	latest=0
	for now in "$(date +%s)" "${quorate_now-}"; do
		seconds=$((${now:-0} - 1577836800))
		latest=$((seconds > latest && seconds < 2000000000 ? seconds : latest))
	done
	echo "$latest"
)

# DIR IDFN: prints the ids of the data that is prepared to replace that of DIR. 1: there is none. Another code: unknown.
# Reads: quorate_next (from quorate_next).
quorate_ready() (
	quorate_next "$1" || exit 2
	[ -d "$quorate_next" ] || exit 1
	# A log of its own is moved only when the service starts.
	quorate_log_dir=''
	"$2" "$quorate_next"
)

# SERVICE UNIT PROCESS DIR IDFN WHOSE NODE [FORMER]: puts the prepared data of a new cluster in place. It may be interrupted
# at any point: latch and data never contradict each other, and the same command again does the rest. First the latch names
# the new cluster, and the former one as given up. Then the former data is set aside. Then one rename puts the new data in
# its place. The files that identify the data are copied before that, so the data is never without them.
# WHOSE (a member id, `pristine` or `none`) owns the former data, NODE is the one voter, and FORMER are the clusters given up (S19).
# Reads: quorate_next (from quorate_next).
quorate_succeed() (
	service=$1 unit=$2 process=$3 idfn=$5 whose=$6 node=$7 former=${8:+former=$8}
	dir=$(quorate_real_path "$4") || exit
	# Restored data may have no log before its first start.
	quorate_next "$dir" && quorate_stopped "$unit" "$process" "$dir" && quorate_unguard || exit
	# Without prepared data, an earlier call may have put it in place already. Then only the clean-up is left.
	ids=$("$idfn" "$quorate_next" 2>/dev/null) || {
		ids=$("$idfn" "$dir") && grep -qsxF "clusterId=${ids%% *}" "/var/lib/quorate/$service/latch" && {
			[ ! -d "$quorate_next" ] || quorate_drop_next
			exit
		}
		quorate_fail "no data is ready in $quorate_next"
		exit
	}
	cluster=${ids%% *} member=${ids#* } member=${member%% *}
	quorate_mark_place "$service" latch "$dir" "clusterId=$cluster" "memberId=$member" "voters=$node" ${former:+"$former"} &&
		quorate_unmark "$service" started intent && quorate_set_aside "$dir" "$whose" "$idfn" "$unit" "$process" || exit
	quorate_open "$quorate_next" && quorate_enter "$dir" && quorate_label "$dir" /proc/self/fd/8/. || exit
	# Descriptor 8 is the prepared directory. Its files are copied first, and then its folders are moved.
	set -- /proc/self/fd/8/.[!.]* /proc/self/fd/8/..?* /proc/self/fd/8/*
	for entry; do
		[ ! -d "$entry" ] && { [ -e "$entry" ] || [ -L "$entry" ]; } || continue
		# One file may be all of the data, and must not appear half written.
		cp -pPT --remove-destination -- "$entry" ./.quorate-copy && quorate_sync ./.quorate-copy && mv -fT -- ./.quorate-copy "./${entry##*/}" || exit
	done
	for entry; do [ ! -d "$entry" ] || mv -- "$entry" ./ || exit; done
	quorate_sync . && quorate_drop_next
)

# Deletes the files in quorate_next, which were copied. If a folder is left there, it is data, and stays.
# Reads: quorate_next (from quorate_next).
quorate_drop_next() {
	(quorate_enter "$quorate_next" && rm -f -- ./* ./.[!.]* ./..?*) && rmdir -- "$quorate_next"
}
