# Installs packages on a node while the service keeps running.

# UNIT FILE HOW: installs the packages in the folder HOW, or runs the command HOW. Meanwhile systemd refuses to start or stop UNIT,
# and FILE keeps its content. The installation runs in a unit of its own, so a lost connection does not interrupt it.
quorate_install() (
	unit=$1 file=$2 command=$3 job=quorate-install-$(printf '%s\n' "$1" | tr @ -) work=/var/lib/quorate/.install/$1
	quorate_installed "$unit" || exit
	[ ! -d "$3" ] || command=$(quorate_packages "$3") || exit
	owners=$(quorate_owners "$unit") || { quorate_fail "systemd does not say which units $unit is part of"; exit; }
	umask 022
	rm -rf -- "$work"
	mkdir -p -- "$work" /run/systemd/system && : >"$work/log" && exec 7<"$work/log" || exit
	[ ! -e "$file" ] || (umask 077 && quorate_read "$file" >"$work/kept") || exit
	printf '%s\n' "$file" >"$work/file" && quorate_install_begins >"$work/run" && quorate_install_ends >"$work/over" || exit
	printf '%s\n' '[Unit]' 'CollectMode=inactive-or-failed' '[Service]' 'Type=oneshot' 'TimeoutStartSec=900' \
		"ExecStart=/bin/sh $(quorate_unit_word "$work/run")" "ExecStopPost=-/bin/sh $(quorate_unit_word "$work/over")" \
		>"/run/systemd/system/$job" || exit
	systemd_reload
	systemctl start -- "$job" 2>/dev/null && exit 0
	quorate_fail "$(tail -n 8 <&7)"
)

# UNIT: prints the targets and services whose stop or restart systemd passes on to this unit by PartOf= or BindsTo=, directly or
# through others. Each is in single quotes: names of units have backslashes, and no quotes.
quorate_owners() (
	set -f
	visited=" $1 " next=$1
	while [ -n "$next" ]; do
		# shellcheck disable=SC2086
		shown=$(timeout 10 systemctl show -p PartOf -p BindsTo -- $next) || exit
		next=''
		for owner in $(printf '%s\n' "$shown" | sed -nE 's/^(PartOf|BindsTo)=//p' | tr -d '"' | sed 's/\\\\/\\/g'); do
			case $visited in *" $owner "*) continue ;; esac
			case $owner in *.target | *.service) printf "'%s' " "$owner" ;; esac
			visited="$visited$owner " next="$next $owner"
		done
	done
)

