# Installs another version of etcd without a restart: a running etcd keeps its binary. See steps.ts for the order of an upgrade,
# binaries.sh for BINARY and the saved binaries, and rollback.sh for the way back.

# UNIT DIR BINARY: fails if the binaries must not be replaced under the running etcd. It sets:
#   etcd_member_pids   the member's processes
#   etcd_started_as    the path by which the unit has started etcd
#   etcd_must_save     `yes`, unless the saved binary already is the one that runs
etcd_exchangeable() {
	exchange_unit=$1 exchange_dir=$2 exchange_binary=$3
	etcd_member_pids=$(quorate_pids etcd "$exchange_unit" "$exchange_dir")
	etcd_started_as=$exchange_binary etcd_must_save=yes
	# shellcheck disable=SC2086 # The process ids are words.
	etcd_alone "$exchange_binary" $etcd_member_pids || return

	for exchange_pid in $etcd_member_pids; do
		exchange_exe=$(readlink -- "/proc/$exchange_pid/exe")
		exchange_exe=${exchange_exe%" (deleted)"}
		etcd_started_as=$(quorate_process_words "$exchange_pid" | head -n 1)
		case $etcd_started_as in /*) ;; *) etcd_started_as=$exchange_binary ;; esac

		exchange_other_binary=''
		case $exchange_exe in
		"$exchange_binary") ;;
		"$(readlink -f -- "$exchange_binary")")
			# BINARY is a link. If the unit does not start etcd through it, a binary that replaces the link would never run.
			etcd_leads_to "$etcd_started_as" "$exchange_binary" || exchange_other_binary=$etcd_started_as
			;;
		*) exchange_other_binary=$exchange_exe ;;
		esac
		if [ -n "$exchange_other_binary" ]; then
			quorate_fail "$exchange_unit runs $exchange_other_binary, and options.binary is $exchange_binary: name the program that $exchange_unit runs"
			return
		fi
		# The binary on the disk may have been installed later, and never have run. It must not replace the saved one.
		if cmp -s -- "/proc/$exchange_pid/exe" "$exchange_binary.quorate-former"; then etcd_must_save=''; fi
	done
}

# UNIT DIR BINARY VERSION: call this once BINARY is etcd VERSION. It fails if the unit's next start would run another version.
# Reads: etcd_paths (from etcd_programs).
etcd_starts() (
	unit=$1 dir=$2 binary=$3 version=$4
	etcd_programs "$binary"
	for pid in $(quorate_pids etcd "$unit" "$dir"); do
		started_as=$(quorate_process_words "$pid" | head -n 1)
		# That path counts only if the unit still names it. The unit may have changed, or may run a script.
		case $(sv_show 10 "$unit" ExecStart) in
		*"path=$started_as ;"*)
			if [ ! "$started_as" -ef "$binary" ] && ! etcd_is "$started_as" "$version"; then
				quorate_fail "$unit starts $started_as, and options.binary is $binary: name the program that $unit starts"
				exit
			fi
			;;
		esac
		# An interrupted run may have left the saved binaries beside the running one.
		exe=$(readlink -- "/proc/$pid/exe")
		etcd_keep_along "${exe%/*}" "$etcd_paths" || exit
	done
)

# UNIT DIR BINARY VERSION [ARCHIVE]: installs the binaries from a release archive, and deletes that. Without ARCHIVE, an operator or
# another tool must have installed VERSION already.
# Reads: etcd_must_save (from etcd_exchangeable); etcd_paths (from etcd_programs).
etcd_install() (
	unit=$1 dir=$2 binary=$3 version=$4 archive=${5-}
	if etcd_is "$binary" "$version"; then
		rm -f -- "$archive"
		etcd_starts "$unit" "$dir" "$binary" "$version"
		exit
	fi
	if [ -z "$archive" ]; then
		quorate_fail "$binary is not etcd $version any more: the next run looks again"
		exit
	fi
	etcd_exchangeable "$unit" "$dir" "$binary" || exit
	if ! command -v tar >/dev/null || ! command -v gzip >/dev/null; then
		quorate_fail "there is no tar or no gzip here: install them"
		exit
	fi

	# The archive is unpacked on the binaries' own disk, so that a rename replaces each of them.
	unpacked=${binary%/*}/.quorate-etcd
	rm -rf -- "$unpacked"
	trap 'rm -rf -- "$unpacked"' EXIT
	etcd_unpack "$archive" "$unpacked" "$version" || exit

	etcd_programs "$binary"
	for path in $etcd_paths; do
		name=${path##*/}
		if [ "$path" = "$binary" ]; then name=etcd; fi
		new_binary=$(find /proc/self/fd/6/ -type f -name "$name" | head -n 1)
		# etcd 3.4 has no etcdutl, and an interrupted run may have replaced this binary already.
		if [ -z "$new_binary" ] || cmp -s -- "$new_binary" "$path"; then continue; fi
		chmod 755 "$new_binary" || exit
		quorate_sync "$new_binary" || exit
		if [ -n "$etcd_must_save" ]; then
			etcd_keep "$path" || exit
		fi
		etcd_rename_to "$new_binary" "$path" || exit
	done
	quorate_sync "${binary%/*}"
	rm -f -- "$archive"
)

