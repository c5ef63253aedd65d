# Changes the installed version of a service, without a restart. The functions share these arguments:
#   NAME             the product, such as ZooKeeper
#   UNIT FILE HOW    as for quorate_install (install.sh)
#   READER PLACE     a function and its argument: `READER PLACE` prints the installed version
#
# The mark `former` has the previous version, from before the installation until the upgrade has finished.

# SERVICE NAME UNIT FILE READER PLACE VERSION HOW FROM HOWFROM [TEST…]: installs VERSION, and then runs the command TEST.
# If either fails, it installs the running version FROM again, with HOWFROM, and fails with the first error.
quorate_begin_upgrade() (
	service=$1 name=$2 unit=$3 file=$4 reader=$5 place=$6 version=$7 how=$8 from=$9 how_from=${10}
	shift 10
	quorate_installed "$unit" || exit
	pid=$(sv_value "$unit" MainPID) || exit
	# The plugin may have written the mark already, with further lines.
	if ! grep -qsxF "version=$from" "/var/lib/quorate/$service/former"; then
		quorate_mark "$service" former "version=$from" || exit
	fi

	if error=$(quorate_ensure_version "$name" "$unit" "$file" "$reader" "$place" "$version" "$how" 2>&1); then
		quorate_has_same_process "$name" "$unit" "$pid" "$version" || exit
		if [ $# = 0 ] || error=$("$@" 2>&1); then exit 0; fi
	fi

	# Roll back, unless the unit has restarted: the new version may then have converted the data, so it stays installed.
	# FROM is installed even if READER still reports it, because a failed installation may have replaced some files.
	quorate_has_same_process "$name" "$unit" "$pid" "$version" &&
		quorate_install_version "$name" "$unit" "$file" "$from" "$how_from" &&
		quorate_verify_version "$name" "$reader" "$place" "$from" &&
		quorate_has_same_process "$name" "$unit" "$pid" "$from" &&
		quorate_clear_upgrade "$service" "$name"
	quorate_fail "$error"
)

# NAME UNIT FILE READER PLACE VERSION HOW: installs VERSION unless it is installed, and verifies the result.
quorate_ensure_version() (
	name=$1 unit=$2 file=$3 reader=$4 place=$5 version=$6 how=$7
	quorate_installed "$unit" || exit
	if [ "$("$reader" "$place" 2>/dev/null)" = "$version" ]; then exit 0; fi
	quorate_install_version "$name" "$unit" "$file" "$version" "$how" && quorate_verify_version "$name" "$reader" "$place" "$version"
)

# NAME UNIT FILE VERSION HOW: installs VERSION. It fails with advice if the config no longer has that version: HOW is then empty,
# or names a directory of packages that was never copied to this node.
quorate_install_version() (
	name=$1 unit=$2 file=$3 version=$4 how=$5
	case $how in
	'' | /var/lib/quorate/*-"$version")
		if [ ! -d "$how" ]; then
			quorate_fail "the config does not say how to install $name $version again: name it in options.archives or options.installCommands"
			exit
		fi
		;;
	esac
	quorate_install "$unit" "$file" "$how"
)

# NAME READER PLACE VERSION: fails unless VERSION is installed.
quorate_verify_version() (
	name=$1 reader=$2 place=$3 version=$4
	found=$("$reader" "$place")
	[ "$found" = "$version" ] || quorate_fail "after the installation of $name $version, ${place:-the node} has ${found:-no release}"
)

# NAME UNIT PID VERSION: fails unless the unit's main process is still PID, which ran before the installation of VERSION.
quorate_has_same_process() (
	name=$1 unit=$2 pid=$3 version=$4
	if [ "$(sv_value "$unit" MainPID)" != "$pid" ]; then
		quorate_fail "$unit exited or was restarted during the installation of $name $version, which only Quorate may do:" \
			"unless it crashed, correct the packages' scripts, or the command"
	fi
)

# SERVICE NAME: deletes the mark of an upgrade, and the packages that were copied to the node, such as SERVICE/zookeeper-3.9.6.
quorate_clear_upgrade() (
	service=$1 name=$2
	quorate_unmark "$service" former || exit
	folder_name=$(printf %s "$name" | tr '[:upper:]' '[:lower:]')
	rm -rf -- "/var/lib/quorate/$service/$folder_name"-[0-9]*
)
