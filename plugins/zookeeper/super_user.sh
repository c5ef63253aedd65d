# Configures the super user of a node's server, whose credentials Quorate needs to change the members. There are two files in
# /var/lib/quorate/SERVICE, which only root can read:
#   super      `digest USER:PASSWORD`, unless the operator supplies the credentials in a file AUTH
#   java.env   the Java option with the password's digest. The unit reads it from a file, because every user can see a command line

# SERVICE [AUTH]: configures the user in the file AUTH, or else a new one with a random password.
zk_super() (
	service=$1 auth_file=${2-}
	dir=/var/lib/quorate/$service
	if [ -n "$auth_file" ]; then
		credentials=''
		# The file has one line, `SCHEME CREDENTIALS`, which may lack its line break.
		if ! quorate_open "$auth_file" 2>/dev/null || { ! read -r scheme credentials <&8 && [ -z "$credentials" ]; }; then
			quorate_fail "cannot read $auth_file, the credentials for changing members: copy that file from a member"
			exit
		fi
		# The operator configures any other scheme in the unit.
		[ "$scheme" = digest ] || exit 0
	elif [ -e "$dir/super" ] && [ -e "$dir/java.env" ]; then
		exit 0
	else
		credentials=$(zk_new_super)
	fi

	umask 022
	mkdir -p -- "$dir" || exit
	zk_super_env "$dir" "$credentials" || exit
	if [ -z "$auth_file" ]; then
		umask 077
		printf 'digest %s\n' "$credentials" | quorate_replace "$dir/super" 600
	fi
)

# Prints `super:PASSWORD` with a random password.
zk_new_super() {
	printf 'super:%s' "$(od -An -N 24 -tx1 /dev/urandom | tr -d ' \n')"
}

# USER:PASSWORD: prints the digest of these credentials in hexadecimal, by the algorithm that the servers use.
# Reads: zk_algorithm (from plugins/zookeeper/configure_steps.ts).
zk_digest() (
	credentials=$1
	case ${zk_algorithm:-SHA1} in
	SHA1) set -- sha1sum ;;
	SHA-224 | SHA-256 | SHA-384 | SHA-512) set -- "sha${zk_algorithm#SHA-}sum" ;;
	*) set -- openssl dgst -r "-$(printf %s "$zk_algorithm" | tr '[:upper:]' '[:lower:]')" ;;
	esac
	if ! printf %s "$credentials" | "$@" | cut -d ' ' -f 1 | grep .; then
		quorate_fail "cannot make a digest by $zk_algorithm: install openssl"
	fi
)

# DIR USER:PASSWORD: writes the Java option for this super user to DIR/java.env.
zk_super_env() (
	dir=$1 credentials=$2
	umask 077
	hex_digest=$(zk_digest "$credentials") || exit
	# ZooKeeper wants USER:DIGEST, with the digest's bytes in base64.
	printf 'JDK_JAVA_OPTIONS=-Dzookeeper.DigestAuthenticationProvider.superDigest=%s:%s\n' \
		"${credentials%%:*}" "$(zk_bytes "$hex_digest" | base64 -w 0)" | quorate_replace "$dir/java.env" 600
)