# ARCHIVE DIR VERSION: unpacks ARCHIVE into the new directory DIR, and leaves that open as /proc/self/fd/6. It fails unless the etcd in
# there runs on this host, and is VERSION.
etcd_unpack() {
	unpack_archive=$1 unpack_dir=$2 unpack_version=$3
	if ! quorate_private_dir "$unpack_dir" ||
		! tar -xzf "$unpack_archive" -C /proc/self/fd/6/ --no-same-owner --no-same-permissions ||
		! chmod -R a+rX,go-w /proc/self/fd/6/; then
		quorate_fail "cannot unpack $unpack_archive"
		return
	fi
	unpack_etcd=$(find /proc/self/fd/6/ -type f -name etcd | head -n 1)
	if [ -z "$unpack_etcd" ]; then
		quorate_fail "there is no etcd in $unpack_archive"
		return
	fi
	chmod 755 "$unpack_etcd"
	# The user that runs a binary is chosen by its real path.
	unpack_etcd=$unpack_dir/${unpack_etcd#/proc/self/fd/6/}
	if ! etcd_is "$unpack_etcd" "$unpack_version"; then
		quorate_fail "the archive of etcd $unpack_version does not run here ($(uname -m)), or holds another version: $(etcd_version_or_error "$unpack_etcd")"
	fi
}

# PROGRAM: prints the first line that `PROGRAM --version` prints, apart from etcd's warning about arm64.
etcd_version_or_error() {
	etcd_version 10 "$1" 2>&1 | grep -vm 1 ETCD_UNSUPPORTED_ARCH
}

# UNIT DIR BINARY VERSION FILE HOW [HOWFORMER]: installs by packages or by a command. If that fails, the previous binaries are put back.
# FILE and HOW are those of quorate_install (src/supervisors/systemd/install.sh). HOWFORMER installs the previous version.
# Reads: etcd_member_pids, etcd_must_save, etcd_started_as (from etcd_exchangeable); etcd_paths (from etcd_programs).
etcd_install_by() (
	unit=$1 dir=$2 binary=$3 version=$4 file=$5 how=$6 how_former=${7-}
	quorate_installed "$unit" || exit
	if etcd_is "$binary" "$version"; then
		etcd_starts "$unit" "$dir" "$binary" "$version"
		exit
	fi
	etcd_exchangeable "$unit" "$dir" "$binary" || exit
	etcd_programs "$binary"
	if [ -n "$etcd_must_save" ]; then
		# A command may overwrite the files in place, so a hard link would not save them.
		for path in $etcd_paths; do
			etcd_keep "$path" copy || exit
		done
	fi

	old_folder=$(readlink -f -- "${binary%/*}/")
	error=$(quorate_install "$unit" "$file" "$how" 2>&1)
	install_status=$?
	etcd_keep_along "$old_folder" "$etcd_paths" || exit
	if [ "$(quorate_pids etcd "$unit" "$dir")" != "$etcd_member_pids" ]; then
		quorate_fail "the installation of etcd $version ended or restarted $unit, which only Quorate may do: correct the package's scripts, or the command"
		exit
	fi

	if [ "$install_status" = 0 ]; then
		if etcd_is "$binary" "$version"; then
			if error=$(etcd_starts "$unit" "$dir" "$binary" "$version" 2>&1); then exit 0; fi
		else
			error="$binary is not etcd $version after its installation: $(etcd_version_or_error "$binary")"
			if etcd_is "$etcd_started_as" "$version"; then
				error="$unit starts $etcd_started_as, which is etcd $version after its installation, and options.binary is $binary: name $etcd_started_as there"
			fi
		fi
	fi
	etcd_give_back "$unit" "$binary" ${how_former:+"$file" "$how_former"}
	quorate_fail "$error"
)
