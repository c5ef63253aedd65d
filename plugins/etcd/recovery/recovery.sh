# Prepares the data of a new cluster from one member's disk, or from a snapshot (S19); see steps.ts. The member's own data is only
# read. The result is built in the directory $quorate_next, and src/node/shell/prepared_data.sh later puts it in place.
#
# NODE, URL and TOKEN are the name, the peer URL and the cluster token of the new cluster's only member. While the data is built,
# $quorate_next is private to root, and open as /proc/self/fd/6.

# UNIT DIR BINARY NODE URL TOKEN: prepares the new cluster from all that the stopped member's log holds.
# Reads: quorate_next (from quorate_next).
etcd_ready_disk() (
	unit=$1
	dir=$(quorate_real_path "$2") || exit
	quorate_next "$dir" || exit
	quorate_stopped "$unit" etcd "$dir" || exit

	# The result of the rehearsal is used if it was made from the same data, with the same arguments.
	origin_file=$quorate_next/.made-of
	if [ -e "$origin_file" ]; then
		if etcd_made_of "$dir" "$@" | cmp -s - "$origin_file" || etcd_made_of_log "$dir" "$@" | cmp -s - "$origin_file"; then
			quorate_enter "$quorate_next" && rm ./.made-of && quorate_sync .
			exit
		fi
	fi
	etcd_make_ready "$@"
)

# UNIT DIR BINARY NODE URL TOKEN: rehearses etcd_ready_disk before anything is fenced, to prove that it works. The file .made-of
# then describes the source data, so that the result can be reused.
# The member may still run. Without a quorum it applies nothing, so its database can be copied. If the database has changed all the
# same, the result gets no such file.
# Reads: quorate_next (from quorate_next).
etcd_rehearse() (
	unit=$1
	dir=$(quorate_real_path "$2") || exit
	quorate_next "$dir" || exit
	database=$dir/member/snap/db
	commits_before=$(etcd_database_commits "$database" 2>/dev/null) || commits_before=unknown
	if quorate_stopped "$unit" etcd "$dir" 2>/dev/null; then
		commits_before=''
		origin=$(etcd_made_of "$dir" "$@") || exit
	else
		origin=$(etcd_made_of_log "$dir" "$@") || origin=''
	fi

	if ! etcd_make_ready "$@"; then
		rm -rf --one-file-system -- "$quorate_next"
		exit 1
	fi

	if [ -n "$commits_before" ] && [ "$(etcd_database_commits "$database" 2>/dev/null)" != "$commits_before" ]; then origin=''; fi
	if [ -n "$origin" ]; then
		quorate_replace "$quorate_next/.made-of" 600 "$origin"
	fi
)

