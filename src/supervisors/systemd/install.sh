# Installs packages on a node while the service keeps running. Package scripts often restart a service, which could cost the
# quorum. So a drop-in makes systemd refuse that during the installation. `policy-rc.d` would block only Debian's
# scripts, and for every service. Masking would keep a crashed member from starting.
#
# The installation is a job: a unit of its own with two generated scripts, so that a lost connection does not interrupt it.

# UNIT FILE HOW: installs the packages in the directory HOW, or else runs HOW as a command. Meanwhile systemd refuses to start or
# stop UNIT. FILE is the service's config file, which gets its present content back afterwards.
quorate_install() (
	unit=$1 file=$2 how=$3
	job=quorate-install-$(printf '%s\n' "$unit" | tr @ -)
	work=/var/lib/quorate/.install/$unit
	quorate_installed "$unit" || exit
	command=$how
	if [ -d "$how" ]; then
		command=$(quorate_packages "$how") || exit
	fi
	if ! owners=$(quorate_owners "$unit"); then
		quorate_fail "systemd does not say which units $unit is part of"
		exit
	fi

	umask 022
	rm -rf -- "$work"
	mkdir -p -- "$work" /run/systemd/system || exit
	# The job deletes its directory at the end, so its log is kept open as descriptor 7.
	: >"$work/log" || exit
	exec 7<"$work/log" || exit
	if [ -e "$file" ]; then
		(umask 077 && quorate_read "$file" >"$work/kept") || exit
	fi
	printf '%s\n' "$file" >"$work/file" || exit
	# The command may contain a secret.
	(umask 077 && quorate_install_begins >"$work/run") || exit
	quorate_install_ends >"$work/over" || exit
	printf '%s\n' '[Unit]' 'CollectMode=inactive-or-failed' '[Service]' 'Type=oneshot' 'TimeoutStartSec=900' \
		"ExecStart=/bin/sh $(quorate_unit_word "$work/run")" \
		"ExecStopPost=-/bin/sh $(quorate_unit_word "$work/over")" >"/run/systemd/system/$job" || exit

	systemd_reload
	if ! systemctl start -- "$job" 2>/dev/null; then
		quorate_fail "$(tail -n 8 <&7)"
	fi
)

# UNIT: prints the targets and services whose stop or restart would also stop UNIT, through PartOf= or BindsTo=, directly or
# indirectly. Each name is in single quotes, for a script: unit names may have backslashes, but no quotes.
quorate_owners() (
	set -f
	visited=" $1 " to_visit=$1
	while [ -n "$to_visit" ]; do
		# shellcheck disable=SC2086 # It is a list of words.
		properties=$(timeout 10 systemctl show -p PartOf -p BindsTo -- $to_visit) || exit
		to_visit=''
		# systemctl puts a name with backslashes in double quotes, and doubles those backslashes.
		for owner in $(printf '%s\n' "$properties" | sed -nE 's/^(PartOf|BindsTo)=//p' | tr -d '"' | sed 's/\\\\/\\/g'); do
			case $visited in *" $owner "*) continue ;; esac
			case $owner in *.target | *.service) printf "'%s' " "$owner" ;; esac
			visited="$visited$owner "
			to_visit="$to_visit $owner"
		done
	done
)

# DIR: prints the command that installs the packages in DIR, also over a newer version. Both package managers check the
# dependencies before they change anything. Neither downloads anything: apt-get is given no sources.
quorate_packages() (
	folder=$1
	for package in "$folder"/*; do
		case $package in
		*.deb)
			echo "apt-get -y -o DPkg::Lock::Timeout=300 -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold" \
				"-o Dir::Etc::SourceList=/dev/null -o Dir::Etc::SourceParts=/dev/null" \
				"--no-remove --no-install-recommends --allow-downgrades --allow-change-held-packages" \
				"--reinstall install '$folder'/*.deb"
			exit
			;;
		*.rpm)
			echo "rpm -U --oldpackage --replacepkgs '$folder'/*.rpm"
			exit
			;;
		esac
	done
	quorate_fail "there is no package in $folder"
)

# UNIT: waits up to ten minutes for an installation job that an earlier run has started for this unit.
quorate_installed() {
	installed_job=quorate-install-$(printf '%s\n' "$1" | tr @ -)
	installed_seconds=0
	while [ "$(sv_state "$installed_job")" = activating ]; do
		installed_seconds=$((installed_seconds + 1))
		if [ "$installed_seconds" -gt 600 ]; then
			quorate_fail "$installed_job has not ended: \`systemctl status $installed_job\` shows what it waits for"
			return
		fi
		sleep 1
	done
}

# Prints the job's main script. It makes systemd refuse to start or stop the unit, verifies that, and runs the command.
# The refusal holds for package scripts and for tools such as needrestart, but a unit that crashes is still restarted. It does not
# hold if the stop comes from one of the unit's owners, so those refuse a stop too: a script of Ceph's packages stops ceph.target.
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

# Prints the script that runs after the job, also if that has failed. It restores the config file, which a package may have
# replaced, and removes the refusals and the job.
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
