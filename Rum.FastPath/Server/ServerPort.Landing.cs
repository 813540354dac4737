using Rum.FastPath.Drivers;
using Rum.FastPath.Keys;
using Rum.FastPath.Server.Pool;

namespace Rum.FastPath.Server;

/// <content>Slots lent to the driver, so that a page is received where it will live.</content>
internal sealed unsafe partial class ServerPort
{
    // Slots lent for nothing keep their blocks from being given back.
    private const long KeepLentNs = 1_000_000_000;

    private int _lent;
    private bool _pagesCome;
    private long _landedNs;

    /// <summary>
    /// When <see cref="Lend"/> takes slots back if no page comes before, <see cref="long.MaxValue"/> while none are
    /// lent.
    /// </summary>
    public long LentUntilNs => _lent == 0 ? long.MaxValue : _landedNs + KeepLentNs + 1;

    /// <summary>
    /// Before a burst is received: lends slots while pages come, and takes them back when none came for long. Every
    /// frame of the burst before was handled.
    /// </summary>
    public void Lend(SlotStore slots, long nowNs)
    {
        if (_pagesCome)
        {
            _pagesCome = false;
            _landedNs = nowNs;
            int most = Math.Min(Burst, slots.LentMax);
            for (int i = 0; i < most; i++)
            {
                if (Rx[i].Landing != null)
                    continue;
                uint slot = slots.Lend();
                if (slot == 0)
                    return;
                Rx[i].Landing = slots.Address(slot);
                _lent++;
            }
        }
        else if (_lent > 0 && nowNs - _landedNs > KeepLentNs)
        {
            for (int i = 0; i < Burst; i++)
            {
                if (Rx[i].Landing == null)
                    continue;
                slots.TakeBack(slots.SlotAt(Rx[i].Landing), unused: true);
                Rx[i].Landing = null;
            }
            _lent = 0;
        }
    }

    /// <summary>A page came in fragments. A driver that decrypts them joins the next ones in lent slots.</summary>
    public void FragmentsCame() => _pagesCome = Traits.UsesLanding && Driver is SealedDriver;

    /// <summary>
    /// The slot that a whole page landed in, which is the caller's then; 0: it didn't, and must be copied. Either way
    /// the next burst finds slots lent.
    /// </summary>
    public uint TakeLanded(SlotStore slots, ref RxFrame received)
    {
        _pagesCome = Traits.UsesLanding;
        if (received.Landing == null || received.Payload != received.Landing)
            return 0;
        uint slot = slots.SlotAt(received.Landing);
        received.Landing = null;
        _lent--;
        slots.TakeBack(slot, unused: false);
        return slot;
    }
}
