using System.Runtime.CompilerServices;
using Rum.Collections;
using Rum.Core;
using Rum.Core.Council;

namespace Rum;

// The priorities keep calls that pass default unambiguous.
public sealed partial class RumDictionary<TKey, TValue>
{
    /// <summary>Makes an empty dictionary in a segment of its own.</summary>
    /// <param name="client">The client.</param>
    /// <param name="capacity">Entries expected; it grows beyond.</param>
    /// <param name="allocation">Name, place and charging of the segment.</param>
    /// <param name="cancellationToken">Ends the waiting.</param>
    [OverloadResolutionPriority(1)]
    public static ValueTask<RumDictionary<TKey, TValue>> CreateAsync(
        RumClient client,
        long capacity = 0,
        RumAllocation allocation = default,
        CancellationToken cancellationToken = default
    ) => CreateAsync(client, new RumDictionaryOptions<TKey>(), capacity, allocation, cancellationToken);

    /// <summary>The same with a comparer or a serializer.</summary>
    public static async ValueTask<RumDictionary<TKey, TValue>> CreateAsync(
        RumClient client,
        RumDictionaryOptions<TKey> options,
        long capacity = 0,
        RumAllocation allocation = default,
        CancellationToken cancellationToken = default
    )
    {
        DictionaryHeader header = HashTable<TKey, TValue>.NewHeader(options, capacity);
        long bytes = HashTable<TKey, TValue>.BytesFor(header);
        allocation = allocation with { Kind = SegmentKind.Dictionary };
        RumSegment segment = await client.AllocateAsync(bytes, allocation, cancellationToken).ConfigureAwait(false);
        return await OwnAsync(segment, options, header).ConfigureAwait(false);
    }

    /// <summary>
    /// Makes an empty dictionary in a draft, whose length and bytes it replaces. Publishing the draft flushes it.
    /// </summary>
    /// <param name="draft">It stays its owner's.</param>
    /// <param name="capacity">Entries expected; it grows beyond.</param>
    /// <param name="options">A comparer or a serializer.</param>
    /// <param name="cancellationToken">Ends the waiting.</param>
    public static async ValueTask<RumDictionary<TKey, TValue>> CreateInAsync(
        RumDraft draft,
        long capacity = 0,
        RumDictionaryOptions<TKey>? options = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(draft);
        RumSegment segment = draft.Segment;
        if (segment.Content is not null)
            throw new InvalidOperationException("A dictionary is already open in this draft; clear that one instead.");
        RumDictionaryOptions<TKey> chosen = options ?? new();
        DictionaryHeader header = HashTable<TKey, TValue>.NewHeader(chosen, capacity);
        await segment.ResizeAsync(HashTable<TKey, TValue>.BytesFor(header), cancellationToken).ConfigureAwait(false);
        await segment.DiscardAsync(0, segment.Length, cancellationToken).ConfigureAwait(false);
        return await Task.Run(() => new RumDictionary<TKey, TValue>(segment, false, chosen, header), cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>Uses the dictionary in a segment, which stays its owner's. Flushing the segment flushes it.</summary>
    /// <exception cref="InvalidDataException">The segment holds none, or one of other types.</exception>
    public static RumDictionary<TKey, TValue> Open(RumSegment segment) => Open(segment, new());

    /// <summary>The same with a comparer or a serializer.</summary>
    public static RumDictionary<TKey, TValue> Open(RumSegment segment, RumDictionaryOptions<TKey> options) =>
        new(segment, false, options);

    /// <summary>Opens the dictionary of a named segment.</summary>
    [OverloadResolutionPriority(1)]
    public static ValueTask<RumDictionary<TKey, TValue>> OpenAsync(
        RumClient client,
        string name,
        RumAccess access = RumAccess.Write,
        CancellationToken cancellationToken = default
    ) => OpenAsync(client, name, new RumDictionaryOptions<TKey>(), access, cancellationToken);

    /// <summary>The same with a comparer or a serializer.</summary>
    public static async ValueTask<RumDictionary<TKey, TValue>> OpenAsync(
        RumClient client,
        string name,
        RumDictionaryOptions<TKey> options,
        RumAccess access = RumAccess.Write,
        CancellationToken cancellationToken = default
    )
    {
        RumSegment segment = await client
            .OpenAsync(name, SegmentKind.Dictionary, access, cancellationToken)
            .ConfigureAwait(false);
        return await OwnAsync(segment, options, null).ConfigureAwait(false);
    }

    /// <summary>
    /// Opens the dictionary of a named segment for writing, or makes an empty one where there is none.
    /// </summary>
    /// <param name="client">The client.</param>
    /// <param name="name">The segment's name.</param>
    /// <param name="capacity">Entries expected in a new one; it grows beyond.</param>
    /// <param name="allocation">Place and charging of a new one.</param>
    /// <param name="cancellationToken">Ends the waiting.</param>
    [OverloadResolutionPriority(1)]
    public static ValueTask<RumDictionary<TKey, TValue>> OpenOrCreateAsync(
        RumClient client,
        string name,
        long capacity = 0,
        RumAllocation allocation = default,
        CancellationToken cancellationToken = default
    ) => OpenOrCreateAsync(client, name, new RumDictionaryOptions<TKey>(), capacity, allocation, cancellationToken);

    /// <summary>The same with a comparer or a serializer.</summary>
    public static async ValueTask<RumDictionary<TKey, TValue>> OpenOrCreateAsync(
        RumClient client,
        string name,
        RumDictionaryOptions<TKey> options,
        long capacity = 0,
        RumAllocation allocation = default,
        CancellationToken cancellationToken = default
    )
    {
        allocation = allocation with { Key = SegmentKey.FromName(name), Name = name };
        while (true)
        {
            try
            {
                return await OpenAsync(client, name, options, RumAccess.Write, cancellationToken).ConfigureAwait(false);
            }
            catch (SegmentNotFoundException)
            {
                // It is made.
            }

            try
            {
                return await CreateAsync(client, options, capacity, allocation, cancellationToken)
                    .ConfigureAwait(false);
            }
            catch (SegmentExistsException)
            {
                // Somebody else was quicker.
            }
        }
    }

    /// <summary>
    /// Converts a dictionary that RUM 0.1 stored, which then compares keys as a new one does and cannot be opened by
    /// that release any more. It needs capacity for both forms, and nobody may have it open.
    /// </summary>
    /// <returns>
    /// Up to 1,000 pairs of stored keys that would be equal. If there are any, nothing has changed; remove one key of
    /// each pair and call it again.
    /// </returns>
    public static async ValueTask<IReadOnlyList<(TKey First, TKey Second)>> MigrateAsync(
        RumClient client,
        string name,
        RumDictionaryOptions<TKey>? options = null,
        CancellationToken cancellationToken = default
    )
    {
        RumSegment segment = await client
            .OpenAsync(name, SegmentKind.Dictionary, RumAccess.Write, cancellationToken)
            .ConfigureAwait(false);
        await using (segment.ConfigureAwait(false))
            return await Task.Run(
                    () => TableOpener<TKey, TValue>.Migrate(segment, options ?? new(), cancellationToken),
                    cancellationToken
                )
                .ConfigureAwait(false);
    }

    private static async ValueTask<RumDictionary<TKey, TValue>> OwnAsync(
        RumSegment segment,
        RumDictionaryOptions<TKey> options,
        DictionaryHeader? fresh
    )
    {
        try
        {
            return await Task.Run(() => new RumDictionary<TKey, TValue>(segment, true, options, fresh))
                .ConfigureAwait(false);
        }
        catch
        {
            await segment.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }
}
