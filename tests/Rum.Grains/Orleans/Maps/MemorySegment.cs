using Rum.Core;
using Rum.FastPath.Client;
using Rum.Grains.Maps.Store;
using Rum.SharedMap.Wire;

namespace Rum.Grains.Tests.Maps;

/// <summary>A segment in this process, whose writer can crash with any subset of a transfer written.</summary>
internal sealed class MemorySegment(Random random) : IMapSegment
{
    public Dictionary<long, byte[]> Stored { get; } = [];

    public int Pages { get; private set; } = 16;

    public int PagesMax { get; set; } = int.MaxValue;

    public bool IsLeased { get; set; } = true;

    public int Resizes { get; private set; }

    /// <summary>The probability that a transfer with writes fails.</summary>
    public double CrashRate { get; set; }

    public Task TransferAsync(List<PageTransfer> transfers)
    {
        bool crashes = transfers.Exists(static one => one.Writes) && random.NextDouble() < CrashRate;
        foreach ((long page, Memory<byte> data, bool writes) in transfers.OrderBy(_ => random.Next()))
        {
            Assert.InRange(page, 0, Pages - 1);
            if (!writes)
                (Stored.GetValueOrDefault(page) ?? new byte[Layout.PageSize]).AsSpan(0, data.Length).CopyTo(data.Span);
            else if (!crashes || random.Next(2) == 0)
                data.CopyTo(Stored[page] = new byte[Layout.PageSize]);
        }
        return crashes ? throw new MapFailure(MapStatus.Unavailable, "crashed") : Task.CompletedTask;
    }

    public Task<string?> TryResizeAsync(int pages)
    {
        Resizes++;
        for (int page = pages; page < Pages; page++)
            Stored.Remove(page);
        Pages = pages <= PagesMax ? pages : Pages;
        return Task.FromResult(pages <= PagesMax ? null : "over quota");
    }
}
