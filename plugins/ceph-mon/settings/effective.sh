# Reads the settings with which a stopped monitor would start. effective.ts decodes the answers.

# ID UNIT: prints the settings that decide whether the monitor can join, as `NAME = VALUE`. Ceph's own tool evaluates the sections of
# ceph.conf, with the flags that the unit would pass.
# Reads: ceph_conf (from ceph_lend_conf); quorate_become (from quorate_set_user).
ceph_settings() (
	set -f
	flags=$(ceph_flags "$2")
	# The last -c or --conf names the config file.
	conf=$(printf '%s\n' "$flags" | sed -nE 's/^(-c|--conf) //p' | tail -n 1)
	ceph_lend_conf "${conf:-/etc/ceph/ceph.conf}" || exit
	# If the user ceph gets that file through an open descriptor, a further flag points there.
	case $ceph_conf in /proc/*) flags="$flags --conf $ceph_conf" ;; esac
	# shellcheck disable=SC2086
	all=$(cd / && timeout -k 1 4 $quorate_become ceph-conf --name "mon.$1" $flags --show-config) || exit
	printf '%s\n' "$all" | grep -E '^(public_(network|addrv?|bind_addr)|auth_(supported|(cluster|service)_required)|ms_mon_cluster_mode|mon_(data_avail_crit|initial_members)) = '
)

# UNIT: prints its flags for the config file, networks, authentication and initial members: from ExecStart=, from the variables that it names, and
# from CEPH_ARGS and CEPH_CONF. They include the override of first_start.sh, which only a flag in ExecStart= replaces.
ceph_flags() {
	# awk prints all arguments with their variables expanded, grep picks the flags, and sed writes each as `FLAG VALUE`.
	start_awk "$(start_properties 3 "$1")" 'BEGIN {
		if (variables["CEPH_CONF"] != "") print " --conf", variables["CEPH_CONF"]
		print "", variables["CEPH_ARGS"], "--mon-initial-members=,", substitute(start)
	}' | grep -oE '\s(-c /\S*[.]conf\S*|--(conf|(auth|public|ms[-_]mon|mon[-_](data[-_]avail|initial))[-_a-z]+)[ =]+\S+)' | sed -E 's/^.//;s/[ =]+/ /'
}

# ID DIR: prints the value of `keyring` in ceph.conf, if none of its files would exist after the store in DIR is created. The monitor
# then turns cephx off, although its own key is in DIR.
# Reads: ceph_conf (from ceph_lend_conf); quorate_become (from quorate_set_user).
ceph_lost_keyring() (
	grep -qs keyring /etc/ceph/ceph.conf || exit 0
	ceph_lend_conf /etc/ceph/ceph.conf || exit
	# shellcheck disable=SC2086 # The prefix has several words.
	files=$(cd / && timeout -k 1 4 $quorate_become ceph-conf -c "$ceph_conf" --name "mon.$1" --lookup keyring) || exit 0
	set -f
	for file in $(printf %s "$files" | tr ',;' '  '); do
		if [ "$file" = "$2/keyring" ] || [ -e "$file" ]; then exit 0; fi
	done
	printf '%s\n' "$files"
)

# Prints the addresses of this host.
ceph_addresses() {
	if command -v ip >/dev/null; then
		timeout 2 ip -o addr show | sed -nE 's/^[0-9]+: [^ ]+ +inet6? ([^ /]+).*/\1/p'
	else
		timeout 2 hostname -I
	fi
}

# DIR: prints the names in a data directory that are not known to Ceph or to the tools that deploy it. Those tools mark a finished
# monitor with `done` and with the name of the init system.
ceph_strangers() {
	for ceph_file in "$1"/*; do
		case ${ceph_file##*/} in
		store.db | keyring | kv_backend | created_at | ceph_version_when_created | min_mon_release | external_log_to) ;;
		done | systemd | sysvinit | upstart | openrc | lost+found) ;;
		*) [ ! -e "$ceph_file" ] || printf '%s\n' "${ceph_file##*/}" ;;
		esac
	done
}
