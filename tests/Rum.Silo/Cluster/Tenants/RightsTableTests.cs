using System.CommandLine;
using System.Net;
using Rum.Cli;
using Rum.Cluster.Tests.Programs;
using static Rum.Cluster.Tests.Tenants.TenantCluster;

namespace Rum.Cluster.Tests.Tenants;

/// <summary>
/// Holds docs/reference/rights.md against the product. The tenant lab owns everything, web has grants for it, and shop
/// has none. Each name of lab contains "secret".
/// </summary>
[Trait("kind", "long")]
public sealed class RightsTableTests : IDisposable
{
    // Their calls have rows of their own.
    private static readonly string[] s_programs =
    [
        "run",
        "demo",
        "bench",
        "mount",
        "publish",
        "disk serve",
        "disk accept",
        "swap on",
    ];

    // In the order in which they run. The operator's changes are harmless. @ stands before a name of lab's, of which
    // the tenant and the operator each have their own to change; % is the test's directory, and # a session.
    private static readonly string[] s_cases =
    [
        "status",
        "top --once",
        "session list",
        "segment list",
        "map list",
        "tenant list",
        "grants",
        "segment show @published",
        "file ls @directory",
        "file cat @directory/file",
        "file cp rum:@directory/file -",
        "grant @published --to guest",
        "revoke @published --from guest",
        "segment copies @ordinary 1",
        "segment delete @ordinary",
        "file rm @directory/file",
        "session close #",
        "map copies @map 1",
        "map get @map key",
        "map export @map -",
        "map import @map %/entries",
        "map delete @map",
        "stats",
        "doctor",
        "cluster wait",
        "tenant quota guest --sessions 5",
        "tenant revoke guest",
        "tenant bind guest 77",
        "silo drain 1 --undo",
        "silo resize 1 max",
        "cluster council 1",
        "cluster plane orleans",
        "cluster security require",
        "cluster copies 1",
        "snapshot create kept",
        "snapshot list",
        "snapshot verify",
        "snapshot export %/backup",
        "snapshot import %/backup --tenant lab --as copy",
        "snapshot restore --from %/backup --tenant lab --as second",
        "snapshot recover",
        "snapshot delete kept",
        "cluster allow-stop",
        "silo wait 1",
        "silo remove 1",
    ];

    private readonly TenantCluster _cluster = new(1, "udp", "--plane", "orleans", "--dashboard-password", "password");

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public async Task Every_command_does_what_its_row_says()
    {
        Dictionary<string, string[]> rows = RightsTable.Read("Commands");
        string[] commands = [.. Leaves(RumCommand.Build(), "rum")];
        Assert.Equal(commands.Order(), rows.Keys.Order());
        Assert.Equal(
            commands.Where(it => rows[it][0] != "local" && !s_programs.Contains(it["rum ".Length..])).Order(),
            s_cases.Select(CommandOf).Order()
        );

        await _cluster.StartAsync("lab", "web", "shop");
        await FillAsync();
        using Holder first = _cluster.Hold("lab"),
            second = _cluster.Hold("lab");
        await first.DoAsync("alloc memory 1 1");
        await second.DoAsync("alloc memory 1 1");
        string sessions = (await _cluster.RumAsync("lab", "session list")).Succeeded();
        string[] ids = [.. sessions.Split('\n').Where(static it => it.StartsWith("holder")).Select(NumberIn)];
        List<string> wrong = [];
        foreach (string line in s_cases)
        {
            string[] row = rows[CommandOf(line)];
            bool namesData = line.Contains('@') || line.Contains('#');
            if (row[0] == "own")
                await CheckAsync("shop", line, works: !namesData || line.StartsWith("map import"), sees: false);
            if (row[1] != "-")
                await CheckAsync("web", line.Replace("rum:@", "@").Replace("@", "rum://lab/@"), row[1] == "yes");
            await CheckAsync("lab", line, works: row[0] != "no", sees: row[0] == "own" && !namesData ? true : null);
            string asOperator = line + (CommandOf(line) is "rum grant" or "rum revoke" ? " --owner lab" : "");
            await CheckAsync(Operator, asOperator, works: row[2] == "yes" || line.StartsWith("map import"));
            // An import has made a map with that name, which is not lab's.
            foreach (string who in line.StartsWith("map import") ? ["shop", Operator] : Array.Empty<string>())
                await CheckAsync(who, "map delete @map", works: true);
        }
        Assert.True(wrong.Count == 0, string.Join('\n', wrong));

        string CommandOf(string line) => commands.Single(it => $"rum {line} ".StartsWith($"{it} "));

        async Task CheckAsync(string who, string line, bool works, bool? sees = null)
        {
            line = line.Replace("@", who == Operator ? "secret-2-" : "secret-1-")
                .Replace("#", ids[who == Operator ? 1 : 0])
                .Replace("%", _cluster.Directory.Path);
            CommandResult result = await _cluster.RumAsync(who, line);
            // The doctor also judges the machine.
            bool worked = result.Exit == 0 || (line == "doctor" && result.Output.Contains("1 up"));
            string said = line.Contains("secret") ? "" : result.Said;
            if (worked != works || (said.Contains("secret") || said.Contains("lab")) != sees && sees is not null)
                wrong.Add($"{who}: rum {line}: exit {result.Exit}: {result.Said}");
        }

        static string NumberIn(string line) =>
            line.Split(' ').First(static it => it.Length > 12 && it.All(char.IsDigit));
    }