# DIR: prints what installs the packages in it, also over a newer version. Both package managers see whether all that a package
# needs is there before they change anything, and download nothing: apt-get is given no sources.
quorate_packages() {
	for quorate_package in "$1"/*; do
		case $quorate_package in
		*.deb)
			echo "apt-get -y -o DPkg::Lock::Timeout=300 -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold" \
				"-o Dir::Etc::SourceList=/dev/null -o Dir::Etc::SourceParts=/dev/null" \
				"--no-remove --no-install-recommends --allow-downgrades --allow-change-held-packages" \
				"--reinstall install '$1'/*.deb"
			return
			;;
		*.rpm) echo "rpm -U --oldpackage --replacepkgs '$1'/*.rpm"; return ;;
		esac
	done
	quorate_fail "there is no package in $1"
}

# UNIT: waits until the installation of an earlier run has ended.
quorate_installed() {
	set -- "quorate-install-$(printf '%s\n' "$1" | tr @ -)"
	quorate_tries=0
	while [ "$(sv_state "$1")" = activating ]; do
		quorate_tries=$((quorate_tries + 1))
		[ "$quorate_tries" -le 600 ] || { quorate_fail "$1 has not ended: \`systemctl status $1\` shows what it waits for"; return; }
		sleep 1
	done
}

# The refusal is systemd's own, so it also holds for scripts of packages, and for what looks for services with old libraries. A
# service that crashes is started again all the same. It does not hold for a stop that comes from a unit that this one is part of, so
# those refuse too: a script of Ceph's packages stops ceph.target.
# Reads: command, job, owners, unit, work (from quorate_install).
quorate_install_begins() {
	cat <<-end
		exec </dev/null >>'$work/log' 2>&1
		export DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1
		for owner in $owners; do
			mkdir -p "/run/systemd/system/\$owner.d" &&
				printf '%s\n' '[Unit]' RefuseManualStop=yes >"/run/systemd/system/\$owner.d/zz-$job.conf" || exit
		done
		mkdir -p '/run/systemd/system/$unit.d' || exit
		printf '%s\n' '[Unit]' RefuseManualStart=yes RefuseManualStop=yes >'/run/systemd/system/$unit.d/zz-quorate-install.conf' || exit
		systemctl daemon-reload || exit
		case \$(systemctl show -p LoadState -p RefuseManualStop -- '$unit') in
		*LoadState=loaded*RefuseManualStop=no* | *RefuseManualStop=no*LoadState=loaded*) echo 'systemd would let $unit be restarted'; exit 1 ;;
		esac
	end
	printf '%s\n' "$command"
}

# A package may replace a file of settings that is not the one it brought.
# Reads: job, owners, unit, work (from quorate_install).
quorate_install_ends() {
	quorate_print_writer
	cat <<-end
		read -r file <'$work/file'
		[ ! -e '$work/kept' ] || cmp -s '$work/kept' "\$file" || quorate_write "\$file" 644 <'$work/kept'
		rm -f '/run/systemd/system/$unit.d/zz-quorate-install.conf' '/run/systemd/system/$job'
		rmdir '/run/systemd/system/$unit.d' 2>/dev/null
		for owner in $owners; do
			rm -f "/run/systemd/system/\$owner.d/zz-$job.conf"
			rmdir "/run/systemd/system/\$owner.d" 2>/dev/null
		done
		rm -rf '$work'
		rmdir /var/lib/quorate/.install 2>/dev/null
		systemctl daemon-reload
	end
}

# The functions below change the version of a service. Their arguments:
#
# - NAME is the product, such as ZooKeeper. UNIT, FILE and HOW are those of quorate_install.
# - READER is a function, and `READER PLACE` prints the installed version.
#
# The mark `former` has the previous version, from before the installation until the upgrade has ended.

# SERVICE NAME UNIT FILE READER PLACE VERSION HOW FROM HOWFROM [TEST…]: installs VERSION without a restart, and runs the command TEST.
# If either fails, HOWFROM installs the running version FROM again.
quorate_begin_upgrade() (
	service=$1 name=$2 unit=$3 file=$4 reader=$5 place=$6 version=$7 how=$8 from=$9 how_from=${10}
	shift 10
	quorate_installed "$unit" && pid=$(sv_value "$unit" MainPID) || exit
	# The plugin may have written the mark, with further lines.
	grep -qsxF "version=$from" "/var/lib/quorate/$service/former" || quorate_mark "$service" former "version=$from" || exit
	if error=$(quorate_ensure_version "$name" "$unit" "$file" "$reader" "$place" "$version" "$how" 2>&1); then
		quorate_has_same_process "$name" "$unit" "$pid" "$version" || exit
		if [ $# = 0 ] || error=$("$@" 2>&1); then exit 0; fi
	fi
	# After a restart, the new version may have converted the data, so it stays installed.
	# Otherwise FROM is installed even if READER still reports it: a failed installation may have replaced some files.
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

# NAME UNIT FILE VERSION HOW: installs VERSION. HOW is empty, or a missing folder, if the config no longer has that version.
quorate_install_version() (
	name=$1 unit=$2 file=$3 version=$4 how=$5
	case $how in
	'' | /var/lib/quorate/*-"$version")
		[ -d "$how" ] ||
			quorate_fail "the config does not say how to install $name $version again: name it in options.archives or options.installCommands" || exit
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

# NAME UNIT PID VERSION: fails unless PID, from before the installation of VERSION, is still the unit's process.
quorate_has_same_process() {
	[ "$(sv_value "$2" MainPID)" = "$3" ] ||
		quorate_fail "$2 exited or was restarted during the installation of $1 $4, which only Quorate may do: unless it crashed," \
			"correct the packages' scripts, or the command"
}

# SERVICE NAME: deletes the mark of an upgrade, and the packages that were copied to the node.
quorate_clear_upgrade() {
	quorate_unmark "$1" former && rm -rf -- "/var/lib/quorate/$1/$(printf %s "$2" | tr '[:upper:]' '[:lower:]')"-[0-9]*
}
