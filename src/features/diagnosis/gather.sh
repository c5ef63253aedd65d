# Reads whole classes of facts about the host of a member. It changes nothing, and only publish.sh sends its answers. gather.ts sets
# $own_pid, $has_unit, $ports, $hosts, $named and $budget, and lists the parts.
# shellcheck shell=sh disable=SC2013,SC2016,SC2044,SC2046,SC2086,SC2154 # Lists of paths without blanks are split into words.

stat_format='%n|%U:%G|%a|%F|%s|%Y|%Z'

# ROUNDS PART…: runs each part in the background, for 1/ROUNDS of what is left of $budget seconds. A part that hangs, as on a dead
# disk or an overloaded host, has no answer, and the others keep theirs.
# Reads: begun, budget (from the caller).
diagnosis_run() {
	read -r uptime _ </proc/uptime
	patience=$(((budget - ${uptime%.*} + ${begun%.*}) / $1)) parts=''
	[ "$patience" -ge 1 ] || patience=1
	shift
	for part; do
		("diagnosis_$part" >".$part" 2>/dev/null </dev/null; mv ".$part" "$part.out" && echo 0 >"$part.code") &
		parts="$parts $!"
	done
	(
		trap 'kill "$sleeper"; exit' TERM
		sleep "$patience" &
		sleeper=$!
		wait "$sleeper" && kill -s KILL $parts
	) &
	watchdog=$!
	wait $parts
	kill "$watchdog"
}

# What defines the service: the files of its unit, or its manifest. Leaves $cgroup to the other parts.
# Reads: has_unit (from src/features/diagnosis/gather.ts); own_pid, unit (from the caller).
diagnosis_definition() {
	cgroup=''
	: >.definition
	if [ -n "$has_unit" ]; then
		ask state 3 env TZ=UTC systemctl show -- "$unit"
		ask definition 3 systemctl cat -- "$unit"
		cgroup=$(sed -n 's/^ControlGroup=//p' state.out)
		{ cat definition.out; grep -E '^(Exec[A-Za-z]*|SourcePath)=' state.out; start_environment_files <state.out; } >.definition
	else
		sv_check "$unit"
		ask state 0 sv_show 3 "$unit" LoadState ActiveState UnitFileState
		[ ! -s manifest.out ] || cat manifest.out >.definition
	fi
	[ -z "$own_pid" ] || { quorate_process_words "$own_pid"; readlink "/proc/$own_pid/exe"; } >>.definition
}

# [OPTION…]: masks the secrets in standard input, and collects them for the filter of the logs.
# Reads: compare, public (from the caller).
diagnosis_masked() {
	quorate_mask_secrets opaque=1 list=.secrets "compare=$compare" "public=$public" "$@"
}

# Prints the absolute paths in standard input, outside comments, URLs and the values of secrets.
diagnosis_paths_in() {
	quorate_mask_secrets | sed -E '/^[[:space:]]*Documentation=/d;s,file://,,g;s,://[^ ]*,,g' |
		grep -oE '(^|[ =:,"'\''])[-+!@]*/[A-Za-z0-9_][A-Za-z0-9_.@%+/-]*' | sed -E 's,^[^/]*,,;s,/+$,,' | grep -vE '%|^/(proc|sys|dev)(/|$)'
}

# FILE…: for each start script among them, prints the scripts beside it that it names. It usually computes their directory.
diagnosis_scripts_of() {
	for script; do
		[ -f "$script" ] && [ -x "$script" ] && [ "$(head -c 2 -- "$script")" = '#!' ] || continue
		for called in $(quorate_read "$script" | head -c 40000 | grep -oE '/[A-Za-z0-9_.-]+[.]sh' | sort -u | head -n 10); do
			[ ! -f "${script%/*}$called" ] || echo "${script%/*}$called"
		done
	done
}

