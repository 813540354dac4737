namespace Rum.Grains.Maps.Endpoint;

/// <summary>Tells whether Orleans' membership has just changed, so that messages may be lost. Any thread.</summary>
internal sealed class MembershipChanges(IClusterMembershipService membership)
{
    private const long RecentMs = 5000;

    private long _seen = membership.CurrentSnapshot.Version.Value;
    private long _recentUntilMs;

    public long Version
    {
        get
        {
            long version = membership.CurrentSnapshot.Version.Value;
            if (version != Volatile.Read(ref _seen))
            {
                Volatile.Write(ref _recentUntilMs, Environment.TickCount64 + RecentMs);
                Volatile.Write(ref _seen, version);
            }
            return version;
        }
    }

    public bool IsRecent
    {
        get
        {
            _ = Version;
            return Environment.TickCount64 < Volatile.Read(ref _recentUntilMs);
        }
    }
}
