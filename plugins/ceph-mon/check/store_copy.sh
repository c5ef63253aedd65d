# Reads a monitor's store through a temporary copy, and tells damage of the store from a failure of that copy.

# Sets ceph_work, a directory in memory for keys and copies of stores. It is deleted when the calling shell exits. That of
# a killed shell is deleted after an hour.
ceph_work() {
	find /run -maxdepth 1 -name 'quorate-ceph.*' -mmin +60 -exec rm -rf -- '{}' + 2>/dev/null
	ceph_work=$(mktemp -d /run/quorate-ceph.XXXXXX) && trap 'rm -rf -- "$ceph_work"' EXIT && trap 'exit 143' HUP INT PIPE TERM
}

# NAME…: lets the chosen user write to these files and folders of ceph_work. Files are created. It cannot add others, so root may
# still write to the rest.
# Reads: ceph_work (from ceph_work); quorate_become, quorate_gid (from quorate_set_user).
ceph_share() {
	for ceph_shared; do
		[ -e "$ceph_work/$ceph_shared" ] || : >"$ceph_work/$ceph_shared" || return
		quorate_give "$ceph_work/$ceph_shared" || return
	done
	[ -z "$quorate_become" ] || { chgrp -- "$quorate_gid" "$ceph_work" && chmod 710 -- "$ceph_work"; }
}

# DIR: copies the store to where it can be opened without a trace in it: Ceph's tools write into what they open. Tables never
# change, so links will do for them. The tool follows those as the owner of the store, whose directory stays open as /proc/self/fd/8.
# Reads: ceph_work (from ceph_work); quorate_become (from quorate_set_user).
ceph_copy() {
	ceph_from=$1 ceph_files=$(ceph_files_of "$1")
	ceph_work && mkdir "$ceph_work/store.db" && quorate_open "$1/store.db" || return
	quorate_set_user "$(stat -L -c %u /proc/self/fd/8)"
	ceph_store_user=$quorate_become
	# A node check limits the size of the files that it writes. The copy needs more.
	# shellcheck disable=SC3045
	ulimit -S -f "$(ulimit -H -f)"
	for ceph_file in /proc/self/fd/8/*; do
		case ${ceph_file##*/} in
		LOCK | LOG*) continue ;;
		*.sst)
			# A link to a disk that is not mounted would pass for a lost table.
			[ -e "$ceph_file" ] || { quorate_fail "$1/store.db/${ceph_file##*/} cannot be found"; return; }
			# A tool that was run as root may have left tables that only root can read.
			if [ -z "$quorate_become" ] || [ ! -O "$ceph_file" ] || quorate_user_can -r "$ceph_file"; then
				ln -s -- "$ceph_file" "$ceph_work/store.db/" || return
				continue
			fi
			;;
		esac
		[ -d "$ceph_file" ] || ceph_copy_file "$1/store.db" "$ceph_file" "$ceph_work/store.db" || return
	done
	ceph_share store.db value
}

# DIR FILE TO: copies FILE, which is in DIR, into the directory TO. It follows a link only if root may.
ceph_copy_file() {
	if [ -L "$2" ]; then quorate_copy "$1/${2##*/}" "$3/${2##*/}"; else cp -pP -- "$2" "$3/"; fi
}

