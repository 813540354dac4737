namespace Rum.Pager.Paging;

/// <summary>
/// The pinned pages of all engines, which have one budget. A thread that raises one count reads the other afterwards.
/// </summary>
internal sealed class PinCounts
{
    private int _byEngines;
    private int _byProgram;

    internal int Total => Volatile.Read(ref _byEngines) + Volatile.Read(ref _byProgram);

    /// <summary>Counts pins that an engine made. Returns the new total.</summary>
    internal int AddByEngine(int pages) => Interlocked.Add(ref _byEngines, pages) + Volatile.Read(ref _byProgram);

    /// <summary>Counts pins that an application thread made by itself. Returns the new total.</summary>
    internal int AddByProgram(int pages) => Interlocked.Add(ref _byProgram, pages) + Volatile.Read(ref _byEngines);
}
