# Reads etcd's settings from flags and variables, and writes its environment file; see sources.ts.

# [FILE…]: reads words that end with NUL. Prints etcd's variables unchanged, and each flag twice: as `--data-dir=/x` and as
# `ETCD_DATA_DIR=/x`. Every node check runs this, so it is one process: the words become lines of sed's pattern space, and D moves
# to the next one. $etcd_first may have sed commands that run first.
# A flag without a value gets `=true`, and `--flag value` becomes `--flag=value`. The loop `name` turns dashes into underscores.
# Reads: etcd_first (from etcd_told_both).
etcd_told() {
	sed -nE -e "$etcd_first" -e 's/\x00/\n/g
/^ETCD_/{P;D;}
/^--?[a-z][a-z0-9-]*([=\n]|$)/!D
s/^--?/--/
/^[^=\n]*(\n-|\n?$)/s/^[^\n]*/&=true/
s/^([^=\n]*)\n/\1=/
P
s/^--/ETCD_/
:name
s/^([^=\n]*)-/\1_/;t name
s/^[^=]*/\U&/
P;D' -- "$@"
}

# UNIT: sets etcd_shown to the properties of the unit.
etcd_show() {
	etcd_shown=$(start_properties 10 "$1" LoadState) || quorate_fail "systemctl show $1 failed"
}

# LINES KEY: sets value to that of the last KEY=VALUE in LINES, which begin with $nl. 1: there is none, and value is empty.
# Reads: nl (from etcd_read_unit).
etcd_pick() {
	value=''
	case $1 in *"$nl$2="*) value=${1##*"$nl$2="} && value=${value%%"$nl"*} ;; *) return 1 ;; esac
}

# NAME: after etcd_read_unit, finds a variable of the unit. Reads: assigned. Sets: value, which may be empty.
# Reads: assigned (from etcd_read_unit or etcd_has_valid_times).
etcd_value() {
	etcd_pick "$assigned" "$1" || :
}

