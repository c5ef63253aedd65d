# Gives etcd the settings with which it joins a cluster, whatever the form of its unit; see join_wrapper.ts.
#
# Usually these settings go into the unit's environment file. But flags and etcd's own config file override that. Then a wrapper script
# is mounted over etcd's binary for one start, and adds the settings.
#
# sources.sh reads the unit: etcd_unit_flags sets etcd_flags to its flags, as lines KEY=VALUE. `etcd_pick "$etcd_flags" KEY` sets
# `value` to that of a flag, or fails. `etcd_value KEY` sets `value` to that of a variable. `nl` is a line break.

# DIR NAME KEY=VALUE…: writes the wrapper DIR/etcd, which starts etcd with these settings as a process called NAME. Sets etcd_mounts to
# the line for a unit that mounts the wrapper over etcd's binary, and that binary at DIR/bin/NAME. Every unit or script ends there.
# Reads: etcd_program (from etcd_program).
etcd_stand_in() {
	wrapper_dir=$1 wrapper_real_etcd=$1/bin/$2
	shift 2
	etcd_program
	if [ -z "$etcd_program" ]; then
		quorate_cannot="nothing tells which program the unit starts as etcd"
		quorate_fail "$quorate_cannot"
		return
	fi
	etcd_write_wrapper "$wrapper_dir" "$wrapper_real_etcd" "$@" || return
	if [ -e /sys/fs/selinux/enforce ]; then chcon --reference="$etcd_program" -- "$wrapper_dir/etcd" 2>/dev/null; fi

	wrapper_target=$(quorate_unit_word "$etcd_program")
	etcd_mounts="BindReadOnlyPaths=$(quorate_unit_word "$wrapper_dir/etcd"):$wrapper_target $wrapper_target:$(quorate_unit_word "$wrapper_real_etcd")"
}

# DIR REAL_ETCD KEY=VALUE…: writes the script DIR/etcd, and an empty file REAL_ETCD on which the binary will be mounted.
# The script appends the settings to etcd's flags, of which the last one counts, or edits a copy of its config file if it has one.
# etcd exits if a flag also has a variable, so the script unsets those variables.
# A test start also gets the edits that its change will make in the config file, which may not exist yet.
# Reads: etcd_hello (from etcd_preflight_files); etcd_config_edits, etcd_config_file (from plugins/etcd/settings/config_file/edit.ts).
# Reads: etcd_editor, etcd_parser (from plugins/etcd/settings/config_file/shell.ts); quorate_near (from quorate_near).
etcd_write_wrapper() (
	dir=$1 real_etcd=$2
	shift 2
	# Collect the settings in all three forms. The name of ETCD_DATA_DIR is data-dir as a flag, and in a config file.
	variables='' flags='' edits=${etcd_config_edits-}
	names=$(for pair; do printf '%s ' "${pair%%=*}"; done | tr A-Z_ a-z-)
	for pair; do
		key=${pair%%=*} value=${pair#*=}
		name=${names%% *} names=${names#* }
		name=${name#etcd-}
		case $value in
		*[\"\'\\\$\`]*)
			quorate_fail "$key holds a quote"
			exit
			;;
		esac
		case $key in
		ETCD_HEARTBEAT_INTERVAL | ETCD_ELECTION_TIMEOUT | ETCD_ENABLE_LOG_ROTATION) typed_value=$value ;;
		ETCD_LOG_OUTPUTS) typed_value="[\"$value\"]" ;;
		*) typed_value="\"$value\"" ;;
		esac
		variables="$variables $key"
		flags="$flags '--$name=$value'"
		edits="$edits
$name=$typed_value"
	done
	etcd_config_editor
	# shellcheck disable=SC2016 # The wrapper expands it.
	read_file='cat -- "$quorate_file"'
	if [ -n "${etcd_config_file-}" ] && [ ! -e "$etcd_config_file" ]; then
		# The file will be new, and etcd's user has to be able to enter its directory.
		quorate_near "$etcd_config_file" || exit
		read_file="ls -d -- $(quorate_script_word "$quorate_near/.") >/dev/null"
	fi

	# etcd's own user has to reach the script. In its text, \$ is expanded when the script runs, and $ now.
	umask 022
	if ! (mkdir -p -- "$dir/bin" && chmod a+x /var/lib/quorate && : >"$real_etcd" && cat >"$dir/etcd" && chmod 755 -- "$dir/etcd") <<-end
		#!/bin/sh
		# For one start Quorate tells etcd what it would not hear from its unit. This file is taken away again.
		${etcd_hello-}
		unset$variables
		quorate_file=\${ETCD_CONFIG_FILE-} quorate_is_next=
		for quorate_word; do
			[ -z "\$quorate_is_next" ] || quorate_file=\$quorate_word quorate_is_next=
			case \$quorate_word in
			--config-file | -config-file) quorate_is_next=yes ;;
			--config-file=* | -config-file=*) quorate_file=\${quorate_word#*=} ;;
			esac
		done
		[ -n "\$quorate_file" ] || exec '$real_etcd' "\$@"$flags
		quorate_text=\$($read_file) || exit
		quorate_text=\$(printf '%s\n' "\$quorate_text" | etcd_config_name=\$quorate_file etcd_config_edits=$(quorate_script_word "$edits") \\
			LC_ALL=C awk $(quorate_script_word "$etcd_parser$etcd_editor")) || exit
		exec '$real_etcd' "\$@" --config-file=/dev/fd/9 9<<quorate_end
		\$quorate_text
		quorate_end
	end
	then
		quorate_fail "cannot write $dir/etcd"
		exit
	fi
	quorate_before_secrets "$dir/etcd" "$edits"
)

