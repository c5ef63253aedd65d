# Discovers the ZooKeeper servers on a host for `quorate init --from`, and changes nothing; see adopt.ts. Passwords and digests
# are masked.

# Prints the lines of quorate_processes that are ZooKeeper servers.
# Reads: zk_main (from plugins/zookeeper/adopt/probe.sh).
zk_processes() {
	# shellcheck disable=SC2046 # The ids are words.
	quorate_processes "$(quorate_server_name java $(quorate_pids_with_word "$zk_main"))" | while read -r id where unit; do
		! quorate_process_has_word "$id" "$zk_main" || printf '%s %s %s\n' "$id" "$where" "$unit"
	done
}
zk_main=org.apache.zookeeper.server.quorum.QuorumPeerMain

# [OPTION…]: those of quorate_mask_secrets.
zk_masked() {
	quorate_mask_secrets 'mask=***' "$@"
}

# FILE: prints it without its secrets.
zk_masked_file() {
	zk_masked <"$1"
}

# PID: prints Java's variables and the command, without their secrets.
zk_started_with() {
	quorate_process_start "$1" 'CLASSPATH|(JAVA_TOOL|JDK_JAVA|_JAVA)_OPTIONS' | quorate_with_argument_files "$1" | zk_masked literal=1
}

# PID: the path of its Java that also holds after an update. A container's paths cannot be resolved from the host.
# Reads: quorate_proc (from zk_probe_stopped).
zk_lasting_java() {
	[ "${quorate_proc:-/proc}/$1/root" -ef / ] || { readlink -- "${quorate_proc:-/proc}/$1/exe"; return; }
	zk_path=$(quorate_started_as "$1") || return
	if [ "$zk_path" -ef /usr/bin/java ]; then echo /usr/bin/java; else quorate_unversioned "$zk_path"; fi
}

# DIR: the files there that are not ZooKeeper's.
# Reads: zk_foreign (from zk_scan).
zk_foreign_in() {
	zk_scan "$1" 2>/dev/null
	printf '%s' "$zk_foreign"
}

# PID: the zoo.cfg that it was started with.
# Reads: quorate_proc (from zk_probe_stopped); zk_main (from plugins/zookeeper/adopt/probe.sh).
zk_config_path() {
	# The config file is the argument after the main class.
	file=$(sed -n "/^$zk_main\$/{n;p;}" "started.$1.out")
	case $file in
	'') return 1 ;;
	/*) ;;
	*) file=$(readlink -- "${quorate_proc:-/proc}/$1/cwd")/$file ;;
	esac
	if [ "${quorate_proc:-/proc}/$1/root" -ef / ]; then quorate_unversioned "$file"; else realpath -ms -- "$file"; fi
}

# PID: prints the servers in its config without zeros before their ids, a line "--", and the ids in the files of earlier lists.
zk_lists() {
	read -r file <"file.$1.out" && dynamic=$(zk_key dynamicConfigFile "config.$1.out") || return
	# grep ends each line. ZooKeeper's dynamic file has no final line break.
	grep -h '' -- "config.$1.out" ${dynamic:+"$dynamic"} | sed -nE 's/^[[:space:]]*(server|group|weight)\.(0*([0-9]))?/\1.\3/p'
	echo --
	cat -- "$file"* ${dynamic:+"${dynamic%.*}"*} | grep -oE '^[[:space:]]*server\.[0-9]+' | sort -u
}

# PID: prints the ids of the servers in its list that have a wildcard address, or an address of this host.
zk_ids_here() (
	# The kernel lists the IPv4 addresses as they are written, and those of IPv6 in full.
	own=" $(hostname -I 2>/dev/null) $(zk_host_addresses | sed -n 's/.*-- //p' | tr '\n' ' ') "
	# Turn each line such as `server.2=n2:2888:3888` into `2 n2`. IPv6 addresses lose their brackets.
	sed -nE '/^--$/q;s/^[[:space:]]*server\.([0-9]+)[[:space:]]*[=:][[:space:]]*(\[([^]]+)\]|([^:]+)):.*/\1 \3\4/p' "lists.$1.out" |
		while read -r number host; do
			address=$(timeout 1 getent ahosts -- "$host" | sed -n '1s/ .*//p')
			case ${address:=$host} in 0.0.0.0 | :: | 127.*) echo "$number" ;; *) case $own in *" $address "*) echo "$number" ;; esac ;; esac
		done
)

# PID MYID: opens a session at the client port in the server's config.
zk_session_of() {
	# The port is at the end of the server's own line (`server.2=n2:2888:3888;2181`), or else in clientPort or secureClientPort.
	port=$(sed -nE "s/^[[:space:]]*server\.$2[[:space:]]*[=:].*;(.*:)?([0-9]+)[[:space:]]*$/\2/p" "lists.$1.out" | sed -n 1p)
	port=${port:-$(zk_key clientPort "config.$1.out")} zk_tls=''
	[ -n "$port" ] || zk_tls=config.$1.out port=$(zk_key secureClientPort "config.$1.out")
	# TLS needs the real zoo.cfg, because the password of the trust store is masked in the copy.
	[ -z "$zk_tls" ] || [ ! -s "file.$1.out" ] || read -r zk_tls <"file.$1.out"
	# If clients must log in, use the server's own JAAS file, which is Java's file of users and passwords.
	zk_jaas=''
	! zk_requires_login "started.$1.out" "config.$1.out" || read -r zk_jaas <"jaas.$1.out"
	zk_local=''
	! grep -qiE '^[[:space:]]*localSessionsEnabled[[:space:]=:]+true' "config.$1.out" || zk_local=yes
	zk_read_member "$(zk_listener "$port")" "$port"
}

