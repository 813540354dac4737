namespace Rum.FastPath.Server;

/// <summary>The time of the page server's present poll: its parts read no clock.</summary>
internal sealed class PollClock
{
    public long NowNs { get; set; }
}