# Sets etcd_program to the real binary that the unit in etcd_shown runs, also behind a shell or a script.
# Reads: etcd_shown (from the caller).
etcd_program() {
	# etcd_list has the words of the unit's command and of its script. A preflight has read them already.
	if [ -z "${etcd_list-}" ] && etcd_read_unit; then etcd_list=$(etcd_words | tr '\000' '\n'); fi
	etcd_program=''
	etcd_path=${etcd_shown#*path=} etcd_path=${etcd_path%% *}
	for etcd_word in "$etcd_path" $etcd_list "$(command -v etcd)"; do
		case $etcd_word in /*) [ -f "$etcd_word" ] && [ -x "$etcd_word" ] || continue ;; *) continue ;; esac
		if ! etcd_is_script "$etcd_word" && { [ "${etcd_word##*/}" = etcd ] || etcd_is_program "$etcd_word"; }; then
			etcd_program=$(readlink -f -- "$etcd_word")
			return
		fi
	done
}

# UNIT FILE KEY=VALUE…: configures a join. Settings without a flag go into the environment file FILE. If the unit would override the
# initial cluster, the wrapper sets it for one start.
# Reads: etcd_shown (from etcd_show).
etcd_join() (
	unit=$1 file=$2
	shift 2
	etcd_unit_flags "$unit" || exit
	case $etcd_shown in
	*LoadState=loaded*) ;;
	*)
		# There is no unit yet, so nothing overrides FILE.
		quorate_set_keys "$file" "$@"
		exit
		;;
	esac
	etcd_write_lasting "$unit" "$file" "$@" || exit
	# An initial cluster without a comma lists this node alone. That node has its data already, so etcd ignores the list.
	case " $* " in *" ETCD_INITIAL_CLUSTER="*,*" ETCD_INITIAL_CLUSTER_STATE="*) etcd_tell_cluster "$unit" "$@" ;; esac
)

# UNIT FILE KEY=VALUE…: writes into FILE those settings for which the unit has no flag. It writes nothing if etcd has a config file
# (config_file/join.ts). It fails if a flag names another data directory.
# Reads: etcd_flags (from etcd_unit_flags); nl (from etcd_read_unit); value (from etcd_pick).
etcd_write_lasting() (
	unit=$1 file=$2
	shift 2
	# etcd_write leaves out the keys in this list.
	etcd_flagged=' '
	for pair; do
		key=${pair%%=*} wanted=${pair#*=}
		etcd_pick "$etcd_flags" "$key" || continue
		etcd_flagged="$etcd_flagged$key "
		if [ "$key" = ETCD_DATA_DIR ] && ! etcd_is_place "$value" "$wanted"; then
			quorate_fail "$unit lets etcd keep its data in $value, not in $wanted: say the same in options.dataDir and in the unit"
			exit
		fi
	done
	case $etcd_flags in *"$nl--config-file="*) ;; *) etcd_write "$unit" "$file" "$@" ;; esac
)

# PATH PATH: succeeds if both paths name the same place.
etcd_is_place() {
	[ "$(readlink -m -- "$1")" = "$(readlink -m -- "$2")" ]
}

# UNIT KEY=VALUE…: makes sure that the next start gets the name and the initial cluster among these settings. The wrapper is used
# only if the unit would give etcd other values.
# Reads: etcd_flags (from etcd_unit_flags); nl (from etcd_read_unit); value (from etcd_pick).
etcd_tell_cluster() (
	unit=$1
	shift
	etcd_read_unit || exit
	needs_wrapper=''
	case $etcd_flags in *"$nl--config-file="*) needs_wrapper=yes ;; esac
	# Each turn takes one pair from the front of the arguments, and appends it again if it is kept.
	for pair; do
		shift
		key=${pair%%=*}
		case $key in ETCD_NAME | ETCD_INITIAL_*) ;; *) continue ;; esac
		set -- "$@" "$pair"
		etcd_pick "$etcd_flags" "$key" || etcd_value "$key"
		if [ "$value" != "${pair#*=}" ]; then needs_wrapper=yes; fi
	done
	if [ -n "$needs_wrapper" ]; then etcd_once "$unit" "$@"; else etcd_once_over "$unit" && systemd_end_hold "$unit"; fi
)

