# Discovers the etcd members on a host for `quorate init --from`, and changes nothing; see adopt.ts.

# PID: its own variables, a line "--", its command line, one argument a line.
etcd_started_with() {
	tr '\000' '\n' <"${quorate_proc:-/proc}/$1/environ" | sed -n '/^ETCD_[A-Z0-9_]*=/p' && echo -- &&
		tr '\000' '\n' <"${quorate_proc:-/proc}/$1/cmdline"
}

# PID: the files of its database and its log, which tell the data directory whatever it was told.
etcd_open_files() {
	readlink -- "/proc/$1"/fd/* | sed -n '/\/member\/snap\/db$/p;/\.wal$/p'
}

# PID: the file that replaces all flags and variables, where there is one.
etcd_config_file() {
	file=$(sed -nE '/^--?config-file$/{n;p};s/^--?config-file=//p;s/^ETCD_CONFIG_FILE=//p' "started.$1.out" | sed -n '$p')
	[ -z "$file" ] || cat -- "$file"
}

# PID: prints the variables in each environment file of its unit, without their values, as lines "NAME FILE". The file itself
# has a line "- FILE", and a line "sh FILE" where a shell reads the file as systemd does.
etcd_env_names() {
	sed -n 's/^EnvironmentFiles=\(.*\) (ignore_errors=[a-z]*)$/\1/p' "unit.$1.out" | while IFS= read -r file; do
		printf -- '- %s\n' "$file"
		[ -r "$file" ] || continue
		grep -qvE '^([[:space:]]*(#.*)?|[A-Za-z_][A-Za-z0-9_]*=[A-Za-z0-9_./:=,@%+-]*)$' -- "$file" || printf 'sh %s\n' "$file"
		sed -n 's/^[[:space:]]*\(ETCD[A-Z0-9_]*\)[[:space:]]*=.*/\1/p' -- "$file" | while read -r key; do
			printf '%s %s\n' "$key" "$file"
		done
	done
}

# PID: what these files say now of a first start: it may have been written since the process was started.
etcd_next_start() {
	sed -n 's/^EnvironmentFiles=\(.*\) (ignore_errors=[a-z]*)$/\1/p' "unit.$1.out" | while IFS= read -r file; do
		[ ! -r "$file" ] ||
			sed -n "s/^[[:space:]]*\(ETCD_INITIAL_CLUSTER\(_STATE\)\{0,1\}\)=[\"']\{0,1\}\([^\"']*\).*/\1=\3/p" -- "$file"
	done
}

# PID: the path of its binary that also holds after an upgrade.
etcd_lasting_binary() {
	etcd_path=$(quorate_started_as "$1") && quorate_unversioned "$etcd_path"
}

# ID: the database of a stopped etcd whose data directory is relative, or has the default name.
etcd_relative_database() (
	folder=$(sed -nE '/^--?data-dir$/{n;p};s/^--?data-dir=//p;s/^ETCD_DATA_DIR=//p' "started.$1.out" | sed -n '$p')
	cd -P -- "$quorate_proc/$1/cwd" || exit
	if [ -n "$folder" ]; then set -- "$folder"; else set -- *.etcd; fi
	[ $# = 1 ] && realpath -es -- "$1/member/snap/db"
)

# ID UNIT DATABASE: asks about one etcd. DATABASE is a function that prints the path of its database.
etcd_probe_one() {
	ask "started.$1" 0 etcd_started_with "$1"
	ask "binary.$1" 0 etcd_lasting_binary "$1"
	ask "open.$1" 0 "$3" "$1"
	ask "config.$1" 0 etcd_config_file "$1"
	ask "unit.$1" 0 sv_show 3 "$2" LoadState ActiveState EnvironmentFiles User ExecStart
	ask "names.$1" 0 etcd_env_names "$1"
	ask "next.$1" 0 etcd_next_start "$1"
	# Any user can call a process `etcd`, so only a binary that a unit names is run.
	# shellcheck disable=SC2016
	read -r binary <"binary.$1.out" && grep -qF -- "$binary " "unit.$1.out" &&
		ask "version.$1" 0 eval '(export ETCD_UNSUPPORTED_ARCH=arm64 && quorate_exec_tool 3 "$binary" --version)'
}

etcd_adopt() {
	ask manifest 0 test -e /etc/kubernetes/manifests/etcd.yaml
	ask etcdctl 0 command -v etcdctl
	ask processes 0 quorate_processes etcd
	while read -r id where unit; do
		[ "$where" != host ] || etcd_probe_one "$id" "$unit" etcd_open_files
	done <processes.out
	quorate_find_stopped "$quorate_launch_names" "$quorate_launch_command"
	while read -r id where unit _; do
		[ "$where" = host ] || continue
		etcd_probe_one "$id" "$unit" etcd_relative_database
		read -r binary <"binary.$id.out" && [ ! -s etcdctl.out ] && [ ! -e tools.out ] && [ -x "${binary%/*}/etcdctl" ] &&
			tell tools "${binary%/*}"
	done <stopped.out
	quorate_proc=''
}
etcd_adopt
