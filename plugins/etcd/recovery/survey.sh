# Reads how far a member's log goes, by which `recover` ranks the disks; see survey.ts.

# DIR: how far the log goes, read without etcd: the term and the index of its last entry; then the segment that it ends in,
# the length of what is written in there, and the checksum so far. 1: there is no log. 2: it cannot be told.
#
# A segment is a sequence of frames of whole 64-bit words: the length of a record, the record, padding. A record is its
# type (2 an entry, 3 Raft's state), the checksum of all data so far, and its data. Each segment begins with the state that
# the former one ended with, and its name says which entry comes first in it. An entry begins with its type, term and index,
# the state with its term: each a tag and a number. etcd 3.7 leaves the type of ordinary entries out, 3.4 to 3.6 write it; after
# an upgrade one log holds both.
#
# A leader's snapshot (type 5: index, term) advances a follower without an entry. It counts once a state has committed it.
# Reads: etcd_wal (from etcd_find_log).
etcd_log_end() {
	segment=''
	etcd_find_log "$1"
	for segment in "$etcd_wal"/*.wal; do :; done
	[ -e "$segment" ] || return 1
	first=${segment##*-} first=${first%.wal}
	# bash runs commands that it finds in arithmetic.
	case $first in '' | *[!0-9a-f]*) quorate_fail "$segment is not named as etcd's segments are"; return 2 ;; esac
	first=$((0x$first))
	# base64 is many times faster than od, and only the first 80 bytes of a record are decoded. `text` begins at the offset `base`.
	base64 -w 4096 <"$segment" | awk -v name="$segment" -v last="$((first - 1))" '
	BEGIN {
		TERM[2] = 16; TERM[3] = 8; INDEX = 24
		for (i = 0; i < 64; i++) BITS[substr("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/", i + 1, 1)] = i
		UP[0] = 4; UP[1] = 16; UP[2] = 64
	}
	function byte(at,  rest) {
		at += frame + 8 - base
		rest = at % 3
		at = (at - rest) / 3 * 4 + rest
		return BITS[substr(text, at + 1, 1)] * UP[rest] % 256 + int(BITS[substr(text, at + 2, 1)] * UP[rest] / 64)
	}
	function varint(  n, unit, b) {
		n = 0
		unit = 1
		do { b = byte(p++); n += (b % 128) * unit; unit *= 128 } while (b > 127)
		return n
	}
	function numbers(  tag) {
		split("", number)
		while (p < size && (tag = byte(p)) % 8 == 0 && tag > 0) {
			p++
			number[tag] = varint()
		}
	}
	function record(  type) {
		p = 0
		if (byte(p++) != 8) exit
		type = varint()
		if (byte(p++) != 16) exit
		sum = varint()
		end = frame + whole
		if (p >= size || byte(p++) != 26) return
		varint()
		if (type != 2 && type != 3 && type != 5) return
		numbers()
		if (type == 5) { if (number[8] > snap) { snap = number[8]; snapTerm = number[16] }; return }
		if (!(TERM[type] in number) || type == 2 && !(INDEX in number)) { end = 0; exit }
		if (type == 3) {
			state = number[TERM[type]]
			if (snap > 0 && snap <= number[INDEX] && (snap > last || term > 0 && snapTerm > term)) { last = snap; term = snapTerm }
			return
		}
		term = number[TERM[type]]
		last = number[INDEX]
	}
	{
		if (frame >= known) { text = ""; base = known }
		text = text $0
		known += int((index($0 "=", "=") - 1) * 3 / 4)
		for (; frame + 8 <= known; frame += whole) {
			size = byte(-8) + 256 * (byte(-7) + 256 * (byte(-6) + 256 * byte(-5)))
			mark = byte(-1)
			whole = 8 + size + (mark >= 128 ? mark % 8 : 0)
			if (whole == 8 || whole % 8 != 0) exit
			if (frame + (whole > 88 ? 88 : whole) > known) break
			record()
		}
		if (length(text) > 4096 && frame >= known - 3072) { text = $0; base = (NR - 1) * 3072 }
	}
	END {
		if (end == 0) exit 2
		# In mawk %d ends at 32 bits.
		printf "%.0f %.0f %s %.0f %.0f\n", (term > 0 ? term : state), last, name, end, sum
	}'
}

# DIR: sets etcd_end_term, etcd_end_index, etcd_segment, etcd_end and etcd_sum to the same. The path may contain spaces.
etcd_read_end() {
	etcd_said=$(etcd_log_end "$1") || return
	etcd_end_term=${etcd_said%% *} etcd_segment=${etcd_said#* }
	etcd_end_index=${etcd_segment%% *} etcd_segment=${etcd_segment#* }
	etcd_sum=${etcd_segment##* } etcd_segment=${etcd_segment% *}
	etcd_end=${etcd_segment##* } etcd_segment=${etcd_segment% *}
}

# DIR: as etcd_log_end, and a second line `gap` if more is written after that end than one torn page. The log has a hole then.
# Reads: etcd_end, etcd_said, etcd_segment (from etcd_read_end).
etcd_log_survey() {
	etcd_read_end "$1" || return
	printf '%s\n' "$etcd_said"
	# The rest of a segment is up to 64 MB of zeros. dd only moves the position in the file, and grep finds any other byte.
	{ dd bs=1 skip=$((etcd_end + 4096)) count=0 2>/dev/null; LC_ALL=C grep -qz .; } <"$etcd_segment"
	case $? in
	0) echo gap ;;
	1) ;;
	*) quorate_fail "the end of $etcd_segment cannot be read"; return 2 ;;
	esac
}

# UNIT FILE: if the unit keeps failing, tests the database as `restore` would, and prints the first errors. A running etcd locks the file.
etcd_database_errors() (
	case $(sv_state "$1") in failed | activating) ;; *) exit 0 ;; esac
	[ -f "$2" ] && flock -s -w 1 9 9<"$2" && etcd_restorer || exit
	etcd_test_database 60 "$2" 2>&1 >/dev/null | grep -m 5 -E '^(Error|panic|\[signal)' | cut -c 1-300
)

# DIR: prints the names of the .snap files that are ahead of the database, if the log reaches back far enough to replace them. etcd
# does not start with such a file, as after a power cut (etcd-io/etcd#12237). Without them it replays the log from an older one.
# Reads: etcd_wal (from etcd_find_log).
etcd_snaps_ahead() (
	applied=$(etcd_database_bucket "$1/member/snap/db" meta consistent_index) || exit
	# An empty database cannot be rebuilt: the log of a restored cluster lacks the data of its snapshot.
	[ "${applied:-0}" -gt 0 ] || exit
	ahead='' start=0
	for file in "$1"/member/snap/*.snap; do
		name=${file##*/} index=${file##*-} index=${index%.snap}
		case ${name%-*}$index in *[!0-9a-f]*) continue ;; esac
		# A .snap.db file is a leader's database, which etcd puts in place at its start.
		if [ $((0x$index)) -le "$applied" ] || [ -e "$1/member/snap/$index.snap.db" ]; then
			ahead='' start=$((0x$index))
		else
			ahead="$ahead $name"
		fi
	done
	[ -n "$ahead" ] || exit
	# The database of another cluster does not belong to this log.
	ids=$(etcd_disk_id "$1") && member=${ids#* } && etcd_disk_members "$1" | grep -qF "{\"id\":$(printf %u "0x${member%% *}")," || exit
	etcd_find_log "$1"
	set -- "$etcd_wal"/*.wal
	first=${1##*-} first=${first%.wal}
	case $first in '' | *[!0-9a-f]*) exit 1 ;; esac
	[ $((0x$first)) -le "$start" ] && echo "$ahead"
)

# DIR: succeeds if the log has every write since the cluster was created. A restore and a leader's snapshot bring data that is
# in no log, and both leave a .snap file.
# Reads: etcd_wal (from etcd_find_log).
etcd_has_whole_log() (
	etcd_find_log "$1"
	set -- "$1"/member/snap/*.snap*
	[ ! -e "$1" ] && [ -e "$etcd_wal/0000000000000000-0000000000000000.wal" ]
)

# DIR: prints the seconds since the last write to the log, and to the database.
# Reads: etcd_wal (from etcd_find_log).
etcd_data_ages() (
	etcd_find_log "$1"
	for segment in "$etcd_wal"/*.wal; do :; done
	log=$(stat -L -c %Y -- "$segment") && database=$(stat -L -c %Y -- "$1/member/snap/db") && now=$(date +%s) &&
		echo $((now - log)) $((now - database))
)

# DIR: prints `yes` or `no`: whether the data has keys of the v2 API, or nothing if that is unknown. Clients' keys are under /1, in the
# newest .snap file (JSON) or in a request in the log (its method, then its path).
# Reads: etcd_wal (from etcd_find_log).
etcd_has_v2_keys() (
	etcd_find_log "$1"
	export LC_ALL=C
	path="$(printf '\032')..?/1/" snap=/dev/null
	for file in "$1"/member/snap/*.snap; do [ ! -e "$file" ] || snap=$file; done
	timeout 3 grep -qzE -e '"Path":"/1/' -e "(PUT|POST)$path" -- "$snap" "$etcd_wal"/*.wal
	case $? in 0) ;; 1) echo no; exit ;; *) exit 2 ;; esac
	timeout 3 grep -qzE -e "DELETE$path" -- "$etcd_wal"/*.wal
	[ $? != 1 ] || echo yes
)
