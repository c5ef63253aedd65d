# shellcheck shell=sh
# Functions that escape text for the units and scripts that Quorate writes on a node. shell.ts says what each of them is for.

# TEXT
quorate_unit_word() {
	case $1 in
	*[!A-Za-z0-9/._@-]*) printf '%s\n' "$1" | sed 's/[\\"]/\\&/g;s/%/%%/g;s/.*/"&"/' ;;
	*) printf '%s\n' "$1" ;;
	esac
}

# TEXT
quorate_script_word() {
	case $1 in
	*\'*) printf '%s\n' "$1" | sed "s/'/'\\\\''/g;s/.*/'&'/" ;;
	*) printf "'%s'\\n" "$1" ;;
	esac
}