# DIR WORD…: describes the data of a stopped member. It prints the words, and the name, size, time and inode of each file.
# Reads: quorate_log_dir (from src/node/shell.ts).
etcd_made_of() (
	dir=$1
	shift
	if cd -- "$dir" && printf '%s\n' "$*" && stat -c '%n %s %.9Y %i' -- member/*/* ${quorate_log_dir:+"$quorate_log_dir"/*.wal}; then
		exit 0
	fi
	quorate_fail "cannot read the data in $dir"
)

# DIR WORD…: describes the data of a running member, whose votes keep changing its files. In Raft, two logs are equal if their last
# entries have the same term and index. A snapshot from the leader adds no entry, but a file that is named after its position.
# Reads: etcd_end_index, etcd_end_term (from etcd_read_end).
etcd_made_of_log() (
	dir=$1
	etcd_read_end "$dir" 2>/dev/null || exit
	printf '%s\n' "$*" "log $etcd_end_term $etcd_end_index" "$dir"/member/snap/*.snap
)

# UNIT DIR BINARY NODE URL TOKEN: copies the member's data, lets a confined etcd apply the whole log, and builds the new cluster from
# the resulting database.
etcd_make_ready() (
	unit=$1 binary=$3 node=$4 url=$5 token=$6
	dir=$(quorate_real_path "$2") || exit
	quorate_next "$dir" || exit
	if ! etcd_disk_id "$dir" >/dev/null; then
		quorate_fail "there is no data in $dir"
		exit
	fi
	etcd_restorer || exit
	etcd_next_empty || exit

	copy=/proc/self/fd/6/replay
	# There has to be room for a second database too, which the restore writes.
	etcd_copy_for_replay "$dir" "$copy" "$(quorate_used_kib "$dir/member/snap/db")" || exit
	# Mark the whole log as committed, because the other members may have acknowledged its end. The copy has its log inside.
	(quorate_log_dir='' && etcd_commit_all "$copy") || exit

	# A damaged database was not copied, and the replay builds a new one from the log.
	damaged_revision=''
	if [ ! -e "$copy/member/snap/db" ]; then
		damaged_revision=$(etcd_database_revision "$dir/member/snap/db" 2>/dev/null)
	fi
	etcd_replay_without_expired "$unit" "$copy" "$binary" || exit
	# The log may be incomplete, if an operator has copied a database into this member, or deleted its .snap files.
	if [ -n "$damaged_revision" ] && ! [ "$(etcd_database_revision "$copy/member/snap/db")" -ge "$damaged_revision" ]; then
		quorate_fail "the log lacks writes of the damaged database, which has revision $damaged_revision: use \`quorate restore\`"
		exit
	fi
	etcd_ready "$dir" "$copy/member/snap/db" "$node" "$url" "$token" --skip-hash-check
)

# UNIT DIR FILE NODE URL TOKEN [BUMP]: prepares the new cluster from the snapshot FILE, and deletes that file. If the plugin has set
# $etcd_temporary_binary, that etcd first loads the snapshot, and ends its expired leases. revision.sh explains BUMP.
# Reads: etcd_temporary_binary (from plugins/etcd/recovery/steps.ts); quorate_next (from quorate_next).
etcd_ready_snapshot() (
	unit=$1 file=$3 node=$4 url=$5 token=$6 etcd_bump=${7-}
	quorate_data_dir "$unit" "$2" || exit
	dir=$(quorate_real_path "$2") || exit
	quorate_next "$dir" || exit
	etcd_restorer || exit
	etcd_next_empty || exit

	# A real snapshot ends with a checksum of 32 bytes. A plain copy of a member's database has none, so all its pages are checked.
	hash_flag=''
	if [ $(($(stat -c %s -- "$file") % 512)) = 0 ]; then
		etcd_require_intact "$file" || exit
		hash_flag=--skip-hash-check
	fi

	database=$file
	if [ -n "${etcd_temporary_binary-}" ]; then
		copy=/proc/self/fd/6/replay
		if ! etcd_restore_alone "$file" "$node" "$url" "$token" ${hash_flag:+"$hash_flag"} ||
			! mv -T -- /proc/self/fd/6/restored/data "$copy" ||
			! rm -r -- /proc/self/fd/6/restored ||
			! etcd_replay_without_expired "$unit" "$copy" "$etcd_temporary_binary" snapshot; then
			rm -rf --one-file-system -- "$quorate_next"
			exit 1
		fi
		database=$copy/member/snap/db hash_flag=--skip-hash-check
		# Deleting the snapshot now keeps the number of copies at two.
		rm -f -- "$file"
	fi

	if ! etcd_ready "$dir" "$database" "$node" "$url" "$token" ${hash_flag:+"$hash_flag"}; then
		rm -rf --one-file-system -- "$quorate_next"
		exit 1
	fi
	rm -f -- "$file"
)

# DATABASE: fails unless all pages of the database can be read.
etcd_require_intact() (
	output=$(etcd_test_database 0 "$1" 2>&1)
	case $? in
	0) ;;
	# The test could not run.
	125) quorate_fail "$output" ;;
	*) quorate_fail "the database is damaged: $(echo "$output" | grep -m 1 -E '^(Error|panic)' | cut -c 1-300)" ;;
	esac
)

# DIR DATABASE NODE URL TOKEN [FLAG]: builds the new cluster's data from DATABASE, with the owner of DIR. FLAG is passed to the restore.
# The cluster gets new ids, so that members of the old one cannot join it. It also gets a higher revision, so that clients which have
# seen lost writes notice the recovery (revision.sh).
# Reads: etcd_loaded_revision (from etcd_replay_without_expired); quorate_log_dir (from src/node/shell.ts).
etcd_ready() (
	dir=$1 database=$2 node=$3 url=$4 token=$5
	shift 5
	if ! old_revision=$(etcd_database_revision "$database") || ! new_revision=$(etcd_next_revision "$old_revision"); then
		quorate_fail "the revision of the database cannot be read"
		exit
	fi
	case $(etcd_restore_flags) in
	*--mark-compacted*) set -- "$@" --bump-revision $((new_revision - old_revision)) --mark-compacted ;;
	*)
		# This older tool cannot raise the revision, so Quorate edits the database.
		if ! etcd_mark_compacted "$database" "$new_revision"; then
			quorate_fail "the revision of the database cannot be raised"
			exit
		fi
		set -- "$@" --skip-hash-check
		;;
	esac

	work=/proc/self/fd/6
	etcd_restore_alone "$database" "$node" "$url" "$token" "$@" || exit
	rm -rf --one-file-system -- "$work/replay"
	if [ -n "${quorate_log_dir-}" ]; then
		# See ../settings/separate_log.sh.
		: >"$work/restored/data/member/wal/.quorate-move" || exit
	fi
	chown -R --reference="$dir" -- "$work/restored" || exit
	sync -f "$work/" || exit
	# With this rename, the data counts as prepared.
	mv -T -- "$work/restored/data/member" "$work/member" || exit
	rm -r -- "$work/restored" || exit
	quorate_sync "$work/" || exit
	echo "its data ends at revision ${etcd_loaded_revision:-$old_revision}; the new cluster starts at revision $new_revision"
)

# DATABASE NODE URL TOKEN [FLAG…]: runs `snapshot restore` for a cluster of this node alone, into /proc/self/fd/6/restored/data.
# Reads: etcd_tool (from etcd_restorer).
etcd_restore_alone() (
	database=$1 node=$2 url=$3 token=$4
	shift 4
	etcd_needs_room /proc/self/fd/6 "$(quorate_used_kib "$database")" || exit
	if ! output=$(etcd_restore "$database" /proc/self/fd/6/restored --name "$node" --initial-cluster "$node=$url" \
		--initial-advertise-peer-urls "$url" --initial-cluster-token "$token" "$@" 2>&1); then
		quorate_fail "${etcd_tool##*/} cannot restore it: $(echo "$output" | tail -n 1)"
	fi
)

# Recreates $quorate_next as an empty directory that only root can enter, and opens it as /proc/self/fd/6.
# Reads: quorate_next (from quorate_next).
etcd_next_empty() {
	if rm -rf --one-file-system -- "$quorate_next" && quorate_private_dir "$quorate_next"; then return 0; fi
	quorate_fail "cannot make $quorate_next"
}
