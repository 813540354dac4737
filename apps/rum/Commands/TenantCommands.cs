using System.CommandLine;
using System.Globalization;
using Rum.Cli.Output;
using Rum.Core;
using Rum.Core.Configuration;
using Rum.Core.Council;
using Rum.Silo.Reporting;
using Command = System.CommandLine.Command;

namespace Rum.Cli.Commands;

/// <summary><c>rum tenant</c>.</summary>
internal static partial class TenantCommands
{
    private const string NoLimit = "none";

    public static Command Build() =>
        new("tenant", "List tenants, set their quotas and revoke their keys")
        {
            BuildList(),
            BuildQuota(),
            BuildRevoke(),
            BuildBind(),
        };

    private static ExampleCommand BuildQuota()
    {
        Argument<string> name = TenantName();
        var memory = new Option<string?>("--memory")
        {
            Description = "The most memory for its segments and files, counting each copy: 10G, or none for no limit",
            HelpName = "size",
        };
        var sessions = new Option<string?>("--sessions")
        {
            Description = "The most programs that run at the same time, or none",
            HelpName = "n",
        };
        var segments = new Option<string?>("--segments")
        {
            Description = "The most segments, named and anonymous, or none",
            HelpName = "n",
        };
        var command = new ExampleCommand(
            "quota",
            "Set a tenant's quota; a limit that is not given stays. rum status shows the usage",
            "rum tenant quota web --memory 10G --sessions 100",
            "rum tenant quota web --memory none"
        )
        {
            name,
            memory,
            sessions,
            segments,
        };
        ClusterOptions options = new ClusterOptions().AddTo(command);
        command.SetAction(
            async (parsed, cancellation) =>
            {
                string tenant = parsed.GetRequiredValue(name);
                if ((parsed.GetValue(memory) ?? parsed.GetValue(sessions) ?? parsed.GetValue(segments)) is null)
                    throw new CommandFailedException(
                        ExitCode.Usage,
                        $"specify the quota of {tenant} with --memory, --sessions or --segments"
                    );
                (long? bytes, long? programs, long? count) = (
                    Size(parsed.GetValue(memory)),
                    Number("--sessions", parsed.GetValue(sessions)),
                    Number("--segments", parsed.GetValue(segments))
                );
                using CommandCouncil council = options.OpenCouncil(parsed, cancellation);
                Quota old = (await FindAsync(council, it => it.Name == tenant))?.Limits ?? Quota.Unlimited;
                var limits = new Quota(bytes ?? old.Bytes, programs ?? old.Sessions, count ?? old.Segments);
                await council.DecideAsync(new SetQuota(tenant, limits));
                string what =
                    limits == Quota.Unlimited ? "has no quota" : $"may have {Words(ReportMapper.Report(limits))}";
                if (parsed.GetValue(options.Json))
                    Report.Json(new DoneReport("quota", what), ReportJson.Default.DoneReport);
                else
                    Console.WriteLine(
                        $"Tenant {tenant} {what} from now on; it keeps its data, but its caches shrink to fit."
                    );
            }
        );
        return command;
    }

    /// <summary>Limits in words.</summary>
    public static string Words(QuotaReport limits)
    {
        var said = new List<string>();
        if (limits.Bytes is { } bytes)
            said.Add(ByteSize.Format(bytes));
        if (limits.Sessions is { } sessions)
            said.Add(Plural.Of(sessions, "session"));
        if (limits.Segments is { } segments)
            said.Add(Plural.Of(segments, "segment"));
        return string.Join(", ", said);
    }

    private static long? Size(string? text) =>
        text is null ? null
        : text == NoLimit ? Quota.None
        : ByteSize.TryParse(text, out long bytes) ? bytes
        : throw new CommandFailedException(
            ExitCode.Usage,
            $"--memory: '{text}' is not valid; expected {ByteSize.Expected}, or {NoLimit}"
        );

    private static long? Number(string option, string? text) =>
        text is null ? null
        : text == NoLimit ? Quota.None
        : long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number
        : throw new CommandFailedException(
            ExitCode.Usage,
            $"{option}: '{text}' is not valid; expected a number, or {NoLimit}"
        );
}
