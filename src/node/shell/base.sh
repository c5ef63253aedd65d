# Failures, refusals and deadlines, which all other functions use.

# TEXT…: prints the reason on standard error, and returns 1.
quorate_fail() {
	printf '%s\n' "$*" >&2
	return 1
}

# PROBLEM FIX [SETTING]: reports that the node cannot join, and returns 1. SETTING names a setting whose removal would
# help. src/engine/steps/failed_preflight.ts parses the output.
# Reads: quorate_beside (from quorate_can_return).
quorate_refuse() {
	[ -z "${3-}" ] || printf 'quorate-remove %s\n' "$3" >&2
	printf '%s\n' quorate-refuses "$1" "$2${quorate_beside:+. If this test is wrong, set policy.startCheck to false}" >&2
	return 1
}

# TEXT: reports an inconclusive test. The step continues, and the operator sees TEXT as a warning.
quorate_warn() {
	printf 'warning: %s\n' "$1"
}

# Fails unless the plugin's `judge` gets the output of this command (src/engine/steps/judged_command.ts).
# Reads: quorate_has_judge (from src/engine/steps/judged_command.ts).
quorate_judged() {
	[ -n "${quorate_has_judge-}" ] || quorate_fail "this command only fetches facts, so it has to be the whole command of a step"
}

# SECONDS COMMAND…: prefers GNU timeout, which Ubuntu installs as gnutimeout. Ubuntu's default is from uutils, which up
# to 0.8 checks only every 0.1 s whether the command has exited.
timeout() {
	if command -v gnutimeout >/dev/null; then gnutimeout "$@"; else command timeout "$@"; fi
}

# SECONDS COMMAND…: like timeout, but replaces this shell.
quorate_exec_timeout() {
	if command -v gnutimeout >/dev/null; then exec gnutimeout "$@"; else exec timeout "$@"; fi
}

# Sets $quorate_python to the node's Python 3, or fails and empties it. RHEL 8 has no `python3` by default, but a Python 3.6 for its
# own tools.
quorate_find_python() {
	for quorate_python in python3 /usr/libexec/platform-python ''; do
		! command -v "$quorate_python" >/dev/null || break
	done
	[ -n "$quorate_python" ]
}
