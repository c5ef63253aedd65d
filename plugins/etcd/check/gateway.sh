# A bash script that queries etcd's HTTP gateway.
# URL IDS CLUSTER PORT: asks the etcd at URL, whose IDS are on this node's disk, and prints its answers; see gateway.ts.
# CLUSTER lists voters, each as =CLIENTURL, or as NAME=PEERURL with PORT as its client port. Without IDS any member may answer.
# With `voters` as IDS, URL is a peer URL, and the voters are printed in the form of CLUSTER. With `token`, a token of URL is printed.
# With `metrics`, the metrics with the member's id and its leader are printed. With `any-token`, it only tests that a voter gives one.
# The variables etcd_http_urls and etcd_whitelist have the listen-client-http-urls and the host-whitelist of this node's member.
# HTTP counts bytes, and in this locale a letter is one.
LC_ALL=C
url=$1 ids=$2 cluster=$3 port=$4 headers='' requests='' authority='' openssl=''
IFS=, read -r -a http_urls <<<"${etcd_http_urls-}"
IFS=, read -r -a whitelist <<<"${etcd_whitelist-}"

no() {
	printf '%s\n' "$*" >&2
	exit 1
}

# URL: sets $scheme, $number to its port, and $place to its host as the URL has it. Fails for a Unix socket.
split_url() {
	[[ $1 =~ ^(https?)://(.+):([0-9]+)/?$ ]] && scheme=${BASH_REMATCH[1]} place=${BASH_REMATCH[2]} number=${BASH_REMATCH[3]}
}

# NAME: the requests name this host. Over plain HTTP, etcd answers with 421 unless its whitelist has that name.
address_to() {
	case $1 in \[*) authority=$1:$number ;; *:*) authority=[$1]:$number ;; *) authority=$1:$number ;; esac
}

# Sets $url to where this node's member serves HTTP, and chooses a name that it accepts. With separate URLs for HTTP, the client
# port serves only gRPC. The host of $url is preferred, because the certificate names it.
find_own_gateway() {
	local own other found=''
	split_url "$url" || return 0
	own=$place
	for other in "${http_urls[@]}"; do
		split_url "$other" || continue
		case $place in "$own" | 0.0.0.0 | '[::]') found=$scheme://$own:$number && break ;; esac
		found=${found:-$other}
	done
	url=${found:-$url}
	split_url "$url"
	case ,${etcd_whitelist-}, in
	,, | *,\*,* | *",${place//[][]/},"*) address_to "$place" ;;
	*) address_to "${whitelist[0]}" ;;
	esac
}

# PATH JSON [close]: one request more. etcd answers those of a connection one after the other.
post() {
	printf -v requests '%sPOST /v3/%s HTTP/1.0\r\nHost: %s\r\nConnection: %s\r\n%sContent-Length: %s\r\n\r\n%s' \
		"$requests" "$1" "$authority" "${3:-keep-alive}" "$headers" "${#2}" "$2"
}

# Sets $said to the line with a JSON list. A peer port closes the connection only 5 s after its answer (seen on 3.7.4).
read_list() {
	while IFS= read -r -u 3 said && [[ $said != '['* ]]; do :; done
}

