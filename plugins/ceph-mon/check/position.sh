# Reads the last Paxos version that a monitor has committed (S32). Only `ceph report` prints it, together with all maps of the
# cluster. So it is read from the end of the store's write-ahead log, where each commit writes the key `paxos last_committed`.

# DIR PATTERN: prints the matches of PATTERN in standard input, and then `committed VERSION` unless the log has no recent commit.
# One process does both, because every check runs this.
#
# RocksDB divides the log into blocks of 32 KiB. Each fragment in a block has a checksum (4 bytes), a length (2) and a type (1).
# Types above 4 are those of a recycled or compressed log, which is not read.
ceph_filter_and_add_version() {
	perl -e '
		my ($dir, $pattern) = @ARGV;
		while (my $line = <STDIN>) { print "$1\n" while $line =~ /($pattern)/g }
		opendir my $store, "$dir/store.db" or exit;
		my ($name) = sort { $b <=> $a } grep /^\d+\.log$/, readdir $store;
		my $path = "$dir/store.db/$name";
		-f $path and open my $log, "<:raw", $path or exit;
		my $blocks = int((-s $log) / 32768);
		seek $log, ($blocks > 64 ? $blocks - 64 : 0) * 32768, 0;
		defined read $log, my $tail, 65 * 32768 or exit;
		my $writes = "";
		for my $block (unpack "(a32768)*", $tail) {
			for (my $at = 0; $at + 7 <= length $block;) {
				my ($length, $type) = unpack "x4 v C", substr $block, $at, 7;
				exit if $type > 4;
				last if $type == 0;
				$writes .= substr $block, $at + 7, $length;
				$at += 7 + $length;
			}
		}
		my @versions = $writes =~ /\x01\x14paxos\0last_committed\x08(.{8})/gs or exit;
		my ($low, $high) = unpack "V V", $versions[-1];
		printf "committed %.0f\n", $high * 2**32 + $low' -- "$1" "$2"
}
