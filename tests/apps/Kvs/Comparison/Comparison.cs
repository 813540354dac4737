using System.Text;
using Rum.KeyValue.Protocol;

namespace Rum.Tests;

/// <summary>
/// Commands of a table, sent to two servers; the replies must be equal. A line is a command as redis-cli takes it. In
/// front of it: '~' for elements in any order, '~~' for pairs in any
/// order, '?' where only the kind of the reply counts, '!' where docs/using/kvs.md says that they differ: they must, so
/// that it stays true. '#' begins a group, which starts with empty servers and new connections.
/// </summary>
internal sealed class Comparison(int redis, int ours, Action? between = null)
{
    public List<string> Differences { get; } = [];

    public int Commands { get; private set; }

    public void Run(string table)
    {
        RespConnection? theirs = null,
            mine = null;
        string group = "";
        foreach (
            string line in table.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
        )
        {
            if (line.StartsWith("# ", StringComparison.Ordinal))
            {
                group = line;
                theirs?.Dispose();
                mine?.Dispose();
                (theirs, mine) = (new RespConnection(redis), new RespConnection(ours));
                Assert.Equal("+OK\n", theirs.Ask("FLUSHALL"));
                Assert.Equal("+OK\n", mine.Ask("FLUSHALL"));
                continue;
            }
            string mark = line.Split(' ')[0] is "~" or "~~" or "?" or "!" ? line.Split(' ')[0] : "";
            Assert.True(InlineText.TrySplit(Encoding.Latin1.GetBytes(line[mark.Length..]), out List<byte[]> words));
            string[] command = [.. words.Select(Encoding.Latin1.GetString)];
            between?.Invoke();
            (string expected, string got) = (Normal(theirs!.Ask(command), mark), Normal(mine!.Ask(command), mark));
            Commands++;
            if ((expected != got) != (mark == "!"))
                Differences.Add($"{group[2..]}: {line}\n    Redis: {Shown(expected)}\n    ours:  {Shown(got)}");
            if (expected == "(closed)" || got is "(closed)" or "(no reply)")
                (theirs, mine) = (new RespConnection(redis), new RespConnection(ours));
        }
        theirs?.Dispose();
        mine?.Dispose();
    }

    private static string Normal(string reply, string mark)
    {
        if (mark == "?")
            return reply[..1];
        if (mark is "" or "!" || reply[0] is not ('*' or '~' or '%'))
            return reply;
        string[] lines = reply.TrimEnd('\n').Split('\n');
        return lines[0]
            + "\n"
            + string.Join(
                '\n',
                lines[1..]
                    .Chunk(2 * mark.Length)
                    .Select(element => string.Join('\n', element))
                    .Order(StringComparer.Ordinal)
            );
    }

    private static string Shown(string reply) => reply.TrimEnd('\n').Replace("\n", " | ");
}
