using System.Buffers.Text;

namespace Rum.KeyValue.Protocol;

/// <summary>
/// One whole command as it stands in the receive buffer: *N, then N times $length and that many bytes.
/// <see cref="FrameReader"/> has checked its form.
/// </summary>
internal readonly ref struct CommandFrame(ReadOnlySpan<byte> bytes, int count)
{
    /// <summary>All of it, as it goes on to the engine.</summary>
    public ReadOnlySpan<byte> Bytes { get; } = bytes;

    /// <summary>How many strings it has, its name among them.</summary>
    public int Count { get; } = count;

    /// <summary>A string of it; the name is 0.</summary>
    public ReadOnlySpan<byte> this[int index]
    {
        get
        {
            Enumerator each = GetEnumerator();
            for (int i = 0; i <= index; i++)
            {
                if (!each.MoveNext())
                    throw new ArgumentOutOfRangeException(nameof(index));
            }
            return each.Current;
        }
    }

    /// <summary>Its strings in order.</summary>
    public Enumerator GetEnumerator() => new(Bytes[(Bytes.IndexOf((byte)'\n') + 1)..]);

    /// <summary>Copies of its strings.</summary>
    public byte[][] ToArrays()
    {
        var all = new byte[Count][];
        int i = 0;
        foreach (ReadOnlySpan<byte> one in this)
            all[i++] = one.ToArray();
        return all;
    }

    /// <summary>Walks over the strings.</summary>
    public ref struct Enumerator(ReadOnlySpan<byte> rest)
    {
        private ReadOnlySpan<byte> _rest = rest;

        public ReadOnlySpan<byte> Current { get; private set; }

        public bool MoveNext()
        {
            if (_rest.IsEmpty)
                return false;
            Utf8Parser.TryParse(_rest[1..], out int length, out int digits);
            int from = 1 + digits + 2;
            Current = _rest.Slice(from, length);
            _rest = _rest[(from + length + 2)..];
            return true;
        }
    }
}