# Follows the paths in the definition to the files of settings, and prints these. Leaves all paths in .paths. Only one host gets
# $named, so the settings among the data are found in another way, which is the same on all hosts.
# Reads: dir, unit (from the caller); named (from empty_named_paths).
diagnosis_settings() {
	stem=${unit%%[-@.]*}
	{
		diagnosis_paths_in <.definition
		for file in $named; do case $file in "$dir"/*) ;; *) echo "$file" ;; esac; done
		ls -d "/etc/$stem"/*.conf "/etc/default/$stem"
	} >.paths
	listed=" $(start_environment_files <state.out | tr '\n' ' ')" done_with=' ' stored=''
	for round in 1 2; do
		# The data comes last, because its disk may hang.
		[ "$round" = 1 ] || stored=$(timeout 1 find -H "$dir" -maxdepth 1 -type f -size -40k)
		for file in $(sort -u .paths | head -n 150) $stored; do
			case $done_with in *" $file "*) continue ;; esac
			case $file in
			*/systemd/*) continue ;;
			*.conf | *.cfg | *.cfg.* | *.properties | *.yml | *.yaml | *.toml | *.ini | *.env | *.jaas | /etc/default/* | /etc/sysconfig/*) ;;
			*) case $listed in *" $file "*) ;; *) continue ;; esac ;;
			esac
			done_with="$done_with$file "
			[ -f "$file" ] || continue
			quorate_read "$file" | head -c 40000 | sed '/^[[:space:]]*[#;]/d;/-----BEGIN/,/-----END/d' >.one
			printf '\n@@ %s\n' "$file"
			cat .one
			diagnosis_paths_in <.one >>.paths
		done
	done
	# The other paths of the definition may be on a disk that hangs.
	programs=$(grep -oE '[{] path=[^ ]+|[^ ]+[.]sh( |$)' .definition | diagnosis_paths_in | sort -u)
	{ diagnosis_scripts_of $programs; printf '%s\n' $named; } >>.paths
}

# Copies paths, and adds the directories above them.
diagnosis_with_directories() {
	awk '{ while ($0 != "" && !seen[$0]++) { print; sub(/\/[^\/]*$/, "") } }' | head -n 300
}

# Owners, modes and times of those paths, of their directories, and of the data.
# Reads: dir, log_dir (from the caller); stat_format (from src/features/diagnosis/gather.sh).
diagnosis_files() {
	set -- $({ cat .paths; printf '%s\n' "$dir" $log_dir /tmp; } | diagnosis_with_directories)
	echo '@@ named'
	stat -L -c "$stat_format" -- "$@"
	for file; do [ -e "$file" ] || echo "$file|missing|$([ ! -L "$file" ] || readlink -m -- "$file")"; done
	echo '@@ data'
	find -H "$dir" $log_dir -mindepth 1 -maxdepth 4 | grep -v '[[:space:]]' | head -n 400 >.data
	[ ! -s .data ] || stat -c "$stat_format" -- $(cat .data)
	echo '@@ attributes'
	lsattr -d -- "$dir" $log_dir $(cat .data) | grep -E '^[^ ]*[ia][^ ]* '
}

# cksum reads a gigabyte a second. The checksum of a script, or of a file that is no program, may reveal a secret. So it is cut to
# 16 bits, and is sent only if hosts are compared.
# Reads: compare (from the caller).
diagnosis_checksums() {
	set -- \( -perm /111 -o -name '*.jar' \) ! -name '*.sh'
	diagnosis_sums "$@"
	diagnosis_sums ! \( "$@" \) | awk -v "compare=$compare" '{ $1 = compare ? $1 % 65521 : 0; $2 = 0; print }'
}

# TEST…: the checksums of the files that pass these tests of find.
# Reads: dir (from the caller).
diagnosis_sums() {
	find -L $(sort -u .paths | head -n 150) -maxdepth 0 -type f -size -200M ! -name '*.log' ! -name '*.out' ! -name '*.pid' \
		! -path '/var/log/*' ! -path '*/systemd/*' "$@" -exec cksum -- {} +
	find -H "$dir" -maxdepth 1 -type f -size -2 "$@" -exec cksum -- {} +
}

# Reads: dir, log_dir (from the caller).
diagnosis_disks() {
	for place in "$dir" $log_dir / /tmp /run /var/log; do
		# A directory may be missing because of what is mounted above it.
		nearest=$place
		until [ -e "$nearest" ]; do nearest=$(dirname -- "$nearest") || break; done
		echo "$place|$(stat -f -c '%S %b %a %c %d' -- "$nearest")|$(findmnt -n -r -o TARGET,FSTYPE,OPTIONS -T "$nearest" | tail -n 1)"
	done
}

# PEM files and Java's stores. A JKS file has its certificates in the clear, each after the text X.509 and its length.
diagnosis_certificates() {
	for file in $(find -L $(sort -u .paths | head -n 150) -maxdepth 0 -type f -size -100k ! -name '*.jar'); do
		case $(od -An -N4 -tx1 "$file") in
		' fe ed fe ed' | ' ce ce ce ce')
			echo "@@ $file"
			quorate_read "$file" | od -An -v -tx1 | tr -d ' \n' | awk '{
				for (count = split($0, part, "0005582e353039"); ++n < count;) {
					for (size = i = 0; i++ < 8;) size = size * 16 + index("123456789abcdef", substr(part[n + 1], i, 1))
					print "hex " substr(part[n + 1], 9, 2 * size)
				}
			}'
			;;
		' 30 8'*)
			command -v openssl >/dev/null || continue
			echo "@@ $file"
			diagnosis_pkcs12 "$file" || echo locked
			;;
		*)
			! grep -q '^-----BEGIN CERTIFICATE' "$file" || { echo "@@ $file" && quorate_read "$file"; }
			;;
		esac
	done | sed -nE '/^(@@ |hex |locked$)/p;/^-----BEGIN CERTIFICATE-----/,/^-----END CERTIFICATE-----/p'
}

# FILE: opens it with the passwords in the settings. They reach openssl in its environment, which other users cannot read.
diagnosis_pkcs12() {
	{ cat settings.out .definition | sed -nE 's/\r$//;s/^[^=]*[Pp]assword *= *//p' | sort -u | head -n 6; echo; } | {
		while IFS= read -r password; do
			for legacy in '' -legacy; do
				! quorate_read "$1" | STORE_PASSWORD=$password openssl pkcs12 $legacy -nokeys -passin env:STORE_PASSWORD || exit 0
			done
		done
		exit 1
	}
}

