# Reads a unit's files and scripts for questions that need no exact command: "does anything set this?". Nothing here masks secrets.

# SECONDS UNIT [PROPERTY…]: as start_show, but through the supervisor, so a container's unit shows what its service gets.
start_properties() {
	start_shown=$(sv_show "$@" ExecStart Environment EnvironmentFile EnvironmentFiles WorkingDirectory) || return
	start_print_properties "$2" "$start_shown"
}

# UNIT: prints its environment files. Fails if the supervisor does not answer.
start_files_of() (
	shown=$(start_properties 10 "$1") && printf '%s\n' "$shown" | start_environment_files
)

# FILE: prints the variables of an environment file as NAME=VALUE.
start_file_variables() {
	start_awk "EnvironmentFiles=$1" 'BEGIN { printVariables() }'
}

# UNIT [SKIPPED]: prints its commands and variables, and the scripts and environment files that these name, without comments.
# Each part begins with `# NAME`. Prints nothing if there is no such unit. A file whose name begins with SKIPPED is left out.
start_sources() (
	shown=$(start_properties 5 "$1" ExecStartPre) || exit
	case $shown in *ExecStart=\{*) ;; *) exit 0 ;; esac
	cd -- "$(printf '%s\n' "$shown" | sed -n 's/^WorkingDirectory=[-!]*//p')/" 2>/dev/null || cd / || exit
	visited=' '
	start_follow_paths "$1" "$shown" 3 "${2-}"
)

# NAME TEXT DEPTH [SKIPPED]: a path with a variable in it is looked up beside the script that has it. Reads: visited. Sets: visited.
start_follow_paths() {
	printf '# %s\n%s\n' "$1" "$2"
	[ "$3" -gt 0 ] || return 0
	for file in $(printf '%s\n' "$2" | grep -oE '[[:alnum:]_.@+-]*/[[:alnum:]_./@+-]+'); do
		[ -f "$file" ] || file=${1%/*}/${file##*/}
		case $visited in *" $file "*) continue ;; esac
		# Follow only scripts, executable files and environment files. Binary files are dropped below.
		case $file in
		*/"${4:-/}"* | *.properties) continue ;;
		*.sh | *env | /etc/default/* | /etc/sysconfig/*) ;;
		*) [ -x "$file" ] || case $2 in *"EnvironmentFiles=$file "*) ;; *) continue ;; esac ;;
		esac
		visited="$visited$file "
		[ -f "$file" ] && grep -qI . -- "$file" || continue
		# sed drops comments, joins lines that end in a backslash, and turns tabs into spaces.
		start_follow_paths "$file" "$(sed -E '/^[[:space:]]*#/d;:more;/\\$/{N;s/\\\n//;b more};y/\t/ /' -- "$file")" $(($3 - 1)) "${4-}"
	done
}
