# Clones a monitor's data directory on its own disk, for a backup, a recovery or the test of an upgrade.

# FROM TO: copies the data directory FROM into TO, which only root can write to. RocksDB's tables (*.sst) never change, so each is
# a hard link if possible.
ceph_clone() (
	from=$1 to=$2
	mkdir -p -- "$to/store.db" || exit
	for subfolder in '' /store.db; do
		source=$from$subfolder target=$to$subfolder
		# This opens the source as descriptor 8, so that the user ceph cannot replace it meanwhile.
		quorate_open "$source" || exit
		for file in /proc/self/fd/8/*; do
			name=${file##*/}
			if [ -d "$file" ] || [ "$name" = LOCK ]; then continue; fi
			if ! ceph_link_table "$file" "$target"; then
				ceph_copy_file "$source" "$file" "$target" || exit
			fi
			if [ -L "$target/$name" ]; then
				quorate_fail "$source/$name has just been replaced"
				exit
			fi
		done
	done
)

# FILE DIR: creates a hard link to FILE in DIR. It fails if FILE is no table or is a symbolic link, or if DIR is on another disk.
ceph_link_table() {
	case $1 in
	*.sst) [ ! -L "$1" ] && ln -P -- "$1" "$2/" 2>/dev/null ;;
	*) return 1 ;;
	esac
}

# Gives the clone that is open as descriptor 6 to the user ceph.
ceph_give_store() {
	chmod 750 /proc/self/fd/6/ /proc/self/fd/6/store.db && chown -R ceph:ceph /proc/self/fd/6/.
}

# DATA DIR COPIES: succeeds if DIR has room for that many copies of the store in DATA. The last 5 % of the disk must stay free,
# because no monitor starts without them. Sets ceph_need and ceph_free, in MB.
ceph_has_room() {
	ceph_room_data=$1 ceph_room_dir=$2 ceph_room_copies=$3
	ceph_room_store_mb=$(du -sm -- "$ceph_room_data/store.db" 2>/dev/null)
	ceph_room_store_mb=${ceph_room_store_mb%%[!0-9]*}
	# stat prints a formula for the shell: the number of blocks times their size. Divided by 20 MiB, that is 5 % in MiB.
	# shellcheck disable=SC2004 # A size that du could not read must be an error, not 0.
	ceph_need=$(($ceph_room_store_mb * ceph_room_copies + $(stat -f -c '%b * %S / 20971520' -- "$ceph_room_dir"))) || return
	ceph_free=$(($(stat -f -c '%a * %S / 1048576' -- "$ceph_room_dir"))) || return
	[ "$ceph_free" -ge "$ceph_need" ]
}
