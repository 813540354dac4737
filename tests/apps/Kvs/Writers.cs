using System.Diagnostics;

namespace Rum.Tests;

/// <summary>
/// Clients that write numbers, each its own keys one after the other, until their server is gone, and know which were
/// acknowledged when. What must be there afterwards follows from that; the first numbers without a gap must be,
/// whatever was promised.
/// </summary>
internal sealed class Writers
{
    private const int KeysEach = 100_000;

    private readonly List<long>[] _acknowledged;
    private readonly Task _writing;
    private readonly string _run;
    private readonly TimeSpan _pause;

    /// <summary>
    /// Starts them. <paramref name="pause"/> stands between two writes of a client, where it counts for how long they
    /// write and not how much.
    /// </summary>
    public Writers(int port, int count, string run, TimeSpan pause = default)
    {
        (_run, _pause) = (run, pause);
        _acknowledged = [.. Enumerable.Range(0, count).Select(static _ => new List<long>())];
        _writing = Task.WhenAll(
            Enumerable
                .Range(0, count)
                .Select(one => Task.Factory.StartNew(() => Write(port, one), TaskCreationOptions.LongRunning))
        );
    }

    /// <summary>How many numbers were acknowledged so far.</summary>
    public int Count =>
        _acknowledged.Sum(static one =>
        {
            lock (one)
                return one.Count;
        });

    /// <summary>The longest time between two acknowledgements, when all have ended.</summary>
    public TimeSpan LongestStall =>
        _acknowledged
            .Where(static one => one.Count > 1)
            .Max(static one =>
                Enumerable.Range(1, one.Count - 1).Max(i => Stopwatch.GetElapsedTime(one[i - 1], one[i]))
            );

    /// <summary>Returns when every client has lost its connection.</summary>
    public Task EndAsync() => _writing;

    /// <summary>
    /// Checks what a server has: all that was acknowledged before a moment, each with its value, and beyond it no
    /// number without those before.
    /// </summary>
    public int Check(int port, long before)
    {
        using var client = new RespConnection(port);
        int found = 0;
        for (int writer = 0; writer < _acknowledged.Length; writer++)
        {
            int promised = _acknowledged[writer].Count(time => time < before);
            int number = 0;
            foreach (string reply in ReadAll(client, writer).TakeWhile(static reply => reply != "$-1\n"))
                Assert.Equal(Value(writer, number++), reply.Split('\n')[1]);
            Assert.True(
                number >= promised,
                $"writer {writer}: {promised} numbers were promised, "
                    + $"{_acknowledged[writer].Count} acknowledged, {number} are there"
            );
            Assert.Equal("$-1\n", client.Ask("GET", Key(writer, number + 1)));
            found += number;
        }
        return found;
    }

    // A batch at a time, all of whose replies are read before the first is given.
    private IEnumerable<string> ReadAll(RespConnection client, int writer)
    {
        const int Batch = 200;
        for (int first = 0; ; first += Batch)
        {
            int[] numbers = [.. Enumerable.Range(first, Batch)];
            client.Write(string.Concat(numbers.Select(number => RespConnection.Form("GET", Key(writer, number)))));
            foreach (string reply in Array.ConvertAll(numbers, _ => client.Read()))
                yield return reply;
        }
    }

    private void Write(int port, int writer)
    {
        using var client = new RespConnection(port);
        for (int number = 0; number < KeysEach; number++)
        {
            try
            {
                if (client.Ask("SET", Key(writer, number), Value(writer, number)) != "+OK\n")
                    return;
            }
            catch (IOException)
            {
                return;
            }
            lock (_acknowledged[writer])
                _acknowledged[writer].Add(Stopwatch.GetTimestamp());
            if (_pause > default(TimeSpan))
                Thread.Sleep(_pause);
        }
    }

    private string Key(int writer, int number) => $"{_run}:{writer}:{number}";

    private string Value(int writer, int number) =>
        $"{_run}-{writer}-{number}-{new string((char)('a' + (number % 26)), 200)}";
}
