using System.Runtime.CompilerServices;

namespace Rum.FastPath.Memory;

/// <summary>
/// Keeps the managed objects of different engines out of each other's cache lines. Objects lie in the order of their
/// allocation, and compaction normally keeps that order, but the runtime does not promise it.
/// </summary>
internal static class CacheLines
{
    /// <summary>Two lines, because processors fetch them in pairs.</summary>
    public const int GapBytes = 128;

    // A gap that nothing refers to would be compacted away.
    private static readonly ConditionalWeakTable<object, object> Gaps = [];

    /// <summary>Makes an object, with unused memory before and after all that this allocates.</summary>
    public static T Apart<T>(Func<T> make)
        where T : class
    {
        object?[] before = new object?[GapBytes / IntPtr.Size];
        T made = make();
        before[0] = new byte[GapBytes];
        Gaps.AddOrUpdate(made, before);
        return made;
    }
}
