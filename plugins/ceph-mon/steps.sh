# Adds, removes, restarts and backs up monitors, for the steps of the playbook.

# MONITORS WORD…: sends a command to the cluster, with the key of the local monitor. It times out before the next quorum
# can form, which takes at least 10 s: the rules have not judged that quorum.
ceph_do() {
	ceph_of=$1
	shift
	for ceph_own in /run/ceph/ceph-mon.*.asok; do
		ceph_own=${ceph_own#/run/ceph/ceph-mon.} ceph_own=${ceph_own%.asok}
		ceph_in_quorum "$ceph_own" || continue
		# `mon remove NAME [ELECTION]` first checks that the whole quorum of that election answers. Ceph does not get ELECTION.
		[ "$1 $2" != "mon remove" ] || { ceph_all_answer "removes the monitor $3" "${4-}" && set -- mon remove "$3"; } || return
		ceph_ask "$ceph_own" "$ceph_of" 8 "$@"
		return
	done
	quorate_fail "the monitor here is in no quorum"
}

# ID: succeeds if this monitor is in a quorum; sets ceph_election, the number of the election that has formed it.
ceph_in_quorum() {
	ceph_says=$(ceph_socket "$1" mon_status 2>/dev/null)
	ceph_election=$(printf '%s\n' "$ceph_says" | sed -nE 's/.*"election_epoch": *([0-9]+).*/\1/p')
	printf '%s\n' "$ceph_says" | grep -Eq '"state": *"(leader|peon)"'
}

# WHAT [ELECTION]: logs WHAT in the cluster, and fails unless the quorum is still that of ELECTION (default: the present
# one). The write needs every monitor of the quorum, so it detects one that has just failed. A removal would not, because
# Ceph answers it before the commit.
# Reads: ceph_election (from ceph_in_quorum); ceph_of, ceph_own (from ceph_do or ceph_is_spare).
ceph_all_answer() {
	# The exit code 13 means that the monitors reject the key, and is passed on.
	ceph_before=${2:-$ceph_election}
	ceph_ask "$ceph_own" "$ceph_of" 8 log "Quorate $1" >/dev/null
	case $? in
	0) ;;
	13) return 13 ;;
	*) quorate_fail "not all monitors of the quorum answer"; return ;;
	esac
	ceph_in_quorum "$ceph_own" && [ "$ceph_election" = "$ceph_before" ] || quorate_fail "the monitors have just elected a leader"
}

# ID MONITORS [ELECTION]: succeeds if the local monitor may stop: it is in no quorum, or the whole quorum of ELECTION
# answers.
# Reads: quorate_waited (from src/engine/steps/step_context.ts).
ceph_is_spare() {
	[ "${quorate_waited:-0}" -eq 0 ] && ceph_in_quorum "$1" || return 0
	ceph_own=$1 ceph_of=$2
	ceph_all_answer "restarts the monitor $1" "${3-}"
	case $? in
	0) ;;
	13) return 13 ;;
	*) quorate_fail "the others cannot spare $1 now" ;;
	esac
}

# ID OTHER ADDRESSES: prepares ID to resume its join, after OTHER has added it to the monmap. Its store must list no third
# monitor, with which it could form another cluster.
# Reads: ceph_conf (from ceph_lend_conf); ceph_work (from ceph_work); quorate_waited (from src/engine/steps/step_context.ts).
ceph_rejoin() (
	[ "${quorate_waited:-0}" -eq 0 ] || exit 0
	dir=/var/lib/ceph/mon/ceph-$1
	ceph_copy "$dir" && ceph_map_in_copy && names=$(monmaptool --print "$ceph_work/value" | ceph_names) && [ -n "$names" ] ||
		{ quorate_fail "which monitors the store in $dir knows cannot be read"; exit 1; }
	! printf '%s\n' "$names" | grep -vxF -e "$1" -e "$2" >/dev/null ||
		{ quorate_fail "the store in $dir knows other monitors than $1 and $2"; exit 1; }
	# After the copy, the monitor uses the copied monmap. That may not list it yet, and it would then find no address.
	last=$(ceph_number monmap last_committed) || { [ $? = 1 ]; exit; }
	ceph_key monmap "$last" && ! monmaptool --print "$ceph_work/value" | ceph_lists "$1" || exit 0
	why=$(monmaptool "$ceph_work/value" --addv "$1" "$3" 2>&1) && ceph_lend_conf /etc/ceph/ceph.conf && ceph_share value &&
		why=$(ceph_as_user ceph-mon -c "$ceph_conf" -i "$1" --inject-monmap "$ceph_work/value" 2>&1) ||
		quorate_fail "the store in $dir takes no list with $1: $(printf '%s\n' "$why" | tail -n 1)"
)

