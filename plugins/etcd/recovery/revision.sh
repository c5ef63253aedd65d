# Raises the revision of a database that a new cluster starts from, so that clients notice the recovery (S19).

# LAST: prints the revision of the new cluster.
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

# FILE REVISION: does what `--bump-revision --mark-compacted` do, for etcd before 3.4.27 and 3.5.10. etcd starts at the revision of
# its last compaction if no key is newer (mvcc/kvstore.go, restore). So the bucket `meta` gets a new page that holds only that
# revision. `snapshot restore` writes the bucket's other keys again. FILE is a copy that nothing uses.
etcd_mark_compacted() (
	db=$1 revision=$2
	header=$(etcd_database_bucket "$db" meta place) && [ -n "$header" ] || exit
	size=$(od -An -tu4 -j 24 -N 4 -- "$db") || exit
	# shellcheck disable=SC2046
	set -- $(etcd_database_commits "$db")
	# $1 and $2 are the transaction ids of the two meta pages. The later one counts, and has the number of pages at offset 40.
	meta=$(($2 > $1 ? size + 16 : 16))
	page=$(od -An -tu8 -j $((meta + 40)) -N 8 -- "$db") && truncate -s $((page * size)) -- "$db" || exit
	# The page's id, flags (leaf) and count; its element's flags, position and sizes; the key; the value, in big-endian order.
	{
		etcd_little_endian $((page)) 65538 $((16 << 32)) $((17 << 32 | 18))
		printf finishedCompactRev
		for bits in 56 48 40 32 24 16 8 0; do etcd_byte $((revision >> bits)); done
		printf '_\0\0\0\0\0\0\0\0'
	} >>"$db" && truncate -s $(((page + 1) * size)) -- "$db" &&
		etcd_overwrite "$header" $((page)) && etcd_overwrite $((meta + 40)) $((page + 1)) || exit
	# The checksum of the meta page is FNV-1a.
	sum=-3750763034362895579
	for byte in $(od -An -v -tu1 -j "$meta" -N 56 -- "$db"); do sum=$(((sum ^ byte) * 1099511628211)); done
	etcd_overwrite $((meta + 56)) "$sum"
)

# OFFSET NUMBER: writes 64 bits into $db.
# Reads: db (from etcd_mark_compacted).
etcd_overwrite() {
	etcd_little_endian "$2" | dd of="$db" bs=1 seek="$1" conv=notrunc 2>/dev/null
}

# NUMBER…: prints each as eight bytes.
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
