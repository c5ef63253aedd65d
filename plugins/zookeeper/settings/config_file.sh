# Edits zoo.cfg, which is CONFIG below. A dynamic ensemble keeps its list of servers beside it, in CONFIG.dynamic.VERSION.

# SERVICE UNIT DIR CONFIG MYID ENSEMBLE SERVERS KEY=VALUE…: writes all that a dynamic server needs for its first start: the list of
# servers, these keys, and its identity. SERVERS has the lines of the list, with spaces between them.
# If servers have a wildcard address in their own line, the plugin sets zk_wildcard to that address, and zk_versioned to the list's
# version. With an older version, the server would take over another server's list, and so its wildcard.
# Reads: zk_versioned, zk_wildcard (from plugins/zookeeper/configure_steps.ts).
# shellcheck disable=SC2086 # Each server is a word.
zk_configure() (
	unit=$2 dir=$3 config=$4 myid=$5 ensemble=$6 servers=$7
	shift 7
	case $myid in
	'' | *[!0-9]*)
		quorate_fail "no id was given to this server"
		exit
		;;
	esac
	# The leader's list may lack this server's client port, so the port in its own line also goes into zoo.cfg.
	client_port_setting=$(printf '%s\n' $servers | sed -n "s/^server\.$myid=.*;.*:/clientPort=/p")
	zk_owned "$unit" "${config%/*}" || exit
	# The unit may be enabled already, and zoo.cfg is about to lose its servers.
	if [ -s "$config" ]; then zk_set_keys "$config" standaloneEnabled=false || exit; fi
	zk_without_list "$config" || exit
	zk_drop_lists "$config"

	# The list is written first, because a zoo.cfg that names dataDir counts as complete.
	list_file=$config.dynamic${zk_versioned:+.$zk_versioned}
	zk_with_wildcard "$myid" "${zk_wildcard-}" $servers | quorate_write "$list_file" 644 || exit
	zk_give "${config%/*}" "${list_file##*/}" || exit
	zk_set_keys "$config" "$@" ${client_port_setting:+"$client_port_setting"} "dynamicConfigFile=$list_file" || exit
	zk_is "$dir" "$myid" "$ensemble"
)

# CONFIG LEAST: if zoo.cfg lists fewer than LEAST servers, keeps it from starting a server that serves alone. Without servers,
# ZooKeeper then exits. With only itself and no data, it never elects a leader.
zk_never_alone() (
	config=$1 least=$2
	if [ -s "$config" ] && [ "$(zk_list_of "$config" 2>/dev/null | grep -vc :observer)" -lt "$least" ]; then
		zk_set_keys "$config" standaloneEnabled=false db.autocreate=false
	fi
)

# CONFIG: deletes the servers and the client port from zoo.cfg. ZooKeeper does not start if they conflict with its dynamic list. A
# running server deletes them itself, but a new host may have a zoo.cfg from an installer.
zk_without_list() (
	config=$1
	list_keys='^[[:blank:]]*((server|group|weight)\.|clientPort(Address)?[[:blank:]=:])'
	if grep -qsE "$list_keys" -- "$config"; then
		quorate_edit "$config" sed -E "/$list_keys/d"
	fi
)

# CONFIG: deletes the dynamic lists of an earlier membership, which could seem newer than the one that is written next. Their names
# end with a hexadecimal version. Other files belong to the operator.
zk_drop_lists() (
	config=$1
	rm -f -- "$config.dynamic.next"
	for list_file in "$config.dynamic".*; do
		case ${list_file#"$config.dynamic."} in
		*[!0-9a-f]*) ;;
		*) rm -f -- "$list_file" ;;
		esac
	done
)

# CONFIG KEY=VALUE…: sets these keys. An existing file keeps its owner and mode, and a new one gets the owner of its directory.
zk_set_keys() (
	config=$1
	if [ -e "$config" ]; then
		zk_respell "$@" && quorate_set_keys "$@"
	else
		quorate_set_keys "$@" && zk_give_config "$config"
	fi
)

# CONFIG: gives it to the owner of its directory. A file that is closed to other users keeps the group through which the server reads it.
zk_give_config() {
	case $(stat -Lc %a -- "$1") in *0) return 0 ;; esac
	zk_give "${1%/*}" "${1##*/}"
}

# CONFIG KEY=VALUE…: rewrites `KEY = `, `KEY: ` and `KEY ` as `KEY=` for these keys. Java accepts all those forms, but quorate_set_keys
# finds only the last one.
zk_respell() (
	config=$1
	shift
	sed_script=''
	for pair; do
		key=${pair%%=*}
		sed_script="$sed_script;s/^[[:blank:]]*${key}([[:blank:]]*[=:]|[[:blank:]])[[:blank:]]*/$key=/"
	done
	quorate_edit "$config" sed -E "$sed_script"
)

# CONFIG KEY=VALUE…: sets only the keys that zoo.cfg lacks.
zk_defaults() (
	config=$1
	shift
	# Keep only the arguments whose key is not in the file.
	for pair; do
		shift
		if ! grep -qs "^[[:blank:]]*${pair%%=*}[[:blank:]=:]" -- "$config"; then set -- "$@" "$pair"; fi
	done
	if [ $# -gt 0 ]; then
		mkdir -p -- "${config%/*}" && zk_set_keys "$config" "$@"
	fi
)

# SERVICE CONFIG [KEY=VALUE…]: sets keys that need a restart. The mark `restart` is written first, so that the restart stays due after
# a crash.
zk_set() (
	service=$1 config=$2
	shift 2
	quorate_mark "$service" restart || exit
	if [ $# -gt 0 ]; then
		zk_set_keys "$config" "$@"
	fi
)

# CONFIG EDIT…: undoes zk_set. An EDIT is KEY=VALUE to restore a key's previous value, or KEY alone to delete a key that was added.
zk_take_back() (
	config=$1
	shift
	# Each KEY=VALUE stays in the arguments. Each KEY alone becomes a sed command that deletes its line.
	sed_script=''
	for edit; do
		shift
		case $edit in
		*=*) set -- "$@" "$edit" ;;
		*) sed_script="$sed_script;/^$(printf %s "$edit" | sed 's/[.]/[.]/g')=/d" ;;
		esac
	done
	quorate_edit "$config" sed "$sed_script" || exit
	if [ $# -gt 0 ]; then
		zk_set_keys "$config" "$@"
	fi
)
