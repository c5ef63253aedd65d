# Formats, configures and archives controllers, for the steps of the playbook.

# DIR: `kafka_ids` for steps. Data of a broker counts as unknown, so it is never set aside. The cluster id becomes part of the name of
# data that is set aside, where only letters and digits are allowed.
kafka_disk_id() (
	! file=$(kafka_broker_file "$1") || { quorate_fail "$file belongs to a broker"; exit 2; }
	ids=$(kafka_ids "$1") || exit
	printf '%s %s\n' "$(printf %s "${ids%% *}" | tr -dc '[:alnum:]')" "${ids#* }"
)

# UNIT USER TEXT: writes the unit, unless there is one.
kafka_write_unit() {
	[ "$(sv_value "$1" LoadState)" != not-found ] || systemd_write_unit "$1" "$2" "$3" /nonexistent
}

# UNIT: chooses its user, and sets kafka_user to the id. Fails if that user does not exist.
kafka_find_user() {
	quorate_service_unit=$1
	kafka_user=$(sv_value "$1" User) && kafka_user=$(id -u -- "${kafka_user:-root}") || return
	quorate_unit_user || [ "$kafka_user" = "$(id -u)" ] || quorate_fail "cannot change to the user of $1"
}

# COMMAND…: runs COMMAND as the user that kafka_find_user or kafka_tool_user has chosen.
# Reads: quorate_become (from quorate_unit_user or quorate_user_for).
kafka_as_user() {
	# shellcheck disable=SC2086
	$quorate_become "$@"
}

# UNIT HOME: chooses the user that runs Kafka's tools, and sets kafka_java to their JAVA_HOME, if the unit has one.
# Reads: quorate_tool (from quorate_find_tool).
kafka_tool_user() {
	quorate_service_unit=$1 kafka_java=$(kafka_java_home "$1")
	quorate_find_tool "${kafka_java:+$kafka_java/bin/}java"
	kafka_runtime=$(readlink -m -- "$quorate_tool")
	quorate_service_user "$2/bin" "$2/libs" "$2/config" "$2/share/java" "$2/etc/kafka" "$quorate_tool" "${kafka_runtime%/*/*}/lib"
}

# WORK COMMAND…: runs a tool as the chosen user, who becomes the owner of WORK and logs there. The parent folder of
# WORK belongs to root.
# Reads: kafka_java (from kafka_tool_user).
kafka_run_tool() {
	kafka_work=$1
	shift
	quorate_give "$kafka_work" && kafka_as_user env ${kafka_java:+"JAVA_HOME=$kafka_java"} "LOG_DIR=$kafka_work" "$@" </dev/null
}

# UNIT DIR: creates a directory that the properties name. Call kafka_find_user first. If a user other than root can
# edit the properties, DIR could be any path. Root then creates it only on an empty disk.
# Reads: kafka_config (from the caller); kafka_user (from kafka_find_user); quorate_become (from quorate_unit_user).
# Reads: quorate_near (from quorate_near).
kafka_topic_dir() {
	kafka_site
	quorate_near "$2" || return
	if [ -z "$quorate_become" ] || [ -z "$(quorate_replacers "$kafka_config")" ] ||
		{ mountpoint -q -- "$quorate_near" && quorate_is_bare "$quorate_near"; }; then
		quorate_data_dir "$1" "$2"
	else
		kafka_as_user mkdir -p -- "$2" 2>/dev/null && quorate_user_can -w "$2" ||
			quorate_refuse "Kafka's user cannot write to $2, which $kafka_config names" "if that path is correct, run \`install -d -m 700 -o $kafka_user $2\`"
	fi
}

