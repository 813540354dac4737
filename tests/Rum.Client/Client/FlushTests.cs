using System.Runtime.InteropServices;
using System.Text.Json;

namespace Rum.Client.Tests;

/// <summary>Which pages a flush and a disposal write.</summary>
public sealed class FlushTests(Silo silo)
{
    private const int Page = 4096;

    [Fact]
    public async Task A_client_flushes_everything_but_disposes_only_its_own_dictionaries()
    {
        await using RumClient client = await silo.ConnectAsync();
        await using (var table = await RumDictionary<int, int>.OpenOrCreateAsync(client, "contracts: table"))
        await using (RumSegment plain = await client.AllocateAsync(Page))
        {
            table[1] = 1;
            long before = Written();
            await (await silo.ConnectAsync()).DisposeAsync();
            Assert.Equal(before, Written());

            plain.Write(0, 1);
            await client.FlushAsync();
            long flushed = Written();
            Assert.True(flushed > before);
            await table.FlushAsync();
            await plain.FlushAsync();
            Assert.Equal(flushed, Written());
        }
        Assert.True(await client.DeleteAsync("contracts: table"));
    }

    [Fact]
    public async Task A_flush_of_the_process_can_leave_out_segments_that_were_just_flushed()
    {
        await using RumClient client = await silo.ConnectAsync();
        await using RumSegment skipped = await client.AllocateAsync(Page);
        await using RumSegment other = await client.AllocateAsync(Page);
        skipped.Write(0, 1);
        other.Write(0, 1);
        Assert.Equal(0, Native.LibRum.rum_client_flush_except([skipped.Address], 1));
        Assert.Equal(1, Written());
        RumMemory.Flush();
        Assert.Equal(2, Written());
    }

    // RumStatistics counts only the pages that eviction writes.
    private static long Written()
    {
        byte[] text = new byte[16 << 10];
        using var statistics = JsonDocument.Parse(text.AsMemory(0, (int)rum_stats_json(text, text.Length)));
        return statistics.RootElement.GetProperty("network").GetProperty("pages_written").GetInt64();
    }

    [DllImport("rum")]
    private static extern nint rum_stats_json([Out] byte[] buffer, nint length);
}
