# Replaces a member's data with that of a new cluster, for `recover` and `restore` (S19). The plugin prepares the new data in a
# directory beside the old data, and quorate_succeed then puts it in place. data.sh explains IDFN.

# DIR: sets quorate_next to the directory in which the data that replaces DIR is prepared. It is on the same disk as DIR.
# Reads: quorate_only_file (from src/node/shell.ts).
quorate_next() {
	quorate_next=$(quorate_real_path "$1") || return
	if [ -n "${quorate_only_file-}" ]; then
		quorate_next=$quorate_next/.quorate-next.$quorate_only_file
	elif mountpoint -q -- "$quorate_next"; then
		# A directory beside a mount point would be on another disk.
		quorate_next=$quorate_next/.quorate-next
	else
		quorate_next=$quorate_next.quorate-next
	fi
}

# Prints the seconds since 2020. A new cluster takes its revision or epoch from this number, so that it is ahead of every earlier
# cluster. The later of two clocks counts: this node's and the manager's. A time that would not fit into 31 bits is ignored.
# Reads: quorate_now (from the caller).
quorate_clock() (
	start_of_2020=1577836800 latest=0
	for now in "$(date +%s)" "${quorate_now-}"; do
		seconds=$((${now:-0} - start_of_2020))
		if [ "$seconds" -gt "$latest" ] && [ "$seconds" -lt 2000000000 ]; then latest=$seconds; fi
	done
	echo "$latest"
)

# DIR IDFN: prints the ids of the data that is prepared for DIR. Exit status 1 means that there is none; any other means "unknown".
# Reads: quorate_next (from quorate_next).
quorate_ready() (
	data_dir=$1 id_function=$2
	quorate_next "$data_dir" || exit 2
	[ -d "$quorate_next" ] || exit 1
	# Prepared data has its log inside. The log moves to its own directory only when the service starts.
	quorate_log_dir=''
	"$id_function" "$quorate_next"
)

# SERVICE UNIT PROCESS DIR IDFN WHOSE NODE [FORMER]: puts the prepared data in place of the data in DIR.
#   WHOSE    the owner of the old data: a member id, `pristine` or `none`
#   NODE     the only voter of the new cluster
#   FORMER   the ids of the clusters that are given up
# This may be interrupted at any point, and the same call then does the rest. The order keeps latch and data from contradicting
# each other: first the latch names the new cluster and gives up the old one, then the old data is set aside, and then the new
# data moves in.
# Reads: quorate_next (from quorate_next).
quorate_succeed() (
	service=$1 unit=$2 process=$3 id_function=$5 old_member=$6 node=$7 former_clusters=${8-}
	dir=$(quorate_real_path "$4") || exit
	quorate_next "$dir" || exit
	quorate_stopped "$unit" "$process" "$dir" || exit
	# Restored data may have no log before its first start, and the start guard would refuse that.
	quorate_unguard || exit

	if ! ids=$("$id_function" "$quorate_next" 2>/dev/null); then
		# An earlier call may have moved the data in already. Then only its clean-up is left.
		if ids=$("$id_function" "$dir") && grep -qsxF "clusterId=${ids%% *}" "/var/lib/quorate/$service/latch"; then
			if [ -d "$quorate_next" ]; then quorate_drop_next; fi
		else
			quorate_fail "no data is ready in $quorate_next"
		fi
		exit
	fi

	cluster=${ids%% *}
	member=${ids#* }
	member=${member%% *}
	quorate_mark_place "$service" latch "$dir" "clusterId=$cluster" "memberId=$member" "voters=$node" \
		${former_clusters:+"former=$former_clusters"} || exit
	quorate_unmark "$service" started intent witnesses || exit
	quorate_set_aside "$dir" "$old_member" "$id_function" "$unit" "$process" || exit
	quorate_move_in "$quorate_next" "$dir" || exit
	quorate_drop_next
)

# PREPARED DIR: copies the files of PREPARED into the empty directory DIR, and then moves its subdirectories there. The files
# identify the data, so the data in the subdirectories is never without them.
quorate_move_in() {
	move_in_from=$1 move_in_to=$2
	# quorate_open opens a directory as descriptor 8, so that the service's user cannot replace it meanwhile.
	move_in_source=/proc/self/fd/8
	quorate_open "$move_in_from" || return
	quorate_enter "$move_in_to" || return
	quorate_label "$move_in_to" "$move_in_source/." || return

	set -- "$move_in_source"/.[!.]* "$move_in_source"/..?* "$move_in_source"/*
	for move_in_entry; do
		if [ -d "$move_in_entry" ]; then continue; fi
		if [ -e "$move_in_entry" ] || [ -L "$move_in_entry" ]; then
			# One file may be all of the data, so it must not appear half written.
			cp -pPT --remove-destination -- "$move_in_entry" ./.quorate-copy || return
			quorate_sync ./.quorate-copy || return
			mv -fT -- ./.quorate-copy "./${move_in_entry##*/}" || return
		fi
	done
	for move_in_entry; do
		if [ -d "$move_in_entry" ]; then
			mv -- "$move_in_entry" ./ || return
		fi
	done
	quorate_sync .
}

# Deletes the prepared directory after its files have been copied. If a subdirectory is left in it, that is data, and this fails.
# Reads: quorate_next (from quorate_next).
quorate_drop_next() {
	(quorate_enter "$quorate_next" && rm -f -- ./* ./.[!.]* ./..?*) && rmdir -- "$quorate_next"
}
