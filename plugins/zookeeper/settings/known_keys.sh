# Lists the system properties that the installed ZooKeeper reads; see inspection.ts.

# JAR PATTERN: prints the files in JAR whose names match.
# Reads: quorate_become (from quorate_user_for); quorate_python (from quorate_find_python).
zk_unpack() (
	quorate_user_for "$1"
	if command -v unzip >/dev/null; then
		$quorate_become unzip -p "$1" "$2"
	else
		quorate_find_python && $quorate_become "$quorate_python" -I -c 'import fnmatch, sys, zipfile
jar = zipfile.ZipFile(sys.argv[1])
for name in fnmatch.filter(jar.namelist(), sys.argv[2]): sys.stdout.buffer.write(jar.read(name))' "$1" "$2"
	fi 2>/dev/null
)

# CLASSPATH: prints each name after `zookeeper.` in its classes. X509Util puts the names for TLS together from two parts.
zk_known_keys() (
	command -v unzip >/dev/null || quorate_find_python || { quorate_fail "that needs unzip or python3"; exit; }
	own=$(zk_jar "$1") || { quorate_fail "ZooKeeper is not in the class path"; exit; }
	export LC_ALL=C
	# The class path is not quoted, so that its wildcards expand. The filters turn `zookeeper.snapCount` into `snapCount`, and
	# drop Java package names, which begin with `apache.zookeeper.`.
	for jar in $(printf '%s\n' "$1" | tr : ' '); do
		case $jar in *.jar) zk_unpack "$jar" '*.class' ;; esac
	done | grep -aoE '(apache\.)?zookeeper\.[A-Za-z0-9_.-]*[A-Za-z0-9]' | sed -n 's/^zookeeper\.//p' | sort -u
	# Print each word of the TLS classes with both prefixes: `protocol` gives `ssl.protocol` and `ssl.quorum.protocol`.
	zk_unpack "$own" '*/common/*X509Util.class' | grep -aoE '[a-z][A-Za-z.]+' | sort -u | sed 's/.*/ssl.&\nssl.quorum.&/'
)
