# Overrides the settings of etcd for the one start with which it joins, whatever the form of its unit; see join_wrapper.ts.

# DIR NAME KEY=VALUE…: writes the wrapper DIR/etcd, and sets etcd_mounts to the unit line that mounts it over etcd's binary. Every
# form of unit or script ends at that binary. The wrapper appends these settings, and runs etcd as a process called NAME. etcd
# uses the last of two equal flags or config keys, but exits if a flag also has a variable, so those variables are unset.
# Reads: etcd_hello (from etcd_preflight_files); etcd_program (from etcd_program).
etcd_stand_in() {
	etcd_program
	[ -n "$etcd_program" ] || { quorate_cannot="nothing tells which program the unit starts as etcd" && quorate_fail "$quorate_cannot"; return; }
	etcd_dir=$1 etcd_as=$1/bin/$2 etcd_keys='' etcd_added_flags='' etcd_yaml='' etcd_json=''
	shift 2
	etcd_names=$(for etcd_pair; do printf '%s ' "${etcd_pair%%=*}"; done | tr A-Z_ a-z-)
	for etcd_pair; do
		etcd_key=${etcd_pair%%=*} etcd_wanted=${etcd_pair#*=} etcd_flag=${etcd_names%% *}
		etcd_flag=${etcd_flag#etcd-} etcd_names=${etcd_names#* }
		case $etcd_wanted in *[\"\'\\\$\`]*) quorate_fail "$etcd_key holds a quote"; return ;; esac
		etcd_keys="$etcd_keys $etcd_key" etcd_added_flags="$etcd_added_flags '--$etcd_flag=$etcd_wanted'"
		case $etcd_key in
		ETCD_HEARTBEAT_INTERVAL | ETCD_ELECTION_TIMEOUT) ;;
		ETCD_LOG_OUTPUTS) etcd_wanted="[\"$etcd_wanted\"]" ;;
		*) etcd_wanted="\"$etcd_wanted\"" ;;
		esac
		etcd_yaml="$etcd_yaml
$etcd_flag: $etcd_wanted" etcd_json="$etcd_json, \"$etcd_flag\": $etcd_wanted"
	done
	# etcd's own user has to find it.
	(umask 022 && mkdir -p -- "$etcd_dir/bin" && chmod a+x /var/lib/quorate && : >"$etcd_as" && cat >"$etcd_dir/etcd" && chmod 755 -- "$etcd_dir/etcd") <<-end ||
		#!/bin/sh
		# For one start Quorate tells etcd what it would not hear from its unit. This file is taken away again.
		${etcd_hello-}
		unset$etcd_keys
		quorate_file=\${ETCD_CONFIG_FILE-} quorate_is_next=
		for quorate_word; do
			[ -z "\$quorate_is_next" ] || quorate_file=\$quorate_word quorate_is_next=
			case \$quorate_word in
			--config-file | -config-file) quorate_is_next=yes ;;
			--config-file=* | -config-file=*) quorate_file=\${quorate_word#*=} ;;
			esac
		done
		[ -n "\$quorate_file" ] || exec '$etcd_as' "\$@"$etcd_added_flags
		quorate_text=\$(cat -- "\$quorate_file") || exit
		case \$(printf '%s' "\$quorate_text" | tr -d ' \t\n' | head -c 1) in
		'{') quorate_text=\${quorate_text%'}'*}'$etcd_json}' ;;
		*) quorate_text=\$quorate_text'$etcd_yaml' ;;
		esac
		exec '$etcd_as' "\$@" --config-file=/dev/fd/9 9<<quorate_end
		\$quorate_text
		quorate_end
	end
		{ quorate_fail "cannot write $etcd_dir/etcd"; return; }
	[ ! -e /sys/fs/selinux/enforce ] || chcon --reference="$etcd_program" -- "$etcd_dir/etcd" 2>/dev/null
	etcd_mounts=$(quorate_unit_word "$etcd_program")
	etcd_mounts="BindReadOnlyPaths=$(quorate_unit_word "$etcd_dir/etcd"):$etcd_mounts $etcd_mounts:$(quorate_unit_word "$etcd_as")"
}

