using System.Numerics;
using Rum.Core;
using Rum.FastPath.Server;

namespace Rum.Silo.Snapshots.Files;

/// <summary>How far a long read is. One task advances it, and any thread may look.</summary>
internal sealed class ByteProgress
{
    /// <summary>What is being done: "checked", "restored".</summary>
    public string Step { get; private set; } = "read";

    public long Done { get; private set; }

    /// <summary>0 while unknown.</summary>
    public long Total { get; private set; }

    public void Begin(string step, long total) => (Step, Done, Total) = (step, 0, total);

    public void Add(PageBlock block) => Add((long)BitOperations.PopCount(block.Wanted) << Layout.PageShift);

    public void Add(long bytes)
    {
        Done += bytes;
        // Damage makes a reader go on to other copies.
        Total = Total == 0 ? 0 : Math.Max(Total, Done);
    }
}
