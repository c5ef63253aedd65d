# Logs in to a server with SASL; see sasl_login.ts. Names and passwords go from a file through pipes to the server, so they are
# in no command line and in no output.

# HOST PORT SECONDS HELLO QUESTIONS END: what `zk_talk` does, with a login behind HELLO, and questions about the rights of who has
# logged in before END. What comes back is without the login. 4: the login failed, and only the answer to HELLO comes back.
zk_login() {
	zk_client || return 4
	zk_patience "$@"
	zk_pipes=$(mktemp -d "${tmp:-/run}/quorate.XXXXXX" 2>/dev/null) || zk_pipes=$(mktemp -d) || return
	mkfifo -- "$zk_pipes/to" && {
		zk_reach "$1" "$2" "$zk_seconds" <"$zk_pipes/to" 2>"$zk_pipes/trouble"
		echo $? >"$zk_pipes/code"
	} | zk_dialog "$4" "$5" "$6" 3>&1 >"$zk_pipes/to" 2>"$zk_pipes/refusal"
	zk_code=$?
	if [ "$zk_code" != 4 ]; then
		read -r zk_code <"$zk_pipes/code" || zk_code=1
		[ ! -s "$zk_pipes/trouble" ] || cat -- "$zk_pipes/trouble" >&2
	fi
	[ ! -s "$zk_pipes/refusal" ] || cat -- "$zk_pipes/refusal" >&2
	rm -rf -- "$zk_pipes"
	return "$zk_code"
}

