using System.Buffers;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.FastPath.Frames;
using Rum.FastPath.Server;

namespace Rum.Silo.Control;

/// <summary>
/// Encodes answers and gives them to the page server. Every client fetches each new view, and the council waits while
/// its answers are encoded, so views and large changes are encoded once. Any thread.
/// </summary>
internal sealed partial class AnswerSender(PageServer server, ILogger log)
{
    private const int LargeChangeShards = 256;

    [ThreadStatic]
    private static byte[]? s_buffer;

    private readonly ConditionalWeakTable<ViewChange, LongAnswer> _changes = [];
    private volatile EncodedView? _newest;

    public void Send(ControlRequest request, CouncilAnswer answer)
    {
        ControlTraces.End(request.Activity, answer);
        if (Reuse(answer) is { } encoded)
        {
            server.Answer(request, encoded);
            return;
        }
        byte[] buffer = s_buffer ??= new byte[FrameCodec.ControlMessageBytesMax];
        if (AnswerCodec.Encode(buffer, answer) is >= 0 and int length)
            server.Answer(request, answer.Error, buffer.AsSpan(0, length));
        else
            server.Answer(request, EncodeLong(answer));
    }

    // A reused answer may name an older log index than the newest.
    private LongAnswer? Reuse(CouncilAnswer answer) =>
        answer switch
        {
            ViewAnswer { View: { } view } when _newest is { } it && ReferenceEquals(it.View, view) => it.Answer,
            ViewAnswer { View: { } view } => (_newest = new EncodedView(view, EncodeLong(answer))).Answer,
            ViewAnswer { Change: { Shards.Count: >= LargeChangeShards } change } => _changes.GetValue(change, _ =>
                EncodeLong(answer)
            ),
            _ => null,
        };

    private LongAnswer EncodeLong(CouncilAnswer answer, int size = FrameCodec.ControlMessageBytesMax)
    {
        byte[] buffer = ArrayPool<byte>.Shared.Rent(size);
        int length = AnswerCodec.Encode(buffer, answer);
        LongAnswer? encoded = length < 0 ? null : new LongAnswer(answer.Error, buffer.AsSpan(0, length));
        ArrayPool<byte>.Shared.Return(buffer);
        if (encoded is not null || size < AnswerCodec.BytesMax)
            return encoded ?? EncodeLong(answer, Math.Min(size * 4, AnswerCodec.BytesMax));
        LogTooLong(log, answer.GetType().Name);
        return EncodeLong(
            new(RumError.Internal, "the reply exceeds the maximum size", answer.Decree, answer.ViewDecree)
        );
    }

    private sealed record EncodedView(ClusterView View, LongAnswer Answer);

    [LoggerMessage(200, LogLevel.Error, "a {Answer} exceeds the maximum reply size")]
    private static partial void LogTooLong(ILogger log, string answer);
}
