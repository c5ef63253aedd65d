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
