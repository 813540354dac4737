using System.Net;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Keys;
using Rum.FastPath.Linux;
using Rum.Silo.Council;
using Rum.Silo.Usage;

namespace Rum.Cli;

/// <summary>Asks the council for a command, and turns what goes wrong into a message and an exit code.</summary>
internal sealed class CommandCouncil : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    private readonly CancellationToken _cancellation;
    private readonly SiloAddresses _addresses;
    private readonly string? _machines;
    private RemoteCouncil _council;
    private bool _wasAnswered,
        _changedPort;

    /// <summary>
    /// Asks at these addresses. <paramref name="machines"/>: the file that names them, if any; a message says how to
    /// start a silo with it.
    /// </summary>
    public CommandCouncil(SiloAddresses addresses, string? machines, CancellationToken cancellation)
    {
        _council = new RemoteCouncil(addresses, Patience);
        _addresses = addresses;
        _machines = machines;
        _cancellation = cancellation;
    }

    public async Task<T> AskAsync<T>(CouncilRequest request)
        where T : CouncilAnswer => Checked<T>(await AskAnyAsync(request));

    /// <summary>The same; null where there is no such thing.</summary>
    public async Task<T?> FindAsync<T>(CouncilRequest request)
        where T : CouncilAnswer
    {
        CouncilAnswer answer = await AskAnyAsync(request);
        return answer.Error == RumError.NotFound ? null : Checked<T>(answer);
    }

    /// <summary>Asks about work that has begun, which an election or a busy leader does not end.</summary>
    public async Task<T> AskProgressAsync<T>(CouncilRequest request)
        where T : CouncilAnswer
    {
        (CouncilAnswer? answer, string why) = await CouncilOutage.AskAsync(
            TryAskAsync,
            Console.Error.WriteLine,
            _cancellation
        );
        return answer is not null
            ? Checked<T>(answer)
            : throw new CommandFailedException(
                ExitCode.NoSilo,
                $"{why}\nThe silos may still complete the request. Check with: rum status"
            );

        async Task<(CouncilAnswer?, string)> TryAskAsync()
        {
            try
            {
                return (await AskAnyAsync(request), "");
            }
            catch (CommandFailedException e) when (e.ExitCode == ExitCode.NoSilo)
            {
                return (null, e.Message.Split('\n')[0]);
            }
        }
    }

    private static T Checked<T>(CouncilAnswer answer)
        where T : CouncilAnswer =>
        answer.Error == RumError.None
            ? (T)answer
            : throw new CommandFailedException(ExitCode.Failed, $"{answer.Message} ({answer.Error})");

    /// <summary>Returns a refusal too.</summary>
    public async Task<CouncilAnswer> AskAnyAsync(CouncilRequest request)
    {
        try
        {
            CouncilAnswer answer = await _council.AskAsync(request, _cancellation);
            _wasAnswered = true;
            return answer;
        }
        catch (CouncilUnreachableException e)
            when (e.WantsKey && ProcessKeys.Policy is null && NearbyKeys.Find(_addresses.Current) is { } key)
        {
            // A silo of this machine that was still starting had not left its key yet.
            UseKey(key);
            return await AskAnyAsync(request);
        }
        catch (CouncilUnreachableException e) when (e.HasHandshake && !_wasAnswered && !_changedPort)
        {
            // A silo reserves an address for some seconds after a program with another key has used it.
            _changedPort = true;
            Reopen();
            return await AskAnyAsync(request);
        }
        catch (CouncilUnreachableException e)
        {
            throw new CommandFailedException(
                ExitCode.NoSilo,
                e.SilosAnswer
                    ? e.Message
                    : $"{e.Message}\nStart one with: {HowToStart(_council.Address.Address, _machines)}"
            );
        }
    }

    private void UseKey(string file)
    {
        try
        {
            ProcessKeys.Use(file);
        }
        catch (KeyFileException e)
        {
            throw new CommandFailedException(ExitCode.Failed, e.Message);
        }
        Reopen();
    }

    // The old socket is still open, so the new one gets another port.
    private void Reopen()
    {
        using RemoteCouncil old = _council;
        _council = new RemoteCouncil(_addresses, Patience);
    }

    /// <summary>
    /// A list, or its first <paramref name="max"/> items, page by page. <paramref name="ask"/> makes the request for
    /// what is behind an id; the items come in the order of theirs.
    /// </summary>
    public async Task<List<TItem>> ListAsync<TAnswer, TItem>(
        int max,
        Func<ulong, CouncilRequest> ask,
        Func<TAnswer, (IEnumerable<TItem> Items, bool More)> items,
        Func<TItem, ulong> id
    )
        where TAnswer : CouncilAnswer
    {
        var all = new List<TItem>();
        for (bool more = true; more && all.Count < max; )
        {
            int before = all.Count;
            (IEnumerable<TItem> next, more) = items(await AskAsync<TAnswer>(ask(before == 0 ? 0 : id(all[^1]))));
            all.AddRange(next);
            more &= all.Count > before;
        }
        if (all.Count > max)
            all.RemoveRange(max, all.Count - max);
        return all;
    }

    /// <summary>
    /// Has a command decided. What it has to wait for is said, and then waited for. Without a request id, the council
    /// decides it again whenever it is resent. <paramref name="accepted"/> names the errors that such a repeat gets.
    /// </summary>
    public async Task<Result> DecideAsync(
        Core.Council.Command command,
        RequestId id = default,
        params RumError[] accepted
    )
    {
        for (string said = ""; ; await Task.Delay(Pause, _cancellation))
        {
            // Once the council is known to exist, an election is waited out. The command itself may cause one.
            var request = new CommandRequest(id, command);
            Result result = (
                await (_wasAnswered ? AskProgressAsync<CommandAnswer>(request) : AskAsync<CommandAnswer>(request))
            ).Result;
            if (result.Error == RumError.None || accepted.Contains(result.Error))
                return result;
            // A session's request has one answer, however often it is asked for.
            if (result.Error != RumError.Pending || id != default)
                throw new CommandFailedException(ExitCode.Failed, $"{result.Message} ({result.Error})");
            if (result.Message != said)
                Console.Error.WriteLine(said = result.Message);
        }
    }

    /// <summary>
    /// Sessions whose lease is over and that are kept, by id; none where the silos don't know of such yet.
    /// </summary>
    public async Task<Dictionary<ulong, SilentSession>> SilentAsync() =>
        await _council.AskAsync(new ListSilent(), _cancellation) is SilentAnswer answer
            ? answer.Sessions.ToDictionary(static silent => silent.Session.Value)
            : [];

    /// <summary>Who holds the memory.</summary>
    public async Task<UsageReport> UsageAsync(GetUsage request) =>
        UsageReport.Of(await AskAsync<UsageAnswer>(request))!;

    public void Dispose() => _council.Dispose();

    internal static string HowToStart(IPAddress asked, string? machines) =>
        !string.IsNullOrEmpty(machines)
            ? $"rum silo run --machines {machines} --memory 4G --data /var/lib/rum   (on each of its machines)"
        : IPAddress.IsLoopback(asked)
            ? "rum silo run --dev   (or select a cluster with --machines FILE or RUM_MACHINES)"
        : "rum silo run --machines machines.csv --memory 4G --data /var/lib/rum";
}
