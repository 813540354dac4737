using System.Buffers.Text;
using Rum.Core;
using Rum.FastPath.Linux;

namespace Rum.Pager.Jobs;

/// <summary>A private anonymous mapping, in pages.</summary>
internal record struct Mapping(long First, long End)
{
    internal bool HasPages { get; set; }

    /// <summary>With any userfaultfd: the pager's, or one of the program's own.</summary>
    internal bool IsRegistered { get; set; }

    /// <summary>A stack, locked, or marked by librum-preload.so.</summary>
    internal bool StaysLocal { get; set; }

    /// <summary>See <see cref="JoinFlags.MarkedOnly"/>.</summary>
    internal bool IsMarked { get; set; }

    /// <summary>A child does not inherit its contents.</summary>
    internal bool IsWipedOnFork { get; set; }
}

/// <summary>Reads a process's private anonymous mappings from its smaps (proc_pid_smaps(5)).</summary>
internal sealed class MappingList
{
    private readonly byte[] _text = new byte[64 << 10];
    private readonly List<Mapping> _mappings = [];
    private Mapping? _current;
    private long _anonymousBytes;

    /// <summary>In the order of their addresses; valid until the next call. Also counts what stays local.</summary>
    /// <param name="copy">Unless it is empty, it is read in place of the file.</param>
    internal List<Mapping> Read(int smaps, UnpagedMemory unpaged, ReadOnlySpan<byte> copy = default)
    {
        _mappings.Clear();
        unpaged.Clear();
        long offset = 0;
        for (int kept = 0; ReadPart(smaps, copy, _text.AsSpan(kept), offset) is > 0 and var bytes; )
        {
            offset += bytes;
            ReadOnlySpan<byte> rest = _text.AsSpan(0, kept + bytes);
            while (rest.Contains((byte)'\n'))
            {
                ReadOnlySpan<byte> line = ProcFile.TakeWord(ref rest, '\n');
                ReadLine(line);
                Count(line, unpaged);
            }
            rest.CopyTo(_text);
            kept = rest.Length;
        }
        return _mappings;
    }

    private static int ReadPart(int smaps, ReadOnlySpan<byte> copy, Span<byte> to, long offset)
    {
        if (copy.IsEmpty)
            return ProcFile.Read(smaps, to, offset).Length;
        int bytes = Math.Min(to.Length, copy.Length - (int)offset);
        copy.Slice((int)offset, bytes).CopyTo(to);
        return bytes;
    }

    private void ReadLine(ReadOnlySpan<byte> line)
    {
        if (line is [>= (byte)'0' and <= (byte)'9' or >= (byte)'a' and <= (byte)'f', ..])
            _current = ReadHeading(line);
        else if (_current is not { } mapping)
            return;
        else if (line.StartsWith("Rss:"u8) || line.StartsWith("Swap:"u8))
            _current = mapping with { HasPages = mapping.HasPages || ProcFile.NumberAfter(line, ":"u8) > 0 };
        else if (line.StartsWith("VmFlags:"u8))
            _mappings.Add(
                mapping with
                {
                    IsRegistered = Has(line, " um"u8) || Has(line, " uw"u8),
                    StaysLocal = Has(line, " rr"u8) || Has(line, " lo"u8) || Has(line, " gd"u8),
                    IsMarked = Has(line, " sr"u8),
                    IsWipedOnFork = Has(line, " wf"u8) || Has(line, " dc"u8),
                }
            );
    }

    // Most of what librum-preload.so marks is the stacks of threads.
    private void Count(ReadOnlySpan<byte> line, UnpagedMemory unpaged)
    {
        if (line.StartsWith("Anonymous:"u8))
            _anonymousBytes = ProcFile.NumberAfter(line, ":"u8) << 10;
        else if (!line.StartsWith("VmFlags:"u8))
            return;
        else if (Has(line, " lo"u8))
            unpaged[UnpagedKind.Locked] += _anonymousBytes;
        else if (
            Has(line, " gd"u8)
            || _current is not null && _mappings[^1] is { StaysLocal: true, IsRegistered: false }
        )
            unpaged[UnpagedKind.Stack] += _anonymousBytes;
        else if (_current is null)
            unpaged[UnpagedKind.File] += _anonymousBytes;
    }

    // START-END PERMISSIONS OFFSET DEVICE INODE NAME
    private static Mapping? ReadHeading(ReadOnlySpan<byte> line)
    {
        _ = Utf8Parser.TryParse(ProcFile.TakeWord(ref line, '-'), out ulong start, out _, 'x');
        _ = Utf8Parser.TryParse(ProcFile.TakeWord(ref line), out ulong end, out _, 'x');
        bool isPrivate = ProcFile.TakeWord(ref line).EndsWith("p"u8);
        ProcFile.TakeWord(ref line);
        ProcFile.TakeWord(ref line);
        bool hasFile = !ProcFile.TakeWord(ref line).SequenceEqual("0"u8);
        line = line.TrimStart((byte)' ');
        return isPrivate && !hasFile && (line.IsEmpty || line.StartsWith("[heap]"u8) || line.StartsWith("[anon:"u8))
            ? new Mapping((long)(start >> Layout.PageShift), (long)(end >> Layout.PageShift))
            : null;
    }

    private static bool Has(ReadOnlySpan<byte> flags, ReadOnlySpan<byte> flag) => flags.IndexOf(flag) >= 0;
}
