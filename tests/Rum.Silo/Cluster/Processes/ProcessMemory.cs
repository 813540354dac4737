using System.Globalization;
using Microsoft.Win32.SafeHandles;

namespace Rum.Cluster.Tests.Processes;

/// <summary>
/// The memory of a process that its core dump would have, and that which the kernel leaves out of it; what silos map
/// for pages of programs aside.
/// </summary>
internal sealed class ProcessMemory
{
    private const int PartBytes = 4 << 20;

    private readonly int _process;
    private readonly List<(long Start, long End, bool Dumped)> _mappings = [];

    /// <summary>As it is mapped now. Skips the test where nobody may look at another's memory.</summary>
    public ProcessMemory(int process)
    {
        _process = process;
        (long Start, long End) at = default;
        foreach (string line in File.ReadLines($"/proc/{process}/smaps"))
        {
            string first = line[..line.IndexOf(' ')];
            if (
                first.IndexOf('-') is var dash and > 0
                && long.TryParse(first.AsSpan(0, dash), NumberStyles.HexNumber, null, out long start)
            )
                at = line.Contains(" rw-p ", StringComparison.Ordinal)
                    ? (start, long.Parse(first.AsSpan(dash + 1), NumberStyles.HexNumber, CultureInfo.InvariantCulture))
                    : default;
            else if (first == "VmFlags:" && at.End > 0)
                _mappings.Add((at.Start, at.End, !line.Contains(" dd", StringComparison.Ordinal)));
        }
        Assert.NotEmpty(_mappings);
    }

    /// <summary>How many of these texts or secrets are there.</summary>
    public int Count(bool dumped, params byte[][] wanted)
    {
        var found = new HashSet<int>();
        byte[] part = new byte[PartBytes];
        using SafeFileHandle memory = Open();
        foreach ((long start, long end, _) in _mappings.Where(mapping => mapping.Dumped == dumped))
        {
            // What lies across the border of two parts is found in the second.
            int overlap = wanted.Max(static one => one.Length);
            for (long from = start; from < end; from += PartBytes - overlap)
            {
                int length = Read(memory, part.AsSpan(0, (int)Math.Min(PartBytes, end - from)), from);
                for (int i = 0; i < wanted.Length; i++)
                    if (part.AsSpan(0, length).IndexOf(wanted[i]) >= 0)
                        found.Add(i);
            }
        }
        return found.Count;
    }

    private SafeFileHandle Open()
    {
        try
        {
            return File.OpenHandle($"/proc/{_process}/mem");
        }
        catch (UnauthorizedAccessException)
        {
            Assert.Skip("this user may not read the memory of his own processes");
            throw;
        }
    }

    // A mapping may have gone since.
    private static int Read(SafeFileHandle memory, Span<byte> to, long from)
    {
        try
        {
            return RandomAccess.Read(memory, to, from);
        }
        catch (IOException)
        {
            return 0;
        }
    }
}
