# The preflight (S12): proves that a node can start a service before a member is removed for it. The service's own unit is started
# once, in its own network, with an empty folder in place of the data, and with everything else read-only. The caller sets `node`,
# `unit`, `dir` (the data directory), `called` (the service's name in messages) and `file` (the environment file that Quorate
# writes), and then calls quorate_trial, _can_try, _trial_files, _trial_unit, _trial_start, and _trial_well or _trial_tells.

# Sets trial_shown, what systemd knows of the unit. A question costs it a hundredth of a second, so all is asked at once.
# Reads: unit (from the caller).
quorate_unit_show() {
	trial_shown=$(start_show 10 "$unit" -p Id -p LoadState -p User -p DynamicUser -p RootDirectory -p RootImage -p RuntimeDirectory \
		-p StateDirectory -p CacheDirectory -p LogsDirectory) || quorate_fail "systemctl show $unit failed"
}

# Checks that the user, folder and environment files of the unit in trial_shown exist. Sets trial_own if the unit has a user or a
# root that another unit cannot get.
# Reads: called, file (from the caller); dir, node, unit (from the caller); start_file (from start_names_file).
# Reads: trial_shown (from quorate_unit_show or sv_can_start).
quorate_unit_fits() {
	trial_own='' trial_makes='' trial_name=$unit quorate_user='' trial_now="correct $unit on $node, or what it names"
	while IFS= read -r trial_line; do
		case $trial_line in
		DynamicUser=yes | RootDirectory=/* | RootImage=/*) trial_own=${trial_line%%=*} ;;
		RuntimeDirectory=?* | StateDirectory=?* | CacheDirectory=?* | LogsDirectory=?*) trial_makes="$trial_makes ${trial_line#*=}" ;;
		User=*) quorate_user=${trial_line#*=} ;;
		Id=*) trial_name=${trial_line#*=} ;;
		esac
	done <<-end
		$trial_shown
	end
	while IFS= read -r trial_line; do
		trial_named=${trial_line#*=}
		case $trial_line in
		User=?*) [ -n "$trial_own" ] || id -u -- "$trial_named" >/dev/null 2>&1 || { quorate_refuse "$node has no user $trial_named, as which $unit runs $called" "$trial_now"; return; } ;;
		WorkingDirectory=/*)
			# A parent of the data directory is created with it.
			case $dir/ in "${trial_named%/}"/*) continue ;; esac
			# systemd makes these before each start, and may take them away after it.
			for trial_made in $trial_makes; do
				case $trial_named in /run/"$trial_made" | /var/lib/"$trial_made" | /var/cache/"$trial_made" | /var/log/"$trial_made") continue 2 ;; esac
			done
			[ -n "$trial_own" ] || [ -d "$trial_named" ] || {
				quorate_refuse "$node has no directory $trial_named, in which $unit runs $called" "$trial_now"
				return
			}
			;;
		*"(ignore_errors=no)")
			start_names_file "$trial_line" && trial_named=$start_file || continue
			case $trial_named in *[*?[]* | "$file") continue ;; esac
			[ -e "$trial_named" ] || { quorate_refuse "$node has no file $trial_named, which $unit reads" "$trial_now"; return; }
			;;
		esac
	done <<-end
		$trial_shown
	end
}

# Succeeds if systemd can put a file in the place of another for one unit. Otherwise quorate_cannot says what is missing.
quorate_can_bind() {
	quorate_cannot=''
	quorate_can_isolate || { quorate_cannot="that takes systemd 240"; return 1; }
	command -v nsenter >/dev/null || { quorate_cannot="that takes nsenter"; return 1; }
}

# FILE: prints the line of a unit that runs FILE after its process has exited. Such a command also sees the mounts of that
# process, and cannot delete them from there, so it runs in the namespace of systemd.
quorate_after() {
	printf '%s\n' "ExecStopPost=-+/bin/sh -c 'exec nsenter -m -t 1 /bin/sh \"\$\$0\"' $(quorate_unit_word "$1")"
}

# Begins a test start. Sets trial_unit, the name of its unit, and trial_dir, the folder of its files.
# Reads: dir, unit (from the caller); quorate_near, quorate_path (from quorate_near).
quorate_trial() {
	quorate_end_if_read_only
	quorate_check_links "$dir" && quorate_near "$dir" || return
	trial_real=$quorate_path trial_near=$quorate_near trial_dir=/var/lib/quorate/.trial/$unit trial_unit=quorate-trial-$unit
	case $unit in *@*) trial_unit=quorate-trial-$(printf '%s\n' "$unit" | tr @ -) ;; esac
	quorate_trial_over
	# Also clean up after a deadline, or if the reader has gone.
	trap quorate_trial_over EXIT
	trap 'exit 1' HUP INT PIPE TERM
}

# Removes a test start, also one that a killed run has left. Its unit does the same when it stops.
# Reads: trial_dir, trial_unit (from quorate_trial).
quorate_trial_over() {
	[ -e "$trial_dir" ] || return 0
	sv_stop "$trial_unit" 60 2>/dev/null
	[ ! -e "$trial_dir" ] || sh "$trial_dir/over" || rm -rf -- "$trial_dir"
}

# This node can start a unit as $unit is, in a network and with mounts of its own. Otherwise quorate_cannot or trial_why says
# why not.
# Reads: trial_own (from quorate_unit_fits); unit (from the caller).
quorate_can_try() {
	trial_why=''
	quorate_can_bind || return
	[ -z "$trial_own" ] || { trial_why="$unit has $trial_own"; return 1; }
	trial_text=$(systemctl cat -- "$unit") || { trial_why="systemctl cat $unit failed"; return 1; }
	# Quorate's own drop-ins are no part of the unit.
	trial_text=$(printf '%s\n' "$trial_text" | awk '/^# \// { ours = /\/(zz-)?quorate-[a-z]+\.conf$/ } !ours')
	# For such a command systemd keeps nothing read-only (apply_mount_namespace): it would write its log where the real one belongs.
	! printf '%s\n' "$trial_text" | grep -qE '^[[:blank:]]*ExecStart[[:blank:]]*=[[:blank:]]*[-@:]*\+' || { trial_why="$unit has ExecStart=+"; return 1; }
}

# [COMMAND]: makes trial_dir, and trial_scratch, the empty folder in place of the data. The script `over`, which removes all of it and
# runs COMMAND, is written first. Nothing has to survive a crash. A function named by $preflight_fill puts files into
# /proc/self/fd/6, which is that folder before its user gets it.
# Reads: preflight_fill (from the caller); trial_dir, trial_near, trial_real, trial_unit (from quorate_trial).
# Reads: trial_elsewhere (from quorate_has_spare_memory); unit (from the caller).
quorate_trial_files() {
	quorate_sync() { :; }
	umask 022
	trial_scratch=$trial_real.quorate-trial trial_made=${trial_real#"$trial_near"} trial_made=${trial_made#/}
	! mountpoint -q -- "$trial_real" || trial_scratch=$trial_real/.quorate-trial
	[ -z "${trial_elsewhere-}" ] || trial_scratch=$(mktemp -u "$trial_elsewhere/quorate-trial.XXXXXXXX")
	mkdir -p -- "$trial_dir" && cat >"$trial_dir/over" <<-end || return
		echo "quorate-ended \$SERVICE_RESULT \$EXIT_STATUS" >>'$trial_dir/log'
		well=''
		[ ! -e '$trial_dir/well' ] || well=yes
		rm -rf --one-file-system -- '/run/systemd/system/$trial_unit' $(quorate_script_word "$trial_scratch") '$trial_dir'
		rmdir -- '${trial_dir%/*}' 2>/dev/null
		[ -n "\$well" ] || rmdir -- /var/lib/quorate 2>/dev/null
		[ -n "\$well" ] || [ -z $(quorate_script_word "$trial_made") ] || (cd -- $(quorate_script_word "$trial_near") && rmdir -p -- $(quorate_script_word "$trial_made")) 2>/dev/null
		${1-}
		exit 0
	end
	quorate_data_dir "$unit" "$trial_real" && quorate_private_dir "$trial_scratch" && (${preflight_fill:-:}) &&
		quorate_label "$trial_real" /proc/self/fd/6/. && chown -R --reference="$trial_real" /proc/self/fd/6/.
}

# LINES HOST…: writes the unit of the test start, with these lines of the service's own; names of HOSTs are known there. trial_env, if set,
# is read in place of `file`.
# Reads: trial_dir, trial_unit (from quorate_trial).
quorate_trial_unit() {
	trial_lines=$1
	shift
	quorate_trial_network && quorate_trial_hosts "$@" >"$trial_dir/hosts" && (umask 077 && : >"$trial_dir/log") && exec 7<"$trial_dir/log" &&
		quorate_trial_text >"/run/systemd/system/$trial_unit"
}

# Writes the script that gives this node's addresses to a private network. It never changes the node's own network.
# `ip` gets only a pipe, because SELinux lets it neither open a file in /var/lib nor append to the unit's log.
# Reads: trial_dir (from quorate_trial).
quorate_trial_network() {
	cat >"$trial_dir/network" <<-end && { ip -o addr show 2>/dev/null || echo; } | while read -r _ _ family address _; do
		if [ /proc/self/ns/net -ef /proc/1/ns/net ]; then echo quorate-shared-network; exit 1; fi
		for of in ipv4 ipv6; do echo 1 >"/proc/sys/net/\$of/ip_nonlocal_bind"; done 2>/dev/null
		{ [ -s '$trial_dir/addresses' ] && cat '$trial_dir/addresses' | ip -force -batch - >/dev/null 2>&1; } || echo quorate-unaddressed
		exit 0
	end
		case $family/$address in
		inet/127.* | inet6/::1/* | inet6/fe80:*) ;;
		inet/*) echo "addr add ${address%/*} dev lo" ;;
		inet6/*) echo "addr add ${address%/*} dev lo nodad" ;;
		esac
	done >"$trial_dir/addresses"
}

# HOST…: prints a hosts file with these names, because the private network has no name server.
quorate_trial_hosts() {
	cat /etc/hosts
	for trial_host; do
		trial_address=$(quorate_address "$trial_host")
		case $trial_host in *:* | "$trial_address") ;; *) echo "$trial_address $trial_host" ;; esac
	done
}

# The text of a unit that runs the service as $unit does, and nothing beside it: in a network of its own, with an empty folder in
# place of the data, and with all else read-only. What systemd would read of the unit's name is written out. Beside a running member it
# sends no signals, because a start script may first kill what it takes for a stale process.
# Reads: file (from the caller); quorate_beside (from quorate_can_return); trial_dir, trial_real (from quorate_trial).
# Reads: trial_env (from the caller); trial_lines (from quorate_trial_unit); trial_name (from quorate_unit_fits).
# Reads: trial_scratch (from quorate_trial_files); trial_text (from the caller).
quorate_trial_text() {
	name=${trial_name%.service} prefix=${trial_name%.service} instance=''
	case $name in *@*) prefix=${name%%@*} instance=${name#*@} ;; esac
	printf '%s\n' '[Unit]' 'CollectMode=inactive-or-failed'
	printf '%s\n' "$trial_text" | sed -e 's/%%/\x01/g' -e "s/%n/$trial_name/g;s/%N/$name/g;s/%[pP]/$prefix/g;s/%[iI]/$instance/g;s/%j/${prefix##*-}/g" -e 's/\x01/%%/g' |
		trial_file=$file trial_copy=${trial_env-} awk '
		# EnvironmentFile= takes a pattern, and the name of a unit may have a backslash.
		BEGIN { copy = ENVIRON["trial_copy"]; gsub(/\\/, "&&", copy) }
		!goes_on && /^[ \t]*\[/ { of_service = /^[ \t]*\[Service\]/ }
		{ goes_on = /\\$/ }
		of_service && /^[ \t]*EnvironmentFile[ \t]*=/ {
			path = $0
			gsub(/^[^=]*=[ \t]*-?"?|"?[ \t]*$/, "", path)
			gsub(/%%/, "%", path)
			if (copy != "" && path == ENVIRON["trial_file"]) $0 = "EnvironmentFile=" copy
		}
		of_service'
	cat <<-end
		[Service]
		RuntimeMaxSec=60
		$trial_lines
		Restart=no
		OOMScoreAdjust=1000
		KillMode=control-group
		KillSignal=SIGKILL
		SendSIGKILL=yes
		SuccessExitStatus=SIGKILL
		TimeoutStartSec=30
		PIDFile=
		ExecCondition=
		ExecStartPre=
		ExecStartPre=+/bin/sh $(quorate_unit_word "$trial_dir/network")
		ExecStartPost=
		ExecReload=
		ExecStop=
		ExecStopPost=
		$(quorate_after "$trial_dir/over")
		StateDirectory=
		RuntimeDirectory=
		CacheDirectory=
		LogsDirectory=
		ConfigurationDirectory=
		StandardOutput=append:$trial_dir/log
		StandardError=inherit
		NetworkNamespacePath=
		PrivateNetwork=yes
		PrivateTmp=yes
		ProtectSystem=strict
		ReadOnlyPaths=-/home -/root
		${quorate_beside:+SystemCallFilter=~kill:EPERM pidfd_send_signal:EPERM}
		ReadWritePaths=
		ReadWritePaths=$(quorate_unit_word "$trial_real")
		BindPaths=$(quorate_unit_word "$trial_scratch"):$(quorate_unit_word "$trial_real")
		InaccessiblePaths=-/run/docker.sock -/run/containerd -/run/podman -/run/crio -/run/dbus -/run/systemd/private
		BindReadOnlyPaths=$(quorate_unit_word "$trial_dir/hosts"):/etc/hosts
	end
}

# Starts the unit of the preflight.
# Reads: trial_unit (from quorate_trial).
quorate_trial_start() {
	timeout 60 systemctl start -- "$trial_unit" 2>/dev/null
}

# CODE PATTERN: ends the test start, which has exited with CODE. Sets trial_said, the output of the service, and trial_why, the end of that.
# 1: it proves nothing about the service. PATTERN: the service itself was reached, as this shows. All before it, such as a script
# that asks a server, may fail only because the test start is isolated.
# Reads: quorate_beside (from quorate_can_return); trial_text (from the caller).
# Reads: trial_unit (from quorate_trial).
quorate_trial_tells() {
	sv_stop "$trial_unit" 30 2>/dev/null
	# Java repeats variables that it reads, such as the hash of a password.
	trial_raw=$(sed '/Picked up /d' <&7)
	trial_said=$(printf '%s\n' "$trial_raw" | quorate_hide_secrets)
	# etcd 3.4 writes an error in its settings straight to the journal.
	printf '%s\n' "$trial_said" | grep -qv '^quorate-' ||
		trial_said="$(quorate_last_words --since=-30s "_PID=$(printf '%s\n' "$trial_said" | sed -n 's/^quorate-reached //p' | tail -n 1)")
$trial_said"
	trial_why=$(printf '%s\n' "$trial_said" | tail -n 2 | tr '\n' ' ' | cut -c 1-300)
	# The verdict must not depend on whether the secrets could be removed. trial_raw is never printed.
	trial_raw="$trial_raw
$trial_said"
	case $trial_raw in
	# A process that systemd has killed, or whose write the sandbox has denied, shows no fault of the service.
	*"quorate-ended timeout"* | *"quorate-ended oom-kill"* | *"ead-only file system"*) return 1 ;;
	# A test start has its own /tmp.
	*"open /tmp/"* | *"open /var/tmp/"*) return 1 ;;
	# A container may not give addresses to a network.
	*quorate-unaddressed*"annot assign requested address"*) return 1 ;;
	# In a container without CAP_NET_ADMIN, a recent systemd ignores PrivateNetwork=.
	*quorate-shared-network*) trial_why="systemd gives a unit no private network there" && return 1 ;;
	# EXIT_NAMESPACE
	*"quorate-ended exit-code 226"*) quorate_cannot="systemd cannot mount anything for a unit there" && return 1 ;;
	esac
	# A test start lacks the files that these create for the service, unless a running member has left them.
	case $1/$trial_text in
	0/*) ;;
	*ExecStartPre=* | *RuntimeDirectory=* | *StateDirectory=* | *CacheDirectory=* | *ConfigurationDirectory=*)
		[ -n "${quorate_beside-}" ] || return 1
		case $trial_text in *_DIRECTORY*) return 1 ;; esac
		case $trial_raw in *'o such file'* | *'ermission denied'* | *NoSuchFile* | *'is missing'*) return 1 ;; esac
		;;
	esac
	printf '%s\n' "$trial_raw" | grep -qE -- "$2"
}

# Ends a test start that has proven that the service starts. Nobody waits for that end: the next steps need the folders that it leaves,
# which are empty.
# Reads: trial_dir, trial_unit (from quorate_trial).
quorate_trial_well() {
	# With `:` a shell would end here if the unit's deadline has removed its files.
	{ true >"$trial_dir/well"; } 2>/dev/null || return 0
	trap - EXIT
	timeout 10 systemctl stop --no-block -- "$trial_unit" </dev/null >/dev/null 2>&1 &
}
