# Prepares a node for a ZooKeeper server: its unit, its directories and its identity. ZooKeeper keeps snapshots and logs in the
# subdirectory version-2 of its data directory. If the log has a directory of its own, that is $quorate_log_dir.

# UNIT USER CONTENT: writes the unit file, and creates its user.
zk_unit() (
	unit=$1 user=$2 content=$3
	systemd_write_unit "$unit" "$user" "$content" /var/lib/zookeeper
)

# UNIT: enables the unit before its file is written. In the other order, a crash in between would leave a unit that an operator
# seems to have disabled.
zk_wanted() (
	unit=$1
	wants=/etc/systemd/system/multi-user.target.wants
	mkdir -p -- "$wants" &&
		ln -sfn -- "$(systemd_unit_folder)/$unit" "$wants/$unit" &&
		quorate_sync "$wants/"
)

# SERVICE UNIT DIR CONFIG JAVA CLASSPATH dynamic|static [AUTH]: prepares the node for a start, so that any failure comes before the
# ensemble is changed. AUTH is the operator's file with the credentials of the super user (super_user.sh).
zk_stage() (
	service=$1 unit=$2 data_dir=$3 config=$4 java=$5 class_path=$6 membership=$7 auth_file=${8-}
	zk_native "$unit" || exit
	zk_can_run "$java" "$class_path" || exit
	if [ -d "$data_dir/version-2" ]; then
		quorate_clear_remains "$data_dir" zk_disk_id "$unit" java 'version-2/*' || exit
		zk_version_2 "$data_dir" || exit
	fi
	zk_super "$service" ${auth_file:+"$auth_file"} || exit
	quorate_stage "$service" "$unit" "$data_dir" || exit
	# The next start reads zoo.cfg, so no restart is due any more.
	quorate_unmark "$service" restart || exit
	if [ "$membership" = dynamic ]; then
		zk_owned "$unit" "${config%/*}"
	fi
)

# JAVA CLASSPATH: fails unless Java and ZooKeeper are installed.
zk_can_run() (
	java=$1 class_path=$2
	if ! command -v "$java" >/dev/null; then
		quorate_fail "there is no $java here: install a Java runtime, 9 or later (17 for ZooKeeper 3.10)"
	elif ! zk_has_server "$class_path"; then
		quorate_fail "ZooKeeper is not in the class path $class_path: install it"
	fi
)

# CLASSPATH: succeeds if it has a jar of ZooKeeper.
zk_has_server() {
	zk_find_jar "$1" 'zookeeper*.jar' >/dev/null
}

