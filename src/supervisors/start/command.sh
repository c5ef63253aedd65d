# Follows a unit's wrappers to the command that starts the service. It reads scripts, and never runs them.
# The start guard has a copy of this file on the node, so it calls only the functions of unit.sh.
# shellcheck disable=SC2016 # The quoted text is for awk.

# COMMAND [MARKED [MENTION]]: prints `host` or `container`, the working directory, the variables, a line "--", and the words of the first command that
# matches. It follows environment files and scripts, and knows assignments, `.`, `cd` and ${NAME:-DEFAULT}. A word or a variable that
# depends on anything else is left out, because a wrong data directory would look like a wiped one. With MARKED it is
# printed, with the byte 1 in place of the unknown part. Inside a script, a command that matches MENTION counts too.
# Standard input has the properties of the unit. The parts of the awk program:
#   literal     marks each $ that systemd does not expand, in a command without a shell
#   expand      fills in variables; the result of a command substitution is UNKNOWN
#   linesOf     reads a text file without its comments, and joins continued lines
#   assign      records NAME=VALUE, and returns whether the line was an assignment
#   script      follows a script, each only once and at most four levels deep
#   commands    splits a line at the shell's operators; each part sees the variables that the earlier ones have set
#   command     skips prefixes such as `exec`, then sets `found` or follows the command further
#   launched    tries each word after a launcher such as sudo as the beginning of the command
systemd_read_start() (
	export COMMAND="$1" MARKED="${2-}" MENTION="${3-}"
	start_awk "$(cat)" '
	# systemd expands ${NAME} anywhere, and $NAME only as a whole word. It drops any other word that begins with one $.
	function literal(text,   words, count, i, word, done) {
		count = split(text, words, " ")
		for (i = 1; i <= count; i++) {
			word = words[i]
			done = done " "
			if (word ~ /^\$[A-Za-z_][A-Za-z0-9_]*$/) done = done word
			if (word ~ /^\$[^{$]/) continue
			while (match(word, /\$(\$|\{[A-Za-z0-9_]+\})?/)) {
				done = done substr(word, 1, RSTART - 1) (RLENGTH > 2 ? substr(word, RSTART, RLENGTH) : DOLLAR)
				word = substr(word, RSTART + RLENGTH)
			}
			done = done word
		}
		return done
	}
	function withoutCalls(text) {
		if (depth > 0) gsub(/\$\(dirname "?\$0"?\)|\$\{0%\/\*\}/, folders[depth], text)
		gsub(/\$\([^)]*\)+|`[^`]*`/, UNKNOWN, text)
		return text
	}
	function expand(text,   done, name, value) {
		text = withoutCalls(text)
		while (match(text, /\$(\{[^{}]*\}|[A-Za-z_][A-Za-z0-9_]*|[@*0-9])/)) {
			done = done substr(text, 1, RSTART - 1)
			name = substr(text, RSTART + 1, RLENGTH - 1)
			text = substr(text, RSTART + RLENGTH)
			gsub(/[{}]/, "", name)
			value = depth == 0 && !isPartial && name !~ /^(HOME|USER|HOSTNAME|[A-Z]+_DIRECTORY)$/ ? "" : UNKNOWN
			if (match(name, /:?[-=]/)) {
				value = substr(name, RSTART + RLENGTH)
				name = substr(name, 1, RSTART - 1)
				if (isPartial && !(name in variables)) value = UNKNOWN
				else value = variables[name] != "" ? variables[name] : expand(value)
			} else if (name ~ /^[@*]$/) value = arguments
			else if (name in variables) value = variables[name]
			done = done value
		}
		return done text
	}
	function unquoted(text) {
		gsub(/["\047]/, "", text)
		return text
	}
	function linesOf(path,   reader, line, text) {
		if (path !~ /^\//) path = cwd "/" path
		if (path !~ /^[A-Za-z0-9_.\/@+:-]+$/) return ""
		reader = "[ -f " path " ] && grep -I \"\" " path " 2>/dev/null"
		while ((reader | getline line) > 0) {
			sub(/\r$/, "", line)
			if (line !~ /^[ \t]*[#;]/) text = text (sub(/\\$/, "", line) ? line : line "\n")
		}
		close(reader)
		return text
	}
	function assign(line, isScript,   name) {
		if (!match(line, /^[ \t]*(export[ \t]+|readonly[ \t]+)?[A-Za-z_][A-Za-z0-9_]*[ \t]*=/)) return 0
		name = substr(line, 1, RLENGTH - 1)
		line = substr(line, RLENGTH + 1)
		sub(/[ \t]+$/, "", name)
		sub(/.*[ \t]/, "", name)
		if (isScript && line !~ /^("[^"]*"|\047[^\047]*\047|\$\([^)]*\)|[^ \t"\047])*[ \t]*(#.*|;)?$/) return 0
		if (isScript) sub(/[ \t]+#[^"\047]*$|;$/, "", line)
		gsub(/^[ \t]+|[ \t]+$/, "", line)
		variables[name] = unquoted(isScript ? expand(line) : line)
		return 1
	}
	function script(path, words, isSourced,   lines, count, i, outer) {
		if (depth >= 4 || followed[path]++) return
		depth++
		hasShell = 1
		folders[depth] = path
		sub(/\/[^\/]*$/, "", folders[depth])
		if (isSourced) folders[depth] = folders[depth - 1]
		outer = arguments
		arguments = words
		count = split(linesOf(path), lines, "\n")
		for (i = 1; i <= count && found == ""; i++) if (!assign(lines[i], 1)) commands(lines[i])
		arguments = outer
		depth--
	}
	function commands(line,   parts, count, i) {
		count = split(withoutCalls(line), parts, /&&|\|\||[;|&]/)
		for (i = 1; i <= count && found == ""; i++) command(unquoted(expand(parts[i])))
	}
	function command(text,   words, count, i, rest) {
		sub(/[ \t][0-9]?[<>].*/, "", text)
		sub(/^.*start-stop-daemon .*--(exec|startas)[ =]/, "", text)
		count = split(text, words, " ")
		for (i = 1; i <= count && (assign(words[i], 0) || words[i] ~ PREFIX); i++) continue
		if (i > count) return
		text = words[i]
		for (rest = ""; ++i <= count;) if (words[i] != "--") rest = rest " " words[i]
		if (text ~ /(^|\/)(docker|podman|nerdctl|ctr)$/ && rest ~ / (run|start) /) {
			where = "container"
			found = text rest
		} else if (text rest " " ~ ENVIRON["COMMAND"]) found = text rest
		else if (depth > 0 && ENVIRON["MENTION"] != "" && text rest ~ ENVIRON["MENTION"]) found = text rest
		else if (text ~ LAUNCHER) launched(rest)
		else if (text == "eval" || (text ~ /^(\.|source|export)$/ && index(rest, UNKNOWN))) hasUnknownVariables = 1
		else if (text == "cd") cwd = rest ~ /^ \// ? substr(rest, 2) : cwd
		else if (text == "." || text == "source") script(substr(rest, 2), arguments, 1)
		else if (text ~ /\//) script(text, rest)
	}
	function launched(rest) {
		do { command(rest) } while (found == "" && sub(/^ [^ ]+/, "", rest))
	}
	BEGIN {
		LAUNCHER = "^(.*/)?(sudo|su|runuser|setpriv|gosu|su-exec|chpst|flock|tini|dumb-init|stdbuf|ionice|numactl|daemon|daemonize)$"
		UNKNOWN = "\001"
		PREFIX = "^(.*/)?(exec|then|else|do|nohup|env|nice|chrt|taskset|setsid|sh|bash|python[0-9.]*|perl)$|^[-0-9]"
		where = "host"
		marked = ENVIRON["MARKED"]
		DOLLAR = "\002"
		inherit()
		hasShell = start ~ /(^|[ \/])([a-z]*sh|su|sudo|runuser|flock|env) (.* )?(-[a-z]*[cisS]|--command|--login|--shell)[ =]/
		commands(hasShell ? start : literal(start))
		if (found == "") exit 1
		# A shell may expand a $ that is left. Without a shell, the service gets it as it is.
		if (hasShell) gsub("[$" DOLLAR "]", UNKNOWN, found)
		gsub(DOLLAR, "$", found)
		for (key in variables) gsub(DOLLAR, hasShell ? UNKNOWN : "$", variables[key])
		print where
		print cwd
		if (marked && (hasUnknownVariables || isPartial)) print UNKNOWN
		for (key in variables) if (marked || !index(variables[key], UNKNOWN)) print key "=" variables[key]
		print "--"
		total = split(found, all, " ")
		for (at = 1; at <= total; at++) if (marked || !index(all[at], UNKNOWN)) print all[at]
	}'
)

# UNIT COMMAND [MENTION]: sets start_text to the output of systemd_read_start, with its unknown parts. The functions below read it.
# Returns 1 if the unit does not run COMMAND, and 2 if systemd does not answer.
start_read() {
	start_text=$(start_show 10 "$1") || return 2
	start_text=$(printf '%s\n' "$start_text" | systemd_read_start "$2" marked "${3-}")
}

# UNIT: succeeds if start_text is certain: the unit runs the command itself, without a wrapper, patterns of files, remapped paths
# or unreadable variables.
start_is_exact() (
	shown=$(start_show 10 "$1" -p BindPaths -p RootDirectory -p RootImage -p PassEnvironment -p UnsetEnvironment) || exit
	case $shown in *"argv[]=$(start_words | head -n 1) "*) ;; *) exit 1 ;; esac
	! printf '%s\n' "$shown" | grep -qE '^(BindPaths|Root[A-Za-z]+|[A-Za-z]+Environment)=.|^EnvironmentFiles=.*[*?[\\]|\[unprintable]'
)

# Prints the words of the command, one a line.
# Reads: start_text (from the caller).
start_words() {
	printf '%s\n' "$start_text" | sed '1,/^--$/d'
}

# Prints the variables as NAME=VALUE, after a line with the byte 1 (unknown) if a script may set further ones.
# Reads: start_text (from the caller).
start_variables() {
	printf '%s\n' "$start_text" | sed '1,2d;/^--$/,$d'
}

# Prints the flags that have a value as NAME=VALUE, without their dashes. An unknown word may be any flag, and is printed as it is.
start_flags() {
	start_words | awk 'NR == 1 { next }
		sub(/^--?/, "") { flag = /=/ ? "" : $0; if (/=/) print; next }
		flag != "" { print flag "=" $0; flag = ""; next }
		$0 == "\001"'
}

# PATH: prints it as an absolute path. Fails if it is empty, unknown, or YAML that is not a plain value.
# A relative path begins at the working directory, which is the second line of start_text.
# Reads: start_text (from the caller).
start_path() {
	# The service may expand a $ in its own settings. One in its command line is a part of the name.
	case $1 in *\$*) start_words | grep -qF -- "\$${1#*\$}" || return ;; esac
	case $1 in '' | [\>\|\&\*\!~]*) return 1 ;; /*) ;; *) set -- "$(printf '%s\n' "$start_text" | sed -n '2{s,/$,,;p;}')/$1" ;; esac
	case $1 in *[[:cntrl:]\\]*) return 1 ;; esac
	printf '%s\n' "$1"
}

# FILE: prints the plain settings of a properties, INI, YAML or JSON file as NAME=VALUE. Fails if it cannot be read.
# It reads at most 256 KiB. The first sed drops a byte order mark, and puts each JSON field on its own line. After the quotes
# are removed, the second drops trailing comments, makes a YAML null empty, and replaces the separator with "=".
start_settings() {
	set -- "$(start_path "$1")"
	[ -f "$1" ] && [ -r "$1" ] || return
	{ head -c 262144 -- "$1" && echo; } | LC_ALL=C sed -E '1s/^\xef\xbb\xbf//;/^[[:space:]]*[{"]/s/[{},]/\n/g' | tr '\r' '\n' | tr -d '"\047' |
		sed -nE 's/[[:space:]]+(#.*)?$//;s/:[[:space:]]*(null|Null|NULL|~)$/:/;s/^[[:space:]]*([[:alnum:]_.-]+)[[:space:]]*[=:[:space:]][[:space:]]*/\1=/p'
}

# NAME: prints the last value of NAME among the lines NAME=VALUE on standard input. Fails if it has none.
# A line with only the byte 1 may set any name, so it makes the value unknown.
start_value() {
	NAME=$1= awk 'index($0, ENVIRON["NAME"]) == 1 { value = substr($0, length(ENVIRON["NAME"]) + 1) }
		$0 == "\001" { value = $0 }
		END { if (value == "") exit 1; print value }'
}
