# Sets variables in an environment file, such as /etc/default/etcd, so that systemd reads the wanted values.

# FILE KEY=VALUE…: sets these keys. All other lines stay byte for byte, and missing keys are appended. An unchanged file is not written.
# Reads: quorate_new_line (from quorate_replace_value); quorate_written (from quorate_value).
quorate_set_keys() (
	file=$1
	shift
	newline='
'
	content='' found_keys=' ' is_changed='' lacks_final_newline=''
	quorate_before_secrets "$file" "$@" || exit

	if [ -e "$file" ]; then
		quorate_open "$file" || exit
		exec <&8 || exit
		# The shell would drop NUL bytes.
		if ! sed -n '/\x00/q 1' /proc/self/fd/8; then
			quorate_fail "$file holds NUL bytes"
			exit
		fi

		continues=''
		while :; do
			if ! IFS= read -r line; then
				[ -n "$line" ] || break
				lacks_final_newline=yes
			fi
			# Find the argument for this line's key. A line after a backslash is a part of the previous value, and has no key.
			key=''
			unindented=${line#"${line%%[! 	]*}"}
			if [ -z "$continues" ]; then
				for pair; do
					case $unindented in "${pair%%=*}="*) key=${pair%%=*} wanted=${pair#*=} ;; esac
				done
			fi
			case $line in
			*\\) continues=yes ;;
			*) continues='' ;;
			esac

			if [ -n "$key" ]; then
				if [ -n "$continues" ]; then
					quorate_fail "$file: the value of $key goes on in the next line"
					exit
				fi
				found_keys="$found_keys$key "
				if ! quorate_is_value "${unindented#*=}" "$wanted"; then
					quorate_replace_value "$line" "$wanted" || exit
					line=$quorate_new_line is_changed=yes
				fi
			fi
			content=$content$line
			if [ -z "$lacks_final_newline" ]; then content=$content$newline; fi
		done
	fi

	for pair; do
		key=${pair%%=*}
		case $found_keys in *" $key "*) continue ;; esac
		quorate_value "${pair#*=}" || exit
		if [ -n "$lacks_final_newline" ]; then content=$content$newline lacks_final_newline=''; fi
		content=$content$key=$quorate_written$newline
		found_keys="$found_keys$key " is_changed=yes
	done
	if [ -n "$is_changed" ]; then
		printf '%s' "$content" | quorate_write "$file" 644 "$is_changed"
	fi
)

# LINE VALUE: sets quorate_new_line to LINE, an assignment, with this VALUE. The line keeps its indentation and its kind of quotes.
# Reads: quorate_written (from quorate_value).
quorate_replace_value() {
	assignment_line=$1 assignment_value=$2
	quorate_value "$assignment_value" || return
	assignment_text=$quorate_written
	if [ "$assignment_text" = "$assignment_value" ]; then
		case ${assignment_line#*=} in
		\"*) assignment_text=\"$assignment_value\" ;;
		\'*) assignment_text=\'$assignment_value\' ;;
		esac
	fi
	quorate_new_line=${assignment_line%%=*}=$assignment_text
}

# WRITTEN WANTED: succeeds if systemd reads the text WRITTEN as the value WANTED. Text with escapes or inner quotes counts as different.
quorate_is_value() {
	# Trim the blanks at both ends, and then one pair of quotes.
	trimmed_value=${1#"${1%%[! 	]*}"}
	trimmed_value=${trimmed_value%"${trimmed_value##*[! 	]}"}
	case $trimmed_value in
	*\\*) return 1 ;;
	\"*\" | \'*\')
		trimmed_value=${trimmed_value#?}
		trimmed_value=${trimmed_value%?}
		;;
	esac
	case $trimmed_value in *[\"\']*) return 1 ;; esac
	[ "$trimmed_value" = "$2" ]
}

# VALUE: sets quorate_written to VALUE as an environment file needs it: in double quotes and with escapes, if it has special characters.
quorate_value() {
	quorate_written=$1
	case $1 in
	*'
'*) quorate_fail "a value must not hold a line break" ;;
	*[!A-Za-z0-9_./:=,@%+*-]*) quorate_written=\"$(printf '%s\n' "$1" | sed 's/["\\$`]/\\&/g')\" ;;
	esac
}