# URL: sends the requests. The answers arrive on file descriptor 3. Sets $openssl to the process that decrypts them.
connect() {
	local host how
	split_url "$1" || no "no way to $1"
	host=${place//[][]/}
	if [ "$scheme" = http ]; then
		{ exec 3<>"/dev/tcp/$host/$number"; } 2>/dev/null || no 'no connection'
		printf %s "$requests" >&3
		return
	fi
	how=(-quiet -connect "${1#https://}")
	if [ "$ETCDCTL_INSECURE_SKIP_TLS_VERIFY" = true ]; then
		# etcdctl would verify nothing either. Loading the system's CAs costs more than all the rest.
		how+=(-no-CAfile -no-CApath)
	else
		[ -z "$ETCDCTL_INSECURE_SKIP_TLS_VERIFY$ETCDCTL_INSECURE_TRANSPORT" ] || no 'certificates are not to be checked'
		# Go trusts every certificate of the CA file, also that of an intermediate CA.
		how+=(-partial_chain -verify_return_error)
		[[ $host == *:* || $host != *[!0-9.]* ]] && how+=(-verify_ip "$host") || how+=(-verify_hostname "$host")
		[ -z "$ETCDCTL_CACERT" ] || how+=(-CAfile "$ETCDCTL_CACERT")
	fi
	[ -z "$ETCDCTL_CERT" ] || how+=(-cert "$ETCDCTL_CERT" -key "$ETCDCTL_KEY")
	# The caller has run quorate_find_chain: this script has no shared functions.
	[ -z "$quorate_chain" ] || how+=(-cert_chain "$quorate_chain")
	exec 3< <(exec openssl s_client "${how[@]}" 2>/dev/null < <(printf %s "$requests"))
	openssl=$!
}

hang_up() {
	exec 3<&-
	[ -z "$openssl" ] || kill "$openssl" 2>/dev/null
	openssl=''
}

# URL: succeeds if the member now has a leader of another term than in the status in $said.
has_new_leader() (
	pattern='"raftTerm": ?"[0-9]+"' requests=''
	[[ $said =~ $pattern ]] || exit
	term=${BASH_REMATCH[0]}
	post maintenance/status '{}' close
	connect "$1"
	IFS= read -r -N 4096 -t 0.5 -u 3 said
	hang_up
	[[ $said == *'"leader":'* && $said =~ $pattern && ${BASH_REMATCH[0]} != "$term" ]]
)

# URL: sets $said to all that comes back until etcd closes the connection. It fails if the requests have to be sent again.
read_answers() {
	local more='' code
	# The first answer ends with its second brace, and has more than 300 letters. A read without a leader would keep all waiting.
	IFS= read -r -N 300 -u 3 said && while [[ $said != *}*}* ]] && IFS= read -r -d '}' -u 3 more; do said+=$more}; done
	[[ $said == *}*}* ]] || said+=$more
	[[ $said != *'"version":'* || $said == *'"leader":'* ]] || { hang_up; no 'no leader'; }
	# A follower forwards the write to its leader. If that one has just died, the write is lost, and etcd does not repeat it.
	# Only the status line of that answer is read with a timeout, because bash before 5.2 may drop a byte when the time ends.
	until IFS= read -r -d $'\r' -t 0.2 -u 3 more; do
		code=$? said+=$more
		((code > 128)) || return 0
		! has_new_leader "$1" 2>/dev/null || return
	done
	said+=$more$'\r'
	IFS= read -r -N 1048576 -u 3 more
	said+=$more
}

# URL: sends the requests, and sets $said to the answers, or to the list of members.
talk() {
	connect "$1"
	case $ids in
	voters) read_list ;;
	metrics) said=$(cat <&3) ;;
	*) until read_answers "$1"; do hang_up && connect "$1"; done ;;
	esac
	hang_up
	requests=''
}

