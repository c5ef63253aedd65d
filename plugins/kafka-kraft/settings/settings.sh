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
	service=$1 file=$2
	mark=/var/lib/quorate/$service/former-settings
	if [ ! -e "$mark" ]; then exit 0; fi
	keys=$(sed -n 's/^keys=//p' -- "$mark") || exit
	lines=$(sed -n 's/^line=//p' -- "$mark") || exit
	if [ -z "$keys" ]; then exit 0; fi
	# Java also accepts `KEY: VALUE` and `KEY VALUE`. Convert each line to KEY=VALUE.
	pairs=$(printf '%s\n' "$lines" | sed -E 's/\r$//;s/^[[:blank:]]*([^[:blank:]=:]+)[[:blank:]]*[=:]?[[:blank:]]*/\1=/')

	# For kafka_configure, a key alone deletes its line. The saved pairs follow the keys, so only the keys that were new are deleted.
	# shellcheck disable=SC2086 # Keys have no spaces or wildcards.
	set -- $keys
	while IFS= read -r pair; do
		if [ -n "$pair" ]; then set -- "$@" "$pair"; fi
	done <<-end
		$pairs
	end
	kafka_configure "$file" "$@"
)

# SERVICE FILE KEY=VALUE…: rolls back any unfinished change, saves the current lines in the mark, and sets these keys.
kafka_set_settings() (
	service=$1 file=$2
	shift 2
	if [ ! -e "$file" ]; then
		quorate_fail "$file is missing"
		exit
	fi
	kafka_former_settings "$service" "$file" || exit
	if [ $# = 0 ]; then exit 0; fi

	keys=''
	for pair; do keys="$keys ${pair%%=*}"; done
	# shellcheck disable=SC2086 # Keys have no spaces or wildcards.
	lines=$(kafka_lines_of "$file" $keys)
	# Status 1 only means that the file has none of these keys yet.
	if [ $? -gt 1 ]; then exit 1; fi
	# A final backslash continues a value. The mark would have only its first line, and could not restore it.
	if printf '%s\n' "$lines" | grep -q '\\[[:space:]]*$'; then
		quorate_refuse "a value in $file continues on the next line (one of$keys)" "write that value on one line"
		exit
	fi
	quorate_mark "$service" former-settings "keys=$keys" "$(printf '%s\n' "$lines" | sed 's/^/line=/')" || exit
	kafka_configure "$file" "$@"
)

# SERVICE FILE: rolls back an unfinished change. The controller must be stopped.
kafka_take_back() (
	service=$1 file=$2
	kafka_former_settings "$service" "$file" || exit
	quorate_unmark "$service" former-settings
)

# FILE ENDPOINTS: updates the addresses at which a controller finds its dynamic quorum. They override
# controller.quorum.voters. That line is kept, because a `format` command in the unit may fail without it.
kafka_bootstrap_servers() (
	file=$1 endpoints=$2
	if kafka_lines_of "$file" controller.quorum.bootstrap.servers controller.quorum.voters >/dev/null 2>&1; then
		kafka_configure "$file" "controller.quorum.bootstrap.servers=$endpoints"
	fi
)

# FILE ID: sets node.id and broker.id, each only if FILE already has it.
kafka_set_id() (
	file=$1 id=$2
	for key in node.id broker.id; do
		if kafka_lines_of "$file" "$key" >/dev/null; then
			kafka_configure "$file" "$key=$id" || exit
		fi
	done
)
