# Takes a backup of ZooKeeper, and verifies it by restoring it; see src/features/backup.

# Reads the answer to `srvr`, and prints the zxid and the number of znodes.
zk_totals() {
	sed -n 's/^Zxid: //p;s/^Node count: //p' | tr '\n' ' ' | grep -E '^0x[0-9a-f]+ [0-9]+ $'
}

# DATA DIR FILE: notes the totals of this server before and after the snapshot.
# Reads: zk_host, zk_port (from the caller).
zk_noted_backup() {
	zk_word "$zk_host" "$zk_port" srvr | zk_totals >"$2/before" && zk_backup "$1" "$3" &&
		zk_word "$zk_host" "$zk_port" srvr | zk_totals >"$2/after" && zk_contents "$2/after" >"$2/contents"
}

# TOTALS: prints the number of znodes without those of ZooKeeper and Quorate, and when /quorate was created. The answers of a
# session are packets with a length; the second has a header of 16 bytes, the data with its length, two zxids, and that time.
# Reads: zk_host, zk_port (from the caller).
zk_contents() (
	read -r _ count <"$1" || exit
	hex=$(zk_session "$zk_host" "$zk_port" 2>/dev/null | od -An -v -tx1 | tr -d ' \n')
	# OFFSET: prints the 32-bit integer at this offset. All offsets count hexadecimal digits, two for each byte.
	number() { echo $((0x0$(printf %s "$hex" | cut -c "$(($1 + 1))-$(($1 + 8))"))); }
	# Skip the first packet and both length prefixes. The second packet must answer request 1 with the error code 0.
	at=$((16 + 2 * $(number 0))) created=''
	[ "$(number "$at") $(number $((at + 24)))" != '1 0' ] || {
		at=$((at + 72 + 2 * $(number $((at + 32)))))
		created=$(printf %s "$hex" | cut -c "$((at + 1))-$((at + 16))")
	}
	# ZooKeeper's and Quorate's own znodes count as 6.
	echo "$((count > 6 ? count - 6 : 0))${created:+ $created}"
)

# DIR FILE JAVA CLASSPATH JVM [CONFIG DATA]: restores the backup into a temporary server, and compares its totals with
# those that zk_noted_backup has recorded. A drill records no count.
#
# ZooKeeper cannot count the znodes at an earlier zxid, so the counts may differ by the number of transactions in
# between. The long tickTime keeps the restored sessions from expiring.
# Reads: quorate_answer (from quorate_scratch_await); quorate_become (from quorate_user_for or quorate_unit_user).
zk_verify() (
	dir=$1
	# `first` and `count` are the zxid and the number of znodes before the backup; `last` and `later` are those after it.
	read -r first count <"$dir/before" && read -r last later <"$dir/after" && quorate_scratch_reset "$dir" || exit
	quorate_runner_room_to_unpack "$dir" "$2" || exit
	why=$(tar -xzf "$2" -C "$dir/restored" 2>&1) || { quorate_fail "cannot unpack the backup: ${why##*: }"; exit; }
	rm -f -- "$dir/restored/myid" && quorate_reclaim "$dir/restored" || exit
	printf '%s\n' tickTime=600000 dataDir=/proc/self/cwd clientPort=2181 admin.enableServer=false extendedTypesEnabled=true \
		>"$dir/restored/zoo.cfg" || exit
	flags=$(zk_copy_flags "$5" "${6-}" "${7:-$dir}") && kib=$(zk_snapshot_kib "$dir/restored") || exit
	# shellcheck disable=SC2086
	zk_java_user "$3" "$4" $5 && quorate_give "$dir/restored" &&
		quorate_scratch_start "$dir" --memory="$kib" --room="$kib" $quorate_become "$3" $flags -cp "$4" \
			org.apache.zookeeper.server.ZooKeeperServerMain /proc/self/cwd/zoo.cfg || exit
	quorate_scratch_ask timeout 5 bash -c 'exec 3<>/dev/tcp/127.0.0.1/2181 && printf srvr >&3 && grep -E "^(Zxid|Node count): " <&3' ||
		{ zk_had_resources "$flags"; exit 1; }
	# shellcheck disable=SC2046
	set -- $(printf '%s\n' "$quorate_answer" | zk_totals)
	# Now $1 is the zxid of the restored server, and $2 its number of znodes.
	[ $# = 2 ] && [ $(($1)) -ge $((first)) ] ||
		{ quorate_fail "the restored backup has zxid ${1-unknown}, and the server had $first"; exit; }
	# One transaction may create or delete many znodes, which the count after the snapshot shows.
	low=$((count < later ? count : later)) high=$((count > later ? count : later)) slack=$(((last > $1 ? last : $1) - first))
	[ -z "$count" ] || { [ "$2" -ge $((low - slack)) ] && [ "$2" -le $((high + slack)) ]; } ||
		{ quorate_fail "the restored backup has $2 znodes at zxid $1, and the server had $count at $first"; exit; }
	echo "verified: $2 znodes at zxid $1"
)
