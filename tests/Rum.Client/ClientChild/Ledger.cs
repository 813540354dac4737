namespace Rum.Client.Child;

/// <summary>
/// A dictionary whose whole contents follow from the round that its entry 0 names, as of every flush.
/// </summary>
internal static class Ledger
{
    /// <summary>
    /// Writes and flushes rounds until it is killed; with "once", one round, and exits without a flush.
    /// </summary>
    internal static async Task<int> Write(string[] arguments)
    {
        RumClient client = await RumClient.ConnectAsync();
        var table = await RumDictionary<int, string>.OpenOrCreateAsync(client, arguments[0]);
        for (int round = table.TryGetValue(0, out string? last) ? int.Parse(last, null) + 1 : 1; ; round++)
        {
            table[0] = round.ToString(null, null);
            for (int key = 1; key <= KeysOf(round); key++)
            {
                if (ValueOf(key, round) is not { } value)
                    table.Remove(key);
                else if (key > KeysOf(round - 1) || value != ValueOf(key, round - 1))
                    table[key] = value;
            }
            if (arguments is [_, "once"])
                return 0;
            Console.WriteLine($"flushing {round}.");
            await table.FlushAsync();
            Console.WriteLine($"flushed {round}.");
        }
    }

    /// <summary>Prints the round if the dictionary is exactly as of it.</summary>
    internal static async Task<int> Check(string[] arguments)
    {
        await using RumClient client = await RumClient.ConnectAsync();
        var table = await RumDictionary<int, string>.OpenAsync(client, arguments[0], RumAccess.Read);
        // A second handle must not keep either from following the segment's growth.
        var second = await RumDictionary<int, string>.OpenAsync(client, arguments[0], RumAccess.Read);
        for (int round = 0, least = int.Parse(arguments[1], null); round < least; await table.RefreshAsync())
        {
            Dictionary<int, string> found;
            try
            {
                found = table.Entries().ToDictionary();
            }
            catch (InvalidOperationException failure)
                when (failure.Message.Contains("moved on", StringComparison.Ordinal))
            {
                // Each lookup is of one flush all the same.
                int before = int.Parse(table[0], null);
                string? value = table.TryGetValue(7, out string? seven) ? seven : null;
                round = int.Parse(table[0], null);
                if (!Enumerable.Range(before, round - before + 1).Any(it => ValueOf(7, it) == value))
                    return 1;
                continue;
            }
            round = int.Parse(found[0], null);
            int[] keys = [.. Enumerable.Range(1, KeysOf(round)).Where(key => ValueOf(key, round) is not null)];
            if (
                found.Count != keys.Length + 1
                || second.Count != found.Count
                || keys.Any(key => found.GetValueOrDefault(key) != ValueOf(key, round))
            )
                return 1;
            Console.WriteLine($"consistent as of {round}.");
        }
        return 0;
    }

    private static int KeysOf(int round) => 300 * Math.Min(round, 30);

    // A third of the keys change in each round, and a few values span several pages.
    private static string? ValueOf(int key, int round) =>
        (key + (key + round) / 3) is var version && version % 7 == 0
            ? null
            : $"{key}:{version}".PadRight(version % 101 == 0 ? 9000 : version * 37 % 600, '.');
}
