using System.Collections.ObjectModel;
using Rum.Core;
using Rum.Core.Council;

namespace Rum;

/// <summary>
/// How a segment is made. The default is anonymous memory, spread over the silos and charged when it is allocated.
/// </summary>
public readonly record struct RumAllocation
{
    private readonly ReadOnlyCollection<ushort>? _silos;
    private readonly string? _name;

    /// <summary>
    /// The key under which it stays until it is deleted; the zero key: anonymous, freed when it is disposed or the
    /// session ends.
    /// </summary>
    public SegmentKey Key { get; init; }

    /// <summary>
    /// The number of the silo that holds all of it, as <c>rum status</c> shows it; 0: spread over all.
    /// </summary>
    public ushort Silo { get; init; }

    /// <summary>
    /// The numbers of 1 to 5 silos with a copy of all of it each, where there are any instead of <see cref="Silo"/> and
    /// <see cref="Copies"/>; the first is read. The copies stay there: one whose silo ends is made again when that silo
    /// is back, nowhere else.
    /// </summary>
    /// <exception cref="ArgumentException">More than 5, or a silo 0.</exception>
    public IReadOnlyList<ushort> Silos
    {
        get => _silos ?? (IReadOnlyList<ushort>)[];
        init
        {
            ArgumentNullException.ThrowIfNull(value);
            if (value.Count > SiloSet.Max || value.Contains((ushort)0))
                throw new ArgumentException(
                    $"an allocation can name at most {SiloSet.Max} silos, whose numbers start at 1.",
                    nameof(value)
                );
            _silos = Array.AsReadOnly(value.ToArray());
        }
    }

    /// <summary>
    /// Nothing is charged up front, so that it may be far larger than the memory of the silos; in return a flush may
    /// fail with <see cref="OutOfRemoteMemoryException"/>.
    /// </summary>
    public bool Sparse { get; init; }

    /// <summary>
    /// Copies of each page, 1 to 5, each on another silo; 0: what RUM_COPIES says, else as the cluster is configured (1
    /// unless it was told otherwise).
    /// </summary>
    public int Copies { get; init; }

    /// <summary>
    /// Whether the copies lie in different racks (labels of the silos), of which there must be as many; null: as the
    /// cluster is configured (anywhere unless it was told otherwise).
    /// </summary>
    public bool? AcrossRacks { get; init; }

    /// <summary>Null unless <see cref="Key"/> was made from it.</summary>
    internal string? Name
    {
        get => _name is not null && SegmentKey.FromName(_name) == Key ? _name : null;
        init => _name = value;
    }

    internal SegmentKind Kind { get; init; }

    internal SegmentTag? Tag => Key.IsAnonymous ? null : SegmentTag.Of(Name ?? "", Kind);

    /// <summary>
    /// A named segment; the name is hashed to its key. Listings show a name of up to 255 bytes of UTF-8, and the key
    /// in place of a longer one.
    /// </summary>
    public static RumAllocation Named(string name) => new() { Key = SegmentKey.FromName(name), Name = name };

    /// <summary>Compares all properties, and <see cref="Silos"/> by its elements.</summary>
    public bool Equals(RumAllocation other) =>
        (Key, Silo, Sparse, Copies, AcrossRacks)
            == (other.Key, other.Silo, other.Sparse, other.Copies, other.AcrossRacks)
        && Silos.SequenceEqual(other.Silos);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Key, SiloAt(0), Sparse, Copies, AcrossRacks);

    /// <summary>The allocation of a draft, with the name that it is for.</summary>
    internal static RumAllocation OfDraft(string name, RumAllocation allocation)
    {
        SegmentKey key = SegmentKey.FromName(name);
        return allocation.Key.IsAnonymous || allocation.Key == key
            ? allocation with
            {
                Key = key,
                Name = name,
            }
            : throw new ArgumentException(
                "The allocation has another name than the draft; leave its key out.",
                nameof(allocation)
            );
    }

    internal ushort SiloAt(int index) =>
        Silos.Count > 0 ? (index < Silos.Count ? Silos[index] : (ushort)0)
        : index == 0 ? Silo
        : (ushort)0;
}
