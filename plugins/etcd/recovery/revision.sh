# Raises the revision of a database that a new cluster starts from, so that clients notice the recovery (S19).

# LAST: prints the revision of the new cluster. LAST is the last revision in the recovered data.
#
# Clients may have seen revisions that are recorded nowhere, for example after an earlier restore of the same snapshot.
# So the revision is derived from the clock, at 100,000 per second, which is faster than any cluster writes. Until 2051
# it has at most 14 digits, the precision with which Lua clients print numbers.
#
# If a known revision is ahead of the clock, some clock is or was wrong. In that case 10^9 is added to that revision,
# which covers a week at 1500 writes per second (Kubernetes' recovery guide).
# Reads: etcd_bump (from etcd_ready_snapshot); quorate_highest (from src/playbook/standard/recovery.ts).
etcd_next_revision() (
	known=$(($1 > ${quorate_highest:-0} ? $1 : ${quorate_highest:-0}))
	timed=$(($(quorate_clock) * 100000))
	echo $((timed > known ? timed : known + ${etcd_bump:-1000000000}))
)

# FILE REVISION: does what `--bump-revision --mark-compacted` do, for etcd before 3.4.27 and 3.5.10. FILE is a copy of a bbolt
# database that nothing uses.
# etcd starts at the revision of its last compaction if no key is newer (mvcc/kvstore.go, restore). So the bucket `meta` gets a new
# page that holds only that revision. `snapshot restore` writes the bucket's other keys again.
etcd_mark_compacted() (
	db=$1 revision=$2
	# This is the offset at which the database records the root page of that bucket.
	bucket_offset=$(etcd_database_bucket "$db" meta place) || exit
	[ -n "$bucket_offset" ] || exit
	page_size=$(od -An -tu4 -j 24 -N 4 -- "$db") || exit

	# A database begins with two header pages, and the one with the later transaction id counts. Its fields begin at byte 16.
	# shellcheck disable=SC2046 # The output is the two transaction ids.
	set -- $(etcd_database_commits "$db")
	header_offset=$(($2 > $1 ? page_size + 16 : 16))
	page_count_offset=$((header_offset + 40)) checksum_offset=$((header_offset + 56))

	# Append the new page after the last one in use. Its id is the former number of pages.
	page=$(od -An -tu8 -j "$page_count_offset" -N 8 -- "$db") || exit
	truncate -s $((page * page_size)) -- "$db" || exit
	etcd_compaction_page $((page)) "$revision" >>"$db" || exit
	truncate -s $(((page + 1) * page_size)) -- "$db" || exit
	etcd_overwrite "$db" "$bucket_offset" $((page)) || exit
	etcd_overwrite "$db" "$page_count_offset" $((page + 1)) || exit

	# The checksum of the header is FNV-1a.
	checksum=-3750763034362895579
	for byte in $(od -An -v -tu1 -j "$header_offset" -N 56 -- "$db"); do
		checksum=$(((checksum ^ byte) * 1099511628211))
	done
	etcd_overwrite "$db" "$checksum_offset" "$checksum"
)

# ID REVISION: prints a page with this id, whose only key says that the last compaction was at REVISION.
etcd_compaction_page() (
	id=$1 revision=$2
	# The page's id, and its flags (2: a leaf) with its number of elements (1).
	etcd_little_endian "$id" $((1 << 16 | 2))
	# The element: no flags, and its key follows at a distance of 16 bytes. The key has 18 bytes, and the value 17.
	etcd_little_endian $((16 << 32)) $((17 << 32 | 18))
	printf finishedCompactRev
	# The value is the revision in big-endian order, an underscore, and the sub-revision 0.
	for bits in 56 48 40 32 24 16 8 0; do etcd_byte $((revision >> bits)); done
	printf '_\0\0\0\0\0\0\0\0'
)

# FILE OFFSET NUMBER: writes NUMBER as eight bytes into FILE.
etcd_overwrite() {
	etcd_little_endian "$3" | dd of="$1" bs=1 seek="$2" conv=notrunc 2>/dev/null
}

# NUMBER…: prints each number as eight bytes, the lowest first.
etcd_little_endian() {
	for etcd_word; do
		for etcd_bits in 0 8 16 24 32 40 48 56; do etcd_byte $((etcd_word >> etcd_bits)); done
	done
}

# NUMBER: prints its lowest byte.
etcd_byte() {
	# shellcheck disable=SC2059
	printf "\\$(printf %o $(($1 & 255)))"
}
