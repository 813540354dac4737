using Rum.FastPath.Direct;
using Rum.FastPath.Linux;

namespace Rum.FastPath.Server.Pool;

/// <summary>The memory for pages and page tables that all engines of a silo draw from.</summary>
internal sealed class PoolMemory : IDisposable
{
    /// <summary>Reserves address space for so many slots, and with a window for so many extents.</summary>
    public PoolMemory(long slots, int extents, int engines, bool hasWindow, bool warmsAhead, int[]? nodes)
    {
        long cached = engines == 1 ? 0 : engines * SlotCache.SlotsMax,
            tableSlots = PageTables.SlotsFor(slots + cached);
        try
        {
            Window = hasWindow ? new PageWindow(SlotArena.SlotsFor(slots + cached), extents, tableSlots) : null;
        }
        catch (ErrnoException e)
        {
            WhyNoWindow = e.Message;
        }
        Pages = new SlotArena(slots + cached, Window?.Slots, warmsAhead, nodes: nodes);
        Tables = new SlotArena(tableSlots, Window?.Tables, huge: false, nodes: nodes);
    }

    public SlotArena Pages { get; }

    public SlotArena Tables { get; }

    public PageWindow? Window { get; }

    public string? WhyNoWindow { get; }

    /// <summary>Whether <see cref="GiveBack"/> would.</summary>
    public bool HasManyIdle => Pages.HasManyIdle || Tables.HasManyIdle;

    /// <summary>Gives a block back to the kernel when many are idle; false: nothing to do.</summary>
    public bool GiveBack() => GiveBack(Pages) || GiveBack(Tables);

    private bool IsTrimming => Pages.IsTrimming || Tables.IsTrimming;

    /// <inheritdoc cref="SlotArena.Trim"/>
    public void Trim(bool isShort)
    {
        Pages.Trim(isShort);
        Tables.Trim(isShort);
    }

    /// <summary>Does a piece of what <see cref="Trim"/> asked for; false: nothing to do.</summary>
    public bool TrimSome()
    {
        if (!IsTrimming)
            return false;
        SlotArena arena = Tables.IsTrimming ? Tables : Pages;
        lock (arena.Gate)
            arena.TrimSome();
        return true;
    }

    public void Dispose()
    {
        Window?.Hide();
        Tables.Dispose();
        Pages.Dispose();
        Window?.Dispose();
    }

    private static bool GiveBack(SlotArena arena)
    {
        if (!arena.HasManyIdle)
            return false;
        lock (arena.Gate)
            return arena.GiveBack();
    }
}
