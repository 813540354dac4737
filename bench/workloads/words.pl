# Counts generated words, most of them rare, and builds an index of their positions.
use strict;
use warnings;

my (%positions, $checksum);
my $state = 1;
for my $position (1 .. 3_000_000) {
    $state = $state * 48271 % 2147483647;
    push @{ $positions{'word' . int(1_500_000**($state / 2147483647))} }, $position;
}
$checksum = ($checksum // 0) * 31 % 1_000_003 + @{ $positions{$_} } for sort keys %positions;
print scalar(keys %positions), " words, checksum $checksum\n";
