using Rum.Core.Configuration;

namespace Rum.Pager.Jobs;

/// <summary>Why memory stays local. The first four are those of Rum.Client/Pager/Preload/protocol.h.</summary>
internal enum UnpagedKind
{
    Stack,
    Locked,
    File,
    Shared,
    OtherPrograms,
    Count,
}

/// <summary>Bytes that stay local, by their kind.</summary>
internal sealed class UnpagedMemory
{
    private readonly long[] _bytes = new long[(int)UnpagedKind.Count];

    internal long Largest => _bytes.Max();

    internal ref long this[UnpagedKind kind] => ref _bytes[(int)kind];

    internal static string Describe(UnpagedKind kind, long bytes) =>
        $"{ByteSize.Format(bytes)} of "
        + kind switch
        {
            UnpagedKind.Stack => "stacks",
            UnpagedKind.Locked => "locked memory",
            UnpagedKind.File => "writable private file mappings",
            UnpagedKind.Shared => "shared memory or files in tmpfs",
            _ => "other programs, such as other jobs, small ones or those without RUM's LD_PRELOAD",
        };

    internal void Clear() => Array.Clear(_bytes);

    internal void Add(UnpagedMemory other)
    {
        for (int kind = 0; kind < _bytes.Length; kind++)
            _bytes[kind] += other._bytes[kind];
    }

    /// <summary>The kinds that have more than so many bytes, the largest first; null if there is none.</summary>
    internal string? DescribeAbove(long bytes) =>
        Largest <= bytes
            ? null
            : string.Join(
                " and ",
                _bytes
                    .Index()
                    .Where(kind => kind.Item > bytes)
                    .OrderByDescending(static kind => kind.Item)
                    .Select(static kind => Describe((UnpagedKind)kind.Index, kind.Item))
            );
}
