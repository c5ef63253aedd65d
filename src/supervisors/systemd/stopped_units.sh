# Finds the units of a service that does not run, for `quorate init --from`.
# shellcheck disable=SC2013,SC2016 # Lists are split into words, and the quoted text is for awk.

# WORD COMMAND [UNIT…]: after the answer `processes`, answers `stopped` with a line "ID WHERE UNIT RANK" for each other unit that
# mentions WORD and would run COMMAND (both are regular expressions). RANK is `wanted` if the unit is enabled or has failed, and
# otherwise `idle`. An ID begins with 0, and "$quorate_proc/ID" then has what /proc would have for its process.
quorate_find_stopped() {
	# A member that keeps crashing may have exited while it was probed.
	for id in $(cut -d ' ' -f 1 processes.out); do [ -d "/proc/$id" ] || sed -i "/^$id /d" processes.out; done
	quorate_proc=$PWD/.proc
	ask stopped 0 systemd_stopped_units "$@"
}

# Reads: quorate_proc (from quorate_find_stopped).
systemd_stopped_units() (
	word=$1 command=$2 count=0
	shift 2
	# systemd does not list a unit that is disabled and inactive.
	for file in $(grep -lisE -e "$word" /etc/systemd/system/*.service /usr/lib/systemd/system/*.service /lib/systemd/system/*.service /etc/init.d/*); do
		file=${file##*/}
		case $file in *@.service) ;; *) set -- "$@" "${file%.service}.service" ;; esac
	done
	# systemctl prints one paragraph for each unit. awk prints the Id of each one that mentions the word and has a command, once.
	timeout 5 systemctl show -p Id -p Description -p ExecStart -p User -- '*.service' "$@" |
		awk -v RS= -v word="$word" 'tolower($0) ~ word && /(^|\n)ExecStart=/ && match($0, /(^|\n)Id=[^\n]+/) {
			id = substr($0, RSTART, RLENGTH)
			sub(/^\n?Id=/, "", id)
			if (!seen[id]++) print id
		}' | while read -r unit; do
		# Skip a unit that has a running process of the service.
		! cut -d ' ' -f 3 processes.out | grep -qxF -- "$unit" || continue
		shown=$(start_properties 3 "$unit" ActiveState SubState UnitFileState) || continue
		count=$((count + 1)) rank=idle
		case $shown in *UnitFileState=enabled* | *UnitFileState=generated* | *ActiveState=failed* | *ActiveState=activating*) rank=wanted ;; esac
		where=$(printf '%s\n' "$shown" | systemd_would_start "$quorate_proc/0$count" "$command") || continue
		case $where/$shown in container/*SubState=running*) continue ;; esac
		printf '0%s %s %s %s\n' "$count" "$where" "$unit" "$rank"
	done
)
