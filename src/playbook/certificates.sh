# Creates keys and requests, replaces PEM files, and proves the result. Links are followed. Beside a file PATH there may be
# PATH.quorate-key, a key that has no certificate yet; PATH.quorate-next, its next content; and PATH.quorate-previous, its content
# until the new one is proven (empty if there was none).

# SERVICE UNIT FILE…: names all PEM files of the service for the other functions. Keys come last: see certs_commit.
certs_with() {
	certs_service=$1 certs_unit=$2 certs_mark=/var/lib/quorate/$1/certificates-restart
	shift 2
	certs_files=$(printf '%s\n' "$@")
}

# FUNCTION: calls it for each file, in the folder of that file, until it fails.
# Reads: certs_files (from certs_with).
certs_each() {
	certs_action=$1
	# The pipe runs the loop in a subshell, so `exit` ends only the loop.
	printf '%s\n' "$certs_files" | while IFS= read -r certs_path; do
		certs_path=$(quorate_real_path "$certs_path") || exit
		if [ ! -d "${certs_path%/*}/" ]; then continue; fi
		quorate_enter "${certs_path%/*}/" || exit
		"$certs_action" "./${certs_path##*/}" || exit
	done
}

# FILE: fails unless FILE may be replaced, and creates its folder. A Java key store or a DER file must not be overwritten.
certs_writable() (
	file=$1
	if [ -s "$file" ] && ! grep -q -e '-----BEGIN ' -- "$file"; then
		quorate_fail "$file is not a PEM file"
		exit
	fi
	umask 022
	mkdir -p -- "${file%/*}"
)

# KEY ec|rsa SUBJECT NAMES: prints a request. An existing key is kept, so that a renewal replaces only one file.
certs_request() (
	key=$1 algorithm=$2 subject=$3 names=${4-}
	umask 077
	if ! command -v openssl >/dev/null; then
		quorate_fail "openssl is not installed"
		exit
	fi
	key=$(quorate_real_path "$key") || exit
	certs_writable "$key" || exit
	if ! grep -qs -e 'PRIVATE KEY-----' -- "$key"; then
		key=$key.quorate-key
		# An interrupted run may have created the new key already.
		if ! openssl pkey -noout -in "$key" 2>/dev/null; then
			case $algorithm in rsa) option=rsa_keygen_bits:2048 ;; *) option=ec_paramgen_curve:P-256 ;; esac
			text=$(openssl genpkey -algorithm "$algorithm" -pkeyopt "$option" 2>/dev/null) || exit
			quorate_replace "$key" 600 "$text" || exit
		fi
	fi
	openssl req -new -utf8 -passin pass: -key "$key" -subj "$subject" ${names:+-addext "subjectAltName=$names"}
)

# USER: sets certs_owner, the owner of new files, and removes what an interrupted run has left. The owner is the unit's user,
# or USER if there is no unit yet.
# Reads: certs_unit (from certs_with).
certs_begin() {
	certs_default_user=$1
	if [ "$(sv_value "$certs_unit" LoadState)" = not-found ]; then
		certs_owner=$certs_default_user
	else
		certs_owner=$(sv_value "$certs_unit" User)
	fi
	certs_owner=${certs_owner:-root}
	if ! id -u "$certs_owner" >/dev/null 2>&1; then
		useradd --system --user-group --home-dir "/var/lib/$certs_default_user" --no-create-home --shell /usr/sbin/nologin \
			"$certs_owner" || return
	fi
	# If the process has restarted on the current files, record that now. Otherwise an undo would go back to files that are
	# older than those in use.
	if certs_restarted; then certs_loaded || return; fi
	certs_each certs_unstage || return
	certs_tidy
}

