# Discovers the etcd members on a host for `quorate init --from`, and changes nothing; see adopt.ts.

# PID: prints etcd's variables and its command.
etcd_started_with() {
	quorate_process_start "$1" 'ETCD_[A-Z0-9_]*'
}

# PID FLAG VARIABLE: prints a setting from the answer `started`.
etcd_started_setting() {
	sed -nE "/^--?$2\$/{n;p};s/^(--?$2|$3)=//p" "started.$1.out" | tail -n 1
}

# PID: removes the secrets from its answers. The two tokens are settings that the config needs.
etcd_mask_probe() {
	sed -i -E '/^--?([a-z-]*password|discovery-(token|user))$/{n;s/.*/(secret)/}' "started.$1.out"
	quorate_mask_answers 'ETCD_(AUTH|INITIAL_CLUSTER)_TOKEN|--?(auth|initial-cluster)-token' "started.$1.out"
	# A key at the start of a line takes the lines that are indented further. In JSON or flow style, the value ends at a comma.
	sed -i -zE -e 's/(\n|^)( *)([a-z-]*password:)[^\n]*(\n\2 [^\n]*)*/\1\2\3 "(secret)"/g' \
		-e 's/(password"?: *)("([^"\\]|\\.)*"|\x27([^\x27]|\x27\x27)*\x27|[^ "\x27,}\n][^,}\n]*)/\1"(secret)"/g' "config.$1.out"
	sed -i -E '/^(ExecStart|Environment)=/d' "unit.$1.out"
}

# PID: the files of its database and its log, which tell the data directory whatever it was told.
etcd_open_files() {
	readlink -- "/proc/$1"/fd/* | sed -n '/\/member\/snap\/db$/p;/\.wal$/p'
}

# PID: the file that replaces all flags and variables, where there is one.
etcd_config_file() {
	file=$(etcd_started_setting "$1" config-file ETCD_CONFIG_FILE)
	[ -z "$file" ] || cat -- "$file"
}

# PID: prints the variables in each environment file of its unit, without their values, as lines "NAME FILE". The file itself
# has a line "- FILE", and a line "sh FILE" where a shell reads the file as systemd does.
etcd_env_names() {
	start_environment_files <"unit.$1.out" | while IFS= read -r file; do
		printf -- '- %s\n' "$file"
		[ -r "$file" ] || continue
		grep -qvE '^([[:space:]]*(#.*)?|[A-Za-z_][A-Za-z0-9_]*=[A-Za-z0-9_./:=,@%+-]*)$' -- "$file" || printf 'sh %s\n' "$file"
		start_file_variables "$file" | grep -o '^ETCD[A-Z0-9_]*' | while read -r key; do
			printf '%s %s\n' "$key" "$file"
		done
	done
}

# PID: prints the initial cluster and its state from the environment files of the process's unit. The next start uses these
# values, which may differ from those of the running process.
etcd_next_start() {
	start_environment_files <"unit.$1.out" | while IFS= read -r file; do start_file_variables "$file"; done |
		sed -nE '/^ETCD_INITIAL_CLUSTER(_STATE)?=/p'
}

# PID: the path of its binary that also holds after an upgrade.
etcd_lasting_binary() {
	etcd_path=$(quorate_started_as "$1") && quorate_unversioned "$etcd_path"
}

# ID: the database of a stopped etcd whose data directory is relative, or has the default name.
# Reads: quorate_proc (from etcd_adopt).
etcd_relative_database() (
	folder=$(etcd_started_setting "$1" data-dir ETCD_DATA_DIR)
	cd -P -- "$quorate_proc/$1/cwd" || exit
	if [ -n "$folder" ]; then set -- "$folder"; else set -- *.etcd; fi
	[ $# = 1 ] && realpath -es -- "$1/member/snap/db"
)

# Prints further alternatives for the expression that matches etcd's command: the binaries in unit files that are etcd.
etcd_renamed_commands() {
	grep -rlisZ etcd /etc/systemd/system /usr/lib/systemd/system | xargs -0r sed -nE 's,^ExecStart=[-@+!:]*(/[[:alnum:]_./-]+)( .*)?$,\1,p' |
		sort -u | while read -r file; do ! etcd_is_program "$file" || printf '|^%s( -| $)' "$file"; done
}

# ID UNIT DATABASE: asks about one etcd. DATABASE is a function that prints the path of its database.
etcd_probe_one() {
	ask "started.$1" 0 etcd_started_with "$1"
	ask "binary.$1" 0 etcd_lasting_binary "$1"
	ask "open.$1" 0 "$3" "$1"
	ask "config.$1" 0 etcd_config_file "$1"
	ask "unit.$1" 0 start_properties 3 "$2" LoadState ActiveState User
	ask "names.$1" 0 etcd_env_names "$1"
	ask "next.$1" 0 etcd_next_start "$1"
	# Any user can call a process `etcd`, so only a binary that a unit names is run.
	# shellcheck disable=SC2016
	read -r binary <"binary.$1.out" && grep ^ExecStart= "unit.$1.out" | grep -qF -- "$binary " &&
		ask "version.$1" 0 eval '(export ETCD_UNSUPPORTED_ARCH=arm64 && quorate_exec_tool 3 "$binary" --version)'
	etcd_mask_probe "$1"
}

# Reads: quorate_launch_command, quorate_launch_names (from src/playbook/contract/launch.ts).
etcd_adopt() {
	ask manifest 0 test -e /etc/kubernetes/manifests/etcd.yaml
	ask etcdctl 0 command -v etcdctl
	# shellcheck disable=SC2046 # The ids are words.
	ask processes 0 quorate_processes "$(quorate_server_name etcd $(quorate_writers '*/member/snap/db'))"
	while read -r id where unit; do
		[ "$where" = host ] && read -r name <"/proc/$id/comm" || continue
		if [ "$name" = etcd ] || etcd_is_program "/proc/$id/exe"; then
			etcd_probe_one "$id" "$unit" etcd_open_files
		else
			tell "built-into.$id" "$name"
		fi
	done <processes.out
	quorate_find_stopped "$quorate_launch_names" "$quorate_launch_command$(etcd_renamed_commands)"
	while read -r id where unit _; do
		[ "$where" = host ] || continue
		etcd_probe_one "$id" "$unit" etcd_relative_database
		read -r binary <"binary.$id.out" && [ ! -s etcdctl.out ] && [ ! -e tools.out ] && [ -x "${binary%/*}/etcdctl" ] &&
			tell tools "${binary%/*}"
	done <stopped.out
	quorate_proc=''
}
etcd_adopt
