# Functions that the node check and the steps of a playbook call on a node; sent along where they are called, so that
# nothing has to be installed. Each may be called twice. One that cannot do its work says why in one line on standard
# error and returns something else than 0. shell.ts says what each of them is for.

quorate_fail() {
	printf '%s\n' "$*" >&2
	return 1
}

# SECONDS COMMAND…: up to 0.8, uutils' timeout sees only every 0.1 s whether the command has ended. Ubuntu, which has it, keeps
# GNU's beside it.
timeout() {
	if command -v gnutimeout >/dev/null; then gnutimeout "$@"; else command timeout "$@"; fi
}

# SECONDS COMMAND…: the same in place of this shell.
quorate_exec_timeout() {
	if command -v gnutimeout >/dev/null; then exec gnutimeout "$@"; else exec timeout "$@"; fi
}

# Files and folders onto the disk, and nothing else. With uutils `sync FILE` writes all disks, and `sync -d FILE` that file; for a
# folder -d would be too little (ext4 leaves its entries in the journal), so its file system is written. uutils' is a link to the
# one program that is all of them. A `sync` without arguments is for coreutils older than 8.24.
quorate_sync() {
	[ -n "${quorate_syncs-}" ] || if command -v gnusync >/dev/null; then
		quorate_syncs=gnusync
	elif [ -L "$(command -v sync)" ]; then
		quorate_syncs="a link to $(sync --version 2>/dev/null)"
	else
		quorate_syncs=sync
	fi
	case $quorate_syncs in
	gnusync) gnusync -- "$@" ;;
	*uutils*)
		for quorate_file; do
			if [ -d "$quorate_file" ]; then sync -f -- "$quorate_file"; else sync -d -- "$quorate_file"; fi || return
		done
		;;
	*) sync -- "$@" 2>/dev/null || sync ;;
	esac
}

# PATH MODE [TEXT]: TEXT, or standard input, becomes PATH, whole or not at all.
quorate_replace() (
	new=$1.quorate-new
	umask 077
	why=$({
		if [ $# -gt 2 ]; then printf '%s\n' "$3"; else cat; fi >"$new" && chmod -- "$2" "$new" &&
			quorate_sync "$new" && mv -f -- "$new" "$1" && quorate_sync "${1%/*}/"
	} 2>&1) && exit 0
	rm -f -- "$new"
	quorate_fail "cannot write $1: ${why##*: }"
)

# PATH MODE [CHANGED]: without CHANGED it is seen whether anything differs.
quorate_write() (
	umask 077
	path=$1
	[ ! -L "$path" ] || path=$(readlink -m -- "$1") || exit 1
	[ -e "$path" ] || { quorate_replace "$path" "$2"; exit; }
	new=$path.quorate-new former=$path.quorate-$(date -u +%Y%m%dT%H%M%SZ)
	# With the owner and the mode of the former one.
	why=$({ cp -p -- "$path" "$new" && cat >"$new"; } 2>&1) || { rm -f -- "$new"; quorate_fail "cannot write $path: ${why##*: }"; exit; }
	if [ -z "${3-}" ] && [ "$(sha256sum <"$new")" = "$(sha256sum <"$path")" ]; then rm -f -- "$new"; exit 0; fi
	why=$({
		quorate_sync "$new" && { ln -- "$path" "$former" 2>/dev/null || [ -e "$former" ] || cp -p -- "$path" "$former"; } &&
			mv -f -- "$new" "$path" && quorate_sync "${path%/*}/"
	} 2>&1) && exit 0
	rm -f -- "$new"
	quorate_fail "cannot write $path: ${why##*: }"
)

# FILE KEY=VALUE…
quorate_set_keys() (
	file=$1 nl='
' done=' ' out='' changed='' goes_on='' unended=''
	shift
	if [ -e "$file" ]; then
		exec <"$file" || exit
		sed -n '/\x00/q 1' -- "$file" || { quorate_fail "$file holds NUL bytes"; exit; }
		while :; do
			IFS= read -r line || { [ -n "$line" ] || break; unended=yes; }
			key='' bare=${line#"${line%%[! 	]*}"}
			# A line that the one before continues belongs to that one's value.
			[ -n "$goes_on" ] || for pair; do
				case $bare in "${pair%%=*}="*) key=${pair%%=*} want=${pair#*=} ;; esac
			done
			case $line in *\\) goes_on=yes ;; *) goes_on='' ;; esac
			if [ -n "$key" ]; then
				[ -z "$goes_on" ] || { quorate_fail "$file: the value of $key goes on in the next line"; exit; }
				done="$done$key "
				if ! quorate_is_value "${bare#*=}" "$want"; then
					quorate_value "$want" || exit
					line=$key=$quorate_written changed=yes
				fi
			fi
			[ -n "$unended" ] && out=$out$line || out=$out$line$nl
		done
	fi
	for pair; do
		case $done in *" ${pair%%=*} "*) continue ;; esac
		quorate_value "${pair#*=}" || exit
		[ -z "$unended" ] || out=$out$nl unended=''
		out=$out${pair%%=*}=$quorate_written$nl done="$done${pair%%=*} " changed=yes
	done
	[ -z "$changed" ] || printf '%s' "$out" | quorate_write "$file" 644 "$changed"
)

