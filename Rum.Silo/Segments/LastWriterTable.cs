using Rum.Core.Council;
using Rum.Core.Wire;

namespace Rum.Silo.StateMachine;

/// <summary>
/// The last writers of the segments whose current token a recovery issued. A disk proves with them that it has lost no
/// write. Empty below feature level 2, where a recovery looks like another writer.
/// </summary>
internal sealed class LastWriterTable
{
    private readonly SortedDictionary<ulong, LastWriter> _bySegment = [];

    public LastWriter Of(SegmentRecord segment) =>
        _bySegment.GetValueOrDefault(segment.Id.Value, new LastWriter(segment.Token, false));

    /// <summary>Call it before a recovery issues a token.</summary>
    public void Keep(SegmentRecord segment) => _bySegment[segment.Id.Value] = Of(segment);

    /// <summary>The mark stays until the next writer, whatever later recoveries load.</summary>
    public void MarkLoss(SegmentRecord segment)
    {
        if (_bySegment.TryGetValue(segment.Id.Value, out LastWriter writer))
            _bySegment[segment.Id.Value] = writer with { MayHaveLostWrites = true };
    }

    public void Forget(SegmentRecord segment) => _bySegment.Remove(segment.Id.Value);

    public void Write(ref SpanWriter to)
    {
        to.U32((uint)_bySegment.Count);
        foreach ((ulong segment, LastWriter writer) in _bySegment)
        {
            to.U64(segment);
            to.U64(writer.Token);
            to.Bool(writer.MayHaveLostWrites);
        }
    }

    public bool Read(ref SpanReader from)
    {
        for (int left = from.Count(8 + 8 + 1); left > 0; left--)
            _bySegment[from.U64()] = new LastWriter(from.U64(), from.Bool());
        return !from.Failed;
    }
}
