# Reads from a member's log since when it has had no leader. No text of the log leaves the node.

# LOST SEARCH UNIT PID: prints the seconds since the last line that matches LOST. If the end of the log has none, it prints those since
# the first line there that matches SEARCH. Fails if there is neither.
leaderless_seconds() (
	lost=$1 search=$2 unit=$3 pid=$4
	lines=$(timeout 2 journalctl -q -n 3000 --no-pager -o short-unix -u "$unit" | grep -aE -e "$lost" -e "$search")
	since=$(printf '%s\n' "$lines" | grep -aE -e "$lost" | grep -aoE '^[0-9]+' | tail -n 1)
	[ -n "$since" ] || since=$(printf '%s\n' "$lines" | grep -aoE '^[0-9]+' | head -n 1)
	# A service may write only a part of its log to the journal, so the later of both times counts.
	in_file=$(disturbance_file_times "$lost" "$pid" | sort -n | tail -n 1)
	[ -n "$in_file" ] || in_file=$(disturbance_file_times "$search" "$pid" | sort -n | head -n 1)
	if [ "${in_file:-0}" -gt "${since:-0}" ]; then since=$in_file; fi
	[ -n "$since" ] || exit 1
	# Both times are rounded down.
	echo $(($(date +%s) - since - 1))
)
