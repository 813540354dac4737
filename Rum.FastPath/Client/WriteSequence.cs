using Rum.Core;

namespace Rum.FastPath.Client;

/// <summary>
/// The sequence numbers of one writer, which may have several page clients on different threads. They draw from one
/// counter, so a page's versions rise whichever client writes it, and none confirms another's change too early.
/// </summary>
internal sealed class WriteSequence
{
    internal const int ClientsMax = 16;

    // Two cache lines for each word, because CPUs fetch lines in pairs.
    private const int Stride = 16;
    private const int Counter = Stride;
    private const ulong Idle = ulong.MaxValue;

    // The counter, and then for each client a number below all of its outstanding changes.
    private readonly ulong[] _words = new ulong[(ClientsMax + 3) * Stride];

    // Tokens with a change that was given up and may be at some replicas only: from there on nothing of them is
    // confirmed.
    private readonly (ulong Token, ulong Sequence)[] _unsure = new (ulong, ulong)[64];
    private readonly Lock _lock = new();
    private int _unsureCount;
    private ulong _unsureFrom = ulong.MaxValue;
    private int _clients;

    internal bool IsShared => Volatile.Read(ref _clients) > 1;

    /// <summary>Adds a client and returns its number, from 0.</summary>
    internal int Join()
    {
        lock (_lock)
        {
            Invariant.Check(_clients < ClientsMax);
            BoundOf(_clients) = Idle;
            return Interlocked.Increment(ref _clients) - 1;
        }
    }

    /// <summary>
    /// The next number. A client that had nothing outstanding publishes its bound first: a reader that sees the number
    /// in <see cref="AcknowledgedByOthers"/> then sees the bound too.
    /// </summary>
    internal ulong Next(int client)
    {
        if (BoundOf(client) == Idle)
            Volatile.Write(ref BoundOf(client), Volatile.Read(ref _words[Counter]));
        return Interlocked.Increment(ref _words[Counter]);
    }

    /// <summary>The client's oldest outstanding change is now this one; 0 for none.</summary>
    internal void SetOldest(int client, ulong sequence) =>
        Volatile.Write(ref BoundOf(client), sequence == 0 ? Idle : sequence - 1);

    /// <summary>The number up to which no other client has a change outstanding, now or later.</summary>
    internal ulong AcknowledgedByOthers(int client)
    {
        ulong mark = Volatile.Read(ref _words[Counter]);
        for (int other = Volatile.Read(ref _clients) - 1; other >= 0; other--)
            if (other != client)
                mark = Math.Min(mark, Volatile.Read(ref BoundOf(other)));
        return mark;
    }

    /// <summary>Records a change that is given up. Call this while it still counts as outstanding.</summary>
    internal void Abandon(ulong token, ulong sequence)
    {
        lock (_lock)
        {
            for (int i = 0; i < _unsureCount; i++)
            {
                if (_unsure[i].Token != token)
                    continue;
                _unsure[i].Sequence = Math.Min(_unsure[i].Sequence, sequence);
                return;
            }
            if (_unsureCount == _unsure.Length)
            {
                _unsureFrom = Math.Min(_unsureFrom, sequence);
                return;
            }
            _unsure[_unsureCount] = (token, sequence);
            Volatile.Write(ref _unsureCount, _unsureCount + 1);
        }
    }

    /// <summary>Lowers a token's mark to below its changes that were given up.</summary>
    internal ulong BelowAbandoned(ulong token, ulong mark)
    {
        int count = Volatile.Read(ref _unsureCount);
        mark = Math.Min(mark, _unsureFrom - 1);
        for (int i = 0; i < count; i++)
            if (_unsure[i].Token == token)
                mark = Math.Min(mark, _unsure[i].Sequence - 1);
        return mark;
    }

    private ref ulong BoundOf(int client) => ref _words[Counter + ((client + 1) * Stride)];
}
