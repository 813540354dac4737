using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;
using Rum.KeyValue.Protocol;

namespace Rum.Tests;

/// <summary>Damaged RESP and typed lines, at the decoders and at a server that wants a password.</summary>
[Trait("kind", "fuzz")]
public sealed partial class FuzzTests(SharedSilo silo)
{
    private static readonly string[][] Commands =
    [
        ["AUTH", "guess"],
        ["AUTH", "default", "guess"],
        ["HELLO", "3", "AUTH", "default", "guess", "SETNAME", "me"],
        ["HELLO", "2"],
        ["GET", "mine"],
        ["SET", "mine", "a\r\n$1\r\nb", "EX", "100"],
        ["MULTI"],
        ["EXEC"],
        ["RESET"],
        ["FLUSHALL"],
        ["SUBSCRIBE", ""],
        ["EVAL", "return redis.call('GET', \"mine\")", "0"],
        ["CLUSTER", "KEYSLOT", "{a}b"],
    ];

    [Fact]
    public void Frames_are_read_as_the_grammar_says_in_whatever_pieces_they_come()
    {
        var random = new Random(Fuzz.Seed(1));
        var seen = new HashSet<FrameState>();
        for (int i = 0; i < 20_000; i++)
        {
            string bad = Fuzz.Mutate(RespConnection.Form(Pick(random)) + RespConnection.Form("PING"), random);
            if (bad.Length == 0)
                continue;
            (FrameState state, string? words) = Read(bad, () => bad.Length, random);
            seen.Add(state);
            if (words != WordsOf(bad) || (state, words) != Read(bad, () => random.Next(1, 8), random))
                Assert.Fail($"{state}: {Fuzz.Show(bad)}");
        }
        Assert.Equal(Enum.GetValues<FrameState>().Length, seen.Count);
    }

    [Fact]
    public void Typed_lines_are_refused_or_give_words_that_can_be_typed_again()
    {
        var random = new Random(Fuzz.Seed(2));
        int taken = 0;
        const int Lines = 20_000;
        for (int i = 0; i < Lines; i++)
        {
            string bad = Fuzz.Mutate("""SET 'it\'s' "a\x41\n\"b\\" plain "" ab"c d" """, random);
            if (!InlineText.TrySplit(Encoding.Latin1.GetBytes(bad), out List<byte[]> words))
                continue;
            taken++;
            string again = string.Join(
                ' ',
                words.Select(static word => $"\"{string.Concat(word.Select(static letter => $"\\x{letter:x2}"))}\"")
            );
            Assert.True(InlineText.TrySplit(Encoding.Latin1.GetBytes(again), out List<byte[]> same), Fuzz.Show(bad));
            Assert.Equal(words, same);
        }
        Assert.InRange(taken, 1, Lines - 1);
    }

    [Fact]
    public async Task A_stranger_reads_changes_and_ends_nothing()
    {
        const string Password = "what no damage makes",
            Value = "what no stranger sees";
        using KvsProcess server = await silo.ServeAsync($"fuzzed {Guid.NewGuid()}", "--password", Password);
        using var owner = new RespConnection(server.Port);
        Assert.Equal("+OK\n+OK\n", owner.Ask("AUTH", Password) + owner.Ask("SET", "mine", Value));
        string before = server.Errors;
        var random = new Random(Fuzz.Seed(3));
        int refused = 0;
        for (int i = 0; i < 1000; i++)
        {
            string bad = string.Concat(Enumerable.Range(0, random.Next(1, 5)).Select(_ => Damaged(random))),
                said = Tell(server.Port, bad);
            refused += said.Contains("-NOAUTH") ? 1 : 0;
            if (said.Contains(Value) || owner.Ask("GET", "mine") != $"${Value.Length}\n{Value}\n")
                Assert.Fail($"{Fuzz.Show(bad)}\n{said}\n{server.Errors}");
        }
        Assert.NotEqual(0, refused);
        Assert.DoesNotContain("Exception", server.Errors[before.Length..]);
    }

    private static string[] Pick(Random random) => Commands[random.Next(Commands.Length)];

    // In its words, in its frame, or as a typed line.
    private static string Damaged(Random random) =>
        random.Next(4) switch
        {
            0 => RespConnection.Form(Pick(random)),
            1 => RespConnection.Form(Fuzz.Mutate(string.Join(' ', Pick(random)), random).Split(' ')),
            2 => Fuzz.Mutate(RespConnection.Form(Pick(random)), random),
            _ => Fuzz.Mutate(string.Join(' ', Pick(random)), random) + "\r\n",
        };

    // All that the server says until it closes the connection, as it must when nothing more can come.
    private static string Tell(int port, string bytes)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.ReceiveTimeout = (int)Eventually.Patience.TotalMilliseconds;
        socket.Connect(IPAddress.Loopback, port);
        var said = new StringBuilder();
        try
        {
            socket.Send(Encoding.Latin1.GetBytes(bytes));
            socket.Shutdown(SocketShutdown.Send);
            byte[] part = new byte[4096];
            for (int count; (count = socket.Receive(part)) > 0; )
                said.Append(Encoding.Latin1.GetString(part, 0, count));
        }
        catch (SocketException e) when (e.SocketErrorCode != SocketError.TimedOut)
        {
            // Closed before all was read.
        }
        return said.ToString();
    }

    // Behind what has come stands noise, so a reader that looks there comes to another end.
    private static unsafe (FrameState State, string? Words) Read(string text, Func<int> piece, Random random)
    {
        byte[] buffer = random.GetItems("\r\n$01"u8, text.Length + 16);
        var reader = new FrameReader();
        (FrameState state, int length) = (FrameState.Partial, 0);
        for (int available = 0; state == FrameState.Partial && available < text.Length; )
        {
            available = Math.Min(text.Length, available + piece());
            Encoding.Latin1.GetBytes(text.AsSpan(0, available), buffer);
            fixed (byte* start = buffer)
                state = reader.Read(start, available, out length);
        }
        if (state != FrameState.Complete)
            return (state, null);
        byte[][] words = new CommandFrame(buffer.AsSpan(0, length), reader.Count).ToArrays();
        return (state, Join(words.Select(Encoding.Latin1.GetString), length));
    }

    // The same by the grammar; null: no whole command stands in front.
    private static string? WordsOf(string text)
    {
        int at = 0;
        if (Number('*') is not { } count || count > FrameReader.CountMax)
            return null;
        var words = new List<string>();
        while (words.Count < count)
        {
            if (Number('$') is not ({ } bytes and >= 0) || bytes > text.Length - at - 2)
                return null;
            words.Add(text.Substring(at, (int)bytes));
            at += (int)bytes + 2;
            if (text[(at - 2)..at] != "\r\n")
                return null;
        }
        return Join(words, at);

        long? Number(char mark)
        {
            Match line = Header().Match(text[at..]);
            at += line.Length;
            return line.Success && line.Value[0] == mark ? long.Parse(line.Groups[1].ValueSpan) : null;
        }
    }

    private static string Join(IEnumerable<string> words, int length) => $"{length}{RespConnection.Form([.. words])}";

    [GeneratedRegex(@"\A[*$](-?[0-9]{1,12})\r\n")]
    private static partial Regex Header();
}
