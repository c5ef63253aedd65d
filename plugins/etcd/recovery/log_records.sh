# Appends records to the log in a copy of etcd's data. survey.sh describes the format. The bytes are computed here, not by the manager:
# they depend on the end of a copy that this same command makes, and a runbook has to work without Quorate.

# DIR: marks the whole log as committed. A member learns of a commit only with a later message, and stores that
# later still. With --force-new-cluster, etcd drops the rest, although the lost members may have acknowledged it.
# Reads: etcd_end, etcd_segment, etcd_sum (from etcd_read_end).
# Reads: etcd_loaded_index, etcd_loaded_term (from plugins/etcd/recovery/steps.ts).
etcd_commit_all() {
	if ! etcd_read_end "$1"; then
		quorate_fail "the end of the log cannot be read"
		return
	fi
	# If etcd itself has found more entries, its replay keeps those too, or fails.
	if ! [ "${etcd_loaded_index:-0}" -le "$etcd_end_index" ]; then
		etcd_end_term=$etcd_loaded_term etcd_end_index=$etcd_loaded_index
	fi
	etcd_append_entries "$etcd_segment" "$etcd_end" "$etcd_end_term" "$etcd_end_index" "$etcd_sum" </dev/null
}

# SEGMENT OFFSET TERM INDEX CHECKSUM: appends an entry for each line of decimal bytes on standard input, and a state that commits the
# whole log. The arguments describe the end of the log's last whole record.
etcd_append_entries() (
	segment=$1 end_offset=$2 term=$3 index=$4 checksum=$5
	records=$(etcd_escaped_records "$term" "$index" "$checksum") || exit
	# Remove what a crash has left after the last whole record.
	truncate -s "$end_offset" -- "$segment" || exit
	printf %b "$records" >>"$segment"
)

# TERM INDEX CHECKSUM: prints those records for a log with this end, as escapes for printf. The checksum is CRC-32C. awk has no bit
# operations, so its four bytes are combined through a table.
# Each input line becomes an entry (record type 2), and a final state (type 3) commits them. The numbers 8, 16, 24, 26 and 34 are
# protobuf tags. A record follows its 8-byte length, and is padded to a multiple of 8 bytes. Each escaped byte has 5 characters.
etcd_escaped_records() {
	awk -v term="$1" -v last="$2" -v sum="$3" '
	function varint(value,  text) {
		for (; value >= 128; value = int(value / 128)) text = text " " (value % 128 + 128)
		return text " " value
	}
	function byteOf(value, place) {
		return int(value / 256 ^ place) % 256
	}
	function xor32(left, right,  place, value) {
		for (place = 0; place < 4; place++) value += XOR[1 + byteOf(left, place) * 256 + byteOf(right, place)] * 256 ^ place
		return value
	}
	function escaped(list,  bytes, count, i, text) {
		count = split(list, bytes, " ")
		for (i = 1; i <= count; i++) text = text ESCAPE[1 + bytes[i]]
		return text
	}
	function record(type, data,  bytes, count, i, byte, row, text, size, padding) {
		count = split(data, bytes, " ")
		for (i = 1; i <= count; i++) {
			byte = bytes[i] + 0
			text = text ESCAPE[1 + byte]
			row = 1 + 4 * XOR[1 + crc0 * 256 + byte]
			crc0 = XOR[1 + crc1 * 256 + CRC[row]]
			crc1 = XOR[1 + crc2 * 256 + CRC[row + 1]]
			crc2 = XOR[1 + crc3 * 256 + CRC[row + 2]]
			crc3 = CRC[row + 3]
		}
		text = escaped("8 " type " 16" varint(4294967295 - crc0 - 256 * (crc1 + 256 * (crc2 + 256 * crc3))) " 26" varint(count)) text
		size = length(text) / 5
		padding = (8 - size % 8) % 8
		printf "%s%s%s", ESCAPE[1 + size % 256] ESCAPE[1 + int(size / 256)] substr(ZEROS, 1, 25) ESCAPE[1 + (padding ? 128 + padding : 0)], text, substr(ZEROS, 1, 5 * padding)
	}
	function allocate(array, bits,  text) {
		for (text = "0"; bits-- > 0;) text = text " " text
		split(text, array, " ")
	}
	BEGIN {
		# mawk does not hash the indexes of an array that split has made, which is faster. They begin at 1.
		allocate(XOR, 16); allocate(CRC, 10); allocate(ESCAPE, 8)
		for (left = 0; left < 256; left++) for (right = 0; right < 256; right++) {
			XOR[1 + left * 256 + right] = 2 * XOR[1 + int(left / 2) * 256 + int(right / 2)] + (left + right) % 2
		}
		for (byte = 0; byte < 256; byte++) {
			ESCAPE[1 + byte] = sprintf("\\0%03o", byte)
			value = byte
			for (bit = 0; bit < 8; bit++) value = xor32(int(value / 2), value % 2 * 2197175160)
			for (place = 0; place < 4; place++) CRC[1 + 4 * byte + place] = byteOf(value, place)
		}
		ZEROS = escaped("0 0 0 0 0 0 0")
		crc0 = 255 - byteOf(sum, 0); crc1 = 255 - byteOf(sum, 1); crc2 = 255 - byteOf(sum, 2); crc3 = 255 - byteOf(sum, 3)
	}
	{ record(2, "8 0 16" varint(term) " 24" varint(++last) " 34" varint(NF) " " $0) }
	END { record(3, "8" varint(term) " 16 0 24" varint(last)) }'
}
