using System.Net;

namespace Rum.Core.Configuration;

/// <summary>Takes the lines of a machines file one after the other. Not thread-safe.</summary>
internal sealed class MachinesReader(string file, HostLookup? lookup)
{
    private readonly List<Machine> _machines = [];
    private readonly List<string> _unresolved = [];
    private readonly HashSet<int> _linesWithNames = [];
    private MachineColumns? _columns;

    public IReadOnlyList<Machine> Machines => _machines;

    public IReadOnlyList<string> Unresolved => _unresolved;

    public bool HasNames => _linesWithNames.Count > 0;

    /// <summary>"file:line:column: what is wrong; what was expected".</summary>
    public string Error { get; private set; } = "";

    /// <summary>Takes a line; false: it is wrong, <see cref="Error"/> says how.</summary>
    public bool TryLine(ReadOnlySpan<char> raw, int number)
    {
        int comment = raw.IndexOf('#');
        string line = (comment >= 0 ? raw[..comment] : raw).ToString();
        // With this first line Excel is told the separator.
        if (_columns is null && line.StartsWith("sep=", StringComparison.OrdinalIgnoreCase))
            return true;
        char separator = _columns?.Separator ?? TableRow.SeparatorOf(line);
        List<TableField> fields = TableRow.Split(line, separator);
        if (fields.All(static field => field.Text.Length == 0))
            return true;
        if (_columns is null)
        {
            _columns = MachineColumns.FromHeader(fields, separator);
            if (_columns is not null)
                return true;
            _columns = MachineColumns.Usual;
        }
        if (separator == ' ' && fields.Count > 1 && !MacText.TryParse(fields[1].Text, out _, out _, out _))
            return Fail(
                number,
                fields[0].At,
                $"'{line.Trim()}' is not a silo; expected ip[:port],mac, or '#' before a comment"
            );
        return TrySilo(_columns, fields, line, number);
    }

    private bool TrySilo(MachineColumns columns, List<TableField> fields, string line, int number)
    {
        int defaultPort = Endpoint.DefaultPort;
        if (FieldAt(columns.Port) is { Text.Length: > 0 } said && !Endpoint.TryPort(said.Text, out defaultPort))
            return Fail(number, said.At, $"'{said.Text}' is not a port; expected a number from 1 to 65535");
        TableField host = FieldAt(columns.Address);
        if (
            !Endpoint.TryParse(
                host.Text,
                defaultPort,
                lookup is not null,
                out IPAddress? address,
                out string name,
                out int port,
                out string error,
                out int at
            )
        )
            return Fail(number, host.At + at, error);
        TableField card = FieldAt(columns.Mac);
        string mac = "";
        if (card.Text.Length > 0 && !MacText.TryParse(card.Text, out mac, out error, out at))
            return Fail(number, card.At + at, error);
        int more =
            columns.IsNamed || fields.Count < 3 ? -1 : fields.FindIndex(2, static field => field.Text.Length > 0);
        if (more > 0)
            return Fail(
                number,
                fields[more].Begin - 1,
                $"unexpected '{line[fields[more].Begin - 1]}'; expected ip[:port],mac and nothing after it, "
                    + $"or a first line that names the columns: ip,mac,..."
            );
        return address is not null
            ? TryAdd(new Machine(new IPEndPoint(address, port), mac, number), host.At)
            : TryAdd(name, port, mac, number, host.At);

        TableField FieldAt(int column) =>
            column >= 0 && column < fields.Count ? fields[column] : new TableField("", line.Length, line.Length);
    }

    private bool TryAdd(Machine machine, int at)
    {
        // A name may come to have an address that a later line lists.
        if (Find(machine.Endpoint) is { } named && _linesWithNames.Contains(named.Line))
            return true;
        if (Find(machine.Endpoint) is { } other)
            return Fail(
                machine.Line,
                at,
                $"{machine.Endpoint} is already listed in line {other.Line}; expected each silo once"
            );
        _machines.Add(machine);
        return true;
    }

    // What another line names already isn't wrong here: names may share addresses, as those of a service and of its
    // hosts do.
    private bool TryAdd(string name, int port, string mac, int number, int at)
    {
        _linesWithNames.Add(number);
        IReadOnlyList<IPAddress> addresses = lookup!(name);
        if (addresses.Count == 0)
            _unresolved.Add($"{file}:{number}:{at + 1}: '{name}'");
        foreach (IPAddress address in addresses)
        {
            var machine = new Machine(new IPEndPoint(address, port), addresses.Count == 1 ? mac : "", number);
            if (Find(machine.Endpoint) is null)
                _machines.Add(machine);
        }
        return true;
    }

    private Machine? Find(IPEndPoint endpoint) => _machines.Find(other => other.Endpoint.Equals(endpoint));

    private bool Fail(int line, int at, string what)
    {
        Error = $"{file}:{line}:{at + 1}: {what}";
        return false;
    }
}
