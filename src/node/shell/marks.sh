# Writes and deletes marks: small files in /var/lib/quorate/SERVICE that record what has happened on this node. marks.ts reads them.
#   intent    a bootstrap is about to start the service here
#   started   the service was started here, so missing data is lost data
#   latch     which member's data this node holds, and where that data is stored
#   witnesses a member was started here to join a cluster, and these earlier voters have not confirmed that yet (join_mark.ts)
#
# IDFN is the name of a plugin's function that reads the ids from a data directory. It exits with 0 and prints "CLUSTER MEMBER",
# with 1 if there is no data, and with 2 or 3 if it cannot read the ids.

# SERVICE KEY LINE…: writes the mark KEY with these lines, so that it survives a power cut.
quorate_mark() (
	dir=/var/lib/quorate/$1 key=$2
	shift 2
	umask 022
	# If the mark exists, its folder has already been synced.
	if [ ! -e "$dir/$key" ]; then
		if ! mkdir -p -- "$dir" || ! quorate_sync "${dir%/*/*}" "${dir%/*}"; then
			quorate_fail "cannot make $dir"
			exit
		fi
	fi
	text=quorate=1
	for line; do
		text="$text
$line"
	done
	quorate_replace "$dir/$key" 644 "$text"
)

# SERVICE KEY DIR LINE…: writes a mark that also says on which file system DIR is stored now (mount_proof.ts).
# Reads: quorate_lines (from quorate_place).
quorate_mark_place() {
	place_mark_service=$1 place_mark_key=$2 place_mark_dir=$3
	quorate_place "$place_mark_dir" || return
	shift 3
	quorate_mark "$place_mark_service" "$place_mark_key" "$quorate_lines" "$@"
}

# SERVICE EXPECTED LINE…: writes the mark `pause`, if its text is still EXPECTED. The word "damaged" matches any text. The writers
# hold no lock of the service, so they take turns by a lock on the folder.
quorate_mark_pause() (
	service=$1 expected=$2
	shift 2
	dir=/var/lib/quorate/$service
	umask 022
	mkdir -p -- "$dir" || exit
	exec 8<"$dir"
	flock 8 || exit
	if [ "$expected" != damaged ] && [ "$(cat -- "$dir/pause" 2>/dev/null)" != "$expected" ]; then
		quorate_fail "another run has just changed $dir/pause"
		exit
	fi
	quorate_mark "$service" pause "$@"
)

# SERVICE KEY…: deletes these marks, so that they stay deleted after a power cut.
quorate_unmark() (
	service=$1
	shift
	cd "/var/lib/quorate/$service" 2>/dev/null || exit 0
	rm -f -- "$@" && quorate_sync .
)

# SERVICE UNIT PROCESS DIR: adds the processes of a member that was just started on empty data to the record of its join, as
# PID@START. It never fails the start: without these lines, a later run only asks instead of stopping the member.
quorate_note_joiner() (
	mark=/var/lib/quorate/$1/witnesses
	text=$(cat -- "$mark") || exit 0
	# The main process may still be a script that is about to execute the service.
	for pid in $({ sv_value "$2" MainPID; echo; quorate_pids "$3" "$2" "$4"; } 2>/dev/null | sort -u); do
		stat=$(cat "/proc/$pid/stat" 2>/dev/null) || continue
		text="$text
process=$pid@$(printf '%s\n' "${stat##*) }" | cut -d ' ' -f 20)"
	done
	quorate_replace "$mark" 644 "$text" || :
)

# SERVICE: deletes the record of a join that was given up. It stays if the node has served a cluster of its own, because no run
# may then repeat the join automatically.
quorate_abandon_join() {
	if grep -qsx servedAlone=yes "/var/lib/quorate/$1/witnesses"; then return 0; fi
	quorate_unmark "$1" witnesses
}

