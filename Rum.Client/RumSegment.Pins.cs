using System.Diagnostics.CodeAnalysis;
using Rum.Core;
using Rum.Native;
using Rum.Session;

namespace Rum;

public sealed partial class RumSegment
{
    /// <summary>
    /// Makes a range resident and keeps it so until the pin is disposed: its memory is then used like any other,
    /// without faults. Pins nest.
    /// </summary>
    /// <exception cref="PinBudgetExceededException">The cache can't hold it beside the other pins; thrown at once,
    /// never waited for.</exception>
    public async ValueTask<RumPin> PinAsync(long offset, int length, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (TryPin(offset, length, out RumPin? pin))
            return pin;
        UseGate gate = Enter(offset, length);
        pin = new RumPin(this, _nextCut, _address, offset, length, tried: false);
        await _session
            .Waiters.RunAsync(
                new RangeCall(gate, SegmentOperation.Pin, _address + (nint)offset, length),
                cancellationToken
            )
            .ConfigureAwait(false);
        return pin;
    }

    /// <summary>
    /// As <see cref="PinAsync"/> when the whole range is resident, else false; no I/O, below 100 ns for a page.
    /// </summary>
    public bool TryPin(long offset, int length, [NotNullWhen(true)] out RumPin? pin)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(length, 1);
        UseGate gate = Enter(offset, length);
        (nint address, SegmentCut cut) = (_address, _nextCut);
        bool resident = Leave(gate, LibRum.rum_client_try_pin(address + (nint)offset, length));
        pin = resident ? new RumPin(this, cut, address, offset, length, tried: true) : null;
        return resident;
    }

    internal long CacheBytes => _session.GetStatistics().CacheBytes;

    /// <summary>A pin whose end needs no command to the pager. It blocks this thread while pages are absent.</summary>
    internal RumPin PinBriefly(long offset, int length)
    {
        _ = TryPin(offset, length, out RumPin? pin);
        for (int cancelled = 0; pin is null; )
        {
            UseGate gate = Enter(offset, length);
            try
            {
                nint address = _address + (nint)offset;
                Leave(Enter(offset, length), LibRum.rum_client_hold(address, length, lasts: 0, ref cancelled));
                pin = PinHeld(offset, length);
            }
            finally
            {
                gate.Exit();
            }
        }
        return pin;
    }

    /// <summary>As <see cref="PinBriefly"/>, without blocking a thread.</summary>
    internal async ValueTask<RumPin> PinBrieflyAsync(long offset, int length, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        _ = TryPin(offset, length, out RumPin? pin);
        while (pin is null)
        {
            UseGate gate = Enter(offset, length);
            try
            {
                var hold = new RangeCall(Enter(offset, length), SegmentOperation.Hold, _address + (nint)offset, length);
                await _session.Waiters.RunAsync(hold, cancellationToken).ConfigureAwait(false);
                pin = PinHeld(offset, length);
            }
            finally
            {
                gate.Exit();
            }
        }
        return pin;
    }

    // Null: a refresh is waiting for the hold to end.
    private RumPin? PinHeld(long offset, int length)
    {
        try
        {
            return TryPin(offset, length, out RumPin? pin) ? pin : null;
        }
        finally
        {
            _ = LibRum.rum_client_end_hold(_address + (nint)offset, length);
        }
    }

    /// <summary>Ends a pin. Nothing is left to do for pages that were cut off or unmapped.</summary>
    internal void Unpin(SegmentCut cut, long offset, int length, bool tried)
    {
        UseGate gate = _gate;
        if (gate.TryEnter())
        {
            bool untouched = offset + length <= KeptSince(cut);
            if (untouched)
                EndPin(offset, length, tried);
            gate.Exit();
            if (untouched)
                return;
        }
        if (!_closed || IsMappedReadOnly)
            _ = UnpinRemainderAsync(cut, offset, length, tried);
    }

    // After a resize that may be under way, which may also fail.
    private async Task UnpinRemainderAsync(SegmentCut cut, long offset, int length, bool tried)
    {
        await _changing.WaitAsync().ConfigureAwait(false);
        long end = Math.Min(offset + length, Layout.PagesFor(KeptSince(cut)) << Layout.PageShift);
        if (!_closed && end > offset)
            EndPin(offset, (int)(end - offset), tried);
        else if (IsMappedReadOnly && end > offset)
            EndPinOfDisposed(offset, length, tried);
        _changing.Release();
    }

    // A reader's mapping does not shrink with its length.
    private long KeptSince(SegmentCut cut) => Math.Min(IsMappedReadOnly ? Layout.MaxSegmentSize : Length, cut.Kept);

    // The pin would otherwise keep the other handles from ever being refreshed.
    private void EndPinOfDisposed(long offset, int length, bool tried)
    {
        foreach (RumSegment other in SharedLengths.SharersOf(this))
        {
            UseGate gate = other._gate;
            if (!gate.TryEnter())
                continue;
            if (other._address == _address)
                EndPin(offset, length, tried);
            gate.Exit();
            return;
        }
    }

    private void EndPin(long offset, int length, bool tried)
    {
        nint address = _address + (nint)offset;
        _ = tried ? LibRum.rum_client_try_unpin(address, length) : LibRum.rum_unpin(address, (nuint)length);
    }
}
