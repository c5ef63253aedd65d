# Reads and writes parts of binary files, and runs OpenSSL on files.

# FILE: prints a line that begins with its SHA-256. OpenSSL uses the CPU's SHA instructions, which makes it up to six times as fast as
# Debian 12's sha256sum.
quorate_sha256() {
	openssl dgst -sha256 -r 2>/dev/null <"$1" || sha256sum <"$1"
}

# OPTION…: `openssl x509`. It verifies nothing, but would load the host's CA bundle first, which is four fifths of its time (OpenSSL 3.0).
quorate_x509() {
	SSL_CERT_FILE=/dev/null openssl x509 "$@"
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
