# Reads the command and the variables that systemd gives to a unit. PROPERTIES is the output of `systemctl show`.
# The start guard has a copy of this file on the node, so nothing here calls a function of another file.
# shellcheck disable=SC2016 # The quoted text is for awk.

# SECONDS UNIT [-p PROPERTY]…: prints the properties that say how the unit starts, and each PROPERTY. SECONDS is the timeout.
start_show() {
	start_seconds=$1 start_unit=$2
	shift 2
	start_shown=$(timeout "$start_seconds" systemctl show "$@" -p ExecStart -p Environment -p EnvironmentFile -p EnvironmentFiles \
		-p WorkingDirectory -- "$start_unit") || return
	start_print_properties "$start_unit" "$start_shown"
}

# UNIT PROPERTIES: prints the properties. Before version 246, systemctl prints `[unprintable]` for a variable whose value has a space.
# The variables are then read from D-Bus. If that fails too, `[unprintable]` stays, and stands for unknown variables.
start_print_properties() {
	case $2 in
	*'[unprintable]'*)
		if start_from_bus=$(start_bus_environment "$1"); then
			printf '%s\n' "$2" "Environment=$start_from_bus" | grep -vE '^Environment=(.* )?\[unprintable\]( |$)'
			return
		fi
		;;
	esac
	printf '%s\n' "$2"
}

# UNIT: prints the unit's variables from D-Bus, quoted as a newer systemctl prints them. Fails without an answer.
# The unit's object path has _XX in place of each special character. busctl answers `as 2 "A=b c" "D=e"`, with the escapes of C.
start_bus_environment() {
	UNIT=$1 LC_ALL=C awk 'BEGIN {
		for (code = 33; code < 127; code++) codes[sprintf("%c", code)] = code
		unit = ENVIRON["UNIT"]
		if (unit !~ /\.service$/) unit = unit ".service"
		for (at = 1; (letter = substr(unit, at, 1)) != ""; at++) path = path (letter ~ /[A-Za-z]/ ? letter : sprintf("_%02x", codes[letter]))
		bus = "org.freedesktop.systemd1"
		("timeout 3 busctl get-property " bus " /org/freedesktop/systemd1/unit/" path " " bus ".Service Environment 2>/dev/null") | getline rest
		if (!sub(/^as [0-9]+ /, "", rest)) exit 1
		while (match(rest, /\\([0-7][0-7][0-7]|.)/)) {
			escape = substr(rest, RSTART + 1, RLENGTH - 1)
			done = done substr(rest, 1, RSTART - 1)
			rest = substr(rest, RSTART + RLENGTH)
			if (escape ~ /[0-7]/) done = done sprintf("%c", substr(escape, 1, 1) * 64 + substr(escape, 2, 1) * 8 + substr(escape, 3))
			else done = done (escape ~ /[a-z]/ ? " " : escape == "\047" ? escape : "\\" escape)
		}
		print done rest
	}'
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
#   isPartial    true if the unit has further variables, which could not be read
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
	# Adds the variables that systemd gives to every unit, as with DefaultEnvironment=. An answer without PATH is no answer.
	function inherit(   line, name, value, hasPath) {
		if (isPartial || hasInherited++) return
		while (("timeout 3 systemctl show-environment 2>/dev/null" | getline line) > 0) {
			name = substr(line, 1, index(line, "=") - 1)
			value = substr(line, length(name) + 2)
			if (gsub(/^[$]\047|\047$/, "", value)) value = unescaped(value, ".")
			if (name == "PATH") hasPath = 1
			if (!(name in variables)) inherited[name] = value
		}
		isPartial = !hasPath
		if (hasPath) for (name in inherited) variables[name] = inherited[name]
	}
	# Fills in $NAME and ${NAME}. A name that matches `kept` stays, unless its value is a flag. So does one whose value is unknown.
	function substitute(text, kept,   done, name, value) {
		while (match(text, /[$]+([{][A-Za-z0-9_]+[}]?|[A-Za-z_][A-Za-z0-9_]*)/)) {
			name = substr(text, RSTART, RLENGTH)
			done = done substr(text, 1, RSTART - 1)
			text = substr(text, RSTART + RLENGTH)
			gsub(/[${}]/, "", name)
			if (!(name in variables)) inherit()
			value = name in variables ? variables[name] : isPartial ? "${" name "}" : ""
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
		while (takeQuoted() || take("[^ ]+")) {
			if (match(taken, /^[A-Za-z0-9_]+=/)) define(substr(taken, 1, RLENGTH - 1), substr(taken, RLENGTH + 1))
			else if (taken == "[unprintable]") isPartial = 1
		}
		for (at = 1; at < ARGC; at++) readFile(ARGV[at])
		start = property["ExecStart"]
		sub(/^.* argv\[\]=/, "", start)
		sub(/ ; ignore_errors=.*/, "", start)
		cwd = property["WorkingDirectory"]
		if (!sub(/^[-!]*\//, "/", cwd)) cwd = "/"
	}
	'"$program" "$@"
)