# UNIT: fails if systemd has generated the unit from an init script, as for Debian's zookeeperd. Such a unit stays active after Java
# has exited, so a start would do nothing. It also has its own zoo.cfg and variables.
zk_native() (
	unit=$1
	if ! source_path=$(sv_value "$unit" SourcePath); then
		quorate_fail "systemd does not say where $unit comes from"
		exit
	fi
	case $source_path in
	*/init.d/*)
		quorate_fail "systemd generated $unit from the init script $source_path, and such a unit does not show whether ZooKeeper runs:" \
			"set options.initScript to true; or stop and disable it (systemctl disable --now $unit), and set options.unit to another name," \
			"for which Quorate writes a unit; or write a unit of this name in /etc/systemd/system that starts Java itself"
		;;
	esac
)

# UNIT DIR: creates the directory of zoo.cfg, in which a dynamic server writes its lists of servers, or gives the package's directory
# to the unit's user. Any other directory keeps its owner, because it may be /etc; that user must then be able to write to it.
zk_owned() (
	unit=$1 dir=$2
	user=$(sv_value "$unit" User)
	user=${user:-root}
	if [ ! -d "$dir" ]; then
		group=$(id -gn "$user") && quorate_make_dir "$dir" 755 "$user:$group"
	elif zk_may_write "$user" "$dir"; then
		exit 0
	elif quorate_enter "$dir" && zk_is_package_folder; then
		chown -- "$user" .
	else
		quorate_fail "$dir does not belong to $user, and ZooKeeper has to write there:" \
			"set options.config to a file in a folder of its own, or change the owner"
	fi
)

# Succeeds if the current directory belongs to root, and has a zoo.cfg or its sample, but nothing that Debian's package or Apache's
# archive would not put beside it. The only exceptions are the copies and lists that are named after zoo.cfg.
zk_is_package_folder() (
	[ "$(stat -c %u .)" = 0 ] && { [ -f zoo.cfg ] || [ -f zoo_sample.cfg ]; } || exit
	others=$(find . -mindepth 1 -maxdepth 1 ! -name 'zoo.cfg*' ! -name zoo_sample.cfg ! -name myid ! -name environment \
		! -name configuration.xsl ! -name log4j.properties ! -name logback.xml) && [ -z "$others" ]
)

# DIR NAME…: gives these files in DIR to the owner of DIR.
zk_give() (
	dir=$1
	shift
	quorate_enter "$dir/" && chown -h --reference=. -- "$@"
)

# DIR: creates DIR/version-2. With datadir.autocreate=false, a server does not start without it.
zk_version_2() {
	if [ ! -d "$1/version-2" ]; then
		(quorate_enter "$1" && mkdir -m 755 version-2 && chown -h --reference=. version-2)
	fi
}

# DIR MYID ENSEMBLE: records the server's id and the ensemble's name in the data directory. ZooKeeper has no cluster id, so Quorate
# gives each ensemble a name.
# Reads: quorate_log_dir (from src/node/shell.ts); zk_plain_number (from zk_parse_number).
zk_is() (
	dir=$1 myid=$2 ensemble=$3
	log_dir=${quorate_log_dir-}
	quorate_check_links "$dir" || exit
	quorate_check_links "${log_dir:-$dir}" || exit
	# An interrupted bootstrap or recovery may have left these markers, with which an empty server would vote (see zk_start_new).
	rm -f -- "$dir/initialize" "$dir/quorate-begin" ${log_dir:+"$log_dir/initialize" "$log_dir/quorate-first"}

	printf '%s\n' "$ensemble" | quorate_replace "$dir/quorate-ensemble" 644 || exit
	zk_give "$dir" quorate-ensemble || exit
	# An installer may have written the same id in its own way, such as through a link. That file stays.
	zk_parse_number "$(quorate_read "$dir/myid" 2>/dev/null)"
	if [ "$zk_plain_number" != "$myid" ]; then
		printf '%s\n' "$myid" | quorate_replace "$dir/myid" 644 || exit
	fi
	zk_give "$dir" myid || exit

	zk_version_2 "$dir" || exit
	if [ -n "$log_dir" ]; then zk_log_is "$log_dir" "$ensemble" "$myid"; fi
)

# LOG_DIR ENSEMBLE MYID: records the ensemble's name and the server's id in a separate log directory.
zk_log_is() (
	log_dir=$1 ensemble=$2 myid=$3
	zk_version_2 "$log_dir" || exit
	printf '%s %s\n' "$ensemble" "$myid" | quorate_replace "$log_dir/quorate-log" 644 || exit
	zk_give "$log_dir" quorate-log
)

# DIR ENSEMBLE MYID: records the name of an adopted ensemble beside a server's existing data, unless a name is there already.
# Reads: quorate_log_dir (from src/node/shell.ts); zk_myid (from zk_read_id).
zk_named() (
	dir=$1 ensemble=$2 myid=$3
	# A founder does not flush its first snapshot (`FileTxnSnapLog.restore`), and cannot start if a power cut leaves that file empty.
	if [ -e "$dir/version-2/snapshot.0" ]; then
		quorate_sync "$dir/version-2/snapshot.0" "$dir/version-2" || exit
	fi
	if [ -n "${quorate_log_dir-}" ]; then
		zk_log_named "$ensemble" "$myid" || exit
	fi
	if [ -e "$dir/quorate-ensemble" ]; then exit 0; fi
	zk_read_id "$dir/myid"
	if [ "$zk_myid" != "$myid" ]; then
		quorate_fail "$dir holds the data of another server than $myid"
		exit
	fi
	printf '%s\n' "$ensemble" | quorate_replace "$dir/quorate-ensemble" 644
)

# ENSEMBLE MYID: records them in the separate log directory, unless that is done. It then deletes the marker quorate-first, once a log
# file exists. A server that has just been synchronized has none before the next write, so this waits up to five seconds.
# Reads: quorate_log_dir (from src/node/shell.ts).
zk_log_named() (
	ensemble=$1 myid=$2
	if [ ! -e "$quorate_log_dir/quorate-log" ]; then
		zk_log_is "$quorate_log_dir" "$ensemble" "$myid" || exit
	fi
	for _ in 1 2 3 4 5 6 7 8 9 10; do
		for log_file in "$quorate_log_dir"/version-2/log.*; do
			if [ -e "$log_file" ]; then
				rm -f -- "$quorate_log_dir/quorate-first"
				exit
			fi
		done
		sleep 0.5
	done
)

# SERVICE UNIT DIR: starts a server of a new ensemble for the first time. With db.autocreate=false, an empty server votes only if
# the file `initialize` is beside its log. The server deletes that file.
# Reads: quorate_log_dir (from src/node/shell.ts).
zk_start_new() (
	service=$1 unit=$2 data_dir=$3
	log_dir=${quorate_log_dir:-$data_dir}
	if [ -n "${quorate_log_dir-}" ]; then
		# This marker says that the log directory is empty because it is new, and not because its disk was lost.
		quorate_create "$log_dir/quorate-first" : || exit
	fi
	quorate_create "$log_dir/initialize" : || exit
	zk_give "$log_dir" initialize || exit
	if ! quorate_start_new "$service" "$unit" "$data_dir" zk_disk_id java; then
		rm -f -- "$log_dir/initialize"
		exit 1
	fi
)
