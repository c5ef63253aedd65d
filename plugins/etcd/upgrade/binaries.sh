# Finds, identifies and saves etcd's binaries, for an upgrade. BINARY is the path of etcd itself (options.binary).
#
# Before a binary PATH is replaced, it is saved as PATH.quorate-former. BINARY.quorate-works says that the member has been healthy
# with the new binary, and BINARY.quorate-failed names a version that did not start.

# BINARY: sets etcd_paths to the paths of etcdctl, etcdutl and etcd. etcd is last, and so is replaced last: if it has the new
# version, the other two have it as well.
# Reads: quorate_tool (from quorate_find_tool).
etcd_programs() {
	etcd_paths=''
	for etcd_tool_name in etcdctl etcdutl; do
		if quorate_find_tool "$etcd_tool_name"; then
			etcd_paths="$etcd_paths$quorate_tool "
		else
			etcd_paths="$etcd_paths${1%/*}/$etcd_tool_name "
		fi
	done
	etcd_paths=$etcd_paths$1
}

# SECONDS PROGRAM: prints the version of an etcd. On arm64, upstream's etcd 3.4 exits without this variable, even for --version.
etcd_version() {
	(export ETCD_UNSUPPORTED_ARCH=arm64 && etcd_run "$1" "$2" --version)
}

# PROGRAM VERSION: succeeds if PROGRAM is that version of etcd.
etcd_is() (
	program=$1 version=$2
	case $(etcd_version 10 "$program" 2>/dev/null) in
	*"etcd Version: $version"[!0-9]* | *"etcd Version: $version") exit 0 ;;
	*) exit 1 ;;
	esac
)

# PATH BINARY: succeeds if PATH is BINARY, or a chain of links that passes through it. BINARY may itself be a link.
etcd_leads_to() (
	path=$1 binary=$2
	until [ "${path%/*}/" -ef "${binary%/*}/" ] && [ "${path##*/}" = "${binary##*/}" ]; do
		[ -e "$path" ] || exit
		target=$(readlink -- "$path") || exit
		case $target in
		/*) path=$target ;;
		*) path=${path%/*}/$target ;;
		esac
	done
)

# BINARY [OWN_PID…]: fails if another service on this node runs BINARY. Its next start would upgrade it, and nobody would watch that.
etcd_alone() (
	binary=$1
	shift
	for exe in /proc/[0-9]*/exe; do
		[ "$exe" -ef "$binary" ] || continue
		pid=${exe%/exe}
		pid=${pid#/proc/}
		# Skip the member's own processes, and an `etcd --version`.
		case " $* $(quorate_process_words "$pid" | tr '\n' ' ') " in *" $pid "* | *" --version "*) continue ;; esac
		quorate_fail "another service runs $binary as well (pid $pid): give each its own program and options.binary, or install etcd by other means"
		exit
	done
)

# BINARY: records that the member is healthy with its new binary.
etcd_works() {
	quorate_create "$1.quorate-works" :
}

# FILE PATH: renames FILE to PATH. A relative FILE is in the directory of PATH.
etcd_rename_to() (
	file=$1 path=$2
	quorate_enter "${path%/*}/" && mv -T -- "$file" "./${path##*/}"
)

# PATH [copy]: saves a binary as PATH.quorate-former. A hard link is enough, unless `copy` says that the file may be overwritten.
etcd_keep() (
	path=$1 needs_copy=${2-}
	name=./${path##*/}
	[ -d "${path%/*}/" ] || exit 0
	quorate_enter "${path%/*}/" || exit
	rm -f -- "$name.quorate-former" "$name.quorate-works" || exit
	[ -e "$name" ] || exit 0
	if [ -z "$needs_copy" ] && ln -PT -- "$name" "$name.quorate-former" 2>/dev/null; then exit 0; fi
	# This opens the binary as descriptor 8, from which the copy takes both its content and its owner and mode.
	quorate_open "$path" || exit
	# shellcheck disable=SC2094 # Both uses read it.
	quorate_create "$name.quorate-former" quorate_fill_like /proc/self/fd/8 </proc/self/fd/8
)

# OLD_FOLDER PATHS: an installation may point a link, such as /opt/etcd, to a new directory. The saved binaries are then still in
# OLD_FOLDER. This moves them beside the binaries at PATHS, which is a list with spaces.
etcd_keep_along() (
	old_folder=$1 paths=$2
	for path in $paths; do
		saved=$old_folder/${path##*/}.quorate-former
		if [ -e "$path.quorate-former" ] || [ ! -e "$saved" ]; then continue; fi
		# A file that another user can replace must not get into a directory that only root can write to.
		if [ -n "$(quorate_replacers "$saved")" ] && [ -z "$(quorate_replacers "$path.quorate-former")" ]; then continue; fi
		(quorate_open "$old_folder" && etcd_rename_to "/proc/self/fd/8/${saved##*/}" "$path.quorate-former") || exit
	done
)

# SERVICE BINARY: deletes the saved binaries, and what an interrupted installation has left.
# Reads: etcd_paths (from etcd_programs).
etcd_clean() (
	service=$1 binary=$2
	etcd_programs "$binary"
	for path in $etcd_paths; do
		rm -f -- "$path".quorate-* || exit
	done
	rm -rf -- "${binary%/*}/.quorate-etcd" "/var/lib/quorate/$service"/etcd-[0-9]*
)