# HELLO QUESTIONS END: speaks with a server at standard input and output. What it answers comes out at 3.
zk_dialog() {
	printf "$1"
	zk_take || return
	printf "$zk_packet" >&3
	# The login waits for the session: a server answers it in another thread, so that answer could otherwise come first.
	# Each packet has its length before it; 102 is a step of a login, and the first one is empty.
	printf '\0\0\0\014\0\0\0\004\0\0\0\146\0\0\0\0'
	# A server that lets nobody in says no more.
	zk_take || return
	zk_took || { echo "the server takes no password: it needs fips-mode=false in zoo.cfg for that (3.9.6 and later), or wants Kerberos, which is not supported yet" >&2; return 4; }
	# One that nobody can log in to may serve everybody.
	if [ -n "$zk_token" ]; then
		zk_answer=$(zk_answer_to "$(printf "$zk_token")")
		zk_size=${#zk_answer}
		printf "$(printf '\\%03o' 0 0 $((zk_size + 12 >> 8)) $((zk_size + 12 & 255)) 0 0 0 5 0 0 0 102 0 0 $((zk_size >> 8)) $((zk_size & 255)))"
		printf %s "$zk_answer"
		zk_take || return
		zk_took || { echo "the server refuses the user $zk_user or the password in $zk_jaas: correct them there" >&2; return 4; }
	fi
	# 107 asks who one is, and 6 for an ACL.
	zk_send "$2"
	printf '\0\0\0\010\0\0\0\006\0\0\0\153\0\0\0\035\0\0\0\007\0\0\0\006\0\0\0\021/zookeeper/config'"$3"
	exec >&3
	cat
}

# Reads the next packet from standard input: with its length into zk_packet, its error code into zk_error, and into zk_token what a
# login has behind that; each byte as printf has it. 1: none comes.
zk_take() {
	# dd reads no byte too many.
	set -- $(dd bs=1 count=4 2>/dev/null | od -An -v -tu1)
	[ $# = 4 ] || return
	zk_size=$((($1 << 24) + ($2 << 16) + ($3 << 8) + $4)) zk_packet=$(printf '\\%03o' "$@") zk_token=''
	set -- $(dd bs=1 count="$zk_size" 2>/dev/null | od -An -v -to1)
	[ $# = "$zk_size" ] || return
	zk_packet=$zk_packet$(printf '\\%s' "$@") zk_error=${13-}${14-}${15-}${16-}
	[ $# -le 20 ] || { shift 20; zk_token=$(printf '\\%s' "$@"); }
}

# That packet tells of no error.
zk_took() {
	[ "$zk_error" = 000000000000 ]
}

# CHALLENGE: what zk_user answers (DIGEST-MD5, RFC 2831). The name of the service is the same for all servers.
zk_answer_to() (
	realm=${1#*realm=\"} nonce=${1#*nonce=\"}
	realm=${realm%%\"*} nonce=${nonce%%\"*}
	read -r own </proc/sys/kernel/random/uuid
	secret=$(printf %s "$zk_user:$realm:$zk_password" | md5sum)
	secret=$({ zk_bytes "${secret%% *}"; printf %s ":$nonce:$own"; } | md5sum)
	service=$(printf %s AUTHENTICATE:zookeeper/zk-sasl-md5 | md5sum)
	proof=$(printf %s "${secret%% *}:$nonce:00000001:$own:auth:${service%% *}" | md5sum)
	name=$(printf %s "$zk_user" | sed 's/["\\]/\\&/g')
	printf 'charset=utf-8,username="%s",realm="%s",nonce="%s",nc=00000001,cnonce="%s",digest-uri="%s",maxbuf=65536,response=%s,qop=auth' \
		"$name" "$realm" "$nonce" "$own" zookeeper/zk-sasl-md5 "${proof%% *}"
)

# This node has a user to log in with.
zk_can_login() {
	zk_by_login && zk_client
}

# Sets zk_user and zk_password to those of section Client in the file zk_jaas.
zk_client() {
	[ -r "$zk_jaas" ] || { echo "cannot read $zk_jaas, which has the user for ZooKeeper: copy it from a member" >&2; return 1; }
	zk_entry=$(quorate_read "$zk_jaas" | zk_section Client -) zk_break='
'
	case $zk_entry in
	*DigestLoginModule"$zk_break"?*"$zk_break"?*) ;;
	*Krb5LoginModule*) echo "section Client of $zk_jaas is for Kerberos, which is not supported yet: name a user of DigestLoginModule there" >&2; return 1 ;;
	*) echo "section Client of $zk_jaas has to have DigestLoginModule, username and password, in ASCII and without \${…}" >&2; return 1 ;;
	esac
	zk_entry=${zk_entry#*"$zk_break"}
	zk_user=${zk_entry%%"$zk_break"*} zk_password=${zk_entry#*"$zk_break"}
}

# SECTION FILE: the module, the username and the password there, a line each, as Java reads such a file. Java takes ${…} for a
# variable, and encodes other characters than ASCII in several ways: then the last two are left out.
zk_section() {
	LC_ALL=C awk -v section="$1" '
	{ text = text $0 "\n" }
	function skip(many) { text = substr(text, many + 1) }
	# In a quoted word a backslash stands before what is meant as it is.
	function plain(word,  out, at) {
		for (out = ""; at = index(word, "\\"); word = substr(word, at + 2)) out = out substr(word, 1, at - 1) substr(word, at + 1, 1)
		return out word
	}
	function take(word) {
		if (!inside) last = word
		else if (module == "") module = word
		else if (last == "=") { option[key] = word; last = "" }
		else key = last = word
	}
	END {
		while (text != "") {
			if (match(text, /^([ \t\r\n]|\/\/[^\n]*)+/)) skip(RLENGTH)
			else if (substr(text, 1, 2) == "/*") { skip(2); skip(index(text, "*/") ? index(text, "*/") + 1 : length(text)) }
			else if (match(text, /^"([^"\\]|\\.)*"/)) { word = substr(text, 2, RLENGTH - 2); skip(RLENGTH); take(plain(word)) }
			else if (match(text, /^[^ \t\r\n"=;{}]+/)) { word = substr(text, 1, RLENGTH); skip(RLENGTH); take(word) }
			else {
				sign = substr(text, 1, 1)
				skip(1)
				if (sign == "=") last = "="
				else if (sign == "{") inside = last == section
				else if (inside) break
			}
		}
		both = option["username"] "\n" option["password"]
		if (module != "") print module "\n" (both ~ /[^ -~\n]/ || index(both, "${") ? "" : both)
	}' "$2"
}
