# Finds the config file and the directories of a start, for the start guard and for the adoption of a stopped server.

# Sets home, conf and file as bin/zkServer.sh and bin/zkEnv.sh do. Reads: start_text.
zk_start_config() {
	# `home` is the installation: /opt/zookeeper for the script /opt/zookeeper/bin/zkServer.sh.
	home=$(start_words | head -n 1)
	case $home in */*) home=$(start_path "$home") ;; *) home=$(command -v -- "$home") ;; esac
	[ ! -L "$home" ] || home=$(readlink -m -- "$home")
	home=$(realpath -ms -- "${home%/*}/..")
	# `conf` is the config directory: from --config, from ZOOCFGDIR, or the first default that exists.
	conf=$(start_flags | start_value config || start_variables | start_value ZOOCFGDIR)
	for one in "$home/conf" "$home/etc/zookeeper" /etc/zookeeper/conf; do [ -n "$conf" ] || [ ! -d "$one" ] || conf=$one; done
	# `file` is the config file: the last argument that ends in .cfg or .properties, or else ZOOCFG, or else zoo.cfg.
	file=$(start_words | grep -E '^[^-].*\.(cfg|properties)$' | tail -n 1)
	file=${file:-$(start_variables | start_value ZOOCFG)}
	case $file in */*) ;; *) file=$conf/${file:-zoo.cfg} ;; esac
}

# Sets: start_data and start_log; start_is_guess if the command does not name the config file.
start_directories() {
	# If the unit starts Java directly, the config file is the argument after the main class, QuorumPeerMain.
	file=$(start_words | sed -n '/QuorumPeerMain$/{n;p;}')
	[ -n "$file" ] || zk_start_config
	start_words | grep -qxF -- "$file" || start_is_guess=yes
	start_data=$(start_settings "$file" | start_value dataDir) || return
	start_log=$(start_settings "$file" | start_value dataLogDir) || start_log=$start_data
}