# FILE…: with these flags and keys, a client has to log in. The scheme `ip` admits every client.
zk_requires_login() {
	! grep -qiE 'sessionRequireClientSASLAuth[[:space:]]*[=:][[:space:]]*true' -- "$@" || return 0
	grep -qiE 'enforce\.auth\.enabled[[:space:]]*[=:][[:space:]]*true' -- "$@" &&
		! grep -qE '^[^#]*enforce\.auth\.schemes?[[:space:]]*[=:](.*,)?[[:space:]]*ip[[:space:]]*(,|$)' -- "$@"
}

# These replace the functions of the check, which depend on a config that does not exist yet.
# Reads: zk_tls (from the caller).
zk_by_tls() {
	[ -n "$zk_tls" ]
}
# Reads: zk_jaas (from the caller).
zk_by_login() {
	[ -n "$zk_jaas" ]
}
# Reads: zk_local (from zk_session_of).
zk_by_write() {
	[ -n "$zk_local" ]
}

# PID: prints the path of the server's JAAS file, and the login modules of its sections Server and Client.
zk_logins() (
	file=$(grep -oE 'java\.security\.auth\.login\.config==?[^[:space:]]+' "started.$1.out" | sed -n 's/.*=//;$p')
	[ -n "$file" ] && printf '%s\n' "$file" || exit
	for section in Server Client; do
		zk_section "$section" "$file" | sed -n "1s/^/$section /p"
	done
)

# PID UNIT TRANSLATE: asks one server. TRANSLATE is a function that gives an answer the paths of the host.
# Reads: quorate_proc (from zk_probe_stopped); zk_myid (from zk_read_id).
zk_probe_one() {
	id=$1 unit=$2
	# Each question stores its output in NAME.out, where later questions read it. First the process, then its files.
	ask "started.$id" 0 zk_started_with "$id"
	ask "binary.$id" 0 zk_lasting_java "$id"
	ask "jars.$id" 0 zk_lasting_class_path "$id"
	ask "cwd.$id" 0 readlink -- "${quorate_proc:-/proc}/$id/cwd"
	ask "unit.$id" 0 sv_show 3 "$unit" LoadState User SourcePath
	ask "used.$id" 0 zk_used "$id"
	ask "file.$id" 0 zk_config_path "$id"
	"$3" "used.$id.out" && "$3" "file.$id.out"
	read -r file <"file.$id.out" || return 0
	ask "config.$id" 0 zk_masked_file "$file"
	"$3" "config.$id.out"
	ask "jaas.$id" 0 zk_logins "$id"
	ask "myid.$id" 0 cat -- "$(zk_key dataDir "config.$id.out")/myid"
	logs=$(zk_key dataLogDir "config.$id.out")
	ask "logs.$id" 0 readlink -m -- "${logs:-$(zk_key dataDir "config.$id.out")}"
	ask "foreign.$id" 0 zk_foreign_in "$(zk_key dataDir "config.$id.out")"
	[ -z "$logs" ] || ask "foreign-logs.$id" 0 zk_foreign_in "$logs"
	ask "name.$id" 0 cat -- "$(zk_key dataDir "config.$id.out")/quorate-ensemble"
	read -r classes <"jars.$id.out" && ask "release.$id" 0 zk_installed "$classes"
	# A stopped server has a placeholder id that begins with 0. Without a process, the owner of the data counts as its user.
	case $id in
	0*) ask "owner.$id" 0 stat -L -c %U -- "$(zk_key dataDir "config.$id.out")" ;;
	*) ask "owner.$id" 0 stat -c %U -- "/proc/$id" ;;
	esac
	user=$(sed -n 's/^User=//p' "unit.$id.out")
	[ -n "$user" ] || read -r user <"owner.$id.out"
	ask "folder.$id" 0 zk_may_write "${user:-root}" "${file%/*}"
	ask "lists.$id" 0 zk_lists "$id"
	zk_read_id "myid.$id.out"
	[ ! -d "/proc/$id" ] || [ -z "$zk_myid" ] || ask "session.$id" 0 zk_session_of "$id" "$zk_myid"
	# The remaining questions identify a server that did not answer.
	[ ! -s "session.$id.out" ] || return 0
	ask "here.$id" 0 zk_ids_here "$id"
	ask "epochs.$id" 0 zk_epochs "$(zk_key dataDir "config.$id.out")"
}

zk_probe() {
	# A name that an ensemble without one could get.
	ask token 0 od -An -N 16 -tx1 /dev/urandom
	ask processes 0 zk_processes
	while read -r id where unit; do
		[ "$where" = host ] || continue
		zk_probe_one "$id" "$unit" :
	done <processes.out
	zk_probe_stopped
}
zk_probe
