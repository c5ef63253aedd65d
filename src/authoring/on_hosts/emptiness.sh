# Proves that a host has nothing of a service. None of this uses the plugin's own functions, which are not proven yet.

# UNIT PROCESS PORTS DIR…: prints each reason why the host is not empty, as a clause. Fails if it cannot check something.
# Reads: quorate_name (from quorate_name).
empty_objections() (
	unit=$1 process=$2 ports=$3
	shift 3
	for tool in awk find; do command -v "$tool" >/dev/null || { quorate_fail "$tool is not installed"; exit; }; done
	state=$(sv_value "$unit" ActiveState) && [ -n "$state" ] || { quorate_fail "systemd does not report the state of $unit"; exit; }
	case $state in inactive | failed) ;; *) echo "$unit is $state" ;; esac
	# The plugin may name the wrong unit, so every process of that name counts.
	quorate_processes "$process" | while read -r pid _; do echo "$process runs as process $pid"; done
	[ -r /proc/net/tcp ] || { quorate_fail 'cannot read /proc/net/tcp'; exit; }
	for port in $ports; do
		! grep -qsE "^ *[0-9]+: [0-9A-F]+:$(printf %04X "$port") [^ ]+ 0A " /proc/net/tcp /proc/net/tcp6 || echo "port $port is in use"
	done
	quorate_name "$unit"
	for entry in "/etc/systemd/system/$quorate_name.d"/*quorate* "/run/systemd/system/$quorate_name.d"/*quorate* /var/lib/quorate/quorate-check; do
		[ ! -e "$entry" ] || echo "Quorate has managed the service here: $entry exists"
	done
	for dir; do
		dir=$(quorate_real_path "$dir") && empty_directory "$dir" && empty_marks "$dir" || exit
	done
	empty_neighbours "$unit" && empty_named_paths "$unit"
)

# UNIT: prints the other units that systemd would stop when the check starts or stops UNIT.
empty_neighbours() {
	dependents=$(sv_dependents "$1") && rivals=$(sv_show 10 "$1" Conflicts ConflictedBy) ||
		{ quorate_fail "systemd does not report the dependencies of $1"; return; }
	for other in $dependents; do echo "$other is active, and would stop with $1"; done
	for other in $(printf '%s\n' "$rivals" | sed -n 's/^Conflict[A-Za-z]*=//p'); do
		case $(sv_value "$other" ActiveState) in inactive | failed) ;; *) echo "$other may be active, and would stop when $1 starts" ;; esac
	done
}

# DIR: objects unless DIR is missing or empty, and none of its former data is set aside.
empty_directory() {
	for entry in "$1".quorate-*; do [ ! -e "$entry" ] && [ ! -L "$entry" ] || echo "$entry exists"; done
	[ -e "$1" ] || return 0
	[ -d "$1" ] || { echo "$1 exists, and is not a directory"; return; }
	entry=$(timeout 10 find "$1" -mindepth 1 ! \( -name lost+found -type d \) -print -quit) || { quorate_fail "cannot list $1"; return; }
	[ -z "$entry" ] || echo "$1 is not empty: it has ${entry#"$1"/}"
}

# DIR: objects if a mark of a real service names DIR, or a path in it. A wiped member has only its latch left.
empty_marks() {
	for mark in /var/lib/quorate/*/latch /var/lib/quorate/*/started; do
		[ -e "$mark" ] && [ "${mark%/*}" != /var/lib/quorate/quorate-check ] || continue
		marked=$(sed -n 's/^dataPath=//p' "$mark") && [ -n "$marked" ] || { quorate_fail "cannot read $mark"; return; }
		case $marked/ in "$1"/*) ;; *) case $1/ in "$marked"/*) ;; *) continue ;; esac ;; esac
		echo "$mark records a member with its data in $marked"
	done
}

# UNIT: the plugin may name the wrong data directory, and the unit would then start on real data. So the paths that the unit and its
# environment files name must have no files either, as far as they are in the usual places for data.
empty_named_paths() {
	named=$(start_properties 10 "$1" StateDirectory) || return
	{
		printf '%s\n' "$named" | sed '/ (ignore_errors=[a-z]*)$/d;/^StateDirectory=./s|[= ]| /var/lib/|g'
		start_files_of "$1" | while IFS= read -r file; do quorate_read "$file" 2>/dev/null | grep -v '^[[:space:]]*[#;]'; done
	} | tr -c '[:alnum:]/._@+-' '\n' | grep -E '^/(var/lib/.|var/db/.|srv/.|mnt/.|data)' | sort -u | while read -r path; do
		[ -e "$path" ] || continue
		entry=$(timeout 10 find -H "$path" -type f ! -empty ! -perm -100 -print -quit) || { quorate_fail "cannot list $path"; exit; }
		[ -z "$entry" ] || echo "$1 uses $path, where $entry may be data"
	done
}
