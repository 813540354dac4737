using System.Numerics;
using Rum.Core;
using Rum.Core.Snapshots;
using Rum.Core.Wire;

namespace Rum.FastPath.Server;

/// <summary>A buffer for one block of a snapshot file, and the pages in it that a reader wants.</summary>
internal sealed class PageBlock
{
    private readonly ushort[] _pages = new ushort[SnapshotFormat.PagesPerBlock];

    /// <summary>The block as it is in the file: its first page, then the images.</summary>
    public byte[] Bytes { get; } = new byte[SnapshotFormat.Block + (SnapshotFormat.PagesPerBlock * Layout.PageSize)];

    public SnapshotBlock About { get; private set; }

    /// <summary>The numbers of its pages in the extent.</summary>
    public ReadOnlySpan<ushort> Pages => _pages.AsSpan(0, About.Count);

    /// <summary>A bit for each wanted image.</summary>
    public ulong Wanted { get; private set; }

    /// <summary>How many bytes of a block must be read for these images.</summary>
    public static int LengthFor(ulong wanted) =>
        SnapshotFormat.Block + ((64 - BitOperations.LeadingZeroCount(wanted)) * Layout.PageSize);

    /// <summary>The bits of the first so many images.</summary>
    public static ulong FirstImages(int count) => count == 64 ? ulong.MaxValue : (1UL << count) - 1;

    /// <summary>Parses the first page, and wants all images; false if that page is damaged.</summary>
    public bool TryParse()
    {
        bool intact = SnapshotFormat.TryReadBlock(Bytes, out SnapshotBlock about, _pages);
        (About, Wanted) = (about, FirstImages(about.Count));
        return intact;
    }

    /// <summary>Wants only these images; false if the block does not have all of them.</summary>
    public bool TryWant(ulong images)
    {
        bool has = (images & ~Wanted) == 0;
        Wanted &= images;
        return has;
    }

    /// <summary>Checks the wanted images. Version 1 has only one checksum for all images of a block.</summary>
    public bool HasIntactImages()
    {
        if (Wanted == FirstImages(About.Count))
            return Checksum.Crc(0, Bytes.AsSpan(SnapshotFormat.Block, About.Count * Layout.PageSize))
                == About.ImagesCrc;
        for (int i = Next(0); i < About.Count; i = Next(i + 1))
            if (Checksum.Crc(0, Image(i)) != SnapshotFormat.MarkOf(Bytes, i).Crc)
                return false;
        return true;
    }

    /// <summary>The first wanted image from an index on; 64 if there is none.</summary>
    public int Next(int index) => index >= 64 ? 64 : BitOperations.TrailingZeroCount(Wanted >> index << index);

    /// <summary>The number of an image's page in the extent.</summary>
    public ushort PageOf(int index) => _pages[index];

    /// <summary>The version of an image; 0 in version 1.</summary>
    public PageVersion VersionOf(int index) => SnapshotFormat.MarkOf(Bytes, index).Version;

    public ReadOnlySpan<byte> Image(int index) =>
        Bytes.AsSpan(SnapshotFormat.Block + (index * Layout.PageSize), Layout.PageSize);
}
