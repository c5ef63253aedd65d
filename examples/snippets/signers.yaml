# Two values for `options.tls.issue` (docs/certificates.md). Neither is tested against a real signer.

# The provisioner must allow the lifetime.
step-ca:
  caFile: root_ca.crt
  command:
    - sh
    - -ec
    - >-
        d=$(mktemp -d); trap 'rm -r "$d"' EXIT; cat >"$d/csr";
        step ca sign "$d/csr" "$d/crt" --provisioner-password-file password --not-after "$QUORATE_LIFETIME" >&2;
        cat "$d/crt"

# The role must allow the nodes' names and addresses, and key_type=any.
vault:
  caFile: root_ca.crt
  command:
    - sh
    - -c
    - vault write -field=certificate pki/sign/etcd csr=- format=pem_bundle ttl="$QUORATE_LIFETIME"
