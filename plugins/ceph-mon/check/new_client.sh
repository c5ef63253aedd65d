# Uses ceph.conf as `ceph -s` would. The node check cannot show that this works, because it overrides mon_host.

# FILE SECONDS PROGRAM ARGUMENT…: runs a program of Ceph as client.admin, with this config file.
# Reads: ceph_conf (from ceph_lend_conf); quorate_become (from quorate_set_user).
ceph_as_client() (
	ceph_lend_conf "$1" && cd / || exit 2
	seconds=$2 program=$3
	shift 3
	# shellcheck disable=SC2086,SC2154
	quorate_exec_timeout -k 1 "$seconds" $quorate_become "$program" -c "$ceph_conf" --name client.admin "$@"
)

# FILE: prints the path of the admin's keyring. 1: this host has none.
ceph_client_keyring() {
	ceph_as_client "$1" 3 ceph-conf --show-config-value keyring 2>/dev/null | tr , '\n' | while read -r path; do
		[ ! -f "$path" ] || printf '%s\n' "$path"
	done | grep -m 1 .
}

# CLUSTER: whether standard input has the fsid of another cluster. Quorate's id of a cluster begins with the digits of its fsid.
ceph_is_other_fsid() {
	# Takes the last UUID of the input, and compares it without its dashes.
	[ -n "$1" ] && grep -oiE '[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}' | sed -n '$s/-//gp' | grep -qivxF -e "${1%%T*}"
}

# FILE DIR CLUSTER: prints the monitors' addresses. Without mon_host, a client uses `mon addr` of the monitors' sections, and then DNS.
# 1: the file only has settings for daemons, or is another cluster's on a host without a monitor in DIR.
ceph_client_addresses() {
	if [ ! -e "$2/store.db" ] && client_setting "$1" fsid | ceph_is_other_fsid "$3"; then return 1; fi
	ceph_as_client "$1" 3 ceph-conf --lookup mon_host && return
	client_setting "$1" 'mon[-_ ]host' | grep . && return
	client_setting "$1" 'mon[-_ ]addr' | grep . && return
	client_setting "$1" fsid | grep -q . && ceph_client_keyring "$1" >/dev/null
}

# FILE DIR CLUSTER: connects. The user ceph gets the admin's key only beside a monitor's data in DIR, whose key already permits everything.
# Reads: quorate_lent (from quorate_lend).
# shellcheck disable=SC2154
ceph_client_connect() (
	ceph_user
	keyring=$(ceph_client_keyring "$1")
	if [ -n "$keyring" ] && [ -e "$2/keyring" ] && quorate_lend 5 "$keyring" "$1"; then keyring=$quorate_lent; fi
	quorate_user_can -r "$keyring" || keyring=/dev/null
	errors=$(ceph_as_client "$1" 15 ceph --keyring "$keyring" --connect-timeout 10 fsid 2>&1)
	code=$?
	if [ "$code" = 0 ]; then
		printf '%s\n' "$errors" | ceph_is_other_fsid "$3" || exit 0
		echo 'another cluster answers' >&2
		[ -e "$2/store.db" ] || exit 2
		exit 1
	fi
	# Without a key, a rejected login (errno 1, 13 or 95) shows only that a monitor is there. The exit code 2 leaves the result
	# open, and 1 means that a client cannot connect.
	case $keyring:$errors in /dev/null:*'[errno '1]* | /dev/null:*'[errno '13]* | /dev/null:*'[errno '95]*)
		echo 'a monitor answers, but Quorate has no client key on this host' >&2
		exit 2
		;;
	esac
	printf '%s\n' "$errors" >&2
	case $errors in *'timed out'* | *'[errno '* | *'Error initializing'*) exit 1 ;; esac
	exit $((code > 1 ? code : 2))
)
