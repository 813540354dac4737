using Rum.Core.Wire;

namespace Rum.Core.Council.Codec;

/// <summary>Encodes each <see cref="VersionCommand"/>, with its kind.</summary>
internal static class VersionCodec
{
    private enum Kind : byte
    {
        BeginDraft = 48,
        PublishDraft = 49,
        DiscardDraft = 50,
        OpenToClone = 51,
    }

    public static void Write(ref SpanWriter to, VersionCommand command)
    {
        switch (command)
        {
            case BeginDraft it:
                to.U8((byte)Kind.BeginDraft);
                to.U64(it.Session.Value);
                to.U128(it.Key);
                break;
            case OpenToClone it:
                to.U8((byte)Kind.OpenToClone);
                to.U64(it.Session.Value);
                to.U128(it.Key);
                break;
            case PublishDraft it:
                to.U8((byte)Kind.PublishDraft);
                to.U64(it.Session.Value);
                to.U64(it.Draft.Value);
                to.U128(it.Key);
                to.U64(it.Base.Segment.Value);
                to.U64(it.Base.Token);
                break;
            case DiscardDraft it:
                to.U8((byte)Kind.DiscardDraft);
                to.U64(it.Session.Value);
                to.U64(it.Draft.Value);
                break;
        }
    }

    /// <summary>Null: it is another kind, and nothing was read.</summary>
    public static Command? Read(byte kind, ref SpanReader from) =>
        (Kind)kind switch
        {
            Kind.BeginDraft => new BeginDraft(new SessionId(from.U64()), from.U128()),
            Kind.OpenToClone => new OpenToClone(new SessionId(from.U64()), from.U128()),
            Kind.PublishDraft => new PublishDraft(
                new SessionId(from.U64()),
                new SegmentId(from.U64()),
                from.U128(),
                new DraftBase(new SegmentId(from.U64()), from.U64())
            ),
            Kind.DiscardDraft => new DiscardDraft(new SessionId(from.U64()), new SegmentId(from.U64())),
            _ => null,
        };
}
