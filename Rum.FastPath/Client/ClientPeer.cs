using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Client;

/// <summary>
/// One incarnation of a silo as the page client sees it: its way, its measured round trip (RFC 6298), its credits, and
/// the requests that it has.
/// </summary>
internal sealed unsafe class ClientPeer(
    Incarnation incarnation,
    ClientPort port,
    PeerAddress address,
    PageClientOptions options
)
{
    private const int BackOffMax = 8;
    private const int ProbesMax = 2;

    // Pages beyond its credits that reads on demand may have in flight.
    private const int DemandCredits = 16;

    private readonly long _resendMin = port.Driver.Traits.Reliable ? options.ReliableResendNsMin : options.ResendNsMin;
    private readonly long _resendMax = Math.Max(
        options.ResendNsMax,
        port.Driver.Traits.Reliable ? options.ReliableResendNsMin : options.ResendNsMin
    );
    private readonly bool _lossy = !port.Driver.Traits.Reliable;
    private long _smoothed,
        _variation;
    private long _probeAfter = long.MaxValue >> ProbesMax;
    private long _order;
    private int _backOff;

    // One for each engine that requests can be steered to.
    private Progress[] _engines = new Progress[1];

    public Incarnation Incarnation => incarnation;

    public ClientPort Port => port;

    public PeerAddress Address => address;

    /// <summary>See <see cref="SiloRoute.WritePages"/>.</summary>
    public int WritePages { get; init; } = 1;

    /// <summary>Its queues: reads on demand, other reads, and all other requests.</summary>
    public SlotList Demands = SlotList.Empty,
        Reads = SlotList.Empty,
        Changes = SlotList.Empty;

    public SlotList Sent = SlotList.Empty;

    /// <summary>Pages of the requests in <see cref="Sent"/>.</summary>
    public int InFlight { get; set; }

    public int Credits { get; set; } = options.InitialCredits;

    public bool HasQueued => (Demands.First & Reads.First & Changes.First) >= 0;

    /// <summary>The order of the request that was queued or sent last.</summary>
    public long LastOrder => _order;

    public BaseRoundTrip BaseRoundTrip;

    /// <summary>When it was last heard; 0 before.</summary>
    public long HeardNs { get; set; }

    /// <summary>Until then reads go to other replicas first: it was silent.</summary>
    public long AvoidUntilNs { get; set; }

    /// <summary>Whether what goes there may be in long frames.</summary>
    public PathWidth Sending;

    /// <summary>Whether what comes from there may be in long frames.</summary>
    public PathWidth Receiving;

    /// <summary>
    /// The silo through which its frames go, because it doesn't answer those that go directly; null: directly.
    /// </summary>
    public ClientPeer? Relay { get; set; }

    /// <summary>While there is a relay: when a request goes directly too, to see whether that works again.</summary>
    public long TryDirectNs { get; set; }

    /// <summary>How many relays were tried, of all silos in turn.</summary>
    public uint RelaysTried { get; set; }

    /// <summary>Time-outs since anything was heard of it, by whatever way.</summary>
    public int Unanswered { get; private set; }

    /// <summary>Its frames have gone another way since the last of those time-outs.</summary>
    public bool Turned { get; set; }

    /// <summary>Whether one write may have many pages there now.</summary>
    public bool TakesMany => WritePages > 1 && LongPart == Layout.PageSize && !Sending.Narrow;

    /// <summary>Bytes of a page in a frame, by the path's MTU as the driver knows it now.</summary>
    public int LongPart => FrameCodec.PagePart(port.Driver.MaxPayloadTo(address));

    /// <summary>The same where the path carries short frames only.</summary>
    public int ShortPart => Math.Min(LongPart, FrameCodec.ShortPayload);

    /// <summary>It has missed two timeouts in a row, which congestion alone hardly explains.</summary>
    public bool IsUnresponsive => Unanswered >= 2;

    public ref SlotList QueueOf(RequestSlot* slot) =>
        ref slot->OnDemand ? ref Demands : ref slot->Kind == RequestKind.Read ? ref Reads : ref Changes;

    /// <summary>Where a request goes: to the engine that owns its shard.</summary>
    public PeerAddress AddressOf(RequestSlot* slot) => address with { Engine = EngineOf(slot) };

    /// <summary>How far that engine has got.</summary>
    public ref Progress ProgressOf(RequestSlot* slot) => ref _engines[EngineOf(slot)];

    /// <summary>A reply has said how many engines the silo has. That holds for its incarnation.</summary>
    public void Steer(int engines)
    {
        if (_engines.Length == 1 && engines is > 1 and <= EnginePlace.CountMax)
            Array.Resize(ref _engines, engines);
    }

    public long NextOrder() => ++_order;

    public bool HasCredit(int pages, bool onDemand) =>
        InFlight == 0 || InFlight + pages <= Credits + (onDemand ? DemandCredits : 0);

    /// <summary>Whether others are asked first, where a page has several replicas.</summary>
    public bool IsSilent(long nowNs) => port.Hung || Relay != null || nowNs < AvoidUntilNs;

    /// <summary>When a request that was sent and not answered is sent again.</summary>
    public long ResendAfterNs { get; private set; } =
        Math.Max(20_000_000, port.Driver.Traits.Reliable ? options.ReliableResendNsMin : options.ResendNsMin);

    /// <summary>
    /// How long a request that was probed so often waits before it is sent again; from <see cref="ResendAfterNs"/> on
    /// that is a time-out.
    /// </summary>
    public long WaitNs(int probes) =>
        probes < ProbesMax ? Math.Min(_probeAfter << probes, ResendAfterNs) : ResendAfterNs;

    /// <summary>
    /// Something came: the peer lives. <paramref name="roundTripNs"/> below 0: not to be used as a measure, the request
    /// timed out (Karn). Of one that
    /// was only probed it is the time since it was first sent: too long where a frame was lost, but right where the
    /// silo is slow, so that slowness isn't probed for ever.
    /// </summary>
    public void Answered(long roundTripNs)
    {
        Unanswered = 0;
        Turned = false;
        if (roundTripNs >= 0)
        {
            if (_smoothed == 0)
            {
                _smoothed = Math.Max(1, roundTripNs);
                _variation = roundTripNs / 2;
            }
            else
            {
                _variation += (Math.Abs(_smoothed - roundTripNs) - _variation) / 4;
                _smoothed = Math.Max(1, _smoothed + ((roundTripNs - _smoothed) / 8));
            }
        }
        else if (_backOff == 0)
        {
            return;
        }
        _backOff = 0;
        Update();
    }

    /// <summary>Nothing came in time.</summary>
    public void TimedOut()
    {
        if (Unanswered < int.MaxValue)
            Unanswered++;
        Turned = false;
        if (_backOff < BackOffMax)
            _backOff++;
        Update();
    }

    private int EngineOf(RequestSlot* slot) =>
        slot->Kind is RequestKind.Fence or RequestKind.List ? 0 : EnginePlace.OwnerOf(slot->Shard, _engines.Length);

    private void Update()
    {
        long measured = _smoothed == 0 ? 20_000_000 : _smoothed + (4 * _variation);
        ResendAfterNs = Math.Min(Math.Clamp(measured, _resendMin, _resendMax) << _backOff, _resendMax);
        // A silo that is silent is not probed.
        bool probes = _smoothed != 0 && _backOff == 0 && _lossy;
        _probeAfter = probes ? Math.Clamp(measured, options.ProbeNsMin, _resendMax) : long.MaxValue >> ProbesMax;
    }

    /// <summary>An engine replies in order, but not in order with the others.</summary>
    internal struct Progress
    {
        /// <summary>The order of the request that was sent there last.</summary>
        public long LastSent;

        /// <summary>The position, among all pages that it was asked for, of the latest that it has answered.</summary>
        public long LastAnswered;
    }
}