# UNIT FILE KEY=VALUE…: for a node whose settings an operator maintains. It writes only those that the unit would not give to etcd anyway.
# Reads: etcd_flags (from etcd_unit_flags); value (from etcd_pick).
etcd_amend() (
	unit=$1 file=$2
	shift 2
	etcd_drop_old_seal "$unit" || exit
	etcd_unit_flags "$unit" || exit
	for pair; do
		shift
		key=${pair%%=*} wanted=${pair#*=}
		# A setting that has a flag is kept, so that etcd_write_lasting checks it.
		if ! etcd_pick "$etcd_flags" "$key"; then
			etcd_value "$key"
			case $pair in
			*_DIR=*) if etcd_is_place "${value:-/}" "$wanted"; then continue; fi ;;
			*) if [ "$value" = "$wanted" ]; then continue; fi ;;
			esac
		fi
		set -- "$@" "$pair"
	done
	etcd_write_lasting "$unit" "$file" "$@"
)

# UNIT FILE KEY=VALUE…: gives such a node the name and the cluster with which it joins, if possible without an edit of FILE.
# Reads: etcd_shown (from etcd_show).
etcd_first_start() (
	unit=$1 file=$2
	shift 2
	etcd_unit_flags "$unit" || exit
	# A shell that starts etcd may set variables after systemd has. If the unit does not read FILE, only the wrapper is sure to win.
	if ! printf '%s\n' "$etcd_shown" | start_environment_files | grep -qxF -- "$file"; then
		etcd_once "$unit" "$@"
		exit
	fi
	# If a shell reads FILE again, the values in there win. So FILE has to be edited.
	if etcd_words | grep -qzxF -e . -e source -e "$file"; then
		etcd_join "$unit" "$file" "$@"
		exit
	fi
	etcd_write_first_variables "$unit" "$@" || exit
	etcd_unit_flags "$unit" || exit
	etcd_tell_cluster "$unit" "$@"
)

# UNIT KEY=VALUE…: writes the settings for which the unit has no flag into a file that the unit reads last.
# Reads: etcd_flags (from etcd_unit_flags).
etcd_write_first_variables() (
	unit=$1
	shift
	for pair; do
		shift
		if ! etcd_pick "$etcd_flags" "${pair%%=*}"; then set -- "$@" "$pair"; fi
	done
	if [ $# -gt 0 ]; then systemd_first_start "$unit" "$@"; fi
)

# UNIT KEY=VALUE…: gives these settings to the next start of UNIT only, through the wrapper. systemd must not retry a failed start,
# because the retry would lack them. When that start ends, systemd runs the script `over`, which removes the wrapper again.
# A boot removes it too, so the unit is held until the member has its data.
# Reads: etcd_mounts (from etcd_stand_in); quorate_cannot (from quorate_can_bind).
etcd_once() {
	once_unit=$1
	shift
	once_dir=/var/lib/quorate/.start/$once_unit
	once_drop_in=/run/systemd/system/$once_unit.d/zz-quorate-join.conf
	if ! quorate_can_bind; then
		quorate_fail "$once_unit cannot be told for one start which cluster to join: $quorate_cannot"
		return
	fi
	systemd_hold_without "$once_unit" "$once_drop_in" || return
	etcd_stand_in "$once_dir" etcd "$@" || return
	if ! etcd_write_once_files "$once_unit" "$once_dir" "$once_drop_in" "$etcd_mounts"; then
		quorate_fail "cannot write $once_drop_in"
		return
	fi
	systemd_reload
}

# UNIT DIR DROP_IN MOUNTS: writes the drop-in that mounts the wrapper, and the script DIR/over.
etcd_write_once_files() (
	unit=$1 dir=$2 drop_in=$3 mounts=$4
	mkdir -p -- "${drop_in%/*}" || exit
	cat >"$drop_in" <<-end || exit
		# Quorate tells etcd for one start which cluster to join. This file goes when that start ends.
		[Service]
		$mounts
		Restart=no
		$(quorate_after "$dir/over")
	end
	cat >"$dir/over" <<-end
		[ "\$SERVICE_RESULT" = success ] || systemctl stop --no-block -- '$unit'
		rm -f -- '$drop_in'
		rm -rf -- '$dir'
		rmdir -- '${drop_in%/*}' '${dir%/*}' 2>/dev/null
		systemctl daemon-reload
	end
)

# UNIT: removes a wrapper that a killed run or a power failure has left.
etcd_once_over() {
	if [ -e /var/lib/quorate/.start ]; then
		rm -rf -- "/var/lib/quorate/.start/$1" && rmdir -- /var/lib/quorate/.start 2>/dev/null
	fi
	systemd_remove_drop_in "/run/systemd/system/$1.d/zz-quorate-join.conf"
}

# UNIT: restarts a member that has joined through the wrapper, so that it runs with its own settings.
etcd_start_itself() {
	if [ -e "/run/systemd/system/$1.d/zz-quorate-join.conf" ]; then
		sv_stop "$1" 90 || return
	fi
	etcd_once_over "$1" && quorate_start "$1"
}
