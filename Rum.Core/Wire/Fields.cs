using System.Runtime.CompilerServices;

namespace Rum.Core.Wire;

/// <summary>
/// The layout of a type, stated once for both directions: it passes each field to <paramref name="f"/> in order, and
/// builds its result from what it gets back. <paramref name="it"/> is the value to write, and the default for reading.
/// </summary>
internal delegate T Shape<T>(ref Fields f, T? it);

/// <summary>
/// Writes each value that it is given and returns it, or ignores it and returns what it reads instead. Reading never
/// throws: invalid bytes set <see cref="SpanReader.Failed"/>, and yield values that must not be used.
/// </summary>
internal ref struct Fields
{
    // A list grows beyond this only as its items are read, so a false count cannot make a reader allocate much.
    private const int FirstCapacity = 1024;

    // The one that is not in use has no bytes, so calling it does nothing.
    public SpanReader From;
    public SpanWriter To;

    public Fields(SpanReader from)
    {
        From = from;
        IsReading = true;
    }

    public Fields(SpanWriter to) => To = to;

    public bool IsReading { get; }

    public byte Of(byte? value)
    {
        To.U8(value ?? 0);
        return IsReading ? From.U8() : value!.Value;
    }

    public ushort Of(ushort? value)
    {
        To.U16(value ?? 0);
        return IsReading ? From.U16() : value!.Value;
    }

    public uint Of(uint? value)
    {
        To.U32(value ?? 0);
        return IsReading ? From.U32() : value!.Value;
    }

    public ulong Of(ulong? value)
    {
        To.U64(value ?? 0);
        return IsReading ? From.U64() : value!.Value;
    }

    public UInt128 Of(UInt128? value)
    {
        To.U128(value ?? 0);
        return IsReading ? From.U128() : value!.Value;
    }

    public Guid Of(Guid? value)
    {
        To.Guid(value ?? default);
        return IsReading ? From.Guid() : value!.Value;
    }

    public string Of(string? value)
    {
        if (IsReading)
            return From.String();
        To.String(value!);
        return value!;
    }

    public int Of(int? value) => (int)Of((uint?)value);

    public long Of(long? value) => (long)Of((ulong?)value);

    public bool Of(bool? value) => Byte(value == true ? 1 : 0, max: 1) == 1;

    public SiloId Of(SiloId? id) => new(Of(id?.Value));

    public ShardId Of(ShardId? id) => new(Of(id?.Value));

    public SessionId Of(SessionId? id) => new(Of(id?.Value));

    public SegmentId Of(SegmentId? id) => new(Of(id?.Value));

    public Incarnation Of(Incarnation? id) => new(Of(id?.Value));

    public KeyOwner Of(KeyOwner? id) => new(Of(id?.Value));

    public SegmentFlags Of(SegmentFlags? flags) => (SegmentFlags)Of((ushort?)flags);

    public RumError Of(RumError? error) => (RumError)Of((ushort?)error);

    public T Of<T>(T? value, Shape<T> shape) => shape(ref this, value);

    public T Of<T>(T? value, Shape<T> shape)
        where T : struct => shape(ref this, value ?? default);

    /// <summary>A number in one byte.</summary>
    public byte Byte(int? value, int max = byte.MaxValue)
    {
        byte number = Of((byte?)value);
        return Require(number <= max) ? number : (byte)0;
    }

    /// <summary>A member of an enumeration of bytes.</summary>
    public T UpTo<T>(T? value, T last)
        where T : struct, Enum =>
        Unsafe.BitCast<byte, T>(Byte(Unsafe.BitCast<T, byte>(value ?? default), Unsafe.BitCast<T, byte>(last)));

    /// <summary>A number in as few bytes as it needs.</summary>
    public ulong Var(ulong? value)
    {
        To.Var(value ?? 0);
        return IsReading ? From.Var() : value!.Value;
    }

    /// <summary>As <see cref="Var"/>; a negative count is written as 0.</summary>
    public long Count(long? value) => Check((long)Var((ulong)Math.Max(value ?? 0, 0)), static count => count >= 0);

    public string Text(string? value, int lengthMax)
    {
        string text = Of(value);
        Require(text.Length <= lengthMax);
        return text;
    }

    /// <summary>Bytes after a length of 16 bits.</summary>
    public byte[] ShortBytes(byte[]? value)
    {
        To.Bytes(value);
        return IsReading ? From.Bytes().ToArray() : value!;
    }

    /// <summary>Bytes after a length of 32 bits.</summary>
    public byte[] Bytes(byte[]? value)
    {
        int length = Length(value?.Length);
        To.Raw(value);
        return IsReading ? From.Raw(length).ToArray() : value!;
    }

    /// <summary>A flag, then the value if there is one.</summary>
    public T? Optional<T>(T? value, Shape<T> shape)
        where T : class => Of(value is not null) ? shape(ref this, value) : null;

    /// <summary>Items after a count of 32 bits.</summary>
    public IReadOnlyList<T> List<T>(IReadOnlyList<T>? items, Shape<T> shape, int max = int.MaxValue)
    {
        int count = Length(items?.Count);
        return Repeat(Require(count <= max) ? count : 0, IsReading ? null : items, shape);
    }

    /// <summary>Items after a count of 8 bits.</summary>
    public IReadOnlyList<T> ShortList<T>(IReadOnlyList<T>? items, Shape<T> shape, int max = byte.MaxValue) =>
        Repeat(Byte(Math.Min(items?.Count ?? 0, byte.MaxValue), max), IsReading ? null : items, shape);

    /// <summary>Items without a count.</summary>
    public IReadOnlyList<T> Repeat<T>(int count, IReadOnlyList<T>? items, Shape<T> shape)
    {
        if (!IsReading)
        {
            for (int i = 0; i < count; i++)
                shape(ref this, items![i]);
            return items!;
        }
        var read = new T[Math.Min(count, FirstCapacity)];
        for (int i = 0; i < count; i++)
        {
            if (i == read.Length)
                Array.Resize(ref read, (int)Math.Min(count, i * 4L));
            read[i] = shape(ref this, items is null ? default : items[i]);
            if (From.Failed)
                return [];
        }
        return read;
    }

    /// <summary>Further fields for each item of an earlier list. The shape gets the item also when it reads.</summary>
    public IReadOnlyList<T> Extend<T>(IReadOnlyList<T> items, Shape<T> shape) => Repeat(items.Count, items, shape);

    /// <summary>Pairs with distinct keys, after a count of 32 bits.</summary>
    public IReadOnlyDictionary<TKey, T> Map<TKey, T>(IReadOnlyDictionary<TKey, T>? map, Shape<TKey> key, Shape<T> value)
        where TKey : notnull
    {
        Dictionary<TKey, T> pairs = [];
        TKey[]? keys = map is null ? null : [.. map.Keys];
        for (int i = 0, count = Length(map?.Count); i < count && !From.Failed; i++)
        {
            TKey found = key(ref this, keys is null ? default : keys[i]);
            Require(pairs.TryAdd(found, value(ref this, map is null ? default : map[found])));
        }
        return pairs;
    }

    /// <summary>Whether optional fields follow at the end of a message.</summary>
    public readonly bool HasTail(bool isWritten) => IsReading ? From.Remaining > 0 : isWritten;

    /// <summary>Refuses what is being read unless a condition holds. Writing is not checked.</summary>
    public bool Require(bool condition)
    {
        if (condition || !IsReading)
            return true;
        From.Fail();
        return false;
    }

    public T Check<T>(T value, Func<T, bool> isValid)
    {
        if (IsReading && !From.Failed)
            Require(isValid(value));
        return value;
    }

    private int Length(int? count)
    {
        To.U32((uint)(count ?? 0));
        return IsReading ? From.Count(bytesEach: 1) : count!.Value;
    }
}

/// <summary>Uses shapes within formats that are read and written by hand.</summary>
internal static class ShapeExtensions
{
    public static void Put<T>(this ref SpanWriter to, T value, Shape<T> shape)
    {
        var fields = new Fields(to);
        shape(ref fields, value);
        to = fields.To;
    }

    public static T Get<T>(this ref SpanReader from, Shape<T> shape)
    {
        var fields = new Fields(from);
        T value = shape(ref fields, default);
        from = fields.From;
        return value;
    }

    public static void PutList<T>(this ref SpanWriter to, IReadOnlyList<T> items, Shape<T> shape) =>
        to.Put(items, (ref f, it) => f.List(it, shape));

    public static IReadOnlyList<T> GetList<T>(this ref SpanReader from, Shape<T> shape) =>
        from.Get<IReadOnlyList<T>>((ref f, it) => f.List(it, shape));
}
