using System.Diagnostics.CodeAnalysis;
using System.Net;

namespace Rum.Core.Configuration;

/// <summary>A silo of machines.csv.</summary>
/// <param name="Endpoint">Address and UDP port.</param>
/// <param name="Mac">MAC address as "aa:bb:cc:dd:ee:ff", empty where the line has none; only DPDK needs it.</param>
/// <param name="Line">The line in the file, from 1.</param>
internal sealed record Machine(IPEndPoint Endpoint, string Mac, int Line);

/// <summary>
/// The addresses that a host's name has now, none where nobody knows it; in an order that doesn't change by itself.
/// </summary>
internal delegate IReadOnlyList<IPAddress> HostLookup(string name);

/// <summary>
/// The silos of a cluster: a line each, <c>ip[:port],mac</c>, as in the original. <c>#</c> starts a comment; blank
/// lines are skipped;
/// the port is 7400 unless given; the MAC may be left out. A host's name stands for all addresses that it has, a silo
/// at each. The file may be a spreadsheet's: with semicolons or tabs, quotes, empty cells, and a header, which can name
/// further columns. Immutable.
/// </summary>
internal sealed class MachinesFile
{
    private readonly string _text;
    private readonly HostLookup? _lookup;

    private MachinesFile(string name, string text, HostLookup? lookup, MachinesReader read)
    {
        (_text, _lookup) = (text, lookup);
        Name = name;
        Machines = read.Machines;
        Unresolved = read.Unresolved;
        HasNames = read.HasNames;
    }

    /// <summary>The file's name, as given.</summary>
    public string Name { get; }

    /// <summary>In the file's order; at least one unless there are <see cref="Unresolved"/> names.</summary>
    public IReadOnlyList<Machine> Machines { get; }

    /// <summary>The host names that had no address when the file was read, as "file:line:column: 'name'".</summary>
    public IReadOnlyList<string> Unresolved { get; }

    /// <summary>Whether hosts are named: another machine may find other addresses for them.</summary>
    public bool HasNames { get; }

    /// <summary>The silo of the first line.</summary>
    public Machine Council => Machines[0];

    /// <summary>
    /// Reads the text of a file that names its silos by address. On failure <paramref name="error"/> is as below.
    /// </summary>
    public static bool TryParse(
        string name,
        string text,
        [NotNullWhen(true)] out MachinesFile? file,
        out string error
    ) => TryParse(name, text, null, out file, out error);

    /// <summary>Reads a file as it was saved.</summary>
    /// <param name="name">The file's name, for messages.</param>
    /// <param name="saved">Its bytes.</param>
    /// <param name="lookup">Finds the addresses of host names.</param>
    /// <param name="file">What it says.</param>
    /// <param name="error">On failure "file:line:column: what is wrong; what was expected" (columns count from
    /// 1).</param>
    public static bool TryParse(
        string name,
        ReadOnlySpan<byte> saved,
        HostLookup lookup,
        [NotNullWhen(true)] out MachinesFile? file,
        out string error
    ) =>
        // All that counts in it is ASCII, so that it doesn't matter which letters the others are.
        TryParse(name, SavedText.Decode(saved, out _), lookup, out file, out error);

    /// <summary>The place of an address in the file, or -1.</summary>
    public int IndexOf(IPEndPoint endpoint)
    {
        for (int i = 0; i < Machines.Count; i++)
        {
            if (Machines[i].Endpoint.Equals(endpoint))
                return i;
        }
        return -1;
    }

    /// <summary>The same text with the addresses that its host names have now. Blocks as the lookup does.</summary>
    internal MachinesFile ResolveAgain() => TryParse(Name, _text, _lookup, out MachinesFile? now, out _) ? now : this;

    private static bool TryParse(
        string name,
        string text,
        HostLookup? lookup,
        [NotNullWhen(true)] out MachinesFile? file,
        out string error
    )
    {
        var reader = new MachinesReader(name, lookup);
        int number = 0;
        foreach (ReadOnlySpan<char> line in text.AsSpan().EnumerateLines())
        {
            number++;
            if (reader.TryLine(line, number))
                continue;
            (file, error) = (null, reader.Error);
            return false;
        }
        bool any = reader.Machines.Count > 0 || reader.Unresolved.Count > 0;
        file = any ? new MachinesFile(name, text, lookup, reader) : null;
        error = any
            ? ""
            : $"{name}:{Math.Max(1, number)}:1: no silo found; "
                + "expected at least one line such as '10.0.0.1:7400,aa:bb:cc:dd:ee:ff'";
        return any;
    }
}
