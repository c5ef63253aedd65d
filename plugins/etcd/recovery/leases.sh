# Ends the leases that have expired since the data was current; see clients.ts. etcd's API takes two requests for each lease. So
# Quorate reads the leases from a copy's database, and appends their revocations to its log, which etcd applies at its start.

# COPY SECONDS: appends a revocation for each lease whose time to live is at most SECONDS. etcd must not be running on
# COPY.
# Sets: etcd_lease_count; etcd_requests, a line for each revocation; and etcd_short_count, their number.
# Reads: etcd_end, etcd_end_index, etcd_end_term, etcd_segment, etcd_sum (from etcd_read_end).
etcd_revoke_in_log() {
	revoke_copy=$1 revoke_seconds=$2
	if ! revoke_leases=$(etcd_stored_leases "$revoke_copy/member/snap/db"); then
		quorate_fail "the leases in the database cannot be read"
		return
	fi
	etcd_requests=$(printf %s "$revoke_leases" | etcd_revocations "$revoke_seconds") || return
	etcd_lease_count=$(printf %s "$revoke_leases" | grep -c .)
	etcd_short_count=$(printf %s "$etcd_requests" | grep -c .)
	# Free the list, which may be large.
	revoke_leases=''
	if [ "$etcd_short_count" = 0 ]; then return 0; fi
	(
		# The log is inside the copy, even if the member has a separate directory for it.
		quorate_log_dir=''
		etcd_read_end "$revoke_copy" || exit
		printf '%s\n' "$etcd_requests" | etcd_append_entries "$etcd_segment" "$etcd_end" "$etcd_end_term" "$etcd_end_index" "$etcd_sum"
	) || quorate_fail "the revocations of leases cannot be written to the copy of the log"
}

# SECONDS: reads the output of etcd_stored_leases. For each lease of at most SECONDS, prints a request that revokes it, as decimal bytes.
etcd_revocations() {
	# The request is an InternalRaftRequest. It begins with lease_revoke: the tag 74, a length, the tag 8, and the lease's id. The constant
	# bytes are its header. As when etcd itself expires a lease, the user is root. Its auth_revision, 2^49, is never outdated.
	awk -v most="$1" '$1 <= most + 0 {
		$1 = 8
		print 74, NF, $0, "162 6 17 8 1 18 4 114 111 111 116 24 128 128 128 128 128 128 128 1"
	}'
}

# FILE: prints a line for each lease: its seconds to live, and the bytes of its id as a varint. It reads one level of the tree at a time.
etcd_stored_leases() (
	header=$(etcd_database_bucket "$1" lease place) && size=$(od -An -tu4 -j 24 -N 4 -- "$1") || exit
	[ -n "$header" ] || exit 0
	root=$(quorate_od "$1" "$header" -tu4 -N 4) || exit
	# A small bucket has no page of its own, and follows its header.
	offsets=$((root == 0 ? header + 16 : root * size))
	for _ in 1 2 3 4 5 6; do
		level=$(for offset in $offsets; do
			dd if="$1" bs=$((size)) count=1 iflag=skip_bytes skip="$offset" conv=sync 2>/dev/null
		done | od -An -v -tu4 -w256 | etcd_parse_lease_pages $((size)) "$(echo "$offsets" | wc -l)") || exit
		offsets=$(printf '%s\n' "$level" | sed -n 's/^page //p')
		[ -n "$offsets" ] || { printf '%s\n' "$level" && exit; }
	done
	exit 2
)

# SIZE COUNT: reads COUNT pages of SIZE bytes, as decimal 32-bit words. Prints the leases of each leaf, and `page
# OFFSET` for each child of a branch. A lease has the fields ID, TTL and, after a checkpoint, RemainingTTL.
# Their protobuf tags are 8, 16 and 24. A page of kind 1 is a branch, and one of kind 2 a leaf; bbolt.ts names the offsets.
etcd_parse_lease_pages() {
	awk -v size="$1" -v expected="$2" '
	function word(at) {
		return words[at / 4]
	}
	function byte(at) {
		return int(words[int(at / 4)] / 256 ^ (at % 4)) % 256
	}
	function lease(at, end,  tag, part, unit, value, text, id, seconds) {
		if (end > size) exit 2
		while (at < end) {
			tag = byte(at++)
			if (tag % 8 != 0) exit 2
			unit = 1; value = 0; text = ""
			do { part = byte(at++); value += part % 128 * unit; unit *= 128; text = text " " part } while (part > 127)
			if (tag == 8) id = text
			if (tag == 16 || tag == 24 && value > 0) seconds = value
		}
		if (id == "") exit 2
		printf "%.0f%s\n", seconds, id
	}
	function page(  kind, count, at, start) {
		kind = word(8) % 65536
		count = int(word(8) / 65536)
		if (kind != 1 && kind != 2 || 16 + 16 * count > size) exit 2
		for (at = 16; count-- > 0; at += 16) {
			if (kind == 1) { printf "page %.0f\n", word(at + 8) * size; continue }
			start = at + word(at + 4) + word(at + 8)
			lease(start, start + word(at + 12))
		}
	}
	{
		for (i = 1; i <= NF; i++) words[filled++] = $i + 0
		if (4 * filled == size) { page(); pages++; filled = 0 }
	}
	END { if (pages != expected) exit 2 }'
}
