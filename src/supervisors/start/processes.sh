# Reads the words and the variables of a process. An ID is a process id, or begins with 0 and stands for the process that a stopped
# unit would start (quorate_find_stopped). Nothing here masks secrets.

# ID: finds its folder. Reads: quorate_proc. Sets: quorate_process.
# Reads: quorate_proc (from the caller).
quorate_locate_process() {
	case $1 in 0?*) quorate_process=$quorate_proc/$1 ;; *) quorate_process=/proc/$1 ;; esac
}

# ID: prints its command, one word a line. A line break inside a word becomes a space.
quorate_process_words() {
	quorate_filter_words "$1" tr '\000\n' '\n '
}

# TEXT: prints the processes that have this text in their command line.
quorate_pids_with() {
	grep -lsF -- "$1" /proc/[0-9]*/cmdline | cut -d / -f 3
}

# ID: prints its variables as quorate_process_words prints its words, as NAME=VALUE.
# Reads: quorate_process (from quorate_locate_process).
quorate_process_variables() {
	quorate_locate_process "$1"
	tr '\000\n' '\n ' <"$quorate_process/environ"
}

# ID NAME: prints the value of one variable.
quorate_process_variable() {
	quorate_process_variables "$1" | sed -n "s/^$2=//p"
}

# ID NAMES: prints the variables whose names match this expression, a line "--", and the words. `parseMemberStart` parses that.
quorate_process_start() {
	quorate_process_variables "$1" | sed -nE "/^($2)=/p" && echo -- && quorate_process_words "$1"
}

# ID COMMAND…: runs COMMAND with the words on standard input. Each ends with NUL. This saves a process in the node check.
# Reads: quorate_process (from quorate_locate_process).
quorate_filter_words() {
	quorate_locate_process "$1"
	shift
	"$@" <"$quorate_process/cmdline"
}

# ID COMMAND…: runs COMMAND with two more arguments: the files with the variables and with the words, in that same format.
# Reads: quorate_process (from quorate_locate_process).
quorate_filter_process() {
	quorate_locate_process "$1"
	shift
	"$@" "$quorate_process/environ" "$quorate_process/cmdline"
}

# ID WORD: its command has exactly this word.
quorate_process_has_word() {
	quorate_filter_words "$1" grep -qzxF -e "$2" 2>/dev/null
}

# ID TEXT: its command contains TEXT. This starts no process: `read` drops the NULs between the words.
# Reads: quorate_process (from quorate_locate_process).
quorate_process_mentions() {
	quorate_locate_process "$1"
	while IFS= read -r quorate_words || [ -n "$quorate_words" ]; do
		case $quorate_words in *"$2"*) return 0 ;; esac
	done 2>/dev/null <"$quorate_process/cmdline"
	return 1
}

# WORD: prints the ids of all processes whose command has this word. The word comes through a pipe, or grep could find itself.
# shellcheck disable=SC2062 # The pattern is for the shell.
quorate_pids_with_word() {
	printf '%s\n' "$1" | grep -lsxzF -f - /proc/[0-9]*/cmdline | sed 's,/cmdline$,,;s,.*/,,'
}

# ID: copies a Java command from standard input, with the words of each @FILE in its place.
# Reads: quorate_process (from quorate_locate_process).
quorate_with_argument_files() (
	quorate_locate_process "$1"
	while IFS= read -r word; do
		case $word in
		@/*) file=$quorate_process/root${word#@} ;;
		@*) file=$quorate_process/cwd/${word#@} ;;
		*) printf '%s\n' "$word" && continue ;;
		esac
		{ sed 's/#.*//' -- "$file" && echo; } | tr -d "\"'" | tr -s '[:space:]' '\n'
	done
)

# ID: prints the class path of a Java process. The last flag counts, and overrides the variable.
# sed holds the word after each class path flag, and prints the last one at the end.
# shellcheck disable=SC2016 # The quoted text is for sed.
quorate_class_path() {
	quorate_process_words "$1" | quorate_with_argument_files "$1" | sed -nE '/^(-cp|-classpath|--class-path)$/{n;h;};${g;p;}' | grep . ||
		quorate_process_variable "$1" CLASSPATH
}

# FOLDER COMMAND: writes there what /proc would have for the unit whose properties are on standard input. Prints `host`, or
# `container` for a unit that runs one. Fails if the unit does not run COMMAND.
systemd_would_start() (
	mkdir -p -- "$1" && systemd_read_start "$2" >"$1/text" || exit
	{ read -r where && read -r cwd; } <"$1/text" && start_text=$(cat -- "$1/text") || exit
	start_variables | tr '\n' '\000' >"$1/environ"
	start_words | tr '\n' '\000' >"$1/cmdline"
	binary=$(cd -- "$cwd" && readlink -m -- "$(command -v -- "$(start_words | head -n 1)")")
	ln -s -- "$binary" "$1/exe"
	ln -s -- "$cwd" "$1/cwd" && ln -s / "$1/root" && echo "$where"
)

# ID WORD…: replaces the command of a stopped unit by the one that its start script would run.
# Reads: quorate_process (from quorate_locate_process).
quorate_replace_words() {
	quorate_locate_process "$1"
	shift
	printf '%s\000' "$@" >"$quorate_process/cmdline"
}
