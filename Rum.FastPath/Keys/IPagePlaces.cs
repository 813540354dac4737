using Rum.FastPath.Frames;

namespace Rum.FastPath.Keys;

/// <summary>Knows where the pages that were asked for belong, so that they can be decrypted there.</summary>
internal unsafe interface IPagePlaces
{
    /// <summary>
    /// The place for the page that a frame claims to begin, or null. The header is not verified: a place is given out
    /// once, and nothing reads it until the page has completed.
    /// </summary>
    byte* Claim(FrameHeader* header);
}