# Sets: nl; command, with its variables filled in; and assigned, the unit's variables for etcd_pick.
# A flag such as --name=${ETCD_NAME} stays as it is written: etcd rejects it beside its variable, whatever the value is.
# Reads: etcd_shown (from the caller).
etcd_read_unit() {
	nl='
'
	assigned=$(start_awk "$etcd_shown" 'BEGIN { print substitute(start, "^ETCD_"); printVariables() }')$nl || return
	command=${assigned%%"$nl"*} assigned=$nl${assigned#*"$nl"}
}

# After etcd_read_unit: prints the words of the command and of its script, each with a final NUL. All branches of the script
# count, because any of their flags may conflict with a variable. ETCD_CONFIG_FILE is printed as a flag.
# Reads: command (from etcd_read_unit); value (from etcd_pick).
etcd_words() {
	script=${command%% *}
	etcd_value ETCD_CONFIG_FILE
	{
		printf '%s\n' "$command" "${value:+--config-file=$value}"
		! etcd_is_script "$script" || head -c 65536 -- "$script"
	} | tr -s ' \t\n;"'\' '\000'
}

# FILE
etcd_is_script() {
	[ "$(head -c 2 -- "$1" 2>/dev/null)" = '#!' ]
}

# UNIT: sets etcd_flags to the flags of the next start, in the format of etcd_told, for etcd_pick.
# Reads: nl (from etcd_read_unit).
etcd_unit_flags() {
	etcd_show "$1" && etcd_read_unit || return
	etcd_flags=$nl$(etcd_words | etcd_told -)$nl
}

# PID: prints the settings of the running process. A later line overrides an earlier one.
etcd_told_process() {
	echo process
	quorate_filter_process "$1" etcd_told
}

# UNIT: the same for the next start. Quorate overrides the unit's data directory before a first start, so that directory counts
# only if it has data.
# Reads: etcd_shown (from etcd_show).
etcd_told_unit() {
	etcd_show "$1" || return
	for word in $etcd_shown; do
		word=${word#Environment=}
		case $word in ETCD_DATA_DIR=*) package=${word#*=} ;; *) continue ;; esac
		etcd_disk_id "$package" >/dev/null 2>&1
		[ $? = 1 ] || printf '%s\n' "$word"
	done
	start_file_variables ./env.out | grep -E '^ETCD_(DATA_DIR|WAL_DIR|CONFIG_FILE)='
	(
		etcd_read_unit || exit
		etcd_unit_variables
		etcd_words | etcd_told -
	)
}

# FILE: asks for the variables in the environment files that the unit in unit.out reads after FILE. They win over those in FILE.
# Reads: start_file (from start_names_file).
etcd_check_later() {
	etcd_file=$1 etcd_is_later=''
	set --
	[ ! -e unit.out ] || while IFS= read -r line; do
		start_names_file "$line" && line=$start_file || continue
		if [ "$line" = "$etcd_file" ]; then
			etcd_is_later=yes && set --
		elif [ -n "$etcd_is_later" ] && [ -r "$line" ] && [ "${line##*/}" != zz-quorate-first.env ]; then
			set -- "$@" "$line"
		fi
	done <unit.out
	[ $# = 0 ] || ask later-files 0 sed -n '/^[[:space:]]*ETCD_/p' -- "$@"
}

# Prints the variables of the unit that etcd_read_unit has read, except ETCD_DATA_DIR (see etcd_told_unit).
# Reads: assigned (from etcd_read_unit).
etcd_unit_variables() {
	printf %s "$assigned" | sed -nE '/^ETCD_DATA_DIR=/d;/^ETCD_[A-Z0-9_]*=./p'
}

# UNIT: prints the flag or the variable with which the next start removes all other members (force_new_cluster.ts). The unit counts, because
# the running process may have been started from files that were corrected since.
# Reads: etcd_flags (from etcd_unit_flags); value (from etcd_pick).
etcd_forced() (
	etcd_unit_flags "$1" || exit
	by=--force-new-cluster
	etcd_pick "$etcd_flags" "$by" || { by=ETCD_FORCE_NEW_CLUSTER && etcd_value "$by"; }
	case $value in 1 | [tT] | true | True | TRUE) printf '%s\n' "$by" ;; esac
)

# UNIT FILE KEY=VALUE…: fails if etcd would ignore these variables in FILE, or exit because of them. Sets etcd_flagged to the keys
# that are left to a flag: it has the same value, or a join does not depend on it, as with the quota.
# Reads: etcd_flags (from etcd_unit_flags); etcd_shown (from etcd_show); nl (from etcd_read_unit); value (from etcd_pick).
etcd_takes() {
	etcd_flagged=' '
	etcd_unit_flags "$1" || return
	case $etcd_shown in *LoadState=loaded*) ;; *) return 0 ;; esac
	if etcd_pick "$etcd_flags" --config-file; then
		quorate_fail "$1 starts etcd with the config file $value, so etcd ignores variables: let $1 read its settings from $2 instead"
		return
	fi
	etcd_unit=$1 etcd_file=$2
	shift 2
	for etcd_pair; do
		etcd_key=${etcd_pair%%=*}
		case $etcd_flags in
		*"$nl$etcd_pair$nl"*) etcd_flagged="$etcd_flagged$etcd_key " ;;
		*"$nl$etcd_key="*)
			case $etcd_key in
			ETCD_NAME | ETCD_DATA_DIR | ETCD_INITIAL_* | ETCD_*_URLS | ETCD_*_FILE | ETCD_*_CERT_AUTH) ;;
			*) etcd_flagged="$etcd_flagged$etcd_key " && continue ;;
			esac
			etcd_pick "$etcd_flags" "$etcd_key"
			etcd_flag=$(printf '%s\n' "${etcd_key#ETCD_}" | tr A-Z_ a-z-)
			quorate_fail "$etcd_unit passes --$etcd_flag=$value to etcd, which does not start with $etcd_key in $etcd_file beside it: remove that flag from $etcd_unit and the files that it reads"
			return
			;;
		esac
	done
}

