# Writes and deletes the marks in /var/lib/quorate/SERVICE, which marks.ts reads.

# SERVICE KEY LINE…: writes a mark durably.
quorate_mark() (
	umask 022
	dir=/var/lib/quorate/$1 key=$2 text=quorate=1
	shift 2
	# If a mark exists, its folder has already been synced.
	[ -e "$dir/$key" ] || { mkdir -p -- "$dir" && quorate_sync "${dir%/*/*}" "${dir%/*}"; } || { quorate_fail "cannot make $dir"; exit; }
	for line; do
		text="$text
$line"
	done
	quorate_replace "$dir/$key" 644 "$text"
)

# SERVICE KEY DIR LINE…: writes a mark that also says where DIR is stored now (mount_proof.ts).
# Reads: quorate_lines (from quorate_place).
quorate_mark_place() {
	quorate_place "$3" || return
	quorate_as=$1 quorate_key=$2
	shift 3
	quorate_mark "$quorate_as" "$quorate_key" "$quorate_lines" "$@"
}

# SERVICE KEY…: deletes marks durably.
quorate_unmark() (
	cd "/var/lib/quorate/$1" 2>/dev/null || exit 0
	shift
	rm -f -- "$@" && quorate_sync .
)

# SERVICE DIR MEMBER IDFN LINE…: records where the data of this member is, installs its start guard, and removes what an
# interrupted fence has left. The place is read before the owner of the data, so that a disk that goes away in between
# is not latched as the empty folder below it.
# If the caller has set no roster or history, as in a runbook, the latch keeps its own.
# Reads: quorate_lines (from quorate_place).
quorate_latch() {
	quorate_place "$2" && quorate_holds "$2" "$3" "$4" && quorate_guard "$2" || return
	quorate_as=$1
	shift 4
	quorate_roster=${quorate_roster:-$(sed -n 's/^roster=//p' "/var/lib/quorate/$quorate_as/latch" 2>/dev/null || :)}
	[ -z "$quorate_roster" ] || set -- "$@" "roster=$quorate_roster"
	quorate_history=${quorate_history:-$(sed -n 's/^history=//p' "/var/lib/quorate/$quorate_as/latch" 2>/dev/null || :)}
	[ -z "$quorate_history" ] || set -- "$@" "history=$quorate_history"
	quorate_mark "$quorate_as" latch "$quorate_lines" "$@" && quorate_spare "$quorate_as" && quorate_start_dependents "$quorate_as"
}

# DIR MEMBER IDFN: fails unless this member's data is in DIR. Otherwise the empty mount point of an unmounted disk could be
# latched, which would later count as proof that the data is lost.
quorate_holds() {
	ids=$("$3" "$1")
	# IDFN exits with 0 and prints "CLUSTER MEMBER", or with 1 if there is no data. With 2 or 3 the ids cannot be read, which is accepted.
	case $?/$ids/ in
	1/*) quorate_fail "there is no data in $1: is a disk not mounted?" ;;
	0/*\ blank/) quorate_fail "the log in $1 holds nothing: is a disk not mounted?" ;;
	0/*\ "$2"[/\ ]* | [23]/*) ;;
	*) quorate_fail "$1 holds the data of member ${ids#* }, not of $2" ;;
	esac
}

# DIR MEMBER: prints the cluster of the latch that names this directory and this member, or "unknown".
quorate_latched_cluster() {
	for quorate_latch_file in /var/lib/quorate/*/latch; do
		grep -qsxF -- "dataPath=$1" "$quorate_latch_file" && grep -qsxF -- "memberId=$2" "$quorate_latch_file" &&
			sed -n 's/^clusterId=//p' -- "$quorate_latch_file" && return
	done
	echo unknown
}

# SERVICE CLUSTER UNIT PROCESS DIR: deletes the marks of a destroyed cluster, if the latch is of that cluster and nothing runs.
# The latch goes last, so that an interrupted call can be repeated.
quorate_forget() (
	[ -e "/var/lib/quorate/$1/latch" ] || exit 0
	grep -qxF "clusterId=$2" "/var/lib/quorate/$1/latch" || { quorate_fail "the latch is not of cluster $2"; exit; }
	quorate_stopped "$3" "$4" "$5" || exit
	quorate_unguard && quorate_unmark "$1" started intent && quorate_unmark "$1" latch
)

# SERVICE UNIT DIR IDFN PROCESS: checks that the intent is there, that this node was never started, and that it has no data and no
# process; then writes the mark `started`. From then on, that mark without data means that acknowledged data was lost (S1).
quorate_first() {
	marks=/var/lib/quorate/$1
	[ -e "$marks/intent" ] || { quorate_fail "the intent of the bootstrap is gone"; return 1; }
	[ ! -e "$marks/started" ] || { quorate_fail "$5 was started here before"; return 1; }
	[ ! -e "$marks/latch" ] || { quorate_fail "a latch lies here: the service was formed before"; return 1; }
	"$4" "$3" >/dev/null 2>&1
	# Only exit code 1 of IDFN proves that there is no data.
	[ $? -eq 1 ] || { quorate_fail "$3 holds data"; return 1; }
	pids=$(quorate_pids "$5" "$2" "$3") || return 1
	[ -z "$pids" ] || { quorate_fail "$5 runs already (pid $pids)"; return 1; }
	quorate_unguard && quorate_mark_place "$1" started "$3" || return 1
}
