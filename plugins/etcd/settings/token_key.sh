# Identifies the key with which a node verifies JSON Web Tokens, for the node check; see token_key.ts.

# VALUE…: asks for the keys of these values of auth-token, unless all are simple tokens.
etcd_check_tokens() {
	case $* in *jwt,*) ask verifiers 0 etcd_token_keys "$@" ;; esac
}

# VALUE…: for each of these values of auth-token, prints `DIGEST VALUE` if its key can be read. The digest is long enough to show
# another key, and too short to confirm a guess of a shared secret.
etcd_token_keys() (
	for value; do
		private='' public=''
		case ,$value in *,priv-key=/*) private=${value##*,priv-key=} private=${private%%,*} ;; esac
		case ,$value in *,pub-key=/*) public=${value##*,pub-key=} public=${public%%,*} ;; esac
		key=$(etcd_verifying_key "$value" "$private" "$public" 2>/dev/null) && [ -n "$key" ] || continue
		printf '%.4s %s\n' "$(printf %s "$key" | sha256sum)" "$value"
	done
)

# VALUE PRIVATE PUBLIC: prints the key in one spelling. etcd derives it from the private key if it has one (server/auth/options.go).
etcd_verifying_key() {
	case $1/$2 in
	*sign-method=HS*) quorate_read "$2" | od -An -v -tx1 ;;
	*/) quorate_read "$3" | openssl pkey -pubin -pubout ;;
	*) quorate_read "$2" | openssl pkey -pubout -passin pass: ;;
	esac
}
