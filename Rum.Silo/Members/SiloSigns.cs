using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Sessions;

namespace Rum.Silo.Council;

/// <summary>
/// Signs of life of silos as they arrive, on the page server's thread, which only writes them down: that thread's own
/// signs are this observer's clock, so what it could not have heard counts against nobody. Any thread, under the lock
/// of the seat's turns.
/// </summary>
internal sealed class SiloSigns(object gate, int max)
{
    private readonly ObservedClock _observed = new();
    private readonly Dictionary<SiloId, (SiloSign Sign, long HeardNs)> _signs = [];
    private readonly LastHeard _lastHeard = new(max);

    // What each silo's last sign said that it had received; 0: its next sign proves nothing yet.
    private readonly Dictionary<SiloId, ulong> _received = [];
    private readonly Dictionary<SiloId, SiloSign> _slow = [];
    private bool _missesAny;

    /// <summary>Time as the observer may count it.</summary>
    public long ObservedNs
    {
        get
        {
            lock (gate)
                return _observed.NowNs;
        }
    }

    /// <summary>Signs that the leader hasn't looked at.</summary>
    public int Count => _signs.Count;

    /// <summary>Whether a sign is a reason for a turn: only where somebody is missed.</summary>
    public bool MissesAny => _missesAny;

    /// <summary>Whether there is such a reason.</summary>
    public bool HasNewsOfTheMissed => _missesAny && _signs.Count > 0;

    /// <summary>A sign of another silo, or of the own page thread. Short, allocates nothing that stays.</summary>
    public void Take(in SiloSign sign, SiloId own, bool leads, long nowNs)
    {
        lock (gate)
        {
            if (sign.DelayMs < RoundTripDelay.SlowMs)
                _slow.Remove(sign.Silo);
            else if (_slow.Count < max)
                _slow[sign.Silo] = sign;
            if (sign.Silo == own)
            {
                _observed.Look(nowNs);
                return;
            }
            _lastHeard.Record(sign, _observed.NowNs);
            if (leads && Receives(sign) && (_signs.Count < max || _signs.ContainsKey(sign.Silo)))
                _signs[sign.Silo] = (sign, _observed.NowNs);
        }
    }

    /// <summary>Gives what has come since the last time.</summary>
    public void MoveTo(List<(SiloSign Sign, long HeardNs)> signs)
    {
        lock (gate)
        {
            signs.AddRange(_signs.Values);
            _signs.Clear();
        }
    }

    /// <summary>Whether the leader misses somebody.</summary>
    public void Miss(bool any)
    {
        lock (gate)
            _missesAny = any;
    }

    /// <summary>
    /// Who doesn't lead misses nobody. What was heard of silent silos and isn't looked at any more would have the seat
    /// take one turn after the other.
    /// </summary>
    public void MissNobody()
    {
        lock (gate)
        {
            _missesAny = false;
            _signs.Clear();
        }
    }

    /// <summary>A leader begins to listen.</summary>
    public void Begin(IReadOnlyList<Member> members)
    {
        lock (gate)
        {
            _signs.Clear();
            _received.Clear();
            foreach (Member member in members)
            {
                if (member.State == MemberState.Left)
                    _lastHeard.Forget(member.Id);
                else if (member.State == MemberState.Silent)
                    _received[member.Id] = 0;
            }
        }
    }

    /// <summary>Whether this process has ever received a sign of the member's present incarnation.</summary>
    public bool HasHeard(Member member)
    {
        lock (gate)
            return _lastHeard.Knows(member.Id, member.Incarnation);
    }

    /// <summary>Nanoseconds since an incarnation was heard, also before this seat led; 0 where it never was.</summary>
    public long UnheardNs(Member member, long observedNs)
    {
        lock (gate)
            return _lastHeard.SilentNs(member.Id, member.Incarnation, observedNs);
    }

    /// <summary>The members whose last heartbeat reported a long delay, with that delay.</summary>
    public Dictionary<SiloId, ushort> Slow(IReadOnlyList<Member> members)
    {
        Member[] running = [.. members.Where(static it => it.State is MemberState.Up or MemberState.Draining)];
        Dictionary<SiloId, ushort> slow;
        lock (gate)
            slow = running
                .Where(it => _slow.GetValueOrDefault(it.Id).Incarnation == it.Incarnation)
                .ToDictionary(static it => it.Id, it => _slow[it.Id].DelayMs);
        // An only voter measures nothing. If all others report a delay, it may be the cause.
        if (slow.Count > 0 && slow.Count == running.Length - 1 && running.Count(static it => it.Council) == 1)
            slow.TryAdd(running.First(static it => it.Council).Id, slow.Values.Min());
        return slow;
    }

    // A silo that receives nothing serves nobody, so its signs do not count. Earlier releases do not tell.
    private bool Receives(in SiloSign sign)
    {
        if (sign.Received == 0)
            return true;
        bool isKnown = _received.TryGetValue(sign.Silo, out ulong before);
        if (isKnown || _received.Count < max)
            _received[sign.Silo] = sign.Received;
        return !isKnown || (before != 0 && before != sign.Received);
    }
}
