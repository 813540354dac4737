using System.CommandLine;
using Rum.Cli.Output;
using Rum.Core;
using Rum.Core.Configuration;
using Rum.Core.Council;
using Rum.Silo.Reporting;
using Rum.Silo.StateMachine;
using Rum.Silo.Usage;
using Command = System.CommandLine.Command;

namespace Rum.Cli.Commands;

/// <summary><c>rum session</c>.</summary>
internal static class SessionCommands
{
    public static Command Build() =>
        new("session", "List or disconnect the programs that use the cluster") { BuildList(), BuildClose() };

    private static ExampleCommand BuildClose()
    {
        var id = new Argument<ulong?>("id")
        {
            Description = "The session's id, from rum session list",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var damaged = new Option<bool>("--damaged")
        {
            Description = "Close the sessions whose anonymous memory has lost pages, and no others",
        };
        var command = new ExampleCommand(
            "close",
            "Close a session and free its anonymous memory; a program that still uses it fails",
            "rum session close 42",
            Advice.CloseDamaged
        )
        {
            id,
            damaged,
        };
        ClusterOptions options = new ClusterOptions().AddTo(command);
        command.SetAction(
            async (parsed, cancellation) =>
            {
                if (parsed.GetValue(id) is null != parsed.GetValue(damaged))
                    throw new CommandFailedException(ExitCode.Usage, "give either a session's id or --damaged");
                using CommandCouncil council = options.OpenCouncil(parsed, cancellation);
                List<string> done = [];
                if (parsed.GetValue(id) is { } number)
                {
                    done.Add(
                        await TryCloseAsync(council, new SessionId(number))
                            ?? throw new CommandFailedException(
                                ExitCode.Failed,
                                $"there is no session {number}; see {Advice.ListSessions}"
                            )
                    );
                }
                else
                {
                    foreach (SessionId session in await new DamagedData(council).FindSessionsAsync())
                        done.Add(await TryCloseAsync(council, session) ?? $"{session} had already ended");
                }
                SiloMemberCommands.PrintOutcome(
                    "close",
                    done.Count > 0
                        ? string.Join('\n', done)
                        : "no program's memory has lost pages; nothing was changed",
                    parsed.GetValue(options.Json)
                );
            }
        );
        return command;
    }

    /// <summary>Returns what was done; null if there is no such session.</summary>
    internal static async Task<string?> TryCloseAsync(CommandCouncil council, SessionId session)
    {
        SessionsAnswer next = await council.AskAsync<SessionsAnswer>(
            new ListSessions(new SessionId(Math.Max(session.Value, 1) - 1), 1)
        );
        if (next.Sessions is not [var found] || found.Id != session)
            return null;
        int level = (await council.AskAsync<StatusAnswer>(new Describe())).Status.Details.Level;
        await council.DecideAsync(new CloseSession(session) { IsForced = level >= FeatureLevel.V05 });
        return $"{UserText.Printable(found.ClientName)}: session {session.Value} is closed, which frees "
            + ByteSize.Format(ReportMapper.Report(found).AnonymousBytes);
    }

    private static ExampleCommand BuildList()
    {
        var command = new ExampleCommand(
            "list",
            "List your tenant's sessions; an operator sees all",
            "rum session list",
            "rum session list --json"
        );
        ClusterOptions options = new ClusterOptions().AddTo(command);
        Lines lines = new Lines().AddTo(command);
        command.SetAction(
            async (parsed, cancellation) =>
            {
                using CommandCouncil council = options.OpenCouncil(parsed, cancellation);
                bool json = parsed.GetValue(options.Json);
                List<SessionReport> all = await council.ListAsync<SessionsAnswer, SessionReport>(
                    lines.Max(parsed, json),
                    after => new ListSessions(new SessionId(after), CouncilMachine.ListMax),
                    answer => (answer.Sessions.Select(ReportMapper.Report), answer.More),
                    session => session.Id
                );
                Dictionary<ulong, SilentSession> silent = await council.SilentAsync();
                all =
                [
                    .. all.Select(session =>
                        session with
                        {
                            SilentSeconds = silent.TryGetValue(session.Id, out SilentSession its)
                                ? its.SilentMs / 1000.0
                                : 0,
                        }
                    ),
                ];
                await AddIdentitiesAsync(council, all);
                if (json)
                    Report.Json(all, ReportJson.Default.IReadOnlyListSessionReport);
                else
                    await lines.PrintAsync(parsed, Table(all), all.Count, "No session is open.", "sessions", async () =>
                        (await council.AskAsync<StatusAnswer>(new Describe())).Status.Sessions
                    );
            }
        );
        return command;
    }

    private static async Task AddIdentitiesAsync(CommandCouncil council, List<SessionReport> sessions)
    {
        Dictionary<ulong, ProgramUsage> programs = [];
        ulong fetchedUpTo = 0;
        // Sessions are listed by age, and programs by number, which begins with the tenant's.
        foreach (int i in Enumerable.Range(0, sessions.Count).OrderBy(index => sessions[index].Id))
        {
            if (sessions[i].Id > fetchedUpTo)
            {
                var next = new GetUsage(GetUsage.RowsMax, WithNames: true) { After = new(sessions[i].Id - 1) };
                programs = (await council.UsageAsync(next)).Programs.ToDictionary(static it => it.Session);
                fetchedUpTo = programs.Keys.DefaultIfEmpty(ulong.MaxValue).Max();
            }
            if (programs.GetValueOrDefault(sessions[i].Id) is { Host.Length: > 0 } program)
                sessions[i] = sessions[i] with { Host = program.Host, User = program.User, Label = program.Label };
        }
    }

    internal static TextTable Table(IReadOnlyList<SessionReport> sessions) =>
        new(
            [
                new Column("client") { Cut = Cut.Last },
                ">id",
                new Column("tenant") { Spare = 2, Cut = Cut.Last },
                new Column("lease", Right: true) { Spare = 4 },
                ">unresponsive",
                ">anonymous",
                new Column("segments", Right: true) { Spare = 3 },
                new Column("user@host") { Spare = 1, Cut = Cut.First },
                new Column("label") { Spare = 1, Cut = Cut.First },
            ],
            sessions.Select(static s =>
                (IReadOnlyList<string>)
                    [
                        s.Client,
                        $"{s.Id}",
                        s.Tenant,
                        TimeSpanText.Format(TimeSpan.FromMilliseconds(s.LeaseMs)),
                        s.SilentSeconds > 0 ? $"{s.SilentSeconds:0}s" : "",
                        ByteSize.Format(s.AnonymousBytes),
                        $"{s.Segments}",
                        s.Host is null ? "" : $"{s.User}@{s.Host}",
                        s.Label ?? "",
                    ]
            )
        );
}
