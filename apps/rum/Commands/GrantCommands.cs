using System.CommandLine;
using System.Text.Json.Serialization;
using Rum.Cli.Output;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Keys;

namespace Rum.Cli.Commands;

/// <summary><c>rum grant</c>, <c>rum revoke</c> and <c>rum grants</c>.</summary>
internal static class GrantCommands
{
    public static ExampleCommand BuildGrant() =>
        Bind(
            new(
                "grant",
                "Let another tenant read a segment or directory, and all later versions of its name",
                "rum grant features --to web"
            ),
            new("--to") { Description = "The tenant that may read it" },
            on: true
        );

    public static ExampleCommand BuildRevoke() =>
        Bind(
            new(
                "revoke",
                "Take a grant back. The reader's programs lose what they have open",
                "rum revoke features --from web"
            ),
            new("--from") { Description = "The tenant that may no longer read it" },
            on: false
        );

    public static ExampleCommand BuildList()
    {
        var command = new ExampleCommand(
            "grants",
            "List the grants that your tenant has made or received; an operator sees all",
            "rum grants"
        );
        ClusterOptions options = new ClusterOptions().AddTo(command);
        command.SetAction(
            async (parsed, cancellation) =>
            {
                using CommandCouncil council = options.OpenCouncil(parsed, cancellation);
                List<GrantRow> rows = [];
                for (GrantsAnswer? page = null; page?.More != false; )
                {
                    page = await council.AskAsync<GrantsAnswer>(new ListGrants(rows.Count));
                    rows.AddRange(
                        page.Grants.Select(static it => new GrantRow(it.Owner, it.Name, it.Reader, it.Address))
                    );
                }
                if (parsed.GetValue(options.Json))
                    Report.Json(rows, GrantJson.Default.ListGrantRow);
                else if (rows.Count == 0)
                    Console.WriteLine("There are no grants. Make one with: rum grant NAME --to TENANT");
                else
                    Report.Table(["owner", "name", "reader", "opens it as"], rows.Select(CellsOf));
            }
        );
        return command;
    }

    private static string[] CellsOf(GrantRow it) =>
        [it.Owner.Length > 0 ? it.Owner : "(operators)", it.Name, it.Reader, it.Address];

    private static ExampleCommand Bind(ExampleCommand command, Option<string> reader, bool on)
    {
        var name = new Argument<string>("name") { Description = "The name of a segment or of a directory of files" };
        var owner = new Option<string?>("--owner")
        {
            Description = "For an operator: the tenant whose name it is (default: the key's own)",
            HelpName = "tenant",
        };
        (reader.Required, reader.HelpName) = (true, "tenant");
        command.Arguments.Add(name);
        command.Options.Add(reader);
        command.Options.Add(owner);
        ClusterOptions options = new ClusterOptions().AddTo(command);
        command.SetAction(
            async (parsed, cancellation) =>
            {
                var grant = new Grant("", parsed.GetRequiredValue(name), parsed.GetRequiredValue(reader));
                if (!grant.IsSound)
                    throw new CommandFailedException(ExitCode.Usage, Grant.Expected);
                using CommandCouncil council = options.OpenCouncil(parsed, cancellation);
                TenantEntry? tenant = await FindOwnerAsync(council, parsed.GetValue(owner));
                await council.DecideAsync(
                    new SetGrant(default, grant.Name, grant.Reader, on) { Owner = tenant?.Number ?? KeyOwner.Operators }
                );
                string address = UserText.Printable((grant with { Owner = tenant?.Name ?? "" }).Address);
                SiloMemberCommands.PrintOutcome(
                    command.Name,
                    $"tenant {grant.Reader} can {(on ? "now" : "no longer")} read {address}",
                    parsed.GetValue(options.Json)
                );
            }
        );
        return command;
    }

    // Null for the operators.
    private static async Task<TenantEntry?> FindOwnerAsync(CommandCouncil council, string? asked)
    {
        if ((asked ?? ProcessKeys.Policy?.Keys.Tenant) is not { Length: > 0 } name)
            return null;
        return await TenantCommands.FindAsync(council, it => it.Name == name)
            ?? throw new CommandFailedException(
                ExitCode.Failed,
                $"--owner: this key knows no tenant {UserText.Printable(name)}; see rum tenant list"
            );
    }
}

/// <summary>A grant in <c>rum grants --json</c>. The operators' name is empty.</summary>
internal sealed record GrantRow(string Owner, string Name, string Reader, string Address);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, WriteIndented = true)]
[JsonSerializable(typeof(List<GrantRow>))]
internal sealed partial class GrantJson : JsonSerializerContext;
