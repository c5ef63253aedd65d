# Finds the processes of a service in /proc, and proves that none is left.
# shellcheck disable=SC2013,SC2016,SC2086,SC2140 # Lists from /proc are split into words; the rest is sed and patterns.

# PID: it is a shell of the host. A script has the name of its file, and a wrapper is often named after the program that it starts.
# A shell has one thread, so a server costs no process here.
quorate_is_shell() {
	set -- "/proc/$1" "/proc/$1"/task/*
	[ $# = 2 ] && [ "$1/root" -ef / ] && quorate_exe=$(readlink -- "$1/exe") || return 1
	case ${quorate_exe% (deleted)} in */sh | */bash | */dash | */ksh | */zsh | */busybox) ;; *) return 1 ;; esac
}

# COMM: live processes of this name: PID, where it runs (host, user, container), its unit or "-". Shells count only if there is
# nothing else. The probes of an adoption replace it by systemd_proven_processes.
quorate_processes() {
	quorate_list_processes "$1"
}

# COMM: the same. The unit is the one in whose control group the process is, whatever that unit is for.
quorate_list_processes() (
	shells='' found=''
	for p in /proc/[0-9]*; do
		read -r name <"$p/comm" && [ "$name" = "$1" ] && read -r stat <"$p/stat" || continue
		# Skip zombies and dead processes.
		case ${stat##*) } in Z* | X*) continue ;; esac
		where=host unit=
		[ "$p/root" -ef / ] || where=container
		while read -r line; do
			path=${line#*:*:}
			case $path/ in
			*/kubepods* | */docker/* | */docker-* | *libpod-* | *cri-containerd* | *crio-* | */lxc*) where=container ;;
			*/user@*) where=user ;;
			esac
			# The unit is the last part of the path that ends in ".service".
			case $path in *.service*) unit=$(printf '%s\n' "$path" | tr / '\n' | sed -n '/\.service$/h;${g;p}') ;; esac
		done <"$p/cgroup"
		line="${p#/proc/} $where ${unit:--}
"
		if quorate_is_shell "${p#/proc/}"; then shells=$shells$line; else found=$found$line; fi
	done 2>/dev/null
	printf %s "${found:-$shells}"
)

