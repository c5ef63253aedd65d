# FOLDER RELEASE SHA256: creates FOLDER with the files that a host gets in /usr/share/java.
set -eu
umask 022
to=$1 release=$2 sha256=$3 here=$(dirname "$(readlink -f "$0")")
exec 9>"/run/lock/quorate-lab-zookeeper-$release"
flock 9
[ ! -e "$to" ] || exit 0
work=$(mktemp -d) libs=$to.part/zookeeper-libs
trap 'rm -rf "$work" "$to.part"' EXIT
rm -rf "$to.part"
cp "$here/pom.xml" "$work"
cd "$work"

# The lab has installed Debian's Maven and Java, which the caller's PATH may lack.
PATH=$PATH:/usr/bin
MAVEN_OPTS="-XX:+UseSerialGC -XX:TieredStopAtLevel=1 ${MAVEN_OPTS-}" mvn --batch-mode --quiet --strict-checksums \
	org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies "-Dzookeeper=$release" "-DoutputDirectory=$libs" >&2
found=$(cd "$libs" && sha256sum -- *.jar | LC_ALL=C sort -k 2 | sha256sum | cut -c 1-64)
[ "$found" = "$sha256" ] || { echo "the jars have the hash $found, but test/hosts/versions.ts expects $sha256" >&2; exit 1; }

# As in Debian's package, zookeeper.jar names its libraries, so one class path fits every release.
cd "$to.part"
for name in zookeeper zookeeper-jute; do
	mv "$libs/$name-$release.jar" .
	ln -s "$name-$release.jar" "$name.jar"
done
{
	echo 'Class-Path: zookeeper-jute.jar'
	printf '  %s\n' zookeeper-libs/*.jar
} >"$work/manifest"
java --module jdk.jartool/sun.tools.jar.Main --update --file "zookeeper-$release.jar" --manifest "$work/manifest"
chmod 644 "zookeeper-$release.jar"
mv -T "$to.part" "$to"
