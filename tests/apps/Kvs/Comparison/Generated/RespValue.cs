namespace Rum.Tests;

/// <summary>A reply as a tree.</summary>
/// <param name="Kind">RESP's letter.</param>
/// <param name="Text">A string's bytes, or the rest of the first line.</param>
/// <param name="Items">The elements of an aggregate; a map has names and values by turns.</param>
internal sealed record RespValue(char Kind, string Text, RespValue[] Items)
{
    public bool IsError => Kind == '-';

    /// <summary>A map's value, or null.</summary>
    public RespValue? this[string name] => Items.Chunk(2).FirstOrDefault(pair => pair[0].Text == name)?[1];

    /// <summary>Parses what <see cref="RespConnection.Read()"/> returned.</summary>
    /// <exception cref="IOException">There was no reply.</exception>
    public static RespValue Parse(string text)
    {
        int at = 0;
        return text is "(closed)" or "(no reply)" ? throw new IOException(text) : Parse(text, ref at);
    }

    public override string ToString() =>
        Items.Length == 0 ? $"{Kind}{Text}" : $"{Kind}[{string.Join<RespValue>(", ", Items)}]";

    private static RespValue Parse(string text, ref int at)
    {
        char kind = text[at];
        string line = text[(at + 1)..text.IndexOf('\n', at)];
        at += line.Length + 2;
        int count = kind is '$' or '=' or '*' or '~' or '>' or '%' ? int.Parse(line) : -1;
        if (count < 0)
            return new(kind, line == "-1" && kind != ':' && kind != ',' ? "(null)" : line, []);
        if (kind is '$' or '=')
        {
            at += count + 1;
            return new(kind, text.Substring(at - count - 1, count), []);
        }
        var items = new RespValue[kind == '%' ? 2 * count : count];
        for (int i = 0; i < items.Length; i++)
            items[i] = Parse(text, ref at);
        return new(kind, "", items);
    }
}
