using Rum.Core;
using Rum.FastPath.Drivers;

namespace Rum.Pager.Bypass;

/// <summary>What the probes of a path have shown.</summary>
internal enum PathState
{
    /// <summary>No result yet.</summary>
    Unknown,

    /// <summary>A full-size probe passed in both directions.</summary>
    Proven,

    /// <summary>Probes get no answer.</summary>
    Silent,

    /// <summary>Empty probes are answered, and full-size ones are not.</summary>
    LosesFullSize,
}

/// <summary>
/// The path to one silo through one port: when to probe it, and what follows from the answers. An empty probe finds out
/// whether the silo answers, and a padded one then proves the path. Time is an argument. Owned by the thread that has
/// the port; any thread may read <see cref="State"/>.
/// </summary>
internal sealed class BypassPath(Incarnation silo, PeerAddress address)
{
    /// <summary>
    /// A path fails after this long without proof, if <see cref="TriesMin"/> probes were sent in that time.
    /// </summary>
    public const long PatienceNs = 1_000_000_000;

    private const int TriesMin = 4;
    private const long RetryNs = 20_000_000,
        FailedRetryNs = 250_000_000,
        ProvenRetryNs = 5_000_000_000;

    private volatile PathState _state;
    private bool _pads,
        _answered;
    private int _tries;
    private long _firstNs,
        _lastNs;

    public Incarnation Silo => silo;

    public PeerAddress Address => address;

    public PathState State => _state;

    /// <summary>When the next probe is due.</summary>
    public long DueNs { get; private set; }

    /// <summary>A request was lost on it: probe soon.</summary>
    public void Suspect() => DueNs = _tries > 0 ? DueNs : Math.Min(DueNs, _lastNs + FailedRetryNs);

    /// <summary>Takes the turn that is due; true: that probe is padded.</summary>
    public bool Probe(long nowNs)
    {
        if (_tries >= TriesMin && nowNs - _firstNs >= PatienceNs)
        {
            _state = _answered ? PathState.LosesFullSize : PathState.Silent;
            (_tries, _answered) = (0, false);
        }
        if (_tries++ == 0)
            _firstNs = nowNs;
        _lastNs = nowNs;
        DueNs = nowNs + (_state is PathState.Unknown or PathState.Proven ? RetryNs : FailedRetryNs);
        // Each padded probe follows an answer, so that a silent path costs little.
        bool pads = _pads;
        _pads = false;
        return pads;
    }

    /// <summary>An empty probe was answered by a silo that takes padded ones.</summary>
    public void Answered(long nowNs)
    {
        if (_tries == 0)
            return;
        // At once the first time. Later the padded probe was lost, and is repeated at the usual pace.
        if (!_answered)
            DueNs = nowNs;
        _pads = _answered = true;
    }

    /// <summary>A padded probe was answered, or an empty one by a silo that takes no other.</summary>
    public void Prove(long nowNs)
    {
        _state = PathState.Proven;
        (_tries, _answered, _pads) = (0, false, false);
        DueNs = nowNs + ProvenRetryNs;
    }
}