# DIR: the names, sizes and times of the files of a store.
ceph_files_of() {
	stat -c '%n %s %y' -- "$1"/store.db/* 2>&1
}

# WORD…: runs Ceph's tool on the copy. Without the flush it often exits before it has printed RocksDB's error.
# Reads: ceph_patience (from the caller); ceph_store_user (from ceph_copy); ceph_work (from ceph_work).
ceph_tool() {
	# shellcheck disable=SC2086
	CEPH_ARGS=--log-flush-on-exit=true timeout -k 1 "${ceph_patience:-60}" $ceph_store_user ceph-kvstore-tool rocksdb "$ceph_work/store.db" "$@"
}

# PREFIX KEY: the value in the copy goes to its file `value`. 1: there is no such key, or its block is corrupt (see ceph_scan). A
# store that cannot be opened must not pass for one without the key, so that ends this shell: with 3 if it is damaged, else with 2.
# Reads: ceph_work (from ceph_work).
ceph_key() {
	ceph_tool get "$1" "$2" out "$ceph_work/value" >"$ceph_work/said" 2>&1 && return
	! grep -qxF "($1, $2) does not exist" "$ceph_work/said" || return 1
	ceph_cannot_open
	exit
}

# PREFIX KEY: prints a value that is a number.
# Reads: ceph_work (from ceph_work).
ceph_number() {
	ceph_key "$1" "$2" && od -An -t u8 "$ceph_work/value" | tr -d ' '
}

# Reports why the tool could not open the copy, with the path of the store itself. 3: RocksDB's error proves damage; 2: it does not.
# Reads: ceph_from (from ceph_copy); ceph_work (from ceph_work).
ceph_cannot_open() {
	ceph_why=$(sed -n 's/.* -1 rocksdb: //p' "$ceph_work/said" | tail -n 1)
	[ -n "$ceph_why" ] || ceph_why=$(grep . "$ceph_work/said" | tail -n 1)
	# perl replaces the path of the copy with that of the store, and the legacy extension .ldb with the real one, .sst.
	ceph_why=$(printf '%s\n' "${ceph_why:-the tool gave no answer in time}" | perl -pe '
		BEGIN { ($copy, $store) = splice @ARGV } s/\Q$copy\E/$store/g; s/(\d)[.]ldb\b/$1.sst/' "$ceph_work" "$ceph_from")
	if printf '%s\n' "$ceph_why" | ceph_proves_damage && ceph_is_true_copy; then
		printf '%s\n' "$ceph_from/store.db: $ceph_why" >&2
		return 3
	fi
	case $ceph_why in
	*'unknown checksum type'* | *format_version* | *'Footer version'* | *'unknown tag'*)
		quorate_fail "$ceph_from/store.db may have been written by a newer Ceph than the installed one: $ceph_why"
		;;
	*) quorate_fail "a temporary copy of $ceph_from/store.db in /run could not be opened: $ceph_why" ;;
	esac
	return 2
}

# Succeeds if an error in the copy also applies to the store: the store has not changed since, and it uses RocksDB.
# A monitor that runs, or that systemd has just started again, deletes tables while they are copied. And a store of LevelDB is
# not RocksDB's to judge.
# Reads: ceph_files, ceph_from (from ceph_copy).
ceph_is_true_copy() {
	[ "$(ceph_files_of "$ceph_from")" = "$ceph_files" ] && ! grep -qsx leveldb "$ceph_from/kv_backend"
}

# Lists all keys of the copy, and returns 3 if it has a corrupt block.
# The tool reports the keys in such a block as missing, and ends a listing there with exit code 0
# (16.2 to 20.2). So the copy gets a last key, which the listing has to reach. A tool that fails or takes too long proves nothing.
# Sets ceph_scanned if the whole copy was read.
# Reads: ceph_from (from ceph_copy).
ceph_scan() {
	ceph_scanned=''
	ceph_tool set zzz end ver 1 >/dev/null 2>&1 || return 0
	# `listed` shows that the tool has succeeded. The line before it must be the added key.
	case $({ ceph_tool list 2>/dev/null && echo listed; } | tail -n 2 | tr '\t\n' '  ') in
	'zzz end listed ') ceph_scanned=yes ;;
	*'listed ')
		ceph_is_true_copy || return 0
		quorate_fail "$ceph_from/store.db: RocksDB cannot read it to the end, because a table has a corrupt block"
		return 3
		;;
	esac
}

# DIR: copies the store, and scans the copy. Returns 3 if it has a corrupt block, and 2 if it cannot be copied.
ceph_is_whole() (
	ceph_copy "$1" || exit 2
	ceph_scan
)
