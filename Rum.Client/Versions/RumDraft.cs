namespace Rum;

/// <summary>
/// The next version of a name, which no other program sees until it is published. It is freed if it is disposed, or its
/// process ends, before that. All members may be called from any thread.
/// </summary>
public sealed class RumDraft : IAsyncDisposable
{
    internal RumDraft(string name, RumSegment segment) => (Name, Segment) = (name, segment);

    /// <summary>The name under which it will be published.</summary>
    public string Name { get; }

    /// <summary>Its bytes, open for writing until the draft is published or disposed.</summary>
    public RumSegment Segment { get; }

    /// <summary>
    /// Flushes the draft, disposes <see cref="Segment"/> and makes it the name's version in one step. Returns the
    /// version's number. A draft that is refused is freed. It waits for absent silos up to the fault timeout.
    /// </summary>
    /// <param name="cancellationToken">Ends the waiting. After the flush, the draft may still be published.</param>
    /// <exception cref="SegmentChangedException">The name has changed since the draft was begun.</exception>
    /// <exception cref="SegmentBusyException">The name has a writer.</exception>
    /// <exception cref="ShardLostException">The draft has lost pages.</exception>
    /// <exception cref="ObjectDisposedException">It was already published or disposed.</exception>
    public async ValueTask<ulong> PublishAsync(CancellationToken cancellationToken = default)
    {
        Segment.CheckOpen();
        // The long part can be cancelled, and keeps the draft if it fails.
        await Segment.FlushAsync(cancellationToken).ConfigureAwait(false);
        cancellationToken.ThrowIfCancellationRequested();
        await Segment.PublishAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
        return Segment.Id.Value;
    }

    /// <summary>Frees the draft unless it was published.</summary>
    public ValueTask DisposeAsync() => Segment.DisposeAsync();
}
