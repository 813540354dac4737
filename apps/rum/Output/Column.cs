namespace Rum.Cli.Output;

/// <summary>
/// A column of a <see cref="TextTable"/>. A string with '>' before the name is one with figures, which stand on the
/// right.
/// </summary>
/// <param name="Name">Its head.</param>
/// <param name="Right">Whether its cells stand on the right.</param>
internal sealed record Column(string Name, bool Right = false)
{
    /// <summary>Where there is no room for all, the highest is left out first; 0 stays.</summary>
    public int Spare { get; init; }

    /// <summary>When its texts are cut in their middle.</summary>
    public Cut Cut { get; init; }

    public static implicit operator Column(string name) =>
        name.StartsWith('>') ? new Column(name[1..], Right: true) : new Column(name);
}

/// <summary>When a column that is too wide is cut.</summary>
internal enum Cut
{
    /// <summary>Never.</summary>
    Never = 0,

    /// <summary>Where no other column can be left out any more.</summary>
    Last,

    /// <summary>Before a column is left out.</summary>
    First,
}
