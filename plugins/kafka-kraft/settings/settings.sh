# Changes the properties of a member. The mark `former-settings` has the former lines until the controller is healthy with the new ones.

# FILE KEY…: prints the lines of these keys. Returns 1 if there are none.
kafka_lines_of() (
	[ -e "$1" ] && quorate_open "$1" || exit 2
	# The file is now open as descriptor 8. "$*" joins the keys into the pattern KEY|KEY, and sed escapes their dots.
	IFS='|'
	shift
	grep -aE "^[[:space:]]*($(printf %s "$*" | sed 's/\./\\./g'))([[:space:]=:]|\$)" <&8
)

# SERVICE FILE: writes the former lines again, if there is a mark.
kafka_former_settings() (
	mark=/var/lib/quorate/$1/former-settings file=$2
	[ -e "$mark" ] || exit 0
	keys=$(sed -n 's/^keys=//p' -- "$mark") && lines=$(sed -n 's/^line=//p' -- "$mark") || exit
	[ -n "$keys" ] || exit 0
	# shellcheck disable=SC2086 # Keys have no spaces or wildcards.
	set -- $keys
	# A key alone deletes its line. Each saved line is added as KEY=VALUE, so only the keys that were new are deleted.
	while IFS= read -r line; do
		[ -z "$line" ] || set -- "$@" "$line"
	done <<-end
		$(printf '%s\n' "$lines" | sed -E 's/\r$//;s/^[[:blank:]]*([^[:blank:]=:]+)[[:blank:]]*[=:]?[[:blank:]]*/\1=/')
	end
	kafka_configure "$file" "$@"
)

# SERVICE FILE KEY=VALUE…: rolls back any unfinished change, saves the current lines in the mark, and sets these keys.
kafka_set_settings() (
	service=$1 file=$2 keys='' lines=''
	shift 2
	[ -e "$file" ] || { quorate_fail "$file is missing"; exit; }
	kafka_former_settings "$service" "$file" || exit
	[ $# != 0 ] || exit 0
	for pair; do keys="$keys ${pair%%=*}"; done
	# shellcheck disable=SC2086
	lines=$(kafka_lines_of "$file" $keys) || [ $? = 1 ] || exit
	# A final backslash continues a value. The mark would have only its first line, and could not restore it.
	! printf '%s\n' "$lines" | grep -q '\\[[:space:]]*$' ||
		{ quorate_refuse "a value in $file continues on the next line (one of$keys)" "write that value on one line"; exit; }
	quorate_mark "$service" former-settings "keys=$keys" "$(printf '%s\n' "$lines" | sed 's/^/line=/')" && kafka_configure "$file" "$@"
)

# SERVICE FILE: rolls back an unfinished change. The controller must be stopped.
kafka_take_back() {
	kafka_former_settings "$1" "$2" && quorate_unmark "$1" former-settings
}

# FILE ENDPOINTS: updates the addresses at which a controller finds its dynamic quorum. They override
# controller.quorum.voters. That line is kept, because a `format` command in the unit may fail without it.
kafka_bootstrap_servers() {
	! kafka_lines_of "$1" controller.quorum.bootstrap.servers controller.quorum.voters >/dev/null 2>&1 ||
		kafka_configure "$1" "controller.quorum.bootstrap.servers=$2"
}

# FILE ID: sets node.id and broker.id, each only if FILE already has it.
kafka_set_id() {
	for kafka_key in node.id broker.id; do
		! kafka_lines_of "$1" "$kafka_key" >/dev/null || kafka_configure "$1" "$kafka_key=$2" || return
	done
}
