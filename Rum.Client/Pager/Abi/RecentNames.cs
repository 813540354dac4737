using Rum.Core.Council;

namespace Rum.Pager.Abi;

/// <summary>
/// The names that rum_key hashed last, so that the calls which take only a key can pass its name on. Any thread.
/// </summary>
internal static class RecentNames
{
    private const int Max = 1024;

    private static readonly UInt128[] Keys = new UInt128[Max];
    private static readonly SegmentTag?[] Tags = new SegmentTag?[Max];
    private static int _next;

    public static void Add(UInt128 key, ReadOnlySpan<byte> name)
    {
        lock (Tags)
        {
            (Keys[_next], Tags[_next]) = (key, SegmentTag.Of(name, SegmentKind.Segment));
            _next = (_next + 1) % Max;
        }
    }

    public static SegmentTag? Find(UInt128 key)
    {
        lock (Tags)
            return Keys.AsSpan().IndexOf(key) is >= 0 and int index ? Tags[index] : null;
    }
}
