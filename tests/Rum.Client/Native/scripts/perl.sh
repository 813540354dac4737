# A hash of $1 entries, and a program that it starts.
perl -e 'my %h; $h{$_ * 7919 % 100003} = "value $_" for 1 .. $ARGV[0]; my $sum = 0; $sum += length($h{$_}) * $_ for sort keys %h; print "$sum\n"; exit system("echo words");' "$1"
