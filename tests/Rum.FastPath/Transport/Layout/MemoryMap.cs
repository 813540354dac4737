using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Rum.FastPath.Linux;
using Rum.FastPath.Memory;

namespace Rum.Transport.Tests.Layouts;

/// <summary>
/// The managed objects and native regions that some roots reach, at their real addresses after a compacting collection.
/// Each belongs to the root that reaches it in the fewest steps, or is shared. They are pinned until it is disposed.
/// </summary>
internal sealed unsafe class MemoryMap : IDisposable
{
    public const int Shared = -1,
        LineBytes = 64;

    private const int PageBytes = 4096;

    private readonly List<PinnedGCHandle<object>> _pins = [];

    /// <param name="roots">One for each thread.</param>
    /// <param name="outside">Objects that are left out.</param>
    public MemoryMap(IReadOnlyList<object> roots, Func<object, bool>? outside = null)
    {
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: true, compacting: true);
        var owners = new Dictionary<object, int>(ReferenceEqualityComparer.Instance);
        Dictionary<object, int> level = new(roots.Select(KeyValuePair.Create), ReferenceEqualityComparer.Instance);
        while (level.Count > 0)
        {
            var next = new Dictionary<object, int>(ReferenceEqualityComparer.Instance);
            foreach ((object one, int owner) in level)
                owners[one] = owner;
            foreach ((object one, int owner) in level)
            {
                foreach (object reached in References(one).Where(to => !owners.ContainsKey(to)))
                {
                    // Were it moved, the reference to it would look like a write.
                    if (reached is string or MemberInfo or Thread || outside?.Invoke(reached) == true)
                        _pins.Add(new PinnedGCHandle<object>(reached));
                    else
                        next[reached] = next.GetValueOrDefault(reached, owner) == owner ? owner : Shared;
                }
            }
            level = next;
        }
        foreach ((object one, int owner) in owners)
            Add(one, owner);
    }

    public List<Part> Parts { get; } = [];

    /// <summary>Lines that are written and hold objects of different owners.</summary>
    public IEnumerable<string> SharedLines(Func<Part, long, bool> isWritten) =>
        from part in Parts
        where !part.IsNative
        from line in part.Lines
        group part by line into line
        where line.Any(part => isWritten(part, line.Key)) && line.DistinctBy(static part => part.Owner).Count() > 1
        select string.Join(" | ", line.OrderBy(static part => part.Start));

    /// <summary>The lines that an action changes, with the part that they changed in.</summary>
    public List<(Part Part, long Line)> ChangedBy(Action action)
    {
        Dictionary<(Part, long), ulong> before = Hashes();
        action();
        return [.. Hashes().Where(now => before.GetValueOrDefault(now.Key) != now.Value).Select(static now => now.Key)];
    }

    public void Dispose() => _pins.ForEach(static pin => pin.Dispose());

    private static IEnumerable<FieldInfo> FieldsOf(Type? type) =>
        type is null
            ? []
            : type.GetFields(
                    BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly
                )
                .Concat(FieldsOf(type.BaseType));

    private static IEnumerable<object> References(object one)
    {
        static bool Leads(Type type) =>
            type.IsValueType
                ? !type.IsPrimitive && !type.IsEnum && FieldsOf(type).Any(static field => Leads(field.FieldType))
                : !type.IsPointer && !type.IsFunctionPointer;
        IEnumerable<object?> values = one switch
        {
            Array array => Leads(array.GetType().GetElementType()!) ? array.Cast<object?>() : [],
            _ => FieldsOf(one.GetType())
                .Where(static field => Leads(field.FieldType))
                .Select(field => field.GetValue(one)),
        };
        return values
            .OfType<object>()
            .SelectMany(static value => value.GetType().IsValueType ? References(value) : [value]);
    }

    // Zeros hash to 0, as does a page that was never touched.
    private static ulong Hash(long start, long end)
    {
        ulong hash = 0;
        for (var word = (ulong*)start; word < (ulong*)end; word++)
            hash = (ulong.RotateLeft(hash, 23) + *word) * 0x9E3779B97F4A7C15;
        return hash;
    }

    [DllImport("libc")]
    private static extern int mincore(long start, long length, byte[] resident);

    private void Add(object one, int owner)
    {
        _pins.Add(new PinnedGCHandle<object>(one));
        // CoreCLR: an object has a header word before its method table, which begins with element size and base size.
        long at = Unsafe.As<object, long>(ref one);
        var table = *(uint**)at;
        long bytes = table[1] + (one is Array array ? array.LongLength * (ushort)table[0] : 0);
        bool isMutable = FieldsOf(one.GetType()).Any(static field => !field.IsInitOnly);
        string name = one.GetType().Name;
        Parts.Add(new Part(name, owner, at, (at - 8 + bytes + 7) & ~7L, isMutable, IsNative: false));
        if (one is NativeRegion { Bytes: > 0 } region)
            Parts.Add(
                new Part(name, owner, (long)region.Start, (long)region.Start + region.Bytes, true, IsNative: true)
            );
        if (one is MemoryMapping mapping)
            Parts.Add(
                new Part(
                    name,
                    owner,
                    (long)mapping.Pointer,
                    (long)mapping.Pointer + mapping.Length,
                    true,
                    IsNative: true
                )
            );
    }

    private Dictionary<(Part, long), ulong> Hashes()
    {
        Dictionary<(Part, long), ulong> hashes = [];
        foreach (Part part in Parts)
        {
            byte[] resident = new byte[((part.End - part.Start) / PageBytes) + 1];
            Assert.True(!part.IsNative || mincore(part.Start, part.End - part.Start, resident) == 0);
            for (long at = part.Start, end; at < part.End; at = end)
            {
                bool isThere = !part.IsNative || (resident[(at - part.Start) / PageBytes] & 1) != 0;
                end = Math.Min(part.End, (at | ((isThere ? LineBytes : PageBytes) - 1L)) + 1);
                if (isThere && Hash(at, end) is not 0 and var hash)
                    hashes[(part, at / LineBytes)] = hash;
            }
        }
        return hashes;
    }

    /// <summary>An object or a region. A mutable object has a field that is not read-only.</summary>
    internal sealed record Part(string Name, int Owner, long Start, long End, bool IsMutable, bool IsNative)
    {
        /// <summary>Its first and last cache line: only those can hold something else.</summary>
        public long[] Lines => [Start / LineBytes, (End - 1) / LineBytes];

        public override string ToString() => $"{Name} of {(Owner == Shared ? "all" : $"engine {Owner}")}";
    }
}
