# Finds out how Quorate and the servers log in. No function prints a secret.

# FILE: the credentials of the super user can be read. Prints their scheme if it is `digest`.
zk_super_scheme() {
	[ -r "$1" ] || return 1
	zk_scheme=''
	[ ! -f "$1" ] || read -r zk_scheme _ <"$1"
	[ "$zk_scheme" != digest ] || echo digest
}

# PID CONFIG: the server logs in to the other servers with a password, and not by Kerberos. CONFIG is a copy of its zoo.cfg.
zk_has_peer_password() (
	flag=$(quorate_filter_process "$1" grep -ahoE -e '-Djava\.security\.auth\.login\.config==?/[^[:space:][:cntrl:]]+' | sed -n '$p')
	file=/proc/$1/root/${flag#*/}
	section=$(zk_key 'quorum\.auth\.learner\.saslLoginContext' "$2")
	[ -n "$flag" ] && [ -f "$file" ] || exit 1
	sed -E 's#^[[:space:]]*(//|\#).*##' "$file" | tr '\n' ' ' |
		grep -qE "(^|[[:space:];/])\"?${section:-QuorumLearner}\"?[[:space:]]*\{[^}]*(Digest|Plain)LoginModule"
)
