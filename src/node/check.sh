# What every node check is made of. Its standard output becomes one JSON document; every byte that others wrote
# travels in base64, so that nothing a node says can break it. Answers wait in memory-backed files, never on a data disk.
#
# A process costs a host about a millisecond, and every run looks at every node: so the shell itself does what it can.

# NAME SECONDS COMMAND…: keeps its exit code, also in $asked, and its output. 0 seconds for what sees to its own deadline
# or cannot hang, e.g. a shell function.
ask() {
	asking=$1 seconds=$2
	shift 2
	if [ "$seconds" = 0 ]; then
		"$@" >"$asking.out" 2>"$asking.err" </dev/null
	else
		timeout -k 1 "$seconds" "$@" >"$asking.out" 2>"$asking.err" </dev/null
	fi
	asked=$?
	echo "$asked" >"$asking.code"
}

# NAME TEXT: what is known already, so that there are no errors.
tell() {
	printf %s "$2" >"$1.out"
	echo 0 >"$1.code"
}

# What is asked for any service; leaves $pid (one live process, or nothing) to the plugin's part.
look() {
	free=''
	# Process 1 is root's. Who is not root sees most of a host all the same, and takes every disk for a read-only one.
	[ -O /proc/1 ] || tell rights none
	if quorate_near "$dir"; then
		tell path "$quorate_path"
		looked_at=$quorate_near
		quorate_mounted "$looked_at"
		looked_mount=$quorate_mounted
		# Nobody waits for a disk that hangs; one that does not has answered long before systemd has.
		stat -f -c '%i %S %b %a %f' -- "$quorate_near" >.free 2>/dev/null &
		free=$!
		if [ -w "$quorate_near" ]; then tell mount rw; else tell mount ro; fi
		ask aside 0 quorate_asides "$quorate_path"
	fi
	ask unit 3 systemctl show -p Id -p LoadState -p ActiveState -p UnitFileState -p NRestarts -p Result -p MainPID \
		-p ControlGroup -p FragmentPath -p DropInPaths -p EnvironmentFiles -p InvocationID -p RequiredBy -p BoundBy \
		-p ConsistsOf -- "$unit"
	pid='' main='' cgroup='' name='' id='' started_as='' has_failed='' needed_by=''
	while IFS='=' read -r key value; do
		case $key=$value in
		Id=*) id=$value ;;
		MainPID=*) main=${value#0} ;;
		ControlGroup=*) cgroup=$value ;;
		InvocationID=*) started_as=$value ;;
		ActiveState=failed | ActiveState=activating) has_failed=yes ;;
		RequiredBy=?* | BoundBy=?* | ConsistsOf=?*) needed_by=yes ;;
		esac
	done <unit.out
	[ -z "$needed_by" ] || ask dependents 0 quorate_dependents "$unit"
	[ ! -e "/var/lib/quorate/$service/dependents" ] || tell stopped-dependents yes
	[ -z "$has_failed" ] || [ -z "$started_as" ] || [ -n "$main" ] || ask last-log 0 look_last_log "$started_as"
	[ -z "$main" ] || read -r name <"/proc/$main/comm"
	if [ "$name" = "$process" ]; then
		pid=$main
		tell pids "$pid
"
	else
		ask pids 0 quorate_pids "$process" "$unit" "$dir" "$cgroup"
		read -r pid <pids.out
		pid=${pid:-$main}
	fi
	for mark in latch intent started fenced; do
		file=/var/lib/quorate/$service/$mark
		ask "$mark" 0 look_mark "$file"
		[ "$asked" = 0 ] || ! read -r line <"$mark.err" || case $line in
		*": No such file"*)
			# Plugins read it as cat says it.
			echo "cat: $file: No such file or directory" >"$mark.err"
			echo 1 >"$mark.code"
			;;
		*) ask "$mark" 0 cat -- "$file" ;;
		esac
	done
	# In 0.1.0 the fence of an alias lay under that.
	ask fence 0 test -e "/etc/systemd/system/${id:-$unit}.d/quorate-fence.conf" -o -e "/etc/systemd/system/$unit.d/quorate-fence.conf"
	line=none lock=/run/quorate/$unit.lock
	[ ! -e "$lock" ] || { line=''; read -r line <"$lock"; }
	tell lock "$line"
	# On a busy host it may not even have begun.
	[ -z "$free" ] || if read -r line <.free; then
		tell disk-free "$line"
	else
		kill "$free"
		ask disk-free 3 stat -f -c '%i %S %b %a %f' -- "$quorate_near"
	fi
	[ -z "${quorate_log_dir-}" ] || look_log
}

