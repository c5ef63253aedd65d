# The parts of gather.sh write into a folder that is never sent. These functions pass their answers on, without secrets. An answer that
# cannot be masked stays behind. gather.ts sets $compare and $public.
# shellcheck shell=sh disable=SC2154

# PART…
diagnosis_publish() {
	: >>.secrets
	is_complete=yes
	! grep -qsxE '124|137' definition.code || is_complete=''
	for part in definition manifest settings process environment; do
		[ ! -e "$part.code" ] || diagnosis_send "$part" diagnosis_masked || is_complete=''
	done
	# The other properties repeat the unit's commands and variables.
	diagnosis_send state sed -nE '/^(Id|User|Group|SupplementaryGroups|Job|NRestarts|ControlGroup|NeedDaemonReload|Requires|Requisite|BindsTo|(ExecMain|Limit)[A-Za-z]+|[A-Za-z]*(State|Result|Timestamp))=/p'
	# Without the unit and the settings, nothing shows which words of a log are secrets.
	[ -z "$is_complete" ] || [ ! -e ../settings.code ] || diagnosis_send logs diagnosis_without_secrets
	for part; do
		shift
		case $part in process | environment | logs) ;; *) [ ! -e "$part.code" ] || set -- "$@" "$part.out" "$part.code" ;; esac
	done
	[ $# = 0 ] || mv -- "$@" ..
}

# PART FILTER…
diagnosis_send() {
	sent=$1
	shift
	[ -e "$sent.code" ] && "$@" <"$sent.out" >.sent && mv .sent "$sent.out" && mv "$sent.out" "$sent.code" ..
}

# Copies logs without the values in .secrets, longest first. The time and the writer of a journal's line stay as they are.
diagnosis_without_secrets() {
	awk 'FILENAME == ".secrets" {
			if ($0 == "" || seen[$0]++) next
			for (at = ++count; at > 1 && length(secret[at - 1]) < length($0); at--) secret[at] = secret[at - 1]
			secret[at] = $0
			next
		}
		/^@@ / { section = $2; print; next }
		section == "urgent" || section == "omitted" { print; next }
		{
			size = match($0, /^[0-9]+[.][0-9]+ [^ ]+ [^ ]+: /) ? RLENGTH : 0
			text = substr($0, size + 1)
			for (one = 1; one <= count; one++) {
				while (at = index(text, secret[one])) text = substr(text, 1, at - 1) "\n" substr(text, at + length(secret[one]))
			}
			gsub(/\n/, "(hidden)", text)
			print substr($0, 1, size) text
		}' .secrets -
}
