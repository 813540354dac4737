using System.Runtime.InteropServices;

namespace Rum.FastPath.Keys;

/// <summary>
/// Checks that an initiation was made with the key that its card names. Two thirds of the hashing depend only on that
/// key, so their result is cached. Only an authentic initiation adds an entry, so forgeries evict none. One thread.
/// </summary>
internal sealed class InitiationVerifier : IDisposable
{
    public const int CachedMax = 64;

    private readonly Queue<Entry> _cache = new();

    /// <summary>Keys that were derived because the cache did not have them.</summary>
    public long Derivations { get; private set; }

    /// <summary>Returns the handshake after its first message, or null if the message is not authentic.</summary>
    public Noise? Verify(
        ClusterKeys keys,
        ReadOnlySpan<byte> card,
        uint generation,
        ReadOnlySpan<byte> message,
        out uint theirs
    )
    {
        theirs = 0;
        foreach (Entry entry in _cache)
        {
            if (entry.Keys == keys && entry.Generation == generation && card.SequenceEqual(entry.Card))
                return ReadFirst(entry.Start, message, ref theirs);
        }
        if (Derive(keys, card, generation) is not { } start)
            return null;
        if (ReadFirst(start, message, ref theirs) is not { } noise)
        {
            start.Dispose();
            return null;
        }
        if (_cache.Count == CachedMax)
            _cache.Dequeue().Start.Dispose();
        _cache.Enqueue(new Entry(keys, card.ToArray(), generation, start));
        return noise;
    }

    public void Dispose()
    {
        while (_cache.TryDequeue(out Entry? entry))
            entry.Start.Dispose();
    }

    private Noise? Derive(ClusterKeys keys, ReadOnlySpan<byte> card, uint generation)
    {
        Span<byte> secret = stackalloc byte[Noise.KeySize];
        if (!keys.TryFind(card, secret, generation))
            return null;
        Derivations++;
        Noise start = HandshakeFrames.Start(secret, card);
        secret.Clear();
        return start;
    }

    private static Noise? ReadFirst(Noise start, ReadOnlySpan<byte> message, ref uint theirs)
    {
        var noise = new Noise(start);
        if (noise.ReadFirst(message, MemoryMarshal.AsBytes(new Span<uint>(ref theirs))))
            return noise;
        noise.Dispose();
        return null;
    }

    private sealed record Entry(ClusterKeys Keys, byte[] Card, uint Generation, Noise Start);
}
