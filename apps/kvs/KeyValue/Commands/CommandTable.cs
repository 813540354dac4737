using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.InteropServices;
using System.Text;

namespace Rum.KeyValue.Commands;

/// <summary>
/// Finds commands by their names, in whatever case, without a copy: it is asked for every command of every client.
/// </summary>
internal sealed class CommandTable
{
    private const ulong LowerCase = 0x2020202020202020;

    private readonly (ulong First, ulong Last, CommandEntry? Entry)[] _slots;
    private readonly int _shift;

    public CommandTable(IEnumerable<CommandEntry> entries)
    {
        CommandEntry[] all = [.. entries];
        int size = (int)BitOperations.RoundUpToPowerOf2((uint)all.Length * 4);
        _slots = new (ulong, ulong, CommandEntry?)[size];
        _shift = 64 - BitOperations.Log2((uint)size);
        foreach (CommandEntry entry in all)
        {
            (ulong first, ulong last) = Key(Encoding.ASCII.GetBytes(entry.Name));
            int at = Slot(first, last);
            while (_slots[at].Entry is { } other)
            {
                if (other.Name == entry.Name)
                    throw new ArgumentException($"Two commands are called {entry.Name}.", nameof(entries));
                at = (at + 1) & (size - 1);
            }
            _slots[at] = (first, last, entry);
        }
    }

    /// <summary>All that it knows.</summary>
    public IEnumerable<CommandEntry> Entries => from slot in _slots where slot.Entry is not null select slot.Entry;

    /// <summary>The command of a name, or null.</summary>
    public CommandEntry? Find(ReadOnlySpan<byte> name)
    {
        (ulong first, ulong last) = Key(name);
        for (int at = Slot(first, last); _slots[at].Entry is { } entry; at = (at + 1) & (_slots.Length - 1))
        {
            if (
                _slots[at].First == first
                && _slots[at].Last == last
                && entry.Name.Length == name.Length
                && Ascii.EqualsIgnoreCase(name, entry.Name)
            )
                return entry;
        }
        return null;
    }

    private int Slot(ulong first, ulong last) =>
        (int)(((first ^ BitOperations.RotateLeft(last, 29)) * 0x9E3779B97F4A7C15) >> _shift);

    // Its first and last eight bytes, which may overlap; shorter names are padded.
    private static (ulong First, ulong Last) Key(ReadOnlySpan<byte> name)
    {
        if (name.Length >= 8)
            return (
                BinaryPrimitives.ReadUInt64LittleEndian(name) | LowerCase,
                BinaryPrimitives.ReadUInt64LittleEndian(name[^8..]) | LowerCase
            );
        ulong word = 0;
        name.CopyTo(MemoryMarshal.AsBytes(new Span<ulong>(ref word)));
        return (word | LowerCase, (ulong)name.Length);
    }
}
