# The restart preflight (S12): tests that a running server could start again, after quorate_can_return.

# SERVICE CONFIG QUORUMPORT SERVER PEERS [KEY=VALUE…]: there is room for a snapshot, the key stores are usable, and UNIT starts ZooKeeper
# once, as SERVER alone, with these changes to CONFIG. PEERS are the election ports of the other servers.
# Reads: dir, node, quorate_cannot (from the caller).
zk_can_return() (
	called=ZooKeeper file=/var/lib/quorate/$1/java.env zk_quorum=$3 zk_line=$4 zk_peers=$5 zk_words=''
	zk_config=$(quorate_real_path "$2" read) || exit
	shift 5
	[ -s "$zk_config" ] || { quorate_stays "$zk_config is missing or empty" "put that file back"; exit; }
	# The test start uses its own id and list of servers, so check here that the real files with these exist.
	zk_changes=$(printf '%s\n' "$@") zk_list=$(zk_next dynamicConfigFile)
	case $zk_list in /*) zk_needs_file "$zk_list" || exit ;; esac
	zk_needs_file "$dir/myid" && zk_can_be_reached || exit
	# A server writes a snapshot when it starts.
	size=$(stat -c %s -- "$dir"/version-2/snapshot.* 2>/dev/null | sort -n | tail -n 1)
	quorate_has_room "$dir" $((${size:-0} / 1024 + 1024)) "the snapshot of its start" && zk_can_load_stores || exit
	zk_preflight_skipped() { quorate_warn "whether ZooKeeper would start again on $node is not known: ${quorate_cannot:-$1}"; }
	zk_start_alone "$@"
)

# [KEY=VALUE…]: the unit of a member starts ZooKeeper once, as zk_line alone, with these changes to zk_config.
# Reads: trial_why (from quorate_has_spare_memory or quorate_can_try).
zk_start_alone() (
	zk_ports_free() { quorate_trial_over; }
	quorate_unit_show && quorate_unit_fits && quorate_trial || exit
	if quorate_can_try && quorate_has_spare_memory && zk_preflight_files "$@" standaloneEnabled=false reconfigEnabled=false; then
		zk_preflight_start
	else
		zk_preflight_skipped "${trial_why:-its files cannot be written}"
	fi
)

# FILE: it exists on the host or in the server's container, and is not empty.
# Reads: pid (from the caller).
zk_needs_file() {
	[ -s "$1" ] || [ -s "/proc/${pid:-self}/root$1" ] || quorate_stays "$1 is missing or empty" "put that file back"
}

# The test start is alone in its network, so it does not show whether the others would reach the server. A change of settings
# also writes a static list, with a wildcard in place of a loopback name (zk_own_list).
# Reads: dir, pid (from the caller); zk_changes, zk_config, zk_list (from zk_can_return).
zk_can_be_reached() {
	[ -z "$zk_changes" ] || [ -n "$zk_list" ] || return 0
	zk_name=$(zk_list_of "$zk_config" | zk_own_loopback "$(zk_number "$dir/myid")" "$pid") || return 0
	case $(zk_next quorumListenOnAllIPs) in [Tt][Rr][Uu][Ee]) return 0 ;; esac
	quorate_stays "/etc/hosts resolves its own name $zk_name to a loopback address, where the other servers cannot reach it" \
		"set quorumListenOnAllIPs: \"true\" under options.settings, and run \`quorate apply\`; or correct /etc/hosts"
}

# A server opens its stores only when it connects, so a start alone proves nothing about them.
zk_can_load_stores() {
	if [ "$(zk_next sslQuorum)" = true ]; then zk_can_load ssl.quorum.keyStore && zk_can_load ssl.quorum.trustStore && zk_peers_valid || return; fi
	[ -z "$(zk_next secureClientPort)" ] || { zk_can_load ssl.keyStore && zk_can_load ssl.trustStore; }
}

# KEY: prints its value at the next start: from the changes, from zoo.cfg, or from a Java property of the running process.
# Reads: pid (from the caller); zk_changes, zk_config (from zk_can_return).
zk_next() {
	{
		quorate_process_words "${pid:-self}" | sed -n 's/^-Dzookeeper\.//p'
		cat -- "$zk_config"
		printf '\n%s\n' "$zk_changes"
	} | sed -nE "s/[[:space:]]+\$//;s/^[[:space:]]*$1[[:space:]]*[=:][[:space:]]*//p" | tail -n 1
}

