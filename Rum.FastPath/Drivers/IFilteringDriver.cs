namespace Rum.FastPath.Drivers;

/// <summary>A driver that can have frames dropped before its owner is woken for them. Owner's thread.</summary>
internal interface IFilteringDriver
{
    /// <summary>Frames that came and were never received, filtered out or without room; modulo 2^32.</summary>
    uint FramesLost { get; }

    /// <summary>Applies a filter from now on; null lets all frames through.</summary>
    void SetFilter(FrameFilter? filter);
}
