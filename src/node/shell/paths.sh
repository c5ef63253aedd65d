# Finds paths of a service that stay valid when it is upgraded. They change nothing.

# PID: prints the path by which the process was started. /proc/PID/exe has all links resolved, and so names one version.
# Reads: quorate_proc (from the caller).
quorate_started_as() (
	name=$(quorate_process_words "$1" | head -n 1) exe=$(readlink -- "${quorate_proc:-/proc}/$1/exe") || exit
	case $name in
	/*) path=$name ;;
	*/*) path='' ;;
	*) path=$(PATH=$(quorate_process_variable "$1" PATH) && command -v -- "$name") ;;
	esac
	# A wrapper may have given the process another name. A file that was replaced since the start is the same program.
	exe=${exe%" (deleted)"} real=$(readlink -e -- "$path") || real=''
	case $path in /*) [ "${real##*/}" = "${exe##*/}" ] || [ "${path##*/}" = "${exe##*/}" ] || real='' ;; *) real='' ;; esac
	if [ -n "$real" ]; then realpath -ms -- "$path"; else printf '%s\n' "$exe"; fi
)

# PATH: prints a path to the same place. A name with a version in it gives way to a link beside it that has none.
# For example, /opt/kafka-3.9/bin becomes /opt/kafka/bin if /opt/kafka is a link to /opt/kafka-3.9.
quorate_unversioned() (
	rest=$(realpath -ms -- "$1")/ path=''
	rest=${rest#/}
	while [ -n "$rest" ]; do
		name=${rest%%/*} rest=${rest#*/}
		case $name in *[0-9].[0-9]*)
			for link in "$path"/*; do
				case ${link##*/} in *[0-9].[0-9]*) continue ;; esac
				[ -L "$link" ] && [ "$link" -ef "$path/$name" ] && name=${link##*/} && break
			done
			;;
		esac
		path=$path/$name
	done
	printf '%s\n' "$path"
)