# UNIT FILE KEY=VALUE…: as quorate_set_keys, but writes no variable that also has a flag, and comments out an existing one. etcd
# 3.4 and later exit if a setting has both, even with equal values.
#
# Settings with ETCD_NAME are those of a first start. join_wrapper.sh ensures that this start gets the initial cluster.
etcd_set_keys() (
	# The names have a prefix, because the functions for containers read `unit`.
	keys_unit=$1 keys_file=$2
	case " $* " in
	*" ETCD_NAME="*)
		etcd_drop_old_seal "$keys_unit" || exit
		systemd_end_first_start "$keys_unit" || exit
		;;
	esac
	case " $* " in
	# The settings of a member that joins.
	*" ETCD_NAME="*" ETCD_INITIAL_CLUSTER_STATE=existing "*) etcd_join "$@" ;;
	# The settings that keep a formed member from starting on an empty disk.
	" $keys_unit $keys_file ETCD_DATA_DIR="*" ETCD_INITIAL_CLUSTER="*" ETCD_INITIAL_CLUSTER_STATE=existing ") etcd_seal "$@" ;;
	# The settings of a new cluster. An abandoned join may have left a hold.
	*" ETCD_NAME="*" ETCD_INITIAL_CLUSTER_STATE=new "*) etcd_takes "$@" && etcd_write "$@" && systemd_end_hold "$keys_unit" ;;
	*) etcd_takes "$@" && etcd_write "$@" ;;
	esac
)

# UNIT FILE KEY=VALUE…: writes these settings, unless the unit runs the start guard. If a later drop-in resets ExecStartPre=, only
# the settings keep etcd from starting on an empty disk.
etcd_seal_if_unguarded() {
	etcd_commands_before_start=$(sv_value "$1" ExecStartPre) || return
	case $etcd_commands_before_start in *zz-quorate-guard.conf*) return 0 ;; esac
	etcd_set_keys "$@"
}

# UNIT: removes a drop-in that a node may have in place of the start guard, because a first start finds an empty disk.
etcd_drop_old_seal() {
	systemd_remove_drop_in "/etc/systemd/system/$1.d/quorate-seal.conf"
}

# UNIT FILE KEY=VALUE…: writes the variables to FILE. The keys in etcd_flagged also have a flag, so their lines are commented out instead.
# Reads: etcd_flagged (from the caller).
etcd_write() (
	unit=$1 file=$2
	shift 2
	# Keep only the arguments whose key has no flag.
	for pair; do
		shift
		case $etcd_flagged in *" ${pair%%=*} "*) continue ;; esac
		set -- "$@" "$pair"
	done
	for key in $etcd_flagged; do
		if grep -qsE "^[[:space:]]*${key}[[:space:]]*=" -- "$file"; then
			quorate_edit "$file" sed -E "s/^([[:space:]]*${key}[[:space:]]*=)/# $unit passes a flag for this: \\1/" || exit
		fi
	done
	# With this variable, the member's next start would remove all other members.
	if grep -qsE '^[[:space:]]*ETCD_FORCE_NEW_CLUSTER=.?[1tT]' -- "$file"; then
		set -- "$@" ETCD_FORCE_NEW_CLUSTER=false
	fi
	if [ $# = 0 ]; then exit 0; fi
	mkdir -p -- "${file%/*}/" || exit
	quorate_set_keys "$file" "$@"
)

# FILE OLD=NEW…: renames variables in FILE, which keep their values.
etcd_rename() (
	file=$1
	shift
	for pair; do
		old_key=${pair%%=*} new_key=${pair#*=}
		if grep -qsE "^[[:space:]]*${old_key}[[:space:]]*=" -- "$file"; then
			quorate_edit "$file" sed -E "s/^([[:space:]]*)$old_key([[:space:]]*=)/\\1$new_key\\2/" || exit
		fi
	done
)

# UNIT FILE ETCD_DATA_DIR=DIR KEY=VALUE…: keeps a formed member from starting on an empty disk. The start guard does that in any case.
# The variables do it a second time, unless a config file, flags or a later file would win over them.
# Reads: etcd_flags (from etcd_unit_flags); etcd_shown (from etcd_show); nl (from etcd_read_unit).
etcd_seal() {
	seal_unit=$1 seal_file=$2 seal_data_dir=${3#*=}
	shift 3
	quorate_guard "$seal_data_dir" || return
	etcd_unit_flags "$seal_unit" || return
	case $etcd_flags in *"$nl--config-file="* | *"${nl}ETCD_INITIAL_CLUSTER"*) return 0 ;; esac
	# Tell etcd_write that none of these keys has a flag.
	etcd_flagged=' '
	seal_last_file=$(printf '%s\n' "$etcd_shown" | start_environment_files | tail -n 1)
	if [ "$seal_last_file" = "$seal_file" ]; then etcd_write "$seal_unit" "$seal_file" "$@"; fi
}
