# Installs another version of etcd's binaries on a node, and restores the previous ones; see steps.ts. etcd itself is replaced
# last: if it has the new version, the other binaries have it, too.

# BINARY: sets etcd_paths, the paths of all programs.
# Reads: quorate_tool (from quorate_find_tool).
etcd_programs() {
	etcd_paths=''
	for etcd_name in etcdctl etcdutl; do
		quorate_find_tool "$etcd_name" && etcd_path=$quorate_tool || etcd_path=${1%/*}/$etcd_name
		etcd_paths="$etcd_paths$etcd_path "
	done
	etcd_paths=$etcd_paths$1
}

# SECONDS PROGRAM: on arm64, upstream's etcd 3.4 exits without this variable, even for --version.
etcd_version() {
	(export ETCD_UNSUPPORTED_ARCH=arm64 && etcd_run "$1" "$2" --version)
}

# PROGRAM VERSION
etcd_is() {
	case $(etcd_version 10 "$1" 2>/dev/null) in *"etcd Version: $2"[!0-9]* | *"etcd Version: $2") ;; *) return 1 ;; esac
}

# PATH BINARY: whether PATH is BINARY, or a link that leads to it, maybe over others. BINARY may itself be a link.
etcd_leads_to() {
	etcd_path=$1
	until [ "${etcd_path%/*}/" -ef "${2%/*}/" ] && [ "${etcd_path##*/}" = "${2##*/}" ]; do
		[ -e "$etcd_path" ] && etcd_link=$(readlink -- "$etcd_path") || return
		case $etcd_link in /*) etcd_path=$etcd_link ;; *) etcd_path=${etcd_path%/*}/$etcd_link ;; esac
	done
}

# UNIT DIR BINARY: fails if the programs must not be replaced under the running etcd. Sets `pids`; `started`, the path by which the
# unit starts etcd; and `keep`: the command that keeps the former programs.
# shellcheck disable=SC2086 # The process ids are words.
etcd_exchangeable() {
	pids=$(quorate_pids etcd "$1" "$2") keep=etcd_keep started=$3
	etcd_alone "$3" $pids || return
	for pid in $pids; do
		exe=$(readlink -- "/proc/$pid/exe") exe=${exe%" (deleted)"}
		started=$(quorate_process_words "$pid" | head -n 1)
		case $started in /*) ;; *) started=$3 ;; esac
		runs=''
		case $exe in
		"$3") ;;
		# If the unit does not start etcd through this link, a binary that replaces the link would never run.
		"$(readlink -f -- "$3")") etcd_leads_to "$started" "$3" || runs=$started ;;
		*) runs=$exe ;;
		esac
		[ -z "$runs" ] || {
			quorate_fail "$1 runs $runs, and options.binary is $3: name the program that $1 runs"
			return
		}
		# If the program on disk was installed later and never ran, do not keep it as the former one.
		! cmp -s -- "/proc/$pid/exe" "$3.quorate-former" || keep=:
	done
}

# UNIT DIR BINARY VERSION: for a BINARY that is etcd VERSION by now. Fails if the next start of the unit would run another version.
etcd_starts() {
	etcd_programs "$3"
	for pid in $(quorate_pids etcd "$1" "$2"); do
		started=$(quorate_process_words "$pid" | head -n 1)
		# The unit may have changed since that start. What a script would start is not known.
		case $(sv_show 10 "$1" ExecStart) in
		*"path=$started ;"*)
			[ "$started" -ef "$3" ] || etcd_is "$started" "$4" || {
				quorate_fail "$1 starts $started, and options.binary is $3: name the program that $1 starts"
				return
			}
			;;
		esac
		# An interrupted run may have left the former binaries beside the running one.
		exe=$(readlink -- "/proc/$pid/exe")
		etcd_keep_along "${exe%/*}" || return
	done
}

# UNIT DIR BINARY VERSION [ARCHIVE]: installs without a restart; a running etcd keeps its binary. Without ARCHIVE, an operator or
# another tool has already installed VERSION.
# Reads: etcd_paths (from etcd_programs); keep (from etcd_exchangeable).
etcd_install() (
	binary=$3 version=$4 archive=${5-} new=${3%/*}/.quorate-etcd
	if etcd_is "$binary" "$version"; then
		rm -f -- "$archive"
		etcd_starts "$1" "$2" "$binary" "$version"
		exit
	fi
	[ -n "$archive" ] || { quorate_fail "$binary is not etcd $version any more: the next run looks again"; exit; }
	etcd_exchangeable "$1" "$2" "$binary" || exit
	command -v tar >/dev/null && command -v gzip >/dev/null || { quorate_fail "there is no tar or no gzip here: install them"; exit; }
	rm -rf -- "$new"
	trap 'rm -rf -- "$new"' EXIT
	work=/proc/self/fd/6/
	quorate_private_dir "$new" && tar -xzf "$archive" -C "$work" --no-same-owner --no-same-permissions && chmod -R a+rX,go-w "$work" ||
		{ quorate_fail "cannot unpack $archive"; exit; }
	program=$(find "$work" -type f -name etcd | head -n 1)
	[ -n "$program" ] || { quorate_fail "there is no etcd in $archive"; exit; }
	chmod 755 "$program"
	program=$new/${program#"$work"}
	etcd_is "$program" "$version" || {
		quorate_fail "the archive of etcd $version does not run here ($(uname -m)), or holds another version: $(etcd_version 10 "$program" 2>&1 | grep -vm 1 ETCD_UNSUPPORTED_ARCH)"
		exit
	}
	etcd_programs "$binary"
	for path in $etcd_paths; do
		name=${path##*/}
		[ "$path" != "$binary" ] || name=etcd
		program=$(find "$work" -type f -name "$name" | head -n 1)
		[ -n "$program" ] && ! cmp -s -- "$program" "$path" || continue
		chmod 755 "$program" && quorate_sync "$program" && "$keep" "$path" && etcd_rename_to "$program" "$path" || exit
	done
	quorate_sync "${binary%/*}"
	rm -f -- "$archive"
)

