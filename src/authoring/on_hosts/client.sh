# Runs the author's --write and --read commands on a host. The functions that write run after reservation_holds, which sets
# $record.

# SCRIPT ADDRESS KEY: runs a command of the author.
client_run() {
	timeout -k 1 10 env key="$3" address="$2" sh -c "$1"
}

# SCRIPT ADDRESS PREFIX: writes every 2 s in the background, and records each key that is acknowledged.
# Reads: record (from the caller).
client_start() {
	client_stop && : >"$record/keys" && printf '%s\n' "$1" >"$record/write" || return
	cat >"$record/writer" <<-'END' || return
		count=100000
		while count=$((count + 1)); do
			! timeout -k 1 10 env key="$2$count" address="$1" sh "${0%/*}/write" >/dev/null 2>&1 || echo "$2$count" >>"${0%/*}/keys"
			sleep 2
		done
	END
	# The time limit ends the writer of a check that was killed.
	timeout 30 systemd-run -q --collect --unit=quorate-check-client -p RuntimeMaxSec=3600 --setenv=PATH="$PATH" --setenv=HOME="${HOME:-/root}" \
		/bin/sh "$record/writer" "$2" "$3"
}

# Reads: record (from reservation_holds).
client_stop() {
	[ ! -e "$record/writer" ] || timeout 30 systemctl stop -- quorate-check-client.service 2>/dev/null ||
		[ "$(sv_value quorate-check-client.service ActiveState)" = inactive ] || quorate_fail 'cannot stop quorate-check-client.service'
}

# SCRIPT ADDRESS UNWRITTEN KEY…: prints the first KEY that SCRIPT does not return. Exits with 3 if SCRIPT returns even the
# key UNWRITTEN, which was never written.
client_first_missing() (
	script=$1 address=$2 unwritten=$3
	shift 3
	out=$(client_run "$script" "$address" "$unwritten") || out=''
	case $out in *"$unwritten"*) exit 3 ;; esac
	for key; do
		# A command that lists all keys needs to run only once.
		case $out in *"$key"*) continue ;; esac
		out=$(client_run "$script" "$address" "$key") || out=''
		case $out in *"$key"*) ;; *) echo "$key" && break ;; esac
	done
)
