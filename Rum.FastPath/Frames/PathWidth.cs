namespace Rum.FastPath.Frames;

/// <summary>
/// Whether the way to a silo carries long frames, in one direction. The own card says nothing of a switch port or a
/// tunnel that drops them without a word; the sign is that a request only gets through in short ones
/// (packetization-layer path MTU discovery, RFC 4821, with two sizes). Random loss gives a few such signs in a row, so
/// short frames are used after a few, while long ones are probed often. Only a long run is reported as a smaller MTU.
/// </summary>
internal struct PathWidth
{
    private const int Signs = 3,
        SignsToReport = 24;
    private const long ScoutNs = 10_000_000,
        ProbeNs = 20_000_000,
        TryLongNs = 30_000_000_000;

    private int _signs;
    private long _signNs,
        _scoutNs,
        _tryLongNs;

    /// <summary>Long frames get lost.</summary>
    public bool Narrow { get; private set; }

    private readonly long PauseNs => _signs < SignsToReport ? ProbeNs : TryLongNs;

    /// <summary>
    /// Whether a new request begins with short frames, where the way is narrow. Now and then one doesn't, to see
    /// whether the way is better now.
    /// </summary>
    public bool BeginsShort(long nowNs)
    {
        if (nowNs < _tryLongNs)
            return true;
        _tryLongNs = nowNs + PauseNs;
        return false;
    }

    /// <summary>
    /// Whether a request that is late for the first time goes on in short frames: one of many does, so that a silo with
    /// too much to do doesn't get more.
    /// </summary>
    public bool Scouts(long nowNs)
    {
        if (nowNs - _scoutNs < ScoutNs)
            return false;
        _scoutNs = nowNs;
        return true;
    }

    /// <summary>Long frames got through, or none were needed.</summary>
    public void LongPassed()
    {
        Narrow = false;
        _signs = 0;
    }

    /// <summary>
    /// A request got through in short frames after long ones were lost. True: chance is ruled out now. Requests
    /// that were under way together at the last sign are the same one.
    /// </summary>
    public bool OnlyShortPassed(long firstSentNs, long nowNs)
    {
        if (firstSentNs <= _signNs)
            return false;
        _signNs = nowNs;
        if (_signs == SignsToReport)
            return false;
        Narrow = ++_signs >= Signs;
        _tryLongNs = nowNs + PauseNs;
        return _signs == SignsToReport;
    }
}
