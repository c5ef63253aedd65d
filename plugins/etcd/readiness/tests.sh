# Tests what backups, repairs and recoveries of etcd need on a node; see needs.ts. They change nothing.

# CLIENT: tests that the client's user has the role root. etcd requires that role for a hash, as it does for snapshots
# and membership changes (IsAdminPermitted). The request names a future revision, so etcd hashes and logs nothing.
etcd_needs_root() {
	said=$(etcd_client "$1" endpoint hashkv --rev=9000000000000000000 --dial-timeout=3s --command-timeout=5s 2>&1) && return
	case $said in *'future revision'*) return 0 ;; esac
	who=$(etcd_client_user "$1")
	other="name the certificate of a user with that role in options.tls.clientCert and clientKey, or a file with ETCDCTL_USER in options.ctlEnv"
	case $said in
	*'permission denied'*) quorate_refuse "Quorate's etcd user${who:+ $who} lacks the role root" "run \`etcdctl user grant-role ${who:-USER} root\`. Or $other" ;;
	*'user name not found'*) quorate_refuse "Quorate's certificate names ${who:-a user}, but etcd has no such user, and Quorate needs the role root" "$other" ;;
	*'user name is empty'*) quorate_refuse "etcd requires a login, and Quorate needs the role root" "$other" ;;
	*)
		quorate_refuse "etcdctl cannot query etcd: $(printf '%s\n' "$said" | grep -v '^{' | tail -n 1)" \
			"check the files in options.tls and options.ctlEnv on that host"
		;;
	esac
}

# CLIENT: prints the user that it logs in as: the one in ETCDCTL_USER, or else the common name of its certificate.
etcd_client_user() (
	etcdctl() {
		for word; do case $word in --cert=*) ETCDCTL_CERT=${word#*=} ;; esac; done
		[ -z "${ETCDCTL_USER-}" ] || { printf '%s\n' "${ETCDCTL_USER%%:*}"; return; }
		quorate_x509 -noout -subject -nameopt multiline -in "${ETCDCTL_CERT-}" | sed -n 's/^ *commonName *= //p'
	}
	eval "$1" 2>/dev/null
)

# FIX: tests that the node has a working tool to restore a snapshot.
etcd_needs_restorer() {
	etcd_restorer 2>/dev/null || quorate_refuse "no working etcdutl was found, and this etcdctl cannot restore a snapshot" "$1"
}

# BINARY: tests that the running member was started from this file, by any path.
# Reads: dir, unit (from the caller).
etcd_needs_own_binary() {
	for pid in $(quorate_pids etcd "$unit" "$dir"); do
		started=$(quorate_started_as "$pid") && [ ! "$started" -ef "$1" ] || continue
		quorate_refuse "options.binary is $1, but $unit runs another version from $started" "set options.binary to $(quorate_unversioned "$started")"
		return
	done
}

# Tests that the data directory holds only etcd's files, so that a wiped directory can be recognized.
# Reads: dir (from the caller).
etcd_needs_own_files() {
	foreign=$(etcd_foreign_files "$dir")
	[ -z "$foreign" ] || quorate_refuse "the data directory holds files that are not etcd's: $foreign" "follow \`quorate explain move-file-aside\` for each of them in $dir"
}

# ENVFILE: tests that the unit can start a joining member. A node without a unit gets one from Quorate.
# Reads: trial_shown (from quorate_unit_show).
etcd_needs_unit() {
	file=$1 called=etcd
	quorate_unit_show || return
	etcd_shown=$trial_shown
	case $etcd_shown in *LoadState=loaded*) quorate_unit_fits && etcd_data_there ;; esac
}

# ENVFILE: like etcd_needs_unit. Also tests that the unit's settings can be overridden for one start, if a join needs
# it.
# Reads: quorate_cannot (from quorate_can_bind).
etcd_needs_amendable_unit() {
	etcd_needs_unit "$1" || return
	quorate_can_bind || etcd_preflight_skipped "$quorate_cannot"
}

# CLIENT PEER: tests that no other program uses the ports of these URLs.
etcd_needs_ports() {
	client=$1 peer=$2 called=etcd
	etcd_ports_free
}

# CLIENT PEER CERT PEERCERT: tests that the certificates name the hosts of these URLs.
etcd_needs_names() {
	etcd_certified "$4" "$2" && etcd_certified "$3" "$1"
}

# PEER PEERS PEERCERT PEERKEY PEERCA: tests that this node reaches a member, and that they trust each other. Another
# test reports missing files.
# Reads: caller_cert, caller_key (from plugins/etcd/certs/peer_trust.ts).
etcd_needs_members() {
	peer=$1 peers=$2 peer_cert=$3 peer_key=$4 peer_ca=$5
	[ -s "${caller_cert:-$3}" ] && [ -s "${caller_key:-$4}" ] && [ -s "$5" ] || peer_cert=''
	etcd_reaches_one
}

# CLIENT URL own|issued FILE…: tests that the member at URL accepts the credentials in these files. Other tests report
# missing files and blocked ports. With `issued`, only the password counts, because Quorate replaces a wrong
# certificate.
# Reads: quorate_host, quorate_port (from quorate_endpoint).
etcd_needs_login() {
	client=$1 whose=$3
	quorate_endpoint "$2"
	shift 3
	for file; do [ -s "$file" ] || return 0; done
	[ "$(quorate_connect "$quorate_host" "$quorate_port" 3)" = open ] || return 0
	why=$(etcd_needs_root "$client" 2>&1) && return
	case $whose/$why in own/* | *'authentication failed'*) quorate_fail "$why" ;; esac
}

# VOTERS HTTP_URLS WHITELIST WHY FIX FILE…: tests that the gateway of a voter gives this node a token, as in the check of a learner
# with these two settings. Other tests report missing files.
# Reads: etcd_talk (from plugins/etcd/check/check.ts).
etcd_needs_token() (
	voters=$1 why=$4 fix=$5
	export etcd_http_urls="$2" etcd_whitelist="$3" etcd_login_seconds=8
	shift 5
	for file; do [ -s "$file" ] || exit 0; done
	set -a
	etcd_credentials && [ -n "${ETCDCTL_USER-}" ] || exit 0
	quorate_find_chain "${ETCDCTL_CERT-}"
	said=$(bash -c "$etcd_talk" - '' any-token "$voters" 2>&1 </dev/null) || quorate_refuse "$why: ${said##*, but }" "$fix"
)

# NAME…: tests that the check's certificate is valid for one of the names that etcd allows its clients. Another test reports a missing file.
etcd_needs_allowed_name() {
	etcd_cert=$(etcd_credentials 2>/dev/null; printf '%s\n' "${ETCDCTL_CERT-}")
	quorate_x509 -noout -in "$etcd_cert" 2>/dev/null || return 0
	for etcd_name; do
		case $etcd_name in *:*) etcd_host=[$etcd_name] ;; *) etcd_host=$etcd_name ;; esac
		! etcd_certified "$etcd_cert" "https://$etcd_host:1" 2>/dev/null || return 0
	done
	quorate_refuse "etcd would reject Quorate's certificate $etcd_cert, which is valid for none of the names in client-cert-allowed-hostname ($*)" \
		"name a certificate with one of these names in options.tls.clientCert and clientKey, or add a name of $etcd_cert to that setting"
}
