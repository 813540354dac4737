using System.Diagnostics.CodeAnalysis;
using Rum.Core.Wire;

namespace Rum.Core.Council.Codec;

/// <summary>Requests as the payload of a control message. One message is one request and nothing behind it.</summary>
internal static class RequestCodec
{
    /// <summary>No request is longer, so that each command fits into a log entry.</summary>
    public const int BytesMax = 4096;

    /// <summary>The first byte of a message between voters. No request has this kind.</summary>
    public const byte PaxosMark = 80;

    private static Shape<CouncilRequest> AnyRequest =>
        (ref f, it) => MessageTable.TransferFields(ref f, RequestRows.Table.TransferKind(ref f, it), it)!;

    /// <summary>Writes a request and returns its length; -1 when it doesn't fit.</summary>
    public static int Encode(Span<byte> buffer, CouncilRequest request)
    {
        var to = new SpanWriter(buffer);
        to.Put(request, AnyRequest);
        return to.Overflowed ? -1 : to.Length;
    }

    /// <summary>Reads a request from hostile bytes. Commands of <see cref="Access.Leader"/> are refused.</summary>
    public static bool TryDecode(ReadOnlySpan<byte> bytes, [NotNullWhen(true)] out CouncilRequest? request)
    {
        var from = new SpanReader(bytes);
        request = bytes.Length > BytesMax ? null : from.Get(AnyRequest);
        if (from.Failed || from.Remaining != 0)
            request = null;
        return request is not null;
    }
}
