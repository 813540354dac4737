using System.Buffers.Binary;

namespace Rum.FastPath.Drivers.Dpdk;

/// <summary>The receive, mux, periodic and transmit machines of IEEE 802.1AX for one port.</summary>
/// <remarks>
/// <code>
/// An end:  |system priority 2|system 6|key 2|port priority 2|port 2|state 1|
/// </code>
/// </remarks>
internal sealed class LacpPort
{
    public const int EndBytes = 15;

    private const int AggregatorBytes = 10,
        StateAt = 14;
    private const byte Active = 1,
        ShortTimeout = 2,
        Aggregatable = 4,
        InSync = 8,
        Collecting = 16,
        Distributing = 32,
        Defaulted = 64,
        Expired = 128;

    // The standard allows three packets a second. The periods leave time for the caller's steps.
    private const long GapMs = 340,
        FastPeriodMs = 900,
        SlowPeriodMs = 29_000,
        ShortTimeoutMs = 3_000,
        LongTimeoutMs = 90_000;

    // More packets in quick succession than a negotiation takes.
    private const int FastPackets = 8;

    private readonly byte[] _actor;
    private readonly byte[] _partner = new byte[EndBytes];
    private ReceiveState _state;
    private long _currentUntilMs,
        _sentMs = -SlowPeriodMs;
    private long? _receivedMs;
    private int _fastPackets;
    private bool _isMatched,
        _needsToTransmit;

    public LacpPort(ulong system, int number)
    {
        // The lowest system priority lets the switch choose the ports.
        _actor = [.. new byte[8], 0, 1, 0, 255, 0, (byte)number, Active | ShortTimeout | Aggregatable | Defaulted];
        BinaryPrimitives.WriteUInt64LittleEndian(_actor, (system << 16) | ushort.MaxValue);
    }

    private enum ReceiveState
    {
        Defaulted,
        Expired,
        Current,
    }

    /// <summary>Whether it has a partner, which may have expired.</summary>
    public bool HasPartner => _state != ReceiveState.Defaulted;

    /// <summary>Whether the partner knows this port, and has attached its own to an aggregator.</summary>
    public bool IsPartnerInSync => _isMatched && (_partner[StateAt] & InSync) != 0;

    public bool IsDistributing => (_actor[StateAt] & Distributing) != 0 && (_partner[StateAt] & Collecting) != 0;

    public bool SharesPartner(LacpPort other) =>
        other == this
        || (_partner[StateAt] & other._partner[StateAt] & Aggregatable) != 0
            && _partner.AsSpan().StartsWith(other._partner.AsSpan(..AggregatorBytes));

    /// <summary>Records an LACPDU: its sender, and what that knows of this port.</summary>
    public void Receive(ReadOnlySpan<byte> sender, ReadOnlySpan<byte> echo, long nowMs)
    {
        // A loop between two of our own ports.
        if (sender.StartsWith(_actor.AsSpan(..AggregatorBytes)))
            return;
        int differences = echo.StartsWith(_actor.AsSpan(..StateAt)) ? echo[StateAt] ^ _actor[StateAt] : byte.MaxValue;
        _isMatched = (differences & Aggregatable) == 0 || (sender[StateAt] & Aggregatable) == 0;
        _needsToTransmit |= (differences & (Active | ShortTimeout | Aggregatable | InSync)) != 0;
        sender.CopyTo(_partner);
        LearnRate(nowMs);
        _state = ReceiveState.Current;
        _currentUntilMs = nowMs + (_fastPackets == FastPackets ? ShortTimeoutMs : LongTimeoutMs);
    }

    /// <summary>A silent partner first expires, and is then forgotten.</summary>
    public void RunTimer(bool hasLink, long nowMs)
    {
        if (!hasLink)
            _receivedMs = null;
        if (!hasLink || nowMs >= _currentUntilMs + ShortTimeoutMs)
        {
            _state = ReceiveState.Defaulted;
            Array.Clear(_partner);
        }
        else if (_state == ReceiveState.Current && nowMs >= _currentUntilMs)
        {
            _state = ReceiveState.Expired;
            _partner[StateAt] = (byte)(_partner[StateAt] & ~InSync | ShortTimeout);
        }
    }

    /// <summary>The mux machine, with coupled control.</summary>
    public void Attach(bool isSelected)
    {
        int state =
            (Active | ShortTimeout | Aggregatable)
            | (isSelected ? InSync : 0)
            | (isSelected && IsPartnerInSync ? Collecting | Distributing : 0)
            | (_state == ReceiveState.Defaulted ? Defaulted : 0)
            | (_state == ReceiveState.Expired ? Expired : 0);
        _needsToTransmit |= state != _actor[StateAt];
        _actor[StateAt] = (byte)state;
    }

    /// <summary>Writes both ends if an LACPDU is due.</summary>
    public bool TryTransmit(Span<byte> actor, Span<byte> partner, long nowMs)
    {
        long periodMs = IsDistributing && (_partner[StateAt] & ShortTimeout) == 0 ? SlowPeriodMs : FastPeriodMs;
        if (nowMs - _sentMs < (_needsToTransmit ? GapMs : periodMs))
            return false;
        (_sentMs, _needsToTransmit) = (nowMs, false);
        _actor.CopyTo(actor);
        _partner.CopyTo(partner);
        return true;
    }

    // This port asks for the fast rate, but some switches keep the rate that they are configured with. So the short
    // timeout applies only to a partner that asks for it too, or that is seen to send often.
    private void LearnRate(long nowMs)
    {
        _fastPackets = (nowMs - _receivedMs) switch
        {
            null => (_partner[StateAt] & ShortTimeout) != 0 ? FastPackets : 0,
            >= ShortTimeoutMs => 0,
            _ => Math.Min(_fastPackets + (IsDistributing ? 1 : 0), FastPackets),
        };
        _receivedMs = nowMs;
    }
}
