namespace Rum.FastPath.Keys;

/// <summary>
/// Who still uses a key that derives from a root key other than the newest, while a silo accepts several. Any thread.
/// </summary>
internal sealed class OldKeyUsers
{
    /// <summary>
    /// How long a user is listed after its last packet. Programs send one every third of their lease.
    /// </summary>
    public const long ListedMs = 30_000;

    private readonly Dictionary<string, long> _lastUsedMs = [];

    /// <summary>Notes a use that was <paramref name="agoMs"/> ago.</summary>
    public void Note(string user, long agoMs)
    {
        if (agoMs >= ListedMs)
            return;
        lock (_lastUsedMs)
            _lastUsedMs[user] = Math.Max(_lastUsedMs.GetValueOrDefault(user), Environment.TickCount64 - agoMs);
    }

    /// <summary>The recent users, in order.</summary>
    public string[] List(int max)
    {
        lock (_lastUsedMs)
        {
            foreach ((string user, long usedMs) in _lastUsedMs)
            {
                if (Environment.TickCount64 - usedMs >= ListedMs)
                    _lastUsedMs.Remove(user);
            }
            return [.. _lastUsedMs.Keys.Order(StringComparer.Ordinal).Take(max)];
        }
    }
}