# PID: prints for how many seconds a process has run. The kernel counts in hundredths of a second on every machine.
quorate_age() {
	read -r stat <"/proc/$1/stat" && read -r up _ </proc/uptime || return
	set -- ${stat##*) }
	# A process can put a line break into its name, and bash runs commands that it finds in arithmetic.
	[ $# -gt 19 ] || return
	# The 20th field after the name is the start time.
	shift 19
	echo $((${up%%.*} - $1 / 100))
}

# PID: the process has exited, or is exiting (the kernel's flag PF_EXITING).
quorate_is_exiting() {
	read -r quorate_stat <"/proc/$1/stat" || { [ ! -e "/proc/$1" ]; return; }
	set -- ${quorate_stat##*) }
	[ $# -gt 19 ] && [ $(($7 & 4)) != 0 ]
}

# USUAL PID…: prints the name under which a service runs, given the processes that may be its members. Only one that accepts
# connections counts, so a wrapper or a backup does not. The usual name is the default, and wins if a member has it.
quorate_server_name() (
	usual=$1 found=''
	shift
	for id; do
		read -r name <"/proc/$id/comm" && [ -n "$(quorate_listeners "$id")" ] || continue
		[ "$name" != "$usual" ] || { found='' && break; }
		found=$name
	done 2>/dev/null
	printf '%s\n' "${found:-$usual}"
)

# PATTERN: prints the processes that have such a file open for writing. The mode of a link in /proc shows that.
quorate_writers() {
	find /proc/[0-9]*/fd -maxdepth 1 -lname "$1" -perm -200 2>/dev/null | cut -d / -f 3 | uniq
}

# PROCESS DIR: prints another name under which the member may run: that of a server which writes to its data, even if that has been
# deleted, or else has the service's marker. ZooKeeper has no data open before its first write.
# Reads: quorate_data_files, quorate_log_dir, quorate_log_files (from src/node/shell.ts).
# Reads: quorate_launch_marker, quorate_launch_open_file (from src/playbook/contract/launch.ts).
quorate_other_name() (
	folder=$2 files=${quorate_launch_open_file:-${quorate_data_files-}}
	[ -z "${quorate_log_dir-}" ] || folder=$quorate_log_dir files=${quorate_log_files-}
	{
		[ -z "$files" ] || quorate_writers "$(readlink -m -- "$folder")/$files*"
		[ -z "${quorate_launch_marker-}" ] || quorate_pids_with "$quorate_launch_marker"
	} | while read -r id; do quorate_server_name "$1" "$id"; done | grep -m 1 -vxF -- "$1"
)

# PROCESS UNIT DIR [CGROUP]: prints the live processes of a service, also if they have another name; 3: unknown.
quorate_pids() (
	pids=$(quorate_pids_named "$@") code=$?
	if { [ -z "$pids" ] || quorate_is_shell "${pids%%[!0-9]*}"; } && name=$(quorate_other_name "$1" "$3"); then
		shift
		pids=$(quorate_pids_named "$name" "$@") || code=$?
	fi
	[ -z "$pids" ] || printf '%s\n' "$pids"
	exit "$code"
)

# The same for one name. The processes are those of the unit, and those that use the data directory: started by hand, or in a
# container. Containers have units and paths of the same names, which are not ours. Shells count only if there is nothing else.
# Reads: quorate_log_dir, quorate_only_file (from src/node/shell.ts).
quorate_pids_named() (
	nl='
' unsure='' shells='' found=''
	for p in /proc/[0-9]*; do
		read -r name <"$p/comm" && [ "$name" = "$1" ] && read -r stat <"$p/stat" || continue
		case ${stat##*) } in Z* | X*) continue ;; esac
		[ $# -gt 3 ] || set -- "$1" "$2" "$3" "$(sv_value "$2" ControlGroup)"
		own=''
		while read -r line; do
			case ${line#*:*:}/ in "${4:-none}"/*) own=yes ;; esac
		done <"$p/cgroup"
		[ -n "$own" ] || {
			# OLDPWD is a directory that some shell has left. A check leaves it to its tools, which may have the service's name.
			says=$nl$(quorate_process_words "${p##*/}"; quorate_process_variables "${p##*/}" | sed /^OLDPWD=/d; readlink -- "$p/cwd" "$p"/fd/*)$nl
			for dir in "$3${quorate_only_file:+/$quorate_only_file}" ${quorate_log_dir:+"$quorate_log_dir"}; do
				real=$(readlink -m -- "$dir")
				# The process counts if its arguments, variables or open files name the directory. If none of them could be read,
				# the result is unknown.
				case $says in
				*["= $nl"]"$dir"["/$nl"]* | *["= $nl"]"$real"["/$nl"]*)
					[ "$p/root" -ef / ] || [ "$p/root$real" -ef "$real" ] && own=yes
					;;
				"$nl$nl") quorate_is_exiting "${p#/proc/}" || unsure=yes ;;
				esac
				# A container also counts if it has mounted the directory, or one above it.
				[ "$p/root" -ef / ] || for bound in $(cut -d ' ' -f 4 "$p/mountinfo"); do
					case $bound in /) continue ;; esac
					case $real/ in "$bound"/*) own=yes ;; esac
				done
			done
		}
		[ -n "$own" ] || quorate_is_configured_for "${p#/proc/}" "$3" || continue
		if quorate_is_shell "${p#/proc/}"; then shells=$shells${p#/proc/}$nl; else found=$found${p#/proc/}$nl; fi
	done 2>/dev/null
	printf %s "${found:-$shells}"
	[ -z "$unsure" ] || exit 3
)

# PID DIR: the last argument of this server is a file that names DIR. ZooKeeper has no data open before its first write.
# Quorate's own test starts have another network.
# Reads: quorate_launch_marker (from src/playbook/contract/launch.ts).
quorate_is_configured_for() (
	[ -n "${quorate_launch_marker-}" ] && [ "/proc/$1/ns/net" -ef /proc/self/ns/net ] && [ "/proc/$1/root" -ef / ] || exit
	quorate_process_mentions "$1" "$quorate_launch_marker" && cd "/proc/$1/cwd" || exit
	file=$(quorate_process_words "$1" | tail -n 1)
	# sed prints the value of each KEY=VALUE line, without trailing slashes.
	[ -f "$file" ] && sed -nE 's,[/[:space:]]*$,,;s/^[^#=]*= *//p' -- "$file" | grep -qxF -- "$2"
)

# UNIT PROCESS DIR: nothing of the service runs.
quorate_stopped() {
	case $(sv_state "$1") in
	inactive | failed | unknown) ;;
	*) quorate_fail "$1 is not stopped"; return ;;
	esac
	quorate_left=$(quorate_pids "$2" "$1" "$3") || { quorate_fail "cannot tell whether a process of $1 is left"; return; }
	[ -z "$quorate_left" ] || quorate_fail "process" $quorate_left "of $1 is left"
}

# PID: prints the inodes of its sockets.
quorate_sockets() {
	# shellcheck disable=SC2012 # The names are numbers.
	ls -l "/proc/$1/fd" | sed -n 's/.*socket:\[\([0-9]*\)\].*/\1/p'
}

# PID: prints `ADDRESS PORT` for each of its TCP listeners. The address of a listener on all addresses is `any`.
quorate_listeners() (
	own=" $(quorate_sockets "$1" | tr '\n' ' ')"
	grep -hsE '^ *[0-9]+: [^ ]+ [^ ]+ 0A ' "/proc/$1/net/tcp" "/proc/$1/net/tcp6" | while read -r _ at _ _ _ _ _ _ _ inode _; do
		case $own in *" $inode "*) echo "$(quorate_kernel_address "${at%:*}" any) $((0x${at#*:}))" ;; esac
	done
)

# HEX OTHERWISE: prints an address of the kernel's tables, which have words of 32 bits with the lowest byte first. For all addresses,
# or none, it prints OTHERWISE.
quorate_kernel_address() {
	# Strip the prefix of an IPv4 address in IPv6 notation. Then 8 digits are IPv4, and 32 are IPv6.
	set -- "${1#0000000000000000FFFF0000}" "$2"
	# shellcheck disable=SC2046,SC2183
	case ${#1}/$1 in
	8/*[!0]*) printf '%d.%d.%d.%d\n' $(echo "$1" | sed -E 's/(..)(..)(..)(..)/0x\4 0x\3 0x\2 0x\1/') ;;
	32/*[!0]*) echo "$1" | sed -E 's/(..)(..)(..)(..)/\4\3:\2\1:/g;s/:$//' ;;
	*) echo "$2" ;;
	esac
}

# HOST: prints its address as `quorate_listeners` does. It fails unless this host has that address.
quorate_local_address() (
	address=$(quorate_resolve "$1") || exit
	case $address in
	*:*)
		# Make a pattern for the 32 digits of if_inet6: drop the zone, pad each group to four digits, and let "::" match zeros.
		pattern=$(echo ":$address:" | sed -E 's/%[^:]*//;:pad
s/:([0-9a-fA-F]{1,3}):/:0\1:/;t pad
s/::+/(0000)+/;s/://g')
		grep -ioE "^$pattern " /proc/net/if_inet6 | sed -E 's/..../&:/g;s/: $//;y/abcdef/ABCDEF/;q' | grep .
		;;
	127.*) echo "$address" ;;
	*) sed -n '/\/32 host LOCAL/{g;s/^.* //p;};/--/h' /proc/net/fib_trie | grep -m 1 -xF -- "$address" ;;
	esac
)

# PID EXPECTED OTHER…: prints `REAL EXPECTED` if the process does not listen at EXPECTED. All are HOST:PORT. Each OTHER comes from the
# service's own settings, and may lack its host. No further port is tried, because a peer port must not get a client's request.
# It prints nothing for a process in another network, whose ports may be mapped.
# Reads: quorate_host, quorate_port (from quorate_endpoint).
quorate_other_endpoint() (
	[ "/proc/$1/ns/net" -ef /proc/self/ns/net ] || exit
	listeners=$(quorate_listeners "$1") expected=$2
	[ -n "$listeners" ] || exit
	shift
	# The hosts in the settings come first, because a certificate may name only those.
	for one; do
		quorate_endpoint "$one"
		address=$(quorate_local_address "$quorate_host") || continue
		echo "$listeners" | grep -qxF -e "$address $quorate_port" -e "any $quorate_port" || continue
		[ "$one" != "$expected" ] && echo "$one $expected"
		exit
	done
	for one; do
		address=$(echo "$listeners" | grep -m 1 -- " ${one##*:}\$") || continue
		case $address in any*) address=127.0.0.1 ;; *:*) address="[${address% *}]" ;; esac
		echo "${address% *}:${one##*:} $expected"
		exit
	done
	exit 1
)

# HOST PORT OTHER…: the same in a check, which then reports the mismatch (other_endpoint.ts). Sets quorate_real to HOST:PORT, and
# quorate_host and quorate_port to its parts. Call it only after a query has failed, so that a healthy member costs nothing.
# Reads: pid (from look_process).
quorate_listens_elsewhere() {
	case $1 in *:*) quorate_real="[$1]:$2" ;; *) quorate_real=$1:$2 ;; esac
	shift 2
	ask other-endpoint 0 quorate_other_endpoint "$pid" "$quorate_real" "$@"
	read -r quorate_real _ <other-endpoint.out && quorate_endpoint "$quorate_real"
}

# UNIT: waits until the unit's main process has been nearly idle for 0.3 s, or has exited, but at most about three seconds.
quorate_await_idle() (
	main=$(sv_value "$1" MainPID)
	ticks=0 idle=0 tries=0
	while [ "$idle" -lt 3 ] && [ "$tries" -lt 30 ] && read -r stat 2>/dev/null <"/proc/${main:-none}/stat"; do
		# After the program's name, fields 12 and 13 are its processor time in hundredths of a second.
		set -- ${stat##*) }
		before=$ticks ticks=$((${12} + ${13})) tries=$((tries + 1))
		if [ $((ticks - before)) -lt 3 ]; then idle=$((idle + 1)); else idle=0; fi
		sleep 0.1
	done
)
