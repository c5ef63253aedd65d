# Edits a Java properties file, and keeps every line that it does not change.

# FILE EDIT…: prints FILE with these edits. An EDIT is KEY=VALUE to set a key, or KEY alone to delete it. FILE may be missing.
# A value on a single line is replaced in place. A value that continues over several lines is dropped, and appended at the end.
kafka_properties() (
	file=$1
	shift
	if [ -e "$file" ]; then
		quorate_open "$file" || exit
	else
		exec 8</dev/null
	fi

	carriage_return=$(printf '\r')
	# `continues` is set while a line ends in a backslash. `drops` is set for all lines of a value that is left out.
	keys_set_in_place=' ' continues='' drops=''
	while IFS= read -r line || [ -n "$line" ]; do
		# The key is the text after the indentation, up to a space, `=` or `:`.
		key=${line#"${line%%[![:space:]]*}"}
		key=${key%%[[:space:]=:]*}
		edit=''
		if [ -z "$continues" ]; then
			for argument; do
				if [ "${argument%%=*}" = "$key" ]; then edit=$argument; fi
			done
			drops=$edit
		fi

		case $continues$key/${line%"$carriage_return"} in
		# A comment does not continue, and neither does a line that ends in an escaped backslash.
		[#!]* | *[!\\]\\\\) continues='' ;;
		*\\) continues=yes ;;
		*) continues='' ;;
		esac

		if [ -z "$continues" ] && [ "${edit#*=}" != "$edit" ]; then
			kafka_set_line "$line" "$key" "${edit#*=}" "$carriage_return"
			keys_set_in_place="$keys_set_in_place$key " drops=''
		elif [ -z "$drops" ]; then
			printf '%s\n' "$line"
		fi
	done <&8 || exit

	for edit; do
		case $keys_set_in_place in *" ${edit%%=*} "*) continue ;; esac
		case $edit in
		*=*)
			# If the file's last line ends in a backslash, an empty line has to end that value first.
			printf '%s\n' ${continues:+""} "$edit"
			continues=''
			;;
		esac
	done
)

# LINE KEY VALUE CARRIAGE_RETURN: prints LINE, which sets KEY, with the new VALUE. Its indentation, separator and line ending stay.
kafka_set_line() (
	line=$1 key=$2 new_value=$3 carriage_return=$4
	after_key=${line#*"$key"}
	after_key=${after_key%"$carriage_return"}
	# Skip blanks, one `=` or `:`, and blanks again.
	old_value=${after_key#"${after_key%%[![:blank:]]*}"}
	old_value=${old_value#[=:]}
	old_value=${old_value#"${old_value%%[![:blank:]]*}"}
	trailing_blanks=${old_value##*[![:blank:]]}
	if [ "${old_value%"$trailing_blanks"}" = "$new_value" ]; then
		printf '%s\n' "$line"
		exit
	fi
	indentation=${line%%"$key"*}
	separator=${after_key%"$old_value"}
	line_ending=${line#*"$key$after_key"}
	printf '%s\n' "$indentation$key${separator:-=}$new_value$line_ending"
)

# FILE EDIT…: applies the edits of kafka_properties to FILE. An unchanged file is not written.
kafka_configure() (
	file=$1
	# The dot keeps the shell from removing the final line breaks.
	text=$(kafka_properties "$@" && echo .) || exit
	text=${text%.}
	mkdir -p -- "${file%/*}/" || exit
	if [ -e "$file" ] && [ "$(printf %s "$text")" = "$(quorate_read "$file")" ]; then exit 0; fi
	quorate_before_secrets "$@" || exit
	printf %s "$text" | quorate_write "$file" 644
)
