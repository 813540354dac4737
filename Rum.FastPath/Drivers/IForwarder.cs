namespace Rum.FastPath.Drivers;

/// <summary>A driver that forwards the frames of other processes while its owner receives. Owner's thread.</summary>
internal interface IForwarder
{
    /// <summary>Frames forwarded since the start. They are traffic, although the owner never sees them.</summary>
    long Forwarded { get; }

    /// <summary>Whether the owner must receive again within a few milliseconds, even if nothing wakes it.</summary>
    bool NeedsTimer { get; }
}
