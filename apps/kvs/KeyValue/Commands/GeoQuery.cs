using System.Text;
using Rum.KeyValue.Geo;
using Rum.KeyValue.Protocol;
using static Rum.KeyValue.Commands.GeoArguments;

namespace Rum.KeyValue.Commands;

/// <summary>The arguments of GEOSEARCH, GEORADIUS and their relatives, checked in the order of Redis.</summary>
internal sealed class GeoQuery
{
    private readonly byte[][] _words;
    private readonly Grid _grid;
    private readonly Func<byte[], Position?>? _find;
    private readonly bool _isSearch,
        _mayStore;
    private string? _from,
        _by;

    /// <summary>Reads them. <paramref name="find"/> gives a member's position; null: the key is missing.</summary>
    /// <exception cref="CommandException">They are wrong.</exception>
    public GeoQuery(string name, byte[][] words, Grid grid, Func<byte[], Position?>? find)
    {
        (_words, _grid, _find) = (words, grid, find);
        _isSearch = name.StartsWith("geosearch", StringComparison.Ordinal);
        _mayStore = !_isSearch && !name.EndsWith("_ro", StringComparison.Ordinal);
        int at = SourceOf(name) + 1;
        if (name == "geosearchstore")
            Store = words[1];
        else if (name.StartsWith("georadiusbymember", StringComparison.Ordinal))
            at = find is null ? 5 : ReadRadius(ReadMember(at));
        else if (!_isSearch)
            at = ReadRadius(ReadPosition(at));
        while (at < words.Length)
            at = ReadOption(at + 1, Encoding.Latin1.GetString(words[at]).ToUpperInvariant());
        CheckTogether(Encoding.UTF8.GetString(words[0]));
    }

    public Area Area { get; private set; }

    /// <summary>The metres of the unit that distances are given in.</summary>
    public double Unit { get; private set; } = 1;

    /// <summary>1: nearest first; -1: farthest first; 0: any order.</summary>
    public int Order { get; private set; }

    /// <summary>The most results; 0: all.</summary>
    public long Count { get; private set; }

    /// <summary>Whether any <see cref="Count"/> members will do, instead of the nearest.</summary>
    public bool TakesAny { get; private set; }

    public bool WithDistance { get; private set; }

    public bool WithHash { get; private set; }

    public bool WithPosition { get; private set; }

    /// <summary>The key that gets the results, or null.</summary>
    public byte[]? Store { get; private set; }

    /// <summary>Whether they are stored with their distances as scores.</summary>
    public bool StoresDistance { get; private set; }

    /// <summary>Where a command has the key that it searches.</summary>
    public static int SourceOf(string name) => name == "geosearchstore" ? 2 : 1;

    // These take the place of their first word, and return that of the next.
    private int ReadOption(int at, string option)
    {
        int left = _words.Length - at;
        switch (option)
        {
            case "WITHDIST":
                WithDistance = true;
                return at;
            case "WITHHASH":
                WithHash = true;
                return at;
            case "WITHCOORD":
                WithPosition = true;
                return at;
            case "ANY":
                TakesAny = true;
                return at;
            case "ASC" or "DESC":
                Order = option == "ASC" ? 1 : -1;
                return at;
            case "COUNT" when left > 0:
                Count =
                    !Numbers.TryRead(_words[at], out long count) ? throw new CommandException(ErrorTexts.NoInteger)
                    : count > 0 ? count
                    : throw new CommandException("ERR COUNT must be > 0");
                return at + 1;
            case "STORE" or "STOREDIST" when _mayStore && left > 0:
                (Store, StoresDistance) = (_words[at], option == "STOREDIST");
                return at + 1;
            case "STOREDIST" when _isSearch && Store is not null:
                StoresDistance = true;
                return at;
            case "FROMMEMBER" when left > 0 && Choose(ref _from, option):
                return _find is null ? at + 1 : ReadMember(at);
            case "FROMLONLAT" when left > 1 && Choose(ref _from, option):
                return ReadPosition(at);
            case "BYRADIUS" when left > 1 && Choose(ref _by, option):
                return ReadRadius(at);
            case "BYBOX" when left > 2 && Choose(ref _by, option):
                return ReadBox(at);
            default:
                throw new CommandException(ErrorTexts.Syntax);
        }
    }

    // Of two options that exclude each other; one may be repeated.
    private bool Choose(ref string? chosen, string option) => _isSearch && (chosen ??= option) == option;

    private int ReadPosition(int at)
    {
        Area = Area with { Centre = PositionOf(_grid, _words[at], _words[at + 1]) };
        return at + 2;
    }

    private int ReadMember(int at)
    {
        Position centre = _find!(_words[at])
            ?? throw new CommandException("ERR could not decode requested zset member");
        Area = Area with { Centre = centre };
        return at + 1;
    }

    private int ReadRadius(int at)
    {
        double radius = NumberOf(_words[at], "ERR need numeric radius");
        Unit = radius < 0 ? throw new CommandException("ERR radius cannot be negative") : MetresOf(_words[at + 1]);
        Area = new Area(Area.Centre, radius * Unit, radius * Unit, IsBox: false);
        return at + 2;
    }

    private int ReadBox(int at)
    {
        double width = NumberOf(_words[at], "ERR need numeric width"),
            height = NumberOf(_words[at + 1], "ERR need numeric height");
        if (width < 0 || height < 0)
            throw new CommandException("ERR height or width cannot be negative");
        Unit = MetresOf(_words[at + 2]);
        Area = new Area(Area.Centre, width * Unit / 2, height * Unit / 2, IsBox: true);
        return at + 3;
    }

    private void CheckTogether(string command)
    {
        if (Store is not null && (WithDistance || WithHash || WithPosition))
            throw new CommandException(
                $"ERR {(_isSearch ? "GEOSEARCHSTORE" : "STORE option in GEORADIUS")} is not compatible with WITHDIST, "
                    + "WITHHASH and WITHCOORD options"
            );
        if (_isSearch && _from is null)
            throw new CommandException($"ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for {command}");
        if (_isSearch && _by is null)
            throw new CommandException($"ERR exactly one of BYRADIUS and BYBOX can be specified for {command}");
        if (TakesAny && Count == 0)
            throw new CommandException("ERR the ANY argument requires COUNT argument");
        if (Count > 0 && Order == 0 && !TakesAny)
            Order = 1;
    }
}
