using System.Buffers.Text;

namespace Rum.FastPath.Linux;

/// <summary>Reads the small files of /proc and /sys again and again, without allocating.</summary>
internal static unsafe class ProcFile
{
    internal static int Open(string path) => Files.open(path, Descriptors.O_CLOEXEC);

    /// <summary>As much of it as fits, from an offset on; empty if it cannot be read.</summary>
    internal static Span<byte> Read(int file, Span<byte> buffer, long offset = 0)
    {
        fixed (byte* bytes = buffer)
            return buffer[..(int)Math.Max(Descriptors.pread(file, bytes, (nuint)buffer.Length, offset), 0)];
    }

    /// <summary>The number after a label, or <paramref name="missing"/>.</summary>
    internal static long NumberAfter(ReadOnlySpan<byte> text, ReadOnlySpan<byte> label, long missing = 0) =>
        text.IndexOf(label) is >= 0 and var at
        && Utf8Parser.TryParse(text[(at + label.Length)..].TrimStart((byte)' '), out long number, out _)
            ? number
            : missing;

    /// <summary>Takes the next word off a line.</summary>
    internal static ReadOnlySpan<byte> TakeWord(ref ReadOnlySpan<byte> line, char separator = ' ')
    {
        int end = line.IndexOf((byte)separator);
        ReadOnlySpan<byte> word = end < 0 ? line : line[..end];
        line = end < 0 ? default : line[(end + 1)..];
        return word;
    }

    /// <summary>Resident anonymous pages, by a process's statm.</summary>
    internal static long AnonymousPages(int statm)
    {
        ReadOnlySpan<byte> line = Read(statm, stackalloc byte[128]);
        TakeWord(ref line);
        long resident = NumberAfter(TakeWord(ref line), ""u8);
        return resident - NumberAfter(TakeWord(ref line), ""u8);
    }
}
