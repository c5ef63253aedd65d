# Asks a host about its boots and its updates.

# Succeeds if a shutdown is scheduled, waits for an inhibitor, or has begun.
host_is_stopping() {
	[ -e /run/systemd/shutdown/scheduled ] && return
	[ "$(timeout 5 systemctl is-system-running 2>/dev/null)" = stopping ] && return
	timeout 5 busctl --auto-start=no get-property org.freedesktop.login1 /org/freedesktop/login1 \
		org.freedesktop.login1.Manager PreparingForShutdown 2>/dev/null | grep -q true
}

# Prints whether an update asks for a reboot: yes, no, or unknown. Debian's kernel packages create no file, unless unattended-upgrades
# is installed. RHEL's and SUSE's needs-restarting also exit with 1 on errors.
host_needs_reboot() (
	if [ -e /run/reboot-required ] || [ -e /run/reboot-needed ]; then echo yes && exit; fi
	said=$({ LC_ALL=C timeout 60 needs-restarting -r || LC_ALL=C timeout 60 dnf -C needs-restarting -r; } 2>/dev/null)
	case $said in
	*'Reboot is required'* | *'Reboot is suggested'*) echo yes && exit ;;
	*'Reboot should not be necessary'* | *'Reboot is probably not necessary'*) answer=no ;;
	*) answer=unknown ;;
	esac
	running=$(uname -r) booted=$(($(date +%s) - $(host_uptime))) || exit
	for kernel in /boot/vmlinuz-[0-9]* /boot/vmlinux-[0-9]* /usr/lib/modules/*/vmlinuz; do
		[ -f "$kernel" ] || continue
		answer=no version=${kernel#/boot/vmlinu?-} version=${version#/usr/lib/modules/} version=${version%/vmlinuz}
		# A newer kernel from before the boot is one that the boot loader does not choose, so another reboot would not help.
		[ "$(stat -L -c %Z -- "$kernel")" -gt "$booted" ] || continue
		[ "$(printf '%s\n' "$running" "$version" | sort -V | tail -n 1)" != "$version" ] || { echo yes && exit; }
	done
	echo "$answer"
)

# Prints for how many seconds process 1 has run. The kernel counts in hundredths of a second.
host_uptime() (
	boot=$(quorate_boot_id) && read -r up _ </proc/uptime || exit
	echo $((${up%.*} - ${boot#*/} / 100))
)

# UNIT…: prints one line for each automatic job that may stop these units on several hosts at the same time.
# Reads: reboots, runs (from the caller).
host_automatic_stops() (
	eval "$(apt-config shell reboots Unattended-Upgrade::Automatic-Reboot/b runs APT::Periodic::Unattended-Upgrade 2>/dev/null)"
	if [ "${reboots-}" = true ] && [ "${runs:-0}" != 0 ] && command -v unattended-upgrade >/dev/null; then
		echo unattended-upgrades
	fi
	if grep -Eqs '^[[:space:]]*reboot[[:space:]]*=[[:space:]]*when-' /etc/dnf/automatic.conf; then
		for timer in dnf-automatic dnf-automatic-install dnf5-automatic; do
			! systemctl -q is-enabled "$timer.timer" 2>/dev/null || { echo dnf-automatic && break; }
		done
	fi
	! grep -qsx kured /proc/[0-9]*/comm || echo kured
	[ -e /etc/needrestart/needrestart.conf ] || exit 0
	settings=$(cat /etc/needrestart/needrestart.conf /etc/needrestart/conf.d/*.conf 2>/dev/null | sed 's/#.*//')
	mode=$(printf '%s\n' "$settings" | sed -n 's/.*nrconf{restart}[^a-z]*\([ail]\).*/\1/p' | tail -n 1)
	# Ubuntu's apt hook restarts services unless a mode is set.
	[ -n "$mode" ] || ! grep -qs -- '-m u' /etc/apt/apt.conf.d/99needrestart || mode=a
	[ "$mode" = a ] || exit 0
	for unit; do
		unit=${unit%.service}
		[ -x "/etc/needrestart/restart.d/$unit.service" ] ||
			printf '%s\n' "$settings" | grep -F -- "${unit%%@*}" | grep -Eq '=>? *0' || echo "needrestart $unit"
	done
)

# UNIT…: prints `osds` if the host has Ceph OSDs, from packages or from cephadm, or `brokers` if Kafka runs outside these units.
host_unprotected() (
	! quorate_has_osds || { echo osds && exit; }
	for pid in $(quorate_pids_with_word kafka.Kafka); do
		groups=$(sed 's,$,/,' "/proc/$pid/cgroup" 2>/dev/null) || continue
		for unit; do case $groups in *"/$unit/"*) continue 2 ;; esac done
		echo brokers && exit
	done
)