# STORE: the server can read this store, in any format, and it has a certificate that is still valid.
# Reads: node, pid (from the caller).
zk_can_load() (
	store=$(zk_next "$1.location") root=/proc/${pid:-self}/root
	case $store in /*) ;; *) exit 0 ;; esac
	zk_reads "${pid:-self}" "$store" || { quorate_stays "it cannot read $store ($1.location)" "correct that file, its owner or its permissions"; exit; }
	[ -e "$store" ] || store=$root$store
	if grep -q -e '-----BEGIN' -- "$store"; then listed=$(cat -- "$store"); else zk_list_store "$1" "$store" || exit; fi
	[ -n "$listed" ] && command -v openssl >/dev/null || { quorate_warn "the certificates in $store on $node were not tested"; exit 0; }
	# awk prints each certificate on one line, with | for its line breaks. Of a key store, it prints only the first certificate
	# of each key: the others are its CAs. The loop succeeds at the first certificate that has not expired.
	printf '%s\n' "$listed" | awk -v own="${1##*.}" '
		/^Entry type/ { skips = own == "keyStore" && !/PrivateKeyEntry/ }
		/^-----BEGIN CERTIFICATE/ { on = !skips; text = "" }
		on { sub(/\r$/, ""); text = text $0 "|" }
		on && /^-----END/ { print text; on = 0; skips = own == "keyStore" }' | {
		while IFS= read -r one; do
			! printf %s "$one" | tr '|' '\n' | quorate_x509 -noout -checkend 0 >/dev/null 2>&1 || exit 0
		done
		quorate_stays "${store#"$root"} ($1.location) has no certificate that is still valid" "renew it"
	}
)

# STORE FILE: sets `listed` to the certificates of a JKS or PKCS #12 file, or to nothing if there is no tool for it.
# Reads: pid (from the caller); quorate_become (from quorate_user_for or quorate_unit_user); quorate_lent (from quorate_lend).
# Reads: zk_config (from zk_can_return).
zk_list_store() {
	listed='' zk_tool=$(readlink "/proc/${pid:-self}/exe") zk_secret=$(zk_next "$1.password")
	zk_tool=${zk_tool%/*}/keytool
	[ -x "$zk_tool" ] || zk_tool=$(command -v keytool) || return 0
	zk_java_user "$zk_tool" ''
	# A password file overrides the password in zoo.cfg.
	zk_file=$(zk_next "$1.passwordPath")
	# shellcheck disable=SC2086
	[ -z "$zk_file" ] || zk_secret=$(quorate_lend 5 "$zk_file" "$zk_config" && $quorate_become cat -- "$quorate_lent") || return 0
	quorate_lend 7 "$2" "$zk_config" 2>/dev/null || return 0
	# Skip the format BCFKS, which keytool cannot read, and a password that is empty or has backslash escapes.
	case $(zk_next "$1.type")$2/$zk_secret in BCFKS* | *.bcfks/* | *\\* | */) return 0 ;; esac
	# shellcheck disable=SC2086
	listed=$(cd / && zk_secret=$zk_secret timeout 60 $quorate_become "$zk_tool" -J-Duser.language=en -J-Xmx64m -J-XX:+UseSerialGC -J-XX:TieredStopAtLevel=1 \
		-list -rfc -keystore "$quorate_lent" -storepass:env zk_secret 2>&1 </dev/null) ||
		quorate_stays "Java cannot open $2 ($1.location): $(printf '%s\n' "$listed" | sed -n 's/^keytool error: //p' | head -n 1)" "correct that file or its password"
}

# The other servers present valid certificates. They keep those that they loaded when they started, whatever their files hold now.
# Reads: zk_peers (from zk_can_return).
zk_peers_valid() {
	for zk_peer in $zk_peers; do
		zk_shown=$(SSL_CERT_FILE=/dev/null timeout 5 openssl s_client -connect "$zk_peer" </dev/null 2>/dev/null | quorate_x509 2>/dev/null) || continue
		printf '%s\n' "$zk_shown" | quorate_x509 -noout -checkend 0 >/dev/null ||
			{ quorate_stays "the server at $zk_peer runs with an expired certificate" "renew the certificates, and restart the servers that have expired ones together, by hand, when clients can wait: that can interrupt the quorum"; return; }
	done
}
