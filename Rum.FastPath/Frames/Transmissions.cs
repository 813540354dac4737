namespace Rum.FastPath.Frames;

/// <summary>
/// The flags by which a reply shows which transmission of a request it answers. They tell a slow path from one that
/// loses packets, and give a round trip even for a request that has timed out.
/// </summary>
internal static class Transmissions
{
    public const FrameFlags Mask = FrameFlags.Original | FrameFlags.Repeat;

    /// <summary>Asks for any reply to an overdue request.</summary>
    public const FrameFlags LossProbe = Mask;

    /// <summary>From an older silo.</summary>
    public const FrameFlags Unknown = FrameFlags.None;
}
