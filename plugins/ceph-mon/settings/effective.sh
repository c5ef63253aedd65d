# Reads the settings with which a stopped monitor would start. effective.ts decodes the answers.

# ID UNIT [host]: prints the settings that decide whether the monitor can join, as `NAME = VALUE`. Ceph's own tool evaluates the sections
# of ceph.conf, with the flags that the unit would pass. It does not show the source of a value, so a line `given NAME` follows for each
# of these settings that the file or a flag has.
# With `host`, the flags of Quorate's drop-in do not count, and are printed as `written FLAGS`. `arguments` means that the operator has
# set CEPH_ARGS.
# Reads: ceph_conf (from ceph_lend_conf); quorate_become (from quorate_set_user).
ceph_settings() (
	set -f
	properties=$(start_properties 3 "$2")
	arguments=$(ceph_arguments "$properties")
	if [ "${3-}" = host ] && [ -n "$arguments" ]; then
		if [ "$arguments" = "$(ceph_written_flags "$2")" ]; then
			echo "written $arguments"
			arguments=''
		else
			echo arguments
		fi
	fi
	flags=$(ceph_flags "$2" "$properties" "$arguments")
	# The last -c or --conf names the config file.
	conf=$(printf '%s\n' "$flags" | sed -nE 's/^(-c|--conf) //p' | tail -n 1)
	ceph_lend_conf "${conf:-/etc/ceph/ceph.conf}" || exit
	# If the user ceph gets that file through an open descriptor, a further flag points there.
	case $ceph_conf in /proc/*) flags="$flags --conf $ceph_conf" ;; esac
	# shellcheck disable=SC2086
	all=$(cd / && timeout -k 1 4 $quorate_become ceph-conf --name "mon.$1" $flags --show-config) || exit
	names="public_(network|addrv?|bind_addr)|auth_supported|mon_(data_avail_crit|initial_members)|$(ceph_equal_names)"
	{
		printf '%s\n' "$all"
		ceph_given_names "$1" "$ceph_conf" "$flags"
	} | grep -E "^($names) = |^given ($names)\$"
)

# UNIT: prints the flags in the drop-in of joiner.sh, or nothing.
ceph_written_flags() {
	set -- "/etc/systemd/system/$1.d/zz-quorate-settings.conf"
	[ ! -e "$1" ] || sed -n 's/^Environment="CEPH_ARGS=\(.*\)"$/\1/p' "$1"
}

# ID FILE FLAGS: prints `given NAME` for each of the flags, and for each key in the sections of the config file that apply to the monitor.
ceph_given_names() {
	printf '%s\n' "$3" | LC_ALL=C awk -v own="[mon.$1]" '
		function given(name) { gsub(/^[ \t-]+|[ \t]+$/, "", name); gsub(/[ \t-]+/, "_", name); print "given " name }
		BEGIN { section = "[global]" }
		FILENAME != file { given($1); next }
		/^[ \t]*\[/ { section = $0; gsub(/[ \t\r]|[#;].*/, "", section); next }
		(section == "[global]" || section == "[mon]" || section == own) && match($0, /^[^=#;]+=/) { given(substr($0, 1, RLENGTH - 1)) }
	' file="$2" - "$2"
}

# PROPERTIES: prints CEPH_ARGS of the unit with these properties, without the override of first_start.sh.
ceph_arguments() {
	start_awk "$1" 'BEGIN { sub(/ *--mon-initial-members=,$/, "", variables["CEPH_ARGS"]); print variables["CEPH_ARGS"] }'
}

# UNIT [PROPERTIES ARGUMENTS]: prints its flags for the config file, networks, initial members and the settings that must be equal: from
# ExecStart=, from the variables that it names, from CEPH_CONF, and from ARGUMENTS in place of CEPH_ARGS. They include the override of
# first_start.sh, which only a flag in ExecStart= replaces.
ceph_flags() (
	properties=${2-$(start_properties 3 "$1")}
	export ARGUMENTS="${3-$(ceph_arguments "$properties")}"
	names="conf|(auth|public|mon[-_](data[-_]avail|initial))[-_a-z]+|(default-)?($(ceph_equal_names | sed 's/_/[-_]/g'))"
	# awk prints all arguments with their variables expanded, grep picks the flags, and sed writes each as `FLAG VALUE`.
	start_awk "$properties" 'BEGIN {
		if (variables["CEPH_CONF"] != "") print " --conf", variables["CEPH_CONF"]
		print "", ENVIRON["ARGUMENTS"], "--mon-initial-members=,", substitute(start)
	}' | grep -oE '\s(-c /\S*[.]conf\S*|--('"$names"')[ =]+\S+)' | sed -E 's/^.//;s/[ =]+/ /'
)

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