# Takes the next answer off $said: sets $answer, where it is whole and of this very member.
next() {
	local head=${said%%$'\r\n\r\n'*}
	case $said in
	'') no 'no answer' ;;
	HTTP/1.?' 200 '*$'\r\n\r\n'*) said=${said:${#head}+4} ;;
	# Users who log in by certificate cannot do so here.
	*'user name is empty'*) no 'authentication is on' ;;
	*) no "${said%%$'\r'*}" ;;
	esac
	# A long answer does not tell its length: the connection ends with it.
	if [[ $head =~ [Cc]ontent-[Ll]ength:\ *([0-9]+) ]]; then
		answer=${said:0:BASH_REMATCH[1]} said=${said:BASH_REMATCH[1]}
		[ "${#answer}" = "${BASH_REMATCH[1]}" ] || no 'half an answer'
	else
		answer=$said said=''
		[[ $answer == *[]e]}]} ]] || no 'half an answer'
	fi
	[[ $answer =~ ^\{\"header\":\ ?\{\"cluster_id\":\ ?\"([0-9]+)\",\ ?\"member_id\":\ ?\"([0-9]+)\" ]] &&
		printf -v head '%x %x' "${BASH_REMATCH[1]}" "${BASH_REMATCH[2]}" && [ "$head" = "${ids:-$head}" ] ||
		no 'an answer of another member'
}

# Prints what $said reports: etcd's own error, or else the status line.
why_not() {
	case $said in
	HTTP/*$'\r\n\r\n{'*) printf '%s\n' "${said##*$'\r\n'}" ;;
	HTTP/*) printf '%s\n' "${said%%$'\r'*}" ;;
	*) echo 'no answer in HTTP' ;;
	esac
}

use_token() {
	granted=$1 headers="Authorization: $1"$'\r\n'
	echo 'authentication is on' >&2
}

# URL: gets the token with which requests go as ETCDCTL_USER. Without authentication none is needed.
login() {
	local name=$ETCDCTL_USER password=$ETCDCTL_PASSWORD
	[[ -n $password || $name != *:* ]] || name=${ETCDCTL_USER%%:*} password=${ETCDCTL_USER#*:}
	name=${name//\\/\\\\} password=${password//\\/\\\\}
	post auth/authenticate "{\"name\":\"${name//\"/\\\"}\",\"password\":\"${password//\"/\\\"}\"}" close
	talk "$1"
	if [[ $said =~ \"token\":\ ?\"([^\"]+)\" ]]; then
		use_token "${BASH_REMATCH[1]}"
	else
		[[ $said == *'authentication is not enabled'* ]]
	fi
}

# URL: adds it to $cluster, once.
add_voter() {
	[[ ,$cluster, == *",=$1,"* ]] || cluster+=${cluster:+,}=$1
}

# Logs in at a voter of $cluster. The member list lacks the URLs for HTTP, so the ports of this node's member are tried too.
login_at_voter() {
	local other http voter voters=()
	IFS=, read -r -a cluster <<<"$cluster"
	for other in "${cluster[@]}"; do
		[[ $other == =* ]] || { other=${other#*://} && other==${client_url%%://*}://${other%:*}:$port; }
		[ "$other" != "=$client_url" ] && split_url "${other#=}" || continue
		voters+=("${other#=}") voter=$place
		for http in "${http_urls[@]}"; do
			split_url "$http" || continue
			[[ " ${voters[*]} " == *" $scheme://$voter:$number "* ]] || voters+=("$scheme://$voter:$number")
		done
	done
	# All at once, because a voter that is down or cut off must not hide the others.
	exec 4< <(
		for other in "${voters[@]}"; do
			timeout -k 1 "${etcd_login_seconds:-2}" bash -c "$BASH_EXECUTION_STRING" - "$other" token </dev/null 2>/dev/null &
		done
	)
	IFS= read -r -u 4 granted || no "a learner needs the token of a voter, but none was given at ${voters[*]}"
	use_token "$granted"
}

if [ "$ids" = token ]; then
	# The voter's whitelist is not known here. It usually has the voter's own address, or equals that of this node's member.
	split_url "$url" || exit
	for name in "$place" "${whitelist[@]}" localhost; do
		address_to "$name"
		login "$url" || [[ $said != HTTP/1.?' 421 '* ]] && break
	done
	[ -n "$headers" ] && printf '%s\n' "$granted"
	exit
fi

client_url=$url
if [ "$ids" = any-token ]; then
	login_at_voter
	exit
fi

[ "$ids" = voters ] || find_own_gateway

if [ "$ids" = metrics ]; then
	printf -v requests 'GET /metrics HTTP/1.0\r\nHost: %s\r\n\r\n' "$authority"
	talk "$url"
	printf '%s\n' "$said" | grep -E '^etcd_server_(has_leader |id[{])'
	exit
fi

if [ "$ids" = voters ]; then
	requests=$'GET /members HTTP/1.0\r\n\r\n'
	talk "$url"
	while [[ $said =~ \"peerURLs\":\[\"([^\"]+)\"([^}]*)(.*) ]]; do
		peer=${BASH_REMATCH[1]#*://} member=${BASH_REMATCH[2]} said=${BASH_REMATCH[3]}
		[[ $member != *'"isLearner":true'* && $member =~ \"clientURLs\":\[\"(.*)\"\] ]] || continue
		IFS=, read -r -a stated <<<"${BASH_REMATCH[1]//\"/}"
		# Each member may have its own port. Its client URL may name a host that only clients can reach, or localhost.
		for other in "${stated[@]%/}"; do
			add_voter "${other%%://*}://${peer%:*}:${other##*:}"
			[[ $other =~ //(localhost|127\.[0-9.]+|0\.0\.0\.0|\[::1?\]): ]] || add_voter "$other"
		done
	done
	[ -n "$cluster" ] || no 'no voters'
	printf '%s\n' "$cluster"
	exit
fi

if [ -n "$ETCDCTL_USER" ] && ! login "$url"; then
	# A learner lets nobody log in, and takes the token of a voter.
	[[ $said == *'not supported for learner'* ]] || no "no login: $(why_not)"
	[ -n "$cluster" ] || no 'a learner needs the token of a voter'
	login_at_voter
fi
post maintenance/status '{}'
# Without a leader, etcd refuses requests with this header. Others would wait for 7 s, and delay a stop of the member for as long.
headers+=$'Grpc-Metadata-hasleader: true\r\n'
# Listing the alarms is an entry in the log, and changes nothing. A member that cannot store it answers no later request.
post maintenance/alarm '{}'
post maintenance/status '{}'
post kv/range '{"key":"cXVvcmF0ZQ==","keys_only":true}'
post cluster/member/list '{}' close
talk "$url"
next
status=$answer
# A learner serves neither reads nor lists.
[[ ! $status =~ \"isLearner\":\ ?true ]] || { printf '%s\n' "$status"; exit; }
[[ $status =~ \"leader\":\ ?\"[1-9] ]] || no 'no leader'
# A user without the role root may be refused the alarms.
[[ ${said%%$'\r\n\r\n'*} =~ [Cc]ontent-[Ll]ength:\ *([0-9]+) ]] || no 'no answer'
said=${said#*$'\r\n\r\n'} said=${said:BASH_REMATCH[1]}
next
later=$answer
next
read=$answer
next
printf '%s\n' "$status" "$read" "$answer" "$later"
