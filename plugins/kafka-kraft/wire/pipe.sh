# The byte pipe to Kafka. Each of Kafka's own tools would start a JVM. The connection is bash's /dev/tcp; Kafka's scripts need bash too.
# shellcheck disable=SC2016 # The quoted text is for bash.

# SECONDS SCRIPT ARGUMENT…: runs SCRIPT in bash, with the variables of requests.ts and positions.ts, and with these functions:
#   connect HOST:PORT [LISTENER]   with the security of that listener, by default the controller's. security/relay.py does TLS and SASL
#   encode MESSAGE VALUE…          fills the holes of a message, and sets $encoded
#   call MESSAGE VALUE…            sends that, and sets $answer to the answer in hex
#   has OFFSET BYTES               succeeds if the answer is long enough for that field
#   number OFFSET BYTES [SHIFT]    sets $number to that field
#   succeeded OFFSET BYTES         succeeds if that error code is there, and is 0
#   string OFFSET                  sets $string to the compact string there, and $after to the offset after it
# Reads: kafka_unit (from plugins/kafka-kraft/security/security.ts); kafka_variables (from plugins/kafka-kraft/wire/shell.ts).
# Reads: quorate_become (from quorate_unit_user); quorate_python (from quorate_find_python).
kafka_bash() {
	kafka_seconds=$1 kafka_script=$2
	shift 2
	kafka_site
	kafka_wire
	# The properties name the keys, so Kafka's user opens them.
	kafka_become=$(quorate_service_unit=$kafka_unit && quorate_unit_user; echo "$quorate_become")
	quorate_find_python || :
	kafka_python=$quorate_python kafka_become=$kafka_become kafka_config=$kafka_config kafka_listener=$kafka_listener kafka_relay=$kafka_relay timeout -k 1 "$kafka_seconds" bash --norc -c "$kafka_variables"'
		LC_ALL=C
		set -f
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
			[[ $kafka_python ]] || fail "cannot authenticate: TLS and SASL need python3, which is not installed"
			exec $kafka_become $kafka_python -IS -c "$kafka_relay" "$kafka_config" "$@"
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
		compact() {
			local i size=$((${#1} + 1))
			if ((size < 128)); then printf -v part %02x $size; else printf -v part %02x%02x $((size & 127 | 128)) $((size >> 7)); fi
			for ((i = 0; i < ${#1}; i++)); do printf -v part %s%02x "$part" "\"${1:i:1}"; done
		}
		member() {
			local digits=ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_ id=${1#*:} i high low
			printf -v part %08x "${1%%:*}"
			for ((i = 0; i < 22; i += 2)); do
				high=${digits%%"${id:i:1}"*} low=${digits%%"${id:i+1:1}"*}
				printf -v part %s%03x "$part" $((${#high} * 64 + ${#low}))
			done
			part=${part:0:40}
		}
		encode() {
			local message=$1 word part
			encoded=
			for word in $message; do
				[[ $word = "<"* ]] && shift
				case $word in
				"<string>") compact "$1" ;;
				"<tagged>") compact "$1" && printf -v part %02x%s $((${#part} / 2)) "$part" ;;
				"<member>") member "$1" ;;
				"<int32>") printf -v part %08x "$1" ;;
				"<uint16>") printf -v part %04x "$1" ;;
				*) part=$word ;;
				esac
				encoded+=$part
			done
		}
		call() {
			local frame size=0 byte
			encode "$@"
			[[ ! $relayed ]] || { relay call "$encoded" "${longest:-60000}"; return; }
			printf -v frame %08x%s $((${#encoded} / 2)) "$encoded"
			bytes "$frame"
			printf %b "$bytes" >&3
			for _ in 1 2 3 4; do
				IFS= read -r -d "" -n 1 -u 3 byte || fail "$peer closed the connection"
				printf -v byte %d "\"$byte"
				size=$((size * 256 + (byte & 255)))
			done
			((size <= ${longest:-60000})) || fail "the answer of $peer is too long, or is not in plaintext"
			printf -v answer %s $(od -An -v -tx1 -N $size <&3)
			has 0 $size || fail "the answer of $peer is incomplete"
		}
		has() { ((${#answer} >= 2 * ($1 + $2))); }
		number() { number=$((16#0${answer:($1 + ${3:-0}) * 2:$2 * 2})); }
		succeeded() { number "$@" && has "$@" && ((number == 0)); }
		string() {
			local at=$(($1 + 1)) size
			number $1 1 && size=$number
			((size < 128)) || { number $at 1 && size=$((size - 128 + number * 128)) at=$((at + 1)); }
			size=$((size > 0 ? size - 1 : 0)) after=$((at + size))
			bytes "${answer:at * 2:size * 2}"
			printf -v string %b "$bytes"
		}
	'"$kafka_script" kafka "$@"
}
