# Speaks Kafka's binary protocol, because each of Kafka's own tools starts a JVM. The connection is bash's /dev/tcp; Kafka's scripts
# need bash too. Messages are hex text. Their schemas are in kafka-clients, under common/message.
# shellcheck disable=SC2016 # The quoted text is for bash.

# SECONDS SCRIPT ARGUMENT…: runs SCRIPT in bash, with these functions:
#   connect HOST:PORT [LISTENER]   with the security of that listener, by default the controller's. security/relay.py does TLS and SASL
#   call API BODY     sends a request, and sets $answer. API is the key and the version
#   describe          calls DescribeQuorum v2, and fails unless the leader has answered
#   voters            reads that answer: sets $ends to the log ends by node id, and $newest to the highest
#   number AT BYTES   sets $number to that part of the answer
#   text AT BYTES     sets $text to that part of the answer
#   compact TEXT      sets $compact to TEXT as a compact string
#   replica MEMBER    sets $replica to the node id and the directory id of a member id
kafka_bash() {
	kafka_seconds=$1 kafka_script=$2
	shift 2
	kafka_site
	# The properties name the keys, so Kafka's user opens them.
	kafka_become=$(quorate_service_unit=$kafka_unit && quorate_unit_user && echo "$quorate_become")
	kafka_become=$kafka_become kafka_config=$kafka_config kafka_listener=$kafka_listener kafka_relay=$kafka_relay timeout -k 1 "$kafka_seconds" bash --norc -c '
		LC_ALL=C
		fail() { printf "%s\n" "$*" >&2; exit 1; }
		secured() {
			local line more protocol=$1 map="^[[:space:]]*listener\.security\.protocol\.map[[:space:]=:]"
			[[ ! -r $kafka_config ]] || while IFS= read -r line || [[ $line ]]; do
				[[ $line = *protocol.map* && $line =~ $map ]] || continue
				while [[ $line =~ \\[[:cntrl:]]?$ ]] && read -r more; do line=${line%\\*}$more; done
				line=${line//\\} protocol=$1
				[[ ${line^^} =~ [[:space:]=:,]"$1"[[:space:]]*:[[:space:]]*([A-Z_]+) ]] && protocol=${BASH_REMATCH[1]}
			done <"$kafka_config"
			[[ $protocol =~ ^(SSL|SASL_SSL|SASL_PLAINTEXT)$ ]]
		}
		python() {
			hash python3 2>/dev/null || fail "cannot authenticate: TLS and SASL need python3, which is not installed"
			exec $kafka_become python3 -IS -c "$kafka_relay" "$kafka_config" "$@"
		}
		relay() {
			local status
			echo "$*" >&4
			read -r -u 3 status answer || exit 1
			[[ $status = ok ]] || fail "$answer"
		}
		connect() {
			peer=$1 relayed=
			local host=${1%:*} listener=${2:-$kafka_listener}
			if secured "${listener^^}"; then
				[[ $RELAY_PID ]] || coproc RELAY { python relay; }
				exec 3<&"${RELAY[0]}" 4>&"${RELAY[1]}"
				relayed=yes
				relay connect "$1" "${listener^^}"
				return
			fi
			{ exec 3<>"/dev/tcp/${host//[][]}/${1##*:}"; } 2>/dev/null || fail "cannot connect to $peer"
		}
		bytes() { bytes=; local i; for ((i = 0; i < ${#1}; i += 2)); do bytes+=\\x${1:i:2}; done; }
		call() {
			local request=${1}00000001000771756f7261746500$2 size=0 byte
			[[ ! $relayed ]] || { relay call "$request" "${longest:-60000}"; return; }
			printf -v request %08x%s $((${#request} / 2)) "$request"
			bytes "$request"
			printf %b "$bytes" >&3
			for _ in 1 2 3 4; do
				IFS= read -r -d "" -n 1 -u 3 byte || fail "$peer closed the connection"
				printf -v byte %d "\"$byte"
				size=$((size * 256 + (byte & 255)))
			done
			((size <= ${longest:-60000})) || fail "the answer of $peer is too long, or is not in plaintext"
			printf -v answer %s $(od -An -v -tx1 -N $size <&3)
		}
		describe() {
			call 00370002 02135f5f636c75737465725f6d657461646174610200000000000000
			[[ ${answer:10:4}${answer:66:4} = 00000000 ]]
		}
		voters() {
			local at last id
			ends=() newest=0
			number 52 1
			for ((at = 53, last = 53 + 45 * (number - 1); at < last; at += 45)); do
				number $at 4 && id=$number
				number $((at + 20)) 8
				ends[id]=$number newest=$((number > newest ? number : newest))
			done
		}
		number() { number=$((16#0${answer:$1 * 2:$2 * 2})); }
		text() { bytes "${answer:$1 * 2:$2 * 2}"; printf -v text %b "$bytes"; }
		compact() {
			local i size=$((${#1} + 1))
			if ((size < 128)); then printf -v compact %02x $size; else printf -v compact %02x%02x $((size & 127 | 128)) $((size >> 7)); fi
			for ((i = 0; i < ${#1}; i++)); do printf -v compact %s%02x "$compact" "\"${1:i:1}"; done
		}
		replica() {
			local digits=ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_ id=${1#*:} i high low
			printf -v replica %08x "${1%%:*}"
			for ((i = 0; i < 22; i += 2)); do
				high=${digits%%"${id:i:1}"*} low=${digits%%"${id:i+1:1}"*}
				printf -v replica %s%03x "$replica" $((${#high} * 64 + ${#low}))
			done
			replica=${replica:0:40}
		}
	'"$kafka_script" kafka "$@"
}

# HOST:PORT CLUSTER TRIES MEMBER…: prints up to five answers, a line each, which check/answers.ts and upgrade/features.ts decode.
#
# 1. Fetch v17 to this controller, in epoch 0. Every controller rejects that, and names the leader that it knows.
# 2. DescribeQuorum v2 to that leader; no other controller answers it.
# 3. The same again, as soon as a newer record is committed and has reached each MEMBER, or after TRIES pauses. An idle leader appends
#    a record every 500 ms.
# 4. If the first MEMBER leads: ApiVersions v4, and DescribeCluster v1 for controllers. A connection of their own would double the
#    cost of TLS.
#
# The offsets here only decide whom to ask and how long to wait. No conclusion is drawn from them.
kafka_quorum() {
	kafka_bash 7 '
		reached() {
			number 44 8
			((number > end)) || return
			for member; do
				replica "$member"
				[[ $answer =~ ($replica|${replica:0:8}0{32})(.{16}) ]] && ((16#${BASH_REMATCH[2]} > end)) || return
			done
		}
		connect "$1"
		compact "${2%.*}"
		printf -v cluster 0100%02x%s $((${#compact} / 2)) "$compact"
		printf -v fetch %034dffffffff02%032d02%040dffffffffffffffff%012d0101 0 1 0 0
		call 00010011 "$fetch$cluster"
		echo "$answer"
		((${#answer} > 190)) || exit 0
		number 90 1
		text 91 $((number - 1))
		number $((90 + number)) 4
		[[ $text:$number = "$1" ]] || connect "$text:$number"
		describe || { echo "$answer"; exit 0; }
		echo "$answer"
		number 36 4
		leader=$number tries=$3
		shift 3
		voters
		end=$newest
		while ((tries--)); do
			read -r -t 0.26 -u 3
			describe && ! reached "$@" || break
		done
		echo "$answer"
		[[ $leader = "${1%%:*}" ]] || exit 0
		call 00120004 0871756f72617465023100 && echo "$answer"
		call 003c0001 000200 && echo "$answer"
	' "$@"
}

# The end of a script that has sent AddRaftVoter or RemoveRaftVoter. After error 7, a timeout, the change may still take effect.
kafka_voter_result() {
	printf %s '
		((${#answer} >= 26)) || fail "the answer of $peer is incomplete"
		number 9 2
		error=$number
		((error != 0)) || exit 0
		number 11 1
		at=$((number < 128 ? 12 : 13))
		text $at $((${#answer} / 2 - at - 1))
		fail "the leader at $peer answered with error $error${text:+: $text}"
	'
}

# LEADER CLUSTER MEMBER LISTENER HOST PORT: AddRaftVoter v0.
kafka_add_voter() {
	kafka_bash 20 '
		connect "$1"
		compact "${2%.*}" && replica "$3" && body=${compact}00001388${replica}02
		compact "$4" && body+=$compact
		compact "$5" && printf -v body %s%s%04x0000 "$body" "$compact" "$6"
		call 00500000 "$body"
	'"$(kafka_voter_result)" "$@"
}

# LEADER MEMBER: fails unless a majority of the other voters gets a new record within 2 s. The facts of the rules may be 2 s old.
kafka_others_follow() {
	kafka_bash 7 '
		connect "$1"
		describe || fail "$peer does not lead"
		voters
		end=$newest
		for _ in {1..20}; do
			read -r -t 0.1 -u 3
			describe || break
			voters
			unset "ends[${2%%:*}]"
			following=0
			for one in "${ends[@]}"; do following=$((following + (one > end))); done
			((2 * following <= ${#ends[@]})) || exit 0
		done
		fail "the other voters would have no quorum without $2, so it was not removed"
	' "$@"
}

# LEADER CLUSTER MEMBER: RemoveRaftVoter v0. Kafka does not check that the remaining voters have a quorum.
kafka_remove_voter() {
	kafka_bash 20 '
		connect "$1"
		compact "${2%.*}" && replica "$3"
		call 00510000 "$compact${replica}00"
	'"$(kafka_voter_result)" "$@"
}
