# Installs another release of Kafka. The mark `former` exists from before the installation until the controller has been healthy.

# HOME: prints the installed releases.
kafka_installed() {
	printf '%s\n' "$1"/libs/kafka-clients-*.jar | sed -nE 's/.*kafka-clients-([0-9]+\.[0-9]+\.[0-9]+)\.jar$/\1/p' | sort -u | xargs
}

# UNIT HOME: fails if another Kafka server uses this installation. Its next start would upgrade it unwatched.
kafka_alone() (
	own=$(sv_value "$1" ControlGroup) real=$(readlink -m -- "$2")
	for pid in $(quorate_pids_with_word kafka.Kafka); do
		# Skips a process that names no file of this installation, or that is in the unit's own control group.
		quorate_process_words "$pid" | grep -qF -e "$2/" -e "$real/" && ! grep -qsF ":${own:-none}" "/proc/$pid/cgroup" || continue
		quorate_refuse "another Kafka server (/proc/$pid) uses $2 too" "give the controller its own \`home\`, or remove \`version:\` and upgrade Kafka with \`quorate maintain NODE -- COMMAND\`"
		exit
	done
)

# UNIT HOME FILE VERSION HOW: installs VERSION unless it is there, without a restart.
kafka_install() (
	pid=$(sv_value "$1" MainPID) && quorate_ensure_version Kafka "$1" "$3" kafka_installed "$2" "$4" "$5" || exit
	quorate_has_same_process Kafka "$1" "$pid" "$4"
)

# SERVICE UNIT HOME FILE VERSION HOW FROM HOWFROM: begins an upgrade. If the installation fails, FROM is installed again.
kafka_upgrade() {
	[ -n "$(kafka_installed "$3")" ] || { quorate_refuse "$3/libs has no release of Apache Kafka" "remove \`version:\`, and upgrade this installation with \`quorate maintain NODE -- COMMAND\`"; return; }
	kafka_alone "$2" "$3" && quorate_begin_upgrade "$1" Kafka "$2" "$4" kafka_installed "$3" "$5" "$6" "$7" "$8"
}

# SERVICE UNIT HOME FILE VERSION HOW: ends an upgrade with VERSION installed, and deletes the packages.
kafka_end_upgrade() {
	kafka_install "$2" "$3" "$4" "$5" "$6" && quorate_clear_upgrade "$1" Kafka
}

# SERVICE UNIT HOME FILE VERSION HOW PROGRAM: restarts the controller with the former VERSION, and records that PROGRAM did not work.
kafka_roll_back() (
	# The failed release may keep restarting meanwhile, so its process is not compared.
	quorate_ensure_version Kafka "$2" "$4" kafka_installed "$3" "$5" "$6" && quorate_mark "$1" failed "program=$7" || exit
	unset quorate_waited
	quorate_restart "$2"
)
