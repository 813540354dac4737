using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.FastPath.Memory;

namespace Rum.Pager.Jobs;

/// <summary>
/// Allocates and frees a job's segments on a thread of its own, so that faults do not wait for the council. It takes
/// one order at a time.
/// </summary>
internal sealed class SegmentOrders
{
    internal const int PagesMin = 256;

    private const int StackBytes = 256 << 10;

    // An allocation that is given up may still be committed, and would hold capacity until the job ends.
    private static readonly TimeSpan Patience = TimeSpan.FromHours(1);

    private readonly IJobCluster _cluster;
    private readonly byte _copies;
    private readonly SemaphoreSlim _placed = new(0);
    private (int Pages, SegmentId Freed) _order;
    private Outcome? _outcome;

    internal SegmentOrders(IJobCluster cluster, byte copies)
    {
        (_cluster, _copies) = (cluster, copies);
        new Thread(Run, StackBytes) { IsBackground = true, Name = "rum-upkeep" }.Start();
    }

    /// <summary>Set when there is an outcome.</summary>
    internal WakeEvent Done { get; } = new();

    /// <summary>Until the outcome has been taken.</summary>
    internal bool IsBusy { get; private set; }

    /// <summary>Orders a multiple of <see cref="PagesMin"/>. The segment is smaller if that is refused.</summary>
    internal void Allocate(int pages) => Place(pages, default);

    internal void Free(SegmentId segment) => Place(0, segment);

    /// <summary>Null while there is none.</summary>
    internal Outcome? Take()
    {
        if (Volatile.Read(ref _outcome) is not { } outcome)
            return null;
        (_outcome, IsBusy) = (null, false);
        return outcome;
    }

    /// <summary>Allocates on the calling thread.</summary>
    internal Outcome AllocateNow(int pages, TimeSpan? patience = null) =>
        Execute(session => new Allocate(session, 0, (long)pages << Layout.PageShift, _copies, 0, default), patience);

    private void Place(int pages, SegmentId freed)
    {
        Invariant.Check(!IsBusy);
        (_order, IsBusy) = ((pages, freed), true);
        _placed.Release();
    }

    private void Run()
    {
        while (true)
        {
            _placed.Wait();
            (int pages, SegmentId freed) = _order;
            Outcome outcome =
                pages > 0 ? AllocateNow(pages, Patience) : Execute(session => new Free(session, freed, 0), Patience);
            while (outcome.IsRefusal && pages > PagesMin)
                outcome = AllocateNow(pages = Math.Max(pages / 4 & -PagesMin, PagesMin), Patience);
            Volatile.Write(ref _outcome, outcome);
            Done.Set();
        }
    }

    private Outcome Execute(Func<SessionId, Command> command, TimeSpan? patience)
    {
        try
        {
            ICouncilSession council = _cluster.Connect();
            Result result = council.Execute(command(council.Session), patience);
            return result is SegmentResult { Error: RumError.None } it
                ? new(it.Error, "", new(it.Segment, it.Token, it.FirstShard, it.Flags), (int)Layout.PagesFor(it.Size))
                : new(result.Error, result.Message);
        }
        catch (CallException failure)
        {
            return new(failure.Error, failure.Message);
        }
    }

    /// <summary>Pages is 0 unless there is a new segment.</summary>
    internal sealed record Outcome(RumError Error, string Message, SegmentHandle Segment = default, int Pages = 0)
    {
        /// <summary>No answer is not a refusal.</summary>
        internal bool IsRefusal =>
            Error is not (RumError.None or RumError.Unavailable or RumError.Timeout or RumError.NotLeader);
    }
}
