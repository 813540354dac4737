namespace Rum.Core.Sessions;

/// <summary>
/// When each incarnation of a silo gave its last sign, kept by every seat of the council whether it leads or not: so
/// the time since when a silo is silent outlives a change of the leader, whose <see cref="SilenceTable"/> begins anew.
/// Only shown, nothing is decided by it. Nanoseconds of observed time.
/// </summary>
internal sealed class LastHeard(int max)
{
    private readonly Dictionary<SiloId, (Incarnation Incarnation, long Ns)> _silos = [];

    /// <summary>Silos remembered; at most as many as were given.</summary>
    public int Count => _silos.Count;

    /// <summary>A sign of life.</summary>
    public void Record(in SiloSign sign, long nowNs)
    {
        if (_silos.Count < max || _silos.ContainsKey(sign.Silo))
            _silos[sign.Silo] = (sign.Incarnation, nowNs);
    }

    /// <summary>It left, and may come back under the same number.</summary>
    public void Forget(SiloId silo) => _silos.Remove(silo);

    /// <summary>Nanoseconds since that incarnation was heard, 0 where it never was.</summary>
    public long SilentNs(SiloId silo, Incarnation incarnation, long nowNs) =>
        _silos.TryGetValue(silo, out (Incarnation Incarnation, long Ns) heard) && heard.Incarnation == incarnation
            ? nowNs - heard.Ns
            : 0;

    /// <summary>Whether that incarnation was ever heard.</summary>
    internal bool Knows(SiloId silo, Incarnation incarnation) =>
        _silos.GetValueOrDefault(silo).Incarnation == incarnation;
}
