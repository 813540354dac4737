using System.Runtime.CompilerServices;
using Rum.SharedMap.Wire;

namespace Rum;

// Operations on many keys. The connection gathers their requests, and each partition commits them together.
public sealed partial class RumSharedMap
{
    private const int RequestsInFlightMax = 512,
        BytesInFlightMax = 8 << 20;

    // The length of a value is not known before it arrives, so fewer are requested at once.
    private const int ValuesInFlightMax = 64;

    /// <summary>The entries of some keys in their order, with null for absent ones. It is not a snapshot.</summary>
    public async Task<RumMapEntry?[]> GetManyAsync(
        IEnumerable<string> keys,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(keys);
        List<RumMapEntry?> entries = [];
        foreach (string[] some in keys.Chunk(ValuesInFlightMax))
            entries.AddRange(
                await Task.WhenAll(some.Select(key => GetAsync(key, cancellationToken).AsTask())).ConfigureAwait(false)
            );
        return [.. entries];
    }

    /// <summary>
    /// Stores some values; a repeated key gets its last one. It is not a transaction: after an
    /// <see cref="ArgumentException"/> none is stored, but after other failures any of them may be.
    /// </summary>
    public async Task SetManyAsync(
        IEnumerable<KeyValuePair<string, byte[]>> entries,
        RumMapExpiry expiry = default,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(entries);
        (string, MapRequest)[] sets =
        [
            .. entries.Select(entry =>
                (
                    entry.Key,
                    SetRequest(
                        entry.Key,
                        entry.Value ?? throw new ArgumentException("A value is null.", nameof(entries)),
                        expiry
                    )
                )
            ),
        ];
        await SendAllAsync(sets, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>The number of entries. It is exact unless the map changes meanwhile.</summary>
    public async Task<long> CountAsync(CancellationToken cancellationToken = default) =>
        (await _client.MeasureAsync(_client.NewDeadlineMs, cancellationToken).ConfigureAwait(false)).Sum(static size =>
            size.Entries
        );

    /// <summary>The bytes of remote memory that each copy of the map takes; 0 if it does not exist.</summary>
    public async Task<long> GetSizeAsync(CancellationToken cancellationToken = default) =>
        (await _client.MeasureAsync(_client.NewDeadlineMs, cancellationToken).ConfigureAwait(false)).Sum(static size =>
            size.Bytes
        );

    /// <summary>
    /// The keys that begin with a prefix (ordinal), in no order. A key that exists throughout is returned exactly once,
    /// and any other at most once. The silos read all keys, whatever the prefix.
    /// </summary>
    public async IAsyncEnumerable<string> EnumerateKeysAsync(
        string prefix = "",
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(prefix);
        for (int partition = 0; partition < MapLimits.Partitions; partition++)
        {
            MapRequest request = Request(MapOperation.ListKeys, prefix) with { Expected = partition };
            do
            {
                MapReply reply = await _client.SendAsync(request, cancellationToken).ConfigureAwait(false);
                foreach (string key in KeyList.Read(reply.Payload.Span))
                    yield return key;
                request = request with { Version = reply.Version };
            } while (request.Version != 0);
        }
    }

    /// <summary>As <see cref="EnumerateKeysAsync"/>, with the entries. It extends no sliding expiry.</summary>
    public IAsyncEnumerable<KeyValuePair<string, RumMapEntry>> EnumerateAsync(
        string prefix = "",
        CancellationToken cancellationToken = default
    ) => PeekAllAsync(prefix, cancellationToken).Select(static stored => KeyValuePair.Create(stored.Key, stored.Entry));

    internal async IAsyncEnumerable<StoredEntry> PeekAllAsync(
        string prefix,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        await foreach (
            string[] keys in EnumerateKeysAsync(prefix, cancellation).Chunk(ValuesInFlightMax).ConfigureAwait(false)
        )
        {
            StoredEntry?[] found = await Task.WhenAll(keys.Select(key => PeekAsync(key, cancellation)))
                .ConfigureAwait(false);
            foreach (StoredEntry entry in found.OfType<StoredEntry>())
                yield return entry;
        }
    }

    internal async Task<StoredEntry?> PeekAsync(string key, CancellationToken cancellation)
    {
        MapReply reply = await _client.SendAsync(Request(MapOperation.Peek, key), cancellation).ConfigureAwait(false);
        ReadOnlySpan<byte> payload = reply.Payload.Span;
        return reply.Status == MapStatus.Ok
            ? new(
                key,
                new(payload[..^EntryTerms.Bytes].ToArray(), reply.Version),
                EntryTerms.Read(payload[^EntryTerms.Bytes..])
            )
            : null;
    }

    /// <summary>Sends writes in bounded groups. Those of one key keep their order.</summary>
    internal async Task SendAllAsync(IEnumerable<(string Key, MapRequest Write)> writes, CancellationToken cancellation)
    {
        Dictionary<string, Task> sent = [];
        int bytes = 0;
        foreach ((string key, MapRequest write) in writes)
        {
            if (sent.Count == RequestsInFlightMax || bytes >= BytesInFlightMax || sent.ContainsKey(key))
            {
                await Task.WhenAll(sent.Values).ConfigureAwait(false);
                sent.Clear();
                bytes = 0;
            }
            sent[key] = _client.SendAsync(write, cancellation).AsTask();
            bytes += write.Bytes;
        }
        await Task.WhenAll(sent.Values).ConfigureAwait(false);
    }
}