diagnosis_network() {
	for what in addr link rule neigh; do echo "@@ $what" && ip -o "$what" | head -n 200; done
	echo '@@ route'
	{ ip -o route show table all; ip -o -6 route; } | grep -vE '^(local|broadcast|multicast|anycast|fe80)' | head -n 200
	echo '@@ qdisc'
	tc qdisc | head -n 50
	echo '@@ resolver'
	grep -hE '^(nameserver|search|hosts:)' /etc/resolv.conf /etc/nsswitch.conf
}

# Reads: hosts (from the caller).
diagnosis_names() {
	for host in $hosts; do
		(
			found=$(timeout 2 getent ahosts "$host")
			code=$?
			found=$(printf '%s' "$found" | awk '!seen[$1]++ { printf "%s ", $1 }')
			case $host in *:*) found=$host ;; *[!0-9.]*) ;; *) found=$host ;; esac
			echo "$host|$found|$([ -z "$found" ] || ip -o route get "${found%% *}" 2>&1 | head -n 1)|$code"
		) &
	done
	wait
}

# Container runtimes and Kubernetes keep thousands of rules that differ between hosts.
diagnosis_filters() {
	for what in 'nft -s list ruleset' iptables-legacy-save ip6tables-legacy-save; do
		# The legacy tools would load their kernel modules.
		case $what in ip6*) [ -e /proc/net/ip6_tables_names ] || continue ;; ip*) [ -e /proc/net/ip_tables_names ] || continue ;; esac
		timeout 3 $what || [ $? = 127 ] || echo "# unread"
	done >.rules
	[ -s .rules ] || command -v nft >/dev/null || timeout 3 iptables-save >.rules
	awk '$1 == "chain" { chain = $2 } { $1 = $1; print (/^[-:*#]/ ? "" : chain ": ") $0 }' .rules | grep -vE 'KUBE-|cali-|CNI-|CILIUM' | head -n 400
}

