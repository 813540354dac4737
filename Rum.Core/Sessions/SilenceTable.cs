namespace Rum.Core.Sessions;

/// <summary>
/// Which silos live: like leases the council leader's own memory, not part of the replicated state. Nothing is decided
/// by it alone: it is what <c>rum status</c> shows of a silo that ended without a word, and what lets the leader
/// propose that others go on without it. A silo whose page thread speaks while the rest of its process stands still
/// counts as silent too, and so does one whose control plane speaks while its page thread doesn't. Time is an argument,
/// nanoseconds of an <see cref="ObservedClock"/>. One thread.
/// </summary>
internal sealed class SilenceTable(SilenceOptions? options = null)
{
    private readonly SilenceOptions _options = options ?? new SilenceOptions();

    private struct Record
    {
        public Incarnation Incarnation;
        public long SinceNs;
        public long HeardNs;
        public long ProgressNs;
        public long GapNs;
        public ulong Progress;
        public bool Signed;
        public bool Noticed;
        public long SilentSinceNs;
        public long SpeaksSinceNs;
        public int Lapses;
    }

    private readonly Dictionary<SiloId, Record> _silos = [];

    // The silos that are not noticed as silent, by when they would be.
    private readonly SortedSet<(long DueNs, ushort Silo)> _due = [];

    /// <summary>Whether any silo is noticed as silent.</summary>
    internal bool AnySilent => _silos.Count > _due.Count;

    /// <summary>An incarnation of a silo begins, or this observer does: it is expected to speak from now on.</summary>
    public void Expect(SiloId silo, Incarnation life, long nowNs)
    {
        _silos.TryGetValue(silo, out Record record);
        Set(
            silo,
            new Record
            {
                Incarnation = life,
                SinceNs = nowNs,
                HeardNs = nowNs,
                ProgressNs = nowNs,
                SilentSinceNs = record.SilentSinceNs,
                Lapses = record.Lapses,
            }
        );
    }

    /// <summary>It counts as silent until its page thread speaks: others go on without it already.</summary>
    public void Doubt(SiloId silo, Incarnation life, long nowNs)
    {
        if (IsSilent(silo) && _silos[silo].Incarnation == life)
            return;
        Expect(silo, life, nowNs);
        long before = nowNs - Math.Max(_options.JoiningNs, _options.SuspectNs);
        Set(silo, Lapsed(_silos[silo] with { SinceNs = before, HeardNs = before }, nowNs));
    }

    /// <summary>Its control plane spoke. True: it had been noticed as silent before, and isn't any more.</summary>
    public bool HearControl(SiloId silo, Incarnation life, long nowNs)
    {
        if (!_silos.TryGetValue(silo, out Record record) || record.Incarnation != life)
        {
            // Nobody expected it (any more): it is as new.
            Expect(silo, life, nowNs);
            return false;
        }
        record.ProgressNs = nowNs;
        // Until its page thread has its view, only this speaks for it; but not for ever.
        if (!record.Signed && nowNs - record.SinceNs < _options.JoiningNs)
            record.HeardNs = nowNs;
        return Keep(silo, record, nowNs);
    }

    /// <summary>A sign of its page thread. True: it had been noticed as silent before, and isn't any more.</summary>
    public bool HearSign(in SiloSign sign, long nowNs)
    {
        if (!_silos.TryGetValue(sign.Silo, out Record record) || record.Incarnation != sign.Incarnation)
            return false;
        if (!record.Signed || sign.Progress != record.Progress)
            (record.Progress, record.ProgressNs) = (sign.Progress, nowNs);
        long gap = nowNs - record.HeardNs;
        if (gap >= _options.SuspectNs)
            record.SpeaksSinceNs = nowNs;
        // The longest of late, half forgotten after some forty signs. What it was missed for, and what came before its
        // first sign, says nothing about its pace.
        record.GapNs -= record.GapNs / 64;
        if (record.Signed && !record.Noticed)
            record.GapNs = Math.Max(record.GapNs, gap);
        record.Signed = true;
        record.HeardNs = Math.Max(record.HeardNs, nowNs);
        return Keep(sign.Silo, record, nowNs);
    }

    /// <summary>It left: it may be silent.</summary>
    public void Forget(SiloId silo)
    {
        if (_silos.Remove(silo, out Record record))
            _due.Remove((DueNs(record), silo.Value));
    }

    /// <summary>Whether a silo is expected to speak and not noticed as silent.</summary>
    public bool IsHeard(SiloId silo) => _silos.TryGetValue(silo, out Record record) && !record.Noticed;

    /// <summary>Whether a silo was noticed as silent.</summary>
    public bool IsSilent(SiloId silo) => _silos.TryGetValue(silo, out Record record) && record.Noticed;

    /// <summary>
    /// Whether every silo that isn't noticed as silent has spoken after a moment. Who is only expected, as by a new
    /// leader, may be dead.
    /// </summary>
    public bool AllHeardAfter(long ns)
    {
        foreach (Record record in _silos.Values)
        {
            if (!record.Noticed && record.HeardNs <= ns)
                return false;
        }
        return true;
    }

    /// <summary>
    /// Nanoseconds since a silo that was noticed as silent lived as far as was known then; 0 for any other.
    /// </summary>
    public long SilentNs(SiloId silo, long nowNs) =>
        _silos.TryGetValue(silo, out Record record) && record.Noticed ? Math.Max(1, nowNs - record.SilentSinceNs) : 0;

    /// <summary>When the next silo will have become silent; <see cref="long.MaxValue"/> when none can.</summary>
    public long NextDueNs() => _due.Count == 0 ? long.MaxValue : _due.Min.DueNs;

    /// <summary>Collects the silos that have become silent since the last call.</summary>
    public void Notice(long nowNs, List<SiloId> silent)
    {
        silent.Clear();
        if (nowNs < NextDueNs())
            return;
        foreach ((SiloId silo, Record record) in _silos)
        {
            if (!record.Noticed && nowNs >= DueNs(record))
                silent.Add(silo);
        }
        foreach (SiloId silo in silent)
            Set(silo, Lapsed(_silos[silo], nowNs));
    }

    private void Set(SiloId silo, in Record record)
    {
        bool wasDue = _silos.TryGetValue(silo, out Record before) && !before.Noticed;
        _silos[silo] = record;
        if (wasDue && !record.Noticed && DueNs(before) == DueNs(record))
            return;
        if (wasDue)
            _due.Remove((DueNs(before), silo.Value));
        if (!record.Noticed)
            _due.Add((DueNs(record), silo.Value));
    }

    private long DueNs(in Record record)
    {
        long patience = _options.PatienceNs(record.GapNs);
        long silent = record.HeardNs + (record.Signed ? patience : _options.JoiningNs);
        return Math.Min(silent, record.ProgressNs + _options.HungNs);
    }

    private Record Lapsed(in Record record, long nowNs)
    {
        bool calm = nowNs - record.SilentSinceNs >= _options.CalmNs;
        return record with
        {
            Noticed = true,
            SilentSinceNs = Math.Min(record.HeardNs, record.ProgressNs),
            SpeaksSinceNs = nowNs,
            Lapses = calm ? 1 : record.Lapses + 1,
        };
    }

    private bool Keep(SiloId silo, Record record, long nowNs)
    {
        bool again =
            record.Noticed
            && nowNs < DueNs(record)
            && nowNs - record.SpeaksSinceNs >= _options.ProbationNs(record.Lapses);
        Set(silo, again ? record with { Noticed = false } : record);
        return again;
    }
}
