namespace Rum;

/// <summary>As <see cref="RumChunk{T}"/>, for values that must not be changed, such as a published version's.</summary>
/// <typeparam name="T">The array's type of values.</typeparam>
public sealed class RumReadOnlyChunk<T>
    where T : unmanaged
{
    internal RumReadOnlyChunk(RumChunk<T> chunk) => (Index, Memory) = (chunk.Index, chunk.Memory);

    /// <summary>The array's index of the first value.</summary>
    public long Index { get; }

    /// <summary>The values, for asynchronous calls.</summary>
    public ReadOnlyMemory<T> Memory { get; }

    /// <summary>The values.</summary>
    public ReadOnlySpan<T> Span => Memory.Span;
}
