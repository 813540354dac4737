using Rum.Core.Council.Codec;

namespace Rum.FastPath.Server;

/// <summary>
/// Long answers whose receivers are still asking for their parts. Askers of the same bytes share them. Where there is
/// no room for another one it isn't begun: pushing out one that is being fetched would let nobody come to an end. One
/// thread.
/// </summary>
internal sealed class HeldAnswers(long ageNsMax)
{
    /// <summary>Bytes held at most.</summary>
    public const long BytesMax = 4L * AnswerCodec.BytesMax;

    private const int EntriesMax = 64;

    private readonly List<(LongAnswer Answer, long AskedNs)> _entries = new(EntriesMax);
    private long _bytes;

    /// <summary>When <see cref="AgeOut"/> is due, <see cref="long.MaxValue"/> while nothing is held.</summary>
    public long DueNs { get; private set; } = long.MaxValue;

    /// <summary>Holds an answer for as long as it is asked for. False: there is no room now.</summary>
    public bool TryHold(LongAnswer answer, long nowNs)
    {
        if (Find(answer.Name, nowNs) is not null)
            return true;
        if (_entries.Count == EntriesMax || _bytes + answer.Length > BytesMax)
            return false;
        if (_entries.Count == 0)
            DueNs = nowNs + ageNsMax;
        _entries.Add((answer, nowNs));
        _bytes += answer.Length;
        return true;
    }

    /// <summary>
    /// The answer of a name that was held lately, else null: who asks then gets a new one from its start.
    /// </summary>
    public LongAnswer? Find(ulong name, long nowNs)
    {
        for (int i = 0; i < _entries.Count; i++)
        {
            if (_entries[i].Answer.Name != name)
                continue;
            _entries[i] = (_entries[i].Answer, nowNs);
            return _entries[i].Answer;
        }
        return null;
    }

    /// <summary>Forgets what nobody has asked for in the last while, if it is time to look.</summary>
    public void AgeOut(long nowNs)
    {
        if (nowNs < DueNs)
            return;
        for (int i = _entries.Count - 1; i >= 0; i--)
        {
            if (nowNs - _entries[i].AskedNs < ageNsMax)
                continue;
            _bytes -= _entries[i].Answer.Length;
            _entries.RemoveAt(i);
        }
        DueNs = _entries.Count == 0 ? long.MaxValue : nowNs + ageNsMax;
    }
}
