# Rewrites the class path of a running server so that it stays valid after an upgrade.

# PID: prints the class path of this process without version numbers, where that is possible.
#
# ZooKeeper's start script, zkServer.sh, lists each jar by its full name, such as lib/zookeeper-3.9.6.jar. If all jars of a folder
# are listed, they are replaced by FOLDER/*. Otherwise a jar is replaced by a link to it without a version, if there is one.
# Reads: quorate_proc (from zk_probe_stopped).
zk_lasting_class_path() (
	places=$(quorate_class_path "$1")
	root='' cwd=$(readlink -- "${quorate_proc:-/proc}/$1/cwd") lasting=: folder=''
	# For a process in a container, `root` is where the host sees the container's files.
	[ "${quorate_proc:-/proc}/$1/root" -ef / ] || root=${quorate_proc:-/proc}/$1/root
	IFS=:
	set -f
	# First pass: collect the entries in `lasting`, as absolute paths between colons, without duplicates.
	for place in $places; do
		set +f
		[ -n "$place" ] || continue
		case ${place##*/} in
		*[0-9].[0-9]*.jar)
			[ "${place%/*}" = "$folder" ] || { folder=${place%/*} && is_whole=$(zk_lists_all_jars "$folder"); }
			[ -z "$is_whole" ] || place="$folder/*"
			;;
		esac
		case $place in /*) ;; *) place=$cwd/$place ;; esac
		# The start script also lists the folders of a source build. Drop such paths, and versioned ones, if they do not exist.
		case $place in */../* | *[0-9].[0-9]*) [ -n "$root" ] || [ -e "${place%\*}" ] || continue ;; esac
		case $lasting in *":$place:"*) ;; *) lasting=$lasting$place: ;; esac
	done
	set -f
	# Second pass: drop the jars that a FOLDER/* covers, and print the other entries without their versions.
	for place in ${lasting#:}; do
		set +f
		case $place in *.jar) case $lasting in *":${place%/*}/*:"*) continue ;; esac ;; esac
		[ -n "$root" ] || place=$(zk_unversioned "$place")
		printf '%s\n' "$place"
	done | paste -s -d : -
)

# FOLDER: prints `all` if the class path of zk_lasting_class_path lists every jar there, or another version of a jar that was
# replaced since the start.
# Reads: cwd, places, root (from zk_lasting_class_path).
zk_lists_all_jars() {
	case $1 in /*) zk_real=$root$1 ;; *) zk_real=$root$cwd/$1 ;; esac
	for zk_one in "$zk_real"/*.jar; do
		zk_name=${zk_one##*/}
		case :$places: in *":$1/$zk_name:"* | *":$1/${zk_name%%-[0-9]*}-"[0-9]*) ;; *) return ;; esac
	done
	echo all
}

# PATH: as quorate_unversioned. A path with `..` after a link leads elsewhere once it is shortened, and then stays as it is.
zk_unversioned() {
	zk_short=$(quorate_unversioned "${1%/\*}")
	if [ ! "$zk_short" -ef "${1%/\*}" ]; then printf '%s\n' "$1"; else printf '%s\n' "$zk_short${1#"${1%/\*}"}"; fi
}
