# Installs another release of Kafka. The mark `former` exists from before the installation until the controller has been healthy.
#
# HOME is Kafka's installation, and FILE its properties. src/supervisors/systemd/upgrade.sh explains HOW and HOWFROM.

# HOME: prints the installed releases on one line. An interrupted installation may leave two.
kafka_installed() {
	printf '%s\n' "$1"/libs/kafka-clients-*.jar | sed -nE 's/.*kafka-clients-([0-9]+\.[0-9]+\.[0-9]+)\.jar$/\1/p' | sort -u | xargs
}

# UNIT HOME: refuses if another Kafka server uses this installation. Its next start would upgrade it, and nobody would watch that.
kafka_alone() (
	unit=$1 home=$2
	own_cgroup=$(sv_value "$unit" ControlGroup)
	real_home=$(readlink -m -- "$home")
	for pid in $(quorate_pids_with_word kafka.Kafka); do
		# Skip a process that names no file of this installation, and the unit's own process.
		quorate_process_words "$pid" | grep -qF -e "$home/" -e "$real_home/" || continue
		if grep -qsF ":${own_cgroup:-none}" "/proc/$pid/cgroup"; then continue; fi
		quorate_refuse "another Kafka server (/proc/$pid) uses $home too" \
			"give the controller its own \`home\`, or remove \`version:\` and upgrade Kafka with \`quorate maintain NODE -- COMMAND\`"
		exit
	done
)

# UNIT HOME FILE VERSION HOW: installs VERSION unless it is installed already. It fails if the unit restarts meanwhile.
kafka_install() (
	unit=$1 home=$2 file=$3 version=$4 how=$5
	pid=$(sv_value "$unit" MainPID) || exit
	quorate_ensure_version Kafka "$unit" "$file" kafka_installed "$home" "$version" "$how" || exit
	quorate_has_same_process Kafka "$unit" "$pid" "$version"
)

# SERVICE UNIT HOME FILE VERSION HOW FROM HOWFROM: begins an upgrade. If the installation fails, FROM is installed again.
kafka_upgrade() (
	service=$1 unit=$2 home=$3 file=$4 version=$5 how=$6 from=$7 how_from=$8
	if [ -z "$(kafka_installed "$home")" ]; then
		quorate_refuse "$home/libs has no release of Apache Kafka" \
			"remove \`version:\`, and upgrade this installation with \`quorate maintain NODE -- COMMAND\`"
		exit
	fi
	kafka_alone "$unit" "$home" || exit
	quorate_begin_upgrade "$service" Kafka "$unit" "$file" kafka_installed "$home" "$version" "$how" "$from" "$how_from"
)

# SERVICE UNIT HOME FILE VERSION HOW: finishes an upgrade. It makes sure that VERSION is installed, and deletes the mark and the packages.
kafka_end_upgrade() (
	service=$1 unit=$2 home=$3 file=$4 version=$5 how=$6
	kafka_install "$unit" "$home" "$file" "$version" "$how" && quorate_clear_upgrade "$service" Kafka
)

# SERVICE UNIT HOME FILE VERSION HOW PROGRAM: restarts the controller with the previous VERSION. It records PROGRAM, which identifies
# the new version and its packages, as failed.
kafka_roll_back() (
	service=$1 unit=$2 home=$3 file=$4 version=$5 how=$6 failed_program=$7
	# The failed release may keep restarting during the installation, so this does not use kafka_install.
	quorate_ensure_version Kafka "$unit" "$file" kafka_installed "$home" "$version" "$how" || exit
	quorate_mark "$service" failed "program=$failed_program" || exit
	# Without this variable, the restart waits for its result in this one call.
	unset quorate_waited
	quorate_restart "$unit"
)
