# Reads the times of elections and exits from a member's logs; see disturbance_log.ts. No other text of a log leaves the node.

# SECONDS PATTERN UNIT PID: prints `now TIME`, and for the last SECONDS `won TIME`, `exit TIME CODE STATUS` and `result TIME RESULT`.
disturbance_log() {
	echo "now $(date +%s)"
	# The newest lines come first, so a timeout loses only the oldest.
	disturbance_lines=$(timeout 2 journalctl -q -r --no-pager -o short-unix --since="-$1s" -u "$3" |
		grep -aE -e "$2" -e ' systemd\[1\]: .*(Main process exited|Failed with result)' | head -n 300)
	printf '%s\n' "$disturbance_lines" | sed -nE \
		-e 's/^([0-9]+)[^ ]* [^ ]+ systemd\[1\]: .*Main process exited, code=([a-z]+), status=([0-9]+).*/exit \1 \2 \3/p' \
		-e 's/^([0-9]+)[^ ]* [^ ]+ systemd\[1\]: .*Failed with result .([a-z-]+).*/result \1 \2/p'
	{ printf '%s\n' "$disturbance_lines" | grep -aE -e "$2" | grep -aoE '^[0-9]+' || disturbance_file_times "$2" "$4"; } | sed 's/^/won /'
}

# PATTERN PID: the times of the matching lines in the log files that the process has open. A numbered `.log` file is data.
disturbance_file_times() {
	[ -n "$2" ] || return 0
	disturbance_time='[0-9]{4}-[0-9]{2}-[0-9]{2}[T ][0-9:]{8}([.,][0-9]+)?(Z|[+-][0-9:]{4,5})?'
	# shellcheck disable=SC2012
	ls -l "/proc/$2/fd" | sed -nE 's/.* ([0-9]+) -> (.*[^0-9][.](log|out)|\/var\/log\/.*)$/\1/p' | head -n 12 | while read -r fd; do
		[ ! -f "/proc/$2/fd/$fd" ] || timeout 1 tail -c 8000000 "/proc/$2/fd/$fd"
	done | grep -aE -e "$1" | cut -c 1-60 | grep -aoE "$disturbance_time" | tail -n 100 | date -f - +%s
}
