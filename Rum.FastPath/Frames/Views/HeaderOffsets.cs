namespace Rum.FastPath.Frames;

/// <summary>The offsets of the fields of <see cref="FrameHeader"/> whose meaning depends on the message.</summary>
/// <remarks>
/// Only the views in this folder use those fields. A view is a struct over the same 128 bytes that gives each of them
/// one name and one meaning, so casting a header's pointer costs nothing. Its <c>Header</c> has the fields that mean
/// the same in every frame. Check the frame's type before the cast.
/// </remarks>
internal static class HeaderOffsets
{
    public const int Count = 10;
    public const int Crc = 12;
    public const int Slot = 48;
    public const int Counter = 52;
    public const int Segment = 56;
    public const int Page = 64;
    public const int Token = 72;
    public const int Sequence = 80;
    public const int Confirmed = 88;
    public const int Status = 98;
    public const int Credits = 102;
}
