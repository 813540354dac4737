using System.CommandLine;
using System.Diagnostics;
using System.Text.Json.Serialization;
using Rum.Cli.Output;
using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Reporting;

namespace Rum.Cli.Commands;

/// <content><c>rum tenant list</c>, <c>revoke</c> and <c>bind</c>.</content>
internal static partial class TenantCommands
{
    private static readonly TimeSpan ConfirmationTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private static ExampleCommand BuildList()
    {
        var command = new ExampleCommand(
            "list",
            "List the tenants with their numbers, key generations and quotas; a tenant sees only itself",
            "rum tenant list"
        );
        ClusterOptions options = new ClusterOptions().AddTo(command);
        command.SetAction(
            async (parsed, cancellation) =>
            {
                using CommandCouncil council = options.OpenCouncil(parsed, cancellation);
                TenantRow[] rows =
                [
                    .. (await council.AskAsync<TenantsAnswer>(new ListTenants()))
                        .Tenants.OrderBy(static it => it.Name, StringComparer.Ordinal)
                        .Select(static it => new TenantRow(
                            it.Name,
                            it.Number.Value,
                            it.Generation,
                            ReportMapper.Report(it.Limits)
                        )),
                ];
                if (parsed.GetValue(options.Json))
                    Report.Json(rows, TenantJson.Default.TenantRowArray);
                else if (rows.Length == 0)
                    Console.WriteLine("No tenant has connected yet.");
                else
                    Report.Table(
                        ["tenant", ">number", ">generation", "quota"],
                        rows.Select(static it =>
                            (IReadOnlyList<string>)[it.Tenant, $"{it.Number}", $"{it.Generation}", Words(it.Limits)]
                        )
                    );
            }
        );
        return command;
    }

    private static ExampleCommand BuildRevoke()
    {
        Argument<string> name = TenantName();
        var command = new ExampleCommand(
            "revoke",
            "Revoke a tenant's key. The tenant keeps its data, and needs a key of the next generation",
            "rum tenant revoke web"
        )
        {
            name,
        };
        ClusterOptions options = new ClusterOptions().AddTo(command);
        command.SetAction(
            async (parsed, cancellation) =>
            {
                string tenant = parsed.GetRequiredValue(name);
                using CommandCouncil council = options.OpenCouncil(parsed, cancellation);
                TenantEntry? known = await FindAsync(council, it => it.Name == tenant);
                uint next = (known?.Generation ?? 0) + 1;
                await council.DecideAsync(new RevokeTenantKeys(tenant, next));
                if (known is null)
                    Console.Error.WriteLine(
                        $"rum: tenant {tenant} has never connected; check the spelling of its name"
                    );
                await AwaitSilosAsync(council, cancellation);
                PrintOutcome(
                    parsed.GetValue(options.Json),
                    "revoke",
                    $"The key of tenant {tenant} is revoked. Generate its next key with: "
                        + $"rum key tenant {tenant} --generation {next}"
                );
            }
        );
        return command;
    }

    private static ExampleCommand BuildBind()
    {
        Argument<string> name = TenantName();
        var number = new Argument<uint>("number") { Description = "The number, as rum tenant list shows it" };
        var command = new ExampleCommand(
            "bind",
            "Give a tenant number and its segments to another name. Ends the sessions of both tenants",
            "rum tenant bind web 1485978"
        )
        {
            name,
            number,
        };
        ClusterOptions options = new ClusterOptions().AddTo(command);
        command.SetAction(
            async (parsed, cancellation) =>
            {
                var bind = new BindTenant(parsed.GetRequiredValue(name), new KeyOwner(parsed.GetValue(number)));
                using CommandCouncil council = options.OpenCouncil(parsed, cancellation);
                TenantEntry? before = await FindAsync(council, it => it.Number == bind.Number && it.Name != bind.Name);
                await council.DecideAsync(bind);
                await AwaitSilosAsync(council, cancellation);
                PrintOutcome(
                    parsed.GetValue(options.Json),
                    "bind",
                    $"Number {bind.Number.Value} and its segments now belong to tenant {bind.Name}."
                        + (before is null ? "" : $" Tenant {before.Name} has a new number and no segments.")
                );
            }
        );
        return command;
    }

    private static Argument<string> TenantName() => new("name") { Description = "The tenant's name, as in its key" };

    internal static async Task<TenantEntry?> FindAsync(CommandCouncil council, Func<TenantEntry, bool> matches) =>
        (await council.AskAsync<TenantsAnswer>(new ListTenants())).Tenants.FirstOrDefault(matches);

    // Each silo enforces its own copy of the directory, so a change holds only once all of them have fetched it.
    private static async Task AwaitSilosAsync(CommandCouncil council, CancellationToken cancellation)
    {
        ulong changedIn = (await council.AskProgressAsync<TenantsAnswer>(new ListTenants())).ChangedIn;
        for (var waited = Stopwatch.StartNew(); ; await Task.Delay(Pause, cancellation))
        {
            ClusterStatus status = (await council.AskProgressAsync<StatusAnswer>(new Describe())).Status;
            string[] behind =
            [
                .. from silo in status.Members
                let facts = status.Details.Silos.GetValueOrDefault(silo.Member.Id)
                where silo.Member.State != MemberState.Left
                where facts is null || (facts.RootKeys > 0 && facts.TenantsDecree < changedIn)
                select silo.Member.Name,
            ];
            if (behind.Length == 0)
                return;
            if (waited.Elapsed < ConfirmationTimeout)
                continue;
            Console.Error.WriteLine(
                $"rum: the change is committed, but {string.Join(", ", behind)} did not confirm it. "
                    + "A silo applies it as soon as it reaches the council."
            );
            return;
        }
    }

    private static void PrintOutcome(bool json, string done, string detail)
    {
        if (json)
            Report.Json(new DoneReport(done, detail), ReportJson.Default.DoneReport);
        else
            Console.WriteLine(detail);
    }
}

/// <summary>A tenant in <c>rum tenant list --json</c>.</summary>
internal sealed record TenantRow(string Tenant, uint Number, uint Generation, QuotaReport Limits);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, WriteIndented = true)]
[JsonSerializable(typeof(TenantRow[]))]
internal sealed partial class TenantJson : JsonSerializerContext;
