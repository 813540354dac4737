namespace Rum.FastPath.Frames;

/// <summary>Flags of a frame.</summary>
[Flags]
internal enum FrameFlags : ushort
{
    /// <summary>None.</summary>
    None = 0,

    /// <summary>A resend: the receiver may have seen it.</summary>
    Resend = 1,

    /// <summary>The tag is in use (auth or encrypt).</summary>
    Tagged = 2,

    /// <summary>The payload is encrypted.</summary>
    Encrypted = 4,

    /// <summary>The segment is sparse: its pages were not charged, so the write may be refused for space.</summary>
    Sparse = 8,

    /// <summary>
    /// The last fragment of a write that goes now: the silo answers, if only with what it still misses.
    /// </summary>
    Report = 16,

    /// <summary>
    /// In a Read and its answers: for a copy. A run of pages never written is answered by one frame (Zero, version 0,
    /// its length in Count).
    /// </summary>
    Copy = 32,

    /// <summary>
    /// In a Trim of a whole extent: what was in it is lost. It answers Lost from then on, and not zeros.
    /// </summary>
    Lost = 64,

    /// <summary>
    /// In a FenceAnswer: pages of the segment here may differ from other replicas'; <see cref="FrameType.ListPages"/>
    /// says which.
    /// </summary>
    Unlevel = 128,

    /// <summary>
    /// In a request about pages: for another silo, which its incarnation names and the client doesn't reach. Whoever
    /// gets it passes it on.
    /// </summary>
    Relay = 256,

    /// <summary>
    /// Passed on by a silo: it is never passed on again, and its answer, which says so too, goes back the same way.
    /// </summary>
    Relayed = 512,

    /// <summary>
    /// In a request: frames with more than <see cref="FrameCodec.ShortPayload"/> bytes of payload don't get back to its
    /// sender, so the answer has none.
    /// </summary>
    Short = 1024,

    /// <summary>
    /// In a Trim: the pages become those of the segment in <c>Confirmed</c>, instead of zeros. Needs feature level 1,
    /// because an older silo ignores the flag.
    /// </summary>
    Clone = 2048,

    /// <summary>In a page request: its first transmission. The reply echoes it, except from older silos.</summary>
    Original = 4096,

    /// <summary>The same for a later transmission. With <see cref="Original"/>: a probe for loss.</summary>
    Repeat = 8192,

    /// <summary>The packet and its replies are sent without UDP segmentation offload.</summary>
    Unsegmented = 16384,

    /// <summary>
    /// In a Hello and its answer: a test of the path, which may be padded to full size. Older silos answer without the
    /// flag, and drop a padded Hello.
    /// </summary>
    Probe = 32768,
}
