# Writes files durably and atomically, and edits environment files.

# Flushes only these files and folders. With uutils, `sync FILE` flushes all disks, and `sync -d FILE` one file. For a folder, -d
# is not enough (ext4 leaves its entries in the journal), so its file system is flushed. uutils is recognized by its `sync` being
# a link. coreutils before 8.24 takes no arguments.
quorate_sync() {
	[ -n "${quorate_syncs-}" ] || if command -v gnusync >/dev/null; then
		quorate_syncs=gnusync
	elif [ -L "$(command -v sync)" ]; then
		quorate_syncs="a link to $(sync --version 2>/dev/null)"
	else
		quorate_syncs=sync
	fi
	case $quorate_syncs in
	gnusync) gnusync -- "$@" ;;
	*uutils*)
		for quorate_file; do
			if [ -d "$quorate_file" ]; then sync -f -- "$quorate_file"; else sync -d -- "$quorate_file"; fi || return
		done
		;;
	*) sync -- "$@" 2>/dev/null || sync ;;
	esac
}

# FILE: prints a line that begins with its SHA-256. OpenSSL uses the CPU's SHA instructions, which makes it up to six times as fast as
# Debian 12's sha256sum.
quorate_sha256() {
	openssl dgst -sha256 -r 2>/dev/null <"$1" || sha256sum <"$1"
}

# OPTION…: `openssl x509`. It verifies nothing, but would load the host's CA bundle first, which is four fifths of its time (OpenSSL 3.0).
quorate_x509() {
	SSL_CERT_FILE=/dev/null openssl x509 "$@"
}

# PATH COMMAND…: creates PATH as a new, empty file, whatever was there, and runs COMMAND. COMMAND reaches the file as /proc/self/fd/9,
# which still names it if the owner of the folder replaces PATH with a link.
quorate_create() (
	name=$1 here=$PWD
	case $1 in /*) quorate_enter "${1%/*}/" && name=./${1##*/} || exit ;; esac
	rm -f -- "$name" || exit
	set -C
	exec 9>"$name"
	set +C
	[ "$PWD" = "$here" ] || cd -- "$here" 2>/dev/null || cd /
	# `set -C` lets a link to a device pass.
	[ -f /proc/self/fd/9 ] || { quorate_fail "$1 is not a regular file"; exit; }
	shift
	"$@"
)