# Sets etcd_program to the real binary that the unit in etcd_shown runs, also behind a shell or a script.
# Reads: etcd_shown (from the caller).
etcd_program() {
	[ -n "${etcd_list-}" ] || { etcd_read_unit && etcd_list=$(etcd_words | tr '\000' '\n'); }
	etcd_program=''
	etcd_path=${etcd_shown#*path=} etcd_path=${etcd_path%% *}
	for etcd_word in "$etcd_path" $etcd_list "$(command -v etcd)"; do
		case $etcd_word in /*/etcd) ;; *) continue ;; esac
		[ -x "$etcd_word" ] && ! etcd_is_script "$etcd_word" || continue
		etcd_program=$(readlink -f -- "$etcd_word")
		return
	done
}

# UNIT FILE KEY=VALUE…: configures a join. Settings without a flag go into FILE. If the unit would override the initial cluster,
# the wrapper sets it for one start.
# Reads: etcd_shown (from etcd_show).
etcd_join() (
	unit=$1 file=$2
	shift 2
	etcd_unit_flags "$unit" || exit
	case $etcd_shown in *LoadState=loaded*) ;; *) quorate_set_keys "$file" "$@"; exit ;; esac
	etcd_write_lasting "$@" || exit
	# A list of this node alone goes with data that is there already.
	case " $* " in *" ETCD_INITIAL_CLUSTER="*,*" ETCD_INITIAL_CLUSTER_STATE="*) etcd_tell_cluster "$@" ;; esac
)

# KEY=VALUE…: after etcd_unit_flags, writes these into $file, unless a flag says them or etcd ignores variables.
# Reads: etcd_flags (from etcd_unit_flags); file, unit (from etcd_join or etcd_amend); nl (from etcd_read_unit).
# Reads: value (from etcd_pick).
etcd_write_lasting() {
	etcd_flagged=' '
	for pair; do
		key=${pair%%=*}
		etcd_pick "$etcd_flags" "$key" || continue
		etcd_flagged="$etcd_flagged$key "
		[ "$key" != ETCD_DATA_DIR ] || etcd_is_place "$value" "${pair#*=}" || {
			quorate_fail "$unit lets etcd keep its data in $value, not in ${pair#*=}: say the same in options.dataDir and in the unit"
			return
		}
	done
	case $etcd_flags in *"$nl--config-file="*) ;; *) etcd_write "$unit" "$file" "$@" ;; esac
}

# PATH PATH: both name the same place.
etcd_is_place() {
	[ "$(readlink -m -- "$1")" = "$(readlink -m -- "$2")" ]
}

# KEY=VALUE…: after etcd_unit_flags, the next start of $unit gets the name and the cluster among these, through the wrapper if need be.
# Reads: etcd_flags (from etcd_unit_flags); nl (from etcd_read_unit); unit (from etcd_join or etcd_first_start).
# Reads: value (from etcd_pick).
etcd_tell_cluster() {
	etcd_read_unit || return
	case $etcd_flags in *"$nl--config-file="*) hears='' ;; *) hears=yes ;; esac
	for pair; do
		shift
		key=${pair%%=*}
		case $key in ETCD_NAME | ETCD_INITIAL_*) set -- "$@" "$pair" ;; *) continue ;; esac
		etcd_pick "$etcd_flags" "$key" || etcd_value "$key"
		[ "$value" = "${pair#*=}" ] || hears=''
	done
	if [ -n "$hears" ]; then etcd_once_over "$unit"; else etcd_once "$unit" "$@"; fi
}

# UNIT FILE KEY=VALUE…: for a node with its own settings, writes only those that its unit would not give to etcd anyway.
# Reads: etcd_flags (from etcd_unit_flags); value (from etcd_pick).
etcd_amend() (
	unit=$1 file=$2
	shift 2
	etcd_drop_old_seal "$unit" && etcd_unit_flags "$unit" || exit
	for pair; do
		shift
		etcd_pick "$etcd_flags" "${pair%%=*}" || ! etcd_value "${pair%%=*}" || case $pair in
		*_DIR=*) ! etcd_is_place "${value:-/}" "${pair#*=}" || continue ;;
		*) [ "$value" != "${pair#*=}" ] || continue ;;
		esac
		set -- "$@" "$pair"
	done
	etcd_write_lasting "$@"
)

# UNIT FILE KEY=VALUE…: the name and the cluster with which such a node joins. They go into a file that the unit reads last.
# Reads: etcd_flags (from etcd_unit_flags); etcd_shown (from etcd_show).
etcd_first_start() (
	unit=$1 file=$2
	shift 2
	etcd_unit_flags "$unit" || exit
	# A shell that starts etcd may set variables after systemd has. If the unit does not read FILE, only the wrapper is sure to win.
	printf '%s\n' "$etcd_shown" | start_environment_files | grep -qxF -- "$file" || { etcd_once "$unit" "$@"; exit; }
	if etcd_words | grep -qzxF -e . -e source -e "$file"; then etcd_join "$unit" "$file" "$@"; exit; fi
	(
		for pair; do
			shift
			etcd_pick "$etcd_flags" "${pair%%=*}" || set -- "$@" "$pair"
		done
		[ $# = 0 ] || systemd_first_start "$unit" "$@"
	) && etcd_unit_flags "$unit" && etcd_tell_cluster "$@"
)

# UNIT KEY=VALUE…: only the next start of UNIT gets these settings. systemd must not retry a failed start, because the retry would
# lack them.
# Reads: etcd_dir, etcd_mounts (from etcd_stand_in); quorate_cannot (from etcd_stand_in or quorate_can_bind).
etcd_once() {
	etcd_unit=$1 etcd_drop=/run/systemd/system/$1.d/zz-quorate-join.conf
	shift
	quorate_can_bind || { quorate_fail "$etcd_unit cannot be told for one start which cluster to join: $quorate_cannot"; return; }
	etcd_stand_in "/var/lib/quorate/.start/$etcd_unit" etcd "$@" || return
	mkdir -p -- "${etcd_drop%/*}" && cat >"$etcd_drop" <<-end && cat >"$etcd_dir/over" <<-end ||
		# Quorate tells etcd for one start which cluster to join. This file goes when that start ends.
		[Service]
		$etcd_mounts
		Restart=no
		$(quorate_after "$etcd_dir/over")
	end
		[ "\$SERVICE_RESULT" = success ] || systemctl stop --no-block -- '$etcd_unit'
		rm -f -- '$etcd_drop'
		rm -rf -- '$etcd_dir'
		rmdir -- '${etcd_drop%/*}' '${etcd_dir%/*}' 2>/dev/null
		systemctl daemon-reload
	end
		{ quorate_fail "cannot write $etcd_drop"; return; }
	systemd_reload
}

# UNIT: removes a wrapper that a killed run or a power failure has left.
etcd_once_over() {
	if [ -e /var/lib/quorate/.start ]; then
		rm -rf -- "/var/lib/quorate/.start/$1" && rmdir -- /var/lib/quorate/.start 2>/dev/null
	fi
	systemd_remove_drop_in "/run/systemd/system/$1.d/zz-quorate-join.conf"
}

# UNIT: restarts a member that has joined through the wrapper, so that it runs with its own settings.
etcd_start_itself() {
	[ ! -e "/run/systemd/system/$1.d/zz-quorate-join.conf" ] || sv_stop "$1" 90 || return
	etcd_once_over "$1" && quorate_start "$1"
}
