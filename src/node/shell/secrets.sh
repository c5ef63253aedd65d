# Removes a service's secrets from its settings and log lines before they leave the node. A service or its wrapper may repeat a password
# without its name, and only the node knows the value.

# [OPTION=VALUE…]: copies standard input without comments, and with `(secret)` in place of each secret.
#   literal=1   each line is one argument or variable, without comments or continuations; so are the sections `@@ environ` and `@@ cmdline`
#   opaque=1    a long word with letters and digits is a secret under any name, unless it is one of the words in `public`
#   compare=1   adds 16 bits of a checksum to each mask. They are the same in each run, so repeated runs reveal no more
#   mask=TEXT   another mask
#   list=FILE   appends the secrets to FILE; `-` prints them in place of the text
quorate_mask_secrets() (
	quorate_secret_patterns
	quorate_secret_scan "$@" -
)

# [FILE…]: copies standard input without the secrets in the definition of the service, and in these files.
quorate_hide_secrets() (
	text=$(cat)
	[ -n "$text" ] || exit 0
	rules=$(quorate_secret_rules "$@" 2>/dev/null) && printf '%s\n' "$text" | quorate_apply_rules "$rules" ||
		echo 'the log is not shown, because its secrets could not be removed'
)

# RULES: runs sed with them. They come through a pipe: every user can read an argument, and a here-document may need a disk.
quorate_apply_rules() {
	{ printf '%s\n' "$1" | LC_ALL=C sed -E -f /proc/self/fd/7 7<&0 <&6; } 6<&0
}

# [FILE…]: prints a script for `sed -E`. A value that could be an ordinary word is hidden only where it stands alone.
quorate_secret_rules() (
	export LC_ALL=C
	text=$(quorate_definition "$@") && text=$(printf '%s\n' "$text" | quorate_mask_secrets opaque=1 list=-) || exit
	[ -n "$text" ] || exit 0
	# One secret may be a part of another, so the longer one comes first.
	text=$(printf '%s\n' "$text" | awk '{ print length($0), $0 }' | sort -rn) && [ -n "$text" ] && printf '%s\n' "$text" |
		sed -E -e 's/^[0-9]+ //' -e 's,[][\\.*^$+?(){}|/],\\&,g' -e '/^.{12}/ { /[0-9]/ { s,.*,s/&/(hidden)/g,; b; }; }' \
			-e 's,.*,s/(^|[^[:alnum:]_./-])&($|[^[:alnum:]_./-]|[.]( |$))/\\1(hidden)\\2/g,'
)

# [FILE…]: prints these files, those of the unit, and the files of settings that they name. The disk of the data may hang.
# Fails if the unit or a file gives no answer in time.
# Reads: dir, unit (from the caller); quorate_service_unit (from src/node/shell.ts).
quorate_definition() (
	own=${quorate_service_unit:-${unit-}}
	text=$(start_properties 2 "$own" FragmentPath DropInPaths) || [ -z "$own" ] || exit
	# shellcheck disable=SC2046
	set -- "$@" "/etc/${own%%[-@.]*}"/*.conf \
		$(printf '%s\n' "$text" | sed -nE 's/^(FragmentPath|DropInPaths)=//p') $(printf '%s\n' "$text" | start_environment_files)
	text="$text
$(quorate_text_of "$@")" || exit
	# shellcheck disable=SC2046
	set -- $(printf '%s\n' "$text" | grep -oE '/[[:alnum:]_.@/-]+[.](conf|cfg|properties|ya?ml|toml|ini|env|jaas)\b' | grep -vF "${dir:-//}/" | sort -u)
	printf '%s\n' "$text"
	[ $# = 0 ] || quorate_text_of "$@"
)

# FILE…: prints the first lines of those that exist and are text.
quorate_text_of() {
	timeout 1 grep -hI -m 5000 '' -- "$@" || [ $? -le 2 ]
}

# KEPT FILE…: masks the secrets in answers of a check that have one setting a line. KEPT is a pattern for the keys that the manager
# has to compare with the config. An answer that cannot be masked fails.
# Reads: quorate_secret_name (from src/node/shell.ts).
quorate_mask_answers() {
	quorate_kept=${1:-=}
	shift
	for quorate_answer; do
		shift
		[ ! -s "$quorate_answer" ] || set -- "$@" "$quorate_answer"
	done
	[ $# = 0 ] || (
		quorate_secret_patterns
		LC_ALL=C exec sed -i -E -e '/^[[:space:]]*[#!]/d;:more' -e '/(^|[^\\])(\\\\)*\\\r?$/{$!{N;b more' -e '};}' \
			-e "/^[[:space:]]*($quorate_kept)[[:space:]=:]/b" -e 's,(://([^/ :]*:)?)[^/ ]*@,\1(secret)@,g' \
			-e 's/^([^=]*user=[^:]*:).+/\1(secret)/I' \
			-e 'h;s/^[[:space:]]*([^[:space:]=:]*).*/\1/' -e "\\%$quorate_secret_name%I!{g;b" -e '}' \
			-e 'g;s/^([[:space:]]*[^[:space:]=:]+)([[:space:]]*[=:]|[[:space:]])[[:space:]]*[^[:space:]].*/\1=(secret)/' -- "$@"
	) || for quorate_answer; do
		: >"$quorate_answer"
		echo 1 >"${quorate_answer%.out}.code"
		echo 'its secrets could not be removed' >"${quorate_answer%.out}.err"
	done
}

# SCRIPT: exports the secrets of a playbook that SCRIPT refers to, for a child shell that runs it. Call it in a subshell.
# Reads: quorate_secret_variables (from src/manager/secrets/delivery.ts).
quorate_export_secrets() {
	for quorate_variable in ${quorate_secret_variables-}; do
		case $1 in *"$quorate_variable"*) ;; *) continue ;; esac
		eval "set -- \"\$1\" \"\${${quorate_variable}_error-}\""
		[ -z "$2" ] || quorate_fail "$2" || return 78
		export "${quorate_variable?}"
	done
}
