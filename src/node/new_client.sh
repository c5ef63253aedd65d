# Runs the scripts of a plugin's `newClient`, and keeps their exit codes. new_client.ts decodes the answers.

# FILE SCRIPT: prints the hosts among the addresses that SCRIPT prints.
new_client_list() (
	timeout 2 test -f "$1" || exit
	addresses=$(eval "$2" 2>/dev/null) || exit
	printf '%s\n' "$addresses" | client_hosts "$1" ''
)

# FILE SCRIPT: passes on the last error of SCRIPT, without the secrets of FILE. A client that crashes cannot connect either.
new_client_connect() (
	errors=$(eval "$2" 2>&1 >/dev/null) && exit
	code=$?
	error=$(printf '%s\n' "$errors" | sed -n '$p')
	# These are SIGILL, SIGABRT, SIGBUS, SIGFPE and SIGSEGV. A crash prints its cause before its stack.
	case $code in 132 | 134 | 135 | 136 | 139)
		error="the client crashes: $(printf '%s\n' "$errors" | grep -m 1 -E 'FAILED|[Aa]ssertion|panic|what[(][)]' || echo "signal $((code - 128))")"
		code=1
		;;
	esac
	printf '%s\n' "$error" | quorate_hide_secrets "$1" >&2
	exit "$code"
)