# FILE MODE [CERTIFICATES]: writes the next content of FILE: its key if it has one, and these certificates. An existing file keeps
# its owner and mode. A full disk fails here, before any file is replaced.
certs_stage() (
	file=$1 mode=$2 certificates=${3-}
	umask 077
	path=$(quorate_real_path "$file") || exit
	certs_writable "$path" || exit
	quorate_enter "${path%/*}/" || exit
	next=./${path##*/}.quorate-next
	if error=$({ quorate_create "$next" certs_fill "$path" "$mode" "$certificates" && quorate_sync "$next"; } 2>&1); then
		exit 0
	fi
	certs_each certs_unstage
	quorate_fail "cannot write $path: ${error##*: }"
)

# PATH MODE CERTIFICATES: a COMMAND for quorate_create. It fills the new file with the next content of PATH, in whose folder it runs.
# Reads: certs_owner (from certs_begin).
certs_fill() (
	path=$1 mode=$2 certificates=$3
	old=/proc/self/fd/8 new=/proc/self/fd/9
	if [ -e "$path" ]; then
		# Copy the owner, the mode and any private key from the current file.
		quorate_open "$path" || exit
		quorate_fill_like "$old" </dev/null || exit
		sed -n '/^-----BEGIN .*PRIVATE KEY-----/,/^-----END .*PRIVATE KEY-----/p' <&8 >"$new" || exit
	else
		chown -- "$certs_owner:" "$new" || exit
		chmod -- "$mode" "$new" || exit
	fi
	# A file that has no key yet gets the one that certs_request has created for it.
	if [ ! -s "$new" ] && [ -e "$path.quorate-key" ]; then
		chmod o= -- "$new" || exit
		dd if="./${path##*/}.quorate-key" iflag=nofollow status=none >"$new" || exit
	fi
	if [ -n "$certificates" ]; then printf '%s\n' "$certificates" >>"$new"; fi
)

# FILE: deletes its staged content.
certs_unstage() {
	rm -f -- "$1.quorate-next"
}

# [TIME CAS]: puts the staged files in place. With arguments, a running process needs a restart: TIME is when the files that
# it has loaded expire, and CAS are the signer's CAs that it trusts. A new key is put in place after its certificate. After a
# crash between the two, the key is missing, and the next run issues the certificate again.
# Reads: certs_service, certs_unit (from certs_with).
certs_commit() {
	commit_needs_restart=${1+yes} commit_expiry=${1-} commit_trusted_cas=${2-}
	certs_each certs_keep || return
	if [ -n "$commit_needs_restart" ]; then
		# A process that starts while the files are being replaced may load some old ones, so its start must not count.
		certs_stamp never || return
		quorate_mark "$certs_service" certificates-restart "restart=$commit_expiry" "loaded=$commit_trusted_cas" || return
	fi
	certs_each certs_swap || return
	quorate_unmark "$certs_service" certificates-failed || return
	if [ "$(sv_value "$certs_unit" MainPID)" = 0 ]; then
		quorate_unmark "$certs_service" certificates-restart certificates-replaced
	elif [ -n "$commit_needs_restart" ]; then
		certs_stamp
	fi
}

# [never]: records that any process which starts from now on loads the current files. With `never`, that holds only after the
# next boot. The time is in clock ticks since the boot, so setting the clock does not affect it.
# Reads: certs_service (from certs_with).
certs_stamp() {
	read -r certs_boot </proc/sys/kernel/random/boot_id || return
	# Field 22 is the start time of `cut` itself, and so the current time.
	certs_ticks=${1:-$(cut -d ' ' -f 22 /proc/self/stat)}
	quorate_mark "$certs_service" certificates-replaced "since=$certs_boot $certs_ticks"
}

# Succeeds if the process has started since the files were replaced, for example after a reboot or a manual restart.
# Reads: certs_mark, certs_unit (from certs_with).
certs_restarted() (
	since=$(sed -n 's/^since=//p' -- "${certs_mark%-*}-replaced" 2>/dev/null) && read -r boot </proc/sys/kernel/random/boot_id || exit
	[ "$boot" = "${since% *}" ] || exit 0
	line=$(cat -- "/proc/$(sv_value "$certs_unit" MainPID)/stat" 2>/dev/null) || exit
	[ "$(printf '%s\n' "${line##*) }" | cut -d ' ' -f 20)" -gt "${since#* }" ] 2>/dev/null
)

# Call it right after a failed restart. Succeeds if the exit code was 75: the process runs, and waits for its peers.
certs_still_starting() {
	[ $? = 75 ]
}

# FILE: keeps the present content of a staged file for an undo. An earlier copy is not replaced, because it is the last
# content that is known to work.
certs_keep() (
	file=$1 previous=$1.quorate-previous
	if [ ! -e "$file.quorate-next" ] || [ -e "$previous" ]; then exit 0; fi
	if [ -e "$file" ]; then
		ln -T -- "$file" "$previous"
	else
		# An empty copy records that the file is new.
		quorate_create "$previous" :
	fi
)

# FILE: puts its staged content in place.
certs_swap() (
	file=$1
	if [ ! -e "$file.quorate-next" ]; then exit 0; fi
	mv -fT -- "$file.quorate-next" "$file" || exit
	quorate_sync "${file%/*}/" || exit
	rm -f -- "$file.quorate-key"
)

# Deletes the previous files, unless a restart has yet to prove the new ones.
# Reads: certs_mark (from certs_with).
certs_tidy() {
	if [ ! -e "$certs_mark" ]; then certs_each certs_forget; fi
}

# FILE: deletes its previous content.
certs_forget() {
	rm -f -- "$1.quorate-previous"
}

# Records that the process runs with the current files.
# Reads: certs_service (from certs_with).
certs_loaded() {
	quorate_unmark "$certs_service" certificates-restart certificates-replaced && certs_tidy
}

# Puts the previous files back, and records the time, so that a timer does not repeat the attempt every minute.
# Reads: certs_mark, certs_service (from certs_with).
certs_undo() {
	quorate_unmark "$certs_service" certificates-former || return
	certs_each certs_restore || return
	if [ -e "$certs_mark" ]; then certs_stamp || return; fi
	quorate_mark "$certs_service" certificates-failed "failed=$(date +%s)"
}

# Like certs_undo, but also fails the step.
certs_take_back() {
	certs_undo && quorate_fail "the previous files were put back"
}

# FILE: puts its previous content back, or deletes it if it is new.
certs_restore() (
	file=$1 previous=$1.quorate-previous
	if [ ! -e "$previous" ]; then exit 0; fi
	if [ ! -s "$previous" ]; then
		rm -f -- "$file" || exit
	elif [ "$(stat -c %i -- "$file")" != "$(stat -c %i -- "$previous")" ]; then
		# Until certs_swap has run, both names have the same inode, and mv would fail.
		mv -fT -- "$previous" "$file" || exit
	fi
	certs_forget "$file" || exit
	quorate_sync "${file%/*}/"
)

# HOST:PORT: notes a port that does not answer with TLS before the change, as without a quorum. certs_prove skips it.
certs_note_port() {
	timeout 3 openssl s_client -connect "$1" </dev/null 2>/dev/null | grep -q 'BEGIN CERTIFICATE' || certs_closed="${certs_closed-} $1 "
}

# HOST:PORT PRESENTED CA CERT KEY [http]: checks that the port presents the certificate PRESENTED, that CA verifies it, and
# that the port accepts the client certificate CERT.
# Reads: certs_closed (from certs_note_port).
certs_prove() {
	case ${certs_closed-} in *" $1 "*) echo "$1 did not answer with TLS before, and was not tested" && return ;; esac
	certs_connect "$@" 2>/dev/null || { sleep 2 && certs_connect "$@"; }
}

# With TLS 1.3 a client learns only after the handshake that its certificate was refused, so this waits for an answer.
certs_connect() (
	said=$(if [ -n "${6-}" ]; then printf 'GET /version HTTP/1.0\r\n\r\n'; else sleep 0.5; fi |
		quorate_exec_tls 5 "$4" "$5" -connect "$1" ${6:+-ign_eof} -partial_chain -CAfile "$3" 2>&1 | tr -d '\000\r')
	# While a cluster moves to TLS, a member has the files before all of its ports use them.
	case $said in *'wrong version number'* | *'packet length too long'*) echo "$1 does not use TLS, and was not tested" && exit ;; esac
	served=$(printf '%s\n' "$said" | quorate_x509 -noout -fingerprint 2>/dev/null) ||
		{ quorate_fail "$1 presents no certificate"; exit; }
	[ "$served" = "$(quorate_x509 -noout -fingerprint -in "$2")" ] ||
		{ quorate_fail "$1 does not present $2: the service may be configured with another file"; exit; }
	why=$(printf '%s\n' "$said" | sed -nE 's/^verify error:num=[0-9]+://p;s/.* alert ([^:]*):.*/the service answers: \1/p' | head -n 1)
	[ -z "$why" ] || quorate_fail "a new connection to $1 with $4 fails: $why"
)