# MONITORS [WITHOUT]: prints the newest map and the key of the monitors, in base64, a line each; `-` if they run without cephx and have
# no key. Only a quorum gives the map. It must have been formed without the monitor WITHOUT: for some seconds after a death the others
# still answer as the quorum of before.
# Reads: ceph_keyring (from ceph_ask); ceph_work (from ceph_work).
ceph_hand() (
	umask 077
	ceph_work && ceph_user && ceph_share map || exit
	[ $# -lt 2 ] || {
		ceph_names=$(ceph_do "$1" quorum_status -f json 2>"$ceph_work/said" | sed -n 's/.*"quorum_names": *\[\([^]]*\)\].*/\1/p')
		# The list looks like "a","b". It is empty if the query has failed.
		case ,$ceph_names, in
		,,)
			why=$(tail -n 1 "$ceph_work/said")
			quorate_fail "no quorum answers this host: ${why:-the monitors have not answered within 8 s}"
			exit 1
			;;
		*,\"$2\",*) quorate_fail "the monitors have not noticed yet that $2 is gone"; exit 1 ;;
		esac
	}
	ceph_do "$1" mon getmap -o "$ceph_work/map" >"$ceph_work/said" 2>&1 && [ -s "$ceph_work/map" ] || {
		why=$(tail -n 1 "$ceph_work/said")
		quorate_fail "the monitors give no map: ${why:-they have not answered within 8 s}"
		exit 1
	}
	base64 -w 0 "$ceph_work/map" && echo || exit
	# The monitors have just answered this host, so they take its key or need none.
	if [ -s "$ceph_keyring" ]; then quorate_open "$ceph_keyring" && base64 -w 0 <&8 && echo; else echo -; fi
)

# SERVICE ID: checks the installation, prepares an empty directory, and removes Quorate's fence.
ceph_stage() {
	ceph_unit=ceph-mon@$2.service ceph_dir=/var/lib/ceph/mon/ceph-$2
	id -u ceph >/dev/null 2>&1 || { quorate_fail "there is no user ceph here: install ceph-mon"; return; }
	# The daemon loads plugins of this package, and Debian 13's does not depend on it.
	command -v monmaptool >/dev/null || { quorate_fail "monmaptool is missing: install ceph-base"; return; }
	quorate_clear_remains "$ceph_dir" ceph_disk_id "$ceph_unit" ceph-mon 'store.db/*' || return
	ceph_home && { [ -d "$ceph_dir" ] || quorate_make_dir "$ceph_dir" 750 ceph:ceph; } &&
		(quorate_enter "$ceph_dir" && chown ceph:ceph .) && ceph_bare "$ceph_dir" && quorate_stage "$1" "$ceph_unit" "$ceph_dir" &&
		quorate_enable ceph-mon.target
}

# Creates the directories that the package ceph-mon usually creates.
ceph_home() {
	quorate_make_dir /var/lib/ceph/mon 750 ceph:ceph && quorate_make_dir /var/log/ceph 2770 ceph:ceph
}

# DIR: succeeds if its store was created, but has never been in a quorum.
ceph_is_unused() (
	ceph_copy "$1" && ceph_key mkfs monmap && ! ceph_key monitor joined && ceph_scan
)

# DIR: deletes an incomplete store, or one that has never been in a quorum. Neither has any write. The marks of deployment
# tools stay, so that those do not create the monitor again.
ceph_bare() {
	ceph_has_store "$1"
	case $? in
	# 0: there is a store. 3: there is a damaged one, which must not be deleted.
	0) ceph_is_unused "$1" || { quorate_fail "$1 holds a store"; return; } ;;
	3) return 3 ;;
	esac
	ceph_names=$(ceph_strangers "$1" | tr '\n' ' ')
	[ -z "$ceph_names" ] || { quorate_fail "$1 holds files that are not Ceph's: ${ceph_names% }. Move them away"; return; }
	[ ! -e "$1" ] || (
		quorate_enter "$1" && rm -rf store.db && rm -f keyring kv_backend created_at ceph_version_when_created min_mon_release external_log_to
	)
}

