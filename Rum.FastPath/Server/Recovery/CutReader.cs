using Rum.Core;

namespace Rum.FastPath.Server;

/// <summary>
/// Goes through a cut that the page server keeps, extent by extent. The data thread is asked for lists only, some tens
/// of microseconds each; the images are copied by the caller's thread from where they stand. One task.
/// </summary>
internal sealed class CutReader(PageServer server, ulong cut)
{
    private readonly CutExtent _extent = new();
    private int _engine,
        _cursor = 1;

    /// <summary>The extent that <see cref="NextAsync"/> found.</summary>
    public CutExtent Extent => _extent;

    /// <summary>
    /// Whether everything that was copied so far is the cut's. To be asked after the images were copied and before they
    /// are believed.
    /// </summary>
    public async Task<bool> IsKeptAsync() =>
        !(await server.RunOnAllAsync(pool => pool.Cut == cut && !pool.CutFailed)).Contains(false);

    /// <summary>Says which extents are wanted; the others are let go.</summary>
    public async Task RestrictAsync(Func<SegmentId, ShardId, bool> wanted)
    {
        foreach (PageEngine engine in server.Engines)
        {
            int cursor = 1;
            while (await engine.RunAsync(pool => pool.Cut == cut && pool.RestrictCut(ref cursor, wanted))) { }
        }
    }

    /// <inheritdoc cref="Pool.PoolCut.SkipUnchanged"/>
    internal async Task SkipUnchangedAsync(Func<ulong, uint, uint, bool> tryReuse)
    {
        foreach (PageEngine engine in server.Engines)
        {
            int cursor = 1;
            while (await engine.RunAsync(pool => pool.Cut == cut && pool.SkipUnchanged(ref cursor, tryReuse))) { }
        }
    }

    /// <summary>
    /// Lets the extent before go and finds the next; false: there is none, or the cut isn't kept any more.
    /// </summary>
    public async Task<bool> NextAsync()
    {
        bool first = _extent.Segment == 0;
        for (; _engine < server.Engines.Count; (_engine, _cursor, first) = (_engine + 1, 1, true))
        {
            while (await server.Engines[_engine].RunAsync(Find))
            {
                if (_extent.Segment != 0)
                    return true;
            }
        }
        return false;

        bool Find(PagePool pool)
        {
            if (pool.Cut != cut || pool.CutFailed)
                return false;
            if (!first)
                pool.SavedExtent(_extent);
            first = true;
            return pool.NextOfCut(ref _cursor, _extent);
        }
    }

    /// <summary>The number that each engine has given the cut.</summary>
    internal Task<uint[]> NumbersAsync() => server.RunOnAllAsync(static pool => pool.CutNumber);

    /// <summary>Whether the wanted extents are those of an earlier cut, which had so many with pages.</summary>
    internal async Task<bool> IsUnchangedAsync(uint[] since, int extents)
    {
        foreach (PageEngine engine in server.Engines)
        {
            for (int cursor = 1; cursor != 0; )
            {
                int count = await engine.RunAsync(pool => pool.CountUnchanged(ref cursor, since[pool.Place.Index]));
                if (count < 0)
                    return false;
                extents -= count;
            }
        }
        return extents == 0 && await IsKeptAsync();
    }
}
