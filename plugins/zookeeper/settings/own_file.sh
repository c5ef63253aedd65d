# Keeps a server that has its own zoo.cfg from voting on an empty disk, without a lasting edit of that file; see own_file.ts.

# UNIT CONFIG KEY=VALUE: applies a setting only to the start on an empty disk. It goes into the variable _JAVA_OPTIONS, if the
# unit passes that on to Java, and if zoo.cfg does not have KEY. Otherwise it is appended to zoo.cfg below a marker comment, and
# zk_end_first_start deletes both lines.
zk_first_start() {
	! grep -qs '^# Quorate deletes the next line' -- "$2" || return 0
	if ! grep -q "^[[:blank:]]*${3%%=*}[[:blank:]=:]" -- "$2" && zk_passes_variables "$1" "${2%/*}"; then
		systemd_first_start "$1" "_JAVA_OPTIONS=-Dzookeeper.$3"
	else
		# shellcheck disable=SC2016
		quorate_edit "$2" sh -c 'cat && printf "\n%s\n" "# Quorate deletes the next line when this server has its data." && echo "$0"' "$3"
	fi
}

# UNIT FOLDER: the unit starts Java itself or by ZooKeeper's script, and neither it nor that script's files in FOLDER use the variable.
zk_passes_variables() (
	shown=$(start_properties 10 "$1") || exit
	! printf '%s\n' "$shown" | grep -qwF -e _JAVA_OPTIONS -e '[unprintable]' || exit
	printf '%s\n' "$shown" | grep -qE '^ExecStart=\{ path=[^ ]*/(java|zkServer\.sh|zookeeper-server-start(\.sh)?) ;' || exit
	# Search the unit's environment files, except Quorate's own, and files such as java.env in FOLDER.
	printf '%s\n' "$shown" | start_environment_files | grep -v zz-quorate-first | {
		set -- "$2"/*env*
		while IFS= read -r file; do set -- "$@" "$file"; done
		! grep -qsw _JAVA_OPTIONS -- "$@"
	}
)

# UNIT CONFIG: deletes the marker comment and the setting below it, once the start guard is back. The first sed expression
# handles them at the end of the file, with the line break that was added before them; the second handles them elsewhere.
zk_end_first_start() {
	! grep -qs '^# Quorate deletes the next line' -- "$2" || ! sv_has_guard "$1" ||
		quorate_edit "$2" sed -z 's/\n# Quorate deletes the next line[^\n]*\n[^\n]*\n$//;s/# Quorate deletes the next line[^\n]*\n[^\n]*\n//'
}
