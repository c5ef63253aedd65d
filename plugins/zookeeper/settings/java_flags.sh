# Reads the system properties that a server gets from Java; see given.ts. Each is printed as -DNAME=VALUE, and the last one counts.

# Sets zk_properties to a pattern for the properties that ZooKeeper reads. Others may be secrets of agents, and stay on the node.
zk_property_names() {
	zk_properties='-D(zookeeper|jute|znode|readonlymode|leader|follower|learner|fsync|java[.]security[.]auth)[.][A-Za-z0-9_.-]+'
}

# PID: prints those of a running server, in Java's order: JAVA_TOOL_OPTIONS, JDK_JAVA_OPTIONS, the command up to the main class,
# and _JAVA_OPTIONS. Fails if the process has exited, or if an argument file cannot be read.
# Reads: quorate_process (from quorate_locate_process); zk_properties (from zk_property_names).
# shellcheck disable=SC2016 # The quoted text is for awk.
zk_process_properties() {
	zk_property_names
	quorate_locate_process "$1"
	{ quorate_process_variables "$1" && echo -- && quorate_process_words "$1"; } |
		LC_ALL=C awk -v process="$quorate_process" -v wanted="^$zk_properties(=|$)" '
		# Splits at blanks outside of quotes. An argument file also has comments, and escapes inside of quotes.
		function words(text, isFile,   at, letter, quote, word) {
			for (at = 1; at <= length(text); at++) {
				letter = substr(text, at, 1)
				if (quote != "") {
					if (isFile && letter == "\\") {
						letter = substr(text, ++at, 1)
						if (letter != "\n") word = word letter
						else while (substr(text, at + 1, 1) ~ /[ \t]/) at++
					} else if (letter == quote) quote = ""
					else word = word letter
				} else if (letter == "\"" || letter == "\047") quote = letter
				else if (isFile && letter == "#") {
					while (at < length(text) && substr(text, at + 1, 1) != "\n") at++
					word = ""
				} else if (letter !~ /[ \t\r\n]/) word = word letter
				else { option(word, isFile); word = "" }
			}
			option(word, isFile)
		}
		function file(path,   line, status, text) {
			path = process (path ~ /^\// ? "/root" : "/cwd/") path
			while ((status = (getline line <path)) > 0) text = text line "\n"
			close(path)
			if (status < 0) exit 1
			words(text, 1)
		}
		function option(word, isInFile) {
			if (word == "" || ended) return
			if (word ~ /^@[^@]/ && !isInFile) file(substr(word, 2))
			else if (word ~ /^-XX:VMOptionsFile=/ && !depth++) { file(substr(word, 19)); depth = 0 }
			else if (word ~ /[.]QuorumPeerMain$/) ended = 1
			else if (word ~ wanted) print word (word ~ /=/ ? "" : "=")
		}
		count { count++; option($0); next }
		$0 == "--" { words(variable["JAVA_TOOL_OPTIONS"]); words(variable["JDK_JAVA_OPTIONS"]); count = 1; next }
		/^(JAVA_TOOL|JDK_JAVA|_JAVA)_OPTIONS=/ { variable[substr($0, 1, index($0, "=") - 1)] = substr($0, index($0, "=") + 1) }
		END { ended = 0; words(variable["_JAVA_OPTIONS"]); if (count < 2) exit 1 }'
}

# UNIT CONFIG: prints those that the next start seems to get. They are searched in the unit, in the files that its start script reads,
# and in argument files. No script is run, so a value may still have a variable.
zk_unit_properties() (
	text=$(zk_unit_words "$1" "${2%/*}" 2>/dev/null)
	[ -n "$text" ] || exit 0
	{
		# These have the flags that a script appends to a variable of unknown value. The more exact text follows, and overrides them.
		start_sources "$1"
		case $text in *@/* | *VMOptionsFile=/*)
			printf '%s\n' "$text" | grep -oE '(@|VMOptionsFile=)/[[:alnum:]_./+-]+' | while read -r file; do quorate_read "/${file#*/}" && echo; done
			;;
		esac
		printf '%s\n' "$text"
		case $text in */init.d/*) quorate_read "/etc/default/${1%.service}" ;; esac
	} 2>/dev/null | zk_server_properties
)

# Prints the properties in the scripts on standard input, except those in comments, in help texts, and for ZooKeeper's client. A
# variable is filled in if it has only ever been given one plain value.
# Reads: zk_properties (from zk_property_names).
# shellcheck disable=SC2016 # The quoted text is for awk.
zk_server_properties() {
	zk_property_names
	sed -E -e '/^[[:blank:]]*(#|echo )/d' -e 's/CLIENT_JVMFLAGS="?[^"]*//g' | LC_ALL=C awk -v wanted="$zk_properties=[^ \t\r\"';]*" '
		/^[ \t]*(export[ \t]+)?[A-Za-z_][A-Za-z0-9_]*=/ {
			name = substr($0, 1, index($0, "=") - 1)
			value = substr($0, length(name) + 2)
			sub(/.*[ \t]/, "", name)
			gsub(/["\047]/, "", value)
			if (name in values && values[name] != value) value = ""
			values[name] = value
		}
		{
			for (rest = $0; match(rest, wanted); rest = substr(rest, after)) {
				after = RSTART + RLENGTH
				flag = substr(rest, RSTART, RLENGTH)
				name = flag
				if (sub(/^[^=]*=[$][{]?/, "", name)) {
					sub(/[}]$/, "", name)
					if (name in values && values[name] ~ /^[A-Za-z0-9_]+$/) sub(/=.*/, "=" values[name], flag)
				}
				# This brace ends a default, as in ${FLAGS:--Dname=value}.
				if (flag !~ /[$]/) sub(/[}]+$/, "", flag)
				print flag
			}
		}'
}
