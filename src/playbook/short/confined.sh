# Runs the author's commands that read a member's data. The member may be running as the same user, and its directory may have a file
# with its process id. So these commands get their own network and process ids, and cannot write to the member's files.
# shellcheck disable=SC2016,SC2086,SC2154 # $quorate_become is a list of words.

# Succeeds if this login can create the namespaces.
raft_can_unshare() {
	unshare -npf --mount-proc true 2>/dev/null
}

# SECONDS DIR SCRIPT: runs SCRIPT in DIR, which is read-only. Every check does that, so it needs neither a copy nor a unit.
# Reads: quorate_become (from quorate_unit_user).
raft_read_in_place() (
	raft_can_unshare || { raft_exec "$@"; exit; }
	seconds=$1 data=$2 script=$3
	quorate_unit_user
	exec unshare -npf --mount-proc sh -c 'mount --rbind -- "$0" "$0" && mount -o remount,bind,ro -- "$0" && cd -- "$0" && "$@"' \
		"$data" timeout -k 1 "$seconds" $quorate_become sh -c "$script"
)

# SECONDS DIR SCRIPT [OUTPUT]: runs SCRIPT in a copy of the data, which it sees at DIR. It may also write to the directory OUTPUT.
# Reads: quorate_become (from quorate_unit_user); raft_needs_copy (from src/playbook/short/identity.ts).
raft_read_copy() (
	seconds=$1 script=$3 output=${4-} scratch='' why='this host cannot confine a unit'
	data=$(quorate_real_path "$2") || exit
	# shellcheck disable=SC3045 # A check limits the size of its answers. dash and bash have these flags.
	ulimit -S -f "$(ulimit -H -f)"
	trap '[ -z "$scratch" ] || raft_remove_copy "$scratch"' EXIT
	trap 'exit 1' HUP INT PIPE TERM
	raft_settings
	raft_remove_abandoned_copies /var/tmp
	if raft_can_unshare && quorate_can_confine && why=$(quorate_runner_room /var/tmp "$(raft_data_kib "$data")" 2>&1); then
		scratch=$(mktemp -d /var/tmp/quorate-copy-XXXXXXXX) && exec 5<"$scratch" && flock 5 || exit
		# The timer removes the copy if this shell is killed.
		timeout 30 systemd-run -q --collect --unit="${scratch##*/}-expiry" --on-active=$((4 * seconds + 300)) \
			--timer-property=RemainAfterElapse=no /bin/rm -rf --one-file-system -- "$scratch" &&
			raft_copy_data "$seconds" "$data" "$scratch" || exit
		quorate_runner_run "${scratch##*/}" "$scratch/data" "$scratch/log" --seconds="$seconds" --setenv=PATH="$PATH" \
			--property=BindPaths="\"$scratch/data\":\"$data\"" \
			${output:+"--property=ReadWritePaths=$output"} \
			$quorate_become sh -c 'cd -- "$0" && sh -c "$1"' "$data" "$script"
		exit
	fi
	[ -z "$raft_needs_copy" ] || { quorate_fail "the plugin reads only a confined copy of the data, and $why"; exit; }
	raft_read_in_place "$seconds" "$data" "$script" && exit
	status=$?
	quorate_fail "the plugin's command has failed without a writable copy: $why"
	exit "$status"
)

# SCRATCH: deletes a copy, and its timer.
raft_remove_copy() {
	timeout 30 systemctl stop -- "${1##*/}-expiry.timer" 2>/dev/null
	rm -rf --one-file-system -- "$1"
}

# PARENT: deletes the copies that a power cut has left. A copy that is in use is locked before it gets its data.
raft_remove_abandoned_copies() (
	for copy in "$1"/quorate-copy-*; do
		if [ ! -L "$copy" ] && [ -O "$copy" ] && [ -d "$copy/data" ] && flock -n "$copy" true; then raft_remove_copy "$copy"; fi
	done
)

# DIR: prints the size of the member's data.
# Reads: raft_shared_file (from src/playbook/short/identity.ts).
raft_data_kib() (
	raft_settings
	du -skD --exclude='.quorate-*' -- "$1/${raft_shared_file:-.}" | cut -f 1
)

# SECONDS DIR SCRATCH: copies the member's data to SCRATCH/data, as the unit's user. A running member may delete a file meanwhile.
# Sets: the variables of quorate_unit_user.
# Reads: raft_shared_file (from src/playbook/short/identity.ts).
raft_copy_data() {
	raft_settings
	quorate_unit_user
	raft_copy_script="find . -mindepth 1 -maxdepth 1 ! -name '.quorate-*' ! -name lost+found ! -name .snapshot"
	[ -z "$raft_shared_file" ] || raft_copy_script="find ./$raft_shared_file -maxdepth 0"
	for _ in 1 2 3; do
		chmod 711 -- "$3" && rm -rf --one-file-system -- "$3/data" && mkdir -m 700 -- "$3/data" && quorate_give "$3/data" || return
		raft_exec "$1" "$2" "$raft_copy_script -exec cp -RH --preserve=mode,timestamps --reflink=auto -t $3/data {} +"
		case $? in 0) return ;; 124) return 124 ;; esac
	done
	return 1
}

# NAME OPTION FUNCTION SECONDS ARGUMENT…: calls FUNCTION, and names the option that sets SECONDS if the command NAME times out.
raft_limited() (
	name=$1 option=$2 seconds=$4
	shift 2
	"$@"
	status=$?
	[ "$status" != 124 ] || quorate_fail "\`$name\` of the plugin timed out after $seconds s (options.$option)"
	exit "$status"
)