# SERVICE DIR: writes the id of a new store into the latch, so that the next check accepts that store.
# Reads: ceph_store (from ceph_store).
ceph_relatch() {
	[ -e "/var/lib/quorate/$1/latch" ] || return 0
	ceph_store "$2" >/dev/null && sed "/^store=/d;\$a store=$ceph_store" "/var/lib/quorate/$1/latch" |
		quorate_replace "/var/lib/quorate/$1/latch" 644
}

# SERVICE ID: enables the unit of a joining monitor once it is in the quorum.
ceph_joined() {
	[ -e "/var/lib/quorate/$1/joining" ] || return 0
	ceph_in_quorum "$2" || return 0
	quorate_enable "ceph-mon@$2.service" && quorate_unmark "$1" joining
}

# ID ADDRESSES: makes an empty store of the cluster whose map and key come on standard input. It has no vote before it has copied
# the others' data, as long as they hold the quorum: so this is done only when they have just given the map.
# Reads: ceph_work (from ceph_work).
ceph_make() (
	umask 077
	dir=/var/lib/ceph/mon/ceph-$1
	read -r map && read -r key && [ -n "$key" ] || { quorate_fail "the monitors' map and key did not come"; exit 1; }
	ceph_bare "$dir" || exit
	ceph_work && printf %s "$map" | base64 -d >"$ceph_work/map" || exit
	auth=none
	[ "$key" = - ] || { auth=cephx && printf %s "$key" | base64 -d >"$ceph_work/keyring"; } || exit
	monmaptool --print "$ceph_work/map" | ceph_lists "$1" ||
		why=$(monmaptool "$ceph_work/map" --addv "$1" "$2" 2>&1) || { quorate_fail "monmaptool: $why"; exit 1; }
	ceph_user
	quorate_give "$ceph_work" || exit
	# mkfs silently does nothing in a directory that is not empty, such as one with lost+found, so it gets a new one. It reads
	# no ceph.conf, because an outdated one would give the store a wrong fsid.
	made=$dir/.quorate-made
	rm -rf -- "$made" && quorate_make_dir "$made" 750 ceph:ceph || exit
	why=$(ceph_as_user ceph-mon -c /dev/null --mkfs -i "$1" --mon-data "$made" --monmap "$ceph_work/map" --keyring "$ceph_work/keyring" \
		--auth-cluster-required "$auth" --auth-service-required "$auth" 2>&1)
	[ -e "$made/store.db/CURRENT" ] && { [ "$key" = - ] || [ -s "$made/keyring" ]; } ||
		{ quorate_fail "ceph-mon --mkfs made no store: $(printf '%s\n' "$why" | tail -n 1)"; exit 1; }
	# store.db is moved last, so an interruption leaves no store without its other files.
	for file in "$made"/*; do [ -d "$file" ] || ceph_as_user mv -- "$file" "$dir/" || exit; done
	ceph_as_user mv -- "$made/store.db" "$dir/" && rm -rf -- "$made" || exit
	quorate_sync "$dir"/* "$dir"
)

# Describes the copied store: its last commit, the release, the monitors, and the size and epoch of its OSD map.
# Reads: ceph_work (from ceph_work).
ceph_about() {
	last=$(ceph_number paxos last_committed) && map=$(ceph_number monmap last_committed) && ceph_key monmap "$map" || return
	printf 'version=%s\n' "$last"
	ceph-mon --version && monmaptool --print "$ceph_work/value" || return
	! osds=$(ceph_osd_count 2>/dev/null) || printf 'osds=%s\n' "$osds"
	! epoch=$(ceph_number osdmap last_committed) || printf 'osd-epoch=%s\n' "$epoch"
}

# Prints how many entries of config-key and of the config database the copied store has. The rest of a store shrinks and grows with
# Ceph's own trimming, and so do reports of crashes and devices. The history of the config outlives what was deleted.
# Reads: ceph_work (from ceph_work).
ceph_entries() {
	ceph_tool list mon_config_key >"$ceph_work/keys" 2>/dev/null || return 0
	sed -nE 's/%2[fF]/\//g;s/^mon_config_key[[:blank:]]//p' "$ceph_work/keys" | grep -cvE '^(config-history|device|mgr/crash)/' || :
}

# FROM TO: copies a data directory into one that only root can write to. Tables never change, so a hard link is enough.
ceph_clone() (
	mkdir -p -- "$2/store.db" || exit
	for part in '' /store.db; do
		quorate_open "$1$part" || exit
		for file in /proc/self/fd/8/*; do
			[ ! -d "$file" ] && [ "${file##*/}" != LOCK ] || continue
			# Descriptor 8 is the source directory. A table (*.sst) is linked if possible, and everything else is copied.
			case $file in *.sst) [ ! -L "$file" ] && ln -P -- "$file" "$2$part/" 2>/dev/null ;; *) false ;; esac ||
				ceph_copy_file "$1$part" "$file" "$2$part" || exit
			[ ! -L "$2$part/${file##*/}" ] || { quorate_fail "$1$part/${file##*/} has just been replaced"; exit; }
		done
	done
)