# UNIT DIR BINARY VERSION FILE HOW [FORMER]: installs by packages or a command, without a restart. HOW and FORMER are what
# quorate_install takes; FORMER installs the former version. FILE has etcd's settings.
# Reads: etcd_paths (from etcd_programs); keep, pids (from etcd_exchangeable); started (from etcd_exchangeable or etcd_starts).
etcd_install_by() (
	unit=$1 binary=$3 version=$4 file=$5 former=${7-}
	quorate_installed "$unit" || exit
	if etcd_is "$binary" "$version"; then etcd_starts "$unit" "$2" "$binary" "$version"; exit; fi
	etcd_exchangeable "$unit" "$2" "$binary" || exit
	etcd_programs "$binary"
	# A command may overwrite the files, or point a link to their folder elsewhere.
	for path in $etcd_paths; do "$keep" "$path" copy || exit; done
	folder=$(readlink -f -- "${binary%/*}/")
	why=$(quorate_install "$unit" "$file" "$6" 2>&1)
	code=$?
	etcd_keep_along "$folder" || exit
	[ "$(quorate_pids etcd "$unit" "$2")" = "$pids" ] || {
		quorate_fail "the installation of etcd $version ended or restarted $unit, which only Quorate may do: correct the package's scripts, or the command"
		exit
	}
	if [ "$code" = 0 ] && etcd_is "$binary" "$version"; then
		why=$(etcd_starts "$unit" "$2" "$binary" "$version" 2>&1) && exit 0
	elif [ "$code" = 0 ]; then
		why="$binary is not etcd $version after its installation: $(etcd_version 10 "$binary" 2>&1 | grep -vm 1 ETCD_UNSUPPORTED_ARCH)"
		! etcd_is "$started" "$version" || why="$unit starts $started, which is etcd $version after its installation, and options.binary is $binary: name $started there"
	fi
	etcd_give_back "$unit" "$binary" ${former:+"$file" "$former"}
	quorate_fail "$why"
)

# BINARY PID…: fails if another service on this node runs BINARY. The next start of that service would upgrade it unwatched.
etcd_alone() {
	etcd_path=$1
	shift
	for etcd_exe in /proc/[0-9]*/exe; do
		[ "$etcd_exe" -ef "$etcd_path" ] || continue
		etcd_pid=${etcd_exe%/exe} etcd_pid=${etcd_pid#/proc/}
		# `etcd --version` is no service.
		case " $* $(quorate_process_words "$etcd_pid" | tr '\n' ' ') " in *" $etcd_pid "* | *" --version "*) continue ;; esac
		quorate_fail "another service runs $etcd_path as well (pid $etcd_pid): give each its own program and options.binary, or install etcd by other means"
		return
	done
}

# BINARY: the member is healthy with its new program.
etcd_works() {
	quorate_create "$1.quorate-works" :
}

