# Runs etcdctl and etcdutl. They may belong to etcd's user, as after a release archive was unpacked in /opt, and then do not run as root.
# shellcheck disable=SC2016,SC2086 # quorate_become is a list of words.

# ARGUMENT…: takes the place of the binary in every command. It runs in the network of the process etcd_network, if that is set.
# Reads: etcd_by_flags (from plugins/etcd/tasks/client.ts); etcd_network (from etcd_replay or etcd_verify).
# Reads: quorate_tool (from quorate_find_tool).
etcdctl() (
	quorate_become=''
	! quorate_find_tool etcdctl || quorate_user_for "$quorate_tool"
	tool=$quorate_tool saved='' before=''
	# Older shells do not export the assignments in front of a function.
	export ETCDCTL_API ETCDCTL_ENDPOINTS ETCDCTL_WRITE_OUT ETCDCTL_INSECURE_SKIP_TLS_VERIFY ETCDCTL_INSECURE_TRANSPORT
	[ -z "${etcd_by_flags-}" ] || unset ETCDCTL_COMMAND_TIMEOUT ETCDCTL_WRITE_OUT
	# A login hashes the password. On a busy member that takes longer than the 2 s that etcdctl allows.
	case "${ETCDCTL_USER:+login} $*" in
	*' --dial-timeout'*) ;;
	login*) export ETCDCTL_DIAL_TIMEOUT="${ETCDCTL_DIAL_TIMEOUT:-10s}" ;;
	esac
	[ -z "$quorate_become" ] || for word; do
		shift
		case $before/$word in
		*/--cacert=*) export ETCDCTL_CACERT="${word#*=}" ;;
		*/--cert=*) export ETCDCTL_CERT="${word#*=}" ;;
		*/--key=*) export ETCDCTL_KEY="${word#*=}" ;;
		*' snapshot save'/[!-]*) saved=$word && set -- "$@" snapshot ;;
		*) set -- "$@" "$word" ;;
		esac
		before="$before $word"
	done
	quorate_lend_variables ETCDCTL_CACERT ETCDCTL_CERT ETCDCTL_KEY || exit
	set -- ${etcd_network:+nsenter -n -t "$etcd_network" --} $quorate_become "$tool" "$@"
	[ -n "$saved" ] || exec "$@"
	rm -rf --one-file-system -- "$saved.work" && quorate_private_dir "$saved.work" || exit
	trap 'rm -rf --one-file-system -- "$saved.work"' EXIT
	etcd_in_folder /proc/self/fd/6/saved "$@" && mv -fT /proc/self/fd/6/saved/snapshot -- "$saved"
)

# DIR COMMAND…: runs COMMAND in DIR, a new directory in one of root's. The chosen user owns DIR meanwhile.
etcd_in_folder() {
	etcd_folder=$1
	shift
	mkdir -m 700 -- "$etcd_folder" && quorate_give "$etcd_folder" && (cd -P -- "$etcd_folder" && exec "$@") && quorate_reclaim "$etcd_folder"
}

# SECONDS PROGRAM ARGUMENT…: runs a binary of etcd that needs no file.
etcd_run() (
	quorate_credentials=''
	quorate_exec_tool "$@"
)

# Sets etcd_tool to the path of a tool that restores snapshots. etcdctl cannot do that any more since 3.6.
# Reads: quorate_tool (from quorate_find_tool).
etcd_restorer() {
	unset ETCDCTL_API
	for etcd_tool in etcdutl etcdctl; do
		quorate_find_tool "$etcd_tool" && etcd_tool=$quorate_tool || continue
		case $(etcd_restore_flags) in *--data-dir*) return 0 ;; esac
	done
	quorate_fail "there is no etcdutl here, and this etcdctl cannot restore a snapshot: install the etcdutl of this etcd"
}

# Prints the help text of that tool.
# Reads: etcd_tool (from etcd_restorer).
etcd_restore_flags() {
	etcd_run 60 "$etcd_tool" snapshot restore --help 2>&1
}

# FILE DIR FLAG…: restores a snapshot into DIR/data. FILE and the new DIR are in directories of root.
# Reads: etcd_tool (from etcd_restorer); quorate_become (from quorate_user_for).
etcd_restore() (
	file=$1 to=$2
	shift 2
	quorate_user_for "$etcd_tool"
	quorate_give "$file" && exec 7<"$file" || exit
	etcd_in_folder "$to" $quorate_become "$etcd_tool" snapshot restore /proc/self/fd/7 --data-dir /proc/self/cwd/data "$@"
)

# SECONDS FILE: reads all pages of a database. 125: the test could not begin.
# Reads: etcd_tool (from etcd_restorer); quorate_become (from quorate_user_for); quorate_lent (from quorate_lend_text).
etcd_test_database() (
	quorate_user_for "$etcd_tool"
	quorate_open "$2" || exit 125
	file=/proc/self/fd/8
	$quorate_become sh -c 'test -r "$1"' sh "$file" || {
		# shellcheck disable=SC3045 # A check limits the size of files.
		ulimit -S -f "$(ulimit -H -f)"
		quorate_lend_text 7 /var/tmp <&8 && file=$quorate_lent || exit 125
	}
	quorate_exec_timeout -k 1 "$1" $quorate_become "$etcd_tool" snapshot status "$file"
)

# Prints `:` and the folder of the tools for the end of the PATH, if only root can change that folder and the targets of its links.
# Another user could add a program of any name, which root would run.
# Reads: quorate_tools (from plugins/etcd/tools_dir.ts).
etcd_trusted_tools() (
	case $quorate_tools in *:*) exit 0 ;; esac
	[ -d "$quorate_tools" ] || exit 0
	set +f -- "$quorate_tools"
	for tool in "$quorate_tools"/*; do [ ! -L "$tool" ] || set -- "$@" "$tool"; done
	others=$(quorate_replacers "$@") && [ -z "$others" ] || exit 0
	printf :%s "$quorate_tools"
)