# Gives the data directory in /proc/self/fd/6 to the user ceph.
ceph_give_store() {
	chmod 750 /proc/self/fd/6/ /proc/self/fd/6/store.db && chown -R ceph:ceph /proc/self/fd/6/.
}

# DATA DIR COPIES: succeeds if DIR has room for that many copies of the store in DATA.
# None may take the last 5 % of a disk, with which no monitor starts. Sets
# ceph_need and ceph_free, in MB.
ceph_has_room() {
	ceph_need=$(du -sm -- "$1/store.db" 2>/dev/null)
	# stat prints a formula. The disk's bytes divided by 20971520 (20 MiB) are 5 % of the disk in MiB.
	ceph_need=$((${ceph_need%%[!0-9]*} * $3 + $(stat -f -c '%b * %S / 20971520' -- "$2"))) &&
		ceph_free=$(($(stat -f -c '%a * %S / 1048576' -- "$2"))) && [ "$ceph_free" -ge "$ceph_need" ]
}

# ID FILE [CONTENTS]: archives a copy of the store, with the description that recovery/snapshot.ts reads. The copy of a
# running store is consistent if the list of its files has not changed meanwhile. The file CONTENTS gets the number of
# entries.
# Reads: ceph_free, ceph_need (from ceph_has_room).
ceph_backup() (
	umask 077
	store=/var/lib/ceph/mon/ceph-$1 to=${2%/*} part=$2.part
	mkdir -p -- "$to" || exit
	for file in "$store"/* "$store"/store.db/*; do [ ! -L "$file" ] || quorate_real_path "$file" read >/dev/null || exit; done
	ceph_has_room "$store" "$to" 2 || {
		quorate_fail "a snapshot of the store needs $ceph_need MB in $to, and $ceph_free MB are free: free some space there, or set" \
			"\`policy.backup: false\`"
		exit 1
	}
	work=$(mktemp -d "$to/backup.XXXXXX") && trap 'rm -rf -- "$work" "$part"' EXIT && trap 'exit 143' HUP INT TERM || exit
	for try in 1 2 3 4 5 6 7 8; do
		rm -rf -- "$work/store" && mkdir -p "$work/store/store.db" && before=$(ls "$store/store.db") || exit
		ceph_clone "$store" "$work/store" 2>/dev/null && [ "$(ls "$store/store.db")" = "$before" ] || { sleep 0.2; continue; }
		(ceph_copy "$work/store" && ceph_about && { [ -z "${3-}" ] || ceph_entries >"$3"; }) >"$work/quorate-snapshot" || continue
		# Exit code 1: the monitor has unlinked a table meanwhile. The contents of that table are unchanged.
		tar -C "$work" -I 'gzip -1' -cf "$part" --warning=no-file-changed quorate-snapshot store || [ $? = 1 ] || exit
		mv -f -- "$part" "$2"
		exit
	done
	quorate_fail "no whole copy of $store in $try tries: its disk may be too busy"
)