# WRITTEN WANTED: systemd reads what is written in an environment file as this value.
quorate_is_value() {
	quorate_now=${1#"${1%%[! 	]*}"} quorate_now=${quorate_now%"${quorate_now##*[! 	]}"}
	case $quorate_now in
	*\\*) return 1 ;;
	\"*\" | \'*\') quorate_now=${quorate_now#?} quorate_now=${quorate_now%?} ;;
	esac
	case $quorate_now in *[\"\']*) return 1 ;; esac
	[ "$quorate_now" = "$2" ]
}

# VALUE: sets quorate_written, the same as it is written in an environment file.
quorate_value() {
	quorate_written=$1
	case $1 in
	*'
'*) quorate_fail "a value must not hold a line break" ;;
	*[!A-Za-z0-9_./:=,@%+*-]*) quorate_written=\"$(printf '%s\n' "$1" | sed 's/["\\$`]/\\&/g')\" ;;
	esac
}

# SERVICE KEY LINE…
quorate_mark() (
	umask 022
	dir=/var/lib/quorate/$1 key=$2 text=quorate=1
	shift 2
	# Where a mark is the folder has been synced.
	[ -e "$dir/$key" ] || { mkdir -p -- "$dir" && quorate_sync "${dir%/*/*}" "${dir%/*}"; } || { quorate_fail "cannot make $dir"; exit; }
	for line; do
		text="$text
$line"
	done
	quorate_replace "$dir/$key" 644 "$text"
)

# SERVICE KEY DIR LINE…
quorate_mark_place() {
	quorate_place "$3" || return
	quorate_as=$1 quorate_key=$2
	shift 3
	quorate_mark "$quorate_as" "$quorate_key" "$quorate_lines" "$@"
}

# SERVICE KEY…
quorate_unmark() (
	cd "/var/lib/quorate/$1" 2>/dev/null || exit 0
	shift
	rm -f -- "$@" && quorate_sync .
)

# SERVICE CLUSTER UNIT PROCESS DIR: the latch goes last, so that what was broken off can be done again.
quorate_forget() (
	[ -e "/var/lib/quorate/$1/latch" ] || exit 0
	grep -qxF "clusterId=$2" "/var/lib/quorate/$1/latch" || { quorate_fail "the latch is not of cluster $2"; exit; }
	quorate_stopped "$3" "$4" "$5" || exit
	quorate_unmark "$1" started intent && quorate_unmark "$1" latch
)

# DIR: sets quorate_path (links resolved) and quorate_near (the nearest that exists).
quorate_near() {
	# Mostly it is there, and then this takes no process.
	quorate_here=$PWD
	if cd -P -- "$1" 2>/dev/null; then
		quorate_path=$PWD quorate_near=$PWD
		cd -- "$quorate_here" 2>/dev/null || cd /
		return
	fi
	quorate_path=$(readlink -m -- "$1") || return
	quorate_near=$quorate_path
	until [ -e "$quorate_near" ]; do
		quorate_near=${quorate_near%/*}
		quorate_near=${quorate_near:-/}
	done
}

# DIR: sets quorate_lines, the lines of a mark that say where DIR is, and the log if it has its own directory.
quorate_place() {
	quorate_place_of "$1" || return
	[ -n "${quorate_log_dir-}" ] || return 0
	quorate_place=$quorate_lines
	quorate_place_of "$quorate_log_dir" || return
	quorate_lines="$quorate_place
$(printf '%s\n' "$quorate_lines" | sed 's/^/log./')"
}

# DIR: the same for one directory. If a disk is mounted while this runs, the lines fit no real place: the mark proves nothing.
quorate_place_of() {
	quorate_near "$1" && quorate_lines=$(stat -f -c %i -- "$quorate_near") || return
	quorate_mounted "$quorate_near"
	quorate_mount
	quorate_uuid "$quorate_source"
	quorate_lines="mount=${quorate_mount:-?}
${quorate_uuid:+fsUuid=$quorate_uuid
}dataPath=$quorate_path
fsId=$quorate_lines"
}

# PATH, which exists: sets quorate_mounted, the number of the mount that it lies on. Without a process, as all looks need it.
quorate_mounted() {
	quorate_mounted=''
	{
		while read -r quorate_key quorate_value; do
			[ "$quorate_key" != mnt_id: ] || { quorate_mounted=$quorate_value; return; }
		done </proc/self/fdinfo/9
	} 2>/dev/null 9<"$1"
	return 1
}

# Sets quorate_mount, `ROOT POINT` of the mount quorate_mounted, and quorate_source, its device.
quorate_mount() {
	quorate_mount='' quorate_source=''
	while read -r quorate_key _ _ quorate_root quorate_point quorate_value; do
		[ "$quorate_key" = "$quorate_mounted" ] || continue
		quorate_mount="$quorate_root $quorate_point"
		quorate_value=${quorate_value#* - } quorate_value=${quorate_value#* }
		quorate_source=${quorate_value%% *}
		return
	done </proc/self/mountinfo
	return 1
}

# DEVICE: sets quorate_uuid, that of its file system, or nothing. Many nodes have no udev, and containers see no device.
quorate_uuid() {
	quorate_uuid=''
	case $1 in /*) ;; *) return 0 ;; esac
	for quorate_link in /dev/disk/by-uuid/*; do
		[ "$quorate_link" -ef "$1" ] && quorate_uuid=${quorate_link##*/} && return
	done
	quorate_uuid=$(timeout 2 blkid -p -s UUID -o value -- "$1" 2>/dev/null) || return 0
}

# COMM: live processes of this name: PID, where it runs (host, user, container), its unit or "-".
quorate_processes() (
	for p in /proc/[0-9]*; do
		read -r name <"$p/comm" && [ "$name" = "$1" ] && read -r stat <"$p/stat" || continue
		case ${stat##*) } in Z* | X*) continue ;; esac
		where=host unit=
		[ "$p/root" -ef / ] || where=container
		while read -r line; do
			path=${line#*:*:}
			case $path/ in
			*/kubepods* | */docker/* | */docker-* | *libpod-* | *cri-containerd* | *crio-* | */lxc*) where=container ;;
			*/user@*) where=user ;;
			esac
			case $path in *.service*) unit=$(printf '%s\n' "$path" | tr / '\n' | sed -n '/\.service$/h;${g;p}') ;; esac
		done <"$p/cgroup"
		printf '%s %s %s\n' "${p#/proc/}" "$where" "${unit:--}"
	done 2>/dev/null
)

# PID: prints for how many seconds a process has run. The kernel counts in hundredths of a second on every machine.
quorate_age() {
	read -r stat <"/proc/$1/stat" && read -r up _ </proc/uptime || return
	set -- ${stat##*) }
	shift 19
	echo $((${up%%.*} - $1 / 100))
}

# PORT…
quorate_listening() {
	quorate_ports=$(for quorate_port; do printf '|%04X' "$quorate_port"; done)
	quorate_listens_at self '[0-9A-F]+' "${quorate_ports#|}"
}

# PID ADDRESS PORT: of IPv6, or without an ADDRESS, only the port counts.
quorate_listens() {
	quorate_hex=[0-9A-F]+
	case $2 in
	*:*) ;;
	*.*.*.*)
		quorate_rest=${2#*.} quorate_last=${2#*.*.}
		quorate_hex=$(printf '(0{8}|%02X%02X%02X%02X|0{32})' "${2##*.}" "${quorate_last%.*}" "${quorate_rest%%.*}" "${2%%.*}")
		;;
	esac
	quorate_listens_at "$1" "$quorate_hex" "$(printf %04X "$3")"
}

# PID ADDRESSES PORTS: expressions, as the kernel writes them.
quorate_listens_at() {
	grep -qsE "^ *[0-9]+: ($2):($3) [0-9A-F]+:0000 0A " "/proc/$1/net/tcp" "/proc/$1/net/tcp6"
}

# PROCESS UNIT DIR [CGROUP]: a process is the service's if its unit runs it, or if it works on the data directory: one
# started by hand, or in a container. Containers have units and paths of the same names, which are not ours.
quorate_pids() (
	nl='
' unsure=''
	for p in /proc/[0-9]*; do
		read -r name <"$p/comm" && [ "$name" = "$1" ] && read -r stat <"$p/stat" || continue
		case ${stat##*) } in Z* | X*) continue ;; esac
		[ $# -gt 3 ] || set -- "$1" "$2" "$3" "$(timeout 10 systemctl show -p ControlGroup --value -- "$2")"
		own=''
		while read -r line; do
			case ${line#*:*:}/ in "${4:-none}"/*) own=yes ;; esac
		done <"$p/cgroup"
		[ -n "$own" ] || {
			says=$nl$(tr '\000' '\n' <"$p/cmdline"; tr '\000' '\n' <"$p/environ"; readlink -- "$p/cwd" "$p"/fd/*)$nl
			for dir in "$3" ${quorate_log_dir:+"$quorate_log_dir"}; do
				real=$(readlink -m -- "$dir")
				case $says in
				*["= $nl"]"$dir"["/$nl"]* | *["= $nl"]"$real"["/$nl"]*)
					[ "$p/root" -ef / ] || [ "$p/root$real" -ef "$real" ] && own=yes
					;;
				"$nl$nl") [ ! -e "$p" ] || unsure=yes ;;
				esac
				[ "$p/root" -ef / ] || for bound in $(cut -d ' ' -f 4 "$p/mountinfo"); do
					case $bound in /) continue ;; esac
					case $real/ in "$bound"/*) own=yes ;; esac
				done
			done
		}
		[ -z "$own" ] || printf '%s\n' "${p#/proc/}"
	done 2>/dev/null
	[ -z "$unsure" ] || exit 3
)

# UNIT PROCESS DIR: nothing of the service runs.
quorate_stopped() {
	case $(timeout 10 systemctl is-active -- "$1" 2>/dev/null) in
	inactive | failed | unknown) ;;
	*) quorate_fail "$1 is not stopped"; return ;;
	esac
	quorate_left=$(quorate_pids "$2" "$1" "$3") || { quorate_fail "cannot tell whether a process of $1 is left"; return; }
	[ -z "$quorate_left" ] || quorate_fail "process" $quorate_left "of $1 is left"
}

# DIR WHOSE IDFN UNIT PROCESS [unreadable]: with the last word, an operator has asked for it although the data cannot be read.
quorate_set_aside() (
	dir=$(readlink -m -- "$1") || exit 1
	log=''
	[ -z "${quorate_log_dir-}" ] || { log=$(readlink -m -- "$quorate_log_dir") && quorate_put_empty "$log"; } || exit 1
	ids=$("$3" "$dir")
	case $? in
	0) ;;
	1)
		quorate_put_empty "$dir"
		exit
		;;
	# The data is too damaged to say whose it is, so it is named after the latch.
	3) ids="$(quorate_latched_cluster "$dir" "$2") $2" ;;
	2) [ "${6-}" = unreadable ] && ids="$(quorate_latched_cluster "$dir" "$2") $2" || exit 1 ;;
	*) exit 1 ;;
	esac
	id=${ids#* } id=${id%% *}
	[ -n "$id" ] || { quorate_fail "$3 does not say whose data $dir holds"; exit; }
	case "$2 $ids" in
	"$id $ids" | "pristine "*" pristine"*) ;;
	*) quorate_fail "$dir holds the data of member $id, not of $2"; exit ;;
	esac
	quorate_stopped "$4" "$5" "$dir" || exit
	# Member ids that are names may have what parts the name of a directory.
	whose=${ids%% *}-$(printf %s "$id" | tr -dc '[:alnum:]')
	aside=quorate-$(date -u +%Y%m%dT%H%M%SZ)-$whose
	if [ -n "$log" ]; then
		# Data and log get the same name, also if a crash came between the two renames.
		if quorate_is_bare "$log"; then
			for entry in "$log".quorate-*-"$whose" "$log"/.quorate-*-"$whose"; do
				name=quorate-${entry##*.quorate-}
				[ ! -d "$entry" ] || [ -d "$dir.$name" ] || [ -d "$dir/.$name" ] || aside=$name
			done
		else
			quorate_rename_aside "$log" "$aside" || exit
		fi
		! quorate_is_bare "$dir" || exit 0
	fi
	quorate_rename_aside "$dir" "$aside"
)

# DIR MEMBER: prints the cluster of the latch that names this directory and this member, or "unknown".
quorate_latched_cluster() {
	for quorate_latch_file in /var/lib/quorate/*/latch; do
		grep -qsxF -- "dataPath=$1" "$quorate_latch_file" && grep -qsxF -- "memberId=$2" "$quorate_latch_file" &&
			sed -n 's/^clusterId=//p' -- "$quorate_latch_file" && return
	done
	echo unknown
}

# DIR: a crash may have come between the two renames.
quorate_put_empty() {
	[ -e "$1" ] || [ ! -d "$1.quorate-new" ] || mv -T -- "$1.quorate-new" "$1"
}

# DIR: true if it is empty, apart from data that was set aside.
quorate_is_bare() {
	for quorate_entry in "$1"/*; do
		case ${quorate_entry##*/} in lost+found) ;; *) [ ! -e "$quorate_entry" ] || return ;; esac
	done
}

# DIR NAME
quorate_rename_aside() {
	if mountpoint -q -- "$1"; then
		# A mount point cannot be renamed: what it holds moves into a folder inside.
		mkdir -m 700 -- "$1/.$2" || return
		for quorate_entry in "$1"/*; do
			case ${quorate_entry##*/} in lost+found) ;; *) mv -- "$quorate_entry" "$1/.$2/" || return ;; esac
		done
		quorate_sync "$1"
		return
	fi
	[ -d "$1.quorate-new" ] || mkdir -m 700 -- "$1.quorate-new" || return
	chown --reference="$1" -- "$1.quorate-new" && chmod --reference="$1" -- "$1.quorate-new" &&
		mv -T -- "$1" "$1.$2" && mv -T -- "$1.quorate-new" "$1" && quorate_sync "${1%/*}/"
}

# UNIT: sets quorate_name, its own name if this is an alias, which is a link: of the unit, or of its template.
quorate_name() {
	quorate_name=$1
	for quorate_folder in /etc/systemd/system /run/systemd/system /usr/local/lib/systemd/system /usr/lib/systemd/system /lib/systemd/system; do
		[ -L "$quorate_folder/$1" ] || [ -L "$quorate_folder/${1%%@*}@.service" ] || continue
		quorate_name=$(timeout 10 systemctl show -p Id --value -- "$1" 2>/dev/null)
		quorate_name=${quorate_name:-$1}
		return
	done
}

# VERB UNIT: enable or disable, on disk only. Those of a SysV script are nothing to systemd where there is a unit, and
# cost Debian half a second. systemd enables nothing by an alias.
quorate_boot() {
	quorate_name "$2"
	if [ "$1" = disable ] && [ -L "/etc/systemd/system/$2" ]; then
		# systemd would delete this link, too: an alias, or the unit itself where its file lies elsewhere.
		for quorate_link in /etc/systemd/system/*.wants /etc/systemd/system/*.requires; do
			rm -f -- "$quorate_link/$quorate_name" "$quorate_link/$2" || return
		done
		return
	fi
	SYSTEMCTL_SKIP_SYSV=1 timeout 30 systemctl "$1" -q --no-reload -- "$quorate_name" 2>/dev/null ||
		timeout 30 systemctl "$1" -q --no-reload -- "$quorate_name"
}

# UNIT PROPERTY PATTERN: systemd knows what the files say. Of a unit that is not loaded it remembers nothing that could be old,
# and reading all files again takes it an eighth of a second.
quorate_knows() {
	# shellcheck disable=SC2254
	case $(timeout 10 systemctl show -p "$2" --value -- "$1" 2>/dev/null) in
	$3) ;;
	*) timeout 30 systemctl daemon-reload || quorate_fail "systemctl daemon-reload failed" ;;
	esac
}

# UNIT
quorate_enable() {
	quorate_linked "$1" || quorate_boot enable "$1" || return
	quorate_knows "$1" UnitFileState enabled
}

# UNIT: a target has it started. Where something else does, it is enabled once more, which changes nothing.
quorate_linked() {
	for quorate_link in /etc/systemd/system/*.wants/"$1"; do [ ! -e "$quorate_link" ] || return 0; done
	return 1
}

# UNIT
quorate_disable() {
	case $(timeout 10 systemctl is-enabled -- "$1" 2>/dev/null) in
	enabled* | alias) quorate_boot disable "$1" && quorate_knows "$1" UnitFileState disabled ;;
	esac
}

# UNIT [later]: one that has failed is stopped, so that systemd does not start it again beside what follows.
quorate_start() {
	quorate_start_own "$@"
	set -- "$1" $?
	[ "$2" -ne 1 ] || timeout 30 systemctl stop -- "$1"
	return "$2"
}

# UNIT: a member with its own data. One that has failed is left to its unit, which may start it again: it may have been slow, or
# cut off from the others, and then it comes back without us.
quorate_start_own() {
	[ "${quorate_waited:-0}" -gt 0 ] || [ "${2-}" = later ] || quorate_linked "$1" || quorate_enable "$1" || return
	quorate_up start "$1"
}

# UNIT
quorate_restart() {
	[ "${quorate_waited:-0}" -gt 0 ] || ! quorate_held "$1" || { quorate_fail "$1 is stopped and disabled: a person did that"; return 1; }
	quorate_up restart "$1"
}

# UNIT: a person may have stopped and disabled it since the last look.
quorate_held() {
	quorate_state=$(timeout 10 systemctl show -p ActiveState -p UnitFileState -- "$1")
	case $quorate_state in *ActiveState=inactive*) ;; *) return 1 ;; esac
	case $quorate_state in *UnitFileState=disabled*) ;; *) return 1 ;; esac
}

# VERB UNIT: starts or restarts it, and waits until systemd hears that it is up. Whoever waits ends no start: systemd does,
# after $quorate_patience seconds. A run is told 75 after a while, and asks again with $quorate_waited; a person's shell waits.
quorate_up() {
	quorate_tries=0 quorate_id=''
	[ "${quorate_waited:-0}" -gt 0 ] || {
		quorate_forgets_fence "$2" || return
		timeout 10 systemctl reset-failed -- "$2" 2>/dev/null
		timeout 3 systemctl "$1" -- "$2" && { quorate_limit "$2"; return 0; }
		# Before RestartSec is over a start is only queued; nothing runs then that a restart could end.
		case $?$(timeout 10 systemctl show -p SubState --value -- "$2") in
		124auto-restart*) timeout 3 systemctl restart -- "$2" && { quorate_limit "$2"; return 0; } ;;
		esac
	}
	# Who asks hears of the start at the end of $quorate_patience, too.
	quorate_most=$((2 * (${quorate_patience:-1800} - ${quorate_waited:-0})))
	[ "$quorate_most" -ge 0 ] && [ "$quorate_most" -lt 20 ] || quorate_most=20
	while quorate_goes_on "$2"; do
		[ "$quorate_tries" -gt 0 ] || quorate_limit "$2" "${quorate_patience:-1800}"
		quorate_tries=$((quorate_tries + 1))
		[ -z "${quorate_waited-}" ] || [ "$quorate_tries" -le "$quorate_most" ] || { quorate_fail "$2 is still starting"; return 75; }
		sleep 0.5
	done
	quorate_limit "$2"
	[ "$quorate_state" != active ] || return 0
	[ "$quorate_result" != timeout ] || quorate_fail "$2 took longer to start than policy.joinTimeout allows"
	quorate_last_words "_SYSTEMD_INVOCATION_ID=$quorate_id" + "INVOCATION_ID=$quorate_id"
	return 1
}

# MATCH…: the end of a log, without the stack traces of Go and Java: they would hide what went wrong.
quorate_last_words() {
	timeout 10 journalctl -q -n 500 --no-pager -o cat "$@" |
		sed -e '/^goroutine [0-9].*\[/,$d' -e '/^[[:space:]]*at [^ ]*(.*)$/d' | tail -n 8
}

# UNIT: an end of a fence that was cut off has left its mark, and maybe systemd with the fence in mind: then no start succeeds.
quorate_forgets_fence() {
	for quorate_left in /var/lib/quorate/*/fenced; do
		[ ! -e "$quorate_left" ] || quorate_knows "$1" NeedDaemonReload no || return
	done
}

# UNIT: whether its start goes on; what cannot be asked has not failed. Sets quorate_state, quorate_result, and quorate_id: the
# start that is waited for, as the journal knows it. A unit that systemd has started again since has failed.
quorate_goes_on() {
	quorate_state='' quorate_result='' quorate_job='' quorate_again='' quorate_new=''
	while IFS='=' read -r quorate_key quorate_value; do
		case $quorate_key=$quorate_value in
		ActiveState=*) quorate_state=$quorate_value ;;
		Result=*) quorate_result=$quorate_value ;;
		Job=*) quorate_job=$quorate_value ;;
		InvocationID=*) quorate_new=$quorate_value ;;
		NRestarts=[1-9]* | SubState=auto-restart*) quorate_again=yes ;;
		esac
	done <<-END
		$(timeout 10 systemctl show -p ActiveState -p SubState -p Result -p Job -p NRestarts -p InvocationID -- "$1")
	END
	# What a restart stops first is a former start.
	case $quorate_state in activating | failed) quorate_id=${quorate_id:-$quorate_new} ;; esac
	[ -z "$quorate_again" ] || return 1
	case $quorate_state$quorate_job in active | inactive | failed) return 1 ;; esac
}

# UNIT [SECONDS]: systemd lets the start that goes on take SECONDS more, once for each start, and never less than its unit says.
# Without SECONDS the unit has its own limit again. systemd counts from the last change of state, so what has passed is added.
quorate_limit() {
	quorate_drop=/run/systemd/system/$1.d/zz-quorate-start.conf
	if [ $# -eq 1 ]; then
		# Once the service is up the file is gone, and its limit holds until systemd reads the unit again.
		[ -e "$quorate_drop" ] || [ "$quorate_tries" -gt 0 ] || [ "${quorate_waited:-0}" -gt 0 ] || return 0
		rm -f -- "$quorate_drop"
		timeout 30 systemctl daemon-reload
		return
	fi
	quorate_own=infinity quorate_since=0 quorate_begun='' quorate_old='' quorate_age=0
	while IFS='=' read -r quorate_key quorate_value; do
		case $quorate_key in
		TimeoutStartUSec) quorate_own=$quorate_value ;;
		StateChangeTimestampMonotonic) quorate_since=$quorate_value ;;
		InvocationID) quorate_begun=$quorate_value ;;
		NeedDaemonReload) quorate_old=$quorate_value ;;
		ActiveState) [ "$quorate_value" != activating ] || quorate_age=yes ;;
		esac
	done <<-END
		$(timeout 10 systemctl show -p TimeoutStartUSec -p StateChangeTimestampMonotonic -p InvocationID -p NeedDaemonReload -p ActiveState -- "$1")
	END
	quorate_own=$(quorate_seconds "$quorate_own")
	[ "$quorate_own" -gt 0 ] || return 0
	if ! grep -qsxF "# $quorate_begun" "$quorate_drop"; then
		if [ "$quorate_age" = yes ]; then
			read -r quorate_age quorate_value </proc/uptime
			quorate_age=$((${quorate_age%%.*} - ${quorate_since:-0} / 1000000))
		fi
		quorate_value=$((quorate_age + $2 + 1))
		[ "$quorate_value" -gt "$quorate_own" ] || quorate_value=$quorate_own
		# A container may count its uptime otherwise than systemd does: then how long it has taken is not known.
		[ "$quorate_age" -ge 0 ] || quorate_value=infinity
		mkdir -p -- "${quorate_drop%/*}" &&
			printf '%s\n' "# $quorate_begun" '[Service]' "TimeoutStartSec=$quorate_value" \
				"ExecStartPost=-+/bin/rm -f $(quorate_unit_word "$quorate_drop")" >"$quorate_drop" || return
	elif [ "$quorate_old" = no ]; then
		return 0
	fi
	timeout 30 systemctl daemon-reload
}

# SPAN: prints the seconds of a time as systemd shows it (`1h 30min`), rounded up; 0 for one without end, or that is not understood.
quorate_seconds() (
	sum=0
	for part in $1; do
		number=${part%%[!0-9]*}
		case $part in
		[0-9]*us | [0-9]*ms) number=1 unit=1 ;;
		[0-9]*min) unit=60 ;;
		[0-9]*h) unit=3600 ;;
		[0-9]*d) unit=86400 ;;
		[0-9].*s | [0-9][0-9].*s) number=$((number + 1)) unit=1 ;;
		[0-9]*s) unit=1 ;;
		*) echo 0 && return ;;
		esac
		sum=$((sum + number * unit))
	done
	echo "$sum"
)

# UNIT: starts one that is not up before those on other nodes are.
quorate_start_together() {
	quorate_forgets_fence "$1" || return
	timeout 10 systemctl reset-failed -- "$1" 2>/dev/null
	timeout 30 systemctl start --no-block -- "$1" || return
	quorate_limit "$1" "${quorate_patience:-1800}"
	return 0
}

# PATH: prints the copies of this data directory that were set aside, one path a line. PATH has no symbolic links. A log that
# was set aside is only printed if the data of the same name is missing.
quorate_asides() {
	for quorate_aside in "$1".quorate-*-*-* "$1"/.quorate-*-*-*; do
		[ ! -d "$quorate_aside" ] || [ -L "$quorate_aside" ] || printf '%s\n' "$quorate_aside"
	done
	[ -n "${quorate_log_dir-}" ] && quorate_log=$(readlink -m -- "$quorate_log_dir") || return 0
	for quorate_aside in "$quorate_log".quorate-*-*-* "$quorate_log"/.quorate-*-*-*; do
		quorate_name=quorate-${quorate_aside##*.quorate-}
		[ ! -d "$quorate_aside" ] || [ -L "$quorate_aside" ] || [ -d "$1.$quorate_name" ] || [ -d "$1/.$quorate_name" ] ||
			printf '%s\n' "$quorate_aside"
	done
}

# DIR PROCESS PATH…
quorate_prune() (
	dir=$(readlink -m -- "$1") process=$2 log=''
	[ -z "${quorate_log_dir-}" ] || log=$(readlink -m -- "$quorate_log_dir") || exit
	# Else quorate_pids would also find the processes that use the current log directory.
	quorate_log_dir=''
	shift 2
	for path; do
		name=${path#"$dir"} cluster=${path%-*} cluster=${cluster##*-}
		[ -z "$log" ] || case $path in "$log"[./]*) name=${path#"$log"} ;; esac
		case ${name#/} in
		*/*) quorate_fail "$path was not set aside of $dir"; exit ;;
		.quorate-*-*-*) ;;
		*) quorate_fail "$path was not set aside of $dir"; exit ;;
		esac
		[ -d "$path" ] && [ ! -L "$path" ] || continue
		newer=''
		for other in "$dir".quorate-*-"$cluster"-* "$dir"/.quorate-*-"$cluster"-* \
			${log:+"$log".quorate-*-"$cluster"-* "$log"/.quorate-*-"$cluster"-*}; do
			[ -d "$other" ] && [ "$(quorate_aside_time "$other")" -gt "$(quorate_aside_time "$path")" ] && newer=yes
		done
		[ -n "$newer" ] || { quorate_fail "$path is the newest data of cluster $cluster here"; exit; }
		# The log is deleted first: it is found by the name of the data.
		for part in ${log:+"$log${name#/}" "$log/${name#/}"} "$path"; do
			[ -d "$part" ] || continue
			pids=$(quorate_pids "$process" - "$part" none) || { quorate_fail "cannot tell who uses $part"; exit; }
			[ -z "$pids" ] || { quorate_fail "process" $pids "uses $part"; exit; }
			why=$(rm -rf --one-file-system -- "$part" 2>&1) || { quorate_fail "cannot delete $part: ${why##*: }"; exit; }
		done
	done
)

# PATH: when it was set aside, as a number.
quorate_aside_time() {
	quorate_when=${1##*.quorate-}
	quorate_when=${quorate_when%%Z-*}
	printf '%s\n' "${quorate_when%T*}${quorate_when#*T}"
}

# UNIT SERVICE PROCESS DIR LINE…
quorate_fence() (
	# What lies under an alias is nothing to systemd once somebody has deleted that.
	quorate_name "$1"
	unit=$1 service=$2 process=$3 dir=$4 drop=/etc/systemd/system/$quorate_name.d/quorate-fence.conf
	shift 4
	# Until nothing runs, somebody may still write to what is `pristine` now.
	pristine=''
	for line; do
		shift
		case $line in pristine=*) pristine=$line ;; *) set -- "$@" "$line" ;; esac
	done
	if [ -e "$drop" ] && grep -qsxF -- "${pristine:-none}" "/var/lib/quorate/$service/fenced" &&
		quorate_stopped "$unit" "$process" "$dir" 2>/dev/null; then
		# The fence holds already.
		set -- "$@" "$pristine" && pristine=''
	fi
	# The mark goes first, so that quorate_spare finds what is broken off here. An assertion that fails holds against a reboot, a
	# person's start and a dependency, wherever the unit file lies; `mask` cannot be used where it lies in /etc/systemd/system.
	quorate_mark "$service" fenced "unit=$quorate_name" "$@" && mkdir -p -- "${drop%/*}" &&
		quorate_replace "$drop" 644 "# Quorate fenced this unit: its data must not be served. Quorate takes this file away again.
[Unit]
AssertPathExists=!/" || exit
	case " $* " in *" removed=yes "*) ;; *) quorate_note_dependents "$service" "$unit" || exit ;; esac
	quorate_boot disable "$unit" >/dev/null 2>&1
	# Before it is stopped, so that no timer, socket or person starts it again. Once it is, systemd mostly forgets a unit that nothing
	# wants, and needs not be told when the fence goes.
	quorate_knows "$unit" DropInPaths '*/quorate-fence.conf*' || exit
	timeout 30 systemctl stop -- "$unit" >/dev/null 2>&1 || timeout 10 systemctl kill -s KILL -- "$unit" 2>/dev/null
	timeout 10 systemctl reset-failed -- "$unit" 2>/dev/null
	tries=0
	until why=$(quorate_stopped "$unit" "$process" "$dir" 2>&1); do
		tries=$((tries + 1))
		[ "$tries" -le 50 ] || { quorate_fail "$why"; exit; }
		[ "$tries" -ne 25 ] || timeout 10 systemctl kill -s KILL -- "$unit" 2>/dev/null
		sleep 0.2
	done
	[ "$tries" = 0 ] || timeout 10 systemctl reset-failed -- "$unit" 2>/dev/null
	[ -z "$pristine" ] || quorate_mark "$service" fenced "unit=$quorate_name" "$@" "$pristine"
)

# UNIT SERVICE
quorate_unfence() (
	quorate_name "$1"
	# In 0.1.0 the file of an alias lay under that.
	for name in "$1" "$quorate_name"; do
		drop=/etc/systemd/system/$name.d/quorate-fence.conf
		[ -e "$drop" ] || continue
		rm -f -- "$drop" && quorate_sync "${drop%/*}" || exit
		rmdir -- "${drop%/*}" 2>/dev/null
	done
	# Also where a former try was cut off before systemd read its files again.
	case $(timeout 10 systemctl show -p DropInPaths --value -- "$1" 2>/dev/null || echo "$drop") in
	*quorate-fence.conf*) timeout 30 systemctl daemon-reload || { quorate_fail "systemctl daemon-reload failed"; exit; } ;;
	esac
	quorate_unmark "$2" fenced
)

# SERVICE UNIT DIR
quorate_stage() {
	quorate_load='' quorate_fenced='' quorate_user=''
	while IFS='=' read -r quorate_key quorate_value; do
		case $quorate_key=$quorate_value in
		LoadState=*) quorate_load=$quorate_value ;;
		User=*) quorate_user=$quorate_value ;;
		DropInPaths=*quorate-fence.conf*) quorate_fenced=yes ;;
		esac
	done <<-END
		$(timeout 10 systemctl show -p LoadState -p User -p DropInPaths -- "$2" 2>/dev/null)
	END
	# That systemd does not answer is no proof that there is none.
	case $quorate_load in
	not-found) quorate_fail "there is no unit $2 here"; return 1 ;;
	'') quorate_fail "systemd does not answer whether there is a unit $2"; return 1 ;;
	esac
	if [ -n "$quorate_fenced" ] || [ -e "/etc/systemd/system/$2.d/quorate-fence.conf" ] || [ -e "/var/lib/quorate/$1/fenced" ]; then
		quorate_unfence "$2" "$1" || return
	fi
	quorate_data_dir "$2" "$3" || return
	[ -z "${quorate_log_dir-}" ] || quorate_data_dir "$2" "$quorate_log_dir"
}

# UNIT DIR: the top folder of a new disk is root's, and becomes the unit's user's while there is nothing in it.
quorate_data_dir() {
	if [ -d "$2" ]; then
		[ -O "$2" ] && mountpoint -q -- "$2" || return 0
		for quorate_entry in "$2"/* "$2"/.[!.]*; do
			case ${quorate_entry##*/} in lost+found) ;; *) [ ! -e "$quorate_entry" ] || return 0 ;; esac
		done
	fi
	user=${quorate_user-$(systemctl show -p User --value "$1")}
	[ -n "$user" ] || user=root
	group=$(id -gn "$user") || return 1
	mkdir -p -- "${2%/*}/" && install -d -m 700 -o "$user" -g "$group" "$2"
}

# DIR: sets quorate_next.
quorate_next() {
	quorate_next=$(readlink -m -- "$1") || return
	# Of a mount point the place beside it is another disk.
	if mountpoint -q -- "$quorate_next"; then
		quorate_next=$quorate_next/.quorate-next
	else
		quorate_next=$quorate_next.quorate-next
	fi
}

# DIR IDFN: whose data lies ready to take the place of DIR's. 1: there is none. Others: it cannot be told.
quorate_ready() (
	quorate_next "$1" || exit 2
	[ -d "$quorate_next" ] || exit 1
	# A log of its own is moved only when the service starts.
	quorate_log_dir=''
	"$2" "$quorate_next"
)

# SERVICE UNIT PROCESS DIR IDFN WHOSE NODE [FORMER]: puts the prepared data of a new cluster in place. It may be interrupted
# at any point: latch and data never contradict each other, and the same command again does the rest. First the latch names
# the new cluster, and the former one as given up. Then the former data is set aside. Then one rename puts the new data in
# its place. The files that identify the data are copied before that, so the data is never without them.
quorate_succeed() (
	service=$1 unit=$2 process=$3 dir=$(readlink -m -- "$4") idfn=$5 whose=$6 node=$7 former=${8:+former=$8}
	quorate_next "$dir" && quorate_stopped "$unit" "$process" "$dir" || exit
	ids=$("$idfn" "$quorate_next" 2>/dev/null) || {
		ids=$("$idfn" "$dir") && grep -qsxF "clusterId=${ids%% *}" "/var/lib/quorate/$service/latch" && {
			[ ! -d "$quorate_next" ] || quorate_drop_next
			exit
		}
		quorate_fail "no data is ready in $quorate_next"
		exit
	}
	cluster=${ids%% *} member=${ids#* } member=${member%% *}
	quorate_mark_place "$service" latch "$dir" "clusterId=$cluster" "memberId=$member" "voters=$node" ${former:+"$former"} &&
		quorate_unmark "$service" started intent && quorate_set_aside "$dir" "$whose" "$idfn" "$unit" "$process" || exit
	for entry in "$quorate_next"/*; do
		[ -d "$entry" ] || { cp -p -- "$entry" "$dir/" && quorate_sync "$dir/${entry##*/}"; } || exit
	done
	for entry in "$quorate_next"/*/; do mv -- "${entry%/}" "$dir/" || exit; done
	quorate_sync "$dir" && quorate_drop_next
)

# Deletes the files in quorate_next, which were copied. If a folder is left there, it is data, and stays.
quorate_drop_next() {
	rm -f -- "$quorate_next"/* && rmdir -- "$quorate_next"
}

# FILE OFFSET: standard input, in base64, becomes that part of the file.
quorate_part() (
	umask 077
	base64 -d | dd of="$1" oflag=seek_bytes seek="$2" conv=notrunc iflag=fullblock bs=64k status=none
)

# SERVICE UNIT DIR IDFN PROCESS [SECONDS]: waits for as long at most until systemd hears that it is up. It is started once: whoever
# stops it meanwhile wants it stopped.
quorate_start_new() {
	quorate_first "$@" || return
	systemctl reset-failed "$2" 2>/dev/null
	[ $# -gt 5 ] || { systemctl start --no-block "$2"; return; }
	timeout "$6" systemctl start -- "$2" && return
	# Who looks next sees what has become of a start. Only one that never began has failed here.
	[ "$(timeout 10 systemctl is-active -- "$2" 2>/dev/null)" != inactive ] || quorate_fail "systemd does not start $2"
}

# SERVICE UNIT DIR IDFN PROCESS
quorate_first() {
	marks=/var/lib/quorate/$1
	[ -e "$marks/intent" ] || { quorate_fail "the intent of the bootstrap is gone"; return 1; }
	[ ! -e "$marks/started" ] || { quorate_fail "$5 was started here before"; return 1; }
	[ ! -e "$marks/latch" ] || { quorate_fail "a latch lies here: the service was formed before"; return 1; }
	"$4" "$3" >/dev/null 2>&1
	[ $? -eq 1 ] || { quorate_fail "$3 holds data"; return 1; }
	pids=$(quorate_pids "$5" "$2" "$3") || return 1
	[ -z "$pids" ] || { quorate_fail "$5 runs already (pid $pids)"; return 1; }
	quorate_mark_place "$1" started "$3" || return 1
}

# SERVICE DIR MEMBER IDFN LINE…: the place is read before whose data lies there, so that a disk that goes away in between
# is not latched as the empty folder below it.
quorate_latch() {
	quorate_place "$2" && quorate_holds "$2" "$3" "$4" || return
	quorate_as=$1
	shift 4
	quorate_mark "$quorate_as" latch "$quorate_lines" "$@" && quorate_spare "$quorate_as" && quorate_start_dependents "$quorate_as"
}

# SERVICE: takes away a fence that was broken off before it stopped the unit. One that holds stays.
quorate_spare() {
	[ -e "/var/lib/quorate/$1/fenced" ] || return 0
	quorate_unit=$(sed -n 's/^unit=//p' "/var/lib/quorate/$1/fenced")
	[ -n "$quorate_unit" ] && [ "$(timeout 10 systemctl is-active -- "$quorate_unit" 2>/dev/null)" = active ] || return 0
	quorate_enable "$quorate_unit" && quorate_unfence "$quorate_unit" "$1"
}

# DIR MEMBER IDFN: a latch may say that this member's data lies here. A disk that is not mounted would be latched as the
# empty folder below it, and from then on that would prove the data lost.
quorate_holds() {
	ids=$("$3" "$1")
	case $?/$ids/ in
	1/*) quorate_fail "there is no data in $1: is a disk not mounted?" ;;
	0/*\ blank/) quorate_fail "the log in $1 holds nothing: is a disk not mounted?" ;;
	0/*\ "$2"[/\ ]* | [23]/*) ;;
	*) quorate_fail "$1 holds the data of member ${ids#* }, not of $2" ;;
	esac
}
