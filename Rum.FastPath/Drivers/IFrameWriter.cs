namespace Rum.FastPath.Drivers;

/// <summary>Writes the frames of a burst as they go on the wire.</summary>
internal unsafe interface IFrameWriter
{
    /// <summary>Writes the header of frame <paramref name="index"/> and, behind it, its payload.</summary>
    void Write(int index, byte* to);
}
