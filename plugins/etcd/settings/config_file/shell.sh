# Reads and edits etcd's config file. shell.ts adds the functions that hold the awk programs.

# FILE: prints its settings, in the format of print.awk.
# Reads: etcd_parser, etcd_printer (from plugins/etcd/settings/config_file/shell.ts).
etcd_config_told() {
	etcd_config_reader
	[ -e "$1" ] || { echo "$1: No such file or directory" >&2; return 2; }
	[ -f "$1" ] && [ -r "$1" ] || { echo "$1 is not a readable file" >&2; return 1; }
	etcd_config_name=$1 LC_ALL=C awk "$etcd_parser$etcd_printer" <"$1"
}

# FILE: as etcd_config_told, after the edits in etcd_config_edits. FILE stays unchanged, and may be missing.
# Reads: etcd_parser, etcd_printer (from plugins/etcd/settings/config_file/shell.ts).
etcd_config_next() {
	etcd_config_reader
	{ [ ! -e "$1" ] || quorate_read "$1"; } | etcd_config_edited "$1" | LC_ALL=C awk "$etcd_parser$etcd_printer"
}

# FILE: copies its text from standard input, with the edits in etcd_config_edits (edit.awk).
# Reads: etcd_editor, etcd_parser (from plugins/etcd/settings/config_file/shell.ts).
etcd_config_edited() {
	etcd_config_editor
	etcd_config_name=$1 etcd_config_edits=${etcd_config_edits-} LC_ALL=C awk "$etcd_parser$etcd_editor"
}

# FILE EDIT…: makes these edits. The file keeps its owner and mode, unless it gets a secret. A missing file is created.
etcd_config_set() (
	file=$1
	shift
	etcd_config_edits=$(printf '%s\n' "$@")
	if [ -s "$file" ]; then
		quorate_before_secrets "$file" "$@" && quorate_edit "$file" etcd_config_edited "$file"
		exit
	fi
	case $file in *.json) empty='{\n}\n' ;; *) empty='' ;; esac
	text=$(printf %b "$empty" | etcd_config_edited "$file") || exit
	umask 022
	quorate_check_links "$file" && mkdir -p -- "${file%/*}/" && quorate_before_secrets "$file" "$@" &&
		printf '%s\n' "$text" | quorate_write "$file" 644
)

# PID: prints the path of the config file with which the process was started, if it has one.
etcd_config_file_of() {
	{ quorate_process_words "$1" && quorate_process_variables "$1"; } 2>/dev/null |
		sed -nE '/^--?config-file$/{n;p;};s/^(--?config-file|ETCD_CONFIG_FILE)=//p' | head -n 1
}

# UNIT DIR FILE: before an edit of FILE, records the settings with which the running process was started. Otherwise a run that is
# killed between the edit and the restart would leave a member that seems to have the new settings.
# Reads: etcd_record, etcd_process_id (from etcd_has_start_record).
etcd_record_start() (
	unit=$1 dir=$2 file=$3
	pid=$(quorate_pids etcd "$unit" "$dir" | head -n 1)
	if [ -z "$pid" ] || etcd_has_start_record "$unit" "$pid"; then exit 0; fi
	settings=$(etcd_config_told "$file") || exit
	mkdir -p -- "${etcd_record%/*}" && printf '%s\n' "$etcd_process_id" "$settings" | quorate_replace "$etcd_record" 600
)

# UNIT PID: succeeds if etcd_record_start has recorded this process. Sets etcd_record to the file, and etcd_process_id to the id and the start
# time of the process.
etcd_has_start_record() {
	etcd_record=/run/quorate-etcd/$1 etcd_process_id=$2
	read -r etcd_line <"/proc/$2/stat" || return
	# shellcheck disable=SC2086 # The 20th field after the name is the start time.
	set -- ${etcd_line##*) }
	etcd_process_id="$etcd_process_id ${20-}"
	[ -r "$etcd_record" ] && read -r etcd_line <"$etcd_record" && [ "$etcd_line" = "$etcd_process_id" ]
}
