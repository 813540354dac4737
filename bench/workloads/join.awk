# Joins generated orders with their customers, who are mostly recent ones.
BEGIN {
    for (i = 0; i < 1000000; i++) {
        name[i] = sprintf("customer %d of region %d", i, i % 25)
        x = (x * 48271 + 11) % 2147483647
        spent[i - x % (x % 64 ? 20000 : 1000000) % (i + 1)] += x % 1000
    }
    for (i = 0; i < 1000000; i++) if (i in spent) total += spent[i] * length(name[i])
    printf "%.0f\n", total
}
