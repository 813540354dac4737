using System.Buffers.Binary;
using Rum.Core;

namespace Rum.Grains.Maps.Store;

/// <summary>
/// A bucket's page: <c>used:2 depth:1 unused:1 entries</c>. Zeros are an empty bucket. An entry is addressed by its
/// offset, from <see cref="First"/> to below <see cref="End"/>.
/// </summary>
internal readonly struct BucketPage(byte[] image)
{
    public const int First = 4;
    public const int Capacity = Layout.PageSize - First;

    public int End
    {
        get => First + BinaryPrimitives.ReadUInt16LittleEndian(image);
        private set => BinaryPrimitives.WriteUInt16LittleEndian(image, (ushort)(value - First));
    }

    public int Free => Layout.PageSize - End;

    /// <summary>The bucket's depth when this was written. If it was split since, some entries are outdated.</summary>
    public int Depth
    {
        get => image[2];
        set => image[2] = (byte)value;
    }

    public bool IsValid
    {
        get
        {
            int at = First;
            while (Free >= 0 && at < End && this[at].IsValid)
                at = Next(at);
            return at == End;
        }
    }

    public Entry this[int at] => new(image.AsSpan(at..End));

    public int Next(int at) => at + this[at].Bytes;

    /// <summary>The offset of a key's entry, or 0.</summary>
    public int Find(ReadOnlySpan<byte> key)
    {
        for (int at = First; at < End; at = Next(at))
        {
            if (this[at].Key.SequenceEqual(key))
                return at;
        }
        return 0;
    }

    /// <summary>Reserves an entry that the caller must write.</summary>
    public Entry Append(int bytes)
    {
        End += bytes;
        return this[End - bytes];
    }

    public void Remove(int at)
    {
        int next = Next(at);
        image.AsSpan(next..End).CopyTo(image.AsSpan(at));
        End -= next - at;
        image.AsSpan(End, next - at).Clear();
    }

    public void MoveTo(byte[] other, int at)
    {
        var target = new BucketPage(other);
        int bytes = this[at].Bytes;
        image.AsSpan(at, bytes).CopyTo(other.AsSpan(target.End));
        target.End += bytes;
        Remove(at);
    }
}