# MODE [TEXT]: fills the file of quorate_create with TEXT, or with standard input.
quorate_fill() {
	if [ $# -gt 1 ]; then printf '%s\n' "$2"; else cat; fi >&9 && chmod -- "$1" /proc/self/fd/9
}

# FORMER: the same with standard input, and with the owner, mode and ACL of FORMER. uutils' cp sets no mode through a link.
quorate_fill_like() {
	cp -p -- "$1" /proc/self/fd/9 && cat >/proc/self/fd/9 && chown --reference="$1" /proc/self/fd/9 && chmod --reference="$1" /proc/self/fd/9
}

# PATH MODE [TEXT]: replaces PATH atomically with TEXT, or with standard input.
quorate_replace() (
	path=$1 name=./${1##*/} new=./${1##*/}.quorate-new
	shift
	umask 077
	case $path in */*) folder=$(quorate_real_path "${path%/*}/") || exit ;; *) folder=$(pwd -P) ;; esac
	[ -e "$folder" ] || { quorate_fail "cannot write $path: No such file or directory"; exit; }
	quorate_enter_real "$folder" || exit
	why=$({
		quorate_create "$new" quorate_fill "$@" && quorate_sync "$new" && mv -fT -- "$new" "$name" && quorate_sync .
	} 2>&1) && exit 0
	rm -f -- "$new" 2>/dev/null
	quorate_fail "cannot write $path: ${why##*: }"
)

# PATH MODE [CHANGED]: replaces PATH atomically with standard input. An existing file keeps its owner and mode, and its
# former content stays as PATH.quorate-TIME. Unchanged content is not written; CHANGED skips that comparison.
quorate_write() (
	umask 077
	path=$(quorate_real_path "$1") || exit
	[ -e "$path" ] || { quorate_replace "$path" "$2"; exit; }
	quorate_open "$path" && quorate_enter "${path%/*}/" || exit
	name=./${path##*/} old=/proc/self/fd/8
	new=$name.quorate-new former=$name.quorate-$(date -u +%Y%m%dT%H%M%SZ)
	why=$(quorate_create "$new" quorate_fill_like "$old" 2>&1) || { rm -f -- "$new"; quorate_fail "cannot write $path: ${why##*: }"; exit; }
	if [ -z "${3-}" ] && [ "$(sha256sum <"$new")" = "$(sha256sum <"$old")" ]; then rm -f -- "$new"; exit 0; fi
	# shellcheck disable=SC2094 # Both uses of $old read it.
	why=$({
		quorate_sync "$new" && { ln -T -- "$name" "$former" 2>/dev/null || [ -e "$former" ] ||
			quorate_create "$former" quorate_fill_like "$old" <"$old"; } && mv -fT -- "$new" "$name" && quorate_sync .
	} 2>&1) && exit 0
	rm -f -- "$new"
	quorate_fail "cannot write $path: ${why##*: }"
)

# FILE COMMAND…: passes FILE through this filter, and writes the result as quorate_write does.
quorate_edit() (
	file=$1
	shift
	# The final dot keeps the shell from dropping the line breaks at the end.
	quorate_open "$file" && text=$("$@" <&8 && echo .) || exit
	printf %s "${text%.}" | quorate_write "$file" 644
)

# FILE KEY=VALUE…: sets keys in an environment file. Other lines stay byte for byte, and missing keys are appended.
# In the loop, `bare` is the line without its indentation, `goes_on` marks a line that ends in a backslash, and `unended` a last
# line without a line break. `done` lists the keys that were found, and `out` collects the new content.
quorate_set_keys() (
	file=$1 nl='
' done=' ' out='' changed='' goes_on='' unended=''
	shift
	if [ -e "$file" ]; then
		quorate_open "$file" && exec <&8 || exit
		sed -n '/\x00/q 1' /proc/self/fd/8 || { quorate_fail "$file holds NUL bytes"; exit; }
		while :; do
			IFS= read -r line || { [ -n "$line" ] || break; unended=yes; }
			key='' bare=${line#"${line%%[! 	]*}"}
			# A continuation line is a part of the previous value.
			[ -n "$goes_on" ] || for pair; do
				case $bare in "${pair%%=*}="*) key=${pair%%=*} want=${pair#*=} ;; esac
			done
			case $line in *\\) goes_on=yes ;; *) goes_on='' ;; esac
			if [ -n "$key" ]; then
				[ -z "$goes_on" ] || { quorate_fail "$file: the value of $key goes on in the next line"; exit; }
				done="$done$key "
				if ! quorate_is_value "${bare#*=}" "$want"; then
					quorate_value "$want" || exit
					# The line keeps its indentation and its quotes.
					[ "$quorate_written" != "$want" ] || case ${bare#*=} in \"*) quorate_written=\"$want\" ;; \'*) quorate_written=\'$want\' ;; esac
					line=${line%"$bare"}$key=$quorate_written changed=yes
				fi
			fi
			[ -n "$unended" ] && out=$out$line || out=$out$line$nl
		done
	fi
	for pair; do
		case $done in *" ${pair%%=*} "*) continue ;; esac
		quorate_value "${pair#*=}" || exit
		[ -z "$unended" ] || out=$out$nl unended=''
		out=$out${pair%%=*}=$quorate_written$nl done="$done${pair%%=*} " changed=yes
	done
	[ -z "$changed" ] || printf '%s' "$out" | quorate_write "$file" 644 "$changed"
)

# WRITTEN WANTED: systemd reads what is written in an environment file as this value.
quorate_is_value() {
	# Trim the blanks at both ends, and then one pair of quotes. A value with escapes or inner quotes counts as different.
	quorate_now=${1#"${1%%[! 	]*}"} quorate_now=${quorate_now%"${quorate_now##*[! 	]}"}
	case $quorate_now in
	*\\*) return 1 ;;
	\"*\" | \'*\') quorate_now=${quorate_now#?} quorate_now=${quorate_now%?} ;;
	esac
	case $quorate_now in *[\"\']*) return 1 ;; esac
	[ "$quorate_now" = "$2" ]
}

# VALUE: sets quorate_written, the same as it is written in an environment file.
quorate_value() {
	quorate_written=$1
	case $1 in
	*'
'*) quorate_fail "a value must not hold a line break" ;;
	*[!A-Za-z0-9_./:=,@%+*-]*) quorate_written=\"$(printf '%s\n' "$1" | sed 's/["\\$`]/\\&/g')\" ;;
	esac
}

# FILE OFFSET: standard input, in base64, becomes that part of the file.
quorate_part() (
	umask 077
	base64 -d | dd of="$1" oflag=seek_bytes seek="$2" conv=notrunc iflag=fullblock bs=64k status=none
)

# FILE OFFSET OPTION…: `od` from that offset, without addresses. The `od` of uutils 0.8 reads all that it skips, which takes seconds in a
# large file, so `dd` seeks there. Fails if the file ends before the offset.
quorate_od() {
	quorate_od_file=$1 quorate_od_at=$2
	shift 2
	if [ "$quorate_od_at" -lt 4194304 ]; then
		od -An -j "$quorate_od_at" "$@" -- "$quorate_od_file"
	else
		dd if="$quorate_od_file" bs=64K iflag=skip_bytes skip="$quorate_od_at" 2>/dev/null | od -An "$@" | grep .
	fi
}
