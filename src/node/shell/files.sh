# Writes files durably and atomically, and edits environment files.

# Files and folders onto the disk, and nothing else. With uutils `sync FILE` writes all disks, and `sync -d FILE` that file; for a
# folder -d would be too little (ext4 leaves its entries in the journal), so its file system is written. uutils' is a link to the
# one program that is all of them. A `sync` without arguments is for coreutils older than 8.24.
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

# PATH: fails if another user can use a symbolic link in PATH to make root write where that user cannot. The service's user owns its
# data directory, and often the folders of its settings and certificates. Links that only root can have created are followed.
quorate_check_links() (
	target=$(readlink -m -- "$1") || exit
	[ "$target" != "$1" ] || exit 0
	near=$target path=$1
	while [ ! -e "$near" ]; do near=${near%/*} near=${near:-/}; done
	owners=" $(stat -c %u -- "$near") "
	[ -d "$target" ] || [ "$near" != "$target" ] || owners="$owners$(stat -c %u -- "${target%/*}/") "
	case $path in /*) ;; *) path=$PWD/$path ;; esac
	quorate_check_each_link "$path" 0
)

# PATH DEPTH: the part of quorate_check_links that walks along PATH and its links.
quorate_check_each_link() (
	path=$1
	[ "$2" -lt 40 ] || { quorate_fail "$1 has too many levels of symbolic links"; exit; }
	while [ -n "$path" ]; do
		folder=${path%/*}/
		if [ -L "$path" ]; then
			owner=$(stat -c %u -- "$path") && next=$(readlink -- "$path") || exit
			case " 0 $(id -u)$owners" in
			*" $owner "*) ;;
			*) [ -O "$folder" ] && [ $((0$(stat -c %a -- "$folder") & 18)) = 0 ] || {
				quorate_fail "Quorate does not write to $target through the link $path, because the user $(stat -c %U -- "$path") owns" \
					"the link but not its target. If the link is correct, run \`chown -h root $path\`"
				exit
			} ;;
			esac
			case $next in /*) ;; *) next=$folder$next ;; esac
			quorate_check_each_link "$next" $(($2 + 1)) || exit
		fi
		path=${path%/*}
	done
)

# PATH COMMAND…: creates PATH as a new, empty file, whatever was there, and runs COMMAND. COMMAND reaches the file as /proc/self/fd/9,
# which still names it if the owner of the folder replaces PATH with a link.
quorate_create() (
	rm -f -- "$1" || exit
	set -C
	exec 9>"$1"
	set +C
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

# PATH MODE [TEXT]: TEXT, or standard input, becomes PATH, whole or not at all.
quorate_replace() (
	path=$1 new=$1.quorate-new
	shift
	umask 077
	case $path in ?*/*) quorate_check_links "${path%/*}" || exit ;; esac
	why=$({
		quorate_create "$new" quorate_fill "$@" && quorate_sync "$new" && mv -fT -- "$new" "$path" && quorate_sync "${path%/*}/"
	} 2>&1) && exit 0
	rm -f -- "$new" 2>/dev/null
	quorate_fail "cannot write $path: ${why##*: }"
)

# PATH MODE [CHANGED]: replaces PATH atomically with standard input. An existing file keeps its owner and mode, and its
# former content stays as PATH.quorate-TIME. Unchanged content is not written; CHANGED skips that comparison.
quorate_write() (
	umask 077
	path=$1
	[ ! -L "$path" ] || path=$(readlink -m -- "$1") || exit 1
	quorate_check_links "$1" || exit
	[ -e "$path" ] || { quorate_replace "$path" "$2"; exit; }
	new=$path.quorate-new former=$path.quorate-$(date -u +%Y%m%dT%H%M%SZ)
	why=$(quorate_create "$new" quorate_fill_like "$path" 2>&1) || { rm -f -- "$new"; quorate_fail "cannot write $path: ${why##*: }"; exit; }
	if [ -z "${3-}" ] && [ "$(sha256sum <"$new")" = "$(sha256sum <"$path")" ]; then rm -f -- "$new"; exit 0; fi
	# shellcheck disable=SC2094 # Both uses of $path read it.
	why=$({
		quorate_sync "$new" && { ln -T -- "$path" "$former" 2>/dev/null || [ -e "$former" ] ||
			quorate_create "$former" quorate_fill_like "$path" <"$path"; } && mv -fT -- "$new" "$path" && quorate_sync "${path%/*}/"
	} 2>&1) && exit 0
	rm -f -- "$new"
	quorate_fail "cannot write $path: ${why##*: }"
)

# FILE KEY=VALUE…: sets keys in an environment file. Other lines stay byte for byte, and missing keys are appended.
quorate_set_keys() (
	file=$1 nl='
' done=' ' out='' changed='' goes_on='' unended=''
	shift
	if [ -e "$file" ]; then
		exec <"$file" || exit
		sed -n '/\x00/q 1' -- "$file" || { quorate_fail "$file holds NUL bytes"; exit; }
		while :; do
			IFS= read -r line || { [ -n "$line" ] || break; unended=yes; }
			key='' bare=${line#"${line%%[! 	]*}"}
			# A line that the one before continues belongs to that one's value.
			[ -n "$goes_on" ] || for pair; do
				case $bare in "${pair%%=*}="*) key=${pair%%=*} want=${pair#*=} ;; esac
			done
			case $line in *\\) goes_on=yes ;; *) goes_on='' ;; esac
			if [ -n "$key" ]; then
				[ -z "$goes_on" ] || { quorate_fail "$file: the value of $key goes on in the next line"; exit; }
				done="$done$key "
				if ! quorate_is_value "${bare#*=}" "$want"; then
					quorate_value "$want" || exit
					line=$key=$quorate_written changed=yes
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
