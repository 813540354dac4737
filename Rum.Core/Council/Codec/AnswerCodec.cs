using System.Diagnostics.CodeAnalysis;
using Rum.Core.Wire;

namespace Rum.Core.Council.Codec;

/// <summary>Answers as the payload of a control message. One message is one answer and nothing behind it.</summary>
internal static class AnswerCodec
{
    /// <summary>
    /// No answer is longer: room for a view of 65,535 members and 65,536 shards, or for their status.
    /// </summary>
    public const int BytesMax = 16 << 20;

    /// <summary>Writes an answer and returns its length; -1 when it doesn't fit.</summary>
    public static int Encode(Span<byte> buffer, CouncilAnswer answer)
    {
        var to = new SpanWriter(buffer);
        to.Put(answer, AnswerRows.AnyAnswer);
        return to.Overflowed ? -1 : to.Length;
    }

    /// <summary>Reads an answer from hostile bytes.</summary>
    public static bool TryDecode(ReadOnlySpan<byte> bytes, [NotNullWhen(true)] out CouncilAnswer? answer)
    {
        var from = new SpanReader(bytes);
        answer = from.Get(AnswerRows.AnyAnswer);
        if (from.Failed || from.Remaining != 0)
            answer = null;
        return answer is not null;
    }
}