# Lines of NAME=VALUE.
diagnosis_system() {
	echo '@@ host'
	echo "kernel release=$(uname -r)"
	[ ! -e /sys/fs/selinux/enforce ] || echo "SELinux enforcement=$(cat /sys/fs/selinux/enforce)"
	user=$(sed -n 's/^User=//p' state.out)
	[ -z "$user" ] || grep -q '^DynamicUser=yes' state.out || echo "account $user=$(id -Gn -- "$user" || echo missing)"
	echo '@@ load'
	grep -E '^Mem(Total|Available)' /proc/meminfo
	grep '^btime' /proc/stat
	grep -H '^some' /proc/pressure/*
	echo '@@ sysctl'
	sysctl -a -r '^(net[.](core|ipv[46]|netfilter)|vm|fs)[.]|^kernel[.](pid_max|threads-max)' | grep -E '= [-0-9[:space:]]+$' |
		grep -vE '[.](conf|neigh)[.]|key|secret|[-_](nr|state|count)( |_)|quota'
	grep -H '' /proc/sys/net/ipv4/conf/all/rp_filter /proc/sys/net/ipv6/conf/all/disable_ipv6 | sed 's,/proc/sys/,,;s,/,.,g;s,:, = ,'
}

# Reads: own_pid (from the caller).
diagnosis_process() {
	[ -n "$own_pid" ] && [ -e "/proc/$own_pid/exe" ] || return 0
	echo '@@ environ' && quorate_process_variables "$own_pid" && echo
	echo '@@ cmdline' && quorate_process_words "$own_pid" && echo
	for what in limits status; do echo "@@ $what" && cat "/proc/$own_pid/$what"; done
	echo '@@ exe'
	readlink "/proc/$own_pid/exe"
	echo '@@ descriptors'
	find "/proc/$own_pid/fd" -mindepth 1 | wc -l
	echo '@@ cgroup'
	group=$(sed -n 's/^0:://p' "/proc/$own_pid/cgroup")
	while [ -n "${group#/}" ]; do
		(cd "/sys/fs/cgroup$group" && grep -H '' memory.max memory.high pids.max cpu.max io.max cgroup.freeze)
		group=${group%/*}
	done
}

# PID: prints it with its state, where it waits, its cgroup and its command line.
diagnosis_describe() {
	read -r stat <"/proc/$1/stat" || return 0
	stat=${stat##*) }
	words=$(quorate_process_words "$1" | diagnosis_masked literal=1 compare= | tr '\n' ' ' | cut -c 1-2000)
	echo "$1|${stat%% *}|$(cat "/proc/$1/wchan")|$(sed -n '$s/^[^/]*//p' "/proc/$1/cgroup")|$words"
}

# PID: whether it is a script of Quorate, or runs below one. login_shell_and_sudo.ts starts every script with these words.
diagnosis_is_quorate() {
	while [ "${1:-0}" -gt 1 ]; do
		! quorate_process_mentions "$1" 'begin" >&2; shift 2; eval "$s"' || return 0
		set -- $(sed -n 's/^PPid://p' "/proc/$1/status")
	done
	return 1
}

# The processes of the unit, those that listen on the service's ports, and those that have its data open.
# Reads: cgroup, dir, log_dir, ports (from the caller).
diagnosis_holders() {
	echo '@@ unit'
	[ -z "$cgroup" ] || for one in $(cat "/sys/fs/cgroup$cgroup/cgroup.procs" "/sys/fs/cgroup/systemd$cgroup/cgroup.procs" | head -n 8); do
		diagnosis_describe "$one"
	done
	set -- -lname "$(readlink -m -- "$dir")/*"
	[ -z "$log_dir" ] || set -- "$@" -o -lname "$(readlink -m -- "$log_dir")/*"
	echo '@@ ports'
	for port in $ports; do
		for inode in $(sed -n "1d;/:0000 0A /!q;/:$(printf %04X "$port") /p" /proc/net/tcp | awk '{ print $10 }') \
			$(sed -n "1d;/:0000 0A /!q;/:$(printf %04X "$port") /p" /proc/net/tcp6 | awk '{ print $10 }'); do
			echo "socket:[$inode] $port"
			set -- "$@" -o -lname "socket:?$inode]"
		done
	done
	timeout 3 find /proc/[0-9]*/fd -mindepth 1 \( "$@" \) -printf '%h %l\n' | sed -E 's,^/proc/([0-9]+)/fd,\1,' >.open
	echo '@@ open'
	head -n 300 .open
	echo '@@ processes'
	for one in $(cut -d ' ' -f 1 .open | sort -u | head -n 24); do diagnosis_is_quorate "$one" || diagnosis_describe "$one"; done
}

