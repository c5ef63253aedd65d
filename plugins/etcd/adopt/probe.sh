# Discovers the etcd members on a host for `quorate init --from`, and changes nothing; see adopt.ts.

# PID: its own variables, a line "--", its command line, one argument a line.
etcd_started_with() {
	tr '\000' '\n' <"/proc/$1/environ" | sed -n '/^ETCD_[A-Z0-9_]*=/p' && echo -- && tr '\000' '\n' <"/proc/$1/cmdline"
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

etcd_adopt() {
	ask manifest 0 test -e /etc/kubernetes/manifests/etcd.yaml
	ask etcdctl 0 command -v etcdctl
	ask processes 0 quorate_processes etcd
	while read -r id where unit; do
		[ "$where" = host ] || continue
		ask "started.$id" 0 etcd_started_with "$id"
		ask "binary.$id" 0 etcd_lasting_binary "$id"
		ask "open.$id" 0 etcd_open_files "$id"
		ask "config.$id" 0 etcd_config_file "$id"
		ask "unit.$id" 0 sv_show 3 "$unit" LoadState EnvironmentFiles User ExecStart
		ask "names.$id" 0 etcd_env_names "$id"
		ask "next.$id" 0 etcd_next_start "$id"
	done <processes.out
}
etcd_adopt
