namespace Rum.FastPath.Client;

/// <summary>The smoothed round trip to a silo, and the timeouts that follow from it (RFC 6298).</summary>
internal struct RoundTripEstimator
{
    private const int BackOffMax = 8,
        ProbesMax = 2;
    private const long InitialNs = 20_000_000,
        NeverNs = long.MaxValue >> ProbesMax;

    private readonly long _timeoutNsMin,
        _timeoutNsMax,
        _probeNsMin;
    private readonly bool _lossy;
    private long _smoothedNs,
        _variationNs,
        _probeNs = NeverNs;
    private int _backOff;

    public RoundTripEstimator(PageClientOptions options, bool lossy)
    {
        _timeoutNsMin = lossy ? options.ResendNsMin : options.ReliableResendNsMin;
        _timeoutNsMax = Math.Max(options.ResendNsMax, _timeoutNsMin);
        (_probeNsMin, _lossy) = (options.ProbeNsMin, lossy);
        TimeoutNs = Math.Max(InitialNs, _timeoutNsMin);
    }

    /// <summary>The retransmission timeout.</summary>
    public long TimeoutNs { get; private set; }

    /// <summary>How long a request that was probed so often waits before it is sent again.</summary>
    public readonly long WaitNs(int probes) => probes < ProbesMax ? Math.Min(_probeNs << probes, TimeoutNs) : TimeoutNs;

    /// <summary>
    /// A reply has come. The sample is negative if the request had timed out (Karn). If it was only probed, the sample
    /// counts from its first transmission: too long if a frame was lost, but right if the silo is slow, which must not
    /// be probed forever.
    /// </summary>
    public void Add(long sampleNs)
    {
        if (sampleNs < 0 && _backOff == 0)
            return;
        if (sampleNs >= 0 && _smoothedNs == 0)
        {
            _smoothedNs = Math.Max(1, sampleNs);
            _variationNs = sampleNs / 2;
        }
        else if (sampleNs >= 0)
        {
            _variationNs += (Math.Abs(_smoothedNs - sampleNs) - _variationNs) / 4;
            _smoothedNs = Math.Max(1, _smoothedNs + ((sampleNs - _smoothedNs) / 8));
        }
        _backOff = 0;
        Update();
    }

    public void BackOff()
    {
        _backOff = Math.Min(_backOff + 1, BackOffMax);
        Update();
    }

    private void Update()
    {
        long measured = _smoothedNs == 0 ? InitialNs : _smoothedNs + (4 * _variationNs);
        TimeoutNs = Math.Min(Math.Clamp(measured, _timeoutNsMin, _timeoutNsMax) << _backOff, _timeoutNsMax);
        // An unresponsive silo is not probed.
        bool probes = _smoothedNs != 0 && _backOff == 0 && _lossy;
        _probeNs = probes ? Math.Clamp(measured, _probeNsMin, _timeoutNsMax) : NeverNs;
    }
}
