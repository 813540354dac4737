using System.Collections.Concurrent;
using Rum.Core;
using Rum.FastPath.Linux;
using Rum.Pager.Linux;

namespace Rum.Pager.Paging;

/// <summary>What all engines of a pager have in common.</summary>
internal sealed class EngineContext : IDisposable
{
    // An engine never has less than this part of an equal share. Pins leave the same part of the cache free.
    private const int LeastSharePart = 8;

    private EngineContext(PagerOptions options, Userfaultfd[] lanes, bool moves)
    {
        (Options, Descriptors, Moves) = (options, new LaneDescriptors(lanes), moves);
        CachePages = (int)(options.CacheBytes >> Layout.PageShift);
        SharePagesMin = CachePages / LeastSharePart / lanes.Length;
        if (options.FollowsFreeMemory)
            SharePagesMin = (int)Math.Min(SharePagesMin, FreeMemory.FloorPages);
        OwnDevices = options.OwnsPort ? ProgramIo.MeasureUse() : default;
        Log = options.Log ?? (static text => Console.Error.WriteLine(text));
    }

    internal PagerOptions Options { get; }

    internal LaneDescriptors Descriptors { get; }

    /// <summary>Whether pages are moved, and not copied.</summary>
    internal bool Moves { get; }

    internal int CachePages { get; }

    internal int SharePagesMin { get; }

    internal Action<string> Log { get; }

    internal PinCounts Pins { get; } = new();

    /// <inheritdoc cref="PinCheck.Own"/>
    internal DeviceUse OwnDevices { get; }

    /// <summary>The causes for keeping memory local that have been reported.</summary>
    internal ConcurrentDictionary<string, bool> IoCauses { get; } = new();

    /// <summary>One key, because a page's hash moves with it to another engine.</summary>
    internal PageHash Hash { get; } = PageHash.CreateRandom();

    /// <summary>Where the first engine forwards the faults of each lane; null for its own.</summary>
    internal FaultInbox?[] Inboxes { get; } = new FaultInbox?[LaneSet.Max];

    /// <summary>Null if there is only one lane.</summary>
    internal BalancerAlarm? Alarm { get; private set; }

    /// <summary>For inline faults: their table, and a userfaultfd that sends messages, for commands.</summary>
    internal (InlineFaults Faults, Userfaultfd Commands)? Inline { get; private set; }

    /// <inheritdoc cref="RegionOpener.BlockAt"/>
    internal Func<nint, (nint Start, int Bytes)>? BlockAt { get; set; }

    /// <summary>Opens the userfaultfds. On failure <paramref name="why"/> says what to do.</summary>
    internal static RumError Open(PagerOptions options, out EngineContext? context, out string why)
    {
        context = null;
        bool inline = options.Faults == FaultMode.Inline;
        RumError error = OpenLanes(options.EnginesMax, inline, out Userfaultfd[] lanes, out why);
        if (error != RumError.None)
            return error;
        bool moves = options.Mode == PagerMode.Move || options.Mode == PagerMode.Auto && !RunningKernel.ForbidsMoves();
        var opened = new EngineContext(options, lanes, moves && lanes[0].HasMove);
        if (options.Mode == PagerMode.Move && !opened.Moves)
            why = "this kernel has no UFFDIO_MOVE (Linux 6.8 or newer); use copy or auto";
        if (!opened.Moves && !lanes[0].HasWriteProtect)
            why = "this kernel has neither UFFDIO_MOVE nor write-protection for userfaultfd (Linux 5.7 or newer)";
        error =
            why.Length > 0 ? RumError.UserfaultfdUnavailable
            : inline ? opened.StartInline(out why)
            : RumError.None;
        if (error != RumError.None)
        {
            opened.Dispose();
            return error;
        }

        opened.Alarm = lanes.Length > 1 ? new BalancerAlarm() : null;
        context = opened;
        return RumError.None;
    }

    public void Dispose()
    {
        Descriptors.Dispose();
        Inline?.Commands.Dispose();
        Alarm?.Dispose();
    }

    private static RumError OpenLanes(int count, bool inline, out Userfaultfd[] lanes, out string why)
    {
        (lanes, why) = ([], "");
        while (lanes.Length < count)
        {
            RumError error = Userfaultfd.Open(inline, out Userfaultfd? next, out why);
            if (error != RumError.None)
            {
                Array.ForEach(lanes, static lane => lane.Dispose());
                return error;
            }

            lanes = [.. lanes, next!];
        }

        return RumError.None;
    }

    private RumError StartInline(out string why)
    {
        RumError error = Userfaultfd.Open(false, out Userfaultfd? commands, out why);
        if (error != RumError.None)
            return error;
        if (InlineFaults.Start(Descriptors[0].Descriptor, out int number) is { } faults)
        {
            Inline = (faults, commands!);
            return RumError.None;
        }

        why = InlineFaults.Explain(number);
        commands!.Dispose();
        return RumError.BadConfiguration;
    }
}
