using Rum.Core;
using Rum.Native;

namespace Rum.Session;

/// <summary>
/// A blocking call on a range of a segment; it holds the segment's gate, which it was given entered, until it has
/// really ended.
/// </summary>
internal sealed class RangeCall(UseGate gate, SegmentOperation operation, nint address, long length)
    : WaitCall(operation == SegmentOperation.Prefetch ? 0 : LibRum.rum_client_silo_of(address))
{
    // The pager watches it while the call waits for pages.
    private int _cancelled;

    internal override void Cancel(CancellationToken token)
    {
        base.Cancel(token);
        Volatile.Write(ref _cancelled, 1);
    }

    protected override int Invoke() =>
        operation switch
        {
            SegmentOperation.Pin => LibRum.rum_client_hold(address, length, lasts: 1, ref _cancelled),
            SegmentOperation.Hold => LibRum.rum_client_hold(address, length, lasts: 0, ref _cancelled),
            SegmentOperation.Prefetch => LibRum.rum_prefetch(address, (nuint)length),
            SegmentOperation.Discard => LibRum.rum_discard(address, (nuint)length),
            SegmentOperation.Flush => LibRum.rum_flush(address, (nuint)length),
            _ => throw new InvalidOperationException($"No such operation: {operation}."),
        };

    protected override void Undo()
    {
        if (operation == SegmentOperation.Pin)
            _ = LibRum.rum_unpin(address, (nuint)length);
        else if (operation == SegmentOperation.Hold)
            _ = LibRum.rum_client_end_hold(address, length);
    }

    protected override void Ended() => gate.Exit();
}

/// <summary>The operations of <see cref="RangeCall"/>.</summary>
internal enum SegmentOperation
{
    Pin,
    Hold,
    Prefetch,
    Discard,
    Flush,
}
