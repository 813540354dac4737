using Rum.KeyValue.Commands;
using Rum.KeyValue.Protocol;

namespace Rum.KeyValue.Sessions;

/// <summary>Commands typed as lines of text.</summary>
internal sealed unsafe partial class ClientSession
{
    private const int LineMax = 1 << 16;

    private readonly CommandWriter _line = new();

    // False: the line isn't whole yet.
    private bool RunLine(ReadOnlySpan<byte> bytes, out int length)
    {
        length = bytes.IndexOf((byte)'\n') + 1;
        if (length == 0)
        {
            if (bytes.Length <= LineMax)
                return false;
            Refuse("too big inline request");
            return true;
        }
        ReadOnlySpan<byte> line = bytes[..(length - 1)];
        if (line.EndsWith("\r"u8))
            line = line[..^1];
        if (!InlineText.TrySplit(line, out List<byte[]> words))
        {
            Refuse("unbalanced quotes in request");
            return true;
        }
        if (words.Count == 0)
            return true;
        _line.Clear();
        _line.Begin(words.Count);
        foreach (byte[] word in words)
            _line.Add(word);
        CommandEntry? entry = Server.Table.Find(words[0]);
        if (entry is not null)
            _batch.Count(entry);
        Run(entry, new CommandFrame(_line.Written, words.Count));
        return true;
    }
}