# INVOCATION: the end of the journal of a failed start, without stack traces. Lines from before the last change of the data
# say nothing about the data that is there now: an operator may have repaired it since.
look_last_log() {
	changed=0
	for time in $(timeout 1 stat -c %Z -- "$dir" "$dir"/* "$dir"/*/* "$dir"/*/*/* ${quorate_log_dir:+"$quorate_log_dir"/*/*} 2>/dev/null); do
		[ "$time" -le "$changed" ] || changed=$time
	done
	timeout 2 journalctl -q -n 500 --no-pager -o cat --since "@$((changed > 2 ? changed - 2 : 0))" "_SYSTEMD_INVOCATION_ID=$1" |
		sed -e '/^goroutine [0-9].*\[/,$d' -e '/^[[:space:]]*at [^ ]*(.*)$/d' | tail -n 60 | cut -c 1-2000
}

# The same for a log that has its own directory.
look_log() {
	quorate_near "$quorate_log_dir" || return
	tell log-path "$quorate_path"
	log_at=$quorate_near
	quorate_mounted "$log_at"
	log_mount=$quorate_mounted
	if [ -w "$log_at" ]; then tell log-mount rw; else tell log-mount ro; fi
	ask log-disk-free 2 stat -f -c '%i %S %b %a %f' -- "$log_at"
}

# What tells a wiped disk from one that is not mounted (mount_proof.ts). It is needed only where a mark says that there was data,
# and the plugin has found none.
look_place() {
	line=''
	[ ! -e disk.out ] || read -r line <disk.out
	case $line in '' | *' blank'*) ;; *) return ;; esac
	mark=/var/lib/quorate/$service/latch
	[ -e "$mark" ] || mark=${mark%/*}/started
	[ -e "$mark" ] || return
	ask disk-place 0 look_mount "$mark"
	[ -n "${quorate_log_dir-}" ] || return
	looked_at=$log_at looked_mount=$log_mount
	ask log-disk-place 0 look_mount "$mark"
}

# MARK: nothing where a disk was mounted or unmounted since the look began.
look_mount() {
	quorate_mounted "$looked_at" && [ "$quorate_mounted" = "$looked_mount" ] && quorate_mount || return
	quorate_uuid "$quorate_source"
	printf '%s\n' "mount=$quorate_mount" "fsUuid=$quorate_uuid"
	quorate_mounted "$1" && [ "$quorate_mounted" = "$looked_mount" ] && echo holdsMark=yes
	# shellcheck disable=SC2046
	echo times=$(stat -c '%W %Y' -- "$(printf %b "${quorate_mount#* }")" "$1")
	look_uuids
}

look_uuids() (
	# shellcheck disable=SC2046
	if cd /dev/disk/by-uuid; then set -- *; else set -- $(timeout 2 blkid -c /dev/null -s UUID -o value); fi
	echo "attached=$*"
)

# FILE: a mark, which is text. Without a process, so that it is the shell that says in its own words why it cannot read it.
look_mark() {
	while IFS= read -r line; do printf '%s\n' "$line"; done <"$1" && printf %s "$line"
}

# All answers of one service (what begins with a dot is none): names, sizes and times, and then the bytes of all in that order.
pack() {
	set -- *
	printf '"files":['
	stat -c '["%n",%s,%.3Z],' -- "$@"
	printf '0],"bytes":"'
	cat -- "$@" >all
	base64 -w 0 all
	printf '"'
}
