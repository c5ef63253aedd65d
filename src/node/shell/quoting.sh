# Escapes text for the units and scripts that Quorate writes on a node.

# TEXT: prints it as one word of a unit setting that takes a list, such as BindPaths=. A control character would end the line,
# and becomes a question mark.
# sed escapes backslashes and double quotes, doubles each percent sign, and puts the result in double quotes.
quorate_unit_word() {
	case $1 in
	*[!A-Za-z0-9/._@-]*) { printf %s "$1" | tr '\001-\037' '[?*]' && echo; } | sed 's/[\\"]/\\&/g;s/%/%%/g;s/.*/"&"/' ;;
	*) printf '%s\n' "$1" ;;
	esac
}

# TEXT: prints it as one word of a shell script.
# sed escapes each single quote, and adds one before the first line and one after the last.
quorate_script_word() {
	case $1 in
	*\'*) printf '%s\n' "$1" | sed "s/'/'\\\\''/g;1s/^/'/;\$s/\$/'/" ;;
	*) printf "'%s'\\n" "$1" ;;
	esac
}