# The units that this one needs or waits for, and the jobs that systemd has not completed.
# Reads: has_unit (from src/features/diagnosis/gather.ts).
diagnosis_dependencies() {
	[ -n "$has_unit" ] || return 0
	set -- $(sed -nE 's/^(Requires|Requisite|BindsTo|Wants|After)=//p' state.out | tr ' ' '\n' | grep -v '["\\*?]' | sort -u)
	[ $# = 0 ] || timeout 3 systemctl show -p Id -p LoadState -p ActiveState -- "$@"
}

# The variables that systemd gives to every unit.
# Reads: has_unit (from src/features/diagnosis/gather.ts).
diagnosis_environment() {
	[ -z "$has_unit" ] || timeout 3 systemctl show-environment
}

# The names of the running services and timers. A description may be a command line with a secret.
diagnosis_services() {
	timeout 3 systemctl list-units --plain --full --no-legend --type=service,timer --state=running,waiting | awk '{ print $1 }'
}

# Reads a journal from its end, and prints it in order. Of each entry that a process repeats, with its exception, the first and the last
# four stay. Otherwise a flood of one error would push out the error that began it. The file .omitted gets the time of the last
# entry of each kind, and the number of those from the last ten minutes that were left out.
diagnosis_without_repeats() {
	awk '{ entry = $0 "\n" entry }
		$4 ~ /^[A-Za-z0-9_.$]+(Exception|Error):?$/ || $4 $5 == "Causedby:" { next }
		{
			shape = entry
			gsub(/[0-9a-f]/, "", shape)
			shape = $3 shape
			if (!count) ended = $1
			if (!seen[shape]) newest[shape] = $1
			if (++seen[shape] > 5 && $3 !~ /^systemd/) {
				delete kept[oldest[shape]]
				if ($1 > ended - 600) omitted[newest[shape]]++
			}
			kept[oldest[shape] = ++count] = entry
			entry = ""
		}
		END {
			for (time in omitted) print time, omitted[time] >".omitted"
			printf "%s", entry
			for (; count > 0; count--) printf "%s", kept[count]
		}'
}

# The logs, and the files that they name, the latest first. These may be on a disk that hangs.
# Reads: stat_format (from src/features/diagnosis/gather.sh).
diagnosis_logs() {
	diagnosis_log_lines | tee .logged
	printf '\n@@ paths\n'
	set -- $(grep -aoE '/[A-Za-z0-9_.@+/-]*[A-Za-z0-9_]' .logged | grep -vE '^/(/|[0-9]|(proc|sys|dev)/)|[.](go|jar)$' |
		tac | diagnosis_with_directories)
	timeout 1 stat -L -c "$stat_format" -- "$@" 2>.absent
	sed -n "s,^[^/]*'\\(/.*\\)': No such file.*,\\1|missing,p" .absent
}

# Reads: has_unit (from src/features/diagnosis/gather.ts); own_pid, unit (from the caller).
diagnosis_log_lines() {
	if [ -n "$has_unit" ]; then
		echo '@@ urgent'
		timeout 2 journalctl -q -n 30 -p err --no-pager -o short-unix -u "$unit" | cut -d ' ' -f 1
		echo '@@ journal'
		# A few stack traces would fill the whole answer.
		timeout 3 journalctl -q -r -n 5000 --no-pager -o short-unix -u "$unit" | grep -vE '\]:[[:space:]]+(at [^ ]+\(|[.]{3} [0-9])' |
			cut -c 1-2500 | diagnosis_without_repeats | tail -n 300 | tail -c 120000
		printf '\n@@ omitted\n'
		head -n 300 .omitted
	else
		echo '@@ output'
		if [ -s last-log.out ]; then cat last-log.out; else sv_logs "$unit"; fi
		printf '\n@@ supervisor\n'
		[ -n "$own_pid" ] || sv_errors "$unit"
	fi
	for file in $({
		[ -z "$own_pid" ] || find "/proc/$own_pid/fd" \( -lname '/var/log/*' -o -lname '*[!0-9].log' -o -lname '*.out' \) -printf '%l\n'
		find "/var/log/${unit%%[-@.]*}" $(grep -E '/logs?(/|$)' .paths | grep -vx /var/log) -maxdepth 1 -type f -mmin -1440 \
			\( -name '*[!0-9].log' -o -name '*.out' \)
	} | sort -u | head -n 5); do
		[ -f "$file" ] || continue
		printf '\n@@ %s\n' "$file"
		quorate_open "$file" && tail -c 20000 <&8 | sed 1d
	done
	printf '\n@@ kernel\n'
	timeout 2 journalctl -q -k -p warning --since -1h -n 40 --no-pager -o short-unix | cut -c 1-400
}

# Lines of SECONDS TEXT for the last changes of packages.
diagnosis_packages() {
	if [ -e /var/log/dpkg.log ]; then
		tail -n 2000 /var/log/dpkg.log | grep -E '^[^ ]+ [^ ]+ (install|upgrade|remove|purge) ' | tail -n 40 >.packages
		cut -d ' ' -f 1,2 .packages | date -f - +%s | paste -d ' ' - .packages | cut -d ' ' -f 1,4-
	else
		timeout 3 rpm -qa --qf '%{INSTALLTIME} install %{NAME} <none> %{VERSION}-%{RELEASE}\n' | sort -n | tail -n 40
	fi
}