# SERVICE DIR MEMBER IDFN LINE…: writes the latch for the data of MEMBER in DIR. It also installs the start guard, and cleans up
# after an interrupted fence.
# The manager passes the cluster's roster and history in $quorate_roster and $quorate_history (src/engine/steps/send.ts).
# A runbook passes neither, and then the latch keeps those that it has.
# Reads: quorate_lines (from quorate_place); quorate_checked_fs (from src/engine/steps/send.ts).
quorate_latch() {
	latch_service=$1 latch_dir=$2 latch_member=$3 latch_read_ids=$4
	shift 4
	# The order matters. If the disk is unmounted between these two calls, the second one fails. In the other order, the latch
	# would record the empty folder below the disk.
	quorate_place "$latch_dir" || return
	quorate_holds "$latch_dir" "$latch_member" "$latch_read_ids" || return
	# Below an unmounted disk, the service may have started an empty cluster with the same ids.
	if [ -n "${quorate_checked_fs-}" ] && ! printf '%s\n' "$quorate_lines" | grep -qxF "fsId=$quorate_checked_fs"; then
		quorate_fail "$latch_dir is on another file system than at the last check: is a disk not mounted? If it is mounted, run Quorate again"
		return
	fi
	quorate_guard "$latch_dir" || return

	quorate_roster=${quorate_roster:-$(quorate_latch_value "$latch_service" roster)}
	if [ -n "$quorate_roster" ]; then set -- "$@" "roster=$quorate_roster"; fi
	quorate_history=${quorate_history:-$(quorate_latch_value "$latch_service" history)}
	if [ -n "$quorate_history" ]; then set -- "$@" "history=$quorate_history"; fi
	quorate_mark "$latch_service" latch "$quorate_lines" "$@" || return

	quorate_spare "$latch_service" && quorate_start_dependents "$latch_service"
}

# SERVICE KEY: prints the value of KEY in the latch, or nothing.
quorate_latch_value() {
	sed -n "s/^$2=//p" "/var/lib/quorate/$1/latch" 2>/dev/null || :
}

# DIR MEMBER IDFN: fails if DIR has no data, or that of another member. Without this test, the latch could record the empty mount
# point of an unmounted disk, and that would later count as proof that the data is lost. Ids that cannot be read are accepted.
quorate_holds() (
	dir=$1 member=$2 read_ids=$3
	ids=$("$read_ids" "$dir")
	status=$?
	case $status/$ids/ in
	1/*) quorate_fail "there is no data in $dir" ;;
	0/*\ blank/) quorate_fail "the log in $dir holds nothing: is a disk not mounted?" ;;
	0/*\ "$member"[/\ ]*) ;;
	2/* | 3/*) ;;
	*) quorate_fail "$dir holds the data of member ${ids#* }, not of $member" ;;
	esac
)

# DIR MEMBER: prints the cluster id from the latch that names this directory and this member, or "unknown".
quorate_latched_cluster() (
	dir=$1 member=$2
	for latch in /var/lib/quorate/*/latch; do
		if grep -qsxF -- "dataPath=$dir" "$latch" && grep -qsxF -- "memberId=$member" "$latch"; then
			sed -n 's/^clusterId=//p' -- "$latch" && exit
		fi
	done
	echo unknown
)

# SERVICE CLUSTER UNIT PROCESS DIR: deletes the marks and the start guard of a destroyed cluster. It fails if the latch is of
# another cluster, or if the service still runs.
quorate_forget() (
	service=$1 cluster=$2 unit=$3 process=$4 dir=$5
	latch=/var/lib/quorate/$service/latch
	[ -e "$latch" ] || exit 0
	if ! grep -qxF "clusterId=$cluster" "$latch"; then
		quorate_fail "the identity record is not of cluster $cluster"
		exit
	fi
	quorate_stopped "$unit" "$process" "$dir" || exit

	quorate_unguard || exit
	quorate_unmark "$service" started intent witnesses || exit
	# The latch is deleted last, so that an interrupted call can be repeated.
	quorate_unmark "$service" latch
)

# SERVICE UNIT DIR IDFN PROCESS: prepares the very first start on this node. It checks that a bootstrap is under way, and that the
# node has never run the service. Then it writes the mark `started`. From then on, missing data counts as lost (S1).
quorate_first() {
	first_service=$1 first_unit=$2 first_dir=$3 first_read_ids=$4 first_process=$5
	first_marks=/var/lib/quorate/$first_service
	if [ ! -e "$first_marks/intent" ]; then
		quorate_fail "the intent of the bootstrap is gone"
		return 1
	fi
	if [ -e "$first_marks/started" ]; then
		quorate_fail "$first_process was started here before"
		return 1
	fi
	if [ -e "$first_marks/latch" ]; then
		quorate_fail "this node has an identity record, so the service was formed before"
		return 1
	fi

	("$first_read_ids" "$first_dir") >/dev/null 2>&1
	# Only the exit status 1 proves that there is no data.
	if [ $? -ne 1 ]; then
		quorate_fail "$first_dir holds data"
		return 1
	fi
	first_pids=$(quorate_pids "$first_process" "$first_unit" "$first_dir") || return 1
	if [ -n "$first_pids" ]; then
		quorate_fail "$first_process runs already (pid $first_pids)"
		return 1
	fi

	quorate_unguard || return 1
	# The first member of a cluster is no joiner, even if an earlier join on this node was abandoned.
	quorate_unmark "$first_service" witnesses || return 1
	quorate_mark_place "$first_service" started "$first_dir" || return 1
}