# FILE WORD…: prints a properties file in which each KEY=VALUE is set, and each KEY alone is deleted. A line keeps its place and its
# spacing, unless it is continued. FILE may be missing.
kafka_properties() (
	# had: the keys that were set in place. word: the argument for the key of the current line. dropped: the current line is left
	# out. continues: the line ends in a backslash, so the next one belongs to the same value.
	file=$1 had=' ' dropped='' continues='' cr=$(printf '\r')
	shift
	if [ -e "$file" ]; then quorate_open "$file" || exit; else exec 8</dev/null; fi
	while IFS= read -r line || [ -n "$line" ]; do
		# The key is the text after the indentation, up to a space, `=` or `:`.
		key=${line#"${line%%[![:space:]]*}"} key=${key%%[[:space:]=:]*} word=''
		[ -n "$continues" ] || {
			for pair; do [ "${pair%%=*}" != "$key" ] || word=$pair; done
			dropped=$word
		}
		# A comment does not continue, and neither does a line that ends in an escaped backslash.
		case $continues$key/${line%"$cr"} in [#!]* | *[!\\]\\\\) continues='' ;; *\\) continues=yes ;; *) continues='' ;; esac
		# A value on a single line is replaced in place. A continued one is dropped here, and appended below.
		case $continues/$word in /*=*) kafka_set_line && had="$had$key " dropped='' ;; esac
		[ -n "$dropped" ] || printf '%s\n' "$line"
	done <&8 || exit
	for pair; do
		# Appends each pair that was not set in place. An empty line first ends a continuation at the end of the file.
		case $had in *" ${pair%%=*} "*) continue ;; esac
		case $pair in *=*) printf '%s\n' ${continues:+""} "$pair" && continues='' ;; esac
	done
)

# Gives $line, which sets $key, the value of $word.
# Reads: cr, key, word (from kafka_properties).
kafka_set_line() {
	# rest is what follows the key, and value is rest without its separator. The separator and the line ending are kept.
	rest=${line#*"$key"} && rest=${rest%"$cr"}
	value=${rest#"${rest%%[![:blank:]]*}"} && value=${value#[=:]} && value=${value#"${value%%[![:blank:]]*}"}
	[ "${value%"${value##*[![:blank:]]}"}" != "${word#*=}" ] || return 0
	separator=${rest%"$value"} && line=${line%%"$key"*}$key${separator:-=}${word#*=}${line#*"$key$rest"}
}

# FILE WORD…: writes the output of kafka_properties to FILE, if it differs.
kafka_configure() {
	# The dot keeps the shell from removing the final line breaks.
	kafka_text=$(kafka_properties "$@" && echo .) && mkdir -p -- "${1%/*}/" || return
	[ -e "$1" ] && [ "$(printf %s "${kafka_text%.}")" = "$(quorate_read "$1")" ] || printf %s "${kafka_text%.}" | quorate_write "$1" 644
}

# SERVICE UNIT HOME FILE CLUSTER VOTERS KEY=VALUE…: formats a temporary directory, with the properties of FILE and these keys. Without
# VOTERS it is for an observer, and with `static` for a voter of a static quorum.
kafka_format() (
	work=/run/quorate-format-$1 unit=$2 home=$3 file=$4 cluster=$5 voters=$6
	shift 6
	# shellcheck disable=SC2034 # For kafka_needs_no_plain_format.
	[ "$voters" != static ] || kafka_static=yes
	kafka_find_user "$unit" || { quorate_refuse "the user of $unit does not exist" "create that user"; exit; }
	tool=$(kafka_find_tool "$home" kafka-storage) && kafka_needs_no_plain_format "$unit" || exit
	rm -rf -- "$work" && mkdir -m 700 -- "$work" && cd -- "$work" &&
		kafka_properties "$file" "$@" "log.dirs=$work/data" "metadata.log.dir=$work/data" >properties || exit
	# From here on, the arguments are the flags of `format` for the voters.
	case $voters in static) set -- ;; '') set -- --no-initial-controllers ;; *) set -- --initial-controllers "$voters" ;; esac
	why=$(kafka_tool_user "$unit" "$home" &&
		kafka_run_tool "$work" timeout 150 "$tool" format --config "$work/properties" "--cluster-id=${cluster%.*}" "$@" 2>&1)
	code=$?
	rm -f -- "$work/properties"
	if [ "$code" = 0 ]; then
		quorate_reclaim "$work" && quorate_give "$work" || exit
		# After a recovery, the cluster id is KAFKA_ID.EPOCH, and the new directory must record that epoch.
		case $cluster in *.*) kafka_mark_recovery "$work/data" "${cluster#*.}" ;; esac
		exit
	fi
	rm -rf -- "$work"
	why=$(printf '%s\n' "$why" | grep -v '^[[:space:]]' | tail -n 1)
	quorate_refuse "kafka-storage.sh format failed with exit code $code: $why" "check Java, Kafka (3.9 or later) and $file on that node"
)

# SERVICE UNIT DIR CLUSTER [blank]: moves the result of kafka_format into DIR, which must have no data. meta.properties comes last, so an
# interruption leaves no data. The temporary directory is deleted before that, so its directory id is never used twice.
# With `blank`, DIR may hold topics and former ids, but no metadata records.
kafka_activate() (
	work=/run/quorate-format-$1 dir=$3
	# A unit with Restart= keeps trying to pass the start guard, and may run its own `format` each time.
	[ -z "${5-}" ] || [ "$(sv_value "$2" ActiveState)" != activating ] || sv_stop "$2" 30 || exit
	if [ -n "${5-}" ]; then ids=$(kafka_ids "$dir"); else ids=$(kafka_disk_id "$dir"); fi
	# Matches EXIT_CODE/MODE/IDS. With `blank`, an empty log of this cluster is deleted. Any other data (0) stops the step, as
	# does an unreadable directory. 1 means that there is no data.
	case $?/${5-}/$ids in
	"0/blank/$4 "*" blank") quorate_stopped "$2" java "$dir" && quorate_enter "$dir" && rm -rf ./__cluster_metadata-0 || exit ;;
	0/*) quorate_fail "$dir holds data"; exit ;;
	1/*) ;;
	*) exit 1 ;;
	esac
	ids=$(kafka_ids "$work/data") && [ "${ids%% *}" = "$4" ] || { quorate_fail "no directory was formatted for cluster $4"; exit; }
	kafka_find_user "$2" && cd / || exit
	# shellcheck disable=SC2016
	kafka_as_user sh -ec '
		rm -f -- "$2/bootstrap.checkpoint" "$2/__cluster_metadata-0/00000000000000000000-0000000000.checkpoint" "$2/__cluster_metadata-0/quorate-recovery"
		mv -- "$1/meta.properties" "$1/.meta.properties"
		cp -R -- "$1/." "$2"
		rm -r -- "$1"
		sync -f -- "$2"
		mv -- "$2/.meta.properties" "$2/meta.properties"
	' - "$work/data" "$dir" && quorate_sync "$dir" && rm -rf -- "$work"
)

# SERVICE DIR: writes the mark `joining`, which makes the observer with this data a learner. The latch replaces it.
kafka_mark_joining() {
	kafka_member=$(kafka_ids "$2") && kafka_member=${kafka_member#* } && quorate_mark "$1" joining "memberId=${kafka_member%% *}"
}

# SERVICE: deletes that mark.
kafka_end_join() {
	quorate_unmark "$1" joining
}

# SERVICE UNIT DIR CLUSTER: the first start of a founder of a new cluster.
kafka_start_new() {
	quorate_first "$1" "$2" "$3" kafka_disk_id java || return
	# The mark can be removed after a failure, because no process has run yet that could have lost a write.
	kafka_activate "$@" || { quorate_unmark "$1" started; return 1; }
	sv_launch "$2"
}

# DIR FILE: archives the newest snapshot and the log. tar exits with 1 if the log grows meanwhile. That is harmless,
# because Kafka drops an incomplete last batch.
kafka_archive() (
	file=$2
	mkdir -p -- "${file%/*}" && quorate_check_links "$1/__cluster_metadata-0" && quorate_enter "$1" || exit
	umask 077
	set --
	# The newest snapshot sorts last, and remains as the only argument.
	for snapshot in __cluster_metadata-0/*.checkpoint; do [ ! -e "$snapshot" ] || set -- "$snapshot"; done
	why=$(tar -czf "$file" meta.properties "$@" __cluster_metadata-0/*.log 2>&1)
	[ $? -le 1 ] || { rm -f -- "$file"; quorate_fail "$why"; }
)