# FILE PATH: renames FILE to PATH.
etcd_rename_to() (
	quorate_enter "${2%/*}/" && mv -T -- "$1" "./${2##*/}"
)

# PATH [copy]: saves a binary as PATH.quorate-former before it is replaced. Without `copy`, a hard link is enough.
etcd_keep() (
	name=./${1##*/}
	[ -d "${1%/*}/" ] || exit 0
	quorate_enter "${1%/*}/" && rm -f -- "$name.quorate-former" "$name.quorate-works" || exit
	[ -e "$name" ] || exit 0
	[ $# = 1 ] && ln -PT -- "$name" "$name.quorate-former" 2>/dev/null && exit
	# shellcheck disable=SC2094 # Both uses read it.
	quorate_open "$1" && quorate_create "$name.quorate-former" quorate_fill_like /proc/self/fd/8 </proc/self/fd/8
)

# BINARY: puts the former programs back.
# Reads: etcd_paths (from etcd_programs).
etcd_take_back() {
	etcd_programs "$1"
	for etcd_path in $etcd_paths; do
		[ -e "$etcd_path.quorate-former" ] || continue
		# If both names are hard links to one file, mv leaves both.
		etcd_rename_to "./${etcd_path##*/}.quorate-former" "$etcd_path" && rm -f -- "$etcd_path.quorate-former" || return
	done
	quorate_sync "${1%/*}"
}

# FOLDER: moves the saved binaries from FOLDER to the folder that the links point to now.
# Reads: etcd_paths (from etcd_programs).
etcd_keep_along() {
	for etcd_path in $etcd_paths; do
		etcd_kept=$1/${etcd_path##*/}.quorate-former
		[ ! -e "$etcd_path.quorate-former" ] && [ -e "$etcd_kept" ] || continue
		# A file of another user must not get into a folder of root.
		[ -z "$(quorate_replacers "$etcd_kept")" ] || [ -n "$(quorate_replacers "$etcd_path.quorate-former")" ] || continue
		(quorate_open "$1" && etcd_rename_to "/proc/self/fd/8/${etcd_kept##*/}" "$etcd_path.quorate-former") || return
	done
}

# UNIT BINARY FILE HOW: if a program is reached over a link, only HOW knows what else has to change, and installs the former
# version again. Fails if there is no link, or if BINARY is still another version.
# Reads: etcd_paths (from etcd_programs).
# shellcheck disable=SC2086 # etcd_paths is a list of words.
etcd_relink() {
	etcd_programs "$2"
	[ -e "$2.quorate-former" ] && [ "$(readlink -f -- $etcd_paths | xargs)" != "$(printf '%s\n' $etcd_paths | xargs)" ] || return
	etcd_folder=$(readlink -f -- "${2%/*}/")
	etcd_former_version=$(etcd_version 10 "$2.quorate-former" | grep -m 1 Version)
	quorate_install "$1" "$3" "$4"
	etcd_keep_along "$etcd_folder" && [ "$(etcd_version 10 "$2" 2>/dev/null | grep -m 1 Version)" = "$etcd_former_version" ] || return
	for etcd_path in $etcd_paths; do rm -f -- "$etcd_path.quorate-former"; done
}

# UNIT BINARY [FILE HOW]: puts the former programs back, without a restart. FILE and HOW as below.
etcd_give_back() {
	if [ $# -eq 4 ] && etcd_relink "$@"; then return; fi
	etcd_take_back "$2" || return
	[ $# -eq 2 ] || quorate_install "$1" "$3" "$4"
}

# UNIT BINARY [FILE HOW]: the same for a member that still runs the former binaries.
etcd_give_up() (
	# If the member has restarted since the last check, it runs the new binary, and may need it.
	[ ! -e "$2.quorate-former" ] || etcd_alone "$2" || exit
	etcd_give_back "$@"
)

# UNIT BINARY PROGRAM [FILE HOW]: restores the former binaries and restarts the member. If it starts, PROGRAM is recorded as
# failed. FILE and HOW then install the former version again, so that the package manager knows it.
etcd_put_back() (
	unit=$1 binary=$2 program=$3
	[ -e "$binary.quorate-former" ] || { quorate_fail "there is no former program beside $binary"; exit; }
	shift 3
	if [ $# != 0 ] && etcd_relink "$unit" "$binary" "$@"; then set --; else etcd_take_back "$binary" || exit; fi
	# Wait for the start: only if the former program starts, the other one was at fault.
	unset quorate_waited
	quorate_restart "$unit" || exit
	printf '%s\n' "$program" | quorate_replace "$binary.quorate-failed" 644 || exit
	[ $# = 0 ] || quorate_install "$unit" "$@"
)

# UNIT …: the same while the quorum is lost, unless the member has started by now. A young process gets 15 s: after a reboot, the
# member needs some seconds to elect a leader with the others.
# Reads: quorate_state (from quorate_goes_on).
etcd_put_back_unless_up() {
	while quorate_goes_on "$1"; do
		etcd_pid=$(sv_value "$1" MainPID)
		etcd_age=$(quorate_age "${etcd_pid:-0}" 2>/dev/null) && [ "$etcd_age" -lt 15 ] || break
		sleep 0.5
	done
	case $quorate_state in
	active) ;;
	'') quorate_fail "systemd does not answer whether $1 is up" ;;
	*) etcd_put_back "$@" ;;
	esac
}

# SERVICE BINARY: deletes the former programs, and the leftovers of an interrupted installation.
# Reads: etcd_paths (from etcd_programs).
etcd_clean() {
	etcd_programs "$2"
	for etcd_path in $etcd_paths; do rm -f -- "$etcd_path".quorate-* || return; done
	rm -rf -- "${2%/*}/.quorate-etcd" "/var/lib/quorate/$1"/etcd-[0-9]*
}

# NODE DIR MEMBER…: refuses if etcd 3.6 cannot use the data. It checks a copy, because the check may rename a file in use.
# Reads: etcd_wal (from etcd_find_log); quorate_become (from quorate_user_for); quorate_tool (from quorate_find_tool).
# shellcheck disable=SC2086 # quorate_become is a command, or empty.
etcd_check_data() (
	node=$1 dir=$2 copy=${2%/*}/.quorate-v2
	shift 2
	# The database marks a removed member with its id and the word `removed`. Unused pages may still contain such marks.
	for id; do
		! LC_ALL=C grep -aqF -- "${id}removed" "$dir/member/snap/db" || {
			quorate_refuse "etcd 3.6 on $node would take the member $id for removed, and end it: its database has a mark that 3.5 does not look at" \
				"upgrade to no later version than 3.5; a new cluster from a snapshot (\`quorate restore\`) has no such marks"
			exit
		}
	done
	# Only the etcdutl of 3.5 has this check. After an interrupted installation it is the former program. If there is none, go
	# on: at worst, one member does not start with 3.6.
	quorate_find_tool etcdutl && tool=$quorate_tool || tool=/nonexistent
	[ ! -x "$tool.quorate-former" ] || tool=$tool.quorate-former
	case $(etcd_run 60 "$tool" check v2store --help 2>&1) in
	*--data-dir*) ;;
	*) echo "whether $node has keys of the v2 API is not known: its etcdutl cannot tell"; exit 0 ;;
	esac
	rm -rf -- "$copy"
	etcd_find_log "$dir"
	needs=$(du -cm -- "$etcd_wal"/*.wal "$dir"/member/snap/*.snap 2>/dev/null | tail -n 1) && needs=${needs%%[!0-9]*}
	free=$(stat -f -c '%a %S' -- "${copy%/*}/") && free=$((${free% *} * ${free#* } / 1048576)) || exit
	[ "$free" -ge $((needs + 200)) ] || {
		quorate_refuse "$node has $free MB free in ${copy%/*}/, and a copy of etcd's log, on which etcd 3.6 is checked, takes $needs MB" \
			"free some space on $node, so that 200 MB are left beside the copy; the next run continues"
		exit
	}
	trap 'rm -rf -- "$copy"' EXIT
	work=/proc/self/fd/6/data
	quorate_private_dir "$copy" && mkdir -p -- "$work/member/snap" "$work/member/wal" || exit
	for file in "$etcd_wal"/*.wal "$dir"/member/snap/*.snap; do
		[ ! -e "$file" ] || quorate_copy "$file" "$work/member/${file##*.}/${file##*/}" || exit
	done
	quorate_user_for "$tool"
	quorate_give "$work" || exit
	output=$(cd -P -- "$work" && timeout 300 $quorate_become "$tool" check v2store --data-dir /proc/self/cwd 2>&1) && exit 0
	quorate_refuse "etcd 3.6 would not start on $node: $(printf '%s\n' "$output" | tail -n 1)" \
		"see https://etcd.io/docs/v3.6/upgrades/upgrade_3_6/ on how to take the keys of the v2 API out"
)
