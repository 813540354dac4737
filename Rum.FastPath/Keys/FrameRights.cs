using Rum.Core;
using Rum.Core.Council.Codec;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Keys;

/// <summary>Which frames a silo takes under whose key.</summary>
internal static unsafe class FrameRights
{
    /// <summary>
    /// What silos say to each other is taken from nobody else, answers included; and no tenant speaks of another's
    /// session or segment, except to read one that it has open by a grant.
    /// </summary>
    public static bool Permit(KeyOwner owner, FrameHeader* header, byte* payload, SealPolicy? policy = null)
    {
        if (owner.IsSilos)
            return true;
        var segment = new SegmentId(((AnyRequest*)header)->Segment);
        if (
            !(owner.MayUse(segment) || (header->Type == FrameType.Read && policy?.Allows(new(owner, segment)) == true))
            || (
                (header->Flags & FrameFlags.Clone) != 0
                && !owner.MayUse(new SegmentId(((CloneRequest*)header)->SourceSegment))
            )
            || (header->Session != 0 && !owner.MaySpeakFor(new SessionId(header->Session)))
            || (header->Flags & (FrameFlags.Copy | FrameFlags.Relayed)) != 0
        )
            return false;
        return header->Type switch
        {
            FrameType.Read
            or FrameType.Write
            or FrameType.Trim
            or FrameType.Fence
            or FrameType.ListPages
            or FrameType.Hello => true,
            FrameType.Control => header->FragmentIndex != 0 || payload == null || *payload != RequestCodec.PaxosMark,
            _ => false,
        };
    }
}
