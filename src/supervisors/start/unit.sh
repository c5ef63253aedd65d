# Reads the command and the variables that systemd gives to a unit. PROPERTIES is the output of `systemctl show`.
# The start guard has a copy of this file on the node, so nothing here calls a function of another file.
# shellcheck disable=SC2016 # The quoted text is for awk.

# SECONDS UNIT [-p PROPERTY]…: prints the properties that say how the unit starts, and each PROPERTY. SECONDS is the timeout.
start_show() {
	start_seconds=$1 start_unit=$2
	shift 2
	timeout "$start_seconds" systemctl show "$@" -p ExecStart -p Environment -p EnvironmentFile -p EnvironmentFiles -p WorkingDirectory -- "$start_unit"
}

# LINE: succeeds if this property names an environment file, which may be a pattern. Sets: start_file.
start_names_file() {
	case $1 in EnvironmentFile=?* | EnvironmentFiles=?*) start_file=${1#*=} ;; *) return 1 ;; esac
	start_file=${start_file% (ignore_errors=*}
}

# Prints the environment files among the properties on standard input. A later one overrides an earlier one.
# Reads: start_file (from start_names_file).
start_environment_files() {
	while IFS= read -r start_line; do
		if start_names_file "$start_line"; then printf '%s\n' "$start_file"; fi
	done
}

# PROPERTIES PROGRAM: runs an awk program that has only BEGIN rules. It can use the functions below, and these variables:
#   start        the command, as the unit has it
#   cwd          the working directory
#   variables    the values by name; `names` has their order
#   property     all properties by name
#   ARGV         the environment files
# The properties may have secrets, so they are passed in the environment, which `ps` does not show.
# The loop expands the patterns of the environment files into the arguments of awk. It leaves out directories and pipes.
# Reads: start_file (from start_names_file).
start_awk() (
	export PROPERTIES="$1"
	program=$2
	IFS='
'
	set -f --
	for line in $PROPERTIES; do
		start_names_file "$line" || continue
		set +f
		for file in $start_file; do
			if [ -f "$file" ] || [ ! -e "$file" ]; then set -- "$@" "$file"; fi
		done
	done
	LC_ALL=C exec awk '
	function define(name, value) {
		if (!(name in variables)) names[++nameCount] = name
		gsub(/\n/, " ", value)
		variables[name] = value
	}
	function printVariables(   i) {
		for (i = 1; i <= nameCount; i++) print names[i] "=" variables[names[i]]
	}
	# Fills in $NAME and ${NAME}. A name that matches `kept` stays, unless its value is a flag.
	function substitute(text, kept,   done, name, value) {
		while (match(text, /[$]+([{][A-Za-z0-9_]+[}]?|[A-Za-z_][A-Za-z0-9_]*)/)) {
			name = substr(text, RSTART, RLENGTH)
			done = done substr(text, 1, RSTART - 1)
			text = substr(text, RSTART + RLENGTH)
			gsub(/[${}]/, "", name)
			value = name in variables ? variables[name] : ""
			done = done (kept != "" && name ~ kept && value !~ /^-/ ? "${" name "}" : value)
		}
		return done text
	}
	# Moves a match from the beginning of `unread` to `taken`.
	function take(pattern) {
		if (!match(unread, "^" pattern)) return 0
		taken = substr(unread, 1, RLENGTH)
		unread = substr(unread, RLENGTH + 1)
		return 1
	}
	function unescaped(text, characters,   done, character) {
		while (match(text, "\\\\" characters)) {
			character = substr(text, RSTART + 1, 1)
			done = done substr(text, 1, RSTART - 1) (character == "\n" ? "" : character)
			text = substr(text, RSTART + 2)
		}
		return done text
	}
	# A quote that is never closed takes the rest of the file.
	function takeQuoted(   isLiteral) {
		take("[ \t]+")
		isLiteral = take("\047[^\047]*")
		if (!isLiteral && !take("\"([^\"\\\\]|\\\\.)*")) return 0
		taken = substr(taken, 2)
		unread = substr(unread, 2)
		if (!isLiteral) taken = unescaped(taken, "[\"`$\n\\\\]")
		return 1
	}
	# Before systemd 254, a backslash also continues a comment.
	function continuesComments() {
		if (version == "") "systemctl --version" | getline version
		return substr(version, 9) + 0 < 254
	}
	# As in systemd, quotes count only at the beginning of a value, and `export` makes a line invalid.
	function readFile(path,   line, name, value) {
		for (unread = ""; (getline line <path) > 0; unread = unread line "\n") sub(/\r$/, "", line)
		close(path)
		gsub(/\r/, "\n", unread)
		do {
			if (unread ~ /^[ \t]*[#;][^\n]*\\\n/ && continuesComments()) take("([^\n\\\\]|\\\\.)*")
			if (!take("[ \t]*[A-Za-z_][A-Za-z0-9_]*[ \t]*=")) continue
			name = taken
			gsub(/[ \t=]/, "", name)
			for (value = ""; takeQuoted();) value = value taken
			if (!take("([ \t]*([^ \t\n\\\\]|\\\\.))+")) taken = ""
			define(name, value unescaped(taken, "."))
		} while (take("[^\n]*\n"))
	}
	BEGIN {
		total = split(ENVIRON["PROPERTIES"], all, "\n")
		for (at = 1; at <= total; at++) if (match(all[at], /=/)) property[substr(all[at], 1, RSTART - 1)] = substr(all[at], RSTART + 1)
		unread = property["Environment"]
		while (takeQuoted() || take("[^ ]+")) if (match(taken, /^[A-Za-z0-9_]+=/)) define(substr(taken, 1, RLENGTH - 1), substr(taken, RLENGTH + 1))
		for (at = 1; at < ARGC; at++) readFile(ARGV[at])
		start = property["ExecStart"]
		sub(/^.* argv\[\]=/, "", start)
		sub(/ ; ignore_errors=.*/, "", start)
		cwd = property["WorkingDirectory"]
		if (!sub(/^[-!]*\//, "/", cwd)) cwd = "/"
	}
	'"$program" "$@"
)