    [Fact]
    public async Task Every_call_and_route_does_what_its_row_says()
    {
        Dictionary<string, string[]> calls = RightsTable.Read("Calls", nameColumns: 2);
        string[] declared =
        [
            .. RightsTable.Find("include", "rum.h", @"^[a-zA-Z].*?\b(rum_\w+)\("),
            .. RightsTable.Find("Rum.Client", "PublicAPI.*", @"^(?:static )?Rum\.Rum(?:Client|Memory)\.(\w+)[<(]"),
        ];
        Assert.Equal(declared.Distinct().Order(), calls.Keys.Order());

        await _cluster.StartAsync("lab", "web", "shop");
        await FillAsync();
        await CheckRoutesAsync();
        string program = NativeProgram.CompileOwn("rights", _cluster.Directory);
        await CheckAsync("shop", "secret-1-", _ => false);
        await CheckAsync("shop", "rum://lab/secret-1-", _ => false);
        await CheckAsync("web", "rum://lab/secret-1-", call => calls[call][1] == "yes");
        await CheckAsync("lab", "secret-1-", call => calls[call][0] == "own");
        // It creates a name of its own once it has deleted the tenant's.
        await CheckAsync(Operator, "secret-2-", call =>
            calls[call][2] == "yes" || call is "rum_create" || call.StartsWith("rum_alloc")
        );

        async Task CheckAsync(string who, string prefix, Func<string, bool> works)
        {
            string[] names = [$"{prefix}published", $"{prefix}ordinary", $"{prefix}directory", "127.0.0.1"];
            using NativeProgram run = NativeProgram.Start(program, _cluster.VariablesOf(who), names);
            Assert.True(await run.EndAsync() == 0, run.Output);
            string[] tried = [.. run.PrintedLines.Select(static it => it.Split(' ')[0])];
            Assert.Empty(
                RightsTable
                    .Find("include", "rum.h", @"^(?!inline)[a-z].*?\b(rum_\w+)\([^(;]*(?:\*name|HASH_TYPE)")
                    .Except([.. tried, "rum_key"])
            );
            Assert.Equal(
                tried.Select(call => $"{who}: {call} {(works(call) ? "yes" : "no")}"),
                run.PrintedLines.Select(line => $"{who}: {line}")
            );
        }
    }

    private static IEnumerable<string> Leaves(Command command, string line) =>
        command.Subcommands.Count == 0 ? [line] : command.Subcommands.SelectMany(it => Leaves(it, $"{line} {it.Name}"));

    private async Task CheckRoutesAsync()
    {
        Dictionary<string, string[]> routes = RightsTable.Read("Routes");
        string[] mapped = RightsTable.Find("Rum.Silo/Http", "*.cs", @"\.Map\w*\(\s*""(/[\w/]*?)(?:/\{[^""]*)?""");
        Assert.Equal(mapped.Append("/rum").Order(), routes.Keys.Order());
        foreach ((string route, string[] row) in routes)
        {
            (HttpStatusCode status, string text) = await _cluster.Silos.GetAsync(0, $"{route}?names=true");
            Assert.Equal((route, row[0] == "no" ? HttpStatusCode.Unauthorized : HttpStatusCode.OK), (route, status));
            Assert.DoesNotContain("secret-", text);
        }
    }

    private async Task FillAsync()
    {
        string entries = _cluster.Directory.File("entries");
        await File.WriteAllTextAsync(entries, """{"key":"key","text":"value"}""");
        (await _cluster.RumAsync(Operator, "tenant quota lab --sessions 50")).Succeeded();
        (await _cluster.RumAsync(Operator, "tenant quota lab --segments 500")).Succeeded();
        Assert.Contains("50 sessions, 500 segments", (await _cluster.RumAsync("lab", "tenant list")).Succeeded());
        using Holder lab = _cluster.Hold("lab");
        foreach (string prefix in (string[])["secret-1-", "secret-2-"])
        {
            (string published, string ordinary) = ($"{prefix}published", $"{prefix}ordinary");
            await lab.DoAsync($"create {published} 1 1", $"close {published}", $"clone {published}");
            await lab.DoAsync($"publish {published}", $"create {ordinary} 1 1", $"close {ordinary}");
            (await _cluster.RumAsync("lab", $"file cp {entries} rum:{prefix}directory/file")).Succeeded();
            (await _cluster.RumAsync("lab", $"map import {prefix}map {entries}")).Succeeded();
            foreach (string name in (string[])[published, ordinary, $"{prefix}directory"])
                await lab.DoAsync($"grant {name} 0 0 web");
        }
        Assert.Equal(0, await lab.Process.EndAsync());
    }
}
